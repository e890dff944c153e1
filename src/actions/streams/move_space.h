/*
 * move_space.h - the storage that a run's moves need, and that the servers do not report as used yet.
 *
 * Moves that start together read the same free space, so each one claims its share here first.
 *
 * Thread  any. Every function except move_space_init() accepts NULL, for a move that runs alone.
 */
#ifndef FARSHORE_ACTIONS_MOVE_SPACE_H
#define FARSHORE_ACTIONS_MOVE_SPACE_H

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>

/* The strings must outlive the move_space. */
struct move_need {
    const char *region, *account;
    bool is_in_memory;
    int64_t server_bytes;  /* on each server that gets a replica */
    int64_t account_bytes; /* for all new replicas */
};

struct move_claim;

struct move_space {
    pthread_mutex_t mutex;
    struct move_claim *claims;
    uint64_t releases;          /* how many claims have been released */
    size_t streams, waiting;    /* in progress; of those, waiting for space */
    int64_t begun_ns;           /* when the run began, on the monotonic clock */
    _Atomic int64_t arrived_ns; /* when a stream last arrived, or else begun_ns */
};

void move_space_init(struct move_space *space, int64_t now_ns);
void move_space_end(struct move_space *space);

void move_space_note_arrival(struct move_space *space, int64_t now_ns);

/* A stream's steps begin (+1) or end (-1); a stream begins or ends to wait for space. */
void move_space_count_stream(struct move_space *space, int change);
void move_space_count_waiting(struct move_space *space, int change);
/* True if a stream is in progress and does not wait, so that it may still free some space. */
bool move_space_may_grow(struct move_space *space);

/* Call it before reading the free space. Claims that are released later still count against that reading. */
uint64_t move_space_mark(struct move_space *space);

/* Claim `need` if it fits beside the other claims. Free bytes of -1 are unlimited. False also without memory. */
bool move_space_claim(struct move_space *space, uint64_t mark, const struct move_need *need,
                      int64_t server_free, int64_t account_free, struct move_claim **out);
/* The move has ended, so the servers report its bytes. A move that they continue keeps its claim. */
void move_space_release(struct move_space *space, struct move_claim *claim);

#endif
