/*
 * problem_server_removed.c - a running server was removed from the meta group, and has disabled JetStream.
 *
 * NEXT follows the server that a failover has removed, so that one is left out.
 */
#include "causes.h"
#include "core/health/judge.h"

static void find(const struct model *model, struct problem_search *search)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name == NULL || row->state != SERVER_UP || !row->is_disabled ||
            row->removed_in != NULL || judge_is_member(model, i) != TRI_NO) {
            continue;
        }
        struct problem *problem = problem_add(search, SEV_WARN, row->name);
        PROBLEM_PRINT(problem->region, "%s", model->regions[row->region].name);
        PROBLEM_PRINT(problem->text, "server %s was removed from the meta group", row->name);
        PROBLEM_PRINT(problem->cause,
                      "The meta leader no longer lists it, and it has disabled JetStream");
        PROBLEM_PRINT(problem->hurts, "Streams in %s have one server less", problem->region);
        PROBLEM_PRINT(problem->remedy, "Restart %s to let it join again, or stop it for good",
                      row->name);
    }
}

static bool hides(const struct problem *cause, const struct problem *effect)
{
    return PROBLEM_IS(effect, &problem_region) && cause_shares_region(cause, effect);
}

const struct problem_kind problem_server_removed = {
    .id = "server-removed",
    .state = "REMOVED",
    .help = "A running server is no longer a member of the meta group.",
    .harms = HARMS_PROTECTION,
    .moving_helps = TRI_NO,
    .find = find,
    .hides = hides,
};
