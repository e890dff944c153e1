/*
 * dns_records_impl.h - state shared by dns_records.c, dns_read.c, dns_health.c and dns_restore.c.
 */
#ifndef FARSHORE_CONNECT_DNS_RECORDS_IMPL_H
#define FARSHORE_CONNECT_DNS_RECORDS_IMPL_H

#include "farshore/config/config.h"
#include "farshore/connect/dns_records.h"

/* The source of a provider's secret, which is fetched again for each request. */
struct source {
    const struct config_secret *secret;
    const char *config_path;
};

struct entry {
    struct source key, secret;
    struct arc_setup *arc;     /* NULL none */
    char why[ERR_TEXT_BYTES];  /* why the provider is unusable; "" if it is usable */
    struct dns_asking *asking; /* a read that missed its deadline; NULL if none */
};

/* The cached health check result for a target. */
struct received {
    struct plan_warning warning;
    int64_t mono_ns; /* 0 never */
    uint64_t digest; /* of the records that it is about */
};

struct dns_records {
    const struct config *config;
    struct run_provider *providers; /* in the configuration's order; NULL: it cannot be used */
    struct entry *entries;
    struct plan_record *rows;  /* as configured, without the providers' values */
    struct received *received; /* for each target of each row, then for each row's own values */
    size_t received_count;     /* of targets */
    size_t count;              /* of providers */
};

/* Wait for a read to end, and free its results. Accepts NULL. */
void dns_asking_end(struct dns_asking *job);

/* Add the health warnings that need no request, so that a failover gets them too. */
void dns_take_offline_warnings(struct dns_records *records, struct dns_readings *reported);

/* ---- dns_restore.c ---- */

struct flip_history;

/* `out` has a zeroed row for each of the record's targets, and will borrow from `history`.
 * `is_local` means that the history has only this machine's flips. */
void dns_restore_decide(const struct provider *provider, const struct flip_history *history,
                        bool is_local, const struct plan_record *record, struct plan_restore *out);
void dns_restores_free(struct dns_restores *restores); /* NULL is fine */

#endif
