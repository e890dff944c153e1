/*
 * guard_groups.h - findings that differ only in their stream or record, so that text and forms can
 * show every kind of reason once before they list hundreds of streams.
 */
#ifndef FARSHORE_REPORT_GUARD_GROUPS_H
#define FARSHORE_REPORT_GUARD_GROUPS_H

#include "farshore/core/guard.h"

#define GUARD_GROUP_SHOWN 3 /* a group of up to so many findings is shown in full */

/* The index of the next finding after `at` with the same guard, result and kind; report->count if none. */
uint32_t guard_group_next(const struct guard_report *report, uint32_t at);

/* The size of the group that begins at `at`; 0 if an earlier finding belongs to it. */
uint32_t guard_group_size(const struct guard_report *report, uint32_t at);

#endif
