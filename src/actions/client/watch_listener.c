/*
 * watch_listener.c - see watch_listener.h.
 *
 * See:   tests/integration/keep_names/watches.py
 */
#include "watch_listener.h"

#include <stdlib.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/bucket_watch.h"
#include "farshore/core/formats/js_api.h"

#define RETRIES_MOST 20000
#define REQUEST_BYTES_MOST 4096
#define PENDING_BYTES (8 * 1024 * 1024)
#define CLOSE_MS 200
#define HELD_LASTS_NS (11 * NS_PER_S)  /* by then the watcher has retried with another inbox */
#define OTHER_LASTS_NS (90 * NS_PER_S) /* other libraries retry less often */

struct retry {
    struct retry *next;
    int64_t until_ns;
    bool can_be_held;
    char stream[STREAM_NAME_BYTES];
    char config[];
};

struct watch_listener {
    struct watch_listener *next;
    const char *account_key; /* the handle's */
    struct nats_conn *conn;

    pthread_mutex_t mutex; /* guards the rest */
    struct retry *retries;
    size_t count;
    int64_t up_ns; /* since when it is connected; 0 while it is not */
    bool is_denied, has_dropped;
};

/* Under the mutex. Forget the old retries, and move those of `stream` to `out`. Both may be NULL. */
static void sweep(struct watch_listener *listener, const char *stream, struct watch_retries *out)
{
    int64_t now_ns = clock_mono_ns();
    for (struct retry **link = &listener->retries; *link != NULL;) {
        struct retry *retry = *link;
        bool is_old = now_ns > retry->until_ns;
        bool is_wanted = !is_old && text_equal(retry->stream, stream);
        if (is_wanted && retry->can_be_held) {
            STRBUF_PUT(&out->configs, out->configs.length > 1 ? "," : "", retry->config);
        } else if (is_wanted) {
            out->has_others = true;
        }
        if (is_old || (is_wanted && retry->can_be_held)) {
            *link = retry->next;
            listener->count--;
            free(retry);
        } else {
            link = &retry->next;
        }
    }
}

static void on_message(void *context, size_t, const struct nats_message *message)
{
    struct watch_listener *listener = context;
    struct json_span body = json_span(message->data, message->length);
    char stream[STREAM_NAME_BYTES];
    enum watch_retry kind = watch_retry_of(message->subject, body, stream);
    if (kind == WATCH_NO_RETRY) {
        return;
    }
    struct json_span config = json_get(body, "config");
    bool can_be_held = kind == WATCH_CAN_BE_HELD && config.length <= REQUEST_BYTES_MOST;
    size_t length = can_be_held ? config.length : 0;
    LOCK_SCOPE(&listener->mutex);
    if (listener->count == RETRIES_MOST && !listener->has_dropped) {
        sweep(listener, NULL, NULL);
    }
    struct retry *retry =
        listener->count < RETRIES_MOST ? calloc(1, sizeof(*retry) + length + 1) : NULL;
    if (retry != NULL) {
        retry->next = listener->retries;
        retry->until_ns = message->mono_ns + (can_be_held ? HELD_LASTS_NS : OTHER_LASTS_NS);
        retry->can_be_held = can_be_held;
        text_copy(retry->stream, sizeof(retry->stream), stream);
        memcpy(retry->config, config.text, length);
        listener->retries = retry;
        listener->count++;
    }
    listener->has_dropped = listener->has_dropped || retry == NULL;
}

static void on_state(void *context, const struct nats_conn_report *report)
{
    struct watch_listener *listener = context;
    LOCK_SCOPE(&listener->mutex);
    listener->up_ns = report->state == CONN_UP ? clock_mono_ns() : 0;
    listener->is_denied = listener->is_denied || report->is_refused;
}

static void on_trouble(void *context, enum nats_fault kind, const char *, int64_t)
{
    struct watch_listener *listener = context;
    LOCK_SCOPE(&listener->mutex);
    listener->is_denied = listener->is_denied || kind == NATS_FAULT_PERMISSION;
    listener->has_dropped = listener->has_dropped || kind == NATS_FAULT_SLOW;
}

static struct watch_listener *find(struct watch_listener *list, const struct api *api)
{
    while (list != NULL && strcmp(list->account_key, api->key) != 0) {
        list = list->next;
    }
    return list;
}

void watch_listener_open(struct watch_listener **list, struct api *api, const char *region)
{
    struct watch_listener *listener =
        find(*list, api) == NULL ? calloc(1, sizeof(*listener)) : NULL;
    if (listener == NULL) {
        return;
    }
    *listener = (struct watch_listener){.next = *list, .account_key = api->key};
    pthread_mutex_init(&listener->mutex, NULL);
    *list = listener;
    const struct nats_subscription requests = {JS_CONSUMER_CREATE ">", RETRIES_MOST, PENDING_BYTES};
    const struct nats_conn_options wanted = {.subscriptions = &requests,
                                             .subscription_count = 1,
                                             .is_eager = true,
                                             .handler = {.context = listener,
                                                         .on_state = on_state,
                                                         .on_message = on_message,
                                                         .on_trouble = on_trouble}};
    (void)api_connect_again(api, region, wanted, &listener->conn, NULL);
}

void watch_listeners_close(struct watch_listener **list)
{
    for (struct watch_listener *listener = *list; listener != NULL; listener = *list) {
        *list = listener->next;
        (void)nats_conn_close(listener->conn, CLOSE_MS);
        for (struct retry *retry = listener->retries; retry != NULL; retry = listener->retries) {
            listener->retries = retry->next;
            free(retry);
        }
        pthread_mutex_destroy(&listener->mutex);
        free(listener);
    }
}

struct watch_retries watch_listener_take(struct watch_listener *list, const struct api *api,
                                         const char *stream)
{
    struct watch_listener *listener = find(list, api);
    struct watch_retries out = {0};
    strbuf_init(&out.configs, alloc_heap());
    strbuf_put(&out.configs, "[");
    if (listener != NULL) {
        pthread_mutex_lock(&listener->mutex);
        sweep(listener, stream, &out);
        out.has_others = out.has_others || listener->has_dropped;
        out.is_listening = listener->conn != NULL && !listener->is_denied;
        out.listened_ns = listener->up_ns != 0 ? clock_mono_ns() - listener->up_ns : 0;
        pthread_mutex_unlock(&listener->mutex);
    }
    strbuf_put(&out.configs, "]");
    out.has_others = out.has_others || out.configs.has_failed;
    return out;
}
