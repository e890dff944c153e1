/*
 * incident.h - the events at which a review stops, and their descriptions.
 *
 * The recorder lists them in a frame's index entry, and a reader scans an unfinished frame for
 * them. Both use this function, so that they agree.
 */
#ifndef FARSHORE_CORE_INCIDENT_H
#define FARSHORE_CORE_INCIDENT_H

#include <stdbool.h>

#include "farshore/core/events/event.h"

#define INCIDENT_TEXT_BYTES 200 /* the limit of an index entry */

/* An incident ends when all regions have been OK for this long. */
#define INCIDENT_CALM_NS (600 * INT64_C(1000000000))
/* After this long it also ends with the next unhealthy verdict, which begins another incident. A
 * region that fails again sooner has not recovered. */
#define INCIDENT_APART_NS (30 * INT64_C(1000000000))

struct incident {
    const char *kind; /* "verdict", "action", "fault", "mark", "note" */
    char text[INCIDENT_TEXT_BYTES];
};

/* False if a review does not stop at the event. */
bool incident_of(const struct event *event, struct incident *out);

#endif
