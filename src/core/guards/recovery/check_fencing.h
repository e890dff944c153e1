/*
 * check_fencing.h - the parts of the check `watchers` about what makes a watcher kill its server.
 */
#ifndef FARSHORE_CORE_CHECK_FENCING_H
#define FARSHORE_CORE_CHECK_FENCING_H

#include "core/guards/readiness_impl.h"

/* The lease that plans count on, and that each watcher should report; 0 if there is none. */
int64_t ready_lease_ns(const struct ready_ctx *ctx);

/* Add a STOP if the configuration or a watcher has gate.self_fence, and there is no arbiter. */
void ready_judge_self_fence(struct ready_ctx *ctx);

/* Add a warning if this server's watcher may not know which journal is farshore's. reported: its
 * gate.lock_account, or NULL. */
void ready_judge_lock_account(struct ready_ctx *ctx, const char *server, const char *reported);

#endif
