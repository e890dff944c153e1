/*
 * rows_sourcing.h - the rows of stream sources: one for each entry of a stream's `sources`.
 *
 * Rows name their streams, because an origin may be unknown or in another domain.
 */
#ifndef FARSHORE_CORE_ROWS_SOURCING_H
#define FARSHORE_CORE_ROWS_SOURCING_H

#include "rows.h"

/* A sample of an origin's last sequence. */
struct sourcing_mark {
    uint64_t seq;
    int64_t mono_ns; /* NEVER: there is none */
};

struct sourcing_row {
    char *account_key, *origin, *external, *stream, *filter; /* the key, in this order */
    char *transforms, *error;
    int64_t lag;
    int64_t report_mono_ns, contact_mono_ns; /* NEVER */
    int64_t taken_mono_ns;                   /* of the last event, also of a handed-over one */
    int64_t behind_mono_ns;                  /* since when every report has had a lag; NEVER */
    bool has_contact;                        /* by the last report */
    bool is_lag_settled;     /* the last two reports had no contact, and the same lag */
    bool is_origin_replaced; /* recreated or rolled back: reused sequences are skipped */
    int64_t origin_created_ns, stream_created_ns;
    struct sourcing_mark reached; /* everything up to it has arrived */
    struct sourcing_mark next;    /* becomes `reached` once a report proves that */
    struct sourcing_mark cut;     /* nothing after it has arrived */
    enum mirror_state state;
};

struct sourcing_table {
    struct sourcing_row *rows; /* sorted by key: an origin's sources are adjacent */
    uint32_t count, capacity;
};

#endif
