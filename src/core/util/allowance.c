/*
 * allowance.c - add up the streams' allowances for unseen writes.
 *
 * Rules: a stream counts in full if its region's figure is unknown, or if the sum is of another region.
 * See:   tests/unit/core/health/test_loss.c
 */
#include "farshore/core/util/allowance.h"

#include "farshore/core/util/wide.h"

int64_t allowance_add(struct allowance *sum, struct allowance one, int64_t high)
{
    if (one.own <= 0 || one.own > high || one.of_region <= 0 ||
        (sum->own > 0 && sum->region != one.region)) {
        return high;
    }
    int64_t before = wide_least(sum->own, sum->of_region);
    sum->own = wide_add(sum->own, one.own);
    sum->of_region = wide_later(sum->of_region, wide_later(one.of_region, one.own));
    sum->region = one.region;
    return wide_add(high - one.own, wide_least(sum->own, sum->of_region) - before);
}
