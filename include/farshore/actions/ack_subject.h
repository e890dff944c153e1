/*
 * ack_subject.h - the metadata in the ack subject of a delivered message.
 */
#ifndef FARSHORE_ACTIONS_ACK_SUBJECT_H
#define FARSHORE_ACTIONS_ACK_SUBJECT_H

#include <stddef.h>
#include <stdint.h>

struct ack_subject {
    const char *stream, *consumer; /* point into the subject; not NUL-terminated */
    size_t stream_bytes, consumer_bytes;
    uint64_t seq;      /* stream sequence */
    uint64_t consumed; /* consumer sequence, from 1 */
    int64_t at_ns;     /* UTC, when the stream stored it */
    uint64_t pending;  /* messages pending after this one */
};

/* False if it is not an ack subject. */
bool ack_subject_read(const char *subject, struct ack_subject *out);

#endif
