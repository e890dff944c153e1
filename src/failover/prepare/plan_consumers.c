/*
 * plan_consumers.c - fetch the consumers of the streams that a plan moves, and of their mirrors.
 *
 * Why:   a consumer that the plan misses would lose its position and break its clients. Both
 *        regions are up, so the streams are queried directly and cached samples are not used.
 * Rules: a stream's consumer list is stored completely or not at all. Without the list, the plan
 *        has no steps for that stream.
 * See:   plan_query.h; core/plan/consumers/plan_readers.c
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/failover/plan_query.h"
#include "plan_each.h"

#define NAME_BYTES 256

/* The results of api_list_consumers(): index 0 is for the origin, index 1 for its mirror. */
struct pair {
    struct strbuf lists[2];
    bool is_reported[2];
};

static const char *stream_of(const struct plan_stream *stream, int which)
{
    return which == 0 ? stream->origin : stream->mirror;
}

static const char *region_of(const struct plan_stream *stream, int which)
{
    return which == 0 ? stream->origin_region : stream->mirror_region;
}

static bool fetch_consumer_lists(struct plan_each *each, uint32_t at)
{
    const struct plan_stream *stream = &each->plan->streams[at];
    struct pair *pair = &((struct pair *)each->context)[at];
    bool is_answered = true;
    /* The origin of a failover is dead. */
    for (int i = verb_has(each->plan->verb, VERB_LOSES_MESSAGES) ? 1 : 0;
         i < 2 && stream->has_unreported_consumers; i++) {
        strbuf_init(&pair->lists[i], alloc_heap());
        if ((i == 0 ? stream->earlier.stream : stream->earlier.mirror).presence == MOVE_ABSENT) {
            pair->is_reported[i] = true; /* an earlier run deleted this stream */
            continue;
        }
        /* An old origin's consumers may have no leader, so names alone are accepted. Their
         * replacements are on the promoted stream. */
        bool is_old = i == 0 && stream->is_promoted;
        bool is_named = false;
        pair->is_reported[i] = api_list_consumers(api_in_account(each->api, stream->account_key),
                                                  plan_route_to(each->plan, region_of(stream, i)),
                                                  stream_of(stream, i), &pair->lists[i],
                                                  is_old ? &is_named : NULL, NULL) == ST_OK;
        is_answered = is_answered && pair->is_reported[i];
    }
    return is_answered;
}

struct rows {
    struct plan_live_facts *received;
    size_t capacity;
};

static bool add_row(struct rows *rows, const struct plan_consumer *row)
{
    struct plan_live_facts *received = rows->received;
    if (received->consumer_count == rows->capacity) {
        size_t more = rows->capacity == 0 ? 64 : 2 * rows->capacity;
        struct plan_consumer *grown = realloc(received->consumers, more * sizeof(*grown));
        if (grown == NULL) {
            return false;
        }
        received->consumers = grown;
        rows->capacity = more;
    }
    received->consumers[received->consumer_count++] = *row;
    return true;
}

/* Add one consumer of the list; returns false on error. Ephemeral consumers, a mirror's internal
 * consumers, and those of which only the name is known are skipped. */
static bool take_row(struct rows *rows, const struct plan_consumer *stream, struct json_span info)
{
    struct plan_consumer row = *stream;
    struct json_span config = json_get(info, "config");
    char name[NAME_BYTES] = "";
    bool is_whole = consumer_read_name(config, name, sizeof(name));
    if (!consumer_outlives_client(config) || !json_has(info, "created") ||
        consumer_is_of_mirror(config)) {
        return true;
    }
    TEXT_BUF(raw);
    is_whole = is_whole && plan_read_config(config.text, config.length, &raw, NULL) == ST_OK;
    row.consumer = is_whole ? ready_text(&rows->received->consumer_texts, name) : NULL;
    row.raw = is_whole ? ready_text(&rows->received->consumer_texts, raw.text) : NULL;
    return row.consumer != NULL && row.raw != NULL &&
           json_get_time(info, "created", &row.created_ns) && add_row(rows, &row);
}

static void take_list(struct rows *rows, const struct plan_stream *stream, int which,
                      const struct strbuf *list)
{
    struct plan_live_facts *received = rows->received;
    size_t before = received->consumer_count;
    const char *name = stream_of(stream, which);
    const struct plan_consumer row = {
        .account = ready_text(&received->consumer_texts, stream->account),
        .stream = ready_text(&received->consumer_texts, name),
        .region = ready_text(&received->consumer_texts, region_of(stream, which))};
    bool is_whole = row.account != NULL && row.stream != NULL && add_row(rows, &row);
    struct json_list infos = json_list(json_span_buf(list), "");
    while (is_whole && json_list_object(&infos)) {
        is_whole = take_row(rows, &row, infos.item);
    }
    if (!is_whole) {
        received->consumer_count = before;
    }
}

static int compare(const void *a, const void *b)
{
    const struct plan_consumer *first = a;
    const struct plan_consumer *second = b;
    int order = plan_compare_names(first->account, first->stream, second->account, second->stream);
    order = order != 0 ? order : plan_compare_regions(first->region, second->region);
    if (order != 0 || first->consumer == NULL || second->consumer == NULL) {
        return order != 0 ? order : (first->consumer != NULL) - (second->consumer != NULL);
    }
    return strcmp(first->consumer, second->consumer);
}

void plan_fetch_consumers(struct api *api, const struct plan *plan,
                          struct plan_live_facts *received)
{
    struct plan_each each = {.api = api, .plan = plan, .ask = fetch_consumer_lists};
    struct rows rows = {.received = received};
    size_t unheard = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        unheard += plan->streams[i].has_unreported_consumers ? 1 : 0;
    }
    AUTO_FREE struct pair *pairs = unheard > 0 ? calloc(plan->stream_count, sizeof(*pairs)) : NULL;
    if (pairs == NULL) {
        return;
    }
    each.context = pairs;
    plan_query_each(&each, unheard);
    ready_facts_begin(&received->consumer_texts, alloc_heap());
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        for (int which = 0; which < 2; which++) {
            if (pairs[i].is_reported[which]) {
                take_list(&rows, &plan->streams[i], which, &pairs[i].lists[which]);
            }
            strbuf_destroy(&pairs[i].lists[which]);
        }
    }
    if (received->consumer_count > 0) {
        qsort(received->consumers, received->consumer_count, sizeof(*received->consumers), compare);
    }
}
