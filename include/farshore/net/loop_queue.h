/*
 * loop_queue.h - carry events from other threads to the loop thread, in order and bounded.
 *
 * nats.c calls subscribers on its own threads. Such a thread opens a writer, puts events (which are
 * copied with their strings) and ends it. The loop passes them to the sink in the order in which
 * the writers ended or filled a batch. One writer's events always arrive consecutively.
 *
 * The ring is bounded by bytes and batches. A writer that finds it full waits up to wait_ns, then
 * drops its batch and all its later events; the count arrives as EVT_DROP. Calls, and batches with
 * EVT_CONN or EVT_BYE (rare, small and never repeated), do not wait and may use twice the limits. A
 * dropped batch's call still runs. The loop delivers for at most budget_ns in each iteration.
 */
#ifndef FARSHORE_NET_LOOP_QUEUE_H
#define FARSHORE_NET_LOOP_QUEUE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/events/event.h"

#define LOOP_QUEUE_DATA_BYTES 800
#define LOOP_QUEUE_RECENT 8

struct ev_loop;
struct loop_queue;
struct loop_queue_batch;

struct loop_queue_options {
    struct ev_loop *loop;
    struct event_sink sink; /* gets every event, on the loop thread */
    size_t max_bytes;       /* waiting in the ring; 0 is 8 MiB */
    size_t max_batches;     /* 0 is 1024 */
    int64_t wait_ns;        /* a writer's longest wait on a full ring; 0 is 200 ms */
    int64_t budget_ns;      /* the longest turn on the loop; 0 is 3 ms */
    int64_t
        gather_ns; /* the loop waits this long for more before it delivers, to wake less often */
};

/* A call on the loop thread, in order with the events around it. */
struct loop_queue_message {
    void (*call)(void *context, const struct loop_queue_message *message);
    void *context;
    const void
        *data; /* copied: at most LOOP_QUEUE_DATA_BYTES, aligned for any type when it arrives */
    size_t bytes;
    bool has_dropped_events; /* set on arrival: some of the writer's events before it are lost */
};

/* Counts and maxima since the start. */
struct loop_queue_figures {
    int64_t events;
    int64_t dropped;    /* events that a full ring lost */
    int64_t longest_ns; /* one turn on the loop */
    int64_t most_bytes; /* waiting at one time */
};

/*
 * Begin on a loop; the sink may be called from the next turn on.
 *
 * Returns  ST_OK, ST_NO_MEMORY.
 * Thread   loop thread.
 */
enum fs_status loop_queue_open(struct loop_queue **out, const struct loop_queue_options *options,
                               struct err *err);

/* Deliver now what is being gathered. Thread: loop thread, but not within a delivery. */
void loop_queue_hurry(struct loop_queue *loop_queue);

/* From now on writers drop silently and nothing more reaches the sink. Thread: loop thread. */
void loop_queue_stop(struct loop_queue *loop_queue);

/* Stop and free. No writer may still be open. Accepts NULL. */
void loop_queue_close(struct loop_queue *loop_queue);

/* Thread: loop thread. */
void loop_queue_read_figures(struct loop_queue *loop_queue, struct loop_queue_figures *out);

/* One thread's handle, kept on its stack. The members are private. */
struct loop_queue_writer {
    struct loop_queue *loop_queue;
    struct loop_queue_batch *batch;
    bool has_turn;
    bool has_dropped; /* some of what was put is lost: the reply is incomplete */
    const char *recent[LOOP_QUEUE_RECENT];
    unsigned next_recent;
};

void loop_queue_writer_begin(struct loop_queue_writer *writer, struct loop_queue *loop_queue);

/* Reserve the memory for one call, so that it runs even if memory is exhausted later. Must precede
 * any put. Returns ST_OK or ST_NO_MEMORY. */
enum fs_status loop_queue_writer_reserve_call(struct loop_queue_writer *writer);

/* Copy one event with its strings; the bus adds the timestamps. May block (see above). */
void loop_queue_put(struct loop_queue_writer *writer, const struct event *event);

/* Queue a call after the events so far, and close the batch. Without memory the call is lost, so
 * code that waits for it needs a timeout, or must reserve it. */
void loop_queue_call(struct loop_queue_writer *writer, const struct loop_queue_message *message);

/* Discard the events that are not posted yet: all of them, while they fit in one batch. */
void loop_queue_writer_drop(struct loop_queue_writer *writer);

/* Post what is left. Until then small replies are invisible to the loop. */
void loop_queue_writer_end(struct loop_queue_writer *writer);

/* The writer as a sink, for producers that do not know the loop queue. */
struct event_sink loop_queue_writer_sink(struct loop_queue_writer *writer);

#endif
