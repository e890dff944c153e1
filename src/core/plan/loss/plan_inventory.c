/*
 * plan_inventory.c - the fate of every stream of the region that a plan leaves, and the plan's loss.
 *
 * See: include/farshore/core/health/fate.h; tests/unit/core/health/loss/test_fate.c
 */
#include <string.h>

#include "core/health/loss/fate_impl.h"
#include "core/health/loss/loss.h"
#include "core/health/stream_life.h"
#include "core/health/stream_quorum.h"
#include "core/plan/logins/plan_accounts.h"
#include "core/plan/plan_select.h"
#include "core/plan/promotion/plan_evacuate.h"
#include "core/util/store.h"
#include "farshore/base/array.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/formats/stream_limits.h"

struct fate_options plan_fate_options(const struct plan_ctx *ctx, const char *stream)
{
    /* A bucket that --streams names is promoted even if it does not keep its name. */
    bool is_named_bucket = ctx->request->stream_count > 0 && stream_is_bucket(stream);
    return (struct fate_options){
        .from = ctx->plan->from,
        .to = ctx->plan->to,
        .keeps_names = ctx->plan->keeps_names || is_named_bucket,
        .promotes_orphans = ctx->request->stream_count > 0 &&
                            life_next(ctx->plan->strategy, ctx->plan->verb, LIFE_ORPHANED) != NULL,
        .skips_move_copies = verb_has(ctx->plan->verb, VERB_MOVES_LIVE | VERB_AFTER_FAILOVER),
        .mirrors = ctx->request->mirrors,
        .mirror_count = ctx->request->mirror_count,
        .empties = ctx->request->empties,
        .empty_count = ctx->request->empty_count,
        .creates_empty = ctx->plan->keeps_names && verb_has(ctx->plan->verb, VERB_FAILS_OVER)};
}

bool plan_fate_of(const struct plan_ctx *ctx, const struct stream_row *row, struct stream_fate *out)
{
    struct fate_options options = plan_fate_options(ctx, row->stream);
    options.creates_empty = options.creates_empty && !plan_origin_works(ctx, row);
    return stream_fate(ctx->model, (size_t)(row - ctx->model->streams), &options, out);
}

/*
 * Refine a fate with what only the plan knows: the config of an unseen origin, from the meta leader
 * or a file, and whether a sealed stream can keep its name. If it cannot, it would lose its seal,
 * so it is left out.
 */
static void apply_plan_config(const struct plan_ctx *ctx, const struct plan_stream *stream,
                              struct stream_fate *fate)
{
    struct stream_traits traits = {0};
    if (stream != NULL && stream->naming.emptied == EMPTY_BY_RECORD) {
        fate_set_empty(fate, EMPTY_BY_RECORD);
    }
    if (stream == NULL || fate->action != FATE_PROMOTE) {
        return;
    }
    if (plan_promotes_orphan(stream) || stream->naming.is_drained) {
        fate->loss = stream->loss;
    }
    const char *config = plan_raws_of(ctx, stream).now;
    struct json_span source = stream_config_of_text(config).mirror.name;
    bool is_recreated =
        strategy_erases_origins(ctx->plan->strategy) && stream->naming.obstacle == NULL;
    stream_traits_read(config, &traits);
    /* After its region's death, only its config shows that an origin is itself a mirror. */
    if (verb_has(ctx->plan->verb, VERB_NEEDS_DEATH) && source.length > 0 &&
        !json_is_text(source, "", stream->mirror)) {
        fate_leave_out(fate, FATE_CHAINED);
    } else if (traits.is_sealed && !is_recreated) {
        fate_leave_out(fate, FATE_SEALED);
    } else if (traits.is_aggregate && !is_recreated) {
        fate_leave_out(fate, FATE_AGGREGATE);
    }
}

