/*
 * plan_origins.c - query the meta leader about dead origins.
 *
 * Facts: STREAM.NAMES and CONSUMER.NAMES answer from the assignments at once. STREAM.LIST and
 *        CONSUMER.LIST do so only for a stream whose peers are all flagged offline; for any other dead
 *        stream they wait 4 s and leave it out. So they are sent only once a peer is flagged.
 * See:   plan_query.h; core/plan/plan_origin.h; docs/tasks/unprepared.md "Without an observer"
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/ephemeral.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/lifted_limits.h"
#include "farshore/core/formats/rehearsal.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/failover/plan_query.h"
#include "plan_each.h"

#define NAMES_WAIT_NS (2 * NS_PER_S)
#define LIST_WAIT_NS (6 * NS_PER_S)
#define SUBJECT_MOST 1024

struct rows {
    struct plan_live_facts *received;
    size_t capacity;
    bool has_failed; /* out of memory; a missing row must not be mistaken for a deleted stream */
};

static int compare_rows(const void *a, const void *b)
{
    const struct plan_origin *first = a;
    const struct plan_origin *second = b;
    return plan_compare_names(first->account, first->stream, second->account, second->stream);
}

static void sort_rows(struct plan_live_facts *received)
{
    if (received->origin_count > 0) {
        qsort(received->origins, received->origin_count, sizeof(*received->origins), compare_rows);
    }
}

/* Searches only the first `count` rows, which must be sorted. */
static struct plan_origin *find_row(const struct plan_live_facts *received, size_t count,
                                    const char *account, const char *stream)
{
    const struct plan_origin key = {.account = account, .stream = stream};
    return count > 0 ? bsearch(&key, received->origins, count, sizeof(key), compare_rows) : NULL;
}

static void add_row(struct rows *rows, const char *account, const char *stream, bool is_assigned)
{
    struct plan_live_facts *received = rows->received;
    if (received->origin_count == rows->capacity) {
        size_t more = rows->capacity == 0 ? 16 : 2 * rows->capacity;
        struct plan_origin *grown = realloc(received->origins, more * sizeof(*grown));
        if (grown == NULL) {
            rows->has_failed = true;
            return;
        }
        received->origins = grown;
        rows->capacity = more;
    }
    const struct plan_origin row = {.account = ready_text(&received->texts, account),
                                    .stream = ready_text(&received->texts, stream),
                                    .is_assigned = is_assigned};
    rows->has_failed = rows->has_failed || row.account == NULL || row.stream == NULL;
    if (!rows->has_failed) {
        received->origins[received->origin_count++] = row;
    }
}

static bool query(struct api *api, const struct plan *plan, const char *subject, const char *body,
                  int64_t wait_ns, struct api_reply *reply)
{
    const struct api_request request = {
        .region = plan->to, .subject = subject, .body = body, .wait_ns = wait_ns};
    return api_read(api, &request, reply, NULL) == ST_OK && reply->outcome == OUTCOME_OK;
}

/* ---- the streams of an account ---- */

static void take_names(struct rows *rows, const char *account, struct json_list *list)
{
    while (json_list_string(list)) {
        char name[STREAM_NAME_BYTES];
        (void)json_get_text(list->item, "", name, sizeof(name));
        if (!rehearsal_hides(name)) {
            add_row(rows, account, name, true);
        }
    }
}

/* Store the configs of dead streams only. A live stream's entry names a leader; the entry that the
 * meta leader generates for a dead stream does not. */
static void take_configs(struct rows *rows, const char *account, struct json_list *list)
{
    struct plan_live_facts *received = rows->received;
    while (json_list_object(list)) {
        char name[STREAM_NAME_BYTES];
        const struct stream_info info = stream_info_of(list->item);
        if (info.cluster.has_leader || !json_get_text(info.config.name, "", name, sizeof(name))) {
            continue;
        }
        struct plan_origin *row = find_row(received, received->origin_count, account, name);
        TEXT_BUF(raw);
        TEXT_BUF(restored);
        struct json_span config = lifted_restore(info.config.raw, 0, &restored);
        if (row != NULL && plan_read_config(config.text, config.length, &raw, NULL) == ST_OK) {
            row->raw = ready_text(&received->texts, raw.text);
        }
    }
}

