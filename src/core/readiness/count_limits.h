/*
 * count_limits.h - the part of the check `limits` that counts streams, consumers and Raft groups.
 */
#ifndef FARSHORE_CORE_READINESS_COUNT_LIMITS_H
#define FARSHORE_CORE_READINESS_COUNT_LIMITS_H

#include "readiness_impl.h"

/* Add an item with that name for each limit of the account that a failover would reach. */
void ready_judge_account_counts(struct ready_ctx *ctx, const struct ready_account *account,
                                const char *name);

/* Add an item if the re-created consumers may not fit within the server's max_ha_assets. */
void ready_judge_ha_assets(struct ready_ctx *ctx, const struct ready_server *server);

#endif
