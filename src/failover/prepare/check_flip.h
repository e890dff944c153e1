/*
 * check_flip.h - the part of a readiness check that asks the DNS providers, beside the survey of the servers.
 *
 * Thread  any but the loop's.
 */
#ifndef FARSHORE_FAILOVER_CHECK_FLIP_H
#define FARSHORE_FAILOVER_CHECK_FLIP_H

#include <stdatomic.h>

#include "config/config_types.h"
#include "farshore/core/readiness_facts.h"

struct check_flip;

/* Start asking, on a thread of its own. NULL without records, and without memory, which the facts then say. */
struct check_flip *check_flip_begin(const struct config *config, struct ready_facts *facts);

/*
 * Wait for the providers, add a row for each record to the facts, and free flip. NULL is fine.
 *
 * is_stopping  set by another thread to end the wait early; NULL never. It ends 45 s after the begin anyway.
 */
void check_flip_end(struct check_flip *flip, const atomic_bool *is_stopping,
                    struct ready_facts *facts);

#endif
