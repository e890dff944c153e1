/*
 * guard_in_flight.c - finished messages that come again, and message schedules that a failover changes.
 *
 * Why:   servers report only how many messages above an ack floor are unacknowledged, not which. So a
 *        consumer resumes at its floor, and one postponed message brings back all that followed it.
 * See:   docs/guide/applications.md "Messages that come again"; docs/variants/special-streams.md "Message schedules";
 *        tests/unit/core/guards/consumers/test_in_flight.c
 */
#include "guard_in_flight.h"

#include "core/plan/consumers/consumer_repeats.h"
#include "core/plan/names/plan_holes.h"
#include "core/util/versions.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"

/* Ordinary are as many finished messages as arrive in three samples or the default ack_wait, as many as
 * are in progress, and a few more. */
#define ORDINARY_S 30
#define ORDINARY_LEAST 200

/* ---- finished messages ---- */

struct finished {
    int64_t count, unknown; /* messages, and consumers without a count */
    int64_t most;           /* of the consumer that is furthest beyond the ordinary */
    const char *consumer;   /* that one; NULL if none is */
};

static struct finished count_stream(const struct model *model, const struct stream_row *stream)
{
    struct finished out = {0};
    int64_t ordinary = wide_add(wide_scale(stream->peak_per_s, ORDINARY_S, 1), ORDINARY_LEAST);
    for (uint32_t at = stream->first_consumer; at != ROW_NONE; at = model->consumers[at].next) {
        const struct consumer_row *row = &model->consumers[at];
        int64_t count = consumer_count_finished(row);
        out.count = wide_add(out.count, wide_count(count));
        out.unknown += count < 0 ? 1 : 0;
        if (count > wide_add(ordinary, row->unacked) && count > out.most) {
            out.most = count;
            out.consumer = row->name;
        }
    }
    return out;
}

/* The stream whose consumers are recreated at their ack floors; NULL if there is none. A failover counts
 * the messages of a queue in its other findings. */
static const struct stream_row *find_recreated(const struct guard_ctx *ctx,
                                               const struct plan_stream *stream)
{
    enum plan_verb verb = ctx->plan->verb;
    bool is_home = verb_has(verb, VERB_RETURNS_HOME);
    bool is_queue = stream->retention != NULL && !text_equal(stream->retention, "limits");
    if (!plan_takes_over(stream) || plan_continues(stream) || stream->is_relocated ||
        stream->naming.emptied != EMPTY_NOT_CHOSEN ||
        (is_queue && !verb_has(verb, VERB_MOVES_LIVE)) ||
        (stream->is_promoted && !is_home && !plan_reclaims(stream))) {
        return NULL;
    }
    uint32_t row = (is_home ? plan_mirror_row : plan_origin_row)(ctx->model, stream);
    return row != ROW_NONE ? &ctx->model->streams[row] : NULL;
}

static void warn_of_finished(struct guard_ctx *ctx, const struct plan_stream *stream,
                             const struct finished *finished)
{
    struct ready_number all, most;
    FIND_BY_STREAM(
        ctx, "finished", stream, GUARD_WARN, stream->origin, ": up to ",
        ready_print(&all, finished->count),
        (" finished messages are delivered again, because an unacknowledged one holds back "
         "an ack floor ("),
        ready_print(&most, finished->most), " of consumer ", finished->consumer, ")");
    SET_REMEDY(ctx, "If the consumers tolerate it, accept the redelivery with --waive G23:STREAM.");
    guard_set_console_remedy(ctx, "The consumers must tolerate these repeated messages.");
    guard_day(ctx)->remedy = "acknowledge or terminate the oldest open message, and postpone work "
                             "by publishing it again instead of by a long NAK delay";
    guard_set_risk(ctx, RISK_REDELIVERY, finished->count);
}

void guard_find_finished(struct guard_ctx *ctx)
{
    struct ready_number number;
    int64_t ordinary = 0, unknown = 0;
    /* A fence lowers the rate, which must not stop a run halfway. */
    for (uint32_t i = 0; ctx->step == GUARD_ALL && i < ctx->plan->stream_count; i++) {
        const struct plan_stream *stream = &ctx->plan->streams[i];
        const struct stream_row *row = find_recreated(ctx, stream);
        struct finished finished =
            row != NULL ? count_stream(ctx->model, row) : (struct finished){0};
        unknown += finished.unknown;
        if (finished.consumer != NULL) {
            warn_of_finished(ctx, stream, &finished);
        } else {
            ordinary = wide_add(ordinary, finished.count);
        }
    }
    if (ordinary > 0) {
        FIND_REASON(ctx, "few-finished", NULL, NULL, GUARD_GO, -1, "up to ",
                    ready_print(&number, ordinary),
                    ordinary == 1 ? " finished message" : " finished messages",
                    (" above the ack floors would be delivered again, besides those since the last "
                     "sample"));
        guard_set_note(ctx);
        SET_REMEDY(ctx, "Consumers must tolerate repeated messages.");
    }
    if (unknown > 0) {
        NOT_CHECKED(ctx, "the finished messages above the ack floor of ",
                    ready_print(&number, unknown), unknown == 1 ? " consumer" : " consumers",
                    " were not reported");
    }
}

