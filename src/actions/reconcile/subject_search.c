/*
 * subject_search.c - look up many subjects side by side, with STREAM.MSG.GET.
 *
 * How:   the first round requests each subject's last message. Most subjects have no new one, and are
 *        done. Each further round requests the next message of the others, until it is their last.
 *        A filter is only followed forward: servers find no last message for ">" after a gap.
 * Why:   a consumer with thousands of filters may run on a replica that lags, and then only a request
 *        for each filter would prove its end.
 * See:   subject_search.h; tests/unit/actions/reconcile/test_copying_search.c
 */
#include "subject_search.h"

#include <stdlib.h>
#include <string.h>

#include "actions/client/api_impl.h"
#include "actions/client/bulk.h"
#include "actions/streams/stored_message.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/js_api.h"

#define TEXT_BYTES_MOST ((size_t)16 << 20) /* of the added subjects */
#define ROUNDS_MOST 66                     /* enough for a key's longest history */
#define IN_FLIGHT_MOST 1024                /* this and the next: of all searches together */
#define IN_FLIGHT_BYTES ((uint64_t)2 << 20)
#define ANSWER_NS (5 * NS_PER_S)

/* Costs are in the messages that a consumer delivers meanwhile, without their payloads. */
#define LOOKUP_COST 10
#define BYTES_PER_COST 200
#define NS_PER_COST 50000

struct subject_search {
    struct strbuf texts; /* each subject with a zero byte */
    size_t count, last_at;
    bool is_unfit, has_wildcard;
};

struct cursor {
    const char *subject;
    uint64_t from;     /* for the next request; BULK_LAST at first */
    uint64_t last_seq; /* of the subject's last message */
    bool is_awaited, is_done;
};

struct walk {
    const struct subject_query *query;
    struct bulk *bulk;
    struct cursor *cursors;
    size_t count;
    uint64_t cost;
    struct strbuf storage;
};

struct subject_search *subject_search_new(void)
{
    struct subject_search *search = calloc(1, sizeof(*search));
    if (search != NULL) {
        strbuf_init(&search->texts, alloc_heap());
    }
    return search;
}

void subject_search_free(struct subject_search *search)
{
    if (search != NULL) {
        strbuf_destroy(&search->texts);
        free(search);
    }
}

/* JSON cannot carry every byte. */
static bool is_ascii(const char *subject)
{
    for (const char *at = subject; *at != '\0'; at++) {
        if ((unsigned char)*at > '~') {
            return false;
        }
    }
    return true;
}

void subject_search_add(struct subject_search *search, const char *subject)
{
    if (search == NULL || search->is_unfit ||
        (search->count > 0 && strcmp(search->texts.text + search->last_at, subject) == 0)) {
        return;
    }
    search->last_at = search->texts.length;
    search->count++;
    strbuf_put_bytes(&search->texts, subject, strlen(subject) + 1);
    search->has_wildcard = search->has_wildcard || strpbrk(subject, "*>") != NULL;
    search->is_unfit =
        !is_ascii(subject) || search->texts.has_failed || search->texts.length > TEXT_BYTES_MOST;
}

static int compare_cursors(const void *a, const void *b)
{
    return strcmp(((const struct cursor *)a)->subject, ((const struct cursor *)b)->subject);
}

/* One cursor for each distinct subject. False without memory. */
static bool make_cursors(const struct subject_search *search, struct walk *walk)
{
    struct cursor *cursors = walk->cursors = calloc(search->count + 1, sizeof(*cursors));
    if (cursors == NULL) {
        return false;
    }
    const struct subject_query *query = walk->query;
    const char *subject = search->texts.text;
    for (size_t i = 0; i < search->count; i++, subject += strlen(subject) + 1) {
        cursors[i] = (struct cursor){.subject = subject, .from = BULK_LAST};
        if (query->is_decided != NULL) {
            cursors[i].from = query->first;
            cursors[i].is_done = query->is_decided(query->context, subject);
        }
    }
    qsort(cursors, search->count, sizeof(*cursors), compare_cursors);
    for (size_t i = 0; i < search->count; i++) {
        if (walk->count == 0 || compare_cursors(&cursors[i], &cursors[walk->count - 1]) != 0) {
            cursors[walk->count++] = cursors[i];
        }
    }
    return true;
}

