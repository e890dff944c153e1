/*
 * problem_no_worker.c - a consumer's backlog grows, and no client fetches from it.
 */
#include "causes.h"

static void describe(struct problem *problem, const struct stream_row *stream,
                     const struct reader_trouble_view *reader)
{
    PROBLEM_PRINT(problem->text, "consumer %s of %s has no worker", reader->consumer,
                  stream->stream);
    PROBLEM_PRINT(problem->cause, "No client has asked it for messages for %s",
                  CLOCK_TEXT(reader->for_ns));
    PROBLEM_PRINT(problem->hurts, "%s messages are waiting", COUNT_TEXT(reader->count));
    PROBLEM_PRINT(problem->remedy,
                  "Start the workers of consumer %s, or delete it if it is no longer used",
                  reader->consumer);
}

static void find(const struct model *, struct problem_search *search)
{
    cause_find_consumers(search, READER_NO_WORKER, describe);
}

const struct problem_kind problem_no_worker = {
    .id = "no-worker",
    .state = "NO WORKER",
    .help = "A consumer's backlog has grown while no client fetched from it for 15 s.",
    .harms = HARMS_APPLICATION,
    .moving_helps = TRI_NO,
    .find = find,
    .is_shared = true,
    .is_hidden_by_outage = true,
};
