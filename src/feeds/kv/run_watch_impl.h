/*
 * run_watch_impl.h - the values that say who changes the servers, and what came of it, as events. Private to feeds.
 *
 * Pure functions over texts from outside, for tests and fuzzers.
 */
#ifndef FARSHORE_SRC_FEEDS_RUN_WATCH_IMPL_H
#define FARSHORE_SRC_FEEDS_RUN_WATCH_IMPL_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/event.h"

enum run_question {
    ASK_MOVES, /* first: a run that has ended must not be seen with its moves for a moment */
    ASK_RUN,
    ASK_LOCK,
    ASK_ENDS,
    RUN_QUESTIONS,
};

/*
 * Tell what a value says.
 *
 * wall_ns  now, UTC.
 * most_ns  it is no older, whatever the writer's clock says.
 */
void run_watch_read_run(const char *text, size_t length, int64_t wall_ns, int64_t most_ns,
                        const struct event_sink *out);
void run_watch_read_ends(const char *text, size_t length, int64_t wall_ns, int64_t most_ns,
                         const struct event_sink *out);
void run_watch_read_moves(const char *text, size_t length, int64_t wall_ns, int64_t most_ns,
                          const struct event_sink *out);
void run_watch_read_lock(const char *text, size_t length, int64_t wall_ns, int64_t most_ns,
                         const struct event_sink *out);

#endif
