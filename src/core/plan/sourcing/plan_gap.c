/*
 * plan_gap.c - the sequences that a failover leaves unused, so that none names two messages.
 *
 * Why:   the dead origin may have given sequences to messages that its mirror lacks. A reader that keeps its
 *        own position, or a worker that recognizes repeats by sequence, would skip new messages that got them.
 * Rules: whether a stream has the step FILL does not depend on its loss, because the plan's hash covers
 *        the steps.
 * See:   plan_fan_in.c; docs/reference/consumers.md "A gap in the sequences";
 *        tests/unit/core/plan/names/test_plan_reclaim.c
 */
#include "plan_gap.h"

#include "core/health/mirrors/shortfall.h"
#include "core/health/sourcing/sourcing_rows.h"
#include "core/plan/moves/plan_unfinished.h"
#include "core/plan/plan_index.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_readers.h"

bool plan_copy_responds(const struct plan_ctx *ctx, const struct stream_row *row)
{
    return row->region != ROW_NONE && row->region != ctx->from &&
           judge_answers(ctx->model, row->region);
}

/* Why the stream can never get a gap in this plan, or NULL. */
static const char *find_gap_obstacle(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    if (!stream->naming.has_name) {
        return "it does not keep its name";
    }
    if (!verb_has(ctx->plan->verb, VERB_RECREATES_CONSUMERS)) {
        return "only `failover` leaves one";
    }
    const struct plan_raws raws = plan_raws_of(ctx, stream);
    return stream_config_of_text(stream->naming.is_copied ? raws.own : raws.copy).deny_purge
               ? "its mirror has deny_purge"
               : NULL;
}

/* Does another stream copy the mirror? It would keep FILL's markers. */
static bool is_mirror_copied(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct model *model = ctx->model;
    uint32_t at = plan_mirror_row(model, stream), first = 0;
    if (at == ROW_NONE || stream->naming.is_copied) {
        return false;
    }
    for (uint32_t m = model->streams[at].first_mirror; m != ROW_NONE;
         m = model->mirrors[m].sibling) {
        if (!model->mirrors[m].is_gone &&
            plan_copy_responds(ctx, &model->streams[model->mirrors[m].stream])) {
            return true;
        }
    }
    return sourcing_find(model, &model->streams[at], &first) > 0 ||
           view_readers(model, ctx->plan->to, stream->account, stream->mirror).outside_copies > 0;
}

/* By how many sequences a reader may be ahead of the mirror; -1 if unknown. */
static int64_t bound_lead(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    uint32_t origin = plan_origin_row(ctx->model, stream);
    /* The loss leaves out an earlier gap at the origin's end, which no mirror has. */
    int64_t sampled = origin == ROW_NONE
                          ? 0
                          : wide_minus(wide_signed(ctx->model->streams[origin].last_seq),
                                       wide_signed(plan_replicated_seq(ctx, stream)));
    return stream->loss.is_known && stream->loss.high >= 0 ? wide_later(sampled, stream->loss.high)
                                                           : -1;
}

int64_t plan_count_unreached(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct model *model = ctx->model;
    const struct stream_row *mirror = plan_mirror_of(model, stream);
    if (mirror == NULL || mirror->mirror == ROW_NONE ||
        model->mirrors[mirror->mirror].origin == ROW_NONE) {
        return 0;
    }
    return wide_signed(shortfall_reached_seq(model, &model->mirrors[mirror->mirror]) -
                       mirror->last_seq);
}

/* ---- its size ---- */

/* The loss's upper bound misses a burst after the last sample. */
static int64_t size_with_margin(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                int64_t most)
{
    int64_t lead = bound_lead(ctx, stream);
    int64_t margin =
        wide_add(wide_scale(wide_count(stream->loss.high), GAP_FACTOR - 1, 1), GAP_MARGIN);
    return lead < 0 ? GAP_MARGIN : wide_least(wide_add(lead, margin), most);
}

/* For a reader that keeps its own position. A bucket's watcher may have started since the last sample. */
static int64_t size_for_readers(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                bool has_readers)
{
    if (has_readers) {
        return bound_lead(ctx, stream) < 0 ? INT64_MAX : size_with_margin(ctx, stream, INT64_MAX);
    }
    return stream_is_bucket(stream->origin) ? size_with_margin(ctx, stream, PLAN_GAP_ROUND) : 0;
}

