/*
 * problem_server_full.c - servers are above their max_file_store or max_memory_store.
 *
 * Mirrors grow with their origins, so both regions often fill together. That is one problem.
 */
#include "causes.h"

static void find(const struct model *model, struct problem_search *search)
{
    const struct server_row *first = NULL;
    uint32_t primary = model_roles(model).primary;
    int64_t count = 0;
    for (uint32_t i = 0; i < model->server_order_count; i++) {
        const struct server_row *row = &model->servers[model->server_order[i]];
        if (view_server_fill(model, row->name).is_full) {
            first =
                first == NULL || (first->region != primary && row->region == primary) ? row : first;
            count++;
        }
    }
    if (first == NULL) {
        return;
    }
    const struct fill_view fill = view_server_fill(model, first->name);
    const struct stream_set refused = stream_set_of(model, WRITES_SERVER_FULL, NULL);
    struct problem *problem = problem_add(search, refused.count > 0 ? SEV_CRIT : SEV_WARN, NULL);
    problem->harms = refused.count > 0 ? HARMS_SERVICE : HARMS_PROTECTION;
    problem->is_total = refused.count > 0 && cause_stops_all_writes(model);
    PROBLEM_PRINT(problem->brief, "FULL %s", first->name);
    if (count == 1) {
        PROBLEM_PRINT(problem->text, "server %s is full: %s", first->name, FILL_TEXT(&fill));
    } else {
        PROBLEM_PRINT(problem->text, "server %s and %s more are full: %s", first->name,
                      COUNT_TEXT(count - 1), FILL_TEXT(&fill));
    }
    cause_print_filler(problem, view_server_filler(model, first->name));
    PROBLEM_PRINT(problem->hurts, "The replicas there have stopped");
    cause_print_hurt(problem, refused, "refuses writes", "refuse writes");
    PROBLEM_PRINT(problem->remedy, "Raise %s on the full servers, and restart them",
                  cause_server_limit(&fill));
}

/* Its Raft groups stop, and with them the meta group and farshore's own state. */
static bool hides(const struct problem *, const struct problem *effect)
{
    return PROBLEM_IS(effect, &problem_no_writes, &problem_region, &problem_mirrors, &problem_peers,
                      &problem_quorum, &problem_stream_leaderless, &problem_consumer_leaderless,
                      &problem_source_stalled) ||
           (effect->kind == &problem_storage_low && effect->account[0] == '\0');
}

const struct problem_kind problem_server_full = {
    .id = "server-full",
    .state = "FULL",
    .help = "A server stores more than its `max_file_store` or `max_memory_store`.",
    .harms = HARMS_SERVICE,
    .moving_helps = TRI_NO, /* the mirrors are as large as their origins */
    .find = find,
    .hides = hides,
};
