/*
 * check_flip.c - test whether the DNS providers would accept a flip to the standby.
 *
 * Why:   a wrong or read-only key would otherwise be noticed only after the streams have moved.
 * How:   the records are read and planned by the code that `plan flip` uses. Then each provider
 *        tests write permission for the changes of that plan.
 * Rules: nothing is changed. If the records already point to the standby, a flip to the primary is
 *        tested.
 * See:   core/guards/dns/check_dns.c evaluates the rows; tests/integration/dns/check_flip.py
 */
#include "check_flip.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/connect/dns_records.h"
#include "farshore/core/formats/routing_control.h"
#include "farshore/core/util/alias.h"
#include "farshore/providers/provider.h"

#define READ_NS                                                                                    \
    (12 * NS_PER_S) /* longer than one request may take, so that its own error is reported */
#define LIMIT_NS (45 * NS_PER_S)
#define POLL_NS (50 * NS_PER_MS)

struct record_test {
    enum ready_flip flip;
    bool is_to_test; /* write permission is still to be tested */
    char why[ERR_TEXT_BYTES];
};

struct check_flip {
    const struct config *config;
    struct dns_records *records;
    struct dns_readings reported;
    const char *to; /* NULL: the configuration has no such region */
    /* One result for each DNS record. */
    struct record_test *outcomes;
    struct record_change *changes; /* the changes of the request under test */
    size_t *rows;                  /* the record index of each of those changes */
    int64_t end_ns;
    atomic_bool is_over;
    pthread_t thread;
    bool has_thread;
};

/* ---- regions ---- */

static const char *region_with_role(const struct config *config, enum region_role role)
{
    const struct config_region *regions = config->regions.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        if (regions[i].role == role) {
            return regions[i].name;
        }
    }
    return NULL;
}

/* The region whose targets equal the record's values, or NULL. Both lists are sorted. */
static const char *region_of(const struct plan_record *record)
{
    for (size_t i = 0; record->why == NULL && i < record->target_count; i++) {
        const struct plan_target *target = &record->targets[i];
        bool is_same = target->value_count == record->value_count;
        for (size_t k = 0; is_same && k < record->value_count; k++) {
            is_same = strcmp(target->values[k], record->values[k]) == 0;
        }
        if (is_same) {
            return target->region;
        }
    }
    return NULL;
}

static const char *choose_region(const struct check_flip *flip)
{
    const char *standby = region_with_role(flip->config, ROLE_STANDBY);
    bool is_there = false;
    for (size_t i = 0; standby != NULL && i < flip->reported.count; i++) {
        if (flip->reported.rows[i].why == NULL) {
            is_there = text_equal(region_of(&flip->reported.rows[i]), standby);
            if (!is_there) {
                break;
            }
        }
    }
    return is_there ? region_with_role(flip->config, ROLE_PRIMARY) : standby;
}

/* ---- the plan ---- */

static enum ready_flip flip_of_failed_read(const struct dns_read_result *result)
{
    if (result->is_throttled || result->status == ST_AGAIN || result->status == ST_NO_MEMORY) {
        return READY_FLIP_INCOMPLETE;
    }
    return result->status == ST_TIMEOUT       ? READY_FLIP_UNREACHABLE
           : result->status == ST_UNSUPPORTED ? READY_FLIP_UNPLANNABLE
                                              : READY_FLIP_NO_LOGIN;
}

static void plan_records(struct check_flip *flip)
{
    const struct dns_readings *reported = &flip->reported;
    AUTO(plan_destroy_at) struct plan *plan =
        flip->to != NULL ? plan_make_leads(reported->rows, reported->count, flip->to, alloc_heap())
                         : NULL;
    for (size_t i = 0; i < reported->count; i++) {
        struct record_test *outcome = &flip->outcomes[i];
        const char *why = reported->rows[i].why;
        if (why != NULL) {
            outcome->flip = flip_of_failed_read(&reported->results[i]);
        } else if (plan == NULL) {
            why = flip->to == NULL ? "the configuration has no region to flip to" : "out of memory";
        } else if (plan->leads[i].lack != NULL) {
            outcome->flip = READY_FLIP_UNPLANNABLE;
            why = plan->leads[i].lack;
        } else {
            outcome->is_to_test = !plan->leads[i].is_there;
            why = outcome->is_to_test ? "the providers took too long"
                                      : "the flip would not change this record";
        }
        text_copy(outcome->why, sizeof(outcome->why), why);
    }
}

