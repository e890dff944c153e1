/*
 * budget.c - see include/farshore/core/formats/budget.h.
 */
#include "farshore/core/formats/budget.h"

#include "farshore/core/util/wide.h"

#define PERCENT INT64_C(100)

int64_t budget_allowance(const struct budget *budget, int64_t share)
{
    return budget->limit < 0 ? INT64_MAX : wide_scale(budget->limit, share, PERCENT);
}

int64_t budget_left(const struct budget *budget, int64_t share)
{
    if (budget->limit < 0) {
        return INT64_MAX;
    }
    int64_t fullest = wide_scale(budget->limit, PERCENT + share, 2 * PERCENT);
    return wide_count(wide_least(budget_allowance(budget, share) - wide_count(budget->own),
                                 fullest - wide_count(budget->used)));
}
