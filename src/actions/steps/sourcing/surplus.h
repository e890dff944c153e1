/*
 * surplus.h - the messages of a dead origin that its other copies have, and its mirror lacks.
 */
#ifndef FARSHORE_ACTIONS_SURPLUS_H
#define FARSHORE_ACTIONS_SURPLUS_H

#include "actions/steps/step.h"

/* A message as the origin had stored it. */
struct surplus_message {
    uint64_t seq;
    char *subject; /* one allocation with the headers and the body */
    const char *headers, *body;
    size_t header_bytes, length;
};

struct surplus {
    struct surplus_message *messages; /* sorted by sequence; a sequence may occur twice */
    size_t count, capacity, bytes;
    uint64_t last_seq; /* the highest sequence that a copy or a reader has, or may have */
    bool is_unbounded; /* a copy was not read, and nothing limits how many messages it has */
};

/*
 * Read the copies in the step's PLAN_COPIES. A message that cannot be restored, or does not fit
 * into memory, only raises last_seq. Call surplus_end() whatever is returned.
 *
 * after_seq, after_ns  the sequence and time of the mirror's last message.
 * Returns  ST_OK, also if a copy does not respond; ST_NO_MEMORY.
 */
enum fs_status surplus_read(struct step_ctx *ctx, uint64_t after_seq, int64_t after_ns,
                            struct surplus *out, struct err *err);
void surplus_end(struct surplus *surplus);

#endif
