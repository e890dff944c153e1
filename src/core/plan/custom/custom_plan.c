/*
 * custom_plan.c - add the user-configured (custom) steps to a plan.
 *
 * Rules: like DNS changes, they are omitted when only some streams move. The plan records why.
 * See:   include/farshore/core/plan/plan_custom.h; tests/unit/core/plan/custom/test_custom_plan.c
 */
#include <string.h>

#include "core/plan/plan_impl.h"
#include "farshore/core/plan/custom_placeholders.h"
#include "farshore/core/views/view_run.h"

#define DEFINE_CUSTOM_KIND(id, undo, prefix)                                                       \
    DEFINE_STEP_KIND(id, STEP_SENDS, STEP_KEEPS_META, undo, .traits = STEP_CUSTOM,                 \
                     .non_stream_prefix = (prefix))

DEFINE_CUSTOM_KIND(command, STEP_IRREVERSIBLE, CUSTOM_STEP_PREFIX);
DEFINE_CUSTOM_KIND(http, STEP_IRREVERSIBLE, CUSTOM_STEP_PREFIX);
DEFINE_CUSTOM_KIND(approval, STEP_REVERSIBLE, APPROVAL_STEP_PREFIX);

static const char *const phase_words[] = {"before-dns", "before-fence", "after-dns"};
const struct name_table names_custom_phase = {phase_words, 3};

bool custom_step_is_in(const struct plan_step *step, enum custom_phase phase)
{
    const char *json =
        step_kind_has(step->kind, STEP_CUSTOM) ? plan_step_value(step, CUSTOM_STEP_PHASE) : NULL;
    size_t length = strlen(phase_words[phase]);
    return json != NULL && strlen(json) == length + 2 &&
           memcmp(json + 1, phase_words[phase], length) == 0;
}

const char *custom_step_name(const struct plan_step *step)
{
    const char *dot = strchr(step->id, '.');
    return dot != NULL ? dot + 1 : step->id;
}

static bool has_moved(const struct plan *plan)
{
    for (uint32_t i = 0; verb_has(plan->verb, VERB_FAILS_OVER) && i < plan->stream_count; i++) {
        if (plan->streams[i].is_promoted) {
            return true;
        }
    }
    return false;
}

void plan_take_custom(struct plan_ctx *ctx)
{
    const struct plan_request *request = ctx->request;
    const struct custom_steps *steps = &request->custom;
    struct plan *plan = ctx->plan;
    plan->custom = (struct custom_plan){.configured = steps->count,
                                        .is_checked = steps->problems != NULL,
                                        .is_without = request->is_without_steps,
                                        .has_moved = has_moved(plan)};
    if (request->is_without_steps || request->stream_count > 0) {
        plan->custom.left_out =
            request->is_without_steps ? "--without-steps was given" : "only some streams move";
        return;
    }
    for (size_t i = steps->count; steps->problems != NULL && i-- > 0;) {
        if (steps->problems[i] != NULL) {
            plan->custom.problem = JOIN(plan, steps->rows[i].name, ": ", steps->problems[i]);
        }
    }
}

/* Fill in a display text's placeholders, except {run}: the run's id is not known yet. */
static const char *keep_filled(struct plan *plan, const struct custom_step *row, const char *text)
{
    const char *verb = name_of(&names_plan_verb, plan->verb), *from = plan->from, *to = plan->to;
    struct strbuf filled;
    run_switch_route(verb, &from, &to);
    strbuf_init(&filled, plan->alloc);
    placeholders_fill(text, (const char *const[]){NULL, verb, from, to, row->name}, &filled);
    return plan_keep_end(plan, &filled);
}

void plan_add_custom(struct plan_ctx *ctx, enum custom_phase phase)
{
    struct plan *plan = ctx->plan;
    const struct custom_steps *steps = &ctx->request->custom;
    for (size_t i = 0; plan->custom.left_out == NULL && i < steps->count; i++) {
        const struct custom_step *row = &steps->rows[i];
        if (row->phase != phase) {
            continue;
        }
        const char *id = JOIN(plan, step_kind_of(row->kind)->non_stream_prefix, row->name);
        struct plan_step *step = STEP_IN(ctx, plan_dns_points_to(plan), row->kind, id,
                                         keep_filled(plan, row, row->title));
        step->subject = row->kind == DO_APPROVAL ? "$KV.FARSHORE_LOCK.approval" : NULL;
        step->body = plan_keep(plan, row->body);
        step->request = keep_filled(plan, row, row->request);
        step->undo = row->undo != NULL ? keep_filled(plan, row, row->undo) : NULL;
        step_add_text(plan, step, CUSTOM_STEP_PHASE, phase_words[phase]);
    }
}
