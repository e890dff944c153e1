/*
 * guard_lines.h - the findings of a plan's guards as lines of its form.
 */
#ifndef FARSHORE_CONSOLE_GUARD_LINES_H
#define FARSHORE_CONSOLE_GUARD_LINES_H

#include "farshore/ui/form.h"
#include "report/plan/plan_summary.h"

/* Add one finding of the plan's summary to the form. A STOP is followed by its remedy. */
void guard_lines_row(const struct plan *plan, const struct summary_row *row, struct ui_form *out);

/* Add every finding in full with its age, worst first. A large group of similar findings is shown
 * once, with a list of its streams. */
void guard_lines_all(const struct plan *plan, const struct guard_report *report,
                     struct ui_form *out);

/* End the form with what each token of its confirmation phrase accepts. */
void guard_lines_accepted(const char *phrase, struct ui_form *out);

#endif
