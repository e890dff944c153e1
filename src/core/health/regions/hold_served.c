/*
 * hold_served.c - count the meta leader's own record of a region's silence as the hold.
 *
 * See: hold_served.h; tests/unit/core/plan/promotion/test_plan_unseen.c
 */
#include "hold_served.h"

#include "farshore/core/util/wide.h"
#include "witness_impl.h"

const struct claim *hold_leader_claim(const struct model *model)
{
    for (size_t i = 0; i < CLAIMS && model->meta.leader != ROW_NONE; i++) {
        if (model->meta.claims[i].server == model->meta.leader) {
            return &model->meta.claims[i];
        }
    }
    return NULL;
}

bool hold_may_be_in(const struct model *model, uint32_t region, const char *peer)
{
    uint32_t server = model_find_server(model, peer);
    return server == ROW_NONE || model->servers[server].region == region;
}

static int64_t life_age_of(const struct model *model, uint32_t region, bool counts_probes)
{
    struct witness witnesses[WITNESSES_MOST];
    size_t count = witness_collect(model, region, witnesses);
    int64_t youngest_ns = -1;
    for (size_t i = 0; i < count; i++) {
        bool counts = counts_probes || witnesses[i].kind != WITNESS_PROBE;
        int64_t life_ns = counts ? witnesses[i].life_mono_ns : NEVER;
        int64_t age_ns = life_ns != NEVER ? model->mono_ns - life_ns : -1;
        if (age_ns >= 0 && (youngest_ns < 0 || age_ns < youngest_ns)) {
            youngest_ns = age_ns;
        }
    }
    return youngest_ns;
}

int64_t hold_life_age_ns(const struct model *model, uint32_t region)
{
    return life_age_of(model, region, true);
}

int64_t hold_nats_life_age_ns(const struct model *model, uint32_t region)
{
    return life_age_of(model, region, false);
}

int64_t hold_look_left_ns(const struct model *model)
{
    int64_t since_ns = wide_later(model->begun_mono_ns, model->refill_mono_ns);
    int64_t looked_ns = since_ns == NEVER ? 0 : wide_count(model->mono_ns - since_ns);
    return wide_count(HOLD_LOOK_NS - looked_ns);
}

static bool has_probe(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->probe_count; i++) {
        if (model->probes[i].region == region) {
            return true;
        }
    }
    return false;
}

/* A leader elected during the outage has no last-seen time, so its offline flag decides. */
static bool are_peers_silent(const struct model *model, uint32_t region, bool is_running)
{
    const struct claim *claim = hold_leader_claim(model);
    uint32_t silent = 0;
    for (uint32_t i = 0; claim != NULL && i < claim->peer_count; i++) {
        const struct peer_row *peer = &claim->peers[i];
        if (peer->name == NULL || !hold_may_be_in(model, region, peer->name)) {
            continue;
        }
        if (peer->active_ns > 0 ? peer->active_ns < model->hold_ns
                                : !peer->is_offline && !is_running) {
            return false;
        }
        silent++;
    }
    return silent > 0;
}

bool hold_is_served(const struct model *model, uint32_t region, bool is_running)
{
    const struct region_row *row = &model->regions[region];
    if (row->verdict != VERDICT_SUSPECT || !judge_is_downable(model, row, &row->said) ||
        !witness_is_relayed(model, row) || has_probe(model, region) ||
        model->meta.has_quorum != TRI_YES || !are_peers_silent(model, region, is_running)) {
        return false;
    }
    int64_t life_age_ns = hold_life_age_ns(model, region);
    return life_age_ns < 0 || life_age_ns >= model->hold_ns;
}
