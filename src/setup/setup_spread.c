/*
 * setup_spread.c - see setup_spread.h.
 *
 * Rules: a deployment that cannot have the streams keeps its one lock, with a warning.
 */
#include "farshore/setup/setup_spread.h"

#include <stdio.h>

#include "farshore/base/text.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/formats/tail_mirror.h"

static unsigned count_replicas(const struct setup_state *state, unsigned servers)
{
    return state->own_servers > 0 && state->own_servers < servers ? state->own_servers : servers;
}

bool setup_spread_regions(const struct setup_state *state, struct api *api,
                          struct own_streams_options out[OWN_SPREAD_REGIONS])
{
    const struct setup_facts *facts = &state->facts;
    size_t primary = text_equal(facts->lock_region, facts->primary) ? 0 : 1;
    out[primary] =
        (struct own_streams_options){.api = api,
                                     .region = facts->primary,
                                     .servers = count_replicas(state, facts->primary_servers)};
    out[1 - primary] =
        (struct own_streams_options){.api = api,
                                     .region = facts->standby,
                                     .servers = count_replicas(state, facts->standby_servers)};
    return facts->region == NULL && facts->primary != NULL && facts->standby != NULL &&
           text_equal(out[0].region, facts->lock_region);
}

bool setup_is_spread(const struct setup_facts *facts)
{
    for (size_t i = 0; i < facts->account_count; i++) {
        const struct setup_account *account = &facts->accounts[i];
        for (size_t k = 0; account->is_first && k < account->stream_count; k++) {
            if (own_is_regional_lock(account->streams[k].name)) {
                return true;
            }
        }
    }
    return false;
}

static const char *find_obstacle(const struct setup_facts *facts,
                                 const struct own_streams_options regions[OWN_SPREAD_REGIONS])
{
    if (regions[0].servers == 0 || regions[1].servers == 0) {
        return "both regions must respond";
    }
    if (tail_mirror_is_too_old(facts->lowest_version)) {
        return "they need nats-server 2.10";
    }
    return own_spread_is_denied(&regions[0]) ? "the operator.app login lacks a permission; "
                                               "`farshore setup users` prints the new ones"
                                             : NULL;
}

void setup_spread_find(struct setup_state *state, struct api *api)
{
    struct own_streams_options regions[OWN_SPREAD_REGIONS];
    struct setup_spread *spread = &state->spread;
    *spread = (struct setup_spread){.is_needed = setup_spread_regions(state, api, regions)};
    const char *obstacle = spread->is_needed ? find_obstacle(&state->facts, regions) : NULL;
    int missing = 0;
    for (size_t i = 0; spread->is_needed && obstacle == NULL && i < OWN_SPREAD_REGIONS; i++) {
        spread->missing[i] = own_spread_missing(&regions[i]);
        missing += spread->missing[i];
        obstacle = spread->missing[i] < 0 ? "the servers do not say whether they exist" : NULL;
    }
    spread->state = missing > 0 ? SETUP_MIRROR_MISSING : SETUP_MIRROR_CREATED;
    spread->was_complete = missing == 0;
    if (obstacle != NULL) {
        spread->state = SETUP_MIRROR_SKIPPED;
        text_copy(spread->why, sizeof(spread->why), obstacle);
    }
}