static bool take_reply(struct walk *walk, struct cursor *cursor, const struct nats_event *part)
{
    const struct subject_query *query = walk->query;
    struct json_span reply = json_span(part->bytes, part->length);
    struct stream_message message;
    if (!stored_message_decode(reply, &walk->storage, &message)) {
        cursor->is_done = true;
        return json_u64(reply, "error.err_code") == JS_ERR_NO_MESSAGE;
    }
    if (query->is_decided != NULL) {
        if (message.seq <= query->last) {
            query->take(query->context, &message);
        }
        cursor->from = message.seq + 1;
        cursor->is_done =
            message.seq >= query->last || query->is_decided(query->context, cursor->subject);
        return true;
    }
    if (message.seq != cursor->last_seq) {
        query->take(query->context, &message);
    }
    if (cursor->from == BULK_LAST) {
        cursor->last_seq = message.seq;
        cursor->from = query->first;
        cursor->is_done = query->keeps_one || message.seq <= query->first;
    } else {
        cursor->from = message.seq + 1;
        cursor->is_done = cursor->from >= cursor->last_seq;
    }
    return true;
}

static bool await_reply(struct walk *walk, size_t *in_flight)
{
    AUTO_FREE struct nats_event *part = NULL;
    bool is_good = bulk_take(walk->bulk, ANSWER_NS, &part, NULL) == ST_OK;
    if (is_good && part->number < walk->count && walk->cursors[part->number].is_awaited) {
        walk->cursors[part->number].is_awaited = false;
        --*in_flight;
        is_good = take_reply(walk, &walk->cursors[part->number], part);
    }
    return is_good;
}

static size_t window_of(const struct walk *walk)
{
    uint64_t fitting = IN_FLIGHT_BYTES / (walk->query->message_bytes + 1);
    return 1 +
           (size_t)(fitting < IN_FLIGHT_MOST ? fitting : IN_FLIGHT_MOST) / bulk_peers(walk->bulk);
}

/* One request for each subject that is not done. */
static bool run_round(struct walk *walk)
{
    const struct subject_query *query = walk->query;
    size_t in_flight = 0;
    bool is_good = true;
    for (size_t i = 0; is_good && (i < walk->count || in_flight > 0);) {
        if (query->is_stopping != NULL && atomic_load(query->is_stopping)) {
            is_good = false;
        } else if (i < walk->count && walk->cursors[i].is_done) {
            i++;
        } else if (i == walk->count || in_flight >= window_of(walk)) {
            is_good = await_reply(walk, &in_flight);
        } else {
            struct cursor *cursor = &walk->cursors[i];
            cursor->is_awaited = true;
            in_flight++;
            is_good = bulk_get(walk->bulk, query->stream, cursor->subject, cursor->from, i++,
                               NULL) == ST_OK;
        }
    }
    return is_good;
}

static size_t count_open(const struct walk *walk)
{
    size_t count = 0;
    for (size_t i = 0; i < walk->count; i++) {
        count += walk->cursors[i].is_done ? 0 : 1;
    }
    return count;
}

/* Add a round's cost. A search that then gives up has wasted at most half of the reading. */
static bool can_afford(struct walk *walk, size_t lookups)
{
    const struct subject_query *query = walk->query;
    walk->cost += lookups * (LOOKUP_COST + query->message_bytes / BYTES_PER_COST) +
                  (uint64_t)api_round_trip_ns(query->api, query->region) / NS_PER_COST;
    return walk->cost <= query->messages / 2;
}

bool subject_search_run(struct subject_search *search, const struct subject_query *query)
{
    struct walk walk = {.query = query};
    strbuf_init(&walk.storage, alloc_heap());
    bool is_good =
        search != NULL && !search->is_unfit &&
        (!search->has_wildcard || query->is_decided != NULL) && make_cursors(search, &walk) &&
        bulk_open_writer(query->api, query->region, walk.count, &walk.bulk, NULL) == ST_OK;
    for (size_t round = 0, open = walk.count; is_good && open > 0; open = count_open(&walk)) {
        is_good = round++ < ROUNDS_MOST && can_afford(&walk, open) && run_round(&walk);
    }
    bulk_close(walk.bulk);
    free(walk.cursors);
    strbuf_destroy(&walk.storage);
    return is_good;
}
