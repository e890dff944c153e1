/*
 * forms.c - handle the keys that may change the deployment, and keep a plan's form up to date.
 *
 * Why:   the situation may change between opening a form and confirming it.
 * How:   every second the plan is rebuilt and its guards are evaluated, with the latest facts from
 *        forms_query.c. The confirmation phrase names each waivable WARN by its id.
 * Rules: a single key never sends a change. If the console is not armed, the arming form opens
 *        first. A form closes 60 s after the last key, or at the latest 5 minutes after it opened.
 * See:   plan_form.c; docs/CONSOLE.md "Acting from the console"
 */
#include "forms.h"

#include <stdlib.h>
#include <string.h>

#include "config/config.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/guard_accepted.h"
#include "forms_impl.h"
#include "report/plan/plan_summary.h"

/* ---- open and close ---- */

static bool needs_timer(const struct forms *forms)
{
    return forms->form != OPEN_FORM_NONE || forms->arming.state == ARM_ON ||
           forms->unfinished.is_wanted || forms->unfinished.wants_form;
}

static void on_second(struct ev_loop *loop, ev_timer *timer, int events)
{
    struct forms *forms = timer->data;
    (void)events;
    arm_second(forms);
    run_find_unfinished(forms);
    if (forms->form == OPEN_FORM_PLAN) {
        fact_query_start(forms);
    }
    forms_refresh(forms);
    if (!needs_timer(forms)) {
        ev_timer_stop(loop, timer);
    }
}

void forms_watch(struct forms *forms)
{
    ev_timer *timer = &forms->second;

    if (!ev_is_active(timer)) {
        ev_timer_init(timer, on_second, 1., 1.);
        timer->data = forms;
        ev_timer_start(forms->host.loop, timer);
    }
}

void forms_dismiss(struct forms *forms, enum severity severity, const char *why)
{
    forms->form = OPEN_FORM_NONE;
    ui_close_form(forms->host.ui);
    if (why[0] != '\0') {
        ui_show_message(forms->host.ui, severity, why);
    }
}

static void begin_plan(struct forms *forms)
{
    forms->form = OPEN_FORM_PLAN;
    forms->touched_mono_ns = forms->made_mono_ns = clock_mono_ns();
    forms->query.has_responded = false;
    forms->page = PLAN_PAGE_SUMMARY;
    memset(&forms->shown, 0, sizeof(forms->shown));
    ui_open_form(forms->host.ui, &forms->shown, "");
    forms_watch(forms);
    fact_query_start(forms);
    forms_refresh(forms);
}

void forms_open_plan(struct forms *forms, enum action action, const char *words)
{
    unsigned verb = 0;

    if (!name_value(&names_plan_verb, action_name(action), &verb)) {
        return;
    }
    ask_words(&forms->ask, (enum plan_verb)verb, session_model(forms->host.session), words);
    forms->ask.asked.request.keeps_names =
        plan_wants_names((enum plan_verb)verb, forms->host.config, &(struct options){0});
    forms->ask.asked.request.priority = plan_priority_of(forms->host.config);
    forms->ask.asked.request.accept = config_accept_list(forms->host.config);
    forms->ask.asked.request.self_fence_ns = forms->host.config->gate.self_fence_ns;
    forms->ask.asked.request.max_sequence_gap = forms->host.config->failover.max_sequence_gap;
    forms->ask.asked.request.kube = plan_kube_settings_of(forms->host.config);
    forms->ask.asked.request.custom =
        custom_steps_check(forms->host.config, (enum plan_verb)verb, &forms->ask.asked.problems);
    begin_plan(forms);
}

/* Toggling keep_names changes the plan, so the typed text and the fetched facts are discarded. */
static void toggle_names(struct forms *forms)
{
    struct plan_request *request = &forms->ask.asked.request;
    if (plan_offers_names(request->verb)) {
        request->keeps_names = !request->keeps_names;
        begin_plan(forms);
    }
}

/* ---- each second ---- */

static void take_facts(struct forms *forms, char *unrecorded, size_t bytes, struct plan_facts *out)
{
    *out = forms->query.has_responded
               ? forms->query.facts
               : (struct plan_facts){.lock = {.age_ns = -1}, .last_run = {.age_ns = -1}};
    out->is_armed = forms->arming.state == ARM_ON;
    out->armed_left_ns = arm_left_ns(forms);
    out->reason = forms->arming.reason;
    out->death_reason = forms->ask.death;
    bool is_kept = session_keeps_record(forms->host.session, unrecorded, bytes);
    out->journal.is_recorded = is_kept ? TRI_YES : TRI_NO;
    out->journal.unrecorded = unrecorded;
}

/* Add the waivers that the operator typed, even unknown ids, so that G10 can report those. */
static void add_waived(const struct ask *ask, struct plan_facts *facts, struct plan_waiver *out)
{
    for (size_t i = 0; i < ask->waived_count && facts->waiver_count < OPTIONS_LIST; i++) {
        size_t at = 0;
        while (at < facts->waiver_count && strcmp(out[at].id, ask->waived[i]) != 0) {
            at++;
        }
        if (at == facts->waiver_count) {
            out[facts->waiver_count++].id = ask->waived[i];
        }
    }
}

