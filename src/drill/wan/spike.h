/*
 * spike.h - evaluates one level of the drill latency-spike into the report. Pure.
 */
#ifndef FARSHORE_DRILL_SPIKE_H
#define FARSHORE_DRILL_SPIKE_H

#include "level.h"

/* One and a half times the lab's `verdict.hold`, after which a silent region is DOWN. */
#define SPIKE_WATCH_NS (15 * NS_PER_S)

enum spike_result {
    SPIKE_MEASURED,
    SPIKE_FALSE_DOWN,
    SPIKE_NO_WRITES,
    SPIKE_NOT_WATCHED, /* too briefly for a false DOWN to appear, or without a known lag */
};

enum spike_result spike_evaluate(const struct level *level);

/* Add the level's rows to the two tables, and describe it in the phase's text. */
void spike_report(struct drill_report *report, struct drill_phase *phase, int64_t latency_ns,
                  const struct level *level, int64_t recovery_ns);

/* The conclusion, from the window of the whole drill. */
void spike_conclude(struct drill_report *report, const struct window *whole);

#endif
