/*
 * random_deployment.h - streams, mirrors and their history in store_world.h, from a seed.
 */
#ifndef FARSHORE_TESTS_CORE_RANDOM_DEPLOYMENT_H
#define FARSHORE_TESTS_CORE_RANDOM_DEPLOYMENT_H

#include "store_world.h"

/* Names contain the seed. is_watched: the model sees it all happen, and not only the result. */
void random_deployment(unsigned seed, bool is_watched);

#endif
