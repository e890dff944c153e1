/*
 * ack_limit.h - the consumer limit that keeps a stream from being mirrored.
 *
 * Facts: the servers give a stream's consumer_limits.max_ack_pending to its mirror's consumer too, and then
 *        refuse that consumer because it does not acknowledge. From 2.15 on, a queue's mirror does.
 */
#ifndef FARSHORE_CORE_PLAN_ACK_LIMIT_H
#define FARSHORE_CORE_PLAN_ACK_LIMIT_H

#include "farshore/core/util/json_decode.h"

#define ACK_LIMIT_OBSTACLE                                                                         \
    "its mirror's consumer_limits set max_ack_pending, so the servers cannot copy it"

static inline bool ack_limit_is_set(struct json_span config)
{
    return json_u64(config, "consumer_limits.max_ack_pending") > 0;
}

#endif
