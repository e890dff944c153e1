/*
 * stream_traits.h - the parts of a stream's config that decide which messages it holds.
 */
#ifndef FARSHORE_CORE_STREAM_TRAITS_H
#define FARSHORE_CORE_STREAM_TRAITS_H

#include <stdint.h>

/* Read once for each config, because views need them for thousands of streams. 0 is no limit. */
struct stream_traits {
    int64_t max_msgs, max_bytes, max_age_ns, max_per_subject, max_msg_bytes;
    int64_t deleted_at_ns; /* orphan_read_time() */
    int64_t compared_ns;   /* of a mirror: copy_read_compared() */
    int64_t replicas;
    bool is_known;
    bool is_sealed;
    bool is_in_memory;
    bool discards_new;   /* at max_msgs or max_bytes it refuses writes */
    bool is_aggregate;   /* it has sources and no subjects */
    bool drops_consumed; /* its retention is not `limits` */
    bool is_work_queue;
    bool is_queue_copy; /* it has no messages, and its jobs are in its pages (queue_copy.h) */
    bool is_auto;       /* it has the observer's mark */
    bool answers_gets;  /* of a mirror: the direct gets for its origin's name */
    bool has_rollups, has_ttls;
    bool has_start;  /* of a mirror: opt_start_seq or opt_start_time */
    bool has_filter; /* of a mirror: a filter or a transform, even one that changes nothing */
};

void stream_traits_read(const char *raw, struct stream_traits *out);

/* The first limit by which the mirror drops or refuses a message that the origin keeps; NULL none. */
const char *stream_traits_smaller(const struct stream_traits *mirror,
                                  const struct stream_traits *origin);

/* Does the filter match every subject that the pattern does? */
bool subject_covers(const char *filter, const char *pattern);

/* What a mirror's filters and transforms do to its origin's messages. */
struct mirror_scope {
    bool skips;   /* it does not copy all of them */
    bool renames; /* it stores some under other subjects */
};

/* Either raw config may be NULL. Without the origin's, only ">" is known to match everything. */
struct mirror_scope mirror_scope_of(const char *mirror_raw, const char *origin_raw);

#endif