/* For any application that remembers sequences. Older servers and other modes leave no such gap. */
static int64_t size_for_all(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    int64_t lead = bound_lead(ctx, stream);
    if (!stream->naming.is_reclaimed || stream->recipe != RECIPE_IN_PLACE) {
        return 0;
    }
    return lead < 0 ? GAP_MARGIN : wide_add(lead, GAP_BURST);
}

/* Why sequences that the origin may have used can be used again, as a sentence; or NULL. */
static const char *explain_reuse(struct plan_ctx *ctx, const struct plan_stream *stream,
                                 const char *obstacle)
{
    struct ready_number ahead, most;
    int64_t lead = bound_lead(ctx, stream), sequences = stream->naming.gap.sequences;
    if (sequences == 0) {
        return JOIN(ctx->plan, stream->origin, " gets no gap in its sequences, because ",
                    obstacle != NULL
                        ? obstacle
                        : "it is a counter, or lacks nats-server 2.12 or a super-cluster");
    }
    if (lead >= 0 && lead <= sequences) {
        return NULL;
    }
    return JOIN(ctx->plan, stream->origin, " may be ahead of its mirror by ",
                lead < 0 ? "an unknown number of" : ready_print(&ahead, lead), " sequences, and ",
                sequences == ctx->request->max_sequence_gap ? "failover.max_sequence_gap"
                                                            : "its gap",
                " is ", ready_print(&most, sequences));
}

bool plan_choose_gap(struct plan_ctx *ctx, struct plan_stream *stream)
{
    struct plan_gap *gap = &stream->naming.gap;
    int64_t limit = ctx->request->max_sequence_gap;
    if (stream->is_promoted || stream->naming.is_left) {
        return false;
    }
    const struct readers_view readers =
        view_readers(ctx->model, ctx->plan->from, stream->account, stream->origin);
    gap->has_readers = readers.ordered > 0 || readers.outside_copies > 0;
    /* FILL passes a drained origin's last sequence, and carries its message ids. */
    if (stream->naming.is_drained) {
        return limit > 0 && find_gap_obstacle(ctx, stream) == NULL &&
               !is_mirror_copied(ctx, stream);
    }
    int64_t wanted =
        wide_later(size_for_readers(ctx, stream, gap->has_readers), size_for_all(ctx, stream));
    /* A stream that would use its origin's last sequences again passes them, if the limit allows that. */
    int64_t unreached = plan_count_unreached(ctx, stream);
    if (unreached > 0 && unreached <= limit) {
        wanted = wide_later(wide_later(wanted, unreached),
                            size_with_margin(ctx, stream, PLAN_GAP_ROUND));
    }
    const char *lasting =
        limit == 0 ? "failover.max_sequence_gap is 0" : find_gap_obstacle(ctx, stream);
    const char *obstacle = lasting == NULL && is_mirror_copied(ctx, stream)
                               ? "another stream copies its mirror"
                               : lasting;
    gap->sequences = obstacle != NULL ? 0 : wide_least(wanted, limit);
    if (gap->has_readers || bound_lead(ctx, stream) != 0) {
        gap->risk = explain_reuse(ctx, stream, obstacle);
    }
    return lasting == NULL && wanted > 0;
}

struct json_item plan_gap_member(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    int64_t gap = stream->naming.gap.sequences;
    return JSON_IF(gap > 0, JSON_INT(PLAN_GAP_SEQ,
                                     wide_add(wide_signed(plan_replicated_seq(ctx, stream)), gap)));
}

void plan_take_gap(struct plan_ctx *ctx, struct plan_stream *stream)
{
    if (plan_choose_gap(ctx, stream)) {
        stream->naming.copies = PLAN_JSON(ctx->plan, plan_gap_member(ctx, stream));
    }
}

void plan_recall_gap(struct plan_stream *stream)
{
    if (plan_has_steps(stream, STEPS_PROMOTE | STEPS_OPEN) && stream->state != LIFE_PROMOTED) {
        stream->naming.gap.sequences =
            wide_minus(wide_signed(plan_recorded(stream, PLAN_COPIES "." PLAN_GAP_SEQ)),
                       wide_signed(plan_recorded(stream, "replicated_seq")));
    }
}
