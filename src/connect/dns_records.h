/*
 * dns_records.h - the configured DNS records at their providers, for those who may lead users elsewhere.
 *
 * Opened by `plan`, `run`, `check`, the console and the observer: keys are fetched for each request, and never by the
 * wallboard.
 *
 * Thread  any but the loop's, one at a time: reading waits for providers.
 */
#ifndef FARSHORE_CONNECT_DNS_RECORDS_H
#define FARSHORE_CONNECT_DNS_RECORDS_H

#include "config/config_types.h"
#include "farshore/actions/run.h"
#include "farshore/core/plan.h"

struct dns_records;

/*
 * Open the providers of all records; NULL in out when the configuration has none.
 *
 * config       outlives them.
 * is_stopping  set: whoever waits gives up; or NULL.
 * Returns      ST_OK also when a provider cannot be used: its records say why. ST_NO_MEMORY.
 */
enum fs_status dns_records_open(struct dns_records **out, const struct config *config,
                                const atomic_bool *is_stopping, struct err *err);
/* Waits for who was asked and has not answered yet. */
void dns_records_close(struct dns_records *records);

/* For run_options. NULL is fine, and has none. */
const struct run_provider *dns_records_providers(const struct dns_records *records, size_t *count);

/* How the read of one record went. */
struct dns_read_result {
    enum fs_status status;        /* of provider_read(); ST_INVALID: the provider cannot be used */
    bool is_throttled;            /* it failed for the provider's rate limit */
    bool is_slow;                 /* it took longer than a failover waits */
    const struct record_set *set; /* with ST_OK */
};

/* What the providers told, for a plan's facts. Zero-initialise; dns_readings_end() frees. */
struct dns_readings {
    struct plan_record *rows;
    struct dns_read_result *results; /* one for each row */
    size_t count;
    struct dns_asking *
        *askings; /* a provider each, where the rows' texts lie; NULL: it told nothing */
    size_t asking_count;
    struct plan_doubt *doubts;
    struct dns_restores *restores;
    int64_t read_mono_ns; /* when they were asked; 0 never */
    int64_t took_ns;      /* for so long all of them together */
};

/* How long a plan waits for them. Streams that are to move do not wait for DNS: records that are not told in time stay. */
int64_t dns_wait_ns(enum plan_verb verb);

/* Ask all of them at once, for at most wait_ns; INT64_MAX: for as long as their requests may take. What was told before
 * is freed. Borrows from records. A provider that throttles gets wait_ns again after each back-off, for up to 25 s more. */
void dns_records_read(struct dns_records *records, int64_t wait_ns, struct dns_readings *out);
void dns_readings_end(struct dns_readings *reported);

/*
 * Ask the providers' health checks, too, whether users would get to where each record may be led. For a flip alone: it takes
 * some seconds, which a failover does not have. What was heard in the last half minute is not asked again.
 */
void dns_records_doubt(struct dns_records *records, struct dns_readings *reported);

/*
 * Find out what a flip to each target restores, once after each dns_records_read(). It takes one request, and a second at most.
 *
 * api   for the history of flips that all machines share; NULL: there is no login.
 * runs  this machine's journals, newest first. Nothing is borrowed from them.
 */
void dns_records_recall(struct dns_records *records, struct api *api, const char *lock_region,
                        struct journal_state *const *runs, size_t run_count,
                        struct dns_readings *reported);

/* Into the facts, which borrow it, with its present age. */
void dns_take_readings(struct dns_readings *reported, struct plan_facts *facts);

/* Say in each flip of the plan which request it would send. */
void dns_records_print(struct dns_records *records, struct plan *plan);

#endif