/* ---- write permission ---- */

static struct record_change change_of(const struct check_flip *flip, size_t row)
{
    const struct plan_record *record = &flip->reported.rows[row];
    const struct record_set *set = flip->reported.results[row].set;
    struct record_change change = {
        .before = *set, .after = {.name = set->name, .type = set->type, .ttl_s = set->ttl_s}};
    for (size_t i = 0; i < record->target_count; i++) {
        if (strcmp(record->targets[i].region, flip->to) == 0) {
            change.after.values = record->targets[i].values;
            change.after.value_count = record->targets[i].value_count;
        }
    }
    return change;
}

/* Test the record together with those that a flip would send in the same request. */
static void test_request(struct check_flip *flip, const struct run_provider *provider, size_t first)
{
    const struct plan_record *records = flip->reported.rows;
    char why[ERR_TEXT_BYTES] = "";
    size_t count = 0;
    for (size_t i = first; i < flip->reported.count; i++) {
        bool is_along = records[first].is_atomic && records[i].is_atomic &&
                        strcmp(records[i].provider, provider->name) == 0;
        if (flip->outcomes[i].is_to_test && (i == first || is_along)) {
            flip->changes[count] = change_of(flip, i);
            flip->rows[count++] = i;
        }
    }
    enum provider_access access =
        provider_check_access(provider->provider, flip->changes, count, why);
    if (access == ACCESS_NOT_CHECKED && atomic_load(&flip->is_over)) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        struct record_test *outcome = &flip->outcomes[flip->rows[i]];
        outcome->is_to_test = false;
        outcome->flip = access == ACCESS_GRANTED  ? READY_FLIP_PROVEN
                        : access == ACCESS_DENIED ? READY_FLIP_READ_ONLY
                                                  : READY_FLIP_UNVERIFIED;
        text_copy(outcome->why, sizeof(outcome->why), why);
    }
}

static void *test_providers(void *context)
{
    struct check_flip *flip = context;
    size_t count = 0;
    const struct run_provider *providers = dns_records_providers(flip->records, &count);
    dns_records_read(flip->records, READ_NS, &flip->reported);
    flip->to = choose_region(flip);
    plan_records(flip);
    for (size_t i = 0; i < flip->reported.count; i++) {
        for (size_t k = 0; k < count && !atomic_load(&flip->is_over); k++) {
            if (flip->outcomes[i].is_to_test &&
                strcmp(providers[k].name, flip->reported.rows[i].provider) == 0) {
                test_request(flip, &providers[k], i);
            }
        }
    }
    dns_records_query_pairs(flip->records, &flip->reported);
    return NULL;
}

/* ---- the facts ---- */

static const char *store_values(const char *const *list, size_t count, struct ready_facts *facts)
{
    TEXT_BUF(values);
    for (size_t i = 0; i < count; i++) {
        strbuf_put(&values, i > 0 ? " " : "");
        strbuf_put(&values, list[i]);
    }
    const char *kept = ready_text(facts, values.text);
    facts->has_failed = facts->has_failed || values.has_failed;
    return kept;
}

static void store_pair(const struct plan_record *record, struct ready_facts *facts,
                       struct ready_record *out)
{
    struct dns_pair_texts texts;
    const struct dns_pair pair = dns_read_pair(record, &texts);
    out->pair.answering = pair.answering;
    out->pair.primary = pair.primary != NULL ? ready_text(facts, pair.primary) : NULL;
    out->pair.secondary = pair.secondary != NULL ? ready_text(facts, pair.secondary) : NULL;
    out->pair.why = pair.why != NULL ? ready_text(facts, pair.why) : NULL;
    for (size_t i = 0; pair.secondary != NULL && i < record->target_count; i++) {
        const struct plan_target *target = &record->targets[i];
        if (text_equal(store_values(target->values, target->value_count, facts), pair.secondary)) {
            out->pair_region = target->region;
        }
    }
}

