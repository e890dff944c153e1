/*
 * summary_impl.h - what the files that write a plan's summary share.
 */
#ifndef FARSHORE_REPORT_SUMMARY_IMPL_H
#define FARSHORE_REPORT_SUMMARY_IMPL_H

#include "farshore/report/plan_summary.h"

struct summary {
    const struct plan *plan;
    const struct guard_report *report;
    struct estimate estimate;
    const struct phases *phases; /* of the estimate */
    struct strbuf text;          /* of the row that is being written */
    summary_row_fn *add;
    void *context;
};

/* Pass on the text as a row, and empty it. */
void summary_end_row(struct summary *summary, enum summary_kind kind, enum severity severity,
                     const char *label);

/* Append the separator, unless the text is empty. */
void summary_separate(const char *separator, struct strbuf *out);

/* Append a stream's name, with its account if the plan has that name in another account too. */
void summary_put_stream(const struct plan *plan, const char *account, const char *name,
                        struct strbuf *out);

/* summary_effects.c: "This will", and "Only" for a plan of chosen streams. */
void summary_add_effects(struct summary *summary);

/* summary_loss.c */
int64_t summary_count_unrecoverable(const struct plan *plan); /* an upper bound; -1 unknown */
void summary_add_loss(struct summary *summary);
void summary_add_repeats(struct summary *summary);
void summary_add_undo(struct summary *summary);
void summary_add_old_region(struct summary *summary);

/* summary_guards.c */
void summary_add_stops(struct summary *summary);
void summary_add_warnings(struct summary *summary);
void summary_add_checks(struct summary *summary);

#endif
