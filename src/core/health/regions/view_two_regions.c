/*
 * view_two_regions.c - see view_two_regions.h.
 *
 * Why:   only a plan knows whether a server can be removed, and a plan is too slow for each frame.
 *        So `check` passes its own plan's result, and all other callers use the preview's.
 * See:   core/advice/preview.c; tests/unit/core/health/regions/test_two_regions.c
 */
#include "farshore/core/health/view_two_regions.h"

#include "core/health/judge.h"
#include "core/model/wiring.h"

const char *two_regions_reason(const struct model *model)
{
    return model->accept_two_regions;
}

bool two_regions_are_acceptable(const struct model *model, bool removes_server)
{
    const struct meta_state *meta = &model->meta;
    const struct role_pair roles = model_roles(model);
    if (model->region_count != 2 || roles.primary == ROW_NONE || roles.standby == ROW_NONE ||
        wiring_is_stretched(model) || wiring_has_several_jetstreams(model)) {
        return false;
    }
    if (meta->has_quorum != TRI_YES || meta->alive != meta->size ||
        server_find_removed(model) != ROW_NONE) {
        return false;
    }
    enum tri survives = judge_survives(model, roles.primary);
    return survives == TRI_YES || (survives == TRI_NO && removes_server);
}

bool two_regions_are_accepted(const struct model *model)
{
    bool removes_server = model->preview_count > 0 && model->previews->removes_server;
    return two_regions_reason(model) != NULL && two_regions_are_acceptable(model, removes_server);
}
