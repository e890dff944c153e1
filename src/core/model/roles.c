/*
 * roles.c - which region has the origins and which the mirrors, whatever the configuration says.
 *
 * Why:   after a switchover, the checks of the standby must apply to the configured primary.
 * How:   the roles are swapped only if no stream of the primary has a mirror in the standby, and
 *        one of the standby has a mirror in the primary. In a stretch cluster a stream spans
 *        regions, so neither role applies.
 * See:   model_impl.h; tests/unit/core/model/test_roles.c
 */
#include "wiring.h"

static uint32_t region_of(const struct model *model, uint32_t stream)
{
    return stream != ROW_NONE ? stream_region(model, &model->streams[stream]) : ROW_NONE;
}

void roles_count_mirror(struct model *model, uint32_t mirror)
{
    struct mirror_row *row = &model->mirrors[mirror];
    uint32_t from = row->is_gone || row->is_hidden ? ROW_NONE : region_of(model, row->origin);
    uint32_t to = row->is_gone ? ROW_NONE : region_of(model, row->stream);
    if (row->is_counted) {
        model->mirrored[row->counted_from][row->counted_to]--;
    }
    row->is_counted = from < CONTACT_REGIONS && to < CONTACT_REGIONS;
    if (row->is_counted) {
        row->counted_from = (uint8_t)from;
        row->counted_to = (uint8_t)to;
        model->mirrored[from][to]++;
    }
}

void stream_set_region(struct model *model, struct stream_row *row, uint32_t region)
{
    row->region = region;
    if (row->mirror != ROW_NONE) {
        roles_count_mirror(model, row->mirror);
    }
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        roles_count_mirror(model, m);
    }
}

bool roles_has_mirrors(const struct model *model, uint32_t from, uint32_t to)
{
    if (from < CONTACT_REGIONS && to < CONTACT_REGIONS) {
        return model->mirrored[from][to] > 0;
    }
    for (uint32_t i = 0; i < model->mirror_count; i++) {
        const struct mirror_row *row = &model->mirrors[i];
        if (!row->is_gone && !row->is_hidden && row->stream != ROW_NONE &&
            region_of(model, row->stream) == to && region_of(model, row->origin) == from) {
            return true;
        }
    }
    return false;
}

struct role_pair model_roles(const struct model *model)
{
    if (wiring_is_stretched(model)) {
        return (struct role_pair){ROW_NONE, ROW_NONE};
    }
    const struct role_pair configured = {model_region_of_role(model, ROLE_PRIMARY),
                                         model_region_of_role(model, ROLE_STANDBY)};
    bool is_swapped = configured.primary != ROW_NONE && configured.standby != ROW_NONE &&
                      !roles_has_mirrors(model, configured.primary, configured.standby) &&
                      roles_has_mirrors(model, configured.standby, configured.primary);
    return is_swapped ? (struct role_pair){configured.standby, configured.primary} : configured;
}

enum region_role model_role_of(const struct model *model, struct role_pair roles, uint32_t region)
{
    return region == roles.primary   ? ROLE_PRIMARY
           : region == roles.standby ? ROLE_STANDBY
                                     : model->regions[region].role;
}
