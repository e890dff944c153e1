/*
 * problem_list_causes.h - the kinds of problem that are found in a deployment whose regions are up.
 */
#ifndef FARSHORE_CORE_PROBLEM_LIST_CAUSES_H
#define FARSHORE_CORE_PROBLEM_LIST_CAUSES_H

/* clang-format off */
/* They explain failing writes or an unhealthy region, so they come before those. */
#define PROBLEM_LIST_CAUSES

/* Early warnings and the applications' own matters, which come last. */
#define PROBLEM_LIST_WARNINGS
/* clang-format on */

#endif
