/*
 * incident.h - the events at which a review stops, and their descriptions.
 *
 * The recorder lists them in a frame's index entry, and a reader scans an unfinished frame for
 * them. Both use this function, so that they agree.
 */
#ifndef FARSHORE_CORE_INCIDENT_H
#define FARSHORE_CORE_INCIDENT_H

#include "farshore/core/events/event.h"

#define INCIDENT_TEXT_BYTES 200 /* the limit of an index entry */

/* An incident ends when all regions have been OK for this long. */
#define INCIDENT_CALM_NS (600 * INT64_C(1000000000))
/* After this long it also ends with the next unhealthy verdict, which begins another incident. A
 * region that fails again sooner has not recovered. */
#define INCIDENT_APART_NS (30 * INT64_C(1000000000))
/* A region may stay DEGRADED for weeks. After this long its incident goes on, but no further trouble joins it. */
#define INCIDENT_LASTING_NS (600 * INT64_C(1000000000))

/* The kinds of an EVT_HARM. A warning begins an incident, but only failures keep it open: a warning may last
 * for weeks. The end of the last failure has waited for verdict.clear, so the next trouble is apart at once. */
#define INCIDENT_FAILURE "failure"   /* applications fail after this event */
#define INCIDENT_PROBLEM "problem"   /* they do not, but a warning begins */
#define INCIDENT_RECOVERY "recovery" /* they do not, and a harm ends */

struct incident {
    const char *kind; /* one of those, "verdict", "action", "fault", "mark" or "note" */
    char text[INCIDENT_TEXT_BYTES];
};

bool incident_is_harm(const char *kind);

/* False if a review does not stop at the event. */
bool incident_of(const struct event *event, struct incident *out);

#endif
