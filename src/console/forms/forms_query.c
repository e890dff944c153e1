/*
 * forms_query.c - fetch facts from the servers and the local disk for the open plan form.
 *
 * Why:   the lock and the subjects' owners are not in the model, and guards need fresh values.
 * How:   while the form is open, a worker repeatedly fetches what the newest plan needs.
 *        The loop then takes over the results, and has the plan made again.
 * Rules: only reads are sent, over the logins that arming opened. But if a dead region's connections keep
 *        those logins out, they are released first, since no plan can be made otherwise.
 * See:   plan_query.h; forms_plan.c
 */
#include <string.h>

#include "farshore/actions/lockout.h"
#include "farshore/base/clock.h"
#include "farshore/failover/plan_kube_query.h"
#include "farshore/net/worker.h"
#include "farshore/session/session_state.h"
#include "forms_impl.h"

#define KUBE_AGAIN_NS (15 * INT64_C(1000000000)) /* interval between Kubernetes dry runs */

static struct plan_here *next_local(struct fact_query *query)
{
    return &query->local[1 - query->current];
}

static void end_lockout(struct api *api, struct fact_query *query)
{
    if (query->may_release) {
        query->has_released = lockout_is_in_force(api, query->dead.survivor) &&
                              lockout_release(api, &query->dead, NULL) == ST_OK;
    }
}

/* Call it while no worker runs. */
static void forget_dead(struct fact_query *query)
{
    if (query->may_release) {
        strbuf_destroy(&query->dead.events);
    }
    query->may_release = query->has_released = false;
}

static void find_dead(const struct forms *forms, struct fact_query *query)
{
    forget_dead(query);
    strbuf_init(&query->dead.events, alloc_heap());
    query->may_release = !forms->host.config->has_no_system_account &&
                         dead_connections_find(session_model(forms->host.session),
                                               forms->ask.asked.request.verb, &query->dead);
    if (!query->may_release) {
        strbuf_destroy(&query->dead.events);
    }
}

static void fetch_facts(void *context)
{
    static const struct options none; /* the request may change meanwhile; the loop adds it */
    static const struct plan_asked nothing;
    struct forms *forms = context;
    struct fact_query *query = &forms->query;
    const struct config_region *region = session_lock_region(forms->host.config);
    struct plan_kube_query *kube =
        query->wants_kube ? plan_kube_begin(forms->host.config, query->plan) : NULL;

    end_lockout(operator_api(forms->arming.link), query);
    plan_take_facts(&none, &nothing, clock_wall_ns(), next_local(query), &query->next_facts);
    plan_fetch(operator_api(forms->arming.link), query->plan, region != NULL ? region->name : NULL,
               NULL, NULL, &query->next);
    if (query->wants_records &&
        (query->records != NULL ||
         dns_records_open(&query->records, forms->host.config, &query->is_over, NULL) == ST_OK)) {
        dns_records_read(query->records, dns_wait_ns(query->plan->verb), &query->next_readings);
        dns_records_recall(query->records, operator_api(forms->arming.link),
                           region != NULL ? region->name : NULL, next_local(query)->past.runs,
                           next_local(query)->past.run_count, &query->next_readings);
        if (dns_wants_warnings(query->plan->verb)) {
            dns_records_warning(query->records, &query->next_readings);
        }
    }
    query->next.kube = plan_kube_finish(kube);
}

/*
 * True if the DNS records are due to be read. Providers' rate limits are shared by all tools of an
 * account. A slow provider also delays the other facts, which locks the form, so it is read much
 * less often: a failover must not wait for DNS.
 */
static bool wants_records(const struct forms *forms)
{
    const struct plan_request *request = &forms->ask.asked.request;
    const struct fact_query *query = &forms->query;
    return verb_has(request->verb, VERB_CHANGES_DNS) && !request->is_without_dns &&
           (query->reported.read_mono_ns == 0 || query->made_mono_ns != forms->made_mono_ns ||
            clock_mono_ns() - query->reported.read_mono_ns >
                FORMS_DNS_NS + FORMS_SLOW_TIMES * query->reported.took_ns);
}

static void forget_last(struct fact_query *query)
{
    plan_live_facts_end(&query->received);
    plan_here_end(&query->local[query->current]);
}

/* Replace the current results with the worker's. The facts point into the other results, so all are
 * replaced together. */
