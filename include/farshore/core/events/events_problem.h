/*
 * events_problem.h - the problems that follow the observer's heartbeat, and those that are recorded.
 */
#ifndef FARSHORE_CORE_EVENTS_PROBLEM_H
#define FARSHORE_CORE_EVENTS_PROBLEM_H

#include <stdint.h>

#include "farshore/core/formats/names.h"

/* The members are those of struct problem (core/problems/problem.h). A text is NULL for "". */
struct evt_problem {
    const char *kind, *subject, *state;
    const char *text, *title, *brief, *cause, *hurts, *remedy, *region, *account;
    enum severity severity; /* SEV_OK: it is clearing, which only the next observer needs to know */
    enum tri moving_helps;
    int64_t harms, returns, for_ns;
    bool is_total, spares_pager;
};

/* A problem has begun to do lasting harm, has got worse or milder, or is over. See core/problems/harms.h. */
struct evt_harm {
    const char *kind, *subject, *text, *cause, *hurts, *region;
    int64_t age_ns; /* of that change */
    enum tri moving_helps;
    bool is_failing; /* it is critical, and harms the service */
    bool is_over;
    bool is_any_failing; /* of all harms, after this event */
};

#endif
