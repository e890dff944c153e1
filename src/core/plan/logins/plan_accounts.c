/*
 * plan_accounts.c - the accounts of a plan: their keys, and whether the operator has a login in
 * each.
 *
 * Why:   a request acts in its connection's account, so the wrong login could change another stream
 *        of the same name.
 * Rules: accounts are compared by key. A stream is left out only if every login's account is known
 *        and none matches. While any is unknown, the stream stays in the plan and blocks it.
 * See:   tests/unit/core/plan/logins/test_plan_accounts.c
 */
#include "plan_accounts.h"

#include "farshore/base/text.h"
#include "farshore/core/plan/plan_permissions.h"
#include "farshore/core/views/view_account.h"

bool plan_lacks_login(const struct model *model, const struct plan_logins *logins,
                      const char *account)
{
    const char *key = view_account_key(model, account);
    for (size_t i = 0; i < logins->count; i++) {
        if (text_equal(logins->keys[i], key)) {
            return false;
        }
    }
    return logins->is_asked;
}

bool plan_is_foreign(const struct plan_ctx *ctx, const char *account)
{
    return ctx->facts->logins.unknown == NULL &&
           plan_lacks_login(ctx->model, &ctx->facts->logins, account);
}

const char *plan_obstacle_of_login(const struct plan_ctx *ctx, const char *account)
{
    const char *unknown = ctx->facts->logins.unknown;
    if (!plan_lacks_login(ctx->model, &ctx->facts->logins, account)) {
        return NULL;
    }
    return unknown != NULL ? JOIN(ctx->plan, "no operator.app credentials are known for account ",
                                  account, ": ", unknown)
                           : JOIN(ctx->plan, "operator.app has no credentials for account ",
                                  account, ": add them to the list");
}

struct denial {
    struct plan *plan;
    const char *subject;
};

static void take_denied(void *context, const struct step_need *need)
{
    struct denial *denial = context;
    bool is_denied = need->step != NULL && need->is_required && need->login->publish != NULL;
    if (is_denied && denial->subject == NULL) {
        denial->subject = plan_keep(denial->plan, need->subject);
    }
}

const char *plan_find_denied(struct plan_ctx *ctx, const struct plan_step *steps, size_t count)
{
    struct denial denial = {ctx->plan, NULL};
    const struct need_search search = {.logins = ctx->facts->logins.permissions,
                                       .login_count = ctx->facts->logins.permission_count,
                                       .found = take_denied,
                                       .context = &denial};
    plan_search_needs(&search, steps, count);
    return denial.subject;
}

const char *plan_home_account(const struct plan_ctx *ctx)
{
    const char *name = view_account_name(ctx->model, ctx->facts->logins.home);
    return name != NULL ? plan_keep(ctx->plan, name) : NULL;
}

/* Caches the last account's key, so that consecutive streams and steps share one copy. */
struct last_key {
    const char *account, *key;
};

static const char *key_of(struct plan_ctx *ctx, const char *account, struct last_key *last)
{
    if (account != NULL && !text_equal(account, last->account)) {
        last->account = account;
        last->key = plan_keep(ctx->plan, view_account_key(ctx->model, account));
    }
    return account != NULL ? last->key : NULL;
}

void plan_add_account_keys(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    struct last_key last = {0};
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        plan->streams[i].account_key = key_of(ctx, plan->streams[i].account, &last);
    }
    for (uint32_t i = 0; i < plan->step_count; i++) {
        plan->steps[i].account_key = key_of(ctx, plan->steps[i].account, &last);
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
