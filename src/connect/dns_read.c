/*
 * dns_read.c - read the configured records from all DNS providers in parallel.
 *
 * Why:   a provider that died with its region blocks until its request or name lookup times out. A
 *        failover of streams must not wait for that.
 * How:   each provider gets a thread. One that misses the deadline keeps running with its own
 *        buffers, and that provider is queried again only after the thread has ended.
 * See:   dns_records.h; tests/unit/connect/test_dns_records.c
 */
#include <stdlib.h>
#include <string.h>

#include "dns_records_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/plan/verb.h"

#define MOVE_NS (5 * NS_PER_S)
/* A provider that throttles, or returns page after page, is alive, and is worth this longer wait. */
#define ALIVE_NS (25 * NS_PER_S)

/* One provider's read, and its results. */
struct dns_asking {
    const struct dns_records *records;
    size_t index;                    /* of the provider */
    int64_t begin_ns;                /* clock_mono_ns() */
    int64_t wait_ns;                 /* see deadline_of() */
    _Atomic int64_t progress_ns;     /* when the last part of the read arrived; 0 none */
    bool is_slow;                    /* a failover would have stopped waiting */
    struct dns_read_result *results; /* one for each row */
    struct plan_record *rows;        /* all configured records; only this provider's are filled */
    struct provider_sets *sets;      /* [0]: the batch read; [1 + i]: row i read alone */
    char (*why)[ERR_TEXT_BYTES];     /* error texts, indexed like `sets` */
    pthread_t thread;
    bool has_thread;
};

int64_t dns_wait_ns(enum plan_verb verb)
{
    return verb_has(verb, VERB_ONLY_DNS) ? INT64_MAX : MOVE_NS;
}

/* ---- one provider, on its thread ---- */

static size_t count_of(const struct dns_records *records)
{
    return records->config->dns.records.count;
}

static bool is_own_row(const struct dns_asking *job, size_t row)
{
    return strcmp(job->rows[row].provider, job->records->providers[job->index].name) == 0;
}

/* wait_ns after the read began or after the provider's latest back-off, or MOVE_NS after progress. Any thread. */
static int64_t deadline_of(const struct dns_asking *job, int64_t wait_ns)
{
    const struct provider *provider = job->records->providers[job->index].provider;
    int64_t from_ns = provider != NULL ? provider_throttled_until(provider) : 0;
    int64_t last_ns = job->begin_ns + ALIVE_NS;
    int64_t progress_ns =
        atomic_load(&job->progress_ns) - (wait_ns > MOVE_NS ? wait_ns - MOVE_NS : 0);
    from_ns = progress_ns > from_ns ? progress_ns : from_ns;
    from_ns = from_ns < job->begin_ns ? job->begin_ns : from_ns < last_ns ? from_ns : last_ns;
    return wait_ns < INT64_MAX - from_ns ? from_ns + wait_ns : INT64_MAX;
}

static void note_slowness(struct dns_asking *job)
{
    job->is_slow = job->is_slow || clock_mono_ns() > deadline_of(job, MOVE_NS);
}

static int64_t on_progress(void *context)
{
    struct dns_asking *job = context;
    note_slowness(job);
    atomic_store(&job->progress_ns, clock_mono_ns());
    return deadline_of(job, job->wait_ns);
}

/* Read, and again as long as throttling moves the deadline. */
static struct dns_read_result read_sets(struct dns_asking *job, const struct record_set *wanted,
                                        size_t count, struct provider_sets *out, struct err *err)
{
    struct provider *provider = job->records->providers[job->index].provider;
    struct provider_deadline deadline = {.on_progress = on_progress, .context = job};
    struct dns_read_result result = {0};
    int64_t throttled_ns = 0;
    do {
        throttled_ns = provider_throttled_until(provider);
        deadline.mono_end_ns = deadline_of(job, job->wait_ns);
        *err = (struct err){0};
        result.status = provider_read_within(provider, &deadline, wanted, count, out, err);
    } while (result.status == ST_TIMEOUT && provider_throttled_until(provider) > throttled_ns &&
             deadline_of(job, job->wait_ns) > deadline.mono_end_ns);
    if (result.status == ST_OK && out->count != count) {
        result.status = err_set(err, ST_IO, "the provider returned other records than requested");
    }
    int64_t now_ns = clock_mono_ns();
    result.is_throttled =
        result.status == ST_TIMEOUT && provider_throttled_until(provider) > now_ns;
    note_slowness(job);
    result.is_slow = job->is_slow;
    return result;
}

static void take_set(const struct record_set *set, const struct provider_traits *traits,
                     struct plan_record *out)
{
    out->values = set->values;
    out->value_count = set->value_count;
    out->ttl_s = set->ttl_s;
    out->how = set->how;
    out->is_proxied = set->is_proxied;
    out->is_flattened = set->is_flattened;
    out->is_private = set->is_private;
    out->status = set->status;
    out->switch_id = set->switch_id;
    out->detail = set->detail;
    out->is_atomic = traits->is_atomic && set->switch_id == NULL;
    out->is_compared = traits->cas == CAS_ATOMIC && set->switch_id == NULL;
    out->why = NULL;
}