static void add_record(const struct check_flip *flip, size_t index, struct ready_facts *facts)
{
    const struct plan_record *record = &flip->reported.rows[index];
    const struct record_set *set = flip->reported.results[index].set;
    struct ready_record row = {.name = ready_text(facts, record->name),
                               .type = record->type,
                               .provider = record->provider,
                               .flip = flip->outcomes[index].flip,
                               .why = ready_text(facts, flip->outcomes[index].why)};
    if (set != NULL) {
        row.values = store_values(record->values, record->value_count, facts);
        store_pair(record, facts, &row);
        row.region = region_of(record);
        row.is_indirect = set->is_proxied || set->is_flattened || text_equal(set->how, "pool") ||
                          (set->value_count > 0 && alias_is(set->values[0]));
        /* Routing controls that select no single region must show as a difference, also for aliases. */
        row.is_indirect =
            row.is_indirect && (row.region != NULL || !text_equal(set->how, HOW_ROUTING_CONTROL));
        row.is_weighted = plan_record_is_weighted(record);
        row.is_proxied = set->is_proxied;
        row.is_private = set->is_private;
        row.ttl_s = set->ttl_s;
        row.is_slow = flip->reported.results[index].is_slow;
    }
    struct ready_record *added = facts->has_failed ? NULL : ready_add_record(facts);
    if (added != NULL) {
        *added = row;
    }
}

/* ---- begin and end ---- */

void check_flip_free(struct check_flip *flip)
{
    if (flip != NULL) {
        dns_readings_end(&flip->reported);
        dns_records_close(flip->records);
        free(flip->outcomes);
        free(flip->changes);
        free(flip->rows);
        free(flip);
    }
}

struct check_flip *check_flip_begin(const struct config *config, struct ready_facts *facts)
{
    size_t count = config->dns.records.count;
    if (count == 0) {
        return NULL;
    }
    struct check_flip *flip = calloc(1, sizeof(*flip));
    if (flip != NULL) {
        flip->config = config;
        flip->end_ns = clock_mono_ns() + LIMIT_NS;
        flip->outcomes = calloc(count, sizeof(*flip->outcomes));
        flip->changes = calloc(count, sizeof(*flip->changes));
        flip->rows = calloc(count, sizeof(*flip->rows));
    }
    if (flip == NULL || flip->outcomes == NULL || flip->changes == NULL || flip->rows == NULL ||
        dns_records_open(&flip->records, config, &flip->is_over, NULL) != ST_OK) {
        facts->has_failed = true;
        check_flip_free(flip);
        return NULL;
    }
    flip->has_thread = thread_start(&flip->thread, test_providers, flip, NULL) == ST_OK;
    if (!flip->has_thread) {
        (void)test_providers(flip);
    }
    return flip;
}

void check_flip_end(struct check_flip *flip, const atomic_bool *is_stopping,
                    struct ready_facts *facts)
{
    if (flip == NULL) {
        return;
    }
    while (flip->has_thread && !thread_join_until(flip->thread, clock_mono_ns() + POLL_NS)) {
        if (clock_mono_ns() > flip->end_ns || (is_stopping != NULL && atomic_load(is_stopping))) {
            atomic_store(&flip->is_over, true);
        }
    }
    atomic_store(&flip->is_over, true); /* cancels a timed-out read that is still running */
    facts->flip_region = flip->to;
    facts->has_failed = facts->has_failed || flip->reported.count == 0;
    for (size_t i = 0; i < flip->reported.count; i++) {
        add_record(flip, i, facts);
    }
}

void check_flip_lend(struct check_flip *flip, struct plan_sources *sources)
{
    if (flip != NULL) {
        sources->records = flip->records;
        sources->reported = &flip->reported;
    }
}
