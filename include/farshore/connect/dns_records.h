/*
 * dns_records.h - access to the configured DNS records at their providers.
 *
 * Used by `plan`, `run`, `check`, the console and the observer. Keys are fetched for each request,
 * and never by the wallboard. Reads block, so call from one thread at a time, never the loop's.
 */
#ifndef FARSHORE_CONNECT_DNS_RECORDS_H
#define FARSHORE_CONNECT_DNS_RECORDS_H

#include "farshore/actions/run.h"
#include "farshore/config/config_types.h"
#include "farshore/core/plan/plan.h"

struct dns_records;

/*
 * Open the providers of all records; *out is NULL if the configuration has none.
 *
 * config       must outlive *out.
 * is_stopping  cancels pending requests when set; may be NULL.
 * Returns      ST_OK even if a provider is unusable (its records say why); ST_NO_MEMORY.
 */
enum fs_status dns_records_open(struct dns_records **out, const struct config *config,
                                const atomic_bool *is_stopping, struct err *err);
/* Waits for reads that are still running. */
void dns_records_close(struct dns_records *records);

/* The providers, for run_options. NULL `records` has none. */
const struct run_provider *dns_records_providers(const struct dns_records *records, size_t *count);

/* The outcome of reading one record. */
struct dns_read_result {
    enum fs_status status;        /* of provider_read(); ST_INVALID: the provider cannot be used */
    bool is_throttled;            /* it failed for the provider's rate limit */
    bool is_slow;                 /* it took longer than a failover waits */
    const struct record_set *set; /* with ST_OK */
};

/* The records as the providers returned them. Zero-initialise; free with dns_readings_end(). */
struct dns_readings {
    struct plan_record *rows;
    struct dns_read_result *results; /* one for each row */
    size_t count;
    struct dns_asking *
        *askings; /* one per provider, owning the rows' texts; NULL if it did not reply */
    size_t asking_count;
    struct plan_warning *warnings; /* for each target of each row, then for each row's own values */
    struct dns_restores *restores;
    int64_t read_mono_ns; /* when the reads began; 0 if never */
    int64_t took_ns;      /* duration of the whole read */
};

/* How long a plan waits for providers. Moving streams has priority, so a record that is not read in
 * time is left unchanged. */
int64_t dns_wait_ns(enum plan_verb verb);

/*
 * Read from all providers in parallel for at most wait_ns; INT64_MAX leaves only the requests' own
 * timeouts. Frees the previous contents of `out`, which then borrows from `records`. A provider
 * that throttles gets wait_ns again after each back-off, and 5 s after each page of a zone, for up to 25 s more.
 */
void dns_records_read(struct dns_records *records, int64_t wait_ns, struct dns_readings *out);
void dns_readings_end(struct dns_readings *reported);

/* Also query the providers' health checks, for the present values and for each possible target.
 * Results are cached for 30 s. */
void dns_records_warning(struct dns_records *records, struct dns_readings *reported);

/* That takes seconds, so a flip and a failback do it, and a failover does not. */
bool dns_wants_warnings(enum plan_verb verb);

/* The same, uncached, for the present values of failover pairs: which record answers, and why. */
void dns_records_query_pairs(struct dns_records *records, struct dns_readings *reported);

/* The failover pair of a row that was read. The result borrows from both arguments. */
struct dns_pair_texts {
    char primary[1024], secondary[1024];
};
struct dns_pair dns_read_pair(const struct plan_record *row, struct dns_pair_texts *texts);

/*
 * Find out what a flip to each target restores, once after each dns_records_read(). It takes one request, and a second at most.
 *
 * api   for the history of flips that all machines share; NULL: there is no login.
 * runs  this machine's journals, newest first. Nothing is borrowed from them.
 */
void dns_records_recall(struct dns_records *records, struct api *api, const char *lock_region,
                        struct journal_state *const *runs, size_t run_count,
                        struct dns_readings *reported);

/* Point `facts` at the readings, and update their age. */
void dns_take_readings(struct dns_readings *reported, struct plan_facts *facts);

/* Attach to each DNS step of the plan the request that it would send, for display. */
void dns_records_print(struct dns_records *records, struct plan *plan);

#endif
