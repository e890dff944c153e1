/*
 * consumer_fit.h - whether a consumer fits the stream that replaces its own.
 *
 * consumer_fit() is the only place that decides it. The plan takes its requests from the result, and G25 and
 * `check` report it, so the three cannot disagree.
 *
 * Source  nats-server server/consumer.go, checkConsumerCfg() and addConsumerWithAssignment()
 */
#ifndef FARSHORE_CORE_CONSUMER_FIT_H
#define FARSHORE_CORE_CONSUMER_FIT_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/base/alloc.h"
#include "farshore/base/number.h"
#include "farshore/core/edit.h"

/* consumer_text.h has each one's consequence and text. */
enum consumer_issue {
    /* The consumer is left out. */
    CONSUMER_BAD_NAME,
    CONSUMER_NO_CONFIG,
    CONSUMER_NEEDS_ACKS,
    CONSUMER_OVERLAPS,
    CONSUMER_OVER_LIMIT,
    /* It is created, and may get other messages than it would have. */
    CONSUMER_OVER_DEFAULT,
    CONSUMER_STARTS_OVER,
    CONSUMER_EXPIRES,
    CONSUMER_FILTERED,
    CONSUMER_RENAMED,
    CONSUMER_MISSES_OLD,
    CONSUMER_MISSES_SOME,
    CONSUMER_OTHER_HISTORY,
    CONSUMER_STALE_FLOOR,
    /* It is adapted, and gets the same messages. */
    CONSUMER_REPLICAS,
    CONSUMER_MAX_ACK_PENDING,
    CONSUMER_MAX_BATCH,
    CONSUMER_FLOOR_AHEAD,
    CONSUMER_POLICY,
    CONSUMER_ISSUES,
};

#define CONSUMER_FIRST_CHANGED CONSUMER_OVER_DEFAULT
#define CONSUMER_FIRST_ADAPTED CONSUMER_REPLICAS

/* Where the consumers go. Texts are borrowed. A limit of 0 is none. */
struct consumer_target {
    const char *origin_config; /* raw; NULL unknown */
    const char
        *mirror_config; /* the same of the mirror, or of the stream that it was promoted to */
    bool keeps_name;  /* they go to a new stream with the origin's config, filled from the mirror */
    int64_t replicas; /* of the stream that they go to; 0 unknown */
    bool is_origin_queue, has_other_history; /* the origin was recreated, or lost messages */
    uint64_t origin_first_seq;
    uint64_t first_seq, last_seq; /* of the origin's messages in the mirror */
    int64_t msgs, bytes;
    int64_t own_consumers;                             /* that the mirror has already */
    int64_t max_ack_pending, max_batch, max_consumers; /* of the servers; the last is a default */
    bool can_reset;                                    /* they have CONSUMER.RESET */
};

struct consumer_fit {
    /* Given. */
    const char *name;
    const char *config; /* raw; NULL: it was not reported */
    bool has_position;  /* else the next three are unknown */
    uint64_t done_seq;  /* it needs no message up to this one */
    bool has_backlog, is_from_leader;
    /* Found. */
    uint32_t issues;           /* 1 << enum consumer_issue */
    const char *policy_reason; /* of CONSUMER_POLICY, as a clause; lives for ever */
};

/*
 * Find the issues of a stream's consumers. Where not all of them fit, the earlier ones are kept.
 *
 * Returns  false without memory.
 */
bool consumer_fit(const struct consumer_target *target, struct consumer_fit *rows, uint32_t count,
                  const struct fs_alloc *alloc);

bool consumer_has(const struct consumer_fit *row, enum consumer_issue issue);
bool consumer_is_left_out(const struct consumer_fit *row);

/* The value that goes with an issue, such as the limit that was exceeded; 0 none. */
int64_t consumer_limit(const struct consumer_target *target, enum consumer_issue issue);

#define CONSUMER_EDITS_MOST 4

struct consumer_edits {
    struct edit edits[CONSUMER_EDITS_MOST];
    char values[CONSUMER_EDITS_MOST][NUMBER_TEXT_BYTES];
    size_t count;
};

/* What changes in the consumer's config, apart from where it starts. */
void consumer_adapt(const struct consumer_target *target, const struct consumer_fit *row,
                    struct consumer_edits *out);

#endif
