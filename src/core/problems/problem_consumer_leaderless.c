/*
 * problem_consumer_leaderless.c - a consumer has had no leader for longer than an election takes.
 */
#include "causes.h"

static void describe(struct problem *problem, const struct stream_row *stream,
                     const struct reader_trouble_view *reader)
{
    PROBLEM_PRINT(problem->text, "consumer %s of %s has no leader", reader->consumer,
                  stream->stream);
    PROBLEM_PRINT(problem->hurts, "The clients of consumer %s get no messages", reader->consumer);
    PROBLEM_PRINT(problem->remedy,
                  "Check that the servers of consumer %s run and have routes to each other, and "
                  "read their logs",
                  reader->consumer);
}

static void find(const struct model *, struct problem_search *search)
{
    cause_find_consumers(search, READER_NO_LEADER, describe);
}

const struct problem_kind problem_consumer_leaderless = {
    .id = "consumer-leaderless",
    .state = "NO LEADER",
    .help = "A consumer has had no leader for 15 s.",
    .harms = HARMS_SERVICE,
    .moving_helps = TRI_NO,
    .find = find,
    .is_shared = true,
    .is_hidden_by_outage = true,
};
