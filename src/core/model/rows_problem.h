/*
 * rows_problem.h - what the model remembers of a problem. See farshore/core/problems/problem.h.
 */
#ifndef FARSHORE_CORE_ROWS_PROBLEM_H
#define FARSHORE_CORE_ROWS_PROBLEM_H

#include "farshore/core/problems/problem.h"
#include "rows.h"

#define PROBLEM_ROWS_MOST (4 * PROBLEMS_MOST)

/* The table is dense, and has a row for each problem until it has been gone for verdict.clear. */
struct problem_row {
    char id[PROBLEM_ID_BYTES];
    struct problem last; /* as it was last found; its kind follows from `id`, and may be NULL */
    struct since since;
    int64_t seen_mono_ns;      /* when it was last there */
    int64_t heartbeat_mono_ns; /* of the last one that reported it; NEVER */
    bool was_there;            /* at the last sweep */
    bool is_found;             /* by this process, at the last sweep */
    bool is_logged;
};

#define HARM_ROWS_MOST PROBLEM_ROWS_MOST

/* An evt_harm. The oldest row comes first, and one that is over stays until its space is needed. */
struct harm_row {
    char *kind, *subject, *text, *cause, *hurts, *region;
    struct since since;
    int64_t seen_mono_ns; /* when its problem was last there; of a failure, last failing */
    enum tri moving_helps;
    bool is_failing, is_over;
};

#endif
