/*
 * problem_list_causes.h - the kinds of problem that are found in a deployment whose regions are up.
 */
#ifndef FARSHORE_CORE_PROBLEM_LIST_CAUSES_H
#define FARSHORE_CORE_PROBLEM_LIST_CAUSES_H

/* clang-format off */
/* They explain failing writes or an unhealthy region, so they come before those. */
#define PROBLEM_LIST_CAUSES \
    PROBLEM(account_expired) \
    PROBLEM(server_full) \
    PROBLEM(account_full) \
    PROBLEM(stream_full) \
    PROBLEM(server_removed) \
    PROBLEM(server_slow) \
    PROBLEM(stream_leaderless)

/* Early warnings and the applications' own matters, which come last. */
#define PROBLEM_LIST_WARNINGS \
    PROBLEM(consumer_leaderless) \
    PROBLEM(login_refused) \
    PROBLEM(messages_discarded) \
    PROBLEM(mirror_limit) \
    PROBLEM(no_worker) \
    PROBLEM(slow_consumer) \
    PROBLEM(source_stalled) \
    PROBLEM(storage_low)
/* clang-format on */

#endif
