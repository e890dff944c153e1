/*
 * live_run_waivers.c - which findings a run's waivers cover, from its confirmation to its last resume.
 *
 * Rules: a waiver covers the reasons that the form showed, or that the command printed, at the confirmation.
 *        A resumed run reads them from its journal. --waive on a resume adds the reasons of that moment.
 * See:   core/guards/guard_accepted.h; tests/integration/deployments/waivers.py
 */
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/guards/short_phrase.h"
#include "farshore/failover/saved_risks.h"
#include "farshore/report/guard_words.h"
#include "live_run_impl.h"

static void take_confirmed(struct live_run *live)
{
    const struct journal_head *head = &live->order.logged->head;
    const struct option_list *more = &live->order.options->waive;
    const char *waived = phrase_waivers(head->sentence);
    size_t count = 0;
    for (; count < more->count; count++) {
        live->waivers[count].id = more->rows[count];
    }
    live->waived = waived != NULL ? strdup(waived) : NULL;
    char *rest = live->waived;
    while (rest != NULL && count < OPTIONS_LIST) {
        live->waivers[count++].id = run_next_waiver(live->order.logged, &rest);
    }
    live->facts.waivers = live->waivers;
    live->facts.waiver_count = count;
}

void live_run_take_waivers(struct live_run *live)
{
    const struct journal_state *logged = live->order.logged;
    const char *accepted = logged != NULL ? logged->head.accepted : live->order.shown;
    live->accepted.alloc = alloc_heap();
    strbuf_init(&live->risks, alloc_heap());
    strbuf_init(&live->earlier_risks, alloc_heap());
    if (live->order.shown_risks != NULL) {
        strbuf_put(&live->earlier_risks, live->order.shown_risks);
    } else if (live->order.options->confirm != NULL) {
        saved_risks_read(live->order.options->confirm, &live->earlier_risks);
    }
    live->facts.earlier_risks = live->earlier_risks.text;
    if (accepted != NULL) {
        guard_accepted_parse(&live->accepted, accepted);
    }
    if (logged != NULL) {
        take_confirmed(live);
    }
}

static void notify(struct live_run *live, const char *prefix, const struct guard_finding *row)
{
    TEXT_BUF(line);
    strbuf_printf(&line, "%s: %s (%s)", prefix, row->text, row->id);
    live_run_say_waiting(live, line.text);
}

/* Accept what the command line waives, and print each reason that is new. */
static void accept_present(struct live_run *live, const struct plan *plan, size_t step)
{
    const struct model *model = live_run_model(live);
    struct plan_facts facts = live->facts;
    AUTO(guard_report_end) struct guard_report report = {0};
    facts.waiver_count = live->order.options->waive.count; /* --waive's ids are first in the list */
    facts.typed = NULL; /* live_run_accept_phrase() takes what the short phrase waives */
    guard_evaluate(model, &facts, plan, step, alloc_heap(), &report);
    (void)guard_accepted_apply(&live->accepted, model, &report);
    for (uint32_t i = 0; i < report.count; i++) {
        if (report.rows[i].is_new) {
            report.rows[i].is_waived = true;
            notify(live, "waived", &report.rows[i]);
        }
    }
    guard_accepted_add(&live->accepted, model, &report);
}

void live_run_accept(struct live_run *live, const struct plan *plan, size_t step)
{
    if (live->order.shown != NULL || live->order.options->waive.count == 0) {
        return;
    }
    if (step == GUARD_ALL) {
        accept_present(live, plan, GUARD_ALL);
        return;
    }
    /* Kubernetes steps run in parallel with the others, so each group has its own first step. */
    bool *has_resumed = step_kind_has(plan->steps[step].kind, STEP_IN_KUBERNETES)
                            ? &live->has_resumed_kube
                            : &live->has_resumed;
    if (live->order.logged == NULL || *has_resumed) {
        return;
    }
    if (!live->has_resumed && !live->has_resumed_kube) {
        accept_present(live, plan, GUARD_ALL);
    }
    *has_resumed = true;
    accept_present(live, plan, step); /* some findings appear only for a single step */
}

static void notify_accepted(void *context, const char *text)
{
    struct live_run *live = context;
    TEXT_BUF(line);
    STRBUF_PUT(&line, "accepted: ", text);
    live_run_say_waiting(live, line.text);
}

void live_run_accept_phrase(struct live_run *live, const struct guard_report *report)
{
    const char *typed = live->facts.typed;
    live->has_short_phrase =
        short_phrase_confirms(live->plan, report, typed, live->facts.earlier_risks);
    if (live->order.shown == NULL && live->has_short_phrase &&
        strstr(typed, SHORT_PHRASE_ACCEPT) != NULL) {
        guard_accepted_add(&live->accepted, live_run_model(live), report);
        phrase_explain(typed, notify_accepted, live);
    }
}

void live_run_limit_waivers(const struct live_run *live, size_t step, struct guard_report *report)
{
    const struct journal_state *logged = live->order.logged;
    /* An older journal stores only guard ids, so its waivers cover any reason. */
    if (logged == NULL || logged->head.accepted != NULL) {
        (void)guard_accepted_apply(&live->accepted, live_run_model(live), report);
    }
    if (logged != NULL || step != GUARD_ALL) {
        guard_accepted_keep_risks(&live->accepted, live_run_model(live), report);
    }
}

void live_run_record_risks(struct live_run *live, const struct guard_report *report)
{
    guard_accepted_add(&live->accepted, live_run_model(live), report);
    strbuf_reset(&live->risks);
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        if (row->accepted != NULL) {
            STRBUF_PUT(&live->risks, row->id, " ", name_of(&names_accept_risk, row->risk), ": ",
                       row->text, "\n");
            notify(live, "accepted", row);
        }
    }
}

void live_run_list_obstacles(struct live_run *live, const struct guard_report *report)
{
    const struct guard_finding *first = guard_first_obstacle(report);
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        if (row != first && row->state != GUARD_GO && !row->is_waived) {
            notify(live, guard_result_name(row), row);
        }
    }
}
