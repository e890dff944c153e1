/*
 * live_run_dns.h - which DNS answers confirm a flip, and what the step says about them.
 */
#ifndef FARSHORE_FAILOVER_LIVE_RUN_DNS_H
#define FARSHORE_FAILOVER_LIVE_RUN_DNS_H

#include "farshore/connect/dns_records.h"
#include "farshore/core/views/view_dns.h"

/*
 * Decide how the record with wanted's name and type is confirmed, and set wanted->is_weighted.
 *
 * Returns NULL if DNS answers must show the change; otherwise the reason why they cannot, such as
 * "a private zone".
 */
const char *live_run_dns_wanted(const struct config *config, const struct dns_readings *reported,
                                struct dns_wanted *wanted);

/* Describe which DNS answers were checked. `unchecked` is a result of live_run_dns_wanted(). */
void live_run_dns_text(const struct dns_servers_view *servers, const char *unchecked, char *text,
                       size_t text_bytes);

#endif
