/*
 * observer_warning.h - what only the observer knows about its unattended work, and puts in its heartbeat.
 *
 * A warning is one clean line, "HEADLINE: DETAIL". Its numbers are in the detail, so the headline
 * changes only when there is news.
 *
 * Source  docs/reference/configuration.md "The budget"
 */
#ifndef FARSHORE_CORE_OBSERVER_WARNING_H
#define FARSHORE_CORE_OBSERVER_WARNING_H

#include <stdint.h>

#include "farshore/core/formats/names.h"

#define OBSERVER_WARNING_BYTES 1024
#define OBSERVER_WARNING_LINE "finding  " /* begins it in the output of `setup --unattended` */

enum observer_warning {
    WARNING_NO_ROOM,      /* a stream gets no mirror or tail mirror, because that does not fit */
    WARNING_WORK_QUEUE,   /* the same, because copies.auto_mirror_may_take_jobs does not name it */
    WARNING_OVER_BUDGET,  /* farshore uses more than copies.auto_mirror_share of a limit */
    WARNING_ERASED_EARLY, /* the eraser did not wait for copies.keep_deleted; no one has to act */
    OBSERVER_WARNINGS,
};
#define AUTO_MIRROR_WARNINGS WARNING_ERASED_EARLY /* those before it are of copies.auto_mirror */
extern const struct name_table names_observer_warning; /* in JSON: "no-room" */

/* A scheduled check that has been paused for longer is itself a warning. */
#define CHECK_PAUSE_MOST_NS (3600 * INT64_C(1000000000))

/* The state of the observer's scheduled check. It is all zero without --check-interval. */
struct scheduled_check {
    int64_t at_ns;        /* UTC: when its results were last confirmed; 0 never */
    int64_t paused_at_ns; /* UTC: since when an outage or a run has postponed it; 0 not */
    const char *problem;  /* the worst result that is not GO; NULL none */
    bool is_stop;         /* with that problem, a failover would not work */
};

#endif
