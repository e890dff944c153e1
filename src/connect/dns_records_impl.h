/*
 * dns_records_impl.h - configured DNS records: dns_records.c opens them, dns_told.c and dns_doubts.c ask for them.
 */
#ifndef FARSHORE_CONNECT_DNS_RECORDS_IMPL_H
#define FARSHORE_CONNECT_DNS_RECORDS_IMPL_H

#include "config/config.h"
#include "dns_records.h"

/* Where a provider's secret comes from; fetched for each request anew. */
struct source {
    const struct config_secret *secret;
    const char *config_path;
};

struct entry {
    struct source key, secret;
    struct arc_setup *arc;     /* NULL none */
    char why[ERR_TEXT_BYTES];  /* it cannot be used; "" it can */
    struct dns_asking *asking; /* a question that nobody waits for any more; NULL none */
};

/* What health checks said of a target. */
struct received {
    struct plan_doubt doubt;
    int64_t mono_ns; /* 0 never */
};

struct dns_records {
    const struct config *config;
    struct run_provider *providers; /* in the configuration's order; NULL: it cannot be used */
    struct entry *entries;
    struct plan_record *rows;  /* without what is read */
    struct received *received; /* one for each target of each row */
    size_t received_count;
    size_t count; /* of providers */
};

/* Wait for the end of a question, and free what it told. NULL is fine. */
void dns_asking_end(struct dns_asking *asking);

/* Add the doubts that need no request to what was just read, so that a failover has them too. */
void dns_take_offline_doubts(struct dns_records *records, struct dns_readings *reported);

/* ---- dns_restore.c ---- */

struct flip_history;

/* out has a zeroed row for each of the record's targets, which borrows from history. is_local: it is only this machine's. */
void dns_restore_decide(const struct provider *provider, const struct flip_history *history,
                        bool is_local, const struct plan_record *record, struct plan_restore *out);
void dns_restores_free(struct dns_restores *restores); /* NULL is fine */

#endif
