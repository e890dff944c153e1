/*
 * consumer_replicas.c - wait until the servers have started the replicas of a stream's consumers,
 * and of a restored stream.
 *
 * Why:   a stream that is scaled up gets a Raft group for each consumer. A server applies the meta
 *        group's entries in order, so a fence that follows hundreds of them takes many seconds to
 *        reach it, and writes would fail meanwhile.
 * Facts: before 2.12, a server confirms a restore early. A follower's first request for the messages
 *        is often lost, and repeated after 5 s. Meanwhile it counts as current, answers direct gets,
 *        and may lead a consumer that delivers nothing. The consumers are assigned afterwards, and
 *        again every second until their server sees them. That outlasts a delete of the stream.
 * Rules: no wait may stop a failover, so each ends without an error when nothing progresses.
 * See:   step_clone.c; step_restore.c; tests/unit/actions/steps/test_consumer_replicas.c
 */
#include <inttypes.h>
#include <stdio.h>

#include "farshore/actions/run.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/core/jsz.h"
#include "step_snapshot.h"

#define FEW_CONSUMERS 32 /* start sooner than a list from afar would return */
#define STALLED_NS (15 * NS_PER_S)
#define POLL_NS (500 * NS_PER_MS)
#define FOLLOWERS_NS                                                                               \
    (12 * NS_PER_S) /* covers two repeated requests; a large copy goes on afterwards */
#define ASSIGNED_NS (1500 * NS_PER_MS) /* until the restoring server has seen the assignments */
#define SETTLED_LEVEL 2                /* the API level of 2.12 */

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

/* The number of consumers that lack replicas, or are missing of the `expected` ones; UINT64_MAX
 * without a list. */
static uint64_t count_unready(const struct step_ctx *ctx, uint64_t replicas, uint64_t expected)
{
    struct strbuf list;
    bool is_named = false;
    uint64_t count = 0;
    strbuf_init(&list, alloc_heap());
    enum fs_status status =
        api_list_consumers(ctx->api, ctx->step->region, ctx->step->stream, &list, &is_named, NULL);
    for (struct json_list rows = json_list(json_span_buf(&list), ""); json_list_object(&rows);) {
        count += has_replicas(rows.item, replicas) ? 0 : 1;
        expected -= expected > 0 ? 1 : 0;
    }
    strbuf_destroy(&list);
    return status == ST_OK ? count + expected : UINT64_MAX;
}

static void await_replicas(const struct step_ctx *ctx, uint64_t replicas, uint64_t expected)
{
    char text[ERR_TEXT_BYTES];
    uint64_t least = UINT64_MAX;
    for (int64_t until_ns = clock_mono_ns() + STALLED_NS;
         clock_mono_ns() < until_ns && !step_is_stopping(ctx); clock_sleep_ns(POLL_NS)) {
        uint64_t count = count_unready(ctx, replicas, expected);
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

void step_await_consumers(const struct step_ctx *ctx, struct json_span info)
{
    uint64_t replicas = json_u64(info, "config.num_replicas");
    if (replicas > 1 && json_u64(info, "state.consumer_count") > FEW_CONSUMERS) {
        await_replicas(ctx, replicas, 0);
    }
}

/* ---- after a restore ---- */

struct follower_search {
    const char *stream;
    uint64_t last_seq; /* of the server's own replica */
};

static bool wants_account(void *context, const struct jsz_account *account)
{
    (void)context;
    (void)account;
    return true; /* the request names one account */
}

static void take_stream(void *context, const struct jsz_account *account, struct json_reader *in)
{
    struct follower_search *search = context;
    struct json_span detail = json_read_span(in);
    (void)account;
    if (json_is_text(detail, "name", search->stream)) {
        search->last_seq = json_u64(detail, "state.last_seq");
    }
}

/* False if the server does not report its streams. */
static bool is_behind(struct step_ctx *ctx, const char *server, uint64_t last_seq)
{
    struct follower_search search = {.stream = ctx->step->stream};
    const struct jsz_visitor visitor = {
        .context = &search, .on_account = wants_account, .on_stream = take_stream};
    struct jsz_summary summary;
    struct api_reply reply = {0};
    bool is_reported = step_query_servers(ctx, server, 0, &reply) && reply.outcome == OUTCOME_OK &&
                       jsz_decode(json_get(json_span_buf(&reply.body), "data"), &visitor, &summary);
    api_reply_end(&reply);
    return is_reported && search.last_seq < last_seq;
}

static void await_followers(struct step_ctx *ctx, struct json_span info)
{
    int64_t until_ns = clock_mono_ns() + FOLLOWERS_NS;
    uint64_t last_seq = json_u64(info, "state.last_seq");
    if (json_u64(info, "state.messages") == 0 ||
        (ctx->options != NULL && ctx->options->has_no_system_account)) {
        return;
    }
    for (struct json_list peers = json_list(info, "cluster.replicas"); json_list_object(&peers);) {
        char server[JSZ_NAME_BYTES];
        while (!json_is_true(peers.item, "offline") &&
               json_get_text(peers.item, "name", server, sizeof(server)) &&
               clock_mono_ns() < until_ns && !step_is_stopping(ctx) &&
               is_behind(ctx, server, last_seq)) {
            clock_sleep_ns(POLL_NS);
        }
    }
}

void restore_await_replicas(struct step_ctx *ctx)
{
    char level[NUMBER_TEXT_BYTES] = "";
    struct api_reply reply = {0};
    bool is_read = step_query_stream(ctx, ctx->step->stream, &reply) == STEP_CHECK_YES;
    struct json_span info = json_span_buf(&reply.body);
    uint64_t consumers = json_u64(info, "state.consumer_count");
    (void)json_get_text(json_member(json_get(info, "config.metadata"), "_nats.level"), "", level,
                        sizeof(level));
    if (is_read && json_has(info, "cluster.name") &&
        json_u64(json_span_text(level), "") < SETTLED_LEVEL) {
        await_followers(ctx, info);
        if (consumers > 0) {
            await_replicas(ctx, json_u64(info, "config.num_replicas"), consumers);
            clock_sleep_ns(ASSIGNED_NS);
        }
    }
    api_reply_end(&reply);
}
