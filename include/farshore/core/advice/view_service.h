/*
 * view_service.h - are the applications served now? They are if every stream accepts writes.
 *
 * A stream counts by where it works, and not by whether a run has moved it. Every screen and report takes
 * that answer from here.
 */
#ifndef FARSHORE_CORE_VIEW_SERVICE_H
#define FARSHORE_CORE_VIEW_SERVICE_H

#include <stdint.h>

struct alarms_view;
struct model;

#define SERVICE_NAMES_BYTES 112

/* Mirrors and farshore's own streams are left out. */
struct service_view {
    uint32_t down;        /* streams that accept no writes, for any reason */
    uint32_t in_outage;   /* of those: their region is DOWN, and nothing has replaced them */
    uint32_t left_behind; /* of those: a failover has moved other streams of that region */
    uint32_t named;       /* how many of all are in the next */
    char names[SERVICE_NAMES_BYTES]; /* "LATE, NEWS and 2 more"; "" if none is down */
};

/* alarms is the result of view_alarms(). */
void view_service(const struct model *model, const struct alarms_view *alarms,
                  struct service_view *out);

#endif
