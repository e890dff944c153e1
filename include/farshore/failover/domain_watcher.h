/*
 * domain_watcher.h - `farshore gate watch` across JetStream domains.
 *
 * A domain erases nothing at its return, so the watcher needs no access to its server. It is the fence
 * watchdog (actions/domain_keeper.h) of its own region, for every failover.
 *
 * Thread  the main thread, which blocks.
 * Source  docs/variants/domains.md "When the old region returns"
 */
#ifndef FARSHORE_FAILOVER_DOMAIN_WATCHER_H
#define FARSHORE_FAILOVER_DOMAIN_WATCHER_H

#include <signal.h>

#include "farshore/base/err.h"
#include "farshore/config/config_types.h"

struct domain_watcher_options {
    const struct config *config;     /* with `operator.app` logins in both domains */
    const char *region;              /* the server's */
    const char *folder;              /* gets the folder `keepers`, at the first fence */
    void (*print)(const char *line); /* gets a line for each change */
    const volatile sig_atomic_t *is_ending;
};

/* Run until *is_ending is set. ST_INVALID is an error of the configuration. */
enum fs_status domain_watcher_run(const struct domain_watcher_options *options, struct err *err);

#endif
