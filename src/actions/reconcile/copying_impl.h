/*
 * copying_impl.h - the state that copying.c and copying_send.c share.
 */
#ifndef FARSHORE_ACTIONS_COPYING_IMPL_H
#define FARSHORE_ACTIONS_COPYING_IMPL_H

#include "copying.h"
#include "tail_filter.h"

struct copying {
    struct copying_options options;
    char region[COPYING_REGION_BYTES];
    const char *read_region;   /* whose connection reads the fenced stream */
    struct copy_index *index;  /* NULL before the first comparison */
    struct replayed *replayed; /* has the same lifetime as the index */
    struct stream_state state;
    uint64_t replicated_seq; /* messages up to this sequence were replicated */
    int64_t after_ns;        /* if not 0, this time marks the replicated ones instead */
    uint64_t stream_read, successor_read; /* the last sequences that were read */
    uint64_t read, copied, renamed, by_server;
    int64_t reported_ns;
    size_t most_bytes; /* the max_payload of the successor's servers */
    bool is_fenced;
    bool is_refused_by_config;
    bool is_queue; /* the fenced stream deletes consumed messages, so no consumer may read it */
    bool is_successor_queue;   /* the successor deletes consumed messages */
    bool is_full;              /* a tail mirror that has dropped its oldest messages */
    bool has_sources;          /* the old stream takes messages from other streams */
    struct tail_filter filter; /* of a tail mirror */
};

/* Report progress, at most once a second. */
void copying_report_progress(struct copying *copying, const char *what, uint64_t done,
                             uint64_t all);
bool copying_is_stopping(const struct copying *copying);

#endif