const char *plan_why_left_out(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    static const enum fate_reason reasons[] = {FATE_ORIGIN_DELETED, FATE_SEALED,   FATE_AGGREGATE,
                                               FATE_CHAINED,        FATE_EXTERNAL, FATE_NO_QUORUM,
                                               FATE_MIRROR_SEALED};
    enum plan_verb verb = ctx->request->verb;
    uint32_t origin = plan_origin_row(ctx->model, stream);
    struct stream_fate fate;
    if (!verb_has(verb, VERB_NEEDS_DEATH | VERB_RECREATES_CONSUMERS | VERB_MOVES_LIVE) ||
        verb_has(verb, VERB_AFTER_FAILOVER) || stream->is_promoted || origin == ROW_NONE ||
        !plan_fate_of(ctx, &ctx->model->streams[origin], &fate)) {
        return NULL;
    }
    apply_plan_config(ctx, stream, &fate);
    for (size_t i = 0; i < ARRAY_COUNT(reasons); i++) {
        char text[FATE_TEXT_BYTES];
        if (fate_has(&fate, reasons[i])) {
            fate_explain(&fate, reasons[i], text);
            return plan_keep(ctx->plan, text);
        }
    }
    return NULL;
}

/* Explain why a --mirror argument matches none of the plan's mirrors. */
static const char *why_not_chosen(const struct plan_ctx *ctx, const char *ref)
{
    const char *why = "no stream has that name; `farshore status` lists the mirrors";
    for (uint32_t i = 0; i < ctx->model->stream_count; i++) {
        const struct stream_row *row = &ctx->model->streams[i];
        if (row->account == NULL || !fate_is_named(ctx->model, ref, row)) {
            continue;
        }
        if (row->mirror != ROW_NONE && row->region == ctx->to) {
            return "name only mirrors of the plan's streams, and at most one for each origin";
        }
        why = JOIN(ctx->plan, "that stream is not a mirror in ", ctx->plan->to);
    }
    return why;
}

/* Why the mirror that a --mirror argument names is not promoted, or NULL if it is. */
static const char *why_not_promoted(const struct plan_ctx *ctx, const char *ref)
{
    const struct plan_stream *found = NULL;
    for (uint32_t k = 0; k < ctx->plan->stream_count; k++) {
        const struct plan_stream *stream = &ctx->plan->streams[k];
        uint32_t row = plan_mirror_row(ctx->model, stream);
        if (row == ROW_NONE || !fate_is_named(ctx->model, ref, &ctx->model->streams[row])) {
            continue;
        }
        if (found != NULL) {
            return "several accounts have a mirror of that name; write ACCOUNT/NAME";
        }
        found = stream;
    }
    return found == NULL ? why_not_chosen(ctx, ref) : found->is_left_out ? found->lack : NULL;
}

void plan_check_mirrors(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    for (size_t i = 0; i < ctx->request->mirror_count && plan->lack == NULL; i++) {
        const char *ref = ctx->request->mirrors[i];
        const char *why = why_not_promoted(ctx, ref);
        if (why != NULL) {
            plan->lack = JOIN(plan, "--mirror ", plan_keep_clean(plan, ref), ": ", why);
        }
    }
}

static void add_fate(struct plan_ctx *ctx, const struct stream_fate *fate)
{
    struct plan *plan = ctx->plan;
    struct stream_fate *copy = table_add(plan->alloc, (void **)&plan->fates, &plan->fate_count,
                                         &plan->capacities[3], sizeof(*plan->fates));
    if (copy == NULL) {
        plan->has_failed = true;
        return;
    }
    *copy = *fate;
    const char **texts[] = {&copy->account,      &copy->stream,  &copy->region,
                            &copy->mirror,       &copy->sources, &copy->runner_up,
                            &copy->other_mirror, &copy->sourcer, &copy->other_region,
                            &copy->stopped_on};
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        *texts[i] = *texts[i] != NULL ? plan_keep(plan, *texts[i]) : NULL;
    }
    copy->to = plan->to;
    if ((fate->action == FATE_PROMOTE || fate->action == FATE_EMPTY) &&
        plan_is_excepted(ctx, fate->account, fate->stream)) {
        copy->reasons = 0; /* they describe a move that does not take place */
        fate_leave_out(copy, FATE_EXCEPTED);
    }
}

