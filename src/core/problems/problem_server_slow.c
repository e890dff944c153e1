/*
 * problem_server_slow.c - a server keeps replying late, as with a slow disk.
 */
#include "causes.h"
#include "core/health/regions/slow_servers.h"
#include "farshore/core/views/view_relief.h"

static void find(const struct model *model, struct problem_search *search)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name == NULL || !server_is_slow(model, row)) {
            continue;
        }
        char worst[DURATION_TEXT_BYTES];
        const struct stream_set slowed = stream_set_of(model, WRITES_SLOW, NULL);
        struct problem *problem = problem_add(search, SEV_WARN, row->name);
        problem->for_ns = wide_add(row->late.lasted_ns, model_age(model, row->late.mono_ns));
        problem->harms = slowed.count > 0 ? HARMS_SERVICE : HARMS_PROTECTION;
        PROBLEM_PRINT(problem->region, "%s", model->regions[row->region].name);
        PROBLEM_PRINT(problem->text, "server %s is slow: replies take up to %s", row->name,
                      cause_print(duration_print_lag, worst, row->late.worst_ns));
        PROBLEM_PRINT(problem->cause, "The other servers of %s reply in time", problem->region);
        PROBLEM_PRINT(problem->hurts, "Its replicas lag");
        cause_print_hurt(problem, slowed, "has slow writes", "have slow writes");
        if (view_relief_helps(model, i)) {
            PROBLEM_PRINT(problem->remedy,
                          "Check the disk and CPU of %s, and move its leaders with `farshore plan "
                          "relieve %s`",
                          row->name, row->name);
        } else {
            PROBLEM_PRINT(problem->remedy,
                          "Check the disk and CPU of %s, which has no stream leader to move",
                          row->name);
        }
    }
}

static bool hides(const struct problem *cause, const struct problem *effect)
{
    return PROBLEM_IS(effect, &problem_mirrors, &problem_peers) ||
           (PROBLEM_IS(effect, &problem_region, &problem_no_writes) &&
            cause_shares_region(cause, effect));
}

const struct problem_kind problem_server_slow = {
    .id = "server-slow",
    .state = "SLOW",
    .help = "A server has three times replied over a second late, while its peers replied in time.",
    .harms = HARMS_SERVICE,
    .moving_helps = TRI_UNKNOWN,
    .find = find,
    .hides = hides,
    .is_shared = true,
    .is_hidden_by_outage = true,
};
