/*
 * ack_subject.h - what a consumer's message says of itself in the subject that would acknowledge it.
 */
#ifndef FARSHORE_ACTIONS_ACK_SUBJECT_H
#define FARSHORE_ACTIONS_ACK_SUBJECT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ack_subject {
    const char *consumer; /* in the subject, so many bytes */
    size_t consumer_bytes;
    uint64_t seq;      /* in its stream */
    uint64_t consumed; /* its number among those of this consumer, from 1 */
    int64_t at_ns;     /* UTC, when the stream stored it */
    uint64_t pending;  /* that come behind it */
};

/* False: it is no such subject. */
bool ack_subject_read(const char *subject, struct ack_subject *out);

#endif
