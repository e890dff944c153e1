/*
 * review_recovery.h - the unreplicated messages that an incident's runs copied back.
 */
#ifndef FARSHORE_REPORT_REVIEW_RECOVERY_H
#define FARSHORE_REPORT_REVIEW_RECOVERY_H

#include "review.h"

struct recovered_stream {
    char *name;            /* "ORDERS" or "APP/ORDERS", as in the ids of steps */
    int64_t found, copied; /* unreplicated messages; -1 unknown */
    bool is_uncounted;     /* a step has no count, so `copied` is a lower bound */
    bool is_short;         /* its last step says that messages are still missing */
    const char *result;    /* of its last step that had something to say; borrowed */
};

struct review_recovery {
    struct recovered_stream *streams;
    struct tally tally; /* no stream: no copy step was recorded */
    int64_t copied;
    size_t uncounted, short_streams;
    bool has_found;     /* any unreplicated message */
    bool has_uncopied;  /* one was found and not copied: it was there already, or left out */
    bool is_unfinished; /* a reconcile began and is not done */
};

/* Call after review_end(). Free the result with review_recovery_free(). */
void review_recovery(const struct review *review, const struct review_incident *incident,
                     struct review_recovery *out);
void review_recovery_free(struct review_recovery *recovery);

#endif
