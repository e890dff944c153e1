/*
 * copying_impl.h - what comparing and copying share.
 */
#ifndef FARSHORE_ACTIONS_COPYING_IMPL_H
#define FARSHORE_ACTIONS_COPYING_IMPL_H

#include "copying.h"
#include "tail_filter.h"

struct copying {
    struct copying_options options;
    char region[COPYING_REGION_BYTES];
    const char *way;           /* the region by whose connection the fenced stream is read */
    struct copy_index *index;  /* NULL before the first look */
    struct replayed *replayed; /* as long as the index */
    struct stream_state state;
    uint64_t had;                         /* up to this one the successor had it */
    int64_t after_ns;                     /* not 0: up to this time, whatever the number */
    uint64_t stream_read, successor_read; /* up to these messages */
    uint64_t read, copied, renamed, by_server;
    int64_t reported_ns;
    size_t most_bytes; /* of one message, by the successor's servers */
    bool is_fenced;
    bool is_refused_by_config;
    bool is_queue;             /* the fenced stream: no consumer can read it */
    bool is_successor_queue;   /* the successor: it does not show what it has had */
    bool is_full;              /* a tail mirror that has dropped its oldest messages */
    bool has_sources;          /* the old stream takes messages from other streams */
    struct tail_filter filter; /* of a tail mirror */
};

/* Say how far it is, once a second. */
void copying_report_progress(struct copying *copying, const char *what, uint64_t done,
                             uint64_t all);
bool copying_is_stopping(const struct copying *copying);

#endif
