/*
 * copying_no_ack.h - copy to a successor with `no_ack`, which neither confirms nor refuses a message.
 *
 * Thread  one run's.
 */
#ifndef FARSHORE_ACTIONS_COPYING_NO_ACK_H
#define FARSHORE_ACTIONS_COPYING_NO_ACK_H

#include "copying_impl.h"

/* Messages that were sent since the last comparison. */
struct no_ack_batch {
    uint64_t first, last; /* their sequences in the fenced stream */
    uint64_t count, bytes;
};

/*
 * Add a message that is about to be sent, with the bytes of its headers and payload.
 *
 * Returns  ST_REFUSED if the successor's config would make it drop the message.
 */
enum fs_status no_ack_admit(struct copying *copying, struct no_ack_batch *batch,
                            const struct stream_message *message, size_t bytes, struct err *err);

/* Read the successor until it has the batch, and count it as copied. ST_TIMEOUT if it has not. */
enum fs_status no_ack_confirm(struct copying *copying, const struct no_ack_batch *batch,
                              struct err *err);

#endif
