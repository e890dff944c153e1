/*
 * wall_config.h - a configuration for the wallboard: nothing in it but what looks.
 */
#ifndef FARSHORE_CONNECT_WALL_CONFIG_H
#define FARSHORE_CONNECT_WALL_CONFIG_H

#include "config/config.h"

/*
 * Is every `view` a login of its own?
 *
 * A problem is added for each region whose `view` (or context, where it has none) is the login of
 * `observe` or `operator` of any region: by the same user, context, file, variable, command or
 * embedded key, or because both are anonymous; and for each Kubernetes context that is also the
 * operate_context. Runs no command and keeps no secret.
 */
bool wall_config_check(const struct config *config, struct config_problems *problems);

/*
 * Take `observe`, `operator`, `operate_context` and the DNS providers' keys out, and wipe where they
 * stood: what is not there can be opened by no mistake.
 */
void wall_config_strip(struct config *config);

#endif
