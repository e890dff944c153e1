/*
 * dns.h - texts about DNS records, shared by the panel, the page and the wallboard.
 */
#ifndef FARSHORE_UI_PRIVATE_DNS_H
#define FARSHORE_UI_PRIVATE_DNS_H

#include "farshore/core/views/view_dns.h"

#define DNS_ROWS 256 /* shown at most; the rest is counted */
#define DNS_TEXT_BYTES 160

/* Records, the worst first, else in the order of the configuration. */
struct dns_rows {
    uint32_t count, all;
    uint32_t order[DNS_ROWS];
};

void dns_rows_read(const struct model *model, struct dns_rows *out);

/* A name as people write it: without the last dot. */
void dns_bare_text(const char *name, char *out, size_t out_bytes);

/* Like dns_bare_text(), followed by the type unless that is A. */
void dns_name_text(const struct dns_record_view *record, char *out, size_t out_bytes);

#define DNS_NO_WRITES "NO WRITES"

/* "OK", "MOVING" while a change propagates, or the problem: "EMPTY", or the target region's
 * verdict. */
const char *dns_state_word(const struct model *model, const struct dns_record_view *record);

/* The progress of a change: "1 of 2 name servers updated", then "2 of 5 resolvers, old answers
 * expire in 41s". Uses the longest form that fits into cols, or else the shortest. */
void dns_progress_text(const struct dns_record_view *record, int cols, char *out, size_t out_bytes);

#endif
