/*
 * setup_spread.h - decide whether `farshore setup` gives each region a lock and copies (actions/own_spread.h).
 *
 * Across domains each region has its own streams, and a third region outlives both, so nothing is needed there.
 */
#ifndef FARSHORE_SRC_SETUP_SETUP_SPREAD_H
#define FARSHORE_SRC_SETUP_SETUP_SPREAD_H

#include "farshore/actions/own_spread.h"
#include "farshore/setup/setup_report.h"

/* The lock region and the other one. False if farshore's own streams need no copies. */
bool setup_spread_regions(const struct setup_state *state, struct api *api,
                          struct own_streams_options out[OWN_SPREAD_REGIONS]);

/* Read the servers, and set state->spread. Call it before setup_fit(), which may skip it for lack of room. */
void setup_spread_find(struct setup_state *state, struct api *api);

/* Does a region have a lock stream already? */
bool setup_is_spread(const struct setup_facts *facts);

#endif
