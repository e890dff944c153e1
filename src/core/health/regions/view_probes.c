/*
 * view_probes.c - whether a region's applications respond to the configured probes.
 *
 * Why:   a region is DEGRADED both when it has lost one server and when its application is down.
 * See:   tests/unit/ui/wallboard/test_wall_recorded.c
 */
#include "farshore/core/health/view_probes.h"

#include "core/health/dns/endpoint.h"

void view_probes(const struct model *model, size_t region_index, struct probes_view *out)
{
    *out = (struct probes_view){0};
    for (uint32_t i = 0; i < model->probe_count; i++) {
        const struct probe_row *probe = &model->probes[i];
        enum endpoint_state state =
            probe->region == region_index ? endpoint_state_of(model, probe) : ENDPOINT_UNPROBED;
        if (state == ENDPOINT_WORKS) {
            out->working++;
        } else if (state == ENDPOINT_SILENT) {
            out->silent++;
            out->name = out->name != NULL ? out->name : probe->name;
        } else if (state == ENDPOINT_FAILS && out->failing++ == 0) {
            out->name = probe->name;
        }
    }
}
