/*
 * consumer_replicas.c - wait until the servers have started the replicas of a stream's consumers.
 *
 * Why:   a stream that is scaled up gets a Raft group for each consumer. A server applies the meta
 *        group's entries in order, so a fence that follows hundreds of them takes many seconds to
 *        reach it, and writes would fail meanwhile.
 * Rules: the wait only saves time, so it ends without an error when nothing progresses.
 * See:   step_clone.c; tests/unit/actions/steps/test_consumer_replicas.c
 */
#include <inttypes.h>
#include <stdio.h>

#include "farshore/base/clock.h"
#include "step.h"

#define FEW_CONSUMERS 32 /* start sooner than a list from afar would return */
#define STALLED_NS (15 * NS_PER_S)
#define POLL_NS (500 * NS_PER_MS)

/* row is the consumer's entry in a list. A server that is offline is not waited for. */
static bool has_replicas(struct json_span row, uint64_t of_stream)
{
    uint64_t wanted = json_u64(row, "config.num_replicas"), ready = 1;
    wanted = wanted > 0 ? wanted : json_has(row, "config.durable_name") ? of_stream : 1;
    for (struct json_list peers = json_list(row, "cluster.replicas"); json_list_object(&peers);) {
        ready += json_is_true(peers.item, "current") || json_is_true(peers.item, "offline") ? 1 : 0;
    }
    return json_has(row, "delivered") && ready >= wanted;
}

/* The number of consumers that lack replicas; UINT64_MAX without a list. */
static uint64_t count_unready(const struct step_ctx *ctx, uint64_t replicas)
{
    struct strbuf list;
    bool is_named = false;
    uint64_t count = 0;
    strbuf_init(&list, alloc_heap());
    enum fs_status status =
        api_list_consumers(ctx->api, ctx->step->region, ctx->step->stream, &list, &is_named, NULL);
    for (struct json_list rows = json_list(json_span_buf(&list), ""); json_list_object(&rows);) {
        count += has_replicas(rows.item, replicas) ? 0 : 1;
    }
    strbuf_destroy(&list);
    return status == ST_OK ? count : UINT64_MAX;
}

void step_await_consumers(const struct step_ctx *ctx, struct json_span info)
{
    char text[ERR_TEXT_BYTES];
    uint64_t replicas = json_u64(info, "config.num_replicas"), least = UINT64_MAX;
    if (replicas <= 1 || json_u64(info, "state.consumer_count") <= FEW_CONSUMERS) {
        return;
    }
    for (int64_t until_ns = clock_mono_ns() + STALLED_NS;
         clock_mono_ns() < until_ns && !step_is_stopping(ctx); clock_sleep_ns(POLL_NS)) {
        uint64_t count = count_unready(ctx, replicas);
        if (count == 0 || api_was_denied(ctx->api, text)) {
            return;
        }
        if (count < least) {
            least = count;
            until_ns = clock_mono_ns() + STALLED_NS;
            (void)snprintf(text, sizeof(text), "waiting for the replicas of %" PRIu64 " consumers",
                           count);
            if (ctx->on_status != NULL) {
                ctx->on_status(ctx->listener, text);
            }
        }
    }
}
