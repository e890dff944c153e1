/*
 * readiness_settings.c - the survey's tables of settings and of login services.
 *
 * See: include/farshore/core/guards/readiness_settings.h
 */
#include "farshore/core/guards/readiness_settings.h"

#include <string.h>

#include "core/util/store.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/setting_compare.h"
#include "farshore/core/util/wide.h"

void ready_add_values(struct ready_facts *facts, const struct ready_values *where,
                      struct json_span reply)
{
    struct ready_settings *table = &facts->settings;
    TEXT_BUF_IN(json, facts->alloc);
    setting_put_values(where->source, reply, table->system_account, &json);
    const struct ready_values copy = {where->source,
                                      ready_text(facts, where->account),
                                      ready_text(facts, where->region),
                                      ready_text(facts, where->server),
                                      ready_text(facts, json.text),
                                      where->has_quiet_import};
    struct ready_values *row =
        facts->has_failed || json.has_failed
            ? NULL
            : table_add(facts->alloc, (void **)&table->values, &table->value_count,
                        &table->value_capacity, sizeof(*row));
    facts->has_failed = row == NULL;
    if (row != NULL) {
        *row = copy;
    }
}

void ready_add_responder(struct ready_facts *facts, const struct ready_responder *responder)
{
    struct ready_settings *table = &facts->settings;
    for (uint32_t i = 0; i < table->responder_count; i++) {
        const struct ready_responder *known = &table->responders[i];
        if (known->service == responder->service && text_equal(known->region, responder->region) &&
            text_equal(known->account, responder->account)) {
            return;
        }
    }
    const struct ready_responder copy = {responder->service, ready_text(facts, responder->account),
                                         ready_text(facts, responder->region)};
    struct ready_responder *row =
        facts->has_failed
            ? NULL
            : table_add(facts->alloc, (void **)&table->responders, &table->responder_count,
                        &table->responder_capacity, sizeof(*row));
    facts->has_failed = row == NULL;
    if (row != NULL) {
        *row = copy;
    }
}

static int compare_groups(const struct ready_values *a, const struct ready_values *b)
{
    int order = strcmp(a->account, b->account);
    return order != 0 ? order : (int)a->source - (int)b->source;
}

static bool is_before(const void *rows, uint32_t a, uint32_t b)
{
    const struct ready_values *values = rows, *first = &values[a], *second = &values[b];
    int order = compare_groups(first, second);
    order = order != 0 ? order : strcmp(first->region, second->region);
    return order != 0 || first->server == NULL || second->server == NULL
               ? order < 0
               : strcmp(first->server, second->server) < 0;
}

void ready_settle_values(struct ready_facts *facts)
{
    table_sort(facts->settings.values, facts->settings.value_count, sizeof(struct ready_values),
               is_before);
}

bool ready_next_values(const struct ready_facts *facts, struct ready_values_group *group)
{
    const struct ready_settings *table = &facts->settings;
    uint32_t from =
        group->rows != NULL ? (uint32_t)(group->rows - table->values) + group->count : 0;
    uint32_t to = from;
    while (to < table->value_count &&
           compare_groups(&table->values[from], &table->values[to]) == 0) {
        to++;
    }
    if (to > from) {
        *group = (struct ready_values_group){&table->values[from], to - from};
    }
    return to > from;
}

struct json_span ready_value(const struct ready_values *row, const char *field)
{
    return json_member(json_span_text(row->json), field);
}

int64_t ready_sum_values(const struct ready_values_group *group, const char *region,
                         const char *field)
{
    int64_t sum = 0;
    for (uint32_t i = 0; i < group->count; i++) {
        if (region == NULL || text_equal(group->rows[i].region, region)) {
            sum = wide_add(sum, wide_signed(json_u64(ready_value(&group->rows[i], field), "")));
        }
    }
    return sum;
}

struct json_span ready_stream_config(const struct ready_facts *facts,
                                     const struct ready_stream *stream)
{
    uint32_t count = 0;
    const struct ready_replica *rows = ready_find_replicas(facts, stream, &count);
    for (uint32_t i = 0; i < count; i++) {
        if (rows[i].config != NULL) {
            return json_span_text(rows[i].config);
        }
    }
    return (struct json_span){0};
}
