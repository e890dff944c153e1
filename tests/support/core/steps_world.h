/*
 * steps_world.h - the situation that tests of the next step begin with.
 */
#ifndef FARSHORE_TESTS_CORE_STEPS_WORLD_H
#define FARSHORE_TESTS_CORE_STEPS_WORLD_H

#include "core/advice/next_step.h"

#define RG1 now->regions[0]
#define RG2 now->regions[1]
#define RG3 now->regions[2]

/* 3+3+1, all well: two of rg1's streams are mirrored in rg2, the meta leader is in rg3. */
void steps_make_well(struct situation *now);

#endif
