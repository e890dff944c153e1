/*
 * plan_summary.h - what an operator must know of a plan before confirming it, as rows of text.
 *
 * The console's form and `farshore plan` both print these rows. Their number does not depend on the
 * number of streams, and they name neither keys nor options. All functions are pure.
 */
#ifndef FARSHORE_REPORT_PLAN_SUMMARY_H
#define FARSHORE_REPORT_PLAN_SUMMARY_H

#include "farshore/base/strbuf.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/plan/estimate.h"

#define SUMMARY_EFFECTS_LABEL "This will" /* of the row that says what the plan does */
#define SUMMARY_LOSS_LABEL "You lose"
#define SUMMARY_TIME_LABEL "Takes"

enum summary_kind {
    SUMMARY_STOP,    /* a cause that blocks the plan; the caller adds its remedy */
    SUMMARY_OFFER,   /* after the STOPs: guard_report.offer; the caller adds how to take it */
    SUMMARY_FACT,    /* "This will", "You lose", "No undo", "Takes" */
    SUMMARY_NAMES,   /* the fact that depends on keep_names */
    SUMMARY_WARNING, /* a WARN, an accepted risk, or a note that can lose messages */
    SUMMARY_CHECKS,  /* how many guards gave each result */
    SUMMARY_DETAIL,  /* shown only on request */
};

/* The strings are valid until the callback returns. */
struct summary_row {
    enum summary_kind kind;
    enum severity severity;
    const char *label; /* "You lose", "WARN"; "" continues the row above */
    const char *text;
    const struct guard_finding *finding; /* of SUMMARY_STOP */
    const char *ids;                     /* of SUMMARY_STOP: its guards, as "G1, G2, G3" */
};

typedef void summary_row_fn(void *context, const struct summary_row *row);

/* Call `add` for each row, in the order in which they are read. The plan has no `lack`. */
void plan_summarize(const struct plan *plan, const struct guard_report *report, summary_row_fn *add,
                    void *context);

/* True if the operator can choose keep_names for this verb. */
bool plan_offers_names(enum plan_verb verb);

/* True if keep_names can be chosen, and makes a difference to this plan. */
bool plan_has_names_choice(const struct plan *plan);

/* The number of streams that the confirmation phrase names. */
uint32_t plan_count_phrase_streams(const struct plan *plan);

/* Append "3-312", "7" or "at least 3". high < 0: unknown. */
void plan_put_range(int64_t low, int64_t high, struct strbuf *out);

/* Append the values of a DNS record, a JSON array, as "192.0.2.1, 192.0.2.2". NULL: "unknown". */
void plan_put_values(const char *json, struct strbuf *out);

#endif
