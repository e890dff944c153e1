/*
 * forms_plan.c - open a plan's form, and keep it up to date without holding up the event loop.
 *
 * Why:   the situation may change between opening a form and confirming it, and a large plan takes
 *        too long to build between two frames.
 * How:   about once a second, a worker runs plan_job.c on a copy of the model, with the latest facts
 *        from forms_query.c. Its plan then tells the next fetch what to query.
 * Rules: the worker reads the request, the facts and the message counts in place, so changes to those wait
 *        until it is done. An old form can be confirmed until its plan expires, because the run plans
 *        again, and refuses a different hash, phrase or risk.
 * See:   plan_form.c; docs/guide/console.md "Acting from the console"
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/core/events/model_copy.h"
#include "farshore/core/formats/self_fence.h"
#include "farshore/core/model/names_mode.h"
#include "farshore/net/worker.h"
#include "farshore/report/plan_summary.h"
#include "forms_impl.h"
#include "marked_form.h"

/* ---- the form ---- */

/* Why the form cannot be confirmed now, apart from its guards; NULL if it can. */
static const char *find_delay(const struct forms *forms)
{
    const struct planning *planning = &forms->planning;
    int64_t oldest_ns = clock_boot_ns() - PLAN_EXPIRES_NS;

    if (!planning->has_pages) {
        return tail_query_awaits_files(forms) ? "reading the imported files"
                                              : "waiting for the servers to respond";
    }
    if (forms->query.fetched_boot_ns < oldest_ns) {
        return "out of date: the servers have not responded for more than 5 minutes";
    }
    return planning->shown_boot_ns < oldest_ns ? "out of date: the plan is being made again" : NULL;
}

static void fill_placeholder(struct forms *forms)
{
    struct ui_form *form = &forms->shown;

    memset(form, 0, sizeof(*form));
    (void)snprintf(form->title, sizeof(form->title), "PLAN: %s",
                   name_of(&names_plan_verb, forms->planning.verb));
    text_copy(form->cancel, sizeof(form->cancel), "Cancel");
    ui_form_add(form, SEV_INFO, "", "", -1, "Reading the servers to make the plan.");
}

static void add_age(struct forms *forms)
{
    int64_t age_ns = clock_boot_ns() - forms->planning.shown_boot_ns;
    char age[DURATION_TEXT_BYTES], text[96];

    if (age_ns > FORMS_OLD_NS) {
        (void)duration_print_age(age, age_ns);
        (void)snprintf(text, sizeof(text), "out of date by %s; the run checks everything again",
                       age);
        ui_form_add(&forms->shown, SEV_WARN, "Data", "", -1, text);
        forms->shown.footer++;
    }
}

bool planning_fill(struct forms *forms)
{
    const char *delay = find_delay(forms);

    if (forms->planning.has_pages) {
        forms->shown = forms->planning.pages[forms->page];
        marked_form_explain(&forms->ask, &forms->shown);
        add_age(forms);
    } else {
        fill_placeholder(forms);
    }
    if (delay != NULL) {
        text_copy(forms->shown.locked, sizeof(forms->shown.locked), delay);
    }
    return forms->shown.locked[0] == '\0';
}

/* ---- the request ---- */

/* The ids that the operator typed, each once. Unknown ones count too, so that G10 can report them. */
static void take_waivers(struct forms *forms)
{
    struct ask *ask = &forms->ask;

    forms->waiver_count = 0;
    for (size_t i = 0; i < ask->waived_count; i++) {
        size_t at = 0;
        while (at < forms->waiver_count && strcmp(forms->waived[at], ask->waived[i]) != 0) {
            at++;
        }
        if (at == forms->waiver_count) {
            text_copy(forms->waived[at], sizeof(forms->waived[at]), ask->waived[i]);
            ask->asked.waivers[forms->waiver_count++].id = forms->waived[at];
        }
    }
}