/* Format each target's request without sending it, to find out what the driver would reject. */
static void find_lacks(const struct provider *provider, const struct record_set *set,
                       struct plan_record *out)
{
    const char **lacks = calloc(out->target_count + 1, sizeof(*lacks));
    for (size_t i = 0; lacks != NULL && set->value_count > 0 && i < out->target_count; i++) {
        const struct record_change change = {.before = *set,
                                             .after = {.name = set->name,
                                                       .type = set->type,
                                                       .ttl_s = set->ttl_s,
                                                       .values = out->targets[i].values,
                                                       .value_count = out->targets[i].value_count}};
        struct err err = {0};
        TEXT_BUF(request);
        if (provider_print(provider, &change, 1, "", &request, &err) == ST_INVALID) {
            lacks[i] = strdup(err.text);
        }
    }
    out->lacks = lacks;
}

static void free_lacks(const struct plan_record *row)
{
    for (size_t i = 0; row->lacks != NULL && i < row->target_count; i++) {
        free((void *)(uintptr_t)row->lacks[i]);
    }
    free((void *)(uintptr_t)row->lacks);
}

/* Read each record separately, so that an unsupported record does not hide the others. */
static void read_alone(struct dns_asking *job)
{
    struct provider *provider = job->records->providers[job->index].provider;
    for (size_t i = 0; i < count_of(job->records); i++) {
        struct plan_record *row = &job->rows[i];
        struct provider_sets *sets = &job->sets[1 + i];
        const struct record_set wanted = {.name = row->name, .type = row->type};
        struct err err = {0};
        if (!is_own_row(job, i)) {
            continue;
        }
        job->results[i] = read_sets(job, &wanted, 1, sets, &err);
        if (job->results[i].status == ST_OK) {
            job->results[i].set = &sets->sets[0];
            take_set(&sets->sets[0], provider_traits(provider), row);
            find_lacks(provider, &sets->sets[0], row);
        } else {
            text_copy(job->why[1 + i], ERR_TEXT_BYTES, err.text);
            row->why = job->why[1 + i];
        }
    }
}

/* Read all of the provider's records in one call. `wanted` must have space for them. */
static void read_together(struct dns_asking *job, struct record_set *wanted)
{
    struct provider *provider = job->records->providers[job->index].provider;
    char *why = job->why[0];
    struct err err = {0};
    size_t count = 0;
    size_t at = 0;
    for (size_t i = 0; i < count_of(job->records); i++) {
        if (is_own_row(job, i)) {
            wanted[count].name = job->rows[i].name;
            wanted[count++].type = job->rows[i].type;
            job->rows[i].why = why;
            job->results[i].status = ST_INVALID;
        }
    }
    text_copy(why, ERR_TEXT_BYTES, job->records->entries[job->index].why);
    if (why[0] != '\0' || count == 0) {
        return;
    }
    struct dns_read_result result = read_sets(job, wanted, count, &job->sets[0], &err);
    if (result.status == ST_UNSUPPORTED && count > 1) {
        read_alone(job);
        return;
    }
    text_copy(why, ERR_TEXT_BYTES, err.text);
    for (size_t i = 0; i < count_of(job->records); i++) {
        if (!is_own_row(job, i)) {
            continue;
        }
        job->results[i] = result;
        if (result.status == ST_OK) {
            const struct record_set *set = &job->sets[0].sets[at++];
            job->results[i].set = set;
            take_set(set, provider_traits(provider), &job->rows[i]);
            find_lacks(provider, set, &job->rows[i]);
        }
    }
}

static void *read_provider(void *context)
{
    struct dns_asking *job = context;
    AUTO_FREE struct record_set *wanted = calloc(count_of(job->records), sizeof(*wanted));
    if (wanted != NULL) {
        read_together(job, wanted);
    }
    return NULL;
}

/* ---- all providers ---- */

static void free_read(struct dns_asking *job)
{
    size_t count = count_of(job->records);
    for (size_t i = 0; job->sets != NULL && i <= count; i++) {
        provider_sets_free(&job->sets[i]);
    }
    for (size_t i = 0; job->rows != NULL && i < count; i++) {
        free_lacks(&job->rows[i]);
    }
    free(job->rows);
    free(job->results);
    free(job->sets);
    free(job->why);
    free(job);
}

void dns_asking_end(struct dns_asking *job)
{
    if (job != NULL) {
        if (job->has_thread) {
            (void)pthread_join(job->thread, NULL);
        }
        free_read(job);
    }
}

