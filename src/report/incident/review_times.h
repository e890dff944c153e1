/*
 * review_times.h - the moments that a post-mortem asks for, held against the objectives.
 */
#ifndef FARSHORE_REPORT_REVIEW_TIMES_H
#define FARSHORE_REPORT_REVIEW_TIMES_H

#include "review.h"

enum objective_result {
    OBJECTIVE_NONE, /* there is none, or nothing could measure it */
    OBJECTIVE_OPEN, /* the recording ends, or begins, where it cannot be told */
    OBJECTIVE_MET,
    OBJECTIVE_MISSED
};

extern const struct name_table names_objective_result;

struct review_time {
    const char *id;        /* in JSON: "declared" */
    const char *words;     /* for people: "declared DOWN" */
    struct instant when;   /* not set: it did not happen, or nobody recorded it */
    char how[160];         /* what says so, or why there is no time; text from outside is in it */
    const char *objective; /* the configuration's key: "stream_rto"; NULL none */
    int64_t objective_ns;
    enum objective_result result;
};

#define REVIEW_TIMES 10

/* In the order in which they should happen. Returns how many. */
size_t review_times(const struct review *review, const struct review_incident *incident,
                    struct review_time out[REVIEW_TIMES]);

/* The oldest message that a promotion would have lost, against the RPO; -1 unknown. */
int64_t review_rpo(const struct review *review, const struct review_incident *incident,
                   enum objective_result *result);

/* "+00:01:12.3", "-00:00:04.0"; out: DURATION_TEXT_BYTES. Returns out. */
const char *offset_text(char *out, int64_t ns);

#endif
