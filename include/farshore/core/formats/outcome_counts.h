/*
 * outcome_counts.h - the numbers in a run's outcome (run_outcome.h) and in the results of its copy steps.
 *
 * Each of those texts has `counts` beside it, in journals, events and the model: its numbers as a JSON
 * object. Reports read only that, so the texts may be reworded. Those of a run reach every console and
 * recording, however long the plan is.
 */
#ifndef FARSHORE_CORE_OUTCOME_COUNTS_H
#define FARSHORE_CORE_OUTCOME_COUNTS_H

#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/run_outcome.h"

#define COUNTS_BYTES 768
#define LEFT_OUT_BYTES 80

/* What became of unreplicated messages. No message is in two counts, apart from `in_doubt`. */
struct copy_tally {
    int64_t recovered;   /* copied by the process that finished the step */
    int64_t in_doubt;    /* of those: the promoted stream may have had a retry of them */
    int64_t present;     /* the promoted stream had them before that */
    int64_t not_needed;  /* expired, superseded or acknowledged */
    int64_t refused;     /* by the promoted stream, and saved elsewhere */
    int64_t conflicting; /* with newer writes, and saved elsewhere */
    int64_t stranded;    /* at least so many are in folders that were not read */
    int64_t lost;        /* at least so many are in no source */
    bool has_unread;     /* folders were not read, so more may be stranded */
    bool is_open;        /* more may be lost */
};

/* As a JSON object. Reading fails for NULL. */
const char *copy_tally_json(const struct copy_tally *tally, char out[COUNTS_BYTES]);
bool copy_tally_read(const char *json, struct copy_tally *out);

/* True if no message was copied, and none is missing. */
bool copy_tally_is_idle(const struct copy_tally *tally);

/* Append "2,109 messages recovered, 212 not needed, 0 lost". */
void copy_tally_print(const struct copy_tally *tally, struct strbuf *out);

struct outcome_counts {
    int64_t streams;      /* that the run moved or reconciled; 0 if the outcome does not say */
    int64_t streams_read; /* of those: a reconcile had a source to read */
    int64_t bare;         /* streams without a mirror that a failover left behind */
    int64_t during_run;   /* streams that a failover reconciled, because their region responded */
    int64_t left_out;     /* streams that --except named */
    char left_out_names[LEFT_OUT_BYTES]; /* "A, B and 3 more" */
    bool was_dns_there;                  /* all records pointed to the new region before the run */
    bool has_estimate;                   /* of a failover: the next two */
    struct message_range stranded, lost;
    bool has_tally;
    bool is_uncounted; /* a copy step has left no tally */
    struct copy_tally tally;
};

const char *outcome_counts_json(const struct outcome_counts *counts, char out[COUNTS_BYTES]);

/* Versions up to 0.5.0 stored no JSON, so their text is read instead. What neither has stays zero. */
struct outcome_counts outcome_counts_read(const char *json, const char *text);

/* The result of a step that copies unreplicated messages: COPY, or ERASE if the region responds. */
struct step_counts {
    int64_t found, copied;  /* -1 unknown */
    int64_t finished;       /* not in `found`: acknowledged by their consumers */
    bool has_warning;       /* the result says that something is missing or needs attention */
    struct copy_tally left; /* from `refused` on */
};

#define STEP_COUNTS_UNKNOWN ((struct step_counts){.found = -1, .copied = -1})

const char *step_counts_json(const struct step_counts *counts, char out[COUNTS_BYTES]);
struct step_counts step_counts_read(const char *json, const char *text);

#endif
