/*
 * kube_collection.c - lists or watches one kind in one namespace, and reports what changed.
 *
 * Lists name no resourceVersion. The API server must then consult etcd, whereas `resourceVersion=0`
 * would be served from its watch cache even while etcd is frozen.
 *
 * A reply may have megabytes, so it is queued and decoded for DECODE_BUDGET_NS in each turn of the loop.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "kube_impl.h"

#define PAGE_SIZE 250
#define PAGE_BYTES ((size_t)8 << 20)
#define MOST_PAGES 2000
#define MOST_RETRIES 2
#define DECODE_BUDGET_NS (2 * NS_PER_MS)

struct kube_pending {
    struct kube_pending *next;
    struct kube_collection *collection;
    struct kube_reply reply;
    char body[];
};

static void on_response(void *context, const struct kube_response *response);

static struct kube_feed *feed_of(const struct kube_collection *collection)
{
    return collection->poller->feed;
}

static void finish_task(struct kube_collection *collection, const struct kube_result *result)
{
    enum kube_task task = collection->task;
    kube_collection_cancel(collection);
    if (!result->is_ok) {
        collection->version[0] = '\0';
    }
    kube_poller_task_done(collection, task, result);
}

static void fail_task(struct kube_collection *collection, const char *detail)
{
    finish_task(collection, &(struct kube_result){.detail = detail});
}

/* ---- requests ---- */

static void put_path(struct strbuf *path, const struct kube_collection *collection)
{
    const struct kube_resource *resource = kube_resource(collection->poller->kind);
    strbuf_printf(path, "%s%s/%s/", resource->group[0] != '\0' ? "/apis/" : "/api", resource->group,
                  resource->versions[collection->poller->api_version]);
    if (collection->namespace != NULL) {
        strbuf_put(path, "namespaces/");
        kube_put_escaped(path, collection->namespace);
        strbuf_put_char(path, '/');
    }
    strbuf_put(path, resource->plural);
    if (collection->task == KUBE_TASK_WATCH) {
        strbuf_printf(path,
                      "?watch=true&allowWatchBookmarks=true&timeoutSeconds=%" PRId64
                      "&resourceVersion=",
                      collection->watch_s);
        kube_put_escaped(path, collection->version);
        return;
    }
    strbuf_printf(path, "?limit=%d",
                  collection->task == KUBE_TASK_LIST ? collection->page_size : 1);
    if (collection->next_page.length > 0) {
        strbuf_put(path, "&continue=");
        kube_put_escaped(path, collection->next_page.text);
    }
}

/* Every request is sent from this timer, so that even a failure to send is reported from the loop. */
static void on_send(struct ev_loop *, ev_timer *timer, int)
{
    struct kube_collection *collection = timer->data;
    struct kube_feed *feed = feed_of(collection);
    TEXT_BUF(path);
    put_path(&path, collection);
    int64_t watch_ns = collection->task == KUBE_TASK_WATCH ? collection->watch_s * NS_PER_S : 0;
    struct kube_request request = {.method = KUBE_GET,
                                   .path = path.text,
                                   .timeout_ns = feed->options.timeout_ns + watch_ns,
                                   .max_bytes = PAGE_BYTES};
    bool is_sent = !path.has_failed && !collection->next_page.has_failed &&
                   kube_async_get(feed->async, &request, on_response, collection, &collection->call,
                                  NULL) == ST_OK;
    if (!is_sent) {
        fail_task(collection, "out of memory");
    }
}

static void send_after(struct kube_collection *collection, int64_t wait_ns)
{
    kube_feed_set_timer(feed_of(collection), &collection->send_timer, wait_ns);
}

static void begin_list(struct kube_collection *collection)
{
    strbuf_reset(&collection->next_page);
    collection->known.generation++;
    collection->version[0] = '\0';
    collection->skipped = 0;
    collection->pages = 0;
    collection->listed_bytes = 0;
}

/* Repeat a request whose failure has a remedy. Returns false if it has none. */
static bool retry(struct kube_collection *collection, const struct kube_response *response)
{
    bool is_list = collection->task == KUBE_TASK_LIST;
    if (is_list && response->failure == KUBE_FAILURE_TOO_LARGE && collection->page_size > 1) {
        collection->page_size = (collection->page_size + 3) / 4;
        send_after(collection, 0);
        return true;
    }
    if (collection->task == KUBE_TASK_WATCH || collection->retries == MOST_RETRIES) {
        return false;
    }
    /* The `continue` token has expired. Pages of two snapshots do not make a complete list. */
    if (is_list && response->status == 410) {
        collection->retries++;
        begin_list(collection);
        send_after(collection, 0);
        return true;
    }
    int64_t wait_ns = response->retry_after_ns > 0 ? response->retry_after_ns : NS_PER_S;
    if (response->status == 429 && wait_ns <= feed_of(collection)->options.timeout_ns) {
        collection->retries++;
        send_after(collection, wait_ns);
        return true;
    }
    return false;
}

static void enqueue(struct kube_collection *collection, const struct strbuf *body)
{
    struct kube_feed *feed = feed_of(collection);
    struct kube_pending *pending = malloc(sizeof(*pending) + body->length);
    if (pending == NULL) {
        fail_task(collection, "out of memory");
        return;
    }
    pending->next = NULL;
    pending->collection = collection;
    memcpy(pending->body, body->text, body->length);
    kube_reply_begin(&pending->reply, collection->poller->kind, collection->task == KUBE_TASK_WATCH,
                     json_span(pending->body, body->length));
    struct kube_pending **link = &feed->decode_queue;
    while (*link != NULL) {
        link = &(*link)->next;
    }
    *link = collection->pending = pending;
    kube_feed_set_timer(feed, &feed->decode_timer, 0);
}

