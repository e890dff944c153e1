/*
 * check_flip.h - the DNS providers' part of a readiness check; runs during the servers' survey.
 *
 * Do not call it on the event loop's thread.
 */
#ifndef FARSHORE_FAILOVER_CHECK_FLIP_H
#define FARSHORE_FAILOVER_CHECK_FLIP_H

#include <stdatomic.h>

#include "farshore/config/config_types.h"
#include "farshore/core/guards/readiness_facts.h"
#include "farshore/failover/plan_gather.h"

struct check_flip;

/* Start querying on a new thread. Returns NULL if no DNS records are configured, or if out of
 * memory, which also sets facts->has_failed. */
struct check_flip *check_flip_begin(const struct config *config, struct ready_facts *facts);

/*
 * Wait for the providers, add a row for each record to the facts. `flip` may be NULL.
 *
 * is_stopping  another thread may set it to end the wait early; may be NULL. The wait is cancelled
 *              45 s after check_flip_begin() in any case.
 */
void check_flip_end(struct check_flip *flip, const atomic_bool *is_stopping,
                    struct ready_facts *facts);

/* After check_flip_end(): lend the providers and their readings to a plan. `flip` may be NULL. */
void check_flip_lend(struct check_flip *flip, struct plan_sources *sources);

void check_flip_free(struct check_flip *flip);

#endif
