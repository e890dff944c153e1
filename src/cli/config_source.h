/*
 * config_source.h - the configuration of the commands that also work without a file.
 */
#ifndef FARSHORE_CLI_CONFIG_SOURCE_H
#define FARSHORE_CLI_CONFIG_SOURCE_H

#include "config/config.h"
#include "config/options.h"

enum discovered_logins {
    DISCOVERED_VIEW, /* only the system login, as `view`: nothing can be armed or written */
    DISCOVERED_ALL,  /* also the logins that `check` tests by reads */
};

/*
 * As load_config(), but discovers the deployment when --context or --url is given, or when there is
 * no file and $NATS_CONTEXT or $NATS_URL is set. A discovered configuration has no path.
 *
 * Returns  0, EXIT_USAGE, EXIT_CONFIG, or STATUS_UNKNOWN when the servers do not answer. Give config
 *          to config_destroy() in any case.
 */
int load_or_discover_config(const struct options *options, enum discovered_logins logins,
                            struct config *config);

#endif