static void remember_reasons(struct forms *forms, const struct guard_report *report)
{
    struct guard_accepted accepted = {.alloc = alloc_heap()};
    guard_accepted_add(&accepted, session_model(forms->host.session), report);
    strbuf_reset(&forms->reasons);
    guard_accepted_print(&accepted, &forms->reasons);
    guard_accepted_end(&accepted);
}

/* Evaluate the guards twice. The first pass finds the waivable findings, which go into the
 * confirmation phrase. The second applies those waivers, to find what still blocks the plan. */
static void make_form(struct forms *forms, struct plan *plan, struct plan_facts *facts)
{
    struct plan_waiver *waivers = forms->ask.asked.waivers;
    const struct model *model = session_model(forms->host.session);
    struct guard_report first;
    struct guard_report report;
    struct strbuf sentence;

    facts->waivers = waivers;
    facts->waiver_count = 0;
    add_waived(&forms->ask, facts, waivers);
    guard_evaluate(model, facts, plan, GUARD_ALL, alloc_heap(), &first);
    size_t count = guard_waivable(&first, waivers, OPTIONS_LIST);
    facts->waiver_count = count < OPTIONS_LIST ? count : OPTIONS_LIST;
    add_waived(&forms->ask, facts, waivers);
    strbuf_init(&sentence, alloc_heap());
    plan_phrase(plan, facts->waivers, facts->waiver_count, &sentence);
    facts->typed = sentence.text;
    forms->waiver_count = facts->waiver_count;
    for (size_t i = 0; i < forms->waiver_count; i++) {
        text_copy(forms->waived[i], sizeof(forms->waived[i]), facts->waivers[i].id);
    }
    guard_evaluate(model, facts, plan, GUARD_ALL, alloc_heap(), &report);
    remember_reasons(forms, &report);
    tail_query_attach(forms, plan);
    plan_form(plan, &report, sentence.has_failed ? "" : sentence.text, forms->page, &forms->shown);
    tail_lines_add(forms, plan, &forms->shown);
    guard_report_end(&report);
    guard_report_end(&first);
    strbuf_destroy(&sentence);
}

static void refresh_plan(struct forms *forms)
{
    struct plan_facts facts;
    char unrecorded[256];

    take_facts(forms, unrecorded, sizeof(unrecorded), &facts);
    struct plan *plan = plan_make(session_model(forms->host.session), &facts,
                                  &forms->ask.asked.request, alloc_heap());
    if (plan == NULL) {
        forms_dismiss(forms, SEV_WARN, "out of memory for the plan");
        return;
    }
    plan_hash(plan, forms->hash);
    make_form(forms, plan, &facts);
    tail_query_start(forms, plan);
    plan_destroy(plan);
    if (!forms->query.has_responded) { /* without its facts, the plan has false STOPs */
        forms->shown.line_count = forms->shown.pinned = forms->shown.footer = 0;
        ui_form_add(&forms->shown, SEV_INFO, "", "", -1, "Reading the servers to make the plan.");
    }
    if (tail_query_awaits_files(forms)) {
        text_copy(forms->shown.locked, sizeof(forms->shown.locked), "reading the imported files");
    } else if (!forms->query.has_responded) {
        text_copy(forms->shown.locked, sizeof(forms->shown.locked),
                  "waiting for the servers to respond");
    } else if (clock_mono_ns() - forms->query.received_mono_ns > FORMS_OLD_NS) {
        text_copy(forms->shown.locked, sizeof(forms->shown.locked),
                  "the servers have not responded for more than 5 seconds");
    }
}

void forms_refresh(struct forms *forms)
{
    int64_t now = clock_mono_ns();
    int64_t left_ns = forms->touched_mono_ns + FORMS_CLOSES_NS - now;
    int64_t plan_left_ns = forms->made_mono_ns + PLAN_EXPIRES_NS - now;

    if (forms->form == OPEN_FORM_RUN) {
        run_refresh(forms);
        forms->host.redraw(forms->host.context);
        return;
    }
    if (forms->form == OPEN_FORM_NONE || forms->arming.state == ARM_OPENING) {
        return;
    }
    left_ns = left_ns < plan_left_ns ? left_ns : plan_left_ns;
    if (left_ns <= 0 && !approval_form_is_sending(forms)) {
        forms_dismiss(forms, SEV_WARN, "the form timed out; nothing was sent");
        return;
    }
    if (forms->form == OPEN_FORM_PLAN) {
        refresh_plan(forms);
        if (forms->form != OPEN_FORM_PLAN) {
            return; /* refresh_plan() ran out of memory and closed the form */
        }
    } else if (forms->form == OPEN_FORM_APPROVAL) {
        approval_form_fill(forms);
    } else {
        arm_fill(forms);
    }
    forms->shown.left_ns = left_ns;
    ui_set_form(forms->host.ui, &forms->shown);
    forms->host.redraw(forms->host.context);
}

