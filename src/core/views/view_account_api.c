/*
 * view_account_api.c - views of a deployment that is watched without the system account.
 */
#include "farshore/core/views/view_account_api.h"

#include "core/health/judge.h"
#include "farshore/core/util/wide.h"

bool view_has_system_account(const struct model *model)
{
    return model_has_system_account(model);
}

const char *view_account_api_problem(const struct model *model)
{
    return model_has_system_account(model) ? NULL : model->account_api.state->problem;
}

bool view_region_responds(const struct model *model, size_t region_index)
{
    struct region_view region;
    view_region(model, region_index, &region);
    return model_has_system_account(model) ? region.servers_up > 0
                                           : judge_answers(model, (uint32_t)region_index);
}

bool view_has_read_streams(const struct model *model)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (judge_answers(model, i) && !judge_has_reported(model, i)) {
            return false;
        }
    }
    return true;
}

unsigned view_region_capacity(const struct model *model, size_t region_index)
{
    struct region_view region;
    view_region(model, region_index, &region);
    return model_has_system_account(model)
               ? region.servers_up
               : (unsigned)wide_clamp(model_most_replicas(model, (uint32_t)region_index), 1,
                                      SPLIT_SERVERS);
}
