/*
 * plan_bridge.c - steps that serve a large stream's applications from its interim stream.
 *
 * Why:   a stream gets its name back by a copy, whose time grows with its size.
 * How:   its consumers run on the interim stream meanwhile, and the run repeats pull requests and
 *        direct gets to that stream. The consumers of the copy are paused until they get the
 *        interim consumers' positions.
 * Rules: whatever could be worse off on the bridge waits for the copy instead. The decision is in
 *        the move record, so that a plan on another machine ends the same bridge.
 * See:   docs/guide/applications.md "During the copy"; tests/unit/core/plan/names/test_plan_bridge.c
 */
#include "plan_bridge.h"

#include "core/plan/mirrors/plan_queue_copy.h"
#include "core/plan/moves/plan_unfinished.h"
#include "core/util/versions.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/closed_mirror.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/plan/get_bridge.h"
#include "farshore/core/plan/plan_permissions.h"
#include "farshore/core/plan/pull_bridge.h"
#include "farshore/core/util/wide.h"

#define BRIDGE                                                                                     \
    "bridge" /* in a move record: {"gets":true,"obstacle":"why no consumer is bridged"} */
#define GETS_ONLY "bridges_gets" /* in a move record without BRIDGE */
#define SMALL_BUCKETS_MOST 32    /* each bridge takes a connection of the account */

/* ---- the record ---- */

static bool is_large(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct stream_row *mirror = plan_mirror_of(ctx->model, stream);
    int64_t bytes = stream->naming.bytes; /* without the messages that the copy leaves out */
    return bytes > BRIDGE_LEAST_BYTES ||
           (mirror != NULL && mirror->bytes > 0 &&
            (double)mirror->msgs * (double)bytes / (double)mirror->bytes > BRIDGE_LEAST_MESSAGES);
}

struct need {
    bool is_subscription;
    const char *before, *stream, *after;
};

/* Names a subject that the stream's login is known to lack; NULL if there is none. */
static const char *find_denial(struct plan_ctx *ctx, const struct plan_stream *stream,
                               const struct need *needs, size_t count)
{
    for (size_t i = 0; i < ctx->facts->logins.permission_count; i++) {
        const struct login_permissions *login = &ctx->facts->logins.permissions[i];
        bool is_used = text_equal(login->account_key, stream->account_key) &&
                       text_equal(login->region, ctx->plan->to);
        for (const struct need *need = needs; is_used && need < needs + count; need++) {
            const char *allowed = need->is_subscription ? login->subscribe : login->publish;
            const char *subject = JOIN(ctx->plan, need->before, need->stream, need->after);
            if (allowed != NULL && !permission_allows(json_span_text(allowed), subject)) {
                return JOIN(ctx->plan, "operator.app may not ",
                            need->is_subscription ? "subscribe" : "publish", " to ", subject);
            }
        }
    }
    return NULL;
}

/* The bridge relies on how a server treats pulls and direct gets, which no API promises. */
static bool has_untested_server(const struct plan_ctx *ctx)
{
    const struct version_span span = versions_span(ctx->model, ROW_NONE);
    return version_is_untested(&span.newest);
}

/* An object store's reader also needs an ordered consumer, and a queue's mirror has finished jobs. */
static bool can_bridge_gets(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan_raws raws = plan_raws_of(ctx, stream);
    const struct need needs[] = {{true, JS_DIRECT_GET, stream->origin, ".>"},
                                 {false, JS_DIRECT_GET, stream->mirror, ".>"}};
    return !has_untested_server(ctx) && stream_config_of_text(raws.own).allow_direct &&
           plan_retains_by_limits(raws.own) && stream->recipe == RECIPE_IN_PLACE &&
           (stream_is_kv(stream->origin) || !stream_is_bucket(stream->origin)) &&
           find_denial(ctx, stream, needs, ARRAY_COUNT(needs)) == NULL;
}