/* ---- requests from the UI ---- */

/* Disarming only prevents new actions. A confirmed run has its own permit and continues. */
static void disarm(struct forms *forms)
{
    bool is_armed = forms->arming.state == ARM_ON;

    if (forms->current.live != NULL) {
        ui_show_message(forms->host.ui, SEV_WARN,
                        is_armed
                            ? "read-only again, but the run CONTINUES; stop it in :run"
                            : "this console is read-only, but its run CONTINUES; stop it in :run");
    } else {
        ui_show_message(forms->host.ui, SEV_INFO,
                        is_armed ? "read-only again" : "this console is read-only");
    }
    arm_stop(forms, "read-only again: disarmed");
}

void forms_on_danger(struct forms *forms, enum action action, const char *words)
{
    if (action == ACTION_DISARM) {
        disarm(forms);
    } else if (action == ACTION_RUN || forms->current.live != NULL) {
        run_open_form(forms, RUN_KEY_NONE); /* while a run is active, any action opens its form */
        forms->unfinished.is_wanted = forms->current.live == NULL;
    } else if (action == ACTION_ARM) {
        forms->next = ACTION_NONE;
        arm_open_form(forms, words);
    } else if (forms->arming.state != ARM_ON) {
        forms->next = action;
        text_copy(forms->next_words, sizeof(forms->next_words), words);
        arm_open_form(forms, "");
    } else {
        forms_open_plan(forms, action, words);
    }
}

static void copy_plan(struct forms *forms)
{
    struct strbuf text;

    strbuf_init(&text, alloc_heap());
    ui_form_report(&forms->shown, &text);
    ui_copy(forms->host.ui, text.text);
    strbuf_destroy(&text);
}

static void choose_in_plan(struct forms *forms, char key)
{
    if (key == FORM_KEY_NAMES) {
        toggle_names(forms);
    } else if (key == FORM_KEY_COPY) {
        copy_plan(forms);
    } else {
        enum plan_page page = key == FORM_KEY_CHECKS ? PLAN_PAGE_CHECKS : PLAN_PAGE_STEPS;
        forms->page = forms->page == page ? PLAN_PAGE_SUMMARY : page;
        forms_refresh(forms);
    }
}

void forms_on_answer(struct forms *forms, enum ui_form_answer answer, const char *text)
{
    if (answer == FORM_CANCEL && forms->form == OPEN_FORM_RUN &&
        forms->current.choice != RUN_KEY_NONE) {
        run_open_form(forms, RUN_KEY_NONE);
        ui_show_message(forms->host.ui, SEV_INFO, "nothing was sent");
    } else if (answer == FORM_CANCEL) {
        bool is_run = forms->form == OPEN_FORM_RUN;
        arm_cancel(forms);
        forms_dismiss(forms, SEV_INFO,
                      is_run                            ? ":run shows the run again"
                      : approval_form_is_sending(forms) ? "the decision was already sent"
                                                        : "closed; nothing was sent");
    } else if (answer == FORM_CHOICE && forms->form == OPEN_FORM_RUN) {
        run_choose(forms, text[0]);
    } else if (answer == FORM_CHOICE && forms->form == OPEN_FORM_PLAN) {
        choose_in_plan(forms, text[0]);
    } else if (answer == FORM_ACT && forms->form == OPEN_FORM_RUN) {
        run_answer(forms, text);
    } else if (answer == FORM_ACT && forms->form == OPEN_FORM_ARM) {
        arm_answer(forms, text);
    } else if (answer == FORM_ACT && forms->form == OPEN_FORM_PLAN) {
        run_confirmed(forms, text);
    } else if (answer == FORM_ACT && forms->form == OPEN_FORM_APPROVAL) {
        approval_form_answer(forms, text);
    }
}

void forms_on_key(struct forms *forms)
{
    if (forms != NULL) {
        forms->touched_mono_ns = clock_mono_ns();
    }
}

/* ---- creation and shutdown ---- */

enum fs_status forms_open(struct forms **out, const struct forms_host *host, struct err *err)
{
    struct forms *forms = *out = calloc(1, sizeof(*forms));
    if (forms == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory");
    }
    forms->host = *host;
    strbuf_init(&forms->reasons, alloc_heap());
    forms->arming.cancel_fd = -1;
    forms->unfinished.is_wanted = true;
    forms_watch(forms);
    return ST_OK;
}

void forms_close(struct forms *forms)
{
    if (forms != NULL) {
        ev_timer_stop(forms->host.loop, &forms->second);
        run_finish(forms);
        fact_query_finish(forms);
        tail_query_finish(forms);
        approval_form_finish(forms);
        arm_finish(forms);
        strbuf_destroy(&forms->reasons);
        free(forms);
    }
}
