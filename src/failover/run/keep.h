/*
 * keep.h - start the fence watchdog, `farshore keep RUN`, as a detached process.
 */
#ifndef FARSHORE_FAILOVER_KEEP_H
#define FARSHORE_FAILOVER_KEEP_H

#include <stddef.h>

#include "config/config_types.h"

/*
 * Start the watchdog and wait until it runs. `text` receives the outcome, for the operator.
 *
 * Returns the process id, or 0 if it did not start; the run continues in either case.
 */
long keep_leave(const struct config *config, const char *run, char *text, size_t text_bytes);

#endif
