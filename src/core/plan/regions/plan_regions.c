/*
 * plan_regions.c - choose a plan's `from` and `to` regions when the operator omits them.
 *
 * Why:   after a switchover the configured roles are reversed: the streams are in the standby, and
 *        their mirrors in the primary. The default direction must follow the streams.
 * How:   the current roles come from model_roles(). Verbs that follow a failover go from the fenced
 *        origins to their promoted streams. Naming one region of the pair implies the other.
 * See:   plan.c; tests/unit/core/plan/test_plan_regions.c
 */
#include <string.h>

#include "core/health/judge.h"
#include "core/health/stream_life.h"
#include "core/health/stream_quorum.h"
#include "core/model/wiring.h"
#include "core/plan/moves/plan_relocate.h"
#include "core/plan/moves/plan_unfinished.h"
#include "core/util/versions.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_moved.h"
#include "farshore/core/views/view_flip.h"
#include "farshore/core/views/view_topology.h"

static uint32_t find_region(struct plan_ctx *ctx, const char *name)
{
    uint32_t region = model_find_region(ctx->model, name);
    if (region == ROW_NONE && ctx->plan->lack == NULL) {
        ctx->plan->lack = JOIN(ctx->plan, "there is no region named ", name);
    }
    return region;
}

static uint32_t region_of(struct plan_ctx *ctx, enum region_role role)
{
    uint32_t region = model_region_of_role(ctx->model, role);
    if (region == ROW_NONE && ctx->plan->lack == NULL) {
        ctx->plan->lack = JOIN(ctx->plan, "the configuration names no ",
                               name_of(&names_region_role, role), ": give --from and --to");
    }
    return region;
}

/* The counterpart of a named region: the standby for the primary, and the primary for any other
 * region. */
static uint32_t partner_of(struct plan_ctx *ctx, uint32_t region)
{
    uint32_t primary = region_of(ctx, ROLE_PRIMARY);
    return region == primary ? region_of(ctx, ROLE_STANDBY) : primary;
}

/* True if a stream of `from` has a successor in `to`, also by accident, or has its own name there. */
static bool has_gone_to(const struct plan_ctx *ctx, uint32_t from, uint32_t to)
{
    const struct model *model = ctx->model;
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        uint32_t successor = model->streams[i].region == from
                                 ? model_find_successor(model, &model->streams[i])
                                 : ROW_NONE;
        if (successor != ROW_NONE && model->streams[successor].region == to) {
            return true;
        }
    }
    return plan_has_displaced(ctx, from, to);
}

/* True if the silent region has a mirrored origin, or one was moving there. */
static bool has_origins_in(const struct model *model, uint32_t silent)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->first_mirror != ROW_NONE && stream_last_role(model, row) == STREAM_IS_WRITER &&
            row->successor == NULL && !coverage_is_own(row->stream) &&
            (stream_fails_with(model, row) == silent || stream_sent_to(model, row) == silent)) {
            return true;
        }
    }
    return false;
}

static struct role_pair turned_if(bool is_turned, struct role_pair roles)
{
    return is_turned ? (struct role_pair){.primary = roles.standby, .standby = roles.primary}
                     : roles;
}

/* Halfway through a switchover the standby has origins too, so its death needs a failover. */
static bool has_standby_died(const struct model *model, struct role_pair roles)
{
    if (roles.primary == ROW_NONE || roles.standby == ROW_NONE) {
        return false;
    }
    return judge_answers(model, roles.primary) && !judge_answers(model, roles.standby) &&
           has_origins_in(model, roles.standby);
}

/* A flip leaves a failing endpoint if that helps. Otherwise it goes to the streams that accept writes. */
static bool flips_to_primary(const struct model *model, struct role_pair roles)
{
    struct flip_view flip;
    view_flip(model, &flip);
    return flip.helps == TRI_YES
               ? model_find_region(model, flip.to) == roles.primary
               : writers_are_in(model, roles.primary) && !writers_are_in(model, roles.standby);
}

