/*
 * setup_alarms.h - keep the mirrors that the observer knows to hold lost messages out of setup's upgrade.
 */
#ifndef FARSHORE_CLI_SETUP_ALARMS_H
#define FARSHORE_CLI_SETUP_ALARMS_H

#include "farshore/config/config_types.h"
#include "farshore/setup/setup_upgrade.h"

/* Skip each replacement whose queue has JOBS TAKEN, or whose origin was rolled back or recreated. If
 * `farshore status` would not work, they all become UNKNOWN. */
void setup_skip_alarmed(const struct config *config, struct setup_upgrades *upgrades);

#endif
