/*
 * problem_list.h - every kind of problem. Of two with the same severity, the earlier one leads.
 *
 * PROBLEM(NAME) is `const struct problem_kind problem_NAME` in src/core/problems, or in core/advice if it
 * needs that folder.
 */
#ifndef FARSHORE_CORE_PROBLEM_LIST_H
#define FARSHORE_CORE_PROBLEM_LIST_H

#include "farshore/core/problems/problem.h"
#include "farshore/core/problems/problem_list_causes.h"

/* clang-format off */
#define PROBLEM_LIST \
    PROBLEM(old_region) \
    PROBLEM_LIST_CAUSES \
    PROBLEM(endpoint) \
    PROBLEM(region) \
    PROBLEM(quorum) \
    PROBLEM(quorum_ending) \
    PROBLEM(streams_down) \
    PROBLEM(two_writers) \
    PROBLEM(no_writes) \
    PROBLEM(jobs_taken) \
    PROBLEM(step_failed) \
    PROBLEM(unfinished) \
    PROBLEM(stretch) \
    PROBLEM(dns_misdirected) \
    PROBLEM(dns) \
    PROBLEM(misplaced) \
    PROBLEM(consumer_stopped) \
    PROBLEM(clients_waiting) \
    PROBLEM(writes_erased) \
    PROBLEM(writes_unknown) \
    PROBLEM(link_congested) \
    PROBLEM(peers) \
    PROBLEM(mirrors) \
    PROBLEM(kubernetes) \
    PROBLEM(wrong_reads) \
    PROBLEM(stream_moved) \
    PROBLEM(unprotected) \
    PROBLEM(no_mirror) \
    PROBLEM(observer) \
    PROBLEM(check) \
    PROBLEM(watchers) \
    PROBLEM_LIST_WARNINGS \
    PROBLEM(survival)
/* clang-format on */

#define PROBLEM(name) extern const struct problem_kind problem_##name;
PROBLEM_LIST
#undef PROBLEM

#endif
