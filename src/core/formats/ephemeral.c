/*
 * ephemeral.c - recognize the ephemeral consumers that a failover recreates.
 *
 * See:   include/farshore/core/formats/ephemeral.h; tests/unit/core/plan/consumers/test_consumer_fit.c
 */
#include "farshore/core/formats/ephemeral.h"

#include "farshore/base/duration.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/wide.h"

/* With the default pings, a client notices a silent server after up to 6 minutes. */
#define GRACE_LEAST_NS (10 * NS_PER_MINUTE)

/* Every library turns acks off for an ordered consumer. They differ in which of the others they set. */
static bool is_ordered(struct json_span config)
{
    return json_is_text(config, "ack_policy", "none") &&
           (json_is_true(config, "mem_storage") || json_u64(config, "max_deliver") == 1 ||
            json_u64(config, "num_replicas") == 1);
}

bool consumer_is_ephemeral(struct json_span config)
{
    if (config.length == 0 || consumer_outlives_client(config)) {
        return false;
    }
    return !is_ordered(config) && !consumer_is_of_mirror(config) && !json_is_true(config, "direct");
}

bool ephemeral_is_recreated(struct json_span config)
{
    return json_member(json_get(config, "metadata"), EPHEMERAL_NOTE).length > 0;
}

int64_t ephemeral_grace_ns(int64_t ttl_s)
{
    return wide_later(GRACE_LEAST_NS, wide_scale(wide_count(ttl_s), 2 * NS_PER_S, 1));
}