static const char *find_stream_obstacle(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan_raws raws = plan_raws_of(ctx, stream);
    const struct stream_config own = stream_config_of_text(raws.own);
    bool is_queue = text_equal(stream->retention, "workqueue");
    uint32_t origin = plan_origin_row(ctx->model, stream);
    const struct need needs[] = {{true, JS_CONSUMER_NEXT, stream->origin, ".*"},
                                 {false, JS_CONSUMER_NEXT, stream->mirror, ".*"},
                                 {false, JS_CONSUMER_PAUSE, stream->mirror, ".*"},
                                 {false, JS_CONSUMER_PAUSE, stream->origin, ".*"},
                                 {false, is_queue ? JS_STREAM_PURGE : JS_CONSUMER_RESET,
                                  stream->origin, is_queue ? "" : ".*"}};
    if (plan_has_queue_copy(ctx, stream)) {
        return "the promoted copy lacks the jobs that have waited longest";
    }
    if (has_untested_server(ctx)) {
        return "the bridge is not tested with servers newer than " VERSION_TESTED;
    }
    if (own.is_in_memory) {
        return "its stream is in memory";
    }
    if (own.max_consumers > 0) {
        return "its stream has max_consumers";
    }
    if (!plan_retains_by_limits(raws.copy)) {
        return "the retention of its stream's mirror is not limits";
    }
    if (origin != ROW_NONE && ctx->model->streams[origin].consumers > BRIDGE_CONSUMERS_MOST) {
        return JOIN(ctx->plan, "its stream has more than ",
                    plan_print(ctx->plan, BRIDGE_CONSUMERS_MOST), " consumers");
    }
    if (stream->recipe != RECIPE_IN_PLACE || (!is_queue && !plan_survivors_have(ctx, 14))) {
        return PLAN_BRIDGE_NEEDS_NEWER;
    }
    return find_denial(ctx, stream, needs, ARRAY_COUNT(needs));
}

/* A quiet mirror has answered no get since the outage began, so even a small bucket needs the bridge. */
static bool is_early_quiet_bucket(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan *plan = ctx->plan;
    uint32_t earlier = 0;
    if (!stream_is_kv(stream->origin) ||
        !stream_config_of_text(plan_raws_of(ctx, stream).copy).mirror.is_quiet) {
        return false;
    }
    for (uint32_t i = 0;
         i < plan->stream_count && &plan->streams[i] != stream && earlier < SMALL_BUCKETS_MOST;
         i++) {
        earlier += stream_is_kv(plan->streams[i].origin) ? 1 : 0;
    }
    return earlier < SMALL_BUCKETS_MOST;
}

void plan_put_bridge(struct plan_ctx *ctx, const struct plan_stream *stream, struct json_out *out)
{
    /* The applications of a stream that an earlier run has promoted use the interim name. */
    if (stream->is_promoted) {
        return;
    }
    if (is_large(ctx, stream)) {
        json_open(out, BRIDGE, '{');
        json_bool(out, "gets", can_bridge_gets(ctx, stream));
        json_text_if_any(out, "obstacle", find_stream_obstacle(ctx, stream));
        json_close(out, '}');
    } else if (is_early_quiet_bucket(ctx, stream) && can_bridge_gets(ctx, stream)) {
        json_bool(out, GETS_ONLY, true);
    }
}

/* ---- which consumers ---- */

/* CONSUMER.RESET is refused for any other policy, and for a sequence before the consumer's start. */
static bool can_reset(struct json_span row)
{
    struct json_span config = json_get(row, "config");
    uint64_t floor = json_u64(row, "ack_seq");
    if (json_is_text(config, "deliver_policy", "by_start_sequence")) {
        return floor + 1 >= json_u64(config, "opt_start_seq");
    }
    return !json_has(config, "deliver_policy") || json_is_text(config, "deliver_policy", "all") ||
           (json_is_text(config, "deliver_policy", "by_start_time") && floor > 0);
}

