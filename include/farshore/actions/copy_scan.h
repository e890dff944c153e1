/*
 * copy_scan.h - find the exact messages that an origin has removed and its copies still have.
 *
 * A scan changes no stream. It may read one through a temporary consumer.
 *
 * Thread  any but the event loop's.
 */
#ifndef FARSHORE_ACTIONS_COPY_SCAN_H
#define FARSHORE_ACTIONS_COPY_SCAN_H

#include "farshore/actions/api.h"
#include "farshore/core/formats/copy_compare.h"
#include "farshore/core/plan/plan_repair.h"
#include "farshore/core/util/stream_ref.h"

/* Consecutive sequences of a copy, which are consecutive in its origin too. */
struct seq_range {
    uint64_t first, last, origin_first;
};

/* Zero it first. The ranges ascend. */
struct seq_set {
    struct seq_range *ranges;
    size_t count, capacity;
    uint64_t total;
    bool has_failed; /* out of memory */
};

/* Across JetStream domains a name alone is not enough: the other region has its own stream of it. */
struct copy_stream {
    const char *region; /* whose connection reaches the stream */
    const char *name;
};

struct copy_pair {
    struct api *api; /* in the streams' account */
    const char *account_key;
    struct copy_stream origin, mirror;
    bool with_tail;
    struct copy_rollback rollback;
};

struct copy_scan {
    struct copy_pair pair;
    struct api_reply origin_info, mirror_info;
    struct copy_state origin, mirror; /* the origin's is from before the mirror's */
    struct strbuf settings, differences;
    bool keeps_more;
    char tail[STREAM_NAME_BYTES]; /* "" if none follows the origin */
    struct seq_set excess, tail_excess;
    struct err obstacle; /* unless its status is ST_OK, nothing may be erased */
    bool is_trusted;     /* the origin is the stream that the mirror copied, and is intact */
};

/* Free it with copy_scan_end(), whatever it found. Streams that cannot be compared have no difference. */
void copy_scan(const struct copy_pair *pair, struct copy_scan *out);
void copy_scan_end(struct copy_scan *scan);

#endif