/* ---- message schedules ---- */

static void warn_of_schedules(struct guard_ctx *ctx, const struct plan_stream *stream,
                              const char *kind, const char *text, const char *remedy)
{
    FIND_REASON(ctx, kind, stream->account, stream->origin, GUARD_WARN, -1, stream->name, ": ",
                text);
    SET_REMEDY(ctx, "Accept it with --waive G57, and let the applications publish their pending ",
               "schedules again.");
    guard_set_console_remedy(ctx, "Let the applications publish their pending schedules again.");
    guard_day(ctx)->remedy = remedy;
    guard_set_risk(ctx, RISK_FEATURES, -1);
}

/* Returns true if the stream has schedules, and they fire after the failover. */
static bool check_schedules(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    uint32_t origin = plan_origin_row(ctx->model, stream);
    uint32_t mirror = plan_mirror_row(ctx->model, stream);
    if (origin == ROW_NONE || mirror == ROW_NONE ||
        !json_is_true(json_span_text(ctx->model->streams[origin].raw_config),
                      "allow_msg_schedules")) {
        return false;
    }
    if (versions_all_from(ctx->model, ctx->from, 2, 15, 0) != TRI_YES) {
        warn_of_schedules(ctx, stream, "schedules-stall",
                          "pending message schedules may never fire, because a mirror can stop at "
                          "a schedule before nats-server 2.15",
                          "upgrade the servers to nats-server 2.15");
        return false;
    }
    if (stream->recipe == RECIPE_SOURCES ||
        json_is_true(json_span_text(ctx->model->streams[mirror].raw_config), "deny_purge")) {
        warn_of_schedules(ctx, stream, "schedules-refused",
                          "pending message schedules do not fire, because servers allow none on a "
                          "stream with sources or deny_purge",
                          "create the mirror again without deny_purge");
        return false;
    }
    return true;
}

/* Does the new stream get messages that its origin has removed? Both streams must have a row. */
static bool gets_removed(const struct guard_ctx *ctx, const struct plan_stream *stream)
{
    const struct stream_row *origin = &ctx->model->streams[plan_origin_row(ctx->model, stream)];
    const struct stream_row *mirror = &ctx->model->streams[plan_mirror_row(ctx->model, stream)];
    struct json_span record = json_span_text(stream->record);
    if (!stream->naming.is_reclaimed || json_has(record, HOLES_RETURNING) ||
        json_is_true(json_span_text(mirror->raw_config), "deny_delete")) {
        return true;
    }
    /* With --keep-removed, the record has no count. Nor has that of a check, which reads no sample. */
    return !json_has(record, HOLES_ERASED) && !ctx->plan->assumes_death &&
           (origin->msgs != mirror->msgs || origin->last_seq != mirror->last_seq);
}

void guard_find_schedules(struct guard_ctx *ctx)
{
    struct ready_number number;
    int64_t count = 0;
    for (uint32_t i = 0; i < ctx->plan->stream_count; i++) {
        const struct plan_stream *stream = &ctx->plan->streams[i];
        if (plan_takes_over(stream) && !plan_continues(stream) && !stream->is_promoted &&
            stream->naming.emptied == EMPTY_NOT_CHOSEN) {
            count += check_schedules(ctx, stream) && gets_removed(ctx, stream) ? 1 : 0;
        }
    }
    if (count > 0) {
        FIND_REASON(ctx, "schedules-deleted", NULL, NULL, GUARD_GO, -1,
                    "the pending message schedules of ", ready_print(&number, count),
                    count == 1 ? " stream" : " streams",
                    (" fire; so does one that a client has deleted or purged, because a mirror "
                     "copies no delete, and this plan does not erase it"));
        guard_set_note(ctx);
        SET_REMEDY(ctx, "Cancel a schedule with a message that has Nats-Schedule-Next: purge.");
        guard_day(ctx)->remedy =
            "cancel a schedule with a message that has Nats-Schedule-Next: purge";
    }
}
