/*
 * fence_watchdog.h - start the fence watchdog, `farshore keep RUN`, as a detached process, and find its fences.
 */
#ifndef FARSHORE_FAILOVER_FENCE_WATCHDOG_H
#define FARSHORE_FAILOVER_FENCE_WATCHDOG_H

#include <stddef.h>

#include "farshore/actions/journal_state.h"
#include "farshore/config/config_types.h"

/*
 * Start the watchdog and wait until it runs. `text` receives the outcome, for the operator.
 *
 * Returns the process id, or 0 if it did not start; the run continues in either case.
 */
long fence_watchdog_start(const struct config *config, const char *run, char *text,
                          size_t text_bytes);

/* True if a step in state `least` or later deletes the fence's stream (any stream if NULL). */
bool fence_watchdog_is_origin_deleted(const struct journal_state *logged,
                                      const struct plan_step *fence, enum step_state least);

/* Counts the fences of deleted origins too, so the number never falls. */
size_t fence_watchdog_count_fences(const struct journal_state *logged, enum step_state least);

/* Copy the fences whose steps are in state `least` or later; the meta group does not have the
 * others yet. `out` may be NULL. Returns their number. */
size_t fence_watchdog_copy_fences(const struct journal_state *logged, enum step_state least,
                                  struct plan_step *out);

#endif
