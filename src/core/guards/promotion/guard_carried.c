/*
 * guard_carried.c - findings about what a stream does for its applications and no mirror does.
 *
 * Facts: a promoted mirror knows only the message ids that the run carries over (plan_carry.h).
 *        A mirror expires messages itself, and may not write delete markers. A server removes the
 *        Nats-Expected headers of a message that it sources, so nothing stops its republish.
 * See:   docs/reference/consumers.md; tests/unit/core/plan/names/test_plan_reclaim.c
 */
#include "guard_carried.h"

#include "core/plan/sourcing/plan_carry.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"

/* Most outages outlast a shorter window, so its ids would have expired anyway. */
#define LONG_WINDOW_NS (5 * NS_PER_MINUTE)

static const char *config_of(const struct guard_ctx *ctx, uint32_t row)
{
    return row != ROW_NONE ? ctx->model->streams[row].raw_config : NULL;
}

static void find_forgotten_ids(struct guard_ctx *ctx, const struct plan_stream *stream,
                               const char *config)
{
    char window[DURATION_TEXT_BYTES];
    int64_t window_ns = plan_read_number(config, "duplicate_window");
    const char *why = plan_why_no_ids(stream);
    bool is_long = window_ns > LONG_WINDOW_NS;
    if ((!is_long && why == NULL) || stream->recipe != RECIPE_IN_PLACE ||
        stream_is_bucket(stream->origin) || plan_carries_ids(stream)) {
        return;
    }
    (void)duration_print_exact(window, window_ns);
    const char *text = GUARD_JOIN(ctx, stream->origin, " forgets its message ids",
                                  why != NULL ? ", because " : "", why != NULL ? why : "",
                                  ": a message that is resent after the failover is stored twice",
                                  ", even within its duplicate_window of ", window);
    if (!is_long) {
        FIND_REASON(ctx, "forgets-ids", stream->account, stream->origin, GUARD_GO, 0, text);
        guard_set_note(ctx);
        return;
    }
    FIND_BY_STREAM(ctx, "forgets-ids", stream, GUARD_WARN, text);
    bool can_restore = !strategy_is_across_domains(ctx->plan->strategy) &&
                       !stream_config_of_text(config).is_in_memory;
    if (can_restore) {
        SET_SHELL_REMEDY(
            ctx, "Accept it, or keep the ids with --recipe restore, which takes every stream "
                 "through a snapshot on this machine while its writes wait.");
        guard_day(ctx)->remedy = "make the stream's consumers tolerate repeated messages, or fail "
                                 "over with --recipe restore, which keeps the ids but is slower";
    }
    guard_set_risk(ctx, RISK_REDELIVERY, -1);
}

static void find_republished(struct guard_ctx *ctx, const struct plan_stream *stream,
                             const char *config)
{
    struct json_list sources = json_list(json_span_text(config), "sources");
    if (!plan_reclaims(stream) || !json_list_object(&sources) ||
        json_type(json_span_text(config), "republish") != JSON_OBJECT) {
        return;
    }
    FIND_BY_STREAM(ctx, "republished-again", stream, GUARD_WARN, stream->origin,
                   " republishes what it sources, and will source its unreplicated messages again: "
                   "subscribers and streams on the republish destination may get those twice");
    guard_day(ctx)->remedy = "make the readers of the republish destination tolerate repeated "
                             "messages, or let their streams source instead";
    guard_set_risk(ctx, RISK_REDELIVERY, -1);
}

void guard_find_duplicates(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    const char *config = config_of(ctx, plan_origin_row(ctx->model, stream));
    if (config != NULL && plan_takes_over(stream) && !plan_continues(stream) &&
        verb_has(ctx->plan->verb, VERB_LOSES_MESSAGES)) {
        find_forgotten_ids(ctx, stream, config);
        find_republished(ctx, stream, config);
    }
}

bool guard_find_missing_markers(struct guard_ctx *ctx, const struct plan_stream *stream,
                                bool has_consumers)
{
    const struct stream_config config =
        stream_config_of_text(config_of(ctx, plan_origin_row(ctx->model, stream)));
    if (config.subject_delete_marker_ttl_ns == 0 || config.sealed || stream->is_promoted ||
        stream->naming.emptied != EMPTY_NOT_CHOSEN) {
        return false;
    }
    /* A watcher that starts again lists the keys, so only a durable consumer never learns of it. */
    FIND_REASON(ctx, "no-markers", stream->account, stream->origin,
                has_consumers ? GUARD_WARN : GUARD_GO, 0, stream->name,
                ": a message that expires during the outage gets no delete marker, so ",
                has_consumers ? "its consumers" : "running watchers", " do not see it expire");
    if (has_consumers) {
        guard_set_risk(ctx, RISK_CONSUMERS, -1);
    } else {
        guard_set_note(ctx);
    }
    SET_REMEDY(ctx, "After the run, restart the applications that wait for delete markers, so that "
                    "they list the keys again.");
    guard_day(ctx)->remedy =
        "let the applications that wait for delete markers list the keys again after a failover";
    return has_consumers;
}
