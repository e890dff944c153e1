/*
 * rows_transfer.h - what the gateways have sent from one region to another, and the price.
 */
#ifndef FARSHORE_CORE_ROWS_TRANSFER_H
#define FARSHORE_CORE_ROWS_TRANSFER_H

#include "core/model/rows.h"

struct cost_row {
    int64_t per_gb_micros; /* -1: no price */
    char *currency;
};

/* One direction. Bytes are headers and payloads, as the servers count them. */
struct transfer_row {
    uint32_t from, to;                   /* regions */
    int64_t first_mono_ns, last_mono_ns; /* of the reports */
    int64_t msgs, bytes;                 /* sent between these two */
    /* The connections that existed at the first report: their totals and ages at that time. */
    int64_t earlier_msgs, earlier_bytes;
    int64_t oldest_ns, youngest_ns;
    int64_t missed_ns; /* the longest uncounted time since the first report */
    char *tls_version; /* NULL: no TLS */
};

#endif
