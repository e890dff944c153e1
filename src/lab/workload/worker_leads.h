/*
 * worker_leads.h - the address that each DNS server returns, and since when.
 */
#ifndef FARSHORE_LAB_WORKER_LEADS_H
#define FARSHORE_LAB_WORKER_LEADS_H

#include <stdint.h>

#include "farshore/core/util/json_out.h"
#include "lab/env/layout.h"

struct worker_leads;

/* Start a thread that queries each server for LAB_NATS_HOST several times a second. NULL on
 * failure. */
struct worker_leads *worker_leads_open(const int ports[LAB_DNS_MAX]);

/* Write "leads":[{"server":"ns1","address":"127.0.1.1","since_ms":…}, …]; empty for NULL. */
void worker_leads_put(struct worker_leads *leads, struct json_out *out);

/*
 * Join the thread until limit_mono_ms, and free it (NULL is fine). False if it hangs: it is leaked.
 */
bool worker_leads_close(struct worker_leads *leads, int64_t limit_mono_ms);

#endif
