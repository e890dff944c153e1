/*
 * plan_accounts.h - the accounts of a plan: their keys, and whether the operator has a login in each.
 */
#ifndef FARSHORE_CORE_PLAN_ACCOUNTS_H
#define FARSHORE_CORE_PLAN_ACCOUNTS_H

#include "core/plan/plan_impl.h"

/* Is it certain that no `operator.app` login is in the account with this display name? */
bool plan_is_foreign(const struct plan_ctx *ctx, const char *account);

/* Why no request can be sent in the account. NULL if one can, or if the logins were not queried. */
const char *plan_obstacle_of_login(const struct plan_ctx *ctx, const char *account);

/* The first subject that these steps need, and that their logins are known to lack; or NULL. */
const char *plan_find_denied(struct plan_ctx *ctx, const struct plan_step *steps, size_t count);

/* The display name of the account that has farshore's buckets; NULL if unknown. */
const char *plan_home_account(const struct plan_ctx *ctx);

/* Fill in the account key of every stream and step. */
void plan_add_account_keys(struct plan_ctx *ctx);

/* True if the logins were queried, and none is known to be in this account. */
bool plan_lacks_login(const struct model *model, const struct plan_logins *logins,
                      const char *account);

#endif
