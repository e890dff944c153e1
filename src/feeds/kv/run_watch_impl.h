/*
 * run_watch_impl.h - decode the values of the run watch's keys into events. Private to feeds.
 *
 * Pure functions over untrusted text, for tests and fuzzers.
 */
#ifndef FARSHORE_SRC_FEEDS_RUN_WATCH_IMPL_H
#define FARSHORE_SRC_FEEDS_RUN_WATCH_IMPL_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/events/event.h"
#include "farshore/core/model/model.h"

enum run_question {
    ASK_MOVES, /* first, so that an ended run is never seen with outdated moves */
    ASK_RUN,
    ASK_LOCK,
    ASK_ENDS,
    ASK_OUTAGE, /* only on request */
    RUN_QUESTIONS,
};

/*
 * wall_ns is the current UTC time. most_ns caps the value's age, whatever the writer's clock says.
 */
void run_watch_read_run(const char *text, size_t length, int64_t wall_ns, int64_t most_ns,
                        const struct event_sink *out);
void run_watch_read_ends(const char *text, size_t length, int64_t wall_ns, int64_t most_ns,
                         const struct event_sink *out);
void run_watch_read_outage(const char *text, size_t length, int64_t wall_ns, int64_t most_ns,
                           const struct event_sink *out);
void run_watch_read_moves(const char *text, size_t length, int64_t wall_ns, int64_t most_ns,
                          const struct event_sink *out);
void run_watch_read_lock(const char *text, size_t length, int64_t wall_ns, int64_t most_ns,
                         const struct event_sink *out);

/* The value of the key `outage`, within max_payload unless that is 0. False if a part was left out. */
bool outage_value_print(const struct model *model, const char *host, int64_t max_payload,
                        struct strbuf *out);

#endif
