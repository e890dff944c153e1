/*
 * plan_holes.c - see plan_holes.h.
 *
 * Why:   NATS replicates no purge and no delete. The copy leaves out what precedes the origin's first
 *        message, so only the holes after that need a step.
 * Rules: no request removes a range, so a hole costs a request. Writes wait for that only where a schedule
 *        could fire or a get be answered. A queue's finished jobs can be millions, so only the newest are
 *        erased; its consumers' floors cover the others.
 * See:   src/actions/steps/mirrors/step_apply_holes.c; tests/unit/core/plan/names/test_plan_holes.c
 */
#include "plan_holes.h"

#include "core/health/mirrors/origin_break.h"
#include "core/health/mirrors/taken_jobs.h"
#include "core/plan/mirrors/plan_queue_copy.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/wide.h"
#include "plan_bridge.h"

#define RECORDED_FROM "holes_from"
#define RECORDED_PRUNES "prunes_holes"
#define JOBS_MOST 50000
#define REPORT_DELAY_NS (5 * NS_PER_S) /* also covers the difference of two machines' clocks */
#define CURRENT_NS                                                                                 \
    (30 * NS_PER_S) /* so much of a queue's work may be repeated to tell jobs apart */

static bool may_have_lost_messages(const struct model *model, const struct stream_row *origin,
                                   const struct stream_row *mirror)
{
    enum origin_break broken = mirror->mirror != ROW_NONE
                                   ? origin_break_of(model, &model->mirrors[mirror->mirror])
                                   : origin->origin_break;
    return broken >= ORIGIN_THROWN_BACK || taken_jobs_holder(model, origin) != NULL;
}

/*
 * Has the origin got messages back, as by a restore? The observer then sees no surplus, and keeps its sample.
 * A replica without a leader may instead have missed their removal, unless it has a later message.
 */
static enum tri is_refuted(const struct model *model, const struct stream_row *origin,
                           const struct stream_row *mirror, const struct holes_sample *sample)
{
    int64_t seen_ns = wide_minus(model->at_ns, model_age(model, origin->sample_mono_ns));
    int64_t gaps = wide_minus(wide_signed(origin->last_seq - origin->first_seq + 1), origin->msgs);
    int64_t ever_removed = wide_minus(wide_signed(origin->last_seq), origin->msgs);
    bool has_more =
        origin->msgs > 0 &&
        (origin->first_seq < sample->first_seq ||
         (holes_are_partial(sample) && ever_removed < wide_signed(sample->ever_removed)) ||
         gaps < wide_signed(holes_count(sample, origin->first_seq)));
    if (origin->created_ns > sample->at_ns) {
        return TRI_YES;
    }
    if (!has_more || wide_minus(seen_ns, sample->at_ns) <= REPORT_DELAY_NS) {
        return TRI_NO;
    }
    if (origin->is_from_leader || origin->last_seq > sample->last_seq) {
        return TRI_YES;
    }
    return origin->last_seq < mirror->last_seq ? TRI_NO : TRI_UNKNOWN;
}

/* The newest sample whose last message the mirror has. A later one may list a value that a lost write replaced. */
static bool find_saved(const struct plan_ctx *ctx, const struct plan_stream *stream,
                       struct holes_sample *out)
{
    for (size_t i = 0; i < ctx->facts->hole_count; i++) {
        const struct plan_holes *row = &ctx->facts->holes[i];
        if (text_equal(row->mirror, stream->mirror) &&
            text_equal(row->account_key, stream->account_key) &&
            holes_sample_read(row->sample, out) &&
            out->last_seq <= plan_replicated_seq(ctx, stream)) {
            const struct stream_row *mirror = plan_mirror_of(ctx->model, stream);
            return mirror != NULL && holes_are_of(out, mirror->created_ns);
        }
    }
    return false;
}

