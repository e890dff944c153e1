/*
 * dns_health.c - query the providers' health checks for each record's possible targets.
 *
 * See:   dns_records.h
 */
#include <stdlib.h>
#include <string.h>

#include "dns_records_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define CACHE_NS (30 * NS_PER_S) /* how long a health check's result is cached */

static bool needs_query(const struct plan_record *row, const struct plan_target *target,
                        const struct received *received)
{
    bool is_routed = text_equal(row->how, "failover") || text_equal(row->how, "weighted");
    bool is_old = received->mono_ns == 0 || clock_mono_ns() - received->mono_ns > CACHE_NS;
    bool is_there = row->value_count == target->value_count;
    for (size_t i = 0; is_there && i < row->value_count; i++) {
        is_there = strcmp(row->values[i], target->values[i]) == 0;
    }
    return row->why == NULL && is_routed && is_old && !is_there;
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

/* Collect one provider's targets that need a query. places[i] is the cache entry for changes[i]. */
static size_t gather_changes(const struct dns_records *records, const struct dns_readings *reported,
                             const char *provider, struct record_change *changes,
                             struct received **places)
{
    struct received *received = records->received;
    size_t count = 0;
    for (size_t i = 0; i < reported->count; i++) {
        const struct plan_record *row = &reported->rows[i];
        for (size_t k = 0; k < row->target_count; k++, received++) {
            if (strcmp(row->provider, provider) != 0 ||
                !needs_query(row, &row->targets[k], received)) {
                continue;
            }
            changes[count] = change_to(row, &row->targets[k]);
            places[count++] = received;
        }
    }
    return count;
}

void dns_records_warning(struct dns_records *records, struct dns_readings *reported)
{
    if (records == NULL || reported->count == 0) {
        return;
    }
    size_t most = records->received_count;
    struct record_change *changes = calloc(most + 1, sizeof(*changes));
    struct record_warning *doubts = calloc(most + 1, sizeof(*doubts));
    struct received **places = calloc(most + 1, sizeof(struct received *));
    struct plan_warning *out = calloc(most + 1, sizeof(*out));
    bool is_good = changes != NULL && doubts != NULL && places != NULL && out != NULL;
    for (size_t i = 0; is_good && i < records->count; i++) {
        const struct run_provider *provider = &records->providers[i];
        size_t count = gather_changes(records, reported, provider->name, changes, places);
        if (count > 0) {
            provider_warning(provider->provider, changes, count, doubts);
        }
        for (size_t k = 0; k < count; k++) {
            places[k]->mono_ns = clock_mono_ns();
            places[k]->doubt.is_unwell = doubts[k].is_unwell;
            text_copy(places[k]->doubt.text, sizeof(places[k]->doubt.text), doubts[k].text);
        }
    }
    free(changes);
    free(doubts);
    free(places);
    if (!is_good) {
        free(out);
        return;
    }
    free(reported->doubts);
    reported->doubts = out;
    for (size_t i = 0; i < most; i++) {
        out[i] = records->received[i].doubt;
    }
    for (size_t i = 0; i < reported->count; i++) {
        reported->rows[i].doubts = out;
        out += reported->rows[i].target_count;
    }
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
    reported->doubts = calloc(records->received_count + 1, sizeof(*reported->doubts));
    for (size_t i = 0; reported->doubts != NULL && i < reported->count; i++) {
        struct plan_record *row = &reported->rows[i];
        struct provider *provider = provider_of(records, row);
        for (size_t k = 0; provider != NULL && k < row->target_count; k++) {
            const struct record_change change = change_to(row, &row->targets[k]);
            struct plan_warning *out = &reported->doubts[at + k];
            struct record_warning doubt;
            if (!provider_offline_warning(provider, &change, 1, &doubt)) {
                break;
            }
            out->is_unwell = doubt.is_unwell;
            text_copy(out->text, sizeof(out->text), doubt.text);
            /* Seed dns_records_warning()'s cache, unless it has a health check's result. */
            if (records->received[at + k].mono_ns == 0) {
                records->received[at + k].doubt = *out;
            }
            row->doubts = &reported->doubts[at];
        }
        at += row->target_count;
    }
}
