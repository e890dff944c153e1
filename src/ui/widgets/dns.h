/*
 * dns.h - what the panel, the page and the wallboard say alike of DNS records.
 */
#ifndef FARSHORE_UI_PRIVATE_DNS_H
#define FARSHORE_UI_PRIVATE_DNS_H

#include "farshore/core/view_dns.h"

#define DNS_ROWS 256 /* shown at most; the rest is counted */
#define DNS_TEXT_BYTES 160

/* Records, the worst first, else in the order of the configuration. */
struct dns_rows {
    uint32_t count, all;
    uint32_t order[DNS_ROWS];
};

void dns_rows_read(const struct model *model, struct dns_rows *out);

/* "DNS record MISSING": what is wrong with where all names lead; SEV_OK and "": nothing is. */
/* Of all names together: two that lead to different regions are MIXED. */
enum dns_verdict dns_total_verdict(const struct dns_total_view *total);

enum severity dns_trouble_text(const struct dns_total_view *total, char *out, size_t out_bytes);

/* A name as people write it: without the last dot. */
void dns_bare_text(const char *name, char *out, size_t out_bytes);

/* The same; the type behind it where it is not A. */
void dns_name_text(const struct dns_record_view *record, char *out, size_t out_bytes);

/*
 * "OK"; else what is wrong, in one or two words: "EMPTY", or how the region fares that users are sent to.
 * A change that spreads is "MOVING".
 */
const char *dns_state_word(const struct model *model, const struct dns_record_view *record);

/*
 * How far a change is: "2 of 5 resolvers, old answers expire in 41s", before that "1 of 2 name servers
 * updated", in the fullest form that fits into cols; the shortest one where none does.
 */
void dns_progress_text(const struct dns_record_view *record, int cols, char *out, size_t out_bytes);

#endif
