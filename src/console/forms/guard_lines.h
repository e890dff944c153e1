/*
 * guard_lines.h - the findings of a plan's guards as lines of its form.
 */
#ifndef FARSHORE_CONSOLE_GUARD_LINES_H
#define FARSHORE_CONSOLE_GUARD_LINES_H

#include "farshore/core/guards/guard.h"
#include "farshore/ui/form.h"

/* Add the finding's remedy, if it has one for the console. */
void guard_lines_remedy(const struct plan *plan, const struct guard_finding *finding,
                        struct ui_form *out);

/* Add every finding in full with its age, worst first. A large group of similar findings is shown
 * once, and its streams are listed at the end. */
void guard_lines_all(const struct plan *plan, const struct guard_report *report,
                     struct ui_form *out);

/* End the form with what each token of its confirmation phrase accepts. */
void guard_lines_accepted(const char *phrase, struct ui_form *out);

/* The command that opens this plan's form again, without its colon. */
const char *guard_lines_command(const struct plan *plan);

#endif
