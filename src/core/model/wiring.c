/*
 * wiring.c - how the regions are joined, and which JetStream each one belongs to.
 *
 * Rules: a super-cluster is assumed until a server reports that it has no gateway, so recordings
 *        from before EVT_WIRING replay unchanged.
 * See:   core/events/source_wiring.c; tests/unit/core/views/test_topology.c
 */
#include "wiring.h"

#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"

static bool lacks_gateway(const struct region_row *row)
{
    return row->wiring.is_known ? !row->wiring.has_gateway : row->wiring.configured_domain != NULL;
}

bool model_is_across_domains(const struct model *model)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (model->regions[i].wiring.configured_domain != NULL) {
            return true;
        }
    }
    return false;
}

const struct strategy *model_strategy(const struct model *model)
{
    return strategy_choose(model_is_across_domains(model), model->keeps_names);
}

uint32_t wiring_partner(const struct model *model, uint32_t region)
{
    if (region >= model->region_count || model->regions[region].wiring.configured_domain == NULL) {
        return ROW_NONE;
    }
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (i != region && model->regions[i].wiring.configured_domain != NULL) {
            return i;
        }
    }
    return ROW_NONE;
}

enum link_kind wiring_link_kind(const struct model *model, uint32_t from, uint32_t to)
{
    if (wiring_is_stretched(model)) {
        return LINK_BY_ROUTES;
    }
    bool is_leaf = (from < model->region_count && lacks_gateway(&model->regions[from])) ||
                   (to < model->region_count && lacks_gateway(&model->regions[to]));
    return is_leaf ? LINK_BY_LEAF_NODES : LINK_BY_GATEWAYS;
}

const char *wiring_link_name(const struct model *model, uint32_t from, uint32_t to)
{
    return name_of(&names_link_kind, wiring_link_kind(model, from, to));
}

bool wiring_is_stretched(const struct model *model)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (model->regions[i].wiring.tag != NULL) {
            return true;
        }
    }
    return false;
}

bool wiring_is_single(const struct model *model)
{
    return model->region_count == 1 && lacks_gateway(&model->regions[0]);
}

bool wiring_is_leaf(const struct model *model)
{
    uint32_t primary = model_region_of_role(model, ROLE_PRIMARY);
    uint32_t standby = model_region_of_role(model, ROLE_STANDBY);
    bool has_pair = primary != ROW_NONE && standby != ROW_NONE;
    for (uint32_t i = 0; i < model->region_count; i++) {
        const struct region_wiring *wiring = &model->regions[i].wiring;
        if ((wiring->has_leaf_nodes || wiring->configured_domain != NULL) &&
            model->region_count > 1 &&
            wiring_link_kind(model, has_pair ? primary : i, has_pair ? standby : i) ==
                LINK_BY_LEAF_NODES) {
            return true;
        }
    }
    return false;
}

bool wiring_is_standalone(const struct model *model, uint32_t region)
{
    const struct region_wiring *wiring = &model->regions[region].wiring;
    return wiring->is_known && !wiring->is_clustered && !wiring->has_gateway;
}

/* ---- domains ---- */

uint32_t model_domain(const struct model *model, uint32_t region)
{
    return region < model->region_count ? model->regions[region].wiring.domain : 0;
}

bool wiring_has_several_jetstreams(const struct model *model)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (model->regions[i].wiring.domain != 0) {
            return true;
        }
    }
    return false;
}

/* A cluster without a role may be an edge with gateways of its own. */
static const char *gateway_domain(const struct model *model, uint32_t region)
{
    const struct region_row *row = region < model->region_count ? &model->regions[region] : NULL;
    bool is_member = row != NULL && row->role != ROLE_NONE && row->wiring.has_gateway;
    return is_member ? row->wiring.domain_name : NULL;
}

bool wiring_mixes_domains(const struct model *model, uint32_t one, uint32_t other)
{
    const char *first = gateway_domain(model, one), *second = gateway_domain(model, other);
    return first != NULL && second != NULL && !text_equal(first, second);
}

bool view_has_mixed_domains(const struct model *model)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        for (uint32_t k = 0; k < i; k++) {
            if (wiring_mixes_domains(model, i, k)) {
                return true;
            }
        }
    }
    return false;
}

uint32_t wiring_first_region(const struct model *model, uint32_t domain)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (model->regions[i].wiring.domain == domain) {
            return i;
        }
    }
    return ROW_NONE;
}

const char *wiring_domain_name(const struct model *model, uint32_t region)
{
    const struct region_row *row = &model->regions[region];
    return row->wiring.domain_name != NULL         ? row->wiring.domain_name
           : row->wiring.configured_domain != NULL ? row->wiring.configured_domain
                                                   : row->name;
}

/* A region that has not reported its domain is taken to have the configured one, or that of its own name. */
uint32_t wiring_region_of_api(const struct model *model, const char *prefix)
{
    const char *rest = js_subject_after(prefix, JS_PREFIX);
    for (uint32_t i = 0; rest != NULL && i < model->region_count; i++) {
        const struct region_row *row = &model->regions[i];
        const char *name = text_unless_empty(row->wiring.is_known ? row->wiring.domain_name
                                                                  : wiring_domain_name(model, i));
        if (name != NULL && text_equal(js_subject_after(rest, name), ".API")) {
            return i;
        }
    }
    return ROW_NONE;
}

static bool is_same_jetstream(const struct model *model, uint32_t one, uint32_t other)
{
    const char *name = model->regions[one].wiring.domain_name;
    return one == other || wiring_link_kind(model, one, other) != LINK_BY_LEAF_NODES ||
           (name != NULL && text_equal(name, model->regions[other].wiring.domain_name));
}

static uint32_t domain_of(const struct model *model, uint32_t region)
{
    uint32_t primary = model_region_of_role(model, ROLE_PRIMARY);
    if (is_same_jetstream(model, primary != ROW_NONE ? primary : 0, region)) {
        return 0;
    }
    uint32_t first = 0;
    while (!is_same_jetstream(model, first, region)) {
        first++;
    }
    return first == region ? first + 1 : model->regions[first].wiring.domain;
}

/* A row keeps its number where another row of its name has the new one. */
static void renumber_rows(struct model *model, uint32_t region, uint32_t domain)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        struct server_row *row = &model->servers[i];
        if (row->name != NULL && row->region == region &&
            server_find_in(model, domain, row->name) == ROW_NONE) {
            row->domain = domain;
        }
    }
    for (uint32_t i = 0; i < model->stream_count; i++) {
        struct stream_row *row = &model->streams[i];
        if (row->account != NULL && row->region == region &&
            stream_find_in(model, domain, row->account, row->stream) == ROW_NONE) {
            row->domain = domain;
        }
    }
}

void wiring_number_domains(struct model *model)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        uint32_t domain = domain_of(model, i);
        if (domain != model->regions[i].wiring.domain) {
            model->regions[i].wiring.domain = domain;
            renumber_rows(model, i, domain);
        }
    }
}
