/*
 * consumer_fit.h - check whether a consumer can be recreated on the stream that replaces its
 * origin.
 *
 * Only consumer_fit() decides this. The plan, G25 and `check` all use its result, so they cannot
 * disagree.
 *
 * Source: nats-server server/consumer.go, checkConsumerCfg() and addConsumerWithAssignment()
 */
#ifndef FARSHORE_CORE_CONSUMER_FIT_H
#define FARSHORE_CORE_CONSUMER_FIT_H

#include <stdint.h>

#include "farshore/base/alloc.h"
#include "farshore/base/number.h"
#include "farshore/core/util/edit.h"

/* consumer_text.c describes the consequence of each issue. */
enum consumer_issue {
    /* The consumer is left out. */
    CONSUMER_BAD_NAME,
    CONSUMER_NO_CONFIG,
    CONSUMER_NEEDS_ACKS,
    CONSUMER_OVERLAPS,
    CONSUMER_OVER_LIMIT,
    CONSUMER_BLOCKS_QUEUE,
    CONSUMER_TAKES_SLOT,
    /* The consumer is created, but may get different messages than on the origin. */
    CONSUMER_OVER_DEFAULT,
    CONSUMER_STARTS_OVER,
    CONSUMER_EXPIRES,
    CONSUMER_SHORT_GRACE,
    CONSUMER_FILTERED,
    CONSUMER_RENAMED,
    CONSUMER_MISSES_OLD,
    CONSUMER_MISSES_SOME,
    CONSUMER_OTHER_HISTORY,
    CONSUMER_STALE_FLOOR,
    CONSUMER_REPLAYS_HISTORY,
    /* The consumer's config is adapted, and it gets the same messages. */
    CONSUMER_REPLICAS,
    CONSUMER_MAX_ACK_PENDING,
    CONSUMER_MAX_BATCH,
    CONSUMER_FLOOR_AHEAD,
    CONSUMER_REPLACED_VALUES,
    CONSUMER_POLICY,
    CONSUMER_ISSUES,
};

#define CONSUMER_FIRST_CHANGED CONSUMER_OVER_DEFAULT
#define CONSUMER_FIRST_ADAPTED CONSUMER_REPLICAS

/* The stream that the consumers move to. Strings are borrowed. A limit of 0 means unlimited. */
struct consumer_target {
    const char *origin_config; /* raw JSON; NULL if unknown */
    const char *mirror_config; /* likewise, of the mirror or the promoted stream */
    bool keeps_name;           /* the target is a new stream with the origin's name and config */
    bool is_adopted;   /* across domains: it exists, and gets its consumers before its subjects */
    bool takes_limits; /* it gets the origin's consumer_limits before its consumers */
    bool is_empty;     /* it has no messages, so positions do not matter */
    int64_t replicas;  /* of the target stream; 0 if unknown */
    /* the origin was recreated or rolled back */
    bool is_origin_queue, has_other_history;
    uint64_t origin_first_seq;
    uint64_t first_seq, last_seq; /* range of the origin's messages in the mirror */
    int64_t msgs, bytes;
    int64_t own_consumers; /* consumers that the mirror already has */
    /* The servers' limits. Their max_consumers is only a default. */
    int64_t max_ack_pending, max_batch, max_consumers;
    int64_t account_consumers; /* the account's max_consumers, if it is known */
    int64_t ttl_s;             /* the longest of the DNS records */
    bool can_reset;            /* the servers support CONSUMER.RESET */
    bool can_promote;          /* they promote in place, so that consumers in memory survive it */
};

struct consumer_fit {
    /* Inputs. */
    const char *name;
    const char *config; /* raw JSON; NULL if it was not reported */
    bool has_position;  /* the next three members are valid */
    uint64_t done_seq;  /* it has processed all messages up to this one */
    bool has_backlog, is_from_leader;
    int64_t created_ns, deliveries; /* 0 if unknown */
    uint64_t delivered_seq;
    int64_t used_at_ns; /* UTC; when an ephemeral consumer was last seen in use, or 0 */
    /* Results. */
    uint32_t issues;           /* 1 << enum consumer_issue */
    const char *policy_reason; /* static string that explains CONSUMER_POLICY */
    bool is_ephemeral;         /* core/formats/ephemeral.h */
    bool is_preset;            /* it is created together with its stream (step_adopt.c) */
};

/* Find the issues of a stream's consumers. If they cannot all be created, earlier rows win. Returns
 * false if out of memory. */
bool consumer_fit(const struct consumer_target *target, struct consumer_fit *rows, uint32_t count,
                  const struct fs_alloc *alloc);

/* True if the target is a work queue from which the finished jobs cannot be purged. */
bool consumer_keeps_jobs(const struct consumer_target *target);

bool consumer_has(const struct consumer_fit *row, enum consumer_issue issue);
bool consumer_is_left_out(const struct consumer_fit *row);
/* True if it started somewhere in the stream, but its ack floor is still 0. */
bool consumer_hides_start(const struct consumer_fit *row);

/* The value that goes with an issue, such as the limit that was exceeded; 0 if none. */
int64_t consumer_limit(const struct consumer_target *target, enum consumer_issue issue);

#define CONSUMER_EDITS_MOST 4

struct consumer_edits {
    struct edit edits[CONSUMER_EDITS_MOST];
    char values[CONSUMER_EDITS_MOST][NUMBER_TEXT_BYTES];
    size_t count;
};

/* List the edits to the consumer's config, apart from its start position. */
void consumer_adapt(const struct consumer_target *target, const struct consumer_fit *row,
                    struct consumer_edits *out);

#endif