static void take_results(struct fact_query *query)
{
    if (query->facts.consumer_count > 0) { /* they were fetched for this same form */
        plan_live_facts_move(&query->received, &query->next);
    }
    if (!query->wants_kube) {
        query->next.kube = query->received.kube;
        query->received.kube = NULL;
    }
    forget_last(query);
    query->received = query->next;
    query->current = 1 - query->current;
    memset(&query->next, 0, sizeof(query->next));
    if (query->next_readings.read_mono_ns != 0) {
        dns_readings_end(&query->reported);
        query->reported = query->next_readings;
        query->next_readings = (struct dns_readings){0};
    }
    query->facts = query->next_facts;
    plan_take_live_facts(&query->received, &query->facts);
    dns_take_readings(&query->reported, &query->facts);
}

bool fact_query_take_results(struct forms *forms)
{
    struct fact_query *query = &forms->query;

    if (!query->has_results || forms->planning.worker != NULL) {
        return false;
    }
    query->has_results = false;
    query->received_boot_ns = query->fetched_boot_ns;
    take_results(query);
    plan_past_publish_successors(&query->local[query->current].past,
                                 session_bus(forms->host.session));
    query->has_responded = query->made_mono_ns == forms->made_mono_ns;
    return true;
}

void fact_query_facts(const struct forms *forms, struct plan_facts *out)
{
    *out = forms->query.facts;
    if (!forms->query.has_responded) { /* those of another form may be about other streams */
        out->config_count = out->consumer_count = 0;
        out->kube = NULL;
    }
}

static void on_facts_fetched(void *context)
{
    struct forms *forms = context;
    struct fact_query *query = &forms->query;

    worker_join(query->worker);
    query->worker = NULL;
    query->has_results = true;
    if (query->has_released) {
        session_note(forms->host.session, SEV_WARN, "arm",
                     "released the dead region's connections, which filled an account's limit");
    }
    query->fetched_boot_ns = clock_boot_ns();
    if (fact_query_take_results(forms)) {
        planning_start(forms);
    }
    arm_close(forms); /* finishes a disarm that waited for this worker */
}

/* A form may be left open for as long as the console is armed, and a fetch queries every stream. */
bool fact_query_is_due(const struct forms *forms)
{
    return clock_mono_ns() - forms->made_mono_ns < FORMS_EAGER_NS ||
           clock_boot_ns() - forms->query.fetched_boot_ns >= FORMS_IDLE_NS;
}

bool fact_query_start(struct forms *forms)
{
    struct fact_query *query = &forms->query;
    struct worker_job job = {fetch_facts, on_facts_fetched, forms};

    if (query->worker != NULL || query->has_results || forms->arming.state != ARM_ON ||
        query->newer_mono_ns != forms->made_mono_ns || !fact_query_is_due(forms)) {
        return false;
    }
    if (query->newer != NULL) {
        plan_destroy(query->plan);
        query->plan = query->newer;
        query->newer = NULL;
    }
    if (query->made_mono_ns != forms->made_mono_ns) { /* a new form: fetch everything again */
        query->facts.config_count = 0;
        query->facts.consumer_count = 0;
        query->facts.kube = NULL;
    }
    query->wants_kube = query->facts.kube == NULL ||
                        clock_mono_ns() - query->facts.kube->read_mono_ns > KUBE_AGAIN_NS;
    query->wants_records = wants_records(forms);
    find_dead(forms, query);
    query->made_mono_ns = forms->made_mono_ns;
    plan_past_cluster(session_model(forms->host.session), next_local(query)->cluster);
    return worker_start(&query->worker, forms->host.loop_queue, &job, NULL) == ST_OK;
}

void fact_query_offer(struct forms *forms, struct plan *plan)
{
    struct fact_query *query = &forms->query;

    plan_destroy(query->newer);
    query->newer = plan;
    query->newer_mono_ns = forms->made_mono_ns;
    if (!query->has_responded) { /* the form is still empty, so do not wait for the timer */
        (void)fact_query_start(forms);
    }
}

void fact_query_finish(struct forms *forms)
{
    struct fact_query *query = &forms->query;

    atomic_store(&query->is_over, true);
    if (query->worker != NULL || query->has_results) {
        worker_join(query->worker);
        query->worker = NULL;
        plan_live_facts_end(&query->next);
        plan_here_end(next_local(query));
    }
    plan_destroy(query->plan);
    plan_destroy(query->newer);
    query->plan = query->newer = NULL;
    forget_last(query);
    forget_dead(query);
    dns_readings_end(&query->reported);
    dns_readings_end(&query->next_readings);
    dns_records_close(query->records);
    query->records = NULL;
    query->has_responded = false;
}
