/*
 * problem_account_expired.c - an account's JWT has expired.
 */
#include "causes.h"
#include "farshore/core/views/view_account.h"

static void find(const struct model *model, struct problem_search *search)
{
    for (uint32_t i = 0; i < model->accounts.count; i++) {
        const struct account_row *row = &model->accounts.rows[i];
        const char *account = view_account_name(model, row->key);
        struct stream_set refused = account_has_expired(model, row)
                                        ? stream_set_of(model, WRITES_ACCOUNT_EXPIRED, account)
                                        : (struct stream_set){0};
        if (refused.count == 0) {
            continue;
        }
        struct problem *problem = problem_add(search, SEV_CRIT, account);
        problem->for_ns = model->at_ns - row->expires_at_ns;
        PROBLEM_PRINT(problem->account, "%s", account);
        PROBLEM_PRINT(problem->text, "account %s has expired", account);
        PROBLEM_PRINT(problem->cause, "Its JWT has ended, so the servers refuse all its clients");
        cause_print_hurt(problem, refused, "accepts no writes", "accept no writes");
        PROBLEM_PRINT(
            problem->remedy,
            "Renew the JWT of %s with \"nsc edit account --expiry\", and push it to the servers",
            account);
    }
}

static bool hides(const struct problem *cause, const struct problem *effect)
{
    return PROBLEM_IS(effect, &problem_no_writes, &problem_no_worker) &&
           cause_shares_account(cause, effect);
}

const struct problem_kind problem_account_expired = {
    .id = "account-expired",
    .state = "EXPIRED",
    .help = "The JWT of an account that has streams has expired.",
    .harms = HARMS_SERVICE,
    .moving_helps = TRI_NO,
    .find = find,
    .hides = hides,
    .is_shared = true,
};
