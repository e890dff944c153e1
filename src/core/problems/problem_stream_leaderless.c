/*
 * problem_stream_leaderless.c - streams have had no leader for longer than an election takes.
 */
#include "causes.h"
#include "core/health/judge.h"
#include "core/health/stream_quorum.h"

static void describe(const struct model *model, struct stream_set set, struct problem *problem)
{
    const struct stream_row *row = set.busiest;
    const char *server = view_stream_writes(model, (size_t)(row - model->streams)).server;
    uint32_t at = server != NULL ? model_find_server(model, server) : ROW_NONE;
    PROBLEM_PRINT(problem->region, "%s", problem->subject);
    if (set.count == 1) {
        PROBLEM_PRINT(problem->text, "stream %s in %s has no leader", row->stream, problem->region);
        PROBLEM_PRINT(problem->brief, "%s: stream %s", problem->state, row->stream);
    } else {
        PROBLEM_PRINT(problem->text, "%s streams in %s have no leader", COUNT_TEXT(set.count),
                      problem->region);
        PROBLEM_PRINT(problem->brief, "%s: %s streams", problem->state, COUNT_TEXT(set.count));
    }
    cause_print_hurt(problem, set, "accepts no writes", "accept no writes");
    problem->is_total = cause_stops_all_writes(model);
    if (at != ROW_NONE && stream_has_working_mirror(model, row)) {
        problem->moving_helps = TRI_YES;
    }
    if (at == ROW_NONE) {
        PROBLEM_PRINT(problem->cause, "The cause is unknown: all servers of %s respond",
                      row->stream);
        PROBLEM_PRINT(problem->remedy, "Read the servers' logs, and check the routes between them");
    } else if (model->servers[at].state == SERVER_UP) {
        PROBLEM_PRINT(problem->cause,
                      "The replica on %s has stopped, although that server responds", server);
        PROBLEM_PRINT(problem->remedy, "Read the log of %s for a write error, and restart it",
                      server);
    } else {
        PROBLEM_PRINT(problem->cause, "%s: %s", problem->region,
                      model->regions[row->region].reason);
        PROBLEM_PRINT(problem->remedy, "Start %s", server);
    }
}

/* A run changes leaders and regions, and has an alarm of its own for a stream that it stalls. */
static void find(const struct model *model, struct problem_search *search)
{
    struct stream_set sets[CONTACT_REGIONS] = {0};
    uint32_t count = problem_waits_for_run(search) ? 0 : model->stream_count;
    for (uint32_t i = 0; i < count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account == NULL || row->mirror != ROW_NONE || row->region >= CONTACT_REGIONS ||
            (stream_has_leader(model, row) && !stream_is_led_alone(model, row))) {
            continue;
        }
        enum stream_writes state = view_stream_writes(model, i).state;
        if (state == WRITES_NO_LEADER) {
            stream_set_add(&sets[row->region], row);
        } else if (state == WRITES_UNKNOWN) {
            problem_doubt(search); /* a server that has just started has not listed its streams */
        }
    }
    for (uint32_t region = 0; region < CONTACT_REGIONS; region++) {
        if (sets[region].count > 0) {
            describe(model, sets[region],
                     problem_add(search, SEV_CRIT, model->regions[region].name));
        }
    }
}

static bool hides(const struct problem *cause, const struct problem *effect)
{
    return PROBLEM_IS(effect, &problem_source_stalled, &problem_mirrors) ||
           (PROBLEM_IS(effect, &problem_no_writes, &problem_consumer_leaderless) &&
            cause_shares_region(cause, effect));
}

const struct problem_kind problem_stream_leaderless = {
    .id = "stream-leaderless",
    .state = "NO LEADER",
    .help = "Streams have had no leader for 15 s, although their region responds.",
    .harms = HARMS_SERVICE,
    .moving_helps = TRI_UNKNOWN,
    .find = find,
    .hides = hides,
    .lasting_ns = LEADERLESS_NS,
    .is_shared = true,
    .is_hidden_by_outage = true,
};
