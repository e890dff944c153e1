/*
 * check_logins.h - what the checks `logins`, `expiry` and `observer` share about logins.
 */
#ifndef FARSHORE_CORE_CHECK_LOGINS_H
#define FARSHORE_CORE_CHECK_LOGINS_H

#include "core/guards/readiness_impl.h"

/* The next item's name: "west/operator.app", or "west/operator.app[1]" where the region has several. */
void ready_name_login(struct ready_ctx *ctx, const struct ready_login *login,
                      char name[READY_NAME_BYTES]);

/* Add a WARN for each refused observe login, or else for each account with mirrors that has none. */
void ready_judge_observe_logins(struct ready_ctx *ctx);

static inline bool ready_has_expired(const struct ready_ctx *ctx, struct validity validity)
{
    return validity.until_s > 0 && validity.until_s <= model_at_ns(ctx->model) / NS_PER_S;
}

#endif
