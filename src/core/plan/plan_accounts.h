/*
 * plan_accounts.h - the accounts of a plan: their keys, and whether the operator has a login in each.
 */
#ifndef FARSHORE_CORE_PLAN_ACCOUNTS_H
#define FARSHORE_CORE_PLAN_ACCOUNTS_H

#include "plan_impl.h"

/* Is it certain that no `operator.app` login is in the account with this display name? */
bool plan_is_foreign(const struct planning *planning, const char *account);

/* Why no request can be sent in the account; NULL when one can, or when the logins were not asked. */
const char *plan_lack_of_login(const struct planning *planning, const char *account);

/* The display name of the account that has farshore's buckets; NULL unknown. */
const char *plan_home_account(const struct planning *planning);

/* Fill in the account key of every stream and step. */
void plan_add_account_keys(struct planning *planning);

#endif
