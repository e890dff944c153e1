/*
 * incident.h - which events a review stops at, and their words.
 *
 * The recorder names them in a frame's index entry; of a frame that is still open they are found by
 * reading. Both ask here, so that they are the same.
 */
#ifndef FARSHORE_CORE_INCIDENT_H
#define FARSHORE_CORE_INCIDENT_H

#include <stdbool.h>

#include "farshore/core/event.h"

#define INCIDENT_TEXT_BYTES 200 /* as much as an index entry takes */

/* An incident ends when all regions have been OK for this long. */
#define INCIDENT_CALM_NS (600 * INT64_C(1000000000))

struct incident {
    const char *kind; /* "verdict", "action", "fault", "mark", "note" */
    char text[INCIDENT_TEXT_BYTES];
};

/* False for an event that is none. */
bool incident_of(const struct event *event, struct incident *out);

#endif
