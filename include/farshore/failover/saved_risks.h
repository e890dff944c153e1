/*
 * saved_risks.h - what each printed phrase has accepted, so that it still counts when a risk has gone away.
 *
 * The files are in the user's state folder, and last for an hour. Without one, only the plan's own phrase counts.
 * Thread: any.
 */
#ifndef FARSHORE_FAILOVER_SAVED_RISKS_H
#define FARSHORE_FAILOVER_SAVED_RISKS_H

#include "farshore/core/guards/guard.h"

/* Save the risks of the report's short phrase; `worst` is as in short_phrase(). A failure is ignored. */
void saved_risks_write(const struct plan *plan, const struct guard_report *report,
                       enum guard_state worst);

/* Append what was saved for a phrase, for plan_facts.earlier_risks; nothing if there is no such file. */
void saved_risks_read(const char *phrase, struct strbuf *out);

#endif
