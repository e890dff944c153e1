/*
 * plan_accounts.c - the accounts of a plan: their keys, and whether the operator has a login in each.
 *
 * Why:   a request acts in the account of its connection, whatever stream was meant.
 * Rules: accounts are compared by key. Streams are left out of a plan only when every login's account is
 *        known and none is theirs; while one is unknown they stay in it, and stop it.
 * See:   tests/unit/core/plan/test_plan_accounts.c
 */
#include "plan_accounts.h"

#include "farshore/base/text.h"
#include "farshore/core/view_account.h"

const char *plan_step_key(const struct plan_step *step)
{
    return step->account_key != NULL ? step->account_key : step->account;
}

static bool lacks_login(const struct planning *planning, const char *account)
{
    const struct plan_logins *logins = &planning->facts->logins;
    const char *key = view_account_key(planning->model, account);
    for (size_t i = 0; i < logins->count; i++) {
        if (text_equal(logins->keys[i], key)) {
            return false;
        }
    }
    return logins->is_asked;
}

bool plan_is_foreign(const struct planning *planning, const char *account)
{
    return planning->facts->logins.unknown == NULL && lacks_login(planning, account);
}

const char *plan_lack_of_login(const struct planning *planning, const char *account)
{
    const char *unknown = planning->facts->logins.unknown;
    if (!lacks_login(planning, account)) {
        return NULL;
    }
    return unknown != NULL
               ? JOIN(planning->plan, "no operator.app login is known to be in account ", account,
                      ": ", unknown)
               : JOIN(planning->plan, "no operator.app login is in account ", account,
                      ": add one to the list");
}

const char *plan_home_account(const struct planning *planning)
{
    const char *name = view_account_name(planning->model, planning->facts->logins.home);
    return name != NULL ? plan_keep(planning->plan, name) : NULL;
}

/* Streams and steps come in runs of one account, which share one copy of its key. */
struct last_key {
    const char *account, *key;
};

static const char *key_of(struct planning *planning, const char *account, struct last_key *last)
{
    if (account != NULL && !text_equal(account, last->account)) {
        last->account = account;
        last->key = plan_keep(planning->plan, view_account_key(planning->model, account));
    }
    return account != NULL ? last->key : NULL;
}

void plan_add_account_keys(struct planning *planning)
{
    struct plan *plan = planning->plan;
    struct last_key last = {0};
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        plan->streams[i].account_key = key_of(planning, plan->streams[i].account, &last);
    }
    for (uint32_t i = 0; i < plan->step_count; i++) {
        plan->steps[i].account_key = key_of(planning, plan->steps[i].account, &last);
    }
}

void plan_fill_account_keys(const struct plan *plan, struct plan_step *steps, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        for (uint32_t k = 0; k < plan->stream_count && steps[i].account_key == NULL; k++) {
            if (text_equal(plan->streams[k].account, steps[i].account)) {
                steps[i].account_key = plan->streams[k].account_key;
            }
        }
    }
}