/* TRI_UNKNOWN: there is one, but it is not used, because the origin may have its messages again. */
static enum tri has_usable_sample(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                  struct holes_sample *out)
{
    const struct stream_row *origin = plan_origin_of(ctx->model, stream);
    const struct stream_row *mirror = plan_mirror_of(ctx->model, stream);
    if (ctx->request->keeps_removed || !stream->naming.is_reclaimed || origin == NULL ||
        !find_saved(ctx, stream, out) || may_have_lost_messages(ctx->model, origin, mirror)) {
        return TRI_NO;
    }
    enum tri refuted = is_refuted(ctx->model, origin, mirror, out);
    return refuted == TRI_NO ? TRI_YES : refuted == TRI_YES ? TRI_NO : TRI_UNKNOWN;
}

static bool find_sample(const struct plan_ctx *ctx, const struct plan_stream *stream,
                        struct holes_sample *out)
{
    return has_usable_sample(ctx, stream, out) == TRI_YES;
}

/* The origin has none of the mirror's values. Was that a purge? A lost write replaces those of one key. */
static bool is_bucket_purged(const struct stream_row *origin, const struct stream_row *mirror,
                             const char *config, const struct holes_sample *sample)
{
    int64_t history = wide_signed(stream_config_of_text(config).max_msgs_per_subject);
    int64_t lost = wide_signed(origin->last_seq) - wide_signed(mirror->last_seq);
    int64_t before = wide_count(wide_signed(sample->first_seq) - wide_signed(mirror->first_seq));
    int64_t removed = wide_add(before, wide_signed(holes_count(sample, 0)));
    return origin->first_seq > mirror->last_seq &&
           (origin->msgs == 0 ||
            (history > 0 && wide_minus(mirror->msgs, removed) > wide_scale(lost, history, 1)));
}

uint64_t plan_first_unremoved(const struct plan_ctx *ctx, const struct plan_stream *stream,
                              const char *config)
{
    const struct stream_row *origin = plan_origin_of(ctx->model, stream);
    const struct stream_row *mirror = plan_mirror_of(ctx->model, stream);
    struct holes_sample sample;
    if (!find_sample(ctx, stream, &sample)) {
        sample = (struct holes_sample){0};
    }
    return origin != NULL && mirror != NULL && !stream->is_promoted &&
                   stream_is_kv(stream->origin) && is_bucket_purged(origin, mirror, config, &sample)
               ? origin->first_seq
               : sample.first_seq;
}

/* ---- queues ---- */

static uint64_t last_done(const struct consumer_row *consumer)
{
    return consumer->unacked > 0 ? consumer->ack_seq : consumer->delivered_seq;
}

/*
 * Does the sample tell the consumer's given-up jobs from its finished ones, up to *floor? Each of the latter
 * must be deleted, because a purge makes the consumer forget the former.
 */
static bool shows_given_up(const struct holes_sample *sample, const struct stream_row *queue,
                           const struct consumer_row *consumer, uint64_t *floor)
{
    return holes_may_be_given_up(consumer->raw, consumer->redelivered) &&
           json_get_u64(json_member(sample->floors, consumer->name), "", floor) &&
           (*floor >= last_done(consumer) || queue->last_ts_ns - CURRENT_NS <= sample->at_ns) &&
           holes_count(sample, queue->first_seq) <= JOBS_MOST &&
           !stream_config_of_text(queue->raw_config).deny_delete;
}

/* The first sequence that is erased if it is a hole. */
static uint64_t find_first_erased(struct plan_ctx *ctx, const struct plan_stream *stream,
                                  const struct holes_sample *sample)
{
    const struct model *model = ctx->model;
    const struct stream_row *origin = plan_origin_of(model, stream);
    uint64_t first = plan_first_copied(ctx, stream, plan_raws_of(ctx, stream).own);
    uint64_t held = plan_mirror_of(model, stream)->first_seq, open = UINT64_MAX, floor = 0;
    first = first > held ? first : held > 0 ? held : 1;
    if (text_equal(stream->retention, "limits")) {
        return first;
    }
    for (uint32_t at = origin->first_consumer; at != ROW_NONE; at = model->consumers[at].next) {
        const struct consumer_row *row = &model->consumers[at];
        uint64_t own = shows_given_up(sample, origin, row, &floor) ? 0 : row->ack_seq;
        open = own < open ? own : open;
    }
    return holes_find_newest(sample, open != UINT64_MAX && open >= first ? open + 1 : first,
                             JOBS_MOST);
}