static void dequeue(struct kube_collection *collection)
{
    if (collection->pending == NULL) {
        return;
    }
    struct kube_pending **link = &feed_of(collection)->decode_queue;
    while (*link != collection->pending) {
        link = &(*link)->next;
    }
    *link = collection->pending->next;
    free(collection->pending);
    collection->pending = NULL;
}

static void on_response(void *context, const struct kube_response *response)
{
    struct kube_collection *collection = context;
    collection->call = NULL;
    if (response->outcome != KUBE_OK) {
        if (!retry(collection, response)) {
            finish_task(collection,
                        &(struct kube_result){.status = response->status,
                                              .retry_after_ns = response->retry_after_ns,
                                              .detail = response->message});
        }
    } else if (collection->task == KUBE_TASK_WATCH &&
               response->elapsed_ns < collection->watch_s * NS_PER_S * 9 / 10) {
        /* The server has ended it, usually with 410, and later changes would be missing. */
        fail_task(collection, "the watch ended early");
    } else {
        enqueue(collection, &response->body);
    }
}

/* ---- replies ---- */

static void post_gone(void *context, const char *namespace, const char *name)
{
    const struct kube_collection *collection = context;
    struct event event = {.type = EVT_KUBE_GONE,
                          .u.kube_gone.ref = {.region = feed_of(collection)->options.region,
                                              .kind = collection->poller->kind,
                                              .namespace = namespace[0] != '\0' ? namespace : NULL,
                                              .name = name}};
    kube_feed_post(feed_of(collection), &event);
}

static void post_if_changed(struct kube_collection *collection, struct kube_object *object)
{
    kube_object_ref(object)->region = feed_of(collection)->options.region;
    switch (kube_known_put(&collection->known, object->namespace, object->name,
                           kube_object_digest(object))) {
    case KUBE_KNOWN_CHANGED:
        kube_feed_post(feed_of(collection), &object->event);
        break;
    case KUBE_KNOWN_FULL:
        collection->skipped++;
        break;
    case KUBE_KNOWN_SAME:
        break;
    }
}

static void end_page(struct kube_collection *collection, const struct kube_reply *reply)
{
    collection->listed_bytes += reply->body.length;
    if (reply->next_page[0] == '\0') {
        kube_known_sweep(&collection->known, post_gone, collection);
        text_copy(collection->version, sizeof(collection->version), reply->version);
        collection->listed_mono_ns = clock_mono_ns();
        finish_task(collection, &(struct kube_result){.is_ok = true});
    } else if (++collection->pages == MOST_PAGES) {
        fail_task(collection, "the list has more than 2,000 pages");
    } else {
        strbuf_reset(&collection->next_page);
        strbuf_put(&collection->next_page, reply->next_page);
        dequeue(collection);
        send_after(collection, 0);
    }
}

static void decode_item(struct kube_collection *collection)
{
    struct kube_object object;
    enum kube_task task = collection->task;
    enum kube_item item = kube_reply_next(&collection->pending->reply, &object);
    if (item == KUBE_ITEM_MALFORMED) {
        fail_task(collection, "the reply is not a Kubernetes list");
    } else if (item == KUBE_ITEM_END && task == KUBE_TASK_LIST) {
        end_page(collection, &collection->pending->reply);
    } else if (item == KUBE_ITEM_END) {
        finish_task(collection, &(struct kube_result){.is_ok = true});
    } else if (task != KUBE_TASK_CONFIRM) {
        if (item == KUBE_ITEM_OBJECT) {
            post_if_changed(collection, &object);
        } else if (item == KUBE_ITEM_SKIPPED) {
            collection->skipped++;
        } else if (item == KUBE_ITEM_DELETED &&
                   kube_known_remove(&collection->known, object.namespace, object.name)) {
            post_gone(collection, object.namespace, object.name);
        }
        if (task == KUBE_TASK_WATCH) {
            text_copy(collection->version, sizeof(collection->version), object.version);
        }
    }
}

void kube_collection_decode(struct ev_loop *, ev_timer *timer, int)
{
    struct kube_feed *feed = timer->data;
    int64_t until_ns = clock_mono_ns() + DECODE_BUDGET_NS;
    while (feed->decode_queue != NULL) {
        decode_item(feed->decode_queue->collection);
        if (clock_mono_ns() >= until_ns) {
            kube_feed_set_timer(feed, timer, 0);
            return;
        }
    }
}

/* ---- tasks ---- */

void kube_collection_init(struct kube_collection *collection, struct kube_poller *poller,
                          const char *namespace)
{
    *collection =
        (struct kube_collection){.poller = poller, .namespace = namespace, .page_size = PAGE_SIZE};
    strbuf_init(&collection->next_page, alloc_heap());
    ev_init(&collection->send_timer, on_send);
    collection->send_timer.data = collection;
}

void kube_collection_start(struct kube_collection *collection, enum kube_task task)
{
    collection->task = task;
    collection->retries = 0;
    if (task == KUBE_TASK_LIST) {
        begin_list(collection);
    }
    send_after(collection, 0);
}

void kube_collection_cancel(struct kube_collection *collection)
{
    ev_timer_stop(feed_of(collection)->options.loop, &collection->send_timer);
    kube_async_cancel(collection->call);
    dequeue(collection);
    strbuf_destroy(&collection->next_page);
    strbuf_init(&collection->next_page, alloc_heap());
    collection->call = NULL;
    collection->task = KUBE_TASK_NONE;
}

void kube_collection_reset(struct kube_collection *collection)
{
    kube_collection_cancel(collection);
    kube_known_clear(&collection->known);
    kube_collection_init(collection, collection->poller, collection->namespace);
}
