/*
 * outage_watch.h - read the shared record of an outage, and write it if this process should.
 *
 * It uses the connections of a run watch, whose events it filters. Thread: the loop's.
 */
#ifndef FARSHORE_FEEDS_OUTAGE_WATCH_H
#define FARSHORE_FEEDS_OUTAGE_WATCH_H

#include "farshore/core/events/outage_record.h"

struct run_watch;

/* All of it must outlive the watch. */
struct outage_watch_options {
    const struct model *model; /* that the sink feeds */
    struct event_sink sink;
    const char *host;
    bool is_observer, is_console; /* no other process writes */
};

/* Times are monotonic. Start it with outage_watch_begin(). */
struct outage_watch {
    struct outage_watch_options options;
    struct run_watch *watch;
    struct outage_reading reading;
    bool is_polling, is_too_large;
    int64_t polled_ns;
    int64_t needed_ns, written_ns; /* since when a write is needed, and the last one; 0 none */
    int64_t retry_ns;              /* the pause after that write */
    size_t polled_rows,
        read_rows; /* what the model knew at the last poll, and at the last answered */
};

void outage_watch_begin(struct outage_watch *outage, const struct outage_watch_options *options,
                        struct run_watch *watch);

/* Take an event of the run watch. False if it is not part of the record. */
bool outage_watch_take(struct outage_watch *outage, const struct event *event);

void outage_watch_tick(struct outage_watch *outage);

/* True once the record was read for all streams and consumers that are known by now. */
bool outage_watch_hurry(struct outage_watch *outage);

#endif
