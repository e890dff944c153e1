/*
 * charted.h - a simulated deployment whose seconds go into a chart.
 */
#ifndef FARSHORE_TESTS_CHARTED_H
#define FARSHORE_TESTS_CHARTED_H

#include "farshore/core/advice/chart.h"
#include "world.h"

#define CHARTED_FIRST_NS INT64_C(1000000000) /* the world's first event */

/* Let so many seconds pass, and take each into the chart. */
void charted_run(struct world *world, struct chart *chart, int seconds);

/* Start a region's servers again. */
void charted_revive(struct world *world, int region);

/* An hour: rg1 dies after 7 minutes, is failed over after 11, and returns after 50. The arbiter is
 * away for a moment after 40, and two minutes from 30 on are not recorded. It is built only once. */
const struct chart *charted_hour(void);

#endif
