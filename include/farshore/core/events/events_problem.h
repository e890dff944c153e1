/*
 * events_problem.h - the problems that follow the observer's heartbeat.
 */
#ifndef FARSHORE_CORE_EVENTS_PROBLEM_H
#define FARSHORE_CORE_EVENTS_PROBLEM_H

#include <stdbool.h>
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

#endif
