/*
 * reference.h - the events of a healthy reference deployment, made up second by second.
 *
 * Two regions of three servers and an arbiter, 12 R3 origins in rg1 and their R3 mirrors in rg2,
 * asked as src/feeds ask: for measurements and tests of what is recorded. The same seed gives the
 * same events.
 */
#ifndef FARSHORE_TESTS_REFERENCE_H
#define FARSHORE_TESTS_REFERENCE_H

#include <stdint.h>

#include "farshore/core/events/event.h"

#define REFERENCE_STREAMS 12
#define REFERENCE_SERVERS 7

struct reference_stream {
    double rate; /* messages a second */
    double next_s;
    uint64_t seq;
    int64_t bytes;
    int64_t last_ts_ns;
    uint64_t past_seq[64]; /* the last messages, by seq modulo 64 */
    int64_t past_bytes[64], past_ts_ns[64];
};

struct reference {
    struct event_sink sink;
    uint64_t random;
    uint64_t seq;
    int64_t mono_ns, at_ns; /* of the event put last */
    int64_t second;
    bool is_busy; /* every stream takes writes all the time; else most are calm */
    struct reference_stream streams[REFERENCE_STREAMS];
    int64_t link_msgs[REFERENCE_SERVERS][16], link_bytes[REFERENCE_SERVERS][16];
    int64_t link_rtt_ns[REFERENCE_SERVERS][16];
};

/* Begin at a wall time; events are stamped in steps of 1 ms and go to sink. */
void reference_init(struct reference *reference, struct event_sink sink, int64_t at_ns,
                    bool is_busy);

/* Start, settings, regions, probes, connections. */
void reference_begin(struct reference *reference);

/* All events of the next second, in order of time. */
void reference_second(struct reference *reference);

/* One further event, stamped now. */
void reference_put(struct reference *reference, const struct event *event);

#endif
