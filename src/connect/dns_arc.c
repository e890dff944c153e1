/*
 * dns_arc.c - see dns_arc.h.
 *
 * See: tests/unit/connect/test_dns_arc.c
 */
#include "dns_arc.h"

#include <stdlib.h>
#include <string.h>

static void fill(struct arc_setup *setup, const struct config_provider *provider,
                 const struct plan_record *records, size_t count)
{
    const struct config_endpoint *endpoints = provider->endpoints.rows;
    const struct config_routing_control *controls = provider->routing_controls.rows;
    for (size_t i = 0; i < provider->endpoints.count; i++) {
        setup->endpoints[setup->endpoint_count++] =
            (struct arc_endpoint){endpoints[i].url, endpoints[i].aws_region};
    }
    for (size_t i = 0; i < provider->routing_controls.count; i++) {
        setup->controls[setup->control_count++] =
            (struct arc_control){controls[i].region, controls[i].arn};
    }
    for (size_t i = 0; i < count; i++) {
        const struct plan_record *record = &records[i];
        bool is_own = strcmp(record->provider, provider->name) == 0;
        for (size_t k = 0; is_own && k < record->target_count; k++) {
            const struct plan_target *target = &record->targets[k];
            setup->targets[setup->target_count++] = (struct arc_target){
                record->name, record->type, target->region, target->values, target->value_count};
        }
    }
}

enum fs_status dns_arc_collect(const struct config_provider *provider,
                               const struct plan_record *records, size_t count,
                               struct arc_setup **out, struct err *err)
{
    size_t targets = 0;
    *out = NULL;
    if (provider->endpoints.count == 0 && provider->routing_controls.count == 0) {
        return ST_OK;
    }
    for (size_t i = 0; i < count; i++) {
        targets += records[i].target_count;
    }
    struct arc_setup *setup = calloc(1, sizeof(*setup));
    if (setup != NULL) {
        setup->endpoints = calloc(provider->endpoints.count + 1, sizeof(*setup->endpoints));
        setup->controls = calloc(provider->routing_controls.count + 1, sizeof(*setup->controls));
        setup->targets = calloc(targets + 1, sizeof(*setup->targets));
    }
    if (setup == NULL || setup->endpoints == NULL || setup->controls == NULL ||
        setup->targets == NULL) {
        dns_arc_free(setup);
        return err_no_memory(err);
    }
    fill(setup, provider, records, count);
    *out = setup;
    return ST_OK;
}

void dns_arc_free(struct arc_setup *setup)
{
    if (setup != NULL) {
        free(setup->endpoints);
        free(setup->controls);
        free(setup->targets);
        free(setup);
    }
}
