/*
 * plan_command.h - the `farshore run` command that runs a plan, ready to paste into a POSIX shell.
 */
#ifndef FARSHORE_REPORT_PLAN_COMMAND_H
#define FARSHORE_REPORT_PLAN_COMMAND_H

#include "farshore/core/guards/guard.h"

/* Append the command without a newline. Its phrase accepts each WARN that can be waived, and it has
 * --waive for each such STOP. */
void plan_put_command(const struct plan *plan, const struct guard_report *report,
                      struct strbuf *out);

/* Append the confirmation phrase of that command. */
void plan_command_phrase(const struct plan *plan, const struct guard_report *report,
                         struct strbuf *out);

/* List the ids that the command gives to --waive, and return their number. `out` borrows from report. */
size_t plan_command_waivers(const struct guard_report *report, struct plan_waiver *out,
                            size_t most);

#endif
