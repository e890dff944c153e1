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

#include "farshore/core/formats/names.h"

#define OBSERVER_WARNING_BYTES 1024
#define OBSERVER_WARNING_LINE "finding  " /* begins it in the output of `setup --unattended` */

enum observer_warning {
    WARNING_NO_ROOM,     /* a stream gets no mirror or tail mirror, because that does not fit */
    WARNING_WORK_QUEUE,  /* the same, because copies.auto_mirror_may_take_jobs does not name it */
    WARNING_OVER_BUDGET, /* farshore uses more than copies.auto_mirror_share of a limit */
    OBSERVER_WARNINGS,
};
extern const struct name_table names_observer_warning; /* in JSON: "no-room" */

#endif
