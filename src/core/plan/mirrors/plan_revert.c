/*
 * plan_revert.c - the steps of `repair` and `failback` that revert a run's overrides in streams' configs.
 *
 * Rules: these streams do not become streams of the plan, so they do not change its confirmation phrase.
 * See:   core/formats/overrides.h; src/actions/steps/mirrors/step_revert.c; tests/unit/core/plan/sourcing/test_plan_sources.c
 */
#include "core/plan/plan_select.h"
#include "core/plan/sourcing/plan_sources.h"
#include "core/util/store.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/overrides.h"
#include "farshore/core/plan/plan_source_values.h"

/* STREAM.UPDATE of the stream `expect`. */
DEFINE_STEP_KIND(revert, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE, .traits = 0);

/* True if the stream has overrides, or if an earlier step of the plan may give it one. */
static bool may_have_overrides(const struct plan *plan, const struct stream_row *row)
{
    for (uint32_t i = 0; row->sources != NULL && i < plan->step_count; i++) {
        const struct plan_step *step = &plan->steps[i];
        if (step->kind == DO_ADVANCE && text_equal(step->stream, row->stream) &&
            text_equal(step->account, row->account)) {
            return true;
        }
    }
    return overrides_are_recorded(json_span_text(row->raw_config));
}

/* What the step will revert, or NULL if nothing. Without the leader's report, the step finds that out. */
static const char *find_obsolete(const struct plan_copies *facts, const struct stream_row *row)
{
    for (size_t i = 0; i < facts->overridden_count; i++) {
        const struct plan_overridden *found = &facts->overridden[i];
        if (text_equal(found->account, row->account) && text_equal(found->stream, row->stream)) {
            return found->obsolete;
        }
    }
    return "the overrides that have done their job";
}

static void add_revert(struct plan_ctx *ctx, const struct stream_row *row, const char *obsolete)
{
    struct plan *plan = ctx->plan;
    const char *name = plan_keep(plan, row->stream);
    const struct plan_stream *pair = plan_find_stream(plan, row->account, name);
    bool is_repair = verb_has(plan->verb, VERB_REPAIRS);
    const char *label =
        pair != NULL && !is_repair ? pair->name : JOIN(plan, row->account, "/", name);
    struct plan_step *step =
        STEP_IN(ctx, plan_keep(plan, ctx->model->regions[row->region].name), DO_REVERT,
                JOIN(plan, "revert.", label), name, ": revert ", obsolete);
    step_sends(plan, step, JS_STREAM_UPDATE, name, NULL);
    step->account = plan_keep(plan, row->account);
    step->expect = name;
    step->undo = "not needed: the stream has its owner's values again";
    step_add_flag(plan, step, PLAN_MAY_FAIL, !is_repair);
    if (pair != NULL && is_repair) {
        step->stream = pair->mirror; /* follow its repair, which refuses limits that have changed */
    }
}

static bool is_step_before(const void *rows, uint32_t left, uint32_t right)
{
    const struct plan_step *steps = rows, *a = &steps[left], *b = &steps[right];
    return plan_compare_names(a->account, a->expect, b->account, b->expect) < 0;
}

void plan_add_reverts(struct plan_ctx *ctx)
{
    const struct model *model = ctx->model;
    struct plan *plan = ctx->plan;
    uint32_t first = plan->step_count;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->gone_mono_ns != NEVER || row->account == NULL || !may_have_overrides(plan, row) ||
            !plan_is_asked(ctx, row) || !plan_can_update(model, ctx->facts, row)) {
            continue;
        }
        const char *obsolete = find_obsolete(&ctx->facts->copies, row);
        if (obsolete != NULL) {
            add_revert(ctx, row, obsolete);
        }
    }
    if (plan->step_count >
        first) { /* the order of the model's rows must not change the plan's hash */
        table_sort(plan->steps + first, plan->step_count - first, sizeof(*plan->steps),
                   is_step_before);
    }
}
