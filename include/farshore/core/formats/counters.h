/*
 * counters.h - streams with allow_msg_counter.
 *
 * Facts: no mirror may have the setting, and no update can add it. Only the restore of a snapshot gives
 *        existing messages a new config. Such a stream accepts nothing but increments without a payload.
 */
#ifndef FARSHORE_CORE_COUNTERS_H
#define FARSHORE_CORE_COUNTERS_H

#include "farshore/core/util/json_decode.h"

#define COUNTERS_MEMBER "allow_msg_counter"
#define COUNTERS_INCREMENT "Nats-Incr" /* the header */

static inline bool counters_are_on(struct json_span config)
{
    return json_is_true(config, COUNTERS_MEMBER);
}

/* True for counters that no failover can keep, because snapshots are taken only of files. */
static inline bool counters_are_in_memory(struct json_span config)
{
    return counters_are_on(config) && json_is_text(config, "storage", "memory");
}

/* True if the stream's files have only the last increments, so that a gate cannot save them all. */
static inline bool counters_drop_increments(struct json_span config)
{
    return counters_are_on(config) && json_u64(config, "max_msgs_per_subject") > 0;
}

#endif
