/*
 * restarts.c - see restarts.h.
 */
#include "restarts.h"

bool region_is_restarting(const struct model *model, uint32_t region, int64_t within_ns)
{
    bool has_announced = false, is_any_up = false;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name == NULL || row->region != region) {
            continue;
        }
        is_any_up = is_any_up || row->state == SERVER_UP;
        has_announced = has_announced || (row->is_lameduck && row->state == SERVER_UP) ||
                        model_age(model, row->bye_mono_ns) < within_ns;
    }
    return has_announced && is_any_up;
}
