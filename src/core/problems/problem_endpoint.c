/*
 * problem_endpoint.c - a region's NATS servers respond, but its own probes fail.
 *
 * Rules: only the regions with the clients or the streams count. An idle standby may have no workloads.
 */
#include "core/health/dns/endpoint.h"
#include "core/health/judge.h"
#include "core/health/regions/witness_impl.h"
#include "farshore/core/views/view_flip.h"
#include "search.h"

static void add_endpoint(const struct model *model, uint32_t region, bool has_clients,
                         const struct endpoint *endpoint, struct problem_search *search)
{
    const char *name = model->regions[region].name;
    const struct replies servers = witness_replies(model, region, false);
    bool is_failing = has_clients && endpoint->state == ENDPOINT_FAILS;
    struct problem *problem = problem_add(search, is_failing ? SEV_CRIT : SEV_WARN, name);
    struct flip_view flip;
    view_flip(model, &flip);
    problem->harms = is_failing ? HARMS_SERVICE : 0;
    problem->is_blip = view_blip(model, name) != BLIP_NONE;
    problem->moving_helps = flip.helps == TRI_YES && has_clients ? TRI_YES : TRI_UNKNOWN;
    if (servers.away + servers.disabled == 0 && !model->regions[region].said.is_cut) {
        PROBLEM_PRINT(problem->region, "%s", name); /* nothing else explains its verdict */
    }
    PROBLEM_PRINT(problem->text, "the endpoint of %s %s%s", name,
                  endpoint->state == ENDPOINT_FAILS ? "fails" : "does not respond",
                  has_clients ? "" : ", and DNS does not point there");
    PROBLEM_PRINT(problem->cause, "Its NATS servers respond; %s", endpoint->fault);
    PROBLEM_PRINT(problem->hurts, "%s", is_failing ? "Its clients are not served" : "");
}

static void find(const struct model *model, struct problem_search *search)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        const struct endpoint endpoint = endpoint_of(model, i);
        if (model->regions[i].verdict != VERDICT_DEGRADED || !endpoint_is_failing(&endpoint) ||
            !judge_answers(model, i)) {
            continue;
        }
        bool has_clients = view_has_clients(model, i);
        if (has_clients || i == dns_home(model)) {
            add_endpoint(model, i, has_clients, &endpoint, search);
        }
    }
}

static bool hides(const struct problem *cause, const struct problem *effect)
{
    return effect->kind == &problem_region && text_equal(effect->region, cause->region);
}

const struct problem_kind problem_endpoint = {
    .id = "endpoint",
    .state = "ENDPOINT",
    .help = "A probe fails in the region that has the clients or the streams, although its NATS "
            "servers respond.",
    .harms = HARMS_SERVICE,
    .find = find,
    .hides = hides,
    .is_instant = true,
    .webhook = {.after_ns = PROBLEM_PATIENCE_NS},
};