uint64_t plan_put_given_up(struct plan_ctx *ctx, const struct plan_stream *stream,
                           const char *consumer, uint64_t floor, struct json_out *out)
{
    const struct model *model = ctx->model;
    struct holes_sample sample;
    uint64_t shown = 0;
    uint32_t queue = plan_origin_row(model, stream);
    uint32_t at = queue != ROW_NONE ? consumer_find(model, queue, consumer) : ROW_NONE;
    if (at == ROW_NONE) {
        return floor;
    }
    const struct consumer_row *row = &model->consumers[at];
    if (holes_may_be_given_up(row->raw, row->redelivered) && plan_has_queue_copy(ctx, stream)) {
        json_uint(out, HOLES_GIVEN_UP_FROM, 1);
        json_int(out, COPY_GIVEN_UP_MOST, row->redelivered > 0 ? row->redelivered : INT64_MAX);
        return floor;
    }
    if (!find_sample(ctx, stream, &sample) ||
        !shows_given_up(&sample, &model->streams[queue], row, &shown)) {
        return floor;
    }
    uint64_t from = find_first_erased(ctx, stream, &sample);
    json_uint(out, HOLES_GIVEN_UP_FROM, from);
    shown = shown >= from ? shown : from - 1;
    return shown < floor ? shown : floor;
}

/* The last job that may have been given up, and that the new queue does not get; 0 if there is none. */
static uint64_t find_last_left(struct plan_ctx *ctx, const struct plan_stream *stream,
                               const struct holes_sample *sample)
{
    const struct model *model = ctx->model;
    const struct stream_row *queue = plan_origin_of(model, stream);
    uint64_t last = 0, floor = 0;
    /* The observer's check and the previews read no sample. */
    if (queue == NULL || ctx->plan->assumes_death || !text_equal(stream->retention, "workqueue")) {
        return 0;
    }
    for (uint32_t at = queue->first_consumer; at != ROW_NONE; at = model->consumers[at].next) {
        const struct consumer_row *row = &model->consumers[at];
        if (holes_may_be_given_up(row->raw, row->redelivered)) {
            uint64_t own = sample != NULL && shows_given_up(sample, queue, row, &floor)
                               ? find_first_erased(ctx, stream, sample) - 1
                               : last_done(row);
            last = own > last ? own : last;
        }
    }
    return last >= queue->first_seq ? last : 0;
}

/* Above its ack floor, no server reports which jobs a consumer has given up, and which are open. */
static bool may_retry_given_up(const struct model *model, const struct stream_row *queue)
{
    for (uint32_t at = queue->first_consumer; at != ROW_NONE; at = model->consumers[at].next) {
        const struct consumer_row *row = &model->consumers[at];
        if (holes_may_be_given_up(row->raw, row->redelivered) && row->unacked > 0 &&
            wide_signed(row->delivered_seq) - wide_signed(row->ack_seq) > row->unacked) {
            return true;
        }
    }
    return false;
}

/* ---- the step ---- */

/* The observer may have erased the holes since its last sample, which then is not renewed. */
static bool has_same_messages(const struct stream_row *origin, const struct stream_row *mirror)
{
    return origin->first_seq == mirror->first_seq && origin->last_seq == mirror->last_seq &&
           origin->msgs == mirror->msgs;
}

/* At least so many of its messages are from this sequence on. A queue's earlier ones may be no consumer's. */
static int64_t count_held_from(const struct model *model, const struct stream_row *origin,
                               uint64_t from)
{
    int64_t earlier = wide_count(wide_signed(from) - wide_signed(origin->first_seq)), open = 0;
    for (uint32_t at = origin->first_consumer; at != ROW_NONE; at = model->consumers[at].next) {
        const struct consumer_row *row = &model->consumers[at];
        int64_t own = wide_add(row->pending, row->unacked);
        open = origin->traits.is_work_queue ? wide_add(open, own) : wide_later(open, own);
    }
    return wide_later(wide_minus(origin->msgs, earlier), wide_least(open, origin->msgs));
}

