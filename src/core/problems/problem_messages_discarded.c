/*
 * problem_messages_discarded.c - a stream's limits remove messages before a consumer has read them.
 */
#include "causes.h"

static void describe(struct problem *problem, const struct stream_row *stream,
                     const struct reader_trouble_view *reader)
{
    PROBLEM_PRINT(problem->text, "%s discards messages before consumer %s reads them",
                  stream->stream, reader->consumer);
    PROBLEM_PRINT(problem->cause, "The stream is at its limit, and removes its oldest messages");
    PROBLEM_PRINT(problem->hurts, "Consumer %s has missed about %s messages", reader->consumer,
                  COUNT_TEXT(reader->count));
    PROBLEM_PRINT(problem->remedy,
                  "Raise the limits of %s, add workers to %s, or slow the publisher down",
                  stream->stream, reader->consumer);
}

static void find(const struct model *, struct problem_search *search)
{
    cause_find_consumers(search, READER_DISCARDED, describe);
}

const struct problem_kind problem_messages_discarded = {
    .id = "messages-discarded",
    .state = "DISCARDING",
    .help = "A stream's `max_msgs`, `max_bytes` or `max_age` removes messages that a consumer has "
            "not read.",
    .harms = HARMS_APPLICATION,
    .moving_helps = TRI_NO,
    .find = find,
    .is_shared = true,
    .is_hidden_by_outage = true,
};
