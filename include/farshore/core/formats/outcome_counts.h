/*
 * outcome_counts.h - the numbers in a run's outcome (run_outcome.h): printed by the run, and read back by reports.
 *
 * The outcome is the only count that reaches every console and recording, however long the plan is. A report
 * that reads it cannot disagree with what the operator saw.
 */
#ifndef FARSHORE_CORE_OUTCOME_COUNTS_H
#define FARSHORE_CORE_OUTCOME_COUNTS_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/run_outcome.h"

/* What became of unreplicated messages. No message is in two counts. */
struct copy_tally {
    int64_t recovered;   /* copied by the process that finished the step */
    int64_t present;     /* the promoted stream had them before that */
    int64_t not_needed;  /* expired, superseded or acknowledged */
    int64_t refused;     /* by the promoted stream, and saved elsewhere */
    int64_t conflicting; /* with newer writes, and saved elsewhere */
    int64_t stranded;    /* at least so many are in folders that were not read */
    int64_t lost;        /* at least so many are in no source */
    bool has_unread;     /* folders were not read, so more may be stranded */
    bool is_open;        /* more may be lost */
};

/* Takes the place of a tally if a step has left none. */
#define OUTCOME_UNCOUNTED "an unknown number of messages recovered"

/* Follows the count of streams that a failover has reconciled itself, because their region responded. */
#define OUTCOME_DURING_RUN " reconciled during the run"

/* True if no message was copied, and none is missing. */
bool copy_tally_is_idle(const struct copy_tally *tally);

/* Append "2,109 messages recovered, 212 not needed, 0 lost". */
void copy_tally_print(const struct copy_tally *tally, struct strbuf *out);

struct outcome_counts {
    int64_t streams;      /* that the run moved or reconciled; 0 if the outcome does not say */
    int64_t streams_read; /* of those: a reconcile had a source to read */
    int64_t bare;         /* streams without a mirror that a failover left behind */
    int64_t during_run;   /* streams of OUTCOME_DURING_RUN */
    bool has_estimate;    /* of a failover: the next two */
    struct message_range stranded, lost;
    bool has_tally, is_uncounted;
    struct copy_tally tally;
};

/* Read a completed run's final text, which may be NULL. What this version cannot read stays zero. */
struct outcome_counts outcome_counts_read(const char *text);

#endif