/* The verb goes from the result's `primary` to its `standby`. */
static struct role_pair default_direction(const struct plan_ctx *ctx, struct role_pair configured)
{
    const struct model *model = ctx->model;
    enum plan_verb verb = ctx->request->verb;
    uint32_t primary = configured.primary, standby = configured.standby;
    if (verb_has(verb, VERB_ONLY_KUBERNETES)) {
        return configured;
    }
    if (verb_has(verb, VERB_ONLY_DNS)) {
        return turned_if(flips_to_primary(model, configured), configured);
    }
    /* These verbs start from the replaced origins. */
    if (verb_has(verb, VERB_AFTER_FAILOVER | VERB_RECLAIMS | VERB_RETIRES)) {
        bool has_standby_failed =
            !has_gone_to(ctx, primary, standby) && has_gone_to(ctx, standby, primary);
        return turned_if(has_standby_failed, configured);
    }
    if (verb_has(verb, VERB_ONLY_RESCUES) && primary != ROW_NONE && standby != ROW_NONE &&
        view_has_failed_over(model, primary) != view_has_failed_over(model, standby)) {
        return turned_if(view_has_failed_over(model, standby), configured);
    }
    const struct role_pair roles = model_roles(model);
    if (verb == VERB_SWITCHOVER) { /* an unfinished move is finished first */
        return turned_if(plan_has_displaced(ctx, roles.standby, roles.primary), roles);
    }
    return turned_if(verb_has(verb, VERB_NEEDS_DEATH) && has_standby_died(model, roles), roles);
}

static void choose_default_regions(struct plan_ctx *ctx)
{
    uint32_t primary = region_of(ctx, ROLE_PRIMARY);
    uint32_t standby = region_of(ctx, ROLE_STANDBY);
    struct role_pair roles =
        default_direction(ctx, (struct role_pair){.primary = primary, .standby = standby});
    plan_find_unfinished_direction(ctx, &roles);
    ctx->from = roles.primary;
    ctx->to = roles.standby;
}

bool plan_from_responds(const struct plan_ctx *ctx)
{
    return !ctx->plan->assumes_death && judge_answers(ctx->model, ctx->from);
}

const char *plan_next_primary(const struct plan *plan)
{
    return verb_has(plan->verb, VERB_RETURNS_HOME) ? plan->from : plan->to;
}

const char *plan_next_standby(const struct plan *plan)
{
    return verb_has(plan->verb, VERB_RETURNS_HOME) ? plan->to : plan->from;
}

bool plan_servers_have(const struct plan_ctx *ctx, int minor)
{
    return versions_all_from(ctx->model, ROW_NONE, 2, minor, 0) == TRI_YES;
}

bool plan_survivors_have(const struct plan_ctx *ctx, int minor)
{
    return versions_all_from(ctx->model, ctx->from, 2, minor, 0) == TRI_YES;
}

static const char *find_refusal(const struct plan *plan)
{
    const struct planner *planner = plan->strategy->planner;
    bool is_other_recipe = plan->recipe != RECIPE_BY_VERSION && plan->recipe != planner->recipe;
    return is_other_recipe && planner->recipe_refusal != NULL
               ? planner->recipe_refusal
               : plan->strategy->refusals[plan->verb];
}

bool plan_take_regions(struct plan_ctx *ctx)
{
    const struct plan_request *request = ctx->request;
    struct plan *plan = ctx->plan;
    const char *refusal = view_topology_refusal(ctx->model);
    refusal = refusal == NULL ? find_refusal(plan) : refusal;
    if (refusal != NULL && !verb_has(request->verb, VERB_ONLY_DNS | VERB_ONLY_KUBERNETES)) {
        plan->lack = refusal;
        return false;
    }
    if (request->from == NULL && request->to == NULL) {
        choose_default_regions(ctx);
    } else if (request->from == NULL) {
        ctx->to = find_region(ctx, request->to);
        ctx->from = partner_of(ctx, ctx->to);
    } else if (request->to == NULL) {
        ctx->from = find_region(ctx, request->from);
        ctx->to = partner_of(ctx, ctx->from);
    } else {
        ctx->from = find_region(ctx, request->from);
        ctx->to = find_region(ctx, request->to);
    }
    if (plan->lack != NULL) {
        return false;
    }
    plan->from = plan_keep(plan, ctx->model->regions[ctx->from].name);
    plan->to = plan_keep(plan, ctx->model->regions[ctx->to].name);
    if (ctx->from == ctx->to) {
        plan->lack = JOIN(plan, "--from and --to are the same region");
    }
    bool is_alone =
        verb_has(request->verb, VERB_ONLY_UNFENCES) && !judge_answers(ctx->model, ctx->to);
    ctx->way = is_alone ? plan->from : plan->to;
    return plan->lack == NULL;
}
