/*
 * plan_command.h - the `farshore run` command that runs a plan, ready to paste into a POSIX shell.
 */
#ifndef FARSHORE_REPORT_PLAN_COMMAND_H
#define FARSHORE_REPORT_PLAN_COMMAND_H

#include "farshore/core/guard.h"

/* Append the command without a newline. It waives each finding of the report that can be waived. */
void plan_put_command(const struct plan *plan, const struct guard_report *report,
                      struct strbuf *out);

/* Append the confirmation phrase of that command. */
void plan_command_phrase(const struct plan *plan, const struct guard_report *report,
                         struct strbuf *out);

#endif
