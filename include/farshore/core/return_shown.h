/*
 * return_shown.h - has a server that returned learnt which of its streams moved?
 *
 * A server begins with the subjects that it knew when it died. Its own list of configs alone tells when
 * that is over.
 */
#ifndef FARSHORE_CORE_RETURN_SHOWN_H
#define FARSHORE_CORE_RETURN_SHOWN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A stream that another one took over. */
struct return_stream {
    const char *account, *stream;
    uint32_t replicas; /* 0: not known */
    bool is_deleted;   /* it kept its name elsewhere: a server must erase it, not fence it */
    bool is_listed, is_fenced; /* by the server that was read last */
};

struct return_shown {
    uint32_t fenced;
    uint32_t open;    /* with their old subjects, or deleted and still listed */
    uint32_t missing; /* that each server of the region holds, and this one does not list */
    size_t example;   /* index of an open one, else of a missing one */
};

/*
 * Count what a server says of the streams.
 *
 * jsz      its JSZ answer with accounts, streams and config.
 * servers  how many the region has: a stream with as many replicas lies on each.
 */
void return_read_shown(const char *jsz, size_t length, struct return_stream *streams, size_t count,
                       uint32_t servers, struct return_shown *out);

/*
 * The path of a server's monitoring port that answers 200 once it is current with the meta group,
 * whether or not its streams have leaders: alone they have none.
 *
 * version  of the server; NULL or anything else that is none: as a new one.
 */
const char *return_health_path(const char *version);

/* Nothing is open, and nothing is missing. */
bool return_is_shown(const struct return_shown *shown);

#endif
