/*
 * dns_read.c - what DNS providers tell of the configured records, asked all at once.
 *
 * Why:   one that died with its region says nothing for as long as its requests may take, or the resolver that looks
 *        for it. Streams that are to move do not wait for that.
 * How:   a thread a provider. Who has not answered in time is left behind with all that it writes to, and asked again
 *        once it is through.
 * See:   dns_records.h; tests/unit/connect/test_dns_records.c
 */
#include <stdlib.h>
#include <string.h>

#include "dns_records_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/verb.h"

#define MOVE_NS (5 * NS_PER_S)
#define THROTTLED_NS                                                                               \
    (25 * NS_PER_S) /* a provider that throttles is alive, and is worth this longer wait */

/* One provider, and what it tells. */
struct dns_asking {
    const struct dns_records *records;
    size_t index;                    /* of the provider */
    int64_t begin_ns;                /* clock_mono_ns() */
    int64_t wait_ns;                 /* see deadline_of() */
    struct dns_read_result *results; /* one for each row */
    struct plan_record *rows;        /* all that are configured, of which its own are told */
    struct provider_sets *sets;      /* of all its records, then of each that was read alone */
    char (*why)[ERR_TEXT_BYTES];     /* the same: it was not told */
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

static bool is_asked(const struct dns_asking *asking, size_t row)
{
    return strcmp(asking->rows[row].provider, asking->records->providers[asking->index].name) == 0;
}

/* wait_ns after the read began, or after the provider's latest back-off. Any thread. */
static int64_t deadline_of(const struct dns_asking *asking, int64_t wait_ns)
{
    const struct provider *provider = asking->records->providers[asking->index].provider;
    int64_t from_ns = provider != NULL ? provider_throttled_until(provider) : 0;
    int64_t last_ns = asking->begin_ns + THROTTLED_NS;
    from_ns = from_ns < asking->begin_ns ? asking->begin_ns : from_ns < last_ns ? from_ns : last_ns;
    return wait_ns < INT64_MAX - from_ns ? from_ns + wait_ns : INT64_MAX;
}

/* Read, and again as long as throttling moves the deadline. */
static struct dns_read_result read_sets(const struct dns_asking *asking,
                                        const struct record_set *wanted, size_t count,
                                        struct provider_sets *out, struct err *err)
{
    struct provider *provider = asking->records->providers[asking->index].provider;
    struct dns_read_result result = {0};
    int64_t end_ns = 0;
    do {
        end_ns = deadline_of(asking, asking->wait_ns);
        *err = (struct err){0};
        result.status = provider_read_until(provider, end_ns, wanted, count, out, err);
    } while (result.status == ST_TIMEOUT && deadline_of(asking, asking->wait_ns) > end_ns);
    if (result.status == ST_OK && out->count != count) {
        result.status = err_set(err, ST_IO, "the provider returned other records than requested");
    }
    int64_t now_ns = clock_mono_ns();
    result.is_throttled =
        result.status == ST_TIMEOUT && provider_throttled_until(provider) > now_ns;
    result.is_slow = now_ns > deadline_of(asking, MOVE_NS);
    return result;
}

static void take_set(const struct record_set *set, const struct provider_honesty *honesty,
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
    out->is_atomic = honesty->is_atomic && set->switch_id == NULL;
    out->is_compared = honesty->cas == CAS_ATOMIC && set->switch_id == NULL;
    out->why = NULL;
}

/* Whatever would be refused when it is to be written is found now, by writing the request for nobody. */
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
        struct strbuf request;
        struct err err = {0};
        strbuf_init(&request, alloc_heap());
        if (provider_print(provider, &change, 1, "", &request, &err) == ST_INVALID) {
            lacks[i] = strdup(err.text);
        }
        strbuf_destroy(&request);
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

/* One that is never changed here must not hide what the others are. */
static void read_alone(struct dns_asking *asking)
{
    struct provider *provider = asking->records->providers[asking->index].provider;
    for (size_t i = 0; i < count_of(asking->records); i++) {
        struct plan_record *row = &asking->rows[i];
        struct provider_sets *sets = &asking->sets[1 + i];
        const struct record_set wanted = {.name = row->name, .type = row->type};
        struct err err = {0};
        if (!is_asked(asking, i)) {
            continue;
        }
        asking->results[i] = read_sets(asking, &wanted, 1, sets, &err);
        if (asking->results[i].status == ST_OK) {
            asking->results[i].set = &sets->sets[0];
            take_set(&sets->sets[0], provider_honesty(provider), row);
            find_lacks(provider, &sets->sets[0], row);
        } else {
            text_copy(asking->why[1 + i], ERR_TEXT_BYTES, err.text);
            row->why = asking->why[1 + i];
        }
    }
}

/* All records of the provider, by one question. wanted has room for them. */
static void read_together(struct dns_asking *asking, struct record_set *wanted)
{
    struct provider *provider = asking->records->providers[asking->index].provider;
    char *why = asking->why[0];
    struct err err = {0};
    size_t count = 0;
    size_t at = 0;
    for (size_t i = 0; i < count_of(asking->records); i++) {
        if (is_asked(asking, i)) {
            wanted[count].name = asking->rows[i].name;
            wanted[count++].type = asking->rows[i].type;
            asking->rows[i].why = why;
            asking->results[i].status = ST_INVALID;
        }
    }
    text_copy(why, ERR_TEXT_BYTES, asking->records->entries[asking->index].why);
    if (why[0] != '\0' || count == 0) {
        return;
    }
    struct dns_read_result result = read_sets(asking, wanted, count, &asking->sets[0], &err);
    if (result.status == ST_UNSUPPORTED && count > 1) {
        read_alone(asking);
        return;
    }
    text_copy(why, ERR_TEXT_BYTES, err.text);
    for (size_t i = 0; i < count_of(asking->records); i++) {
        if (!is_asked(asking, i)) {
            continue;
        }
        asking->results[i] = result;
        if (result.status == ST_OK) {
            const struct record_set *set = &asking->sets[0].sets[at++];
            asking->results[i].set = set;
            take_set(set, provider_honesty(provider), &asking->rows[i]);
            find_lacks(provider, set, &asking->rows[i]);
        }
    }
}

static void *ask(void *context)
{
    struct dns_asking *asking = context;
    struct record_set *wanted = calloc(count_of(asking->records), sizeof(*wanted));
    if (wanted != NULL) {
        read_together(asking, wanted);
    }
    free(wanted);
    return NULL;
}

/* ---- all of them ---- */

static void free_asking(struct dns_asking *asking)
{
    size_t count = count_of(asking->records);
    for (size_t i = 0; asking->sets != NULL && i <= count; i++) {
        provider_sets_free(&asking->sets[i]);
    }
    for (size_t i = 0; asking->rows != NULL && i < count; i++) {
        free_lacks(&asking->rows[i]);
    }
    free(asking->rows);
    free(asking->results);
    free(asking->sets);
    free(asking->why);
    free(asking);
}

void dns_asking_end(struct dns_asking *asking)
{
    if (asking != NULL) {
        if (asking->has_thread) {
            (void)pthread_join(asking->thread, NULL);
        }
        free_asking(asking);
    }
}

/* NULL without memory. Where the system gives no thread it is asked here and now. */
static struct dns_asking *begin_asking(const struct dns_records *records, size_t index,
                                       int64_t begin_ns, int64_t wait_ns)
{
    size_t count = count_of(records);
    struct dns_asking *asking = calloc(1, sizeof(*asking));
    if (asking == NULL) {
        return NULL;
    }
    asking->records = records;
    asking->index = index;
    asking->begin_ns = begin_ns;
    asking->wait_ns = wait_ns;
    asking->results = calloc(count, sizeof(*asking->results));
    asking->rows = calloc(count, sizeof(*asking->rows));
    asking->sets = calloc(count + 1, sizeof(*asking->sets));
    asking->why = calloc(count + 1, sizeof(*asking->why));
    if (asking->rows == NULL || asking->results == NULL || asking->sets == NULL ||
        asking->why == NULL) {
        free_asking(asking);
        return NULL;
    }
    memcpy(asking->rows, records->rows, count * sizeof(*asking->rows));
    for (size_t i = 0; i < count; i++) {
        asking->rows[i].why = "out of memory";
        asking->results[i].status = ST_NO_MEMORY;
    }
    asking->has_thread = thread_start(&asking->thread, ask, asking, NULL) == ST_OK;
    if (!asking->has_thread) {
        (void)ask(asking);
    }
    return asking;
}

/* Is it through? Then it has no thread any more. */
static bool has_ended(struct dns_asking *asking, int64_t until_ns)
{
    asking->has_thread = asking->has_thread && !thread_join_until(asking->thread, until_ns);
    return !asking->has_thread;
}

/* Wait until end_ns, and longer while throttling moves the deadline. Returns whether it has ended. */
static bool await_end(struct dns_asking *asking, int64_t end_ns)
{
    while (!has_ended(asking, end_ns)) {
        int64_t later_ns = deadline_of(asking, asking->wait_ns);
        if (later_ns <= end_ns || later_ns == INT64_MAX) {
            return false;
        }
        end_ns = later_ns;
    }
    return true;
}

/* What a provider told into the rows of all; or why it did not. */
static void take_told(struct dns_records *records, size_t index, int64_t end_ns,
                      struct dns_readings *out)
{
    struct dns_asking *asking = records->entries[index].asking;
    bool is_reported = asking != NULL && await_end(asking, end_ns);
    for (size_t i = 0; i < out->count; i++) {
        if (strcmp(out->rows[i].provider, records->providers[index].name) == 0) {
            out->rows[i] = is_reported ? asking->rows[i] : out->rows[i];
            out->results[i] =
                is_reported ? asking->results[i]
                            : (struct dns_read_result){.status = asking != NULL ? ST_TIMEOUT
                                                                                : ST_NO_MEMORY};
            out->rows[i].why = is_reported      ? out->rows[i].why
                               : asking != NULL ? "the provider did not respond in time"
                                                : "out of memory";
        }
    }
    if (is_reported) {
        records->entries[index].asking = NULL;
        out->askings[index] = asking;
        out->read_mono_ns =
            asking->begin_ns < out->read_mono_ns ? asking->begin_ns : out->read_mono_ns;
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
            dns_asking_end(entry->asking); /* what it told is old */
            entry->asking = NULL;
        }
        entry->asking =
            entry->asking != NULL ? entry->asking : begin_asking(records, i, begin_ns, wait_ns);
    }
    for (size_t i = 0; i < records->count; i++) {
        take_told(records, i, end_ns, out);
    }
    dns_take_offline_doubts(records, out);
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
    free(reported->doubts);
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
