/*
 * harms.h - the problems that have done lasting harm, as a recording has them.
 *
 * A replay computes the list of problems again, by its own version's rules. So the session also posts an
 * EVT_HARM when such a problem begins, gets worse or milder, and ends. Incidents, their clocks and the index of a
 * recording are made of these events and the verdicts.
 *
 * See: docs/reference/formats.md "Incidents"; tests/unit/report/incident/test_review_problems.c
 */
#ifndef FARSHORE_CORE_HARMS_H
#define FARSHORE_CORE_HARMS_H

#include "farshore/core/events/event.h"
#include "farshore/core/model/model.h"

/* Problems that follow each other this closely are one failure. It covers the time to find the second. */
#define HARMS_UNBROKEN_NS (15 * INT64_C(1000000000))

/* Emit an event for each difference from the list of problems. `out` must apply it before it returns. */
void harms_emit(const struct model *model, const struct event_sink *out);

/* Note which harms are still there, after the sweep of the problems. */
void harms_sweep(struct model *model);

/* For how long this open harm, or with NULL each of them, has made no application fail; -1 if none ever did. */
int64_t harms_failure_age_ns(const struct model *model, const struct evt_harm *only);

/* The next harm from *at on that has not ended; false if there is none. Texts are borrowed. */
bool harms_next(const struct model *model, size_t *at, struct evt_harm *out);

/* When the failures of applications began that led up to a region's death. Else died_at_ns. Both are UTC. */
int64_t harms_before_death(const struct model *model, const char *region, int64_t died_at_ns);

#endif
