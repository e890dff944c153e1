/*
 * budget.h - how much of a limit farshore may use without being asked.
 *
 * farshore gets a share of each limit. It also leaves half of the rest free, so that the applications
 * can grow: with a share of 50 percent, it adds nothing beyond three quarters of the limit.
 *
 * Source  docs/reference/configuration.md "The budget"
 */
#ifndef FARSHORE_CORE_BUDGET_H
#define FARSHORE_CORE_BUDGET_H

#include <stdint.h>

/* One limit, in streams or in bytes. */
struct budget {
    int64_t limit; /* negative: there is none */
    int64_t used;  /* by the applications and farshore together */
    int64_t own;   /* by all that farshore has made */
};

/* The part of the limit that farshore may use; INT64_MAX without a limit. share is in percent. */
int64_t budget_allowance(const struct budget *budget, int64_t share);

/* How much farshore may still add: 0 or more, and INT64_MAX without a limit. */
int64_t budget_left(const struct budget *budget, int64_t share);

#endif
