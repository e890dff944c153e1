/*
 * view_probes.c - whether a region's applications respond to the configured probes.
 *
 * Why:   a region is DEGRADED both when it has lost one server and when its application is down.
 * See:   tests/unit/ui/wallboard/test_wall_recorded.c
 */
#include "farshore/core/health/view_probes.h"

#include "witness_impl.h"

void view_probes(const struct model *model, size_t region_index, struct probes_view *out)
{
    *out = (struct probes_view){0};
    for (uint32_t i = 0; i < model->probe_count; i++) {
        const struct probe_row *probe = &model->probes[i];
        struct witness witness = {.class = CLASS_A, .says = SAYS_NOTHING};
        if (probe->region != region_index || probe->is_third_party ||
            witness_is_port_probe(probe)) {
            continue;
        }
        witness_set_probe(model, probe, &witness);
        if (witness.says == SAYS_NOTHING) {
            continue;
        }
        if (witness.says == SAYS_UP || probe->result == PROBE_SLOW) {
            out->working++;
        } else if (probe->result == PROBE_TIMEOUT || probe->result == PROBE_TLS) {
            out->silent++;
            out->name = out->name != NULL ? out->name : probe->name;
        } else if (out->failing++ == 0) {
            out->name = probe->name;
        }
    }
}
