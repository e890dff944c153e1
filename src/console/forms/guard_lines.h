/*
 * guard_lines.h - the findings of a plan's guards as lines of its form.
 */
#ifndef FARSHORE_CONSOLE_GUARD_LINES_H
#define FARSHORE_CONSOLE_GUARD_LINES_H

#include "farshore/core/guard.h"
#include "farshore/ui/form.h"

/* Each kind of STOP, then each kind of WARN; or one line that says that there is none. */
void guard_lines_obstacles(const struct plan *plan, const struct guard_report *report,
                           struct ui_form *out);

/* All streams or records of each kind that guard_lines_obstacles() only counted. */
void guard_lines_subjects(const struct guard_report *report, struct ui_form *out);

/* The guards that were not checked, then those that are GO. */
void guard_lines_others(const struct plan *plan, const struct guard_report *report,
                        struct ui_form *out);

#endif
