/*
 * plan_summary.h - what an operator must know of a plan before confirming it, as rows of text.
 *
 * The console's form and `farshore plan` both print these rows first. All functions are pure.
 */
#ifndef FARSHORE_REPORT_PLAN_SUMMARY_H
#define FARSHORE_REPORT_PLAN_SUMMARY_H

#include "farshore/base/strbuf.h"
#include "farshore/core/estimate.h"
#include "farshore/core/guard.h"

enum summary_kind {
    SUMMARY_FACT,       /* "This will", "You lose", "Undo" */
    SUMMARY_NAMES,      /* the fact that depends on keep_names */
    SUMMARY_IN_PHRASE,  /* a fact that a form says beside its confirmation phrase instead */
    SUMMARY_AFTERWARDS, /* what to do after the run, which NEXT repeats then */
    SUMMARY_IF_ALIVE,   /* what the silent region does if it is only cut off */
    SUMMARY_FINDING,
    SUMMARY_PASSED,
    SUMMARY_ESTIMATE,
    SUMMARY_STEPS,
};

/* The strings are valid until the callback returns. */
struct summary_row {
    enum summary_kind kind;
    enum severity severity;
    const char *label; /* "You lose", "WARN", "PASSED"; "" continues the row above */
    const char *text;
    const struct guard_finding *finding; /* of SUMMARY_FINDING */
    uint32_t more;                       /* further findings like it, which have no row */
    const struct estimate *estimate;     /* of SUMMARY_ESTIMATE and SUMMARY_STEPS */
};

typedef void summary_row_fn(void *context, const struct summary_row *row);

/* Call `add` for each row, in the order of the kinds. The plan has no `lack`. */
void plan_summarize(const struct plan *plan, const struct guard_report *report, summary_row_fn *add,
                    void *context);

/* True if the operator can choose keep_names for this verb. */
bool plan_offers_names(enum plan_verb verb);

/* True if the finding gets a row: not the confirmation phrase, nor what no plan can check. */
bool plan_lists_finding(const struct guard_finding *finding);

enum severity plan_finding_severity(const struct guard_finding *finding);

/* Append "3-312", "7" or "at least 3". high < 0: unknown. */
void plan_put_range(int64_t low, int64_t high, struct strbuf *out);

/* Append the values of a DNS record, a JSON array, as "192.0.2.1, 192.0.2.2". NULL: "unknown". */
void plan_put_values(const char *json, struct strbuf *out);

#endif
