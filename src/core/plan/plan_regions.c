/*
 * plan_regions.c - from which region to which a plan goes, where nobody says it.
 *
 * Why:   after a switchover the roles of the configuration are turned round: the streams live in the
 *        standby, and their mirrors in the primary. What is meant then is the way back.
 * How:   as everything else that is judged: model_roles(). What brings fenced origins home goes from
 *        where they are to where their heirs are. Who names one of the two regions has named the other
 *        one, too.
 * See:   plan.c; tests/unit/core/plan/test_plan_regions.c
 */
#include "core/health/judge.h"
#include "farshore/core/view_topology.h"
#include "plan_relocate.h"
#include "plan_unfinished.h"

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

/* Beside the one that was named: the other of the pair, the primary beside a third one. */
static uint32_t partner_of(struct plan_ctx *ctx, uint32_t region)
{
    uint32_t primary = region_of(ctx, ROLE_PRIMARY);
    return region == primary ? region_of(ctx, ROLE_STANDBY) : primary;
}

/* Is there a stream of `from` whose place one in `to` has taken? */
static bool has_heirs(const struct model *model, uint32_t from, uint32_t to)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        uint32_t successor = row->stream != NULL && row->region == from && row->successor != NULL
                                 ? model_find_stream(model, row->account, row->successor)
                                 : ROW_NONE;
        if (successor != ROW_NONE && model->streams[successor].region == to) {
            return true;
        }
    }
    return false;
}

/* Is there a stream of `from` that a failover left in `to`, under either name? */
static bool has_failed_over(const struct plan_ctx *ctx, uint32_t from, uint32_t to)
{
    return has_heirs(ctx->model, from, to) || plan_has_displaced(ctx, from, to);
}

static void choose(struct plan_ctx *ctx)
{
    const struct model *model = ctx->model;
    uint32_t primary = region_of(ctx, ROLE_PRIMARY);
    uint32_t standby = region_of(ctx, ROLE_STANDBY);
    struct role_pair roles = model_roles(model);
    if (verb_has(ctx->request->verb,
                 VERB_AFTER_FAILOVER | VERB_RECLAIMS)) { /* about origins whose place others took */
        bool is_turned =
            !has_failed_over(ctx, primary, standby) && has_failed_over(ctx, standby, primary);
        roles.primary = is_turned ? standby : primary;
        roles.standby = is_turned ? primary : standby;
    }
    if (ctx->request->verb == VERB_SWITCHOVER && /* an unfinished move is finished first */
        plan_has_displaced(ctx, roles.standby, roles.primary)) {
        roles = (struct role_pair){.primary = roles.standby, .standby = roles.primary};
    }
    if (verb_has(ctx->request->verb, VERB_ONLY_DNS)) { /* to where the writes are by now */
        bool is_home = writers_are_in(model, primary) && !writers_are_in(model, standby);
        roles.primary = is_home ? standby : primary;
        roles.standby = is_home ? primary : standby;
    }
    if (verb_has(ctx->request->verb,
                 VERB_ONLY_KUBERNETES)) { /* the same before and after a failover */
        roles = (struct role_pair){.primary = primary, .standby = standby};
    }
    plan_find_unfinished_way(ctx, &roles);
    ctx->from = roles.primary;
    ctx->to = roles.standby;
}

bool plan_take_regions(struct plan_ctx *ctx)
{
    const struct plan_request *request = ctx->request;
    struct plan *plan = ctx->plan;
    const char *refusal = view_topology_refusal(ctx->model);
    if (refusal != NULL && !verb_has(request->verb, VERB_ONLY_DNS | VERB_ONLY_KUBERNETES)) {
        plan->lack = refusal;
        return false;
    }
    if (request->from == NULL && request->to == NULL) {
        choose(ctx);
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
