/*
 * review_recovery.h - the unreplicated messages that an incident's runs copied back, by stream and by run.
 */
#ifndef FARSHORE_REPORT_REVIEW_RECOVERY_H
#define FARSHORE_REPORT_REVIEW_RECOVERY_H

#include "farshore/core/formats/outcome_counts.h"
#include "farshore/report/review.h"

/* What a run can leave of a stream for a later one. */
enum remainder {
    REMAINDER_SAVED,   /* refused or conflicting messages */
    REMAINDER_MISSING, /* messages that it did not find */
    REMAINDERS,
};

struct recovery_run {
    const struct review_action *action;
    struct outcome_counts outcome; /* all zero unless it is DONE */
    struct copy_tally tally;       /* its outcome's, or else what its steps report */
    bool has_copies;               /* it has a tally, or a step that copies */
    bool is_uncounted;             /* the tally lacks the counts of a step */
    bool has_repeated;             /* an earlier run may have found the same messages */
    bool is_rest_uncounted;        /* it lacks only a count of what was not needed */
    /* The streams of which it left something, and those of them that a later run has read again. */
    size_t left[REMAINDERS], read_again[REMAINDERS];
};

struct recovered_stream {
    char *name;            /* "ORDERS" or "APP/ORDERS", as in the ids of steps */
    int64_t found, copied; /* unreplicated messages; -1 unknown */
    bool is_uncounted;     /* a step has no count, so `copied` is a lower bound */
    bool is_short;         /* its last step says that messages are still missing */
    bool is_read;          /* a step is done */
    bool is_imported;      /* one of them read the gates' folders */
    const char *result;    /* of its last step that had something to say; borrowed */
    struct recovery_run *left_by[REMAINDERS]; /* NULL: nothing is left */
    struct {
        const struct recovery_run *run;
        int64_t found, copied, conflicting;
    } latest; /* the counts of the latest run alone */
};

struct review_recovery {
    struct recovered_stream *streams;
    struct tally tally; /* no stream: no copy step was recorded */
    int64_t copied;
    size_t uncounted;                         /* streams */
    struct recovery_run runs[REVIEW_ACTIONS]; /* all of the incident that were not refused */
    size_t run_count;
};

/* Call after review_end(). The result points into itself; free it with review_recovery_free(). */
void review_recovery(const struct review *review, const struct review_incident *incident,
                     struct review_recovery *out);
void review_recovery_free(struct review_recovery *recovery);

#endif
