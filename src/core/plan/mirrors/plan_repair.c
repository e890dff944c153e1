/*
 * plan_repair.c - `repair`: give mirrors their origins' limits, and erase what the origins have removed.
 *
 * Rules: what differs changes while the operator reads the plan. So the phrase confirms the most
 *        messages that the run may erase, and each step compares its streams again. A mirror that
 *        exceeds the limit is left whole: a part of an accidental purge is not repeated either.
 * See:   core/plan/plan_repair.h; src/actions/steps; tests/unit/core/plan/mirrors/test_plan_repair.c
 */
#include "farshore/core/plan/plan_repair.h"

#include <string.h>

#include "core/health/mirrors/origin_break.h"
#include "core/plan/logins/plan_accounts.h"
#include "core/plan/plan_index.h"
#include "core/plan/plan_select.h"
#include "core/plan/sourcing/plan_sources.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/overrides.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/core/views/view_account.h"

static const char *find_known_obstacle(struct plan_ctx *ctx, const struct mirror_row *mirror)
{
    const struct stream_row *row = &ctx->model->streams[mirror->stream];
    if (!stream_name_is_intact(row->stream) ||
        !stream_name_is_intact(ctx->model->streams[mirror->origin].stream)) {
        return "its name, or its origin's, contains control or invisible characters";
    }
    return plan_obstacle_of_login(ctx, row->account);
}

static void add_mirror(struct plan_ctx *ctx, const struct mirror_row *mirror)
{
    struct plan_stream *stream = plan_new_mirror(ctx, mirror);
    const struct stream_row *origin = &ctx->model->streams[mirror->origin];
    if (stream == NULL) {
        return;
    }
    stream->lack = find_known_obstacle(ctx, mirror);
    if (origin_break_of(ctx->model, mirror) == ORIGIN_THROWN_BACK) {
        stream->rollback =
            (struct copy_rollback){origin_held_seq(origin, mirror), origin->thrown_at_ns};
    }
}

/* Is the mirror's origin one that the run can read: in the same JetStream, or in the other domain? */
static bool has_origin_in_reach(const struct plan_ctx *ctx, const struct mirror_row *mirror)
{
    const char *prefix = plan_api_prefix(ctx, ctx->plan->from);
    return prefix != NULL ? text_equal(mirror->external, prefix) : mirror->external == NULL;
}

static bool is_repairable(const struct plan_ctx *ctx, const struct mirror_row *mirror)
{
    const struct stream_row *row = &ctx->model->streams[mirror->stream];
    const struct stream_row *origin = &ctx->model->streams[mirror->origin];
    bool is_in_standby = row->region == ctx->to && origin->region != ctx->to;
    if (!is_in_standby || row->gone_mono_ns != NEVER || row->account == NULL) {
        return false;
    }
    /* A queue lacks what is finished, and its limits would push waiting jobs out of a mirror. */
    if (origin->traits.drops_consumed || !has_origin_in_reach(ctx, mirror)) {
        return false;
    }
    bool is_archive =
        priority_lists(ctx->model, &ctx->request->repair.archives, row->account, row->stream);
    return !is_archive && (plan_is_asked(ctx, row) || plan_is_asked(ctx, origin));
}

static bool names_overridden(const struct model *model, const char *ref)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account != NULL &&
            stream_ref_matches(ref, row->account, view_account_key(model, row->account),
                               row->stream) &&
            overrides_are_recorded(json_span_text(row->raw_config))) {
            return true;
        }
    }
    return false;
}

static void take_mirrors(struct plan_ctx *ctx)
{
    const struct model *model = ctx->model;
    struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < model->shown_count; i++) {
        const struct mirror_row *mirror = &model->mirrors[model->shown[i]];
        if (is_repairable(ctx, mirror)) {
            add_mirror(ctx, mirror);
        }
    }
    plan_name_mirrors(plan);
    for (size_t i = 0; i < ctx->request->stream_count && plan->lack == NULL; i++) {
        if (!plan_resolve(plan, ctx->request->streams[i]) &&
            !names_overridden(model, ctx->request->streams[i])) {
            plan->lack = JOIN(plan, "no mirror in ", plan->to, " is named or mirrors ",
                              plan_keep_clean(plan, ctx->request->streams[i]),
                              ", apart from mirrors of queues and those under copies.archives");
        }
    }
    if (plan->stream_count == 0 && plan->lack == NULL) {
        plan->lack = plan_lack_of_news(ctx);
    }
}