static const char *find_consumer_obstacle(struct json_span row)
{
    struct json_span config = json_get(row, "config");
    uint64_t waiting = json_u64(config, "max_waiting");
    if (!json_is_text(config, "ack_policy", "explicit") &&
        !json_is_text(config, "ack_policy", "all")) {
        return "it takes no acks";
    }
    if (!can_reset(row)) {
        return "its deliver policy does not allow a reset";
    }
    if (json_is_true(config, "mem_storage")) {
        return "it is in memory";
    }
    if (json_has(config, "priority_groups")) {
        return "it has priority groups";
    }
    if (json_is_text(config, "replay_policy", "original")) {
        return "its replay policy is original";
    }
    int64_t until_ns = 0;
    if (json_get_time(config, "pause_until", &until_ns) && until_ns > 0) {
        return "it has been paused";
    }
    return waiting != 0 && (waiting < BRIDGE_WAITING_LEAST || waiting > BRIDGE_WAITING_MOST)
               ? "its max_waiting is too small or too large"
               : NULL;
}

static bool is_reader(const struct plan_stream *stream, const char *name)
{
    for (struct json_list rows = json_list(json_span_text(stream->record), "mirror_consumers");
         json_list_object(&rows);) {
        if (json_is_text(rows.item, "name", name)) {
            return true;
        }
    }
    return false;
}

const char *plan_bridge_obstacle(struct plan_ctx *ctx, const struct plan_stream *stream,
                                 struct json_span row)
{
    struct json_span bridge = json_get(json_span_text(stream->record), BRIDGE);
    char text[ERR_TEXT_BYTES] = "";
    if (bridge.length == 0) {
        return "its stream is not bridged";
    }
    const char *obstacle = find_consumer_obstacle(row);
    if (obstacle != NULL) {
        return obstacle;
    }
    /* The ack floor passes a job that has run out of deliveries, so the hand-over would delete it. */
    if ((text_equal(stream->retention, "workqueue") || text_equal(stream->retention, "interest")) &&
        json_u64(row, "config.max_deliver") > 0) {
        return "it has max_deliver, and its stream must keep the messages that reach it";
    }
    /* Such a stream is handed over after the swap, but ADOPT needs its consumers before it. This
     * comes first, because an upgrade would not help. */
    if (text_equal(stream->retention, "interest") && plan_holds_consumers_for_marker(ctx, stream)) {
        return "its stream has interest retention, and message TTLs";
    }
    if (json_get_text(bridge, "obstacle", text, sizeof(text))) {
        return plan_keep_clean(ctx->plan, text);
    }
    return is_reader(stream, plan_read_name(ctx->plan, row, "name"))
               ? "the mirror has a consumer of that name"
               : NULL;
}

static bool has_bridge(const struct plan_stream *stream, unsigned steps)
{
    return plan_has_steps(stream, steps) && stream->naming.emptied == EMPTY_NOT_CHOSEN &&
           json_has(json_span_text(stream->record), BRIDGE);
}

const char *plan_list_bridged(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct json_span record = json_span_text(stream->record);
    if (!has_bridge(stream, STEPS_REMOVE) || json_has(record, BRIDGE ".obstacle")) {
        return NULL;
    }
    struct plan_array bridged = plan_array(ctx->plan);
    for (struct json_list rows = json_list(record, "consumers");
         bridged.count < BRIDGE_CONSUMERS_MOST && json_list_object(&rows);) {
        if (plan_bridge_obstacle(ctx, stream, rows.item) == NULL) {
            plan_array_add(&bridged, JSON_SPAN(NULL, rows.item));
        }
    }
    return plan_array_end_if_any(&bridged);
}

/* ---- steps ---- */

