/*
 * guard_features.c - G57: features of a stream or consumer that a surviving server's version lacks.
 *
 * Why:   a server drops or refuses the config members that it does not know. That includes the meta
 *        leader, which may be any surviving server.
 * See:   src/core/plan/regions/plan_versions.c; tests/unit/core/plan/consumers/test_consumer_set.c
 */
#include <string.h>

#include "core/guards/consumers/guard_in_flight.h"
#include "core/plan/regions/plan_versions.h"
#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"

#define NAMES_MOST 10

/* The first version of each API level. The last entry is a lower bound for all higher levels. */
static const struct version levels[] = {{2, 0, 0},  {2, 11, 0}, {2, 12, 0}, {2, 12, 5},
                                        {2, 14, 0}, {2, 15, 0}, {2, 16, 0}};

static struct version level_of(const char *raw)
{
    char text[NUMBER_TEXT_BYTES] = "";
    uint64_t level = 0;
    (void)json_get_text(json_member(json_get(json_span_text(raw), "metadata"), "_nats.req.level"),
                        "", text, sizeof(text));
    (void)number_parse_u64(text, strlen(text), &level);
    return levels[level < ARRAY_COUNT(levels) ? level : ARRAY_COUNT(levels) - 1];
}

/* The version that the config needs for this feature; 0.0.0 if it does not use it. */
static struct version version_needed(const struct guard_ctx *ctx, const struct feature *feature,
                                     const char *raw)
{
    const struct version none = {0};
    int64_t until_ns = 0;
    if (raw == NULL) {
        return none;
    }
    if (feature->member != NULL) {
        bool is_over = json_get_time(json_span_text(raw), feature->member, &until_ns) &&
                       until_ns <= ctx->plan->made_ns;
        return feature_is_used(feature, raw) && !is_over ? (struct version){2, feature->minor, 0}
                                                         : none;
    }
    struct version level = level_of(raw);
    struct feature other;
    for (size_t i = 0; level.minor > 0 && plan_feature_at(i, &other) && other.member != NULL; i++) {
        if (other.is_of_consumer == feature->is_of_consumer && feature_is_used(&other, raw) &&
            version_compare(&(struct version){2, other.minor, 0}, &level) >= 0) {
            return none;
        }
    }
    return level;
}

/* Append who uses the feature, if the oldest server lacks it. Returns the version that they need. */
static struct version put_users(const struct guard_ctx *ctx, const struct feature *feature,
                                const struct consumer_set *set, const char *config,
                                const struct oldest_survivor *oldest, struct strbuf *out)
{
    struct version most = oldest->version;
    uint32_t count = 0;
    for (uint32_t i = 0; i < (feature->is_of_consumer ? set->count : 1); i++) {
        struct version needed =
            version_needed(ctx, feature, feature->is_of_consumer ? set->rows[i].config : config);
        if (version_compare(&needed, &oldest->version) <= 0) {
            continue;
        }
        most = version_compare(&needed, &most) > 0 ? needed : most;
        if (count++ < NAMES_MOST) {
            strbuf_put(out, !feature->is_of_consumer ? "the stream"
                            : count == 1             ? "consumer "
                                                     : ", ");
            strbuf_put(out, feature->is_of_consumer ? set->rows[i].name : "");
        }
    }
    if (count > NAMES_MOST) {
        strbuf_put(out, " and ");
        strbuf_put_u64(out, count - NAMES_MOST);
        strbuf_put(out, " more");
    }
    return most;
}

/* A mirror with one replica checks the Nats-Expected headers of what it copies (2.10.27). */
static void note_single_bucket(struct guard_ctx *ctx, const struct plan_stream *stream,
                               const char *config)
{
    if (stream_is_kv(stream->origin) && plan_has_steps(stream, STEPS_MIRROR) &&
        stream_config_of_text(config).num_replicas == 1 &&
        versions_all_from(ctx->model, model_find_region(ctx->model, ctx->plan->from), 2, 11, 0) ==
            TRI_NO) {
        FIND_REASON(ctx, "single-bucket", stream->account, stream->origin, GUARD_GO, 0,
                    stream->name, " has one replica: before nats-server 2.11, ",
                    "its copy stops at a key that was written with an expected revision. ",
                    stream->mirror, " then keeps the values");
        guard_set_note(ctx);
        SET_REMEDY(ctx, "If applications use Update on this bucket, upgrade the standby's servers, "
                        "and resume the run.");
        guard_day(ctx)->remedy = "give the bucket three replicas, or upgrade to nats-server 2.11";
    }
}

