/*
 * relay.h - the queue from the loop thread to the writer thread, and the writer's status.
 *
 * The loop never blocks on I/O: the mutex is held only for a copy. The writer takes all queued
 * messages at once.
 */
#ifndef FARSHORE_RECORD_RELAY_H
#define FARSHORE_RECORD_RELAY_H

#include <pthread.h>
#include <stdint.h>

#include "farshore/base/status.h"
#include "farshore/base/strbuf.h"
#include "farshore/record/recorder.h"

enum message_kind {
    MESSAGE_BEGIN,    /* a frame; bytes: its state lines, if it has a snapshot */
    MESSAGE_LINES,    /* of events; written and flushed at once */
    MESSAGE_INCIDENT, /* bytes: one JSON object for the index entry */
    MESSAGE_END,      /* of the frame; bytes: its summary */
    MESSAGE_SYNC,     /* sync everything so far to disk */
    MESSAGE_STOP,
};

/* Stamps of an event. */
struct reach {
    uint64_t seq;
    int64_t mono_ns, at_ns;
};

struct message {
    enum message_kind kind;
    uint32_t bytes;     /* that follow */
    struct reach reach; /* BEGIN: the first event; LINES: the last one in them; INCIDENT: of it */
    uint64_t events;    /* LINES: in them; BEGIN: lost by the loop since the frame before */
    bool has_snapshot;  /* BEGIN */
    bool is_new_file;   /* BEGIN */
    bool is_wide;       /* BEGIN */
    struct recorder_snapshot
        copy; /* BEGIN: if it has `release`, the state lines are still to be made */
};

#define RELAY_REASON_BYTES 256
#define RELAY_PATH_BYTES 1024

struct relay {
    pthread_mutex_t mutex;
    pthread_cond_t wake;  /* to the writer: the queue is not empty */
    pthread_cond_t ended; /* to the loop: the writer has finished */
    struct strbuf queue;
    int64_t line_bytes; /* of LINES that wait; the loop adds, the writer takes off */
    /* By the writer: */
    bool has_failed; /* nothing is written until a frame begins again */
    bool may_retry;
    bool has_file;
    bool has_ended;
    char reason[RELAY_REASON_BYTES];
    char path[RELAY_PATH_BYTES];
    int64_t busy_since_ns; /* start of the running disk call (monotonic); 0 none */
    uint64_t events, lost, bytes, synced_seq, removed;
    uint64_t snapshot_bytes; /* of the last snapshot that it made from a copy; the loop resets it */
};

enum fs_status relay_init(struct relay *relay);
void relay_destroy(struct relay *relay);

/* Append a message; wakes the writer for all but incidents. False without memory. */
bool relay_post(struct relay *relay, const struct message *message, const char *bytes);

/* The same for MESSAGE_BEGIN, without a second copy of a large snapshot. Leaves bytes empty. */
bool relay_give(struct relay *relay, const struct message *message, struct strbuf *bytes);

/* Empty a buffer for its next use, and free it if only a burst needed its size. */
void relay_recycle(struct strbuf *buffer);

/*
 * Swap the queue with an empty buffer, waiting for a message if it is empty.
 *
 * until_ns  CLOCK_MONOTONIC; INT64_MAX waits forever.
 */
void relay_take(struct relay *relay, struct strbuf *into, int64_t until_ns);

/* Read the message at offset *at of a taken buffer, and advance *at. False at the end. */
bool relay_next(const struct strbuf *taken, size_t *at, struct message *message,
                const char **bytes);

/* Signal that the writer has finished. */
void relay_end(struct relay *relay);

/* Wait for relay_end(); false on timeout (CLOCK_MONOTONIC). */
bool relay_await_end(struct relay *relay, int64_t until_ns);

#endif