static void take_request(struct forms *forms)
{
    const struct config *config = forms->host.config;
    struct plan_request *request = &forms->ask.asked.request;
    enum plan_verb verb = forms->planning.verb;

    ask_words(&forms->ask, verb, session_model(forms->host.session), forms->planning.words);
    request->keeps_names = forms->planning.keeps_names;
    request->is_without_dns = request->is_without_workloads = forms->planning.is_only_nats;
    request->deployment = config->has_name ? config->name : NULL;
    request->priority = plan_priority_of(config);
    request->accept = config_accept_list(config);
    request->self_fence_ns = self_fence_lease_ns(config->gate.self_fence_ns, config->regions.count);
    request->max_sequence_gap = config->failover.max_sequence_gap;
    request->link = plan_link_settings_of(config);
    request->kube = plan_kube_settings_of(config);
    request->custom = custom_steps_check(config, verb, &forms->ask.asked.problems);
    take_waivers(forms);
}

static void begin_form(struct forms *forms)
{
    forms->form = OPEN_FORM_PLAN;
    forms->made_mono_ns = clock_mono_ns();
    forms->query.has_responded = false;
    forms->planning.has_pages = false;
    forms->page = PLAN_PAGE_SUMMARY;
    planning_start(forms);
    if (forms->form == OPEN_FORM_PLAN) {
        fill_placeholder(forms);
        ui_open_form(forms->host.ui, &forms->shown, "");
        forms_watch(forms);
        forms_refresh(forms);
    }
}

void forms_open_plan(struct forms *forms, enum action action, const char *words)
{
    struct planning *planning = &forms->planning;
    unsigned verb = VERB_FAILOVER;

    planning->is_only_nats = action == ACTION_NATS_FAILOVER;
    if (planning->is_only_nats || name_value(&names_plan_verb, action_name(action), &verb)) {
        planning->verb = (enum plan_verb)verb;
        enum tri wanted =
            plan_wants_names(planning->verb, forms->host.config, &(struct options){0});
        planning->keeps_names = names_mode_of(session_model(forms->host.session), wanted).are_kept;
        text_copy(planning->words, sizeof(planning->words), words);
        begin_form(forms);
    }
}

void planning_toggle_names(struct forms *forms)
{
    if (plan_offers_names(forms->planning.verb)) {
        forms->planning.keeps_names = !forms->planning.keeps_names;
        begin_form(forms);
    } else {
        ui_show_message(forms->host.ui, SEV_INFO, "this form has no choice about stream names");
    }
}

void planning_take_offer(struct forms *forms)
{
    struct planning *planning = &forms->planning;

    if (!planning->has_pages || planning->offered == NULL) {
        return;
    }
    TEXT_BUF(words);
    STRBUF_PUT(&words, "except ", planning->offered, " ", planning->words);
    if (!words.has_failed && words.length < sizeof(planning->words)) {
        text_copy(planning->words, sizeof(planning->words), words.text);
        begin_form(forms);
    }
}

void planning_continue(struct forms *forms, const struct run_view *run)
{
    const struct console_run *last = &forms->current;
    const struct plan_request *request = &last->ask.asked.request;
    const char *from = run->from, *to = run->to;

    run_switch_route(run->verb, &from, &to);
    TEXT_BUF(words);
    STRBUF_PUT(&words, "except ", run->except, " ");
    /* A run that this console confirmed keeps its other options. */
    bool is_own = forms->current.place == RUN_HERE && text_equal(last->sentence, run->sentence) &&
                  last->options.confirm != NULL && forms->arming.state == ARM_ON;
    STRBUF_PUT(&words, is_own ? last->ask.given : "from ", is_own || from == NULL ? "" : from);
    if (words.has_failed) {
        ui_show_message(forms->host.ui, SEV_WARN, "out of memory for the plan");
    } else if (is_own) {
        forms->planning.verb = request->verb;
        forms->planning.keeps_names = request->keeps_names;
        forms->planning.is_only_nats = request->is_without_workloads;
        text_copy(forms->planning.words, sizeof(forms->planning.words), words.text);
        begin_form(forms);
    } else {
        forms_on_danger(forms, action_by_name(run->verb), words.text);
    }
}

/* ---- the worker ---- */

