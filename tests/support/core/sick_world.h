/*
 * sick_world.h - names_world.h with a primary that is sick but alive.
 */
#ifndef FARSHORE_TESTS_CORE_SICK_WORLD_H
#define FARSHORE_TESTS_CORE_SICK_WORLD_H

#include "names_world.h"

/* names_begin(), and the leader of ORDERS reports its followers. */
int sick_begin(void **state);

/* For so long, rg1-n1 takes 2 s for each reply. */
void pass_slowly(unsigned seconds);

/* rg1-n2 and rg1-n3 die, so ORDERS has no leader. */
void lose_two_servers(unsigned seconds);

#endif