static struct plan_step *add_step(struct plan_ctx *ctx, const struct plan_stream *stream,
                                  enum plan_kind kind, const char *id, const char *title)
{
    struct plan_step *step = STEP_OF(ctx, stream, kind, id, title);
    step->stream = stream->origin;
    step->expect = stream->mirror;
    step->is_read = step_kind_has(kind, STEP_SENDS_NOTHING);
    step->undo = "nothing to undo";
    step_add_flag(ctx->plan, step, PLAN_CONTINUES, plan_is_past_origin(stream));
    return step;
}

static bool bridges_gets(const struct plan_stream *stream)
{
    struct json_span record = json_span_text(stream->record);
    return plan_has_steps(stream, STEPS_SWAP) && stream->naming.emptied == EMPTY_NOT_CHOSEN &&
           (json_is_true(record, BRIDGE ".gets") || json_is_true(record, GETS_ONLY));
}

/* STREAM.UPDATE that allows direct gets on the interim stream, to which they are then repeated. */
DEFINE_STEP_KIND(bridge_gets, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE, .traits = 0);

void plan_add_bridge_of_gets(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    if (bridges_gets(stream)) {
        struct plan_step *step =
            add_step(ctx, stream, DO_BRIDGE_GETS, "bridge-gets",
                     JOIN(ctx->plan, "serve the direct gets of ", stream->origin, " from ",
                          stream->mirror, " until it has its name back"));
        step_add_flag(ctx->plan, step, GET_BRIDGE_IS_BRIEF,
                      json_is_true(json_span_text(stream->record), GETS_ONLY));
    }
}

DEFINE_STEP_KIND(unbridge_gets, STEP_SENDS_NOTHING, STEP_KEEPS_META, STEP_REVERSIBLE, .traits = 0);

void plan_end_bridge_of_gets(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    if (bridges_gets(stream)) {
        (void)add_step(ctx, stream, DO_UNBRIDGE_GETS, "unbridge-gets",
                       JOIN(ctx->plan, "leave the direct gets to ", stream->origin));
    }
}

/* CONSUMER.CREATE on the interim stream, to which pull requests are then repeated. */
DEFINE_STEP_KIND(bridge, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES);

void plan_add_bridge(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const char *bridged = has_bridge(stream, STEPS_SWAP) ? plan_list_bridged(ctx, stream) : NULL;
    if (bridged == NULL) {
        return;
    }
    struct plan_step *step = add_step(ctx, stream, DO_BRIDGE, "bridge",
                                      JOIN(plan, "serve the consumers of ", stream->origin,
                                           " from ", stream->mirror, " during the copy"));
    step->undo = "delete the consumers of the interim stream";
    step_add_flag(plan, step, CLOSED_BY_STEP, plan_survivors_have(ctx, 15));
    step_add_json(plan, step, PLAN_BRIDGED, bridged);
    (void)add_step(ctx, stream, DO_WAKE_CLIENTS, "wake-bridged",
                   JOIN(plan, "make the waiting clients of ", stream->origin, " pull again"));
}

/* Move each consumer of the copy to the ack floor of its interim consumer, and resume it. */
DEFINE_STEP_KIND(unbridge, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES);

void plan_end_bridge(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const char *bridged = plan_list_bridged(ctx, stream);
    if (bridged != NULL) {
        struct plan_step *step = add_step(ctx, stream, DO_UNBRIDGE, PLAN_UNBRIDGE,
                                          JOIN(ctx->plan, "hand the consumers' positions from ",
                                               stream->mirror, " over to ", stream->origin));
        step->undo = "not needed: the consumers go on";
        step_add_flag(ctx->plan, step, PLAN_CAN_RESET, plan_survivors_have(ctx, 14));
        step_add_flag(ctx->plan, step, PLAN_IS_QUEUE, text_equal(stream->retention, "workqueue"));
        step_add_flag(ctx->plan, step, PLAN_HAS_TTLS, plan_recorded_origin(stream).allow_msg_ttl);
        step_add_json(ctx->plan, step, PLAN_BRIDGED, bridged);
    }
}
