/*
 * review_times.h - the key times of a post-mortem, compared with the objectives.
 */
#ifndef FARSHORE_REPORT_REVIEW_TIMES_H
#define FARSHORE_REPORT_REVIEW_TIMES_H

#include "farshore/core/advice/view_incident.h"
#include "farshore/report/review.h"

enum objective_result {
    OBJECTIVE_NONE, /* no objective, or not measured */
    OBJECTIVE_OPEN, /* the recording does not cover enough to decide */
    OBJECTIVE_MET,
    OBJECTIVE_MISSED
};

extern const struct name_table names_objective_result;

struct review_time {
    const char *id;               /* in JSON: "declared" */
    const char *words;            /* for people: "declared DOWN" */
    struct instant when;          /* unset if it did not happen or was not recorded */
    char after[STAGE_TEXT_BYTES]; /* since the first row, as on the console: "1:52"; "-" none */
    char how[160];                /* the source, or why there is no time; untrusted text */
    const char *objective;        /* the configuration's key: "stream_rto"; NULL none */
    int64_t objective_ns;
    enum objective_result result;
};

#define REVIEW_TIMES 11

/* The JSON's `times`, in the order in which they should happen. Returns how many. */
size_t review_times(const struct review *review, const struct review_incident *incident,
                    struct review_time out[REVIEW_TIMES]);

/*
 * The stages of the console's incident line, with its names, times and objectives. Returns how many.
 *
 * The first row is the outage, from which the others count. Stages that were not needed are left out.
 * An objective that no stage can judge has its row of review_times() instead.
 */
size_t review_stages(const struct review *review, const struct review_incident *incident,
                     struct review_time out[REVIEW_TIMES]);

/* The oldest message that a promotion would have lost, against the RPO; -1 unknown. */
int64_t review_rpo(const struct review *review, const struct review_loss *rows, size_t count,
                   enum objective_result *result);

/* "+00:01:12.3", "-00:00:04.0"; out: DURATION_TEXT_BYTES. Returns out. */
const char *offset_text(char *out, int64_t ns);

#endif
