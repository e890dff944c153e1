/*
 * plan_gather.c - all facts of a dry run: from this machine, the DNS providers and the servers.
 *
 * How:   a draft of the plan says what to query.
 */
#include "farshore/failover/plan_gather.h"

#include "farshore/actions/lockout.h"
#include "farshore/base/clock.h"
#include "farshore/failover/plan_kube_query.h"

static void fetch_for_draft(const struct plan *draft, const struct plan_sources *sources,
                            struct plan_gathered *out)
{
    struct plan_kube_query *kube =
        sources->is_unarmed ? NULL : plan_kube_begin(sources->config, draft);
    if (sources->api != NULL) {
        plan_fetch(sources->api, draft, sources->config->lock.region, NULL, NULL, &out->received);
        plan_take_live_facts(&out->received, &out->facts);
    } else {
        out->facts.lock.why = sources->why_no_api;
    }
    out->facts.kube = out->received.kube = plan_kube_finish(kube);
}

/* Do a dead region's connections keep the logins out, and could a run release them? */
static bool is_locked_out(const struct model *model, const struct plan_sources *sources)
{
    struct dead_connections dead;
    strbuf_init(&dead.events, alloc_heap());
    bool is_it = sources->api != NULL && !sources->config->has_no_system_account &&
                 dead_connections_find(model, sources->asked->request.verb, &dead) &&
                 lockout_is_in_force(sources->api, dead.survivor);
    strbuf_destroy(&dead.events);
    return is_it;
}

static void gather(const struct model *model, const struct plan_sources *sources,
                   struct plan_gathered *out)
{
    const struct plan_request *request = &sources->asked->request;
    const char *lock_region = sources->config->lock.region;
    *out = (struct plan_gathered){.received.listener = sources->listener};
    plan_past_cluster(model, out->here.cluster);
    plan_take_facts(sources->options, sources->asked, clock_wall_ns(), &out->here, &out->facts);
    out->facts.is_dry = true;
    dns_records_recall(sources->records, sources->api, lock_region, out->here.past.runs,
                       out->here.past.run_count, sources->reported);
    dns_take_readings(sources->reported, &out->facts);
    if (sources->api != NULL) { /* unfinished moves add streams, so fetch them first */
        ready_facts_begin(&out->received.texts, alloc_heap());
        plan_fetch_moves(sources->api, request->verb, lock_region, &out->received);
        out->facts.moves = out->received.moves;
    }
    AUTO(plan_destroy_at) struct plan *draft = plan_make(model, &out->facts, request, alloc_heap());
    if (draft != NULL) {
        fetch_for_draft(draft, sources, out);
    }
}

void plan_gather(const struct model *model, const struct plan_sources *sources,
                 struct plan_gathered *out)
{
    struct plan_sources usable = *sources;
    if (is_locked_out(model, sources)) {
        usable.api = NULL;
        usable.why_no_api = "operator.app is refused, because the dead region's connections still "
                            "count against its account's limit; the run first releases them";
    }
    gather(model, &usable, out);
}

void plan_gathered_end(struct plan_gathered *gathered)
{
    plan_live_facts_end(&gathered->received);
    plan_here_end(&gathered->here);
}
