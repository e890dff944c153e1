/*
 * connection_limits.h - the part of the check `limits` about room for the primary's clients.
 */
#ifndef FARSHORE_CORE_CONNECTION_LIMITS_H
#define FARSHORE_CORE_CONNECTION_LIMITS_H

#include "core/guards/readiness_impl.h"

/* Add an item for each limit of the standby's servers or of an account that those clients would exceed,
 * and continue the evidence. */
void ready_judge_connections(struct ready_ctx *ctx);

#endif
