/*
 * worker_leads.h - since when does each DNS server lead users where it does?
 */
#ifndef FARSHORE_LAB_WORKER_LEADS_H
#define FARSHORE_LAB_WORKER_LEADS_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/core/json_out.h"
#include "lab/env/layout.h"

struct worker_leads;

/*
 * Start a thread that asks each of them for LAB_NATS_HOST several times a second.
 *
 * ports  of each DNS server.
 * Returns NULL when out of resources.
 */
struct worker_leads *worker_leads_open(const int ports[LAB_DNS_MAX]);

/* Write "leads":[{"server":"ns1","address":"127.0.1.1","since_ms":…}, …]; empty for NULL. */
void worker_leads_put(struct worker_leads *leads, struct json_out *out);

/* Wait until limit_mono_ms and free it; false when the thread does not end, it is then leaked. NULL is fine. */
bool worker_leads_close(struct worker_leads *leads, int64_t limit_mono_ms);

#endif