/* Fetch all pages of STREAM.NAMES or STREAM.LIST. Returns false if any request failed. */
static bool query_pages(struct api *api, const struct plan *plan, bool is_list, struct rows *rows,
                        const char *account)
{
    API_REPLY(reply);
    bool is_answered = true;
    for (uint64_t offset = 0, total = 1; is_answered && offset < total;) {
        const char *body = JSON_BODY(JSON_UINT("offset", offset));
        is_answered = query(api, plan, is_list ? JS_STREAM_LIST : JS_STREAM_NAMES, body,
                            is_list ? LIST_WAIT_NS : NAMES_WAIT_NS, &reply);
        struct json_span page = is_answered ? json_span_buf(&reply.body) : json_span(NULL, 0);
        struct json_list streams = json_list(page, "streams");
        (is_list ? take_configs : take_names)(rows, account, &streams);
        uint64_t limit = json_u64(page, "limit");
        total = limit > 0 ? json_u64(page, "total") : 0;
        offset += limit;
    }
    return is_answered;
}

/* Query the account of plan->streams[first], which is that account's first origin to ask about. */
static void query_account(struct api *root, const struct plan *plan, uint32_t first,
                          struct rows *rows)
{
    struct plan_live_facts *received = rows->received;
    const char *account = plan->streams[first].account;
    struct api *api = api_in_account(root, plan->streams[first].account_key);
    size_t before = received->origin_count;
    if (!query_pages(api, plan, false, rows, account)) {
        received->origin_count = before;
        return;
    }
    sort_rows(received);
    size_t assigned = received->origin_count;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (strcmp(plan->streams[i].account, account) == 0 &&
            find_row(received, assigned, account, plan->streams[i].origin) == NULL) {
            add_row(rows, account, plan->streams[i].origin, false);
        }
    }
    sort_rows(received);
    if (plan->has_offline_peer) {
        (void)query_pages(api, plan, true, rows, account);
    }
}

/* ---- each origin ---- */

struct answer {
    char *consumers, *created, *bad_subject; /* as in struct plan_origin */
};

struct each_context {
    const struct plan_live_facts *received;
    struct answer *answers; /* one for each stream of the plan */
};

struct listed_consumer {
    char *config;
    struct json_span created;
};

static int compare_configs(const void *a, const void *b)
{
    return strcmp(((const struct listed_consumer *)a)->config,
                  ((const struct listed_consumer *)b)->config);
}

/* Join the consumers into JSON arrays, sorted because old servers list them in any order. Each
 * config starts with its name, so this sorts by name. */
static void join_sorted(struct listed_consumer *rows, size_t count, struct answer *answer)
{
    TEXT_BUF(configs);
    TEXT_BUF(times);
    qsort(rows, count, sizeof(*rows), compare_configs);
    strbuf_put_char(&configs, '[');
    strbuf_put_char(&times, '[');
    for (size_t i = 0; i < count; i++) {
        STRBUF_PUT(&configs, i > 0 ? "," : "", rows[i].config);
        strbuf_put(&times, i > 0 ? "," : "");
        strbuf_put_bytes(&times, rows[i].created.text, rows[i].created.length);
    }
    strbuf_put_char(&configs, ']');
    strbuf_put_char(&times, ']');
    answer->consumers = configs.has_failed ? NULL : strdup(configs.text);
    answer->created = times.has_failed ? NULL : strdup(times.text);
}

/* Take the applications' consumers from a result of api_list_consumers(), unless any config is missing. */
static void take_consumers(const struct strbuf *list, struct answer *answer)
{
    size_t count = 0;
    AUTO_FREE struct listed_consumer *rows =
        calloc(list->length / strlen("{\"created\":0}") + 1, sizeof(*rows));
    bool is_whole = rows != NULL;
    struct json_list infos = json_list(json_span_buf(list), "");
    while (is_whole && json_list_object(&infos)) {
        struct json_span config = json_get(infos.item, "config");
        is_whole = json_has(infos.item, "created");
        bool is_durable = consumer_outlives_client(config) && !consumer_is_of_mirror(config);
        if (is_whole && (is_durable || consumer_is_ephemeral(config))) {
            TEXT_BUF(raw);
            rows[count].created = json_get(infos.item, "created");
            is_whole = plan_read_config(config.text, config.length, &raw, NULL) == ST_OK &&
                       (rows[count++].config = strdup(raw.text)) != NULL;
        }
    }
    if (is_whole) {
        join_sorted(rows, count, answer);
    }
    for (size_t i = 0; i < count; i++) {
        free(rows[i].config);
    }
}

static bool query_consumers(struct api *api, const struct plan *plan, const struct plan_origin *row,
                            struct answer *answer)
{
    const char *subject = JS_SUBJECT(JS_CONSUMER_NAMES, row->stream);
    API_REPLY(reply);
    bool is_named = false;
    bool is_answered = query(api, plan, subject, NULL, NAMES_WAIT_NS, &reply);
    TEXT_BUF(list);
    if (is_answered && json_u64(json_span_buf(&reply.body), "total") == 0) {
        answer->consumers = strdup("[]");
    } else if (is_answered && row->raw != NULL &&
               api_list_consumers(api, plan->to, row->stream, &list, &is_named, NULL) == ST_OK) {
        take_consumers(&list, answer);
    }
    return is_answered;
}

