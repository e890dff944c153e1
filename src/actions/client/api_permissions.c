/*
 * api_permissions.c - find out what the operator's logins may publish.
 *
 * How:   each login asks $SYS.REQ.USER.INFO. Where that is denied, or the server is older than 2.10, a
 *        subject can only be tried.
 * Rules: a subject is tried only if its request needs a valid body to do anything, and it is sent with
 *        one that is no JSON. A delete, purge or step-down is never tried.
 * See:   tests/unit/actions/client/test_api_permissions.c; tests/integration/setup/permissions.py
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/js_api.h"

#define ANSWER_NS (2 * NS_PER_S)
#define CONNECT_NS NS_PER_S
#define DENIAL_NS (50 * NS_PER_MS) /* beyond two round trips */

#define TEXTS 4 /* of a row: region, account and both permissions */

static const char *store_text(struct api_permissions *out, const char *text, size_t length)
{
    return out->texts[out->text_count++] = strndup(text, length);
}

static bool add_row(struct api_permissions *out, const struct api_link *link)
{
    struct login_permissions *row = &out->rows[out->count++];
    row->region = store_text(out, link->region, REGION_BYTES);
    if (link->use == API_USE_APP) {
        row->account_key = store_text(out, link->identity.account.key, ACCOUNT_BYTES);
        row->is_first = link->position == 0;
    }
    return row->region != NULL && (link->use != API_USE_APP || row->account_key != NULL);
}

/* Call it with the mutex held. The system login is queried only if the application logins show that
 * the servers support USER.INFO; an older server would not reply. */
static bool send_queries(struct api_pool *pool, struct nats_queue *queue,
                         struct api_permissions *out)
{
    bool is_supported = false;
    for (size_t i = 0; i < pool->link_count; i++) {
        const struct api_identity *identity = &pool->links[i].identity;
        is_supported = is_supported || identity->has_user_info || identity->is_denied;
    }
    for (size_t i = 0; i < pool->link_count; i++) {
        struct api_link *link = &pool->links[i];
        bool is_app = link->use == API_USE_APP;
        size_t row = out->count;
        if (!link->is_up || link->use == API_USE_LOOKUP ||
            (is_app && link->identity.account.key[0] == '\0')) {
            continue;
        }
        if (!add_row(out, link)) {
            return false;
        }
        if (is_app ? link->identity.has_user_info : is_supported && !link->identity.is_denied) {
            (void)nats_queue_send(
                queue, &link->nats, &(struct nats_outgoing){.subject = SYS_USER_INFO},
                &(struct nats_request_options){
                    .timeout_ns = ANSWER_NS, .tag = &row, .tag_bytes = sizeof(row)});
        }
    }
    return true;
}

static void take_replies(struct nats_queue *queue, struct api_permissions *out)
{
    struct nats_event *event = NULL;
    while (nats_queue_pending(queue) > 0 && nats_queue_next(queue, INT64_MAX, &event) == ST_OK) {
        size_t row = 0;
        memcpy(&row, event->request.tag, sizeof(row));
        struct json_span publish = permission_read(json_span(event->bytes, event->length));
        if (publish.length > 0) {
            struct json_span subscribe =
                permission_read_subscribe(json_span(event->bytes, event->length));
            out->rows[row].publish = store_text(out, publish.text, publish.length);
            out->rows[row].subscribe = store_text(out, subscribe.text, subscribe.length);
        }
        free(event);
    }
}

void api_permissions(struct api *api, const char *region, struct api_permissions *out)
{
    struct api_pool *pool = api->pool;
    struct nats_queue *queue = nats_queue_open(pool->client);
    *out = (struct api_permissions){.rows = calloc(pool->link_count + 1, sizeof(*out->rows)),
                                    .texts =
                                        calloc(TEXTS * pool->link_count + 1, sizeof(*out->texts))};
    pthread_mutex_lock(&pool->mutex);
    const struct api_link *system = api_find_link(&pool->first, region, true);
    int64_t until_ns = clock_mono_ns() + CONNECT_NS;
    while (system != NULL && !system->is_up && system->status.reason[0] == '\0' &&
           api_wait_until(pool, until_ns)) {
    }
    bool is_sent =
        queue != NULL && out->rows != NULL && out->texts != NULL && send_queries(pool, queue, out);
    pthread_mutex_unlock(&pool->mutex);
    if (is_sent) {
        take_replies(queue, out);
    } else {
        api_permissions_end(out);
    }
    nats_queue_close(queue);
}

void api_permissions_end(struct api_permissions *permissions)
{
    for (size_t i = 0; permissions->texts != NULL && i < permissions->text_count; i++) {
        free(permissions->texts[i]);
    }
    free(permissions->texts);
    free(permissions->rows);
    *permissions = (struct api_permissions){0};
}

/* Servers reject a body that is no JSON, before they look at the stream. */
static bool needs_body(const char *subject)
{
    static const char *const patterns[] = {(JS_STREAM_CREATE "*"), (JS_STREAM_UPDATE "*"),
                                           (JS_STREAM_RESTORE "*"), (JS_CONSUMER_CREATE "*.*"),
                                           (JS_DURABLE_CREATE "*.*")};
    for (size_t i = 0; i < ARRAY_COUNT(patterns); i++) {
        if (permission_covers(patterns[i], subject)) {
            return true;
        }
    }
    return false;
}

bool api_try_permission(struct api *api, const char *region, const char *subject,
                        struct api_reply *reply)
{
    char literal[PERMISSION_SUBJECT_BYTES + 16];
    size_t length = strlen(subject);
    bool is_open = length > 2 && strcmp(subject + length - 2, ".*") == 0;
    (void)snprintf(literal, sizeof(literal), "%.*s%s", (int)length - (is_open ? 1 : 0), subject,
                   is_open ? "farshore-probe" : "");
    struct api_request request = {.region = region,
                                  .subject = literal,
                                  .body = "farshore tests a permission",
                                  .wait_ns = ANSWER_NS};
    if (is_open && permission_covers(JS_RESTORE_CHUNK "*.*", subject)) {
        /* No server listens there. A denial would come within the round trip of the last reply. */
        request.wait_ns = DENIAL_NS + 2 * reply->took_ns;
    } else if (!needs_body(subject)) {
        return false;
    }
    return api_send(api, &request, reply, NULL) == ST_OK;
}
