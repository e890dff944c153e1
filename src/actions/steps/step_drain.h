/*
 * step_drain.h - the state of a DRAIN step, for step_drain.c and its test.
 */
#ifndef FARSHORE_ACTIONS_STEP_DRAIN_H
#define FARSHORE_ACTIONS_STEP_DRAIN_H

#include "actions/steps/step.h"

struct step_drain {
    bool is_shown;         /* every replica of the origin shows the fence */
    int64_t since_ns;      /* when both streams were last found equal; 0 never */
    uint64_t last_seq;     /* the origin's at that time */
    uint64_t goal;         /* the origin's last sequence at the first check after the fence */
    uint64_t mirror_first; /* the mirror's first sequence at the first check; 0 if it had none */
};

#endif