/* By their counts: how many messages from this sequence on the mirror has, and its origin has removed. */
static int64_t count_surplus(const struct model *model, const struct plan_stream *stream,
                             uint64_t from)
{
    const struct stream_row *origin = plan_origin_of(model, stream);
    const struct stream_row *mirror = plan_mirror_of(model, stream);
    int64_t lag = wide_signed(origin->last_seq) - wide_signed(mirror->last_seq);
    int64_t before = wide_count(wide_signed(from) - wide_signed(mirror->first_seq));
    /* The sequences that the mirror lacks may have no messages, or ones that replaced others. The latter is
     * assumed only in a bucket, or where a sample would have shown a removal. */
    bool is_replacing = stream_config_of_text(origin->raw_config).replaces_messages &&
                        (mirror->traits.is_auto || stream_is_kv(origin->stream));
    bool is_added = origin->last_ts_ns != mirror->last_ts_ns && !is_replacing;
    int64_t held = text_equal(stream->retention, "limits") ? origin->msgs
                                                           : count_held_from(model, origin, from);
    int64_t shared = wide_count(wide_minus(held, lag < 0 || is_added ? lag : 0));
    return wide_count(wide_minus(wide_minus(mirror->msgs, before), shared));
}

/* Record the removed messages that the sample does not list. It is NULL if none is usable. */
static void put_unsampled(struct plan_ctx *ctx, const struct plan_stream *stream,
                          const struct holes_sample *sample, struct json_out *out)
{
    static const struct holes_sample none;
    const struct stream_row *origin = plan_origin_of(ctx->model, stream);
    const struct stream_row *mirror = plan_mirror_of(ctx->model, stream);
    /* A busy queue's sample always lacks the last jobs, which count as its consumers' repeats. */
    if (ctx->request->keeps_removed || stream->is_promoted || origin->first_seq == 0 ||
        may_have_lost_messages(ctx->model, origin, mirror) ||
        (sample != NULL && !holes_are_partial(sample) &&
         !text_equal(stream->retention, "limits"))) {
        return;
    }
    uint64_t from = find_first_erased(ctx, stream, &none);
    int64_t count = count_surplus(ctx->model, stream, from) -
                    (sample != NULL ? wide_signed(holes_count(sample, from)) : 0);
    if (sample != NULL && holes_are_partial(sample)) {
        /* The subjects' messages may be among the holes, or precede the first one that is copied. */
        count = wide_least(count, wide_minus(count_surplus(ctx->model, stream, 0),
                                             wide_signed(holes_count_purged(sample))));
    }
    if (ctx->plan->assumes_death && ctx->facts->holes == NULL && mirror->traits.is_auto) {
        /* The samples were not read. The check `observer` says whether any are taken. */
        JSON_ADD(out, JSON_IF(count > 0, JSON_INT(HOLES_ERASED, wide_least(count, JOBS_MOST))));
    } else if (count > 0) {
        json_int(out, HOLES_RETURNING, count);
    }
}

/* An object's chunks share a subject, so PRUNE removes them with fewer requests. */
static bool is_pruned(const struct plan_stream *stream)
{
    return stream_is_bucket(stream->origin) && !stream_is_kv(stream->origin);
}

