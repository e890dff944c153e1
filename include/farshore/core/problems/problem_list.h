/*
 * problem_list.h - every kind of problem. Of two with the same severity, the earlier one leads.
 *
 * PROBLEM(NAME) is `const struct problem_kind problem_NAME` in src/core/problems.
 */
#ifndef FARSHORE_CORE_PROBLEM_LIST_H
#define FARSHORE_CORE_PROBLEM_LIST_H

#include "farshore/core/problems/problem.h"
#include "farshore/core/problems/problem_list_causes.h"

/* clang-format off */
#define PROBLEM_LIST \
    PROBLEM_LIST_CAUSES \
    PROBLEM(link_congested) \
    PROBLEM_LIST_WARNINGS
/* clang-format on */

#define PROBLEM(name) extern const struct problem_kind problem_##name;
PROBLEM_LIST
#undef PROBLEM

#endif
