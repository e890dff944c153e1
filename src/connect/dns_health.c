/*
 * dns_health.c - query the providers' health checks for each record's values and possible targets.
 *
 * See:   dns_records.h
 */
#include <stdlib.h>
#include <string.h>

#include "dns_records_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/plan/verb.h"
#include "farshore/core/util/json_decode.h"

#define CACHE_NS (30 * NS_PER_S) /* how long a health check's result is cached */

bool dns_wants_warnings(enum plan_verb verb)
{
    return verb_has(verb, VERB_ONLY_DNS) || verb_has(verb, VERB_RETURNS_HOME);
}

static bool is_pair(const struct plan_record *row)
{
    return row->why == NULL && (text_equal(row->how, "failover") ||
                                text_equal(row->how, "switch") || text_equal(row->how, "pinned"));
}

static uint64_t digest_of(const struct plan_record *row)
{
    return hash_text(0, row->detail != NULL ? row->detail : "");
}

static bool is_cached(const struct plan_record *row, const struct received *received)
{
    return received->mono_ns != 0 && clock_mono_ns() - received->mono_ns <= CACHE_NS &&
           received->digest == digest_of(row);
}

static bool has_values(const struct plan_record *row, const struct plan_target *target)
{
    bool is_same = row->value_count == target->value_count;
    for (size_t i = 0; is_same && i < row->value_count; i++) {
        is_same = strcmp(row->values[i], target->values[i]) == 0;
    }
    return is_same;
}

static struct record_change change_to(const struct plan_record *row,
                                      const struct plan_target *target)
{
    struct record_change change = {.before = {.name = row->name,
                                              .type = row->type,
                                              .ttl_s = row->ttl_s,
                                              .values = row->values,
                                              .value_count = row->value_count,
                                              .how = row->how,
                                              .detail = row->detail,
                                              .status = row->status}};
    change.after = change.before;
    change.after.values = target->values;
    change.after.value_count = target->value_count;
    return change;
}

/* The questions for one provider. places[i] is the cache entry for changes[i]. */
struct queries {
    struct record_change *changes;
    struct record_warning *answers;
    struct received **places;
    size_t count;
};

static void add_query(struct queries *queries, const struct plan_record *row,
                      const struct plan_target *target, struct received *place)
{
    if (!is_cached(row, place)) {
        place->digest = digest_of(row);
        queries->changes[queries->count] = change_to(row, target);
        queries->places[queries->count++] = place;
    }
}

static bool is_routed(const struct plan_record *row, bool is_pairs_only)
{
    return is_pair(row) || (!is_pairs_only && row->why == NULL && text_equal(row->how, "weighted"));
}

/* The targets come first, because a provider queries only a few health checks. */
static void gather_queries(const struct dns_records *records, const struct dns_readings *reported,
                           const char *provider, bool is_pairs_only, struct queries *out)
{
    struct received *received = records->received;
    out->count = 0;
    for (size_t i = 0; i < reported->count; i++) {
        const struct plan_record *row = &reported->rows[i];
        for (size_t k = 0; k < row->target_count; k++, received++) {
            if (!is_pairs_only && strcmp(row->provider, provider) == 0 && is_routed(row, false) &&
                !has_values(row, &row->targets[k])) {
                add_query(out, row, &row->targets[k], received);
            }
        }
    }
    for (size_t i = 0; i < reported->count; i++, received++) {
        const struct plan_record *row = &reported->rows[i];
        const struct plan_target own = {.values = row->values, .value_count = row->value_count};
        if (strcmp(row->provider, provider) == 0 && is_routed(row, is_pairs_only)) {
            received->mono_ns = is_pairs_only ? 0 : received->mono_ns;
            add_query(out, row, &own, received);
        }
    }
}