void plan_put_holes(struct plan_ctx *ctx, struct plan_stream *stream, struct json_out *out)
{
    const struct stream_row *origin = plan_origin_of(ctx->model, stream);
    const struct stream_row *mirror = plan_mirror_of(ctx->model, stream);
    struct holes_sample sample;
    if (plan_has_queue_copy(ctx, stream)) { /* its pages lack the finished jobs */
        return;
    }
    enum tri usable = has_usable_sample(ctx, stream, &sample);
    bool has_sample = usable == TRI_YES;
    if (usable == TRI_UNKNOWN) {
        int64_t before = wide_minus(wide_signed(sample.first_seq), wide_signed(origin->first_seq));
        json_int(out, HOLES_RETURNING,
                 wide_add(before, wide_later(wide_signed(holes_count(&sample, origin->first_seq)),
                                             wide_signed(holes_count_purged(&sample)))));
    } else if (is_pruned(stream)) {
        JSON_ADD(out, JSON_IF(has_sample, JSON_BOOL(RECORDED_PRUNES, true)));
    } else if (origin != NULL && mirror != NULL &&
               ((has_sample && !origin->is_from_leader) || !has_same_messages(origin, mirror))) {
        if (has_sample) {
            uint64_t from = find_first_erased(ctx, stream, &sample);
            json_uint(out, RECORDED_FROM, from);
            json_uint(out, HOLES_ERASED, holes_count(&sample, from));
        }
        put_unsampled(ctx, stream, has_sample ? &sample : NULL, out);
    }
    bool is_retried = origin != NULL && text_equal(stream->retention, "workqueue") &&
                      may_retry_given_up(ctx->model, origin);
    JSON_ADD(out, JSON_IF(is_retried, JSON_BOOL(HOLES_RETRIED, true)));
    uint64_t left = find_last_left(ctx, stream, has_sample ? &sample : NULL);
    stream->naming.leaves_given_up = left > 0;
    JSON_ADD(out, JSON_IF(left > 0, JSON_UINT(HOLES_LEFT_UNTIL, left)));
}

/* STREAM.MSG.DELETE of each hole, or a purge of its subject where the origin denied deletes or has purged it. */
DEFINE_STEP_KIND(apply_holes, STEP_SENDS, STEP_KEEPS_META, STEP_IRREVERSIBLE,
                 .traits = STEP_KEEPS_NAMES);

static enum holes_phase phase_of(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    if (plan_is_past_origin(stream)) {
        return HOLES_BEFORE_COPY;
    }
    if (stream_is_kv(stream->origin) || plan_recorded_origin(stream).allow_msg_schedules) {
        return HOLES_BEFORE_PROMOTION;
    }
    return plan_list_bridged(ctx, stream) != NULL ? HOLES_BEFORE_BRIDGE : HOLES_BEFORE_COPY;
}

void plan_add_holes(struct plan_ctx *ctx, const struct plan_stream *stream, enum holes_phase phase)
{
    struct plan *plan = ctx->plan;
    struct holes_sample sample;
    if (ctx->facts->hole_count == 0 || !plan_reclaims(stream) ||
        !plan_has_steps(stream, STEPS_COPY) || !find_saved(ctx, stream, &sample)) {
        return;
    }
    uint64_t from = plan_recorded(stream, RECORDED_FROM);
    uint64_t count = from > 0 ? holes_count(&sample, from) : 0;
    uint64_t purged = from > 0 ? holes_count_purged(&sample) : 0;
    if (count + purged == 0 || phase != phase_of(ctx, stream)) {
        return;
    }
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_APPLY_HOLES, phase == HOLES_BEFORE_COPY ? "holes" : "holes-first",
                "erase from ", stream->mirror, " what ", stream->origin, " had removed");
    step->stream = stream->mirror;
    step_add_number(plan, step, HOLES_COUNT, count);
    step_add_number(plan, step, HOLES_FROM, from);
    if (purged > 0) {
        step_add_number(plan, step, HOLES_PURGED, purged);
    }
    step_add_json(plan, step, HOLES_SAMPLE, plan_keep_json(plan, sample.raw));
    step_add_flag(plan, step, HOLES_BY_SUBJECT,
                  holes_go_by_subject(stream->origin, plan_recorded_origin(stream).raw));
}

void plan_add_pruned_holes(struct plan_ctx *ctx, const struct plan_stream *stream,
                           struct plan_step *step)
{
    struct holes_sample sample;
    if (json_is_true(json_span_text(stream->record), RECORDED_PRUNES) &&
        find_saved(ctx, stream, &sample)) {
        step_add_json(ctx->plan, step, HOLES_SAMPLE, plan_keep_json(ctx->plan, sample.raw));
    }
}

bool plan_keeps_given_up(const struct plan_stream *stream)
{
    for (struct json_list rows = json_list(json_span_text(stream->record), "consumers");
         json_list_object(&rows);) {
        if (json_has(rows.item, HOLES_GIVEN_UP_FROM)) {
            return true;
        }
    }
    return false;
}