/* Returns NULL if out of memory. If no thread can be started, the read runs synchronously. */
static struct dns_asking *start_read(const struct dns_records *records, size_t index,
                                     int64_t begin_ns, int64_t wait_ns)
{
    size_t count = count_of(records);
    struct dns_asking *job = calloc(1, sizeof(*job));
    if (job == NULL) {
        return NULL;
    }
    job->records = records;
    job->index = index;
    job->begin_ns = begin_ns;
    job->wait_ns = wait_ns;
    job->results = calloc(count, sizeof(*job->results));
    job->rows = calloc(count, sizeof(*job->rows));
    job->sets = calloc(count + 1, sizeof(*job->sets));
    job->why = calloc(count + 1, sizeof(*job->why));
    if (job->rows == NULL || job->results == NULL || job->sets == NULL || job->why == NULL) {
        free_read(job);
        return NULL;
    }
    memcpy(job->rows, records->rows, count * sizeof(*job->rows));
    for (size_t i = 0; i < count; i++) {
        job->rows[i].why = "out of memory";
        job->results[i].status = ST_NO_MEMORY;
    }
    job->has_thread = thread_start(&job->thread, read_provider, job, NULL) == ST_OK;
    if (!job->has_thread) {
        (void)read_provider(job);
    }
    return job;
}

/* Wait for the read's thread until until_ns. True if it has ended and was joined. */
static bool has_ended(struct dns_asking *job, int64_t until_ns)
{
    job->has_thread = job->has_thread && !thread_join_until(job->thread, until_ns);
    return !job->has_thread;
}

/* Wait until end_ns, and longer while throttling or progress moves the deadline. Returns whether it has ended. */
static bool await_end(struct dns_asking *job, int64_t end_ns)
{
    while (!has_ended(job, end_ns)) {
        int64_t later_ns = deadline_of(job, job->wait_ns);
        if (later_ns <= end_ns || later_ns == INT64_MAX) {
            return false;
        }
        end_ns = later_ns;
    }
    return true;
}

/* Copy one provider's results into `out`, or the reason why there are none. */
static void take_results(struct dns_records *records, size_t index, int64_t end_ns,
                         struct dns_readings *out)
{
    struct dns_asking *job = records->entries[index].asking;
    bool is_reported = job != NULL && await_end(job, end_ns);
    for (size_t i = 0; i < out->count; i++) {
        if (strcmp(out->rows[i].provider, records->providers[index].name) == 0) {
            out->rows[i] = is_reported ? job->rows[i] : out->rows[i];
            out->results[i] =
                is_reported
                    ? job->results[i]
                    : (struct dns_read_result){.status = job != NULL ? ST_TIMEOUT : ST_NO_MEMORY};
            out->rows[i].why = is_reported   ? out->rows[i].why
                               : job != NULL ? "the provider did not respond in time"
                                             : "out of memory";
        }
    }
    if (is_reported) {
        records->entries[index].asking = NULL;
        out->askings[index] = job;
        out->read_mono_ns = job->begin_ns < out->read_mono_ns ? job->begin_ns : out->read_mono_ns;
    }
}

void dns_records_read(struct dns_records *records, int64_t wait_ns, struct dns_readings *out)
{
    int64_t begin_ns = clock_mono_ns();
    int64_t end_ns = wait_ns < INT64_MAX - begin_ns ? begin_ns + wait_ns : INT64_MAX;
    dns_readings_end(out);
    if (records == NULL) {
        return;
    }
    out->rows = calloc(count_of(records), sizeof(*out->rows));
    out->askings = calloc(records->count + 1, sizeof(struct dns_asking *));
    out->results = calloc(count_of(records), sizeof(*out->results));
    if (out->rows == NULL || out->results == NULL || out->askings == NULL) {
        dns_readings_end(out);
        return;
    }
    out->count = count_of(records);
    out->asking_count = records->count;
    out->read_mono_ns = begin_ns;
    memcpy(out->rows, records->rows, out->count * sizeof(*out->rows));
    for (size_t i = 0; i < out->count; i++) {
        out->rows[i].why = "the configuration has no such provider";
        out->results[i].status = ST_INVALID;
    }
    for (size_t i = 0; i < records->count; i++) {
        struct entry *entry = &records->entries[i];
        if (entry->asking != NULL && has_ended(entry->asking, 0)) {
            dns_asking_end(entry->asking); /* its results are stale */
            entry->asking = NULL;
        }
        entry->asking =
            entry->asking != NULL ? entry->asking : start_read(records, i, begin_ns, wait_ns);
    }
    for (size_t i = 0; i < records->count; i++) {
        take_results(records, i, end_ns, out);
    }
    dns_take_offline_warnings(records, out);
    out->took_ns = clock_mono_ns() - begin_ns;
}

void dns_readings_end(struct dns_readings *reported)
{
    for (size_t i = 0; reported->askings != NULL && i < reported->asking_count; i++) {
        dns_asking_end(reported->askings[i]);
    }
    free(reported->askings);
    free(reported->rows);
    free(reported->results);
    free(reported->warnings);
    dns_restores_free(reported->restores);
    *reported = (struct dns_readings){0};
}

void dns_take_readings(struct dns_readings *reported, struct plan_facts *facts)
{
    int64_t age_ns = clock_mono_ns() - reported->read_mono_ns;
    for (size_t i = 0; i < reported->count; i++) {
        reported->rows[i].age_ns = reported->rows[i].why == NULL ? age_ns : -1;
    }
    facts->records = reported->rows;
    facts->record_count = reported->count;
}
