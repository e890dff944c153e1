/*
 * problem_account_full.c - an account has reached its JetStream storage limit, which covers both regions.
 */
#include "causes.h"

static void find(const struct model *model, struct problem_search *search)
{
    for (size_t i = 0; i < view_account_fills(model); i++) {
        const struct account_fill_view view = view_account_fill(model, i);
        struct stream_set refused = view.fill.pct >= FILL_WARN_PCT
                                        ? stream_set_of(model, WRITES_ACCOUNT_FULL, view.account)
                                        : (struct stream_set){0};
        if (refused.count == 0) {
            continue;
        }
        struct problem *problem = problem_add(search, SEV_CRIT, view.account);
        PROBLEM_PRINT(problem->account, "%s", view.account);
        PROBLEM_PRINT(problem->text, "account %s is full: %s", view.account, FILL_TEXT(&view.fill));
        cause_print_filler(problem, view_account_filler(model, &view));
        cause_print_hurt(problem, refused, "refuses writes", "refuse writes");
        problem->is_total = cause_stops_all_writes(model);
        PROBLEM_PRINT(problem->remedy, "Raise the storage limit of account %s", view.account);
    }
}

/* Its mirrors and sources stop too. */
static bool hides(const struct problem *cause, const struct problem *effect)
{
    return (PROBLEM_IS(effect, &problem_no_writes, &problem_region, &problem_mirrors,
                       &problem_source_stalled) &&
            cause_shares_account(cause, effect)) ||
           (effect->kind == &problem_storage_low && text_equal(effect->subject, cause->subject));
}

const struct problem_kind problem_account_full = {
    .id = "account-full",
    .state = "FULL",
    .help = "An account's storage limit leaves no space for a stream's next message.",
    .harms = HARMS_SERVICE,
    .moving_helps = TRI_NO,
    .find = find,
    .hides = hides,
    .is_shared = true,
};
