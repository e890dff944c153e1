/*
 * gateway_queue.h - the throughput and backlog of one gateway connection, from successive GATEWAYZ replies.
 *
 * The screens and a run's pacing both measure with this, so they agree. Times are monotonic. Pure.
 */
#ifndef FARSHORE_CORE_GATEWAY_QUEUE_H
#define FARSHORE_CORE_GATEWAY_QUEUE_H

#include <stdint.h>

/* All zero before the first sample of a connection. */
struct gateway_queue {
    int64_t drained_mono_ns; /* when bytes were last seen to have left, or none waited */
    int64_t bytes_per_s, backlog_ns;
    bool has_sample, has_rate, has_backlog;
    bool is_saturated; /* bytes waited all the while that bytes_per_s was measured */
    struct {
        int64_t bytes, at_ns; /* the receiver's last count, and its time by any one clock */
        int64_t mono_ns;      /* when that count was taken in; 0 never */
        int64_t bytes_per_s;  /* -1 after the first count */
    } arrived;
};

/* The sender's out_bytes and pending_bytes. */
struct gateway_sent {
    int64_t bytes, pending_bytes;
};

/* Take a sample of the sender, which is polled about every interval_ns. */
void gateway_queue_take_sent(struct gateway_queue *queue, struct gateway_sent before,
                             struct gateway_sent now, int64_t mono_ns, int64_t interval_ns);

/* Take the in_bytes that the receiver has counted at at_ns. */
void gateway_queue_take_arrived(struct gateway_queue *queue, int64_t bytes, int64_t at_ns,
                                int64_t mono_ns);

/* Of the connections in one direction. Start with all zero. */
struct link_load {
    int64_t bytes_per_s;            /* of all together */
    int64_t backlog_ns;             /* of the worst one */
    bool lacks_rate, lacks_backlog; /* the figure leaves out a connection */
};

void link_load_add(struct link_load *load, const struct gateway_queue *queue, int64_t mono_ns);

#endif