bool plan_fate_of_listed(const struct plan_ctx *ctx, const struct plan_origin *row,
                         struct stream_fate *out)
{
    enum stream_role role = stream_role_of(ctx->plan->strategy, json_span_text(row->raw));
    bool is_copy_or_fenced = role == STREAM_IS_MIRROR || role == STREAM_IS_FENCED;
    if (!row->is_assigned || is_copy_or_fenced || coverage_is_own(row->stream) ||
        model_find_stream_in(ctx->model, ctx->from, row->account, row->stream) != ROW_NONE) {
        return false;
    }
    const struct fate_options options = plan_fate_options(ctx, row->stream);
    fate_of_unseen(ctx->model, row->account, row->stream, out);
    fate_apply_emptying(ctx->model, NULL, row->raw, &options, out);
    return true;
}

/* Add fates for the unmirrored streams that only the meta leader has listed. */
static void add_listed(struct plan_ctx *ctx)
{
    for (size_t i = 0; i < ctx->facts->origin_count; i++) {
        const struct plan_origin *row = &ctx->facts->origins[i];
        const struct plan_stream *stream = plan_find_stream(ctx->plan, row->account, row->stream);
        struct stream_fate fate;
        if (plan_fate_of_listed(ctx, row, &fate) &&
            (stream == NULL || (fate.action == FATE_EMPTY && !plan_continues(stream)))) {
            add_fate(ctx, &fate);
        }
    }
}

static bool is_before(const void *rows, uint32_t a, uint32_t b)
{
    const struct stream_fate *fates = rows;
    return plan_compare_names(fates[a].account, fates[a].stream, fates[b].account,
                              fates[b].stream) < 0;
}

const struct plan_stream *plan_find_sorted(const struct plan *plan, uint32_t count,
                                           const struct stream_row *row)
{
    for (uint32_t low = 0, high = count; low < high;) {
        uint32_t middle = low + (high - low) / 2;
        const struct plan_stream *stream = &plan->streams[middle];
        int order = plan_compare_names(stream->account, stream->origin, row->account, row->stream);
        if (order == 0) {
            return stream;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return NULL;
}

/* An earlier run has ended the mirroring, so the stream only seems to have no mirror. */
static bool is_loss_settled(const struct plan_stream *stream)
{
    return plan_continues(stream) && (stream->is_promoted || stream->state == LIFE_UNOPENED);
}

static void take_fates(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    const struct model *model = ctx->model;
    bool is_all = ctx->request->stream_count == 0 && !verb_has(plan->verb, VERB_RECLAIMS);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account == NULL ||
            (stream_fails_with(model, row) != ctx->from && row->region != ROW_NONE) ||
            stream_needs_cancel(model, row)) {
            continue;
        }
        const struct plan_stream *stream = plan_find_sorted(plan, plan->stream_count, row);
        if (stream != NULL ? is_loss_settled(stream) : !is_all) {
            continue;
        }
        struct stream_fate fate;
        if (!plan_fate_of(ctx, row, &fate) || (stream == NULL && plan_take_stay(ctx, row, &fate))) {
            continue;
        }
        apply_plan_config(ctx, stream, &fate);
        if ((fate.mirror != NULL || fate.action == FATE_EMPTY) && is_all &&
            plan_is_foreign(ctx, row->account)) {
            fate_leave_out(&fate, FATE_NO_LOGIN);
        }
        add_fate(ctx, &fate);
    }
    if (is_all) {
        add_listed(ctx);
    }
    table_sort(plan->fates, plan->fate_count, sizeof(*plan->fates), is_before);
}

void plan_add_up_loss(struct plan *plan)
{
    loss_begin(&plan->loss);
    for (uint32_t i = 0; i < plan->fate_count; i++) {
        fate_add_loss(&plan->loss, &plan->fates[i]);
    }
    for (uint32_t i = 0; plan->fate_count == 0 && i < plan->stream_count; i++) {
        if (!plan->streams[i].is_promoted && !plan->streams[i].naming.is_left) {
            loss_add(&plan->loss, &plan->streams[i].loss);
        }
    }
}

void plan_take_inventory(struct plan_ctx *ctx)
{
    if (verb_has(ctx->plan->verb, VERB_NEEDS_DEATH)) {
        take_fates(ctx);
    }
    plan_add_up_loss(ctx->plan);
}
