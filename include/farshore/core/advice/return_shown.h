/*
 * return_shown.h - check whether a restarted server knows which of its streams were failed over.
 *
 * A server starts with the subjects that it had when it died. Only its own list of stream configs
 * shows when it has applied the fences.
 */
#ifndef FARSHORE_CORE_RETURN_SHOWN_H
#define FARSHORE_CORE_RETURN_SHOWN_H

#include <stddef.h>
#include <stdint.h>

/* A stream that was replaced in a failover. */
struct return_stream {
    const char *account, *stream;
    uint32_t replicas; /* 0: not known */
    bool is_deleted;   /* its name was reclaimed, so the server must delete its copy */
    bool is_misplaced; /* deleted, but the placement of its replacement names the old region */
    bool is_listed, is_fenced; /* according to the last server that was read */
};

struct return_shown {
    uint32_t fenced;
    uint32_t open;    /* streams with their old subjects, or deleted but still listed */
    uint32_t missing; /* streams that should be on every server, but are not listed */
    size_t example;   /* index of an open stream, else of a missing one */
};

/*
 * Count the fenced, open and missing streams in a server's JSZ response, which must include
 * accounts, streams and config. `servers` is the region's size: a stream with that many replicas is
 * on every server.
 */
void return_read_shown(const char *jsz, size_t length, struct return_stream *streams, size_t count,
                       uint32_t servers, struct return_shown *out);

/*
 * The monitoring path that returns 200 once a server is current with the meta group. It ignores
 * stream leaders, which a lone server cannot have. A NULL or invalid version is treated as recent.
 */
const char *return_health_path(const char *version);

/* Nothing is open, and nothing is missing. */
bool return_is_shown(const struct return_shown *shown);

#endif
