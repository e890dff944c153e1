/*
 * forms_query.c - what the servers and this disk say of the plan that a form shows.
 *
 * Why:   the lock and the owners of subjects are no part of the model; a guard that judges what was
 *        asked a minute ago is none.
 * How:   one question a second on a worker, as long as the form is open. It has a plan of its
 *        own, made from the same model; the loop takes what it brings, with its time.
 * Rules: reads alone, over the logins that were opened by arming.
 * See:   plan_query.h; forms.c
 */
#include <string.h>

#include "failover/prepare/plan_kube_query.h"
#include "farshore/base/clock.h"
#include "farshore/net/worker.h"
#include "forms_impl.h"
#include "session/session_state.h"

#define KUBE_AGAIN_NS (15 * INT64_C(1000000000)) /* between two rounds of dry runs */

static void hear(void *context)
{
    static const struct options
        none; /* what was asked for changes while we wait: the loop adds it */
    static const struct plan_asked nothing;
    struct forms *forms = context;
    struct hearing *hearing = &forms->hearing;
    const struct config_region *region = session_lock_region(forms->host.config);
    struct plan_kube_query *kube =
        hearing->wants_kube ? plan_kube_begin(forms->host.config, hearing->plan) : NULL;

    plan_take_facts(&none, &nothing, clock_wall_ns(), &hearing->next_here, &hearing->next_facts);
    plan_fetch(operator_api(forms->arming.link), hearing->plan,
               region != NULL ? region->name : NULL, NULL, NULL, &hearing->next);
    if (hearing->wants_records &&
        (hearing->records != NULL || dns_records_open(&hearing->records, forms->host.config,
                                                      &hearing->is_over, NULL) == ST_OK)) {
        dns_records_read(hearing->records, dns_wait_ns(hearing->plan->verb),
                         &hearing->next_readings);
        dns_records_recall(hearing->records, operator_api(forms->arming.link),
                           region != NULL ? region->name : NULL, hearing->next_here.past.runs,
                           hearing->next_here.past.run_count, &hearing->next_readings);
        if (verb_has(hearing->plan->verb, VERB_ONLY_DNS)) {
            dns_records_doubt(hearing->records, &hearing->next_readings);
        }
    }
    hearing->next.kube = plan_kube_finish(kube);
}

/* Providers have limits that all tools of an account share. While one of them is silent nobody hears of the lock, and the
 * form is locked: it is rarely asked then, as no failover waits for DNS. */
static bool wants_records(const struct forms *forms)
{
    const struct plan_request *request = &forms->ask.asked.request;
    const struct hearing *hearing = &forms->hearing;
    return verb_has(request->verb, VERB_CHANGES_DNS) && !request->is_without_dns &&
           (hearing->reported.read_mono_ns == 0 || hearing->made_mono_ns != forms->made_mono_ns ||
            clock_mono_ns() - hearing->reported.read_mono_ns >
                FORMS_DNS_NS + FORMS_SLOW_TIMES * hearing->reported.took_ns);
}

static void forget_last(struct hearing *hearing)
{
    plan_live_facts_end(&hearing->received);
    plan_here_end(&hearing->here);
}

/* The facts point into what was read with them: all of it moves together. */
static void take(struct hearing *hearing)
{
    if (hearing->facts.consumer_count > 0) { /* of the same form */
        plan_live_facts_move(&hearing->received, &hearing->next);
    }
    if (!hearing->wants_kube) {
        hearing->next.kube = hearing->received.kube;
        hearing->received.kube = NULL;
    }
    forget_last(hearing);
    hearing->received = hearing->next;
    hearing->here = hearing->next_here;
    memset(&hearing->next, 0, sizeof(hearing->next));
    memset(&hearing->next_here, 0, sizeof(hearing->next_here));
    if (hearing->next_readings.read_mono_ns != 0) {
        dns_readings_end(&hearing->reported);
        hearing->reported = hearing->next_readings;
        hearing->next_readings = (struct dns_readings){0};
    }
    hearing->facts = hearing->next_facts;
    hearing->facts.originals = hearing->here.past.originals;
    hearing->facts.journal.why =
        hearing->here.journal.why[0] != '\0' ? hearing->here.journal.why : NULL;
    plan_take_live_facts(&hearing->received, &hearing->facts);
    dns_take_readings(&hearing->reported, &hearing->facts);
    hearing->has_responded = true;
}

static void received(void *context)
{
    struct forms *forms = context;
    struct hearing *hearing = &forms->hearing;

    worker_join(hearing->worker);
    hearing->worker = NULL;
    plan_destroy(hearing->plan);
    hearing->plan = NULL;
    take(hearing);
    plan_past_publish_successors(&hearing->here.past, session_bus(forms->host.session));
    hearing->has_responded = hearing->made_mono_ns == forms->made_mono_ns;
    hearing->received_mono_ns = clock_mono_ns();
    if (!hearing->has_responded && forms->form == OPEN_FORM_PLAN) {
        hearing_go_on(forms); /* another form was opened meanwhile, and waits */
    }
    forms_refresh(forms);
    arm_close(forms); /* where it waited for us */
}

void hearing_go_on(struct forms *forms)
{
    struct hearing *hearing = &forms->hearing;
    struct worker_job job = {hear, received, forms};

    if (hearing->worker != NULL || forms->arming.state != ARM_ON) {
        return;
    }
    if (hearing->made_mono_ns != forms->made_mono_ns) { /* another form: configs are read anew */
        hearing->facts.config_count = 0;
        hearing->facts.consumer_count = 0;
        hearing->facts.kube = NULL;
    }
    hearing->wants_kube = hearing->facts.kube == NULL ||
                          clock_mono_ns() - hearing->facts.kube->read_mono_ns > KUBE_AGAIN_NS;
    hearing->wants_records = wants_records(forms);
    hearing->made_mono_ns = forms->made_mono_ns;
    plan_past_cluster(session_model(forms->host.session), hearing->next_here.cluster);
    hearing->plan = plan_make(session_model(forms->host.session), &hearing->facts,
                              &forms->ask.asked.request, alloc_heap());
    if (hearing->plan != NULL &&
        worker_start(&hearing->worker, forms->host.bridge, &job, NULL) != ST_OK) {
        plan_destroy(hearing->plan);
        hearing->plan = NULL;
    }
}

void hearing_finish(struct forms *forms)
{
    struct hearing *hearing = &forms->hearing;

    atomic_store(&hearing->is_over, true);
    if (hearing->worker != NULL) {
        worker_join(hearing->worker);
        hearing->worker = NULL;
        plan_live_facts_end(&hearing->next);
        plan_here_end(&hearing->next_here);
    }
    plan_destroy(hearing->plan);
    hearing->plan = NULL;
    forget_last(hearing);
    dns_readings_end(&hearing->reported);
    dns_readings_end(&hearing->next_readings);
    dns_records_close(hearing->records);
    hearing->records = NULL;
    hearing->has_responded = false;
}
