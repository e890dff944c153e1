/*
 * own_streams.h - farshore's own streams: the lock bucket, the state bucket and the journal stream.
 *
 * They are stored in the lock region, in the account of the first operator.app login (the root api
 * handle). The lock cannot be taken before they exist, so they are the only streams that farshore
 * creates without the lock. Creating them needs a permit and a meta leader, but not the primary region.
 * Across JetStream domains each region has its own (own_regions.h), and a call is about one region's.
 *
 * Thread  any but the loop's: calls wait.
 * Source  docs/reference/mirrors.md
 */
#ifndef FARSHORE_ACTIONS_OWN_STREAMS_H
#define FARSHORE_ACTIONS_OWN_STREAMS_H

#include <stdint.h>

#include "farshore/actions/api.h"

enum own_stream {
    OWN_LOCK,
    OWN_STATE,
    OWN_JOURNAL,
    OWN_STREAM_COUNT
}; /* in order of creation */

struct own_stream_info {
    const char *stream;  /* "KV_FARSHORE_LOCK" */
    const char *title;   /* "KV bucket FARSHORE_LOCK" */
    const char *subject; /* what it stores */
    int64_t max_bytes;   /* used only where the account requires a limit */
};
extern const struct own_stream_info own_stream_table[OWN_STREAM_COUNT];

enum own_stream_state {
    OWN_UNKNOWN, /* the servers did not answer; see why */
    OWN_MISSING, /* after own_streams_create(): the servers refused it; see why */
    OWN_EXISTS,
    OWN_CREATED, /* it was missing, and exists now */
};

struct own_stream_report {
    enum own_stream_state state;
    char region[64];   /* where it is stored; "" if unknown */
    unsigned replicas; /* 0 if unknown */
    char why[ERR_TEXT_BYTES];
};

struct own_streams_options {
    struct api *api;    /* the root handle */
    const char *region; /* the lock region */
    unsigned servers;   /* its JetStream servers that are up; replicas = min(3, servers) */
    int64_t wait_ns;    /* for a meta leader, and for each stream's leader; 0: 30 s */
    int64_t most_bytes; /* of a max_bytes that the account requires; 0: as in own_stream_table */
};

/* The replica count (1 to 3) of these streams in a region with this many JetStream servers. */
unsigned own_streams_replicas(unsigned servers);

/* The cluster that they are placed in; NULL in a domain, which may have no cluster of that name. */
const char *own_streams_cluster(const struct own_streams_options *options);

/* Append the STREAM.CREATE body of one of them. region NULL: no placement. max_bytes 0: no limit. */
void own_stream_config(enum own_stream which, const char *region, unsigned servers,
                       int64_t max_bytes, struct strbuf *out);

/*
 * Read which of them exist. Changes nothing.
 *
 * Returns  ST_OK: each is MISSING or EXISTS; ST_REFUSED: one is missing here and exists in another
 *          configured account; ST_TIMEOUT: one is UNKNOWN, or that could not be ruled out.
 */
enum fs_status own_streams_read(const struct own_streams_options *options,
                                struct own_stream_report out[OWN_STREAM_COUNT], struct err *err);

/*
 * Read as above, create those that are missing, and wait until each new one has a leader. An existing
 * stream is never changed. Two operators may call this at the same time: both succeed.
 *
 * out      filled in any case: a caller that needs only the lock can go on when out[OWN_LOCK] is
 *          EXISTS or CREATED.
 * Returns  ST_OK: all exist; ST_REFUSED: no permit, they are in another account, or the servers
 *          refused; ST_TIMEOUT: the outcome is unknown, and calling again is safe; ST_NO_MEMORY.
 */
enum fs_status own_streams_create(const struct own_streams_options *options,
                                  const struct permit *permit,
                                  struct own_stream_report out[OWN_STREAM_COUNT], struct err *err);

#endif
