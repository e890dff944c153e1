/*
 * guard_briefs.h - how a summary shortens findings: one line for all streams of a reason, the notes
 * that it leaves out, and the STOPs that only follow from another one.
 */
#ifndef FARSHORE_REPORT_GUARD_BRIEFS_H
#define FARSHORE_REPORT_GUARD_BRIEFS_H

#include "farshore/core/guards/guard.h"

#define BRIEF_AMOUNT "{n}" /* in a brief: the sum of the findings' amounts, as "up to 3 messages" */

/* What a finding means, in words that fit one stream or many. NULL if there are
 * none, so that the finding's own text is shown. */
const char *guard_brief(const struct guard_finding *finding);

/* True for a note that is known to lose no message. */
bool guard_is_minor_note(const struct guard_finding *finding);

/* The most severe finding by which the run can lose messages that its plan does not count; NULL none. */
const struct guard_finding *guard_worst_loss(const struct guard_report *report);

/* "NOTE", "WAIVED": the label of a listed finding's row. */
const char *guard_row_label(const struct guard_finding *finding);

/* True if `effect` is a STOP that the STOP `cause` explains. */
bool guard_explains(const struct guard_finding *cause, const struct guard_finding *effect);

#endif
