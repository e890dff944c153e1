/*
 * consumer_replicas.c - wait until the servers have started the replicas of a stream's consumers,
 * and of a stream that was restored or scaled up.
 *
 * Why:   a stream that is scaled up gets a Raft group for each consumer. A server applies the meta
 *        group's entries in order, so a fence that follows hundreds of them takes many seconds to
 *        reach it, and writes would fail meanwhile.
 * Facts: before 2.12, a server confirms a restore early. A follower's first request for the messages
 *        is often lost, and repeated after 5 s. Meanwhile it counts as current, answers direct gets,
 *        and may lead a consumer that delivers nothing. The consumers are assigned afterwards, and
 *        again every second until their server sees them. That outlasts a delete of the stream.
 * Rules: no wait may stop a failover, so each ends without an error when nothing progresses.
 * See:   step_clone.c; step_restore.c; tests/unit/actions/steps/consumers/test_consumer_replicas.c
 */
#include <inttypes.h>

#include "actions/steps/promotion/step_snapshot.h"
#include "farshore/actions/run.h"
#include "farshore/core/formats/jsz.h"

#define FEW_CONSUMERS 32 /* start sooner than a list from afar would return */
#define SETTLED_LEVEL 2  /* the API level of 2.12 */

/* row is the consumer's entry in a list. A server that is offline is not waited for. */
static bool has_replicas(struct json_span row, uint64_t of_stream)
{
    uint64_t wanted = json_u64(row, "config.num_replicas"), ready = 1;
    if (wanted == 0) {
        wanted = json_has(row, "config.durable_name") ? of_stream : 1;
    }
    struct stream_peers peer = stream_peers_of(json_get(row, "cluster.replicas"));
    while (stream_peers_next(&peer)) {
        ready += peer.is_current || peer.is_offline ? 1 : 0;
    }
    return json_has(row, "delivered") && ready >= wanted;
}

/* The number of consumers that lack replicas, or are missing of the `expected` ones; UINT64_MAX
 * without a list. */
static uint64_t count_unready(const struct step_ctx *ctx, uint64_t replicas, uint64_t expected)
{
    bool is_named = false;
    uint64_t count = 0;
    TEXT_BUF(list);
    enum fs_status status =
        api_list_consumers(ctx->api, ctx->step->region, ctx->step->stream, &list, &is_named, NULL);
    for (struct json_list rows = json_list(json_span_buf(&list), ""); json_list_object(&rows);) {
        count += has_replicas(rows.item, replicas) ? 0 : 1;
        expected -= expected > 0 ? 1 : 0;
    }
    return status == ST_OK ? count + expected : UINT64_MAX;
}

static void await_replicas(const struct step_ctx *ctx, uint64_t replicas, uint64_t expected)
{
    char why[ERR_TEXT_BYTES];
    uint64_t least = UINT64_MAX;
    for (struct wait wait = step_wait(ctx, WAIT_CONSUMER_REPLICAS); !wait_is_over(&wait);
         (void)wait_pause(&wait)) {
        uint64_t count = count_unready(ctx, replicas, expected);
        if (count == 0 || api_was_denied(ctx->api, why)) {
            return;
        }
        if (count < least) {
            least = count;
            wait_restart(&wait);
            step_show_status(ctx, "waiting for the replicas of %" PRIu64 " consumers", count);
        }
    }
}

void step_await_consumers(const struct step_ctx *ctx, struct json_span info)
{
    const struct stream_info stream = stream_info_of(info);
    if (stream.config.num_replicas > 1 && stream.consumer_count > FEW_CONSUMERS) {
        await_replicas(ctx, stream.config.num_replicas, 0);
    }
}

/* ---- after a restore or a scale-up ---- */

/* False if the server does not report its streams. */
static bool is_behind(struct step_ctx *ctx, const char *server, uint64_t last_seq)
{
    struct json_span detail = {0};
    API_REPLY(reply);
    bool is_reported = step_query_servers(ctx, server, 0, &reply) && reply.outcome == OUTCOME_OK &&
                       step_find_replica(json_span_buf(&reply.body), ctx->step->stream, &detail);
    return is_reported && stream_info_of(detail).state.last_seq < last_seq;
}

void step_await_followers(struct step_ctx *ctx, const struct stream_info *info)
{
    struct wait wait = step_wait(ctx, WAIT_FOLLOWERS);
    if (info->state.messages == 0 ||
        (ctx->options != NULL && ctx->options->has_no_system_account)) {
        return;
    }
    for (struct stream_peers peer = stream_peers_of(info->cluster.replicas);
         stream_peers_next(&peer);) {
        char server[JSZ_NAME_BYTES];
        bool is_awaited = !peer.is_offline && json_get_text(peer.name, "", server, sizeof(server));
        while (is_awaited && !wait_is_over(&wait) && is_behind(ctx, server, info->state.last_seq)) {
            (void)wait_pause(&wait);
        }
    }
}

void restore_await_replicas(struct step_ctx *ctx)
{
    API_REPLY(reply);
    struct stream_info info;
    if (step_query_info(ctx, ctx->step->stream, &reply, &info) == STEP_CHECK_YES &&
        info.cluster.name.length > 0 && stream_config_api_level(&info.config) < SETTLED_LEVEL) {
        step_await_followers(ctx, &info);
        if (info.consumer_count > 0) {
            await_replicas(ctx, info.config.num_replicas, info.consumer_count);
            wait_sleep(DELAY_ASSIGNED_NS);
        }
    }
}