/* False without memory. */
static bool refresh_cache(struct dns_records *records, const struct dns_readings *reported,
                          bool is_pairs_only)
{
    size_t most = records->received_count + reported->count;
    struct queries queries = {.changes = calloc(most, sizeof(*queries.changes)),
                              .answers = calloc(most, sizeof(*queries.answers)),
                              .places = calloc(most, sizeof(struct received *))};
    bool is_good = queries.changes != NULL && queries.answers != NULL && queries.places != NULL;
    for (size_t i = 0; is_good && i < records->count; i++) {
        const struct run_provider *provider = &records->providers[i];
        gather_queries(records, reported, provider->name, is_pairs_only, &queries);
        if (queries.count > 0) {
            provider_warning(provider->provider, queries.changes, queries.count, queries.answers);
        }
        for (size_t k = 0; k < queries.count; k++) {
            struct plan_warning *warning = &queries.places[k]->warning;
            queries.places[k]->mono_ns = clock_mono_ns();
            warning->is_unwell = queries.answers[k].is_unwell;
            warning->answering = queries.answers[k].answering;
            text_copy(warning->text, sizeof(warning->text), queries.answers[k].text);
        }
    }
    free(queries.changes);
    free(queries.answers);
    free(queries.places);
    return is_good;
}

static void query_health(struct dns_records *records, struct dns_readings *reported,
                         bool is_pairs_only)
{
    if (records == NULL || reported->count == 0 ||
        !refresh_cache(records, reported, is_pairs_only)) {
        return;
    }
    size_t targets = records->received_count;
    struct plan_warning *out = calloc(targets + reported->count, sizeof(*out));
    if (out == NULL) {
        return;
    }
    for (size_t i = 0; i < targets + reported->count; i++) {
        out[i] = records->received[i].warning;
    }
    free(reported->warnings);
    reported->warnings = out;
    for (size_t i = 0; i < reported->count; i++) {
        struct plan_record *row = &reported->rows[i];
        row->current = is_routed(row, is_pairs_only) ? &reported->warnings[targets + i] : NULL;
        row->doubts = out;
        out += row->target_count;
    }
}

void dns_records_warning(struct dns_records *records, struct dns_readings *reported)
{
    query_health(records, reported, false);
}

void dns_records_query_pairs(struct dns_records *records, struct dns_readings *reported)
{
    query_health(records, reported, true);
}

struct dns_pair dns_read_pair(const struct plan_record *row, struct dns_pair_texts *texts)
{
    if (!is_pair(row)) {
        return (struct dns_pair){.answering = DNS_PAIR_NONE};
    }
    struct json_span status = json_span_text(row->status);
    struct dns_pair pair = {.answering = text_equal(row->how, "pinned") ? DNS_PAIR_PINNED
                                                                        : DNS_PAIR_UNKNOWN};
    if (json_get_text(status, "primary", texts->primary, sizeof(texts->primary))) {
        pair.primary = texts->primary;
    }
    if (json_get_text(status, "secondary", texts->secondary, sizeof(texts->secondary))) {
        pair.secondary = texts->secondary;
    }
    if (row->current != NULL && row->current->answering != DNS_PAIR_NONE) {
        pair.answering = row->current->answering;
        pair.why = row->current->text;
    }
    return pair;
}

/* The provider of a record that was read; else NULL. */
static struct provider *provider_of(const struct dns_records *records,
                                    const struct plan_record *row)
{
    for (size_t i = 0; row->why == NULL && i < records->count; i++) {
        struct provider *provider = records->providers[i].provider;
        if (strcmp(row->provider, records->providers[i].name) == 0) {
            return provider;
        }
    }
    return NULL;
}

void dns_take_offline_warnings(struct dns_records *records, struct dns_readings *reported)
{
    size_t at = 0;
    reported->warnings = calloc(records->received_count + 1, sizeof(*reported->warnings));
    for (size_t i = 0; reported->warnings != NULL && i < reported->count; i++) {
        struct plan_record *row = &reported->rows[i];
        struct provider *provider = provider_of(records, row);
        for (size_t k = 0; provider != NULL && k < row->target_count; k++) {
            const struct record_change change = change_to(row, &row->targets[k]);
            struct plan_warning *out = &reported->warnings[at + k];
            struct record_warning warning;
            if (!provider_offline_warning(provider, &change, 1, &warning)) {
                break;
            }
            out->is_unwell = warning.is_unwell;
            text_copy(out->text, sizeof(out->text), warning.text);
            /* Seed dns_records_warning()'s cache, unless it has a health check's result. */
            if (records->received[at + k].mono_ns == 0) {
                records->received[at + k].warning = *out;
            }
            row->doubts = &reported->warnings[at];
        }
        at += row->target_count;
    }
}
