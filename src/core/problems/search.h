/*
 * search.h - what a kind's `find` uses to report problems.
 */
#ifndef FARSHORE_CORE_PROBLEMS_SEARCH_H
#define FARSHORE_CORE_PROBLEMS_SEARCH_H

#include <stdio.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/problems/problem_list.h"

/* A webhook.after_ns for states that runs, restarts and returns pass through. */
#define PROBLEM_PATIENCE_NS (60 * NS_PER_S)

struct problem_search {
    const struct model *model;
    const struct problem_kind *kind; /* whose `find` is running */
    struct problem_list *list;
    struct problem spare; /* is filled in when the list has no room */
    bool has_alarms;
    struct alarms_view alarms;
};

/*
 * Report a problem of the running kind. subject may be NULL if the kind has only one.
 *
 * Returns  the problem, for the caller to fill in before the next call; never NULL. Without room, the
 *          least severe one is only counted.
 */
struct problem *problem_add(struct problem_search *search, enum severity severity,
                            const char *subject);

/* The running kind cannot tell whether it has a problem: see problems_are_in_doubt(). */
void problem_doubt(struct problem_search *search);

/* True while a run is active, which changes leaders and consumers. The running kind is then in doubt. */
bool problem_waits_for_run(struct problem_search *search);

/* view_alarms(), which is read once for all kinds. */
const struct alarms_view *problem_alarms(struct problem_search *search);

/* Print into one of a problem's texts, which is cut at a whole character. */
#define PROBLEM_PRINT(member, ...) problem_print((member), sizeof(member), __VA_ARGS__)
__attribute__((format(printf, 3, 4))) void problem_print(char *out, size_t out_bytes,
                                                         const char *format, ...);

/* Run the `find` of every kind, or only of the instant ones. */
void problems_search(const struct model *model, bool is_instant_only, struct problem_list *out);

/* Add a copy of a problem that was found earlier; returns as problem_add(). */
struct problem *problems_append(struct problem_list *list, const struct problem *problem,
                                struct problem *spare);

bool problem_is_same(const struct problem *a, const struct problem *b);

#endif
