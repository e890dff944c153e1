/*
 * guard_groups.h - which findings people are shown, and which of them differ only in their stream or
 * record, so that text and forms can show every kind of reason once.
 */
#ifndef FARSHORE_REPORT_GUARD_GROUPS_H
#define FARSHORE_REPORT_GUARD_GROUPS_H

#include "farshore/core/guards/guard.h"

/* True if the finding is listed: not the confirmation phrase, nor what no plan can check. */
bool guard_is_listed(const struct guard_finding *finding);

enum severity guard_severity(const struct guard_finding *finding);

/* True if the finding is of the guard with this id. Either id may have a ":STREAM". */
bool guard_has_number(const struct guard_finding *finding, const char *id);

/* The index of the next finding after `at` with the same guard, result and kind; report->count if none. */
uint32_t guard_group_next(const struct guard_report *report, uint32_t at);

/* The size of the group that begins at `at`; 0 if an earlier finding belongs to it. */
uint32_t guard_group_size(const struct guard_report *report, uint32_t at);

#endif
