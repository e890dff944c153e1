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
#include "plan_impl.h"

static uint32_t find_region(struct planning *planning, const char *name)
{
    uint32_t region = model_find_region(planning->model, name);
    if (region == ROW_NONE && planning->plan->lack == NULL) {
        planning->plan->lack = JOIN(planning->plan, "no region is called ", name);
    }
    return region;
}

static uint32_t region_of(struct planning *planning, enum region_role role)
{
    uint32_t region = model_region_of_role(planning->model, role);
    if (region == ROW_NONE && planning->plan->lack == NULL) {
        planning->plan->lack = JOIN(planning->plan, "the configuration names no ",
                                    name_of(&names_region_role, role), ": say --from and --to");
    }
    return region;
}

/* Beside the one that was named: the other of the pair, the primary beside a third one. */
static uint32_t partner_of(struct planning *planning, uint32_t region)
{
    uint32_t primary = region_of(planning, ROLE_PRIMARY);
    return region == primary ? region_of(planning, ROLE_STANDBY) : primary;
}

/* Is there a stream of `from` whose place one in `to` has taken? */
static bool has_heirs(const struct model *model, uint32_t from, uint32_t to)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        uint32_t heir = row->stream != NULL && row->region == from && row->heir != NULL
                            ? model_find_stream(model, row->account, row->heir)
                            : ROW_NONE;
        if (heir != ROW_NONE && model->streams[heir].region == to) {
            return true;
        }
    }
    return false;
}

static void choose(struct planning *planning)
{
    const struct model *model = planning->model;
    uint32_t primary = region_of(planning, ROLE_PRIMARY);
    uint32_t standby = region_of(planning, ROLE_STANDBY);
    struct role_pair roles = model_roles(model);
    if (plan_is_homing(planning->request->verb)) { /* about origins whose place others took */
        bool is_turned = !has_heirs(model, primary, standby) && has_heirs(model, standby, primary);
        roles.primary = is_turned ? standby : primary;
        roles.standby = is_turned ? primary : standby;
    }
    if (planning->request->verb == VERB_FLIP) { /* to where the writes are by now */
        bool is_home = writers_are_in(model, primary) && !writers_are_in(model, standby);
        roles.primary = is_home ? standby : primary;
        roles.standby = is_home ? primary : standby;
    }
    planning->from = roles.primary;
    planning->to = roles.standby;
}

bool plan_take_regions(struct planning *planning)
{
    const struct plan_request *request = planning->request;
    struct plan *plan = planning->plan;
    if (request->from == NULL && request->to == NULL) {
        choose(planning);
    } else if (request->from == NULL) {
        planning->to = find_region(planning, request->to);
        planning->from = partner_of(planning, planning->to);
    } else if (request->to == NULL) {
        planning->from = find_region(planning, request->from);
        planning->to = partner_of(planning, planning->from);
    } else {
        planning->from = find_region(planning, request->from);
        planning->to = find_region(planning, request->to);
    }
    if (plan->lack != NULL) {
        return false;
    }
    plan->from = plan_keep(plan, planning->model->regions[planning->from].name);
    plan->to = plan_keep(plan, planning->model->regions[planning->to].name);
    if (planning->from == planning->to) {
        plan->lack = JOIN(plan, "--from and --to are the same region");
    }
    bool is_alone = request->verb == VERB_UNFENCE && !judge_answers(planning->model, planning->to);
    planning->way = is_alone ? plan->from : plan->to;
    return plan->lack == NULL;
}