static void take_inputs(struct forms *forms)
{
    struct planning *planning = &forms->planning;
    struct plan_job *job = &planning->job;
    struct plan_facts *facts = &job->facts;

    job->request = forms->ask.asked.request;
    job->is_draft = !forms->query.has_responded;
    job->counted = tail_query_counted(forms);
    job->counted_hash = forms->tails.hash;
    job->progress = &forms->tails.progress;
    fact_query_facts(forms, facts);
    text_copy(planning->reason, sizeof(planning->reason), forms->arming.reason);
    text_copy(job->shown_phrase, sizeof(job->shown_phrase),
              planning->has_pages ? planning->pages[PLAN_PAGE_SUMMARY].wanted : "");
    facts->typed = job->shown_phrase;
    facts->is_armed = forms->arming.state == ARM_ON;
    facts->armed_left_ns = arm_left_ns(forms);
    facts->reason = planning->reason;
    facts->waivers = forms->ask.asked.waivers;
    facts->waiver_count = forms->waiver_count;
    facts->death_reason = forms->ask.death;
    bool is_kept = session_keeps_record(forms->host.session, planning->unrecorded,
                                        sizeof(planning->unrecorded));
    facts->journal.is_recorded = is_kept ? TRI_YES : TRI_NO;
    facts->journal.unrecorded = planning->unrecorded;
    planning->inputs_boot_ns = forms->query.received_boot_ns; /* the model is newer */
}

static void run_job(void *context)
{
    struct plan_job *job = &((struct forms *)context)->planning.job;

    plan_job_run(job);
    model_copy_free(job->model);
    job->model = NULL;
}

/* The pages and what a confirmation passes to the run change together. */
static void take_pages(struct forms *forms)
{
    struct planning *planning = &forms->planning;
    struct plan_job *job = &planning->job;
    const struct strbuf spare = forms->reasons, spare_risks = forms->risks;

    memcpy(planning->pages, job->pages, sizeof(planning->pages));
    memcpy(forms->hash, job->hash, sizeof(forms->hash));
    forms->reasons = job->reasons;
    job->reasons = spare;
    forms->risks = job->risks;
    job->risks = spare_risks;
    free(planning->offered);
    planning->offered = job->offered;
    job->offered = NULL;
    planning->has_pages = true;
    planning->shown_boot_ns = planning->inputs_boot_ns;
}

static void on_job_done(void *context)
{
    struct forms *forms = context;
    struct planning *planning = &forms->planning;
    struct plan *plan = planning->job.plan;
    bool is_current =
        forms->form == OPEN_FORM_PLAN && planning->made_mono_ns == forms->made_mono_ns;

    worker_join(planning->worker);
    planning->worker = NULL;
    planning->job.plan = NULL;
    if (is_current && plan != NULL && !planning->job.is_draft) {
        take_pages(forms);
    }
    bool has_new_facts = fact_query_take_results(forms);
    if (!is_current) {
        plan_destroy(plan);
    } else if (plan == NULL) {
        forms_dismiss(forms, SEV_WARN, "out of memory for the plan");
    } else if (!tail_query_start(forms, plan)) {
        fact_query_offer(forms, plan);
    }
    if (!is_current || has_new_facts) {
        planning_start(forms);
    }
    forms_refresh(forms);
}

void planning_start(struct forms *forms)
{
    struct planning *planning = &forms->planning;
    const struct worker_job job = {run_job, on_job_done, forms};
    struct err err = {0};

    if (forms->form != OPEN_FORM_PLAN || planning->worker != NULL) {
        return;
    }
    if (planning->made_mono_ns != forms->made_mono_ns) {
        planning->made_mono_ns = forms->made_mono_ns;
        take_request(forms);
    }
    if (tail_query_awaits_files(forms)) {
        tail_query_read_files(forms);
        return;
    }
    take_inputs(forms);
    planning->job.model = model_copy(session_model(forms->host.session), alloc_heap());
    if (planning->job.model == NULL) {
        forms_dismiss(forms, SEV_WARN, "out of memory for the plan");
    } else if (worker_start(&planning->worker, forms->host.loop_queue, &job, &err) != ST_OK) {
        model_copy_free(planning->job.model);
        forms_dismiss(forms, SEV_WARN, err.text);
    }
}

void planning_finish(struct forms *forms)
{
    worker_join(forms->planning.worker);
    forms->planning.worker = NULL;
    plan_destroy(forms->planning.job.plan);
    free(forms->planning.job.offered);
    free(forms->planning.offered);
    strbuf_destroy(&forms->planning.job.reasons);
    strbuf_destroy(&forms->planning.job.risks);
}
