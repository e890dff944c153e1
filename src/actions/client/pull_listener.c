/*
 * pull_listener.c - see pull_listener.h.
 *
 * See:   actions/steps/consumers/pull_drop.c; tests/integration/keep_names/fragile_loops.py
 */
#include "pull_listener.h"

#include <stdlib.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/plan/pull_log.h"
#include "farshore/core/util/small_json.h"

constexpr size_t CLIENTS_MOST = 4096;
constexpr int PENDING_MSGS = 8192;
constexpr int PENDING_BYTES = 2 << 20;
constexpr int CLOSE_MS = 200;

struct pull_client {
    struct pull_client *next;
    uint64_t requests;
    char consumer[PULL_NAME_BYTES], inbox[PULL_INBOX_BYTES], group[PULL_GROUP_BYTES];
};

struct pull_listener {
    char prefix[NATS_SUBJECT_BYTES]; /* of the requests, up to the consumer's name */
    struct nats_conn *conn;
    atomic_bool is_up;

    pthread_mutex_t mutex; /* guards the rest. Clients are only added, at the head. */
    struct pull_client *clients;
    size_t count;
};

/* Servers refuse a client's message with such a reply subject. An import gives its requests one. */
static bool is_reserved(const char *reply)
{
    return reply[0] == '$' || js_subject_after(reply, "_R_.") != NULL ||
           js_subject_after(reply, "_GR_.") != NULL;
}

static void on_message(void *context, size_t, const struct nats_message *message)
{
    struct pull_listener *listener = context;
    struct json_span body = json_span(message->data, message->length);
    const char *consumer = js_subject_after(message->subject, listener->prefix);
    const char *inbox = message->reply;
    if (consumer == NULL || strlen(consumer) >= PULL_NAME_BYTES || inbox == NULL ||
        strlen(inbox) >= PULL_INBOX_BYTES || is_reserved(inbox) ||
        json_has(body, PULL_REPEATED_KEY)) {
        return;
    }
    LOCK_SCOPE(&listener->mutex);
    struct pull_client *client = listener->clients;
    while (client != NULL &&
           !(text_equal(client->inbox, inbox) && text_equal(client->consumer, consumer))) {
        client = client->next;
    }
    if (client == NULL) {
        client = listener->count < CLIENTS_MOST ? calloc(1, sizeof(*client)) : NULL;
        if (client == NULL) {
            return;
        }
        text_copy(client->consumer, sizeof(client->consumer), consumer);
        text_copy(client->inbox, sizeof(client->inbox), inbox);
        (void)json_get_text(body, "group", client->group, sizeof(client->group));
        client->next = listener->clients;
        listener->clients = client;
        listener->count++;
    }
    client->requests++;
}

static void on_state(void *context, const struct nats_conn_report *report)
{
    struct pull_listener *listener = context;
    atomic_store(&listener->is_up, report->state == CONN_UP);
}

/* A request that is denied or lost shows in pull_listener_count(). */
static void on_trouble(void *, enum nats_fault, const char *, int64_t)
{
}

struct pull_listener *pull_listener_open(struct api *api, const char *region, const char *stream)
{
    AUTO(pull_listener_close_at) struct pull_listener *listener = calloc(1, sizeof(*listener));
    if (listener == NULL) {
        return NULL;
    }
    pthread_mutex_init(&listener->mutex, NULL);
    text_copy(listener->prefix, sizeof(listener->prefix), JS_SUBJECT(JS_CONSUMER_NEXT, stream, ""));
    const struct nats_subscription requests = {JS_SUBJECT(JS_CONSUMER_NEXT, stream, "*"),
                                               PENDING_MSGS, PENDING_BYTES};
    const struct nats_conn_options wanted = {.subscriptions = &requests,
                                             .subscription_count = 1,
                                             .is_eager = true,
                                             .handler = {.context = listener,
                                                         .on_state = on_state,
                                                         .on_message = on_message,
                                                         .on_trouble = on_trouble}};
    if (api_connect_again(api, region, wanted, &listener->conn, NULL) != ST_OK) {
        return NULL;
    }
    for (struct wait wait = wait_begin(WAIT_PULL_LISTENER); wait_next(&wait);) {
        if (atomic_load(&listener->is_up)) {
            return TAKE(listener);
        }
    }
    return NULL;
}

void pull_listener_close(struct pull_listener *listener)
{
    if (listener == NULL) {
        return;
    }
    (void)nats_conn_close(listener->conn, CLOSE_MS);
    for (struct pull_client *client = listener->clients; client != NULL;
         client = listener->clients) {
        listener->clients = client->next;
        free(client);
    }
    pthread_mutex_destroy(&listener->mutex);
    free(listener);
}

uint64_t pull_listener_count(struct pull_listener *listener, const char *consumer)
{
    uint64_t count = 0;
    LOCK_SCOPE(&listener->mutex);
    for (const struct pull_client *client = listener->clients; client != NULL;
         client = client->next) {
        count += text_equal(client->consumer, consumer) ? client->requests : 0;
    }
    return count;
}

static void send_empty(struct pull_listener *listener, const struct pull_client *client)
{
    char subject[NATS_SUBJECT_BYTES + PULL_NAME_BYTES];
    strcpy(stpcpy(subject, listener->prefix), client->consumer);
    const struct nats_outgoing message = {
        .subject = subject,
        .reply = client->inbox,
        .body = JSON_BODY(JSON_UINT("batch", 0), JSON_UINT("expires", 1),
                          JSON_BOOL(PULL_REPEATED_KEY, true),
                          JSON_IF(client->group[0] != '\0', JSON_TEXT("group", client->group)))};
    struct wait wait = wait_begin(WAIT_PULL_LISTENER);
    while (nats_conn_publish(listener->conn, &message) == ST_FULL && wait_retry(&wait)) {
    }
}

void pull_listener_send_empty(struct pull_listener *listener, const char *consumer)
{
    pthread_mutex_lock(&listener->mutex);
    const struct pull_client *client = listener->clients;
    pthread_mutex_unlock(&listener->mutex);
    for (; client != NULL; client = client->next) {
        if (text_equal(client->consumer, consumer)) {
            send_empty(listener, client);
        }
    }
}