static enum tri has_subject(struct api *api, const struct plan *plan, const char *stream,
                            const char *subject)
{
    API_REPLY(reply);
    enum tri has = plan_query_owners(api, plan, subject, &reply) ? TRI_NO : TRI_UNKNOWN;
    struct json_list names = json_list(json_span_buf(&reply.body), "streams");
    while (has == TRI_NO && json_list_string(&names)) {
        has = json_is_text(names.item, "", stream) ? TRI_YES : has;
    }
    return has;
}

/* Find a subject of the --stream-config file that the stream does not have. A stream that is
 * already fenced has none of its original subjects, so it is not checked. */
static void check_subjects(struct api *api, const struct plan *plan,
                           const struct plan_stream *stream, struct answer *answer)
{
    char subject[SUBJECT_MOST];
    (void)subject_parking_of(stream->origin, subject);
    if (stream->subjects == NULL || has_subject(api, plan, stream->origin, subject) != TRI_NO) {
        return;
    }
    struct json_list subjects = json_list(json_span_text(stream->subjects), "");
    while (answer->bad_subject == NULL && json_list_string(&subjects)) {
        (void)json_get_text(subjects.item, "", subject, sizeof(subject));
        if (has_subject(api, plan, stream->origin, subject) == TRI_NO) {
            answer->bad_subject = strdup(subject);
        }
    }
}

static bool query_origin(struct plan_each *each, uint32_t at)
{
    const struct each_context *context = each->context;
    const struct plan_stream *stream = &each->plan->streams[at];
    const struct plan_origin *row = find_row(context->received, context->received->origin_count,
                                             stream->account, stream->origin);
    struct answer *answer = &context->answers[at];
    if (!stream->unseen.is_asked || row == NULL || !row->is_assigned ||
        (row->raw == NULL && !stream->unseen.has_file)) {
        return true;
    }
    struct api *api = api_in_account(each->api, stream->account_key);
    if (row->raw == NULL) {
        check_subjects(api, each->plan, stream, answer);
    }
    return query_consumers(api, each->plan, row, answer);
}

static void query_origins(struct api *api, const struct plan *plan,
                          struct plan_live_facts *received)
{
    struct each_context context = {received, calloc(plan->stream_count, sizeof(struct answer))};
    struct plan_each each = {.api = api, .plan = plan, .ask = query_origin, .context = &context};
    if (context.answers == NULL) {
        received->origin_count = 0;
        return;
    }
    plan_query_each(&each, plan->stream_count);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        struct plan_origin *row =
            find_row(received, received->origin_count, stream->account, stream->origin);
        if (row != NULL) {
            row->consumers = ready_text(&received->texts, context.answers[i].consumers);
            row->created = ready_text(&received->texts, context.answers[i].created);
            row->bad_subject = ready_text(&received->texts, context.answers[i].bad_subject);
        }
        free(context.answers[i].consumers);
        free(context.answers[i].created);
        free(context.answers[i].bad_subject);
    }
    free(context.answers);
}

/* The streams of an account need not be adjacent: failover.priority moves some to the front. */
static bool is_first_asked(const struct plan *plan, uint32_t at)
{
    const struct plan_stream *stream = &plan->streams[at];
    for (uint32_t i = at; stream->unseen.is_asked && i-- > 0;) {
        if (plan->streams[i].unseen.is_asked &&
            strcmp(plan->streams[i].account, stream->account) == 0) {
            return false;
        }
    }
    return stream->unseen.is_asked;
}

void plan_fetch_origins(struct api *api, const struct plan *plan, struct plan_live_facts *received)
{
    struct rows rows = {.received = received};
    /* Across domains, the standby's meta leader knows nothing about the origins. */
    bool can_list = strategy_has_verb(plan->strategy, VERB_OFFLINE) && !plan->awaits_rescue;
    for (uint32_t i = 0; i < plan->stream_count && can_list; i++) {
        if (is_first_asked(plan, i) && plan_live_facts_has_login(received, &plan->streams[i])) {
            query_account(api, plan, i, &rows);
        }
    }
    received->origin_count = rows.has_failed ? 0 : received->origin_count;
    if (received->origin_count > 0 && plan->stream_count > 0) {
        query_origins(api, plan, received);
    }
}