static const struct plan_copy *find_copy(const struct plan_copies *copies,
                                         const struct plan_stream *stream)
{
    size_t low = 0, high = copies->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct plan_copy *row = &copies->rows[middle];
        int order = plan_compare_names(row->account, row->mirror, stream->account, stream->mirror);
        if (order == 0) {
            return row;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return NULL;
}

/* A message that both copies have counts once. */
static int64_t count_erased(const struct plan_copy *copy)
{
    return (int64_t)(copy->excess > copy->tail_excess ? copy->excess : copy->tail_excess);
}

/* The replicas that a tail mirror with too few is to get; otherwise 0. */
static int64_t count_tail_replicas(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                   const struct plan_copy *copy)
{
    if (copy->tail == NULL || stream->lack != NULL) {
        return 0;
    }
    const struct stream_row *origin = plan_row_named(ctx->model, stream->account, stream->origin);
    const struct stream_row *tail = plan_row_named(ctx->model, stream->account, copy->tail);
    int64_t wanted =
        tail_mirror_replicas(json_span_text(origin != NULL ? origin->raw_config : NULL));
    return tail != NULL && tail->sole_server != NULL && wanted > 1 ? wanted : 0;
}

static const char *describe(struct plan *plan, const struct plan_copy *copy, bool erases,
                            int64_t tail_replicas)
{
    struct ready_number count, all;
    struct strbuf text;
    strbuf_init(&text, plan->alloc);
    if (erases && copy->excess > 0) {
        STRBUF_PUT(&text, "erase ", ready_print(&count, (int64_t)copy->excess), " of its ",
                   ready_print(&all, (int64_t)copy->messages), " messages");
    }
    if (erases && copy->tail_excess > 0) {
        STRBUF_PUT(&text, text.length > 0 ? "; " : "", "erase ",
                   ready_print(&count, (int64_t)copy->tail_excess), " from ", copy->tail);
    }
    if (copy->differences != NULL) {
        STRBUF_PUT(&text, text.length > 0 ? "; " : "", "correct ", copy->differences);
    }
    if (tail_replicas > 0) {
        STRBUF_PUT(&text, text.length > 0 ? "; " : "", "give ", copy->tail, " ",
                   ready_print(&count, tail_replicas), " replicas");
    }
    return plan_keep_end(plan, &text);
}

/* Erase from a mirror and a tail mirror, and then update the mirror. */
DEFINE_STEP_KIND(repair, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_ERASES_COPY);

static void add_step(struct plan_ctx *ctx, struct plan_stream *stream, const struct plan_copy *copy)
{
    struct plan *plan = ctx->plan;
    bool erases = stream->lack == NULL;
    int64_t tail_replicas = count_tail_replicas(ctx, stream, copy);
    stream->note = describe(plan, copy, erases, tail_replicas);
    const char *label = plan_label(plan, stream->mirror, stream->mirror_region);
    struct plan_step *step = STEP_IN(ctx, plan->to, DO_REPAIR, JOIN(plan, "repair.", stream->name),
                                     label, ": ", stream->note);
    step->account = stream->account;
    step->stream = stream->mirror;
    step_expects_origin(step, stream);
    if (copy->settings != NULL) {
        step_sends(plan, step, JS_STREAM_UPDATE, stream->mirror, plan_keep(plan, copy->settings));
    }
    step_add_text(plan, step, PLAN_TAIL, copy->tail);
    if (stream->rollback.seq > 0) {
        step_add_number(plan, step, PLAN_ROLLBACK_SEQ, stream->rollback.seq);
        step_add_number(plan, step, PLAN_ROLLBACK_AT, (uint64_t)stream->rollback.at_ns);
    }
    if (tail_replicas > 0) {
        step_add_number(plan, step, TAIL_MIRROR_REPLICAS, (uint64_t)tail_replicas);
    }
    if (erases && (count_erased(copy) > 0 || copy->keeps_more)) {
        step_add_number(plan, step, PLAN_ERASES_MOST, (uint64_t)count_erased(copy));
        plan->repair.erased += count_erased(copy);
    }
}

static void plan_mirror(struct plan_ctx *ctx, struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const struct repair_request *request = &ctx->request->repair;
    const struct plan_copy *copy = find_copy(&ctx->facts->copies, stream);
    struct ready_number count;
    if (stream->lack != NULL || copy == NULL) {
        stream->lack = stream->lack != NULL ? stream->lack : "it was not compared with its origin";
        return;
    }
    if (copy->obstacle != NULL) {
        stream->lack = plan_keep(plan, copy->obstacle);
    } else if (request->has_limit && count_erased(copy) > request->limit - plan->repair.erased) {
        stream->lack = JOIN(plan, "erasing its ", ready_print(&count, count_erased(copy)),
                            " removed messages would exceed --max-erase. On busy streams the "
                            "count keeps growing, so plan again with a higher --max-erase");
    }
    bool only_raises = copy->is_trusted && copy->settings != NULL && !copy->keeps_more;
    bool differs = copy->settings != NULL || count_erased(copy) > 0 ||
                   count_tail_replicas(ctx, stream, copy) > 0;
    if (stream->lack == NULL ? differs : only_raises) {
        add_step(ctx, stream, copy);
    }
}

/* Share what the limit leaves among the steps that erase, because their origins may remove more. */
static void share_limit(struct plan *plan)
{
    int64_t steps = 0;
    for (uint32_t i = 0; i < plan->step_count; i++) {
        steps += plan_step_value(&plan->steps[i], PLAN_ERASES_MOST) != NULL ? 1 : 0;
    }
    for (uint32_t i = 0; i < plan->step_count && steps > 0; i++) {
        struct plan_step *step = &plan->steps[i];
        const char *planned = plan_step_value(step, PLAN_ERASES_MOST);
        if (planned != NULL) {
            uint64_t share = (uint64_t)((plan->repair.limit - plan->repair.erased) / steps);
            step_replace_value(step, PLAN_ERASES_MOST,
                               plan_print(plan, json_u64(json_span_text(planned), "") + share));
        }
    }
}

static void add_repairs(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    const struct repair_request *request = &ctx->request->repair;
    const struct plan_stream *left_out = NULL;
    uint32_t before = plan->step_count;
    if (!ctx->facts->copies.is_asked && plan->stream_count > 0) {
        plan->lack =
            "the mirrors cannot be compared with their origins without an operator.app login";
        plan_add_reverts(ctx); /* plan_fetch() queries the streams of the draft's steps */
        return;
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        plan_mirror(ctx, &plan->streams[i]);
        left_out = left_out == NULL && plan->streams[i].lack != NULL ? &plan->streams[i] : left_out;
    }
    plan->repair.limit = request->has_limit ? request->limit : plan->repair.erased;
    share_limit(plan);
    plan_add_reverts(ctx);
    if (plan->step_count == before) {
        plan->lack = left_out != NULL
                         ? JOIN(plan, left_out->name, " cannot be repaired: ", left_out->lack)
                         : JOIN(plan, PLAN_NOTHING_TO_REPAIR ": no mirror in ", plan->to,
                                " differs from its origin");
    }
}

const struct verb verb_repair = {
    .traits = VERB_REPAIRS | VERB_LISTS_MIRRORS,
    .select = take_mirrors,
    .add_steps = add_repairs,
    .help = "apply the origins' purges, deletes and limits to their mirrors",
    .button = "Repair",
    .undo = "erased messages cannot be restored",
};