static void check_stream(struct guard_ctx *ctx, const struct plan_stream *stream,
                         const struct oldest_survivor *oldest)
{
    AUTO(consumer_set_end) struct consumer_set set = {0};
    plan_fit_consumers(ctx->model, stream, ctx->report->alloc, &set);
    TEXT_BUF_IN(users, ctx->report->alloc);
    TEXT_BUF_IN(recorded, ctx->report->alloc);
    /* The record of its move has the config of an origin that was never sampled. It may lack the
     * feature already, but keeps its API level. */
    struct json_span span = json_get(json_span_text(stream->record), "config");
    if (span.length > 0) {
        strbuf_put_bytes(&recorded, span.text, span.length);
    }
    const char *config = recorded.length > 0 ? recorded.text : set.target.origin_config;
    note_single_bucket(ctx, stream, config);
    if (set.target.origin_config != NULL && !stream->unseen.is_from_file) {
        config = set.target.origin_config;
    }
    struct feature row;
    for (size_t i = 0; plan_feature_at(i, &row); i++) {
        const struct feature *feature = &row;
        struct ready_number minor, patch;
        strbuf_reset(&users);
        struct version needed = put_users(ctx, feature, &set, config, oldest, &users);
        if (users.length > 0) {
            FIND_REASON(ctx, feature->kind, stream->account, stream->origin, GUARD_WARN, -1,
                        stream->name, ": ", users.text, " would lose ", feature->text, " (",
                        feature->member != NULL ? feature->member : "_nats.req.level",
                        "), which needs nats-server 2.", ready_print(&minor, needed.minor), ".",
                        ready_print(&patch, needed.patch), " or later; ", oldest->server->name,
                        " runs ", oldest->server->version);
            guard_set_risk(ctx, RISK_FEATURES, -1);
        }
        ctx->report->has_failed = ctx->report->has_failed || users.has_failed;
    }
    ctx->report->has_failed = ctx->report->has_failed || set.has_failed || recorded.has_failed;
}

static void check_features(struct guard_ctx *ctx)
{
    const struct oldest_survivor oldest = plan_find_oldest(ctx->model, ctx->from);
    bool has_any = false;
    for (uint32_t i = 0; i < ctx->plan->stream_count; i++) {
        const struct plan_stream *stream = &ctx->plan->streams[i];
        /* An earlier run's streams were checked when it was confirmed. */
        if (plan_takes_over(stream) && !plan_continues(stream)) {
            has_any = true;
            if (oldest.server != NULL) {
                check_stream(ctx, stream, &oldest);
            }
        }
    }
    if (!has_any) {
        NOT_APPLICABLE(ctx, "no stream is failed over");
    } else if (oldest.server == NULL || oldest.has_unknown) {
        NOT_CHECKED(ctx, "the version of a surviving server is not known");
    } else if (!guard_has_found(ctx)) {
        FIND(ctx, GUARD_GO, 0, "nats-server ", oldest.server->version,
             " has every feature that the streams and consumers use");
    }
    guard_find_schedules(ctx);
}

const struct guard guard_features = {
    .id = "G57",
    .risk = "features",
    .title = "Server features",
    .consequence = "If {primary} fails, streams or consumers may not work, because a server lacks "
                   "a feature that they use.",
    .judge = check_features,
    .day = {.check = "versions", .remedy = "upgrade the servers of the standby and the arbiter"},
    .verbs = VERB_RECREATES_CONSUMERS,
    .waiver = WAIVE_WARN,
    .accepts = "that a server lacks a feature in use",
    .remedy =
        "Upgrade the servers of the standby and the arbiter, or accept it with --waive G57: "
        "the stream then fails over without that setting, and such a consumer may be refused.",
    .console_remedy = "Upgrade the servers of the standby and the arbiter.",
    .go = "Every surviving server's version has the features that the streams and their consumers "
          "use.",
    .note = "A KV bucket with one replica keeps its name on servers before 2.11, which may fail to "
            "copy it. Or a stream has message schedules, and the plan does not erase those that a "
            "client has deleted, so they fire.",
    .warn = "A stream or consumer uses a feature, or needs an API level, that a surviving server "
            "lacks. Servers outside the standby count, because any may be the meta leader. Or a "
            "stream's pending message schedules may not fire.",
    .not_checked = "A surviving server's version is not known.",
};
