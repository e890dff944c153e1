/*
 * move_pairs.c - query the present state of streams and their mirrors.
 *
 * Facts: a stream in a dead region never responds, but the meta leader knows whether it is fenced.
 * See:   include/farshore/actions/move_store.h
 */
#include <stdatomic.h>
#include <string.h>

#include "actions/client/api_impl.h"
#include "farshore/actions/move_store.h"
#include "farshore/base/duration.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/util/small_json.h"

#define THREADS_MOST 32
#define ANSWER_NS (2 * NS_PER_S)

struct query {
    struct api *api;
    struct move_pair *pairs;
    size_t count;
    atomic_size_t next;
};

/* texts: for the config and the region. */
static struct move_side query_info(struct api *api, const char *region, const char *stream,
                                   struct strbuf texts[2])
{
    char cluster[STREAM_NAME_BYTES] = "";
    API_REPLY(reply);
    struct move_side side = {.presence = MOVE_SILENT};
    const struct api_request request = {
        .region = region, .subject = JS_SUBJECT(JS_STREAM_INFO, stream), .wait_ns = ANSWER_NS};
    bool is_read = api_read(api, &request, &reply, NULL) == ST_OK;
    const struct stream_info info = stream_info_of(json_span_buf(&reply.body));
    struct json_span config = info.config.raw;
    if (is_read && reply.code == JS_ERR_NO_STREAM) {
        side.presence = MOVE_ABSENT;
    } else if (is_read && reply.outcome == OUTCOME_OK && config.length > 0 &&
               plan_read_config(config.text, config.length, &texts[0], NULL) == ST_OK) {
        (void)json_get_text(info.cluster.name, "", cluster, sizeof(cluster));
        strbuf_put(&texts[1], cluster);
        side = (struct move_side){info.config.is_fenced ? MOVE_FENCED : MOVE_PRESENT, texts[0].text,
                                  texts[1].text};
    }
    return side;
}

/* MOVE_FENCED or MOVE_SILENT; MOVE_PRESENT if it is anything but fenced. */
static enum move_presence query_fence(struct api *api, const char *region, const char *stream)
{
    char subject[NATS_SUBJECT_BYTES];
    API_REPLY(reply);
    TEXT_BUF(body);
    (void)subject_parking_of(stream, subject);
    JSON_PUT(&body, JSON_TEXT("subject", subject));
    const struct api_request request = {
        .region = region, .subject = JS_STREAM_NAMES, .body = body.text, .wait_ns = ANSWER_NS};
    bool is_read = !body.has_failed && api_read(api, &request, &reply, NULL) == ST_OK &&
                   reply.outcome == OUTCOME_OK;
    enum move_presence presence = is_read ? MOVE_PRESENT : MOVE_SILENT;
    presence =
        json_lists_text(json_span_buf(&reply.body), "streams", stream) ? MOVE_FENCED : presence;
    return presence;
}

static void query_pair(struct api *api, struct move_pair *pair)
{
    api = api_in_account(api, pair->account_key);
    const char *region = api_route_to(api, pair->region);
    pair->mirror_now = query_info(api, region, pair->mirror, pair->texts);
    if (pair->stream_region != NULL) {
        pair->stream_now = query_info(api, pair->stream_region, pair->stream, pair->texts + 2);
        return;
    }
    pair->stream_now.presence = query_fence(api, region, pair->stream);
    if (pair->stream_now.presence == MOVE_PRESENT ||
        (pair->stream_now.presence == MOVE_SILENT && pair->needs_no_leader)) {
        pair->stream_now = query_info(api, region, pair->stream, pair->texts + 2);
    }
}

static void *work(void *context)
{
    struct query *query = context;
    for (size_t at = query->next++; at < query->count; at = query->next++) {
        query_pair(query->api, &query->pairs[at]);
    }
    return NULL;
}

void move_pairs_query(struct api *api, struct move_pair *pairs, size_t count)
{
    struct query query = {.api = api, .pairs = pairs, .count = count};
    pthread_t threads[THREADS_MOST];
    size_t started = 0;
    for (size_t i = 0; i < 4 * count; i++) {
        strbuf_init(&pairs[i / 4].texts[i % 4], alloc_heap());
    }
    while (started + 1 < count && started < THREADS_MOST &&
           thread_start(&threads[started], work, &query, NULL) == ST_OK) {
        started++;
    }
    (void)work(&query);
    while (started > 0) {
        pthread_join(threads[--started], NULL);
    }
}

void move_pairs_end(struct move_pair *pairs, size_t count)
{
    for (size_t i = 0; i < 4 * count; i++) {
        strbuf_destroy(&pairs[i / 4].texts[i % 4]);
    }
}
