/*
 * wall_config.h - reduce a configuration to what the read-only wallboard needs.
 */
#ifndef FARSHORE_CONNECT_WALL_CONFIG_H
#define FARSHORE_CONNECT_WALL_CONFIG_H

#include "farshore/config/config.h"

/*
 * True if no `view` login is also a privileged one.
 *
 * A problem is added for each region whose `view` (or context, where it has none) is the login of
 * `observe` or `operator` of any region: by the same user, context, file, variable, command or
 * embedded key, or because both are anonymous; and for each Kubernetes context that is also the
 * operate_context. Runs no command and keeps no secret.
 */
bool wall_config_check(const struct config *config, struct config_problems *problems);

/* Remove and wipe `observe`, `operator`, `operate_context` and the DNS providers' keys, so that no
 * bug can use them. */
void wall_config_strip(struct config *config);

#endif
