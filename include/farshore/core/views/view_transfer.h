/*
 * view_transfer.h - the data transfer across the gateways in each direction, projected and priced.
 *
 * Servers count headers and payloads only. The protocol lines and TLS records around them are
 * estimated; docs/tasks/monitoring.md has the method.
 */
#ifndef FARSHORE_CORE_VIEW_TRANSFER_H
#define FARSHORE_CORE_VIEW_TRANSFER_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/model/model.h"
#include "farshore/core/views/view_value.h"

#define TRANSFER_GB_BYTES INT64_C(1000000000)
#define TRANSFER_MONTH_DAYS 30
#define TRANSFER_TEXT_BYTES 48
#define TRANSFER_NOTE_BYTES 96
#define TRANSFER_NOTES 4

struct transfer_view {
    const char *from, *to;       /* regions; NULL in the total */
    enum trust trust;            /* TRUST_UNKNOWN: the window is too short for a projection */
    int64_t age_ns;              /* of the last report */
    int64_t window_ns;           /* over which it was measured; in the total, the shortest */
    int64_t msgs, payload_bytes; /* in the window, as the servers count them */
    int64_t overhead_bytes;      /* in the window; an estimate */
    int64_t day_bytes, month_bytes;
    int64_t day_micros, month_micros;    /* millionths of the currency; -1 without a price */
    int64_t watched_msgs, watched_bytes; /* since this process's first report; never decrease */
    bool has_tls;
    bool is_lower_bound; /* some connections were not counted for the whole window */
    bool is_rough;       /* so much of it is overhead that it can be more than 5 % off */
};

struct transfer_price {
    int64_t per_gb_micros; /* -1: none */
    const char *currency;  /* NULL none */
};

/* The directions in which a gateway connection was reported. */
size_t view_transfers(const struct model *model);
void view_transfer(const struct model *model, size_t index, struct transfer_view *out);

/* The sum of the projections; a lower bound while a direction is unknown or was never reported. */
void view_transfer_total(const struct model *model, struct transfer_view *out);

struct transfer_price view_transfer_price(const struct model *model);

/* A direction's figures as screens and `status` print them: "-" unknown, "~" stale, ">=" a bound. */
struct transfer_texts {
    char day[TRANSFER_TEXT_BYTES], month[TRANSFER_TEXT_BYTES], cost[TRANSFER_TEXT_BYTES];
    char window[TRANSFER_TEXT_BYTES];
    const char *accuracy; /* "" where there is nothing to add */
};

void transfer_texts(const struct transfer_view *view, struct transfer_texts *out);

/* Print an amount in millionths with the given number of decimals (0 to 6), rounded. */
void transfer_print_amount(char out[TRANSFER_TEXT_BYTES], int64_t micros, int decimals);

/* What a reader needs to know of the figures, a line of at most 78 columns each, most important first. */
size_t transfer_notes(const struct model *model, char out[TRANSFER_NOTES][TRANSFER_NOTE_BYTES]);

#endif
