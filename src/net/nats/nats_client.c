/*
 * nats_client.c - links, the table of requests, and the routing of replies to their callers.
 *
 * Why:   nats.c calls back on its own threads, in any order and up to minutes late.
 * How:   a request enters the table before it is published, because its reply may come at once.
 *        Open requests are in one list; the handler's completed ones stay in a second, bounded
 *        list, for late replies. A hash table indexes both. One timer on the loop serves all
 *        timeouts.
 * Rules: hooks get copies, and run without the mutex, so they may send. Connections close before
 *        the loop queue, and the loop queue before the table.
 * See:   nats_queue.c; tests/unit/net/nats/test_nats_client.c
 */
#include "farshore/net/nats_client.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wall_clock.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/formats/write_probe_header.h"
#include "farshore/net/nats_listen.h"
#include "nats_client_impl.h"
#include "nats_share.h"

#define DENIED_PUBLISH "for Publish to \""
#define MAX_SUBSCRIPTIONS 8 /* of the options; they come first on the connection */

/* A result as the loop queue carries it. */
struct posted_result {
    uint64_t id;
    int64_t rtt_ns;
    alignas(max_align_t) unsigned char data[NATS_RESULT_BYTES];
};

static_assert(sizeof(struct posted_result) <= LOOP_QUEUE_DATA_BYTES &&
                  sizeof(struct nats_link_status) <= LOOP_QUEUE_DATA_BYTES &&
                  sizeof(struct nats_error) <= LOOP_QUEUE_DATA_BYTES,
              "the bridge must be able to carry each of them");

/* ---- the table: under the mutex ---- */

static struct request_entry *find_request(struct nats_link *link, uint64_t id)
{
    for (struct request_entry *entry = LIST_FIRST(&link->client->buckets[id % REQUEST_BUCKETS]);
         entry != NULL; entry = LIST_NEXT(entry, bucket)) {
        if (entry->request.id == id) {
            return entry->request.link == link ? entry : NULL;
        }
    }
    return NULL;
}

void nats_request_remove(struct request_entry *entry)
{
    struct nats_client *client = entry->request.link->client;
    struct request_list *list = entry->is_open ? &client->open : &client->history;
    client->history_count -= entry->is_open ? 0 : 1;
    TAILQ_REMOVE(list, entry, list);
    LIST_REMOVE(entry, bucket);
    if (entry->queue != NULL) {
        TAILQ_REMOVE(nats_queue_requests(entry->queue), entry, of_queue);
    }
    free(entry);
}

/* It may free the entry. */
static void complete_request(struct request_entry *entry)
{
    struct nats_client *client = entry->request.link->client;
    if (entry->queue != NULL) {
        nats_request_remove(entry);
        return;
    }
    TAILQ_REMOVE(&client->open, entry, list);
    TAILQ_INSERT_HEAD(&client->history, entry, list);
    entry->is_open = false;
    if (++client->history_count > client->options.history) {
        nats_request_remove(TAILQ_LAST(&client->history, request_list));
    }
}

void nats_request_count_reply(struct request_entry *entry, int64_t rtt_ns)
{
    struct nats_request *request = &entry->request;
    request->reply_count += request->timeout_ns == 0 || rtt_ns <= request->timeout_ns ? 1 : 0;
    request->first_rtt_ns = request->first_rtt_ns < 0 ? rtt_ns : request->first_rtt_ns;
    if (entry->is_open && entry->replies != NATS_REPLIES_MANY) {
        complete_request(entry);
    }
}

int64_t nats_request_deadline(const struct request_entry *entry)
{
    const struct nats_request *request = &entry->request;
    return request->timeout_ns > 0 ? request->sent_ns + request->timeout_ns : INT64_MAX;
}

/* ---- timeouts: on the loop ---- */

/* Under the mutex: the handler's open request that times out first, among those up to last_id. */
static struct request_entry *next_to_expire(struct nats_client *client, uint64_t last_id)
{
    struct request_entry *found = NULL;
    for (struct request_entry *entry = TAILQ_FIRST(&client->open); entry != NULL;
         entry = TAILQ_NEXT(entry, list)) {
        if (entry->queue == NULL && entry->request.id <= last_id &&
            (found == NULL || nats_request_deadline(entry) < nats_request_deadline(found))) {
            found = entry;
        }
    }
    return found;
}

/* Have the timer fire by this time. It may be early, if the request that it was set for has been answered. */
static void wake_by(struct nats_client *client, int64_t deadline_ns)
{
    bool is_set = ev_is_active(&client->timer) || ev_is_pending(&client->timer);
    if (is_set && client->timer_ns <= deadline_ns) {
        return;
    }
    ev_timer_stop(client->options.loop, &client->timer);
    if (deadline_ns != INT64_MAX && !client->is_stopped) {
        int64_t left_ns = deadline_ns - clock_mono_ns();
        client->timer_ns = deadline_ns;
        ev_timer_set(&client->timer, (left_ns > 0 ? (double)left_ns / 1e9 : 0.0) + 0.001, 0.0);
        ev_timer_start(client->options.loop, &client->timer);
    }
}

/* A request that on_timeout sends is left for the next call. */
static void expire_requests(struct nats_client *client, int64_t until_ns)
{
    pthread_mutex_lock(&client->mutex);
    uint64_t last_id = client->last_id;
    struct request_entry *entry = next_to_expire(client, last_id);
    while (!client->is_stopped && entry != NULL && nats_request_deadline(entry) <= until_ns) {
        const struct nats_request request = entry->request;
        complete_request(entry);
        pthread_mutex_unlock(&client->mutex);
        if (client->options.handler.on_timeout != NULL) {
            client->options.handler.on_timeout(client->options.context, &request);
        }
        pthread_mutex_lock(&client->mutex);
        entry = next_to_expire(client, last_id);
    }
    entry = next_to_expire(client, UINT64_MAX);
    int64_t deadline_ns = entry != NULL ? nats_request_deadline(entry) : INT64_MAX;
    pthread_mutex_unlock(&client->mutex);
    ev_timer_stop(client->options.loop, &client->timer);
    wake_by(client, deadline_ns);
}

static void on_timer(struct ev_loop *, ev_timer *timer, int)
{
    struct nats_client *client = timer->data;
    int64_t now_ns = clock_mono_ns();
    loop_queue_hurry(client->loop_queue); /* replies that came in time */
    expire_requests(client, now_ns);
}

void nats_client_expire_all(struct nats_client *client)
{
    expire_requests(client, INT64_MAX);
}

/* ---- sending ---- */

enum fs_status nats_link_publish(struct nats_link *link, const struct nats_outgoing *message,
                                 uint64_t id, int64_t wait_ns)
{
    char reply[NATS_INBOX_BYTES + NUMBER_TEXT_BYTES + 1];
    struct nats_outgoing numbered = *message;
    if (id != 0) {
        (void)snprintf(reply, sizeof(reply), "%s.%s%" PRIu64, link->inbox, link->letter, id);
        numbered.reply = reply;
    }
    int64_t until_ns = clock_mono_ns() + wait_ns;
    enum fs_status status = nats_conn_publish(link->conn, &numbered);
    while (status == ST_FULL && clock_mono_ns() < until_ns) {
        clock_sleep_ns(NS_PER_MS);
        status = nats_conn_publish(link->conn, &numbered);
    }
    return status;
}

static bool is_traced(const struct nats_outgoing *message)
{
    for (size_t i = 0; i < message->header_count; i++) {
        if (strcmp(message->headers[i].name, WRITE_PROBE_TRACE_HEADER) == 0) {
            return true;
        }
    }
    return false;
}

enum fs_status nats_request_start(struct nats_queue *queue, struct nats_link *link,
                                  const struct nats_outgoing *message,
                                  const struct nats_request_options *options, uint64_t *id)
{
    struct nats_client *client = link->client;
    FS_ASSERT(options->tag_bytes <= NATS_TAG_BYTES);
    size_t subject_bytes = strlen(message->subject) + 1;
    struct request_entry *entry = malloc(sizeof(*entry) + subject_bytes);
    if (entry == NULL) {
        return ST_NO_MEMORY;
    }
    *entry = (struct request_entry){.request = {.link = link,
                                                .sent_ns = clock_mono_ns(),
                                                .timeout_ns = options->timeout_ns,
                                                .first_rtt_ns = -1},
                                    .replies = options->replies,
                                    .queue = queue,
                                    .is_traced = is_traced(message),
                                    .is_open = true};
    memcpy(entry->subject, message->subject, subject_bytes);
    if (options->tag_bytes > 0) {
        memcpy(entry->request.tag, options->tag, options->tag_bytes);
    }
    pthread_mutex_lock(&client->mutex);
    *id = entry->request.id = ++client->last_id;
    TAILQ_INSERT_TAIL(&client->open, entry, list);
    LIST_INSERT_HEAD(&client->buckets[*id % REQUEST_BUCKETS], entry, bucket);
    if (queue != NULL) {
        TAILQ_INSERT_TAIL(nats_queue_requests(queue), entry, of_queue);
    } else if (options->timeout_ns == 0) {
        complete_request(entry); /* nothing else would ever free it */
    }
    pthread_mutex_unlock(&client->mutex);
    enum fs_status status = nats_link_publish(link, message, *id, options->send_wait_ns);
    if (status != ST_OK) {
        pthread_mutex_lock(&client->mutex);
        entry = find_request(link, *id);
        if (entry != NULL) {
            nats_request_remove(entry);
        }
        pthread_mutex_unlock(&client->mutex);
    }
    return status;
}

enum fs_status nats_request_send(struct nats_link *link, const struct nats_outgoing *message,
                                 const struct nats_request_options *options, uint64_t *id)
{
    uint64_t unused = 0;
    FS_ASSERT(options->timeout_ns == 0 || link->client->options.loop != NULL);
    TRY(nats_request_start(NULL, link, message, options, id != NULL ? id : &unused));
    if (options->timeout_ns > 0) {
        wake_by(link->client, clock_mono_ns() + options->timeout_ns);
    }
    return ST_OK;
}

/* ---- the handler's hooks on the loop; the context of each call is the link ---- */

static void call_on_result(void *context, const struct loop_queue_message *message)
{
    struct nats_link *link = context;
    struct nats_client *client = link->client;
    const struct posted_result *posted = message->data;
    pthread_mutex_lock(&client->mutex);
    struct request_entry *entry = find_request(link, posted->id);
    const struct nats_request request = entry != NULL ? entry->request : (struct nats_request){0};
    pthread_mutex_unlock(&client->mutex);
    const struct nats_result result = {.request = &request,
                                       .data = posted->data,
                                       .rtt_ns = posted->rtt_ns,
                                       .has_dropped_events = message->has_dropped_events};
    if (request.id == 0 || client->is_stopped ||
        !client->options.handler.on_result(client->options.context, &result)) {
        return;
    }
    pthread_mutex_lock(&client->mutex);
    entry = find_request(link, posted->id); /* the hook may have sent or expired requests */
    if (entry != NULL) {
        nats_request_count_reply(entry, posted->rtt_ns);
    }
    bool is_idle = TAILQ_EMPTY(&client->open);
    pthread_mutex_unlock(&client->mutex);
    if (is_idle) {
        ev_timer_stop(client->options.loop, &client->timer);
    }
}

static void call_on_state(void *context, const struct loop_queue_message *message)
{
    struct nats_link *link = context;
    const struct nats_client *client = link->client;
    if (client->loop_queue == NULL || !client->is_stopped) {
        client->options.handler.on_state(client->options.context, link, message->data);
    }
}

static void call_on_error(void *context, const struct loop_queue_message *message)
{
    struct nats_link *link = context;
    const struct nats_client *client = link->client;
    if (client->loop_queue == NULL || !client->is_stopped) {
        client->options.handler.on_error(client->options.context, link, message->data);
    }
}

/* ---- the connection's callbacks, on other threads ---- */

/* Make the call on the loop, or here when there is no loop. */
static void dispatch(struct nats_link *link,
                     void (*call)(void *context, const struct loop_queue_message *message),
                     const void *data, size_t bytes)
{
    const struct loop_queue_message message = {
        .call = call, .context = link, .data = data, .bytes = bytes};
    struct loop_queue_writer writer;
    if (link->client->loop_queue == NULL) {
        call(link, &message);
        return;
    }
    loop_queue_writer_begin(&writer, link->client->loop_queue);
    loop_queue_call(&writer, &message);
    loop_queue_writer_end(&writer);
}

void nats_reply_post(const struct nats_reply *reply, const void *data, size_t bytes)
{
    struct posted_result posted;
    int64_t rtt_ns = reply->message->mono_ns - reply->request->sent_ns;
    FS_ASSERT(bytes <= sizeof(posted.data));
    posted.id = reply->request->id;
    posted.rtt_ns = rtt_ns > 0 ? rtt_ns : 0;
    memcpy(posted.data, data, bytes);
    loop_queue_call(reply->writer, &(struct loop_queue_message){
                                       .call = call_on_result,
                                       .context = reply->request->link,
                                       .data = &posted,
                                       .bytes = offsetof(struct posted_result, data) + bytes});
}

/* The id at the end of a reply subject; 0 none. */
static uint64_t id_of(const struct nats_link *link, const char *subject)
{
    const char *dot = strrchr(subject, '.');
    const char *digits = dot != NULL ? dot + 1 + strlen(link->letter) : "";
    uint64_t id = 0;
    return number_parse_u64(digits, strlen(digits), &id) ? id : 0;
}

/* Under the mutex. A leaf node in the account answers USER.INFO too, with an account of its own. */
static bool is_answer_of_leaf(const struct request_entry *entry, const struct nats_message *message)
{
    return strcmp(entry->subject, SYS_USER_INFO) == 0 &&
           account_is_from_other_server(message->data, message->length,
                                        entry->request.link->status.server_id);
}

/* A process that does not poll the servers learns their time when it asks for its account. */
static void note_server_time(const struct request_entry *entry, const struct nats_message *message)
{
    struct jsz_server server = {0};
    if (strcmp(entry->subject, SYS_USER_INFO) == 0 &&
        json_decode(json_get(json_span(message->data, message->length), "server"),
                    jsz_server_fields, &server)) {
        wall_clock_note(server.name, server.time_ns, entry->request.sent_ns, message->mono_ns);
    }
}

/* Give a message for the inbox to its queue. True, with a copy of the request, when it is the handler's. */
static bool route_reply(struct nats_link *link, size_t inbox, const struct nats_message *message,
                        struct nats_request *request)
{
    bool is_delivery = inbox != SIZE_MAX;
    uint64_t id = is_delivery ? 0 : id_of(link, message->subject);
    LOCK_SCOPE(&link->client->mutex);
    struct request_entry *entry = id != 0 ? find_request(link, id) : NULL;
    if (entry != NULL && is_answer_of_leaf(entry, message)) {
        return false;
    }
    bool is_for_handler = entry != NULL && entry->queue == NULL;
    if (entry != NULL) {
        entry->request.state = NATS_REQUEST_SENT; /* on_sent may be slower than the reply */
        *request = entry->request;
        note_server_time(entry, message);
        if (!is_for_handler) {
            nats_queue_put_reply(entry, message);
        }
    } else if (is_delivery || id != 0) {
        nats_queue_put_streamed(link, id, inbox, message);
    }
    return is_for_handler;
}

static void on_message(void *context, size_t subscription, const struct nats_message *message)
{
    struct nats_link *link = context;
    const struct nats_client_options *options = &link->client->options;
    AUTO(loop_queue_writer_end) struct loop_queue_writer own = {0};
    loop_queue_writer_begin(&own, link->client->loop_queue);
    struct loop_queue_writer *writer = link->client->loop_queue != NULL ? &own : NULL;
    struct nats_request request;
    size_t inbox = subscription == 0 ? SIZE_MAX : subscription - 1 - options->subscription_count;
    if (subscription >= 1 && subscription <= options->subscription_count) {
        options->handler.on_message(options->context, link, subscription - 1, message, writer);
    } else if (route_reply(link, inbox, message, &request) && options->handler.on_reply != NULL) {
        options->handler.on_reply(options->context,
                                  &(struct nats_reply){&request, message, writer});
    }
}

static void set_request_state(struct nats_link *link, const char *reply,
                              enum nats_request_state state)
{
    LOCK_SCOPE(&link->client->mutex);
    struct request_entry *entry = find_request(link, id_of(link, reply));
    if (entry != NULL && entry->request.state == NATS_REQUEST_QUEUED) {
        entry->request.state = state;
        bool is_final = state == NATS_REQUEST_UNSENT || entry->replies == NATS_REPLIES_NONE;
        if (entry->queue != NULL && is_final) {
            nats_queue_wake(entry->queue);
        }
    }
}

static void on_sent(void *context, const char *reply)
{
    set_request_state(context, reply, NATS_REQUEST_SENT);
}

static void on_unsent(void *context, const char *reply)
{
    set_request_state(context, reply, NATS_REQUEST_UNSENT);
}

static void on_state(void *context, const struct nats_conn_report *report)
{
    struct nats_link *link = context;
    struct nats_client *client = link->client;
    bool is_up = report->state == CONN_UP;
    pthread_mutex_lock(&client->mutex);
    struct nats_link_status status = link->status;
    status.state = report->state;
    status.is_refused = report->is_refused;
    text_copy(status.reason, sizeof(status.reason), report->reason);
    if (is_up) {
        text_copy(status.url, sizeof(status.url), report->url);
        text_copy(status.server_id, sizeof(status.server_id), report->server_id);
        status.client_id = report->client_id;
        status.max_payload = report->max_payload;
    }
    link->status = status;
    atomic_store(&link->is_up, is_up);
    for (struct request_entry *entry = TAILQ_FIRST(&client->open); entry != NULL && !is_up;
         entry = TAILQ_NEXT(entry, list)) {
        if (entry->request.link == link && entry->request.state != NATS_REQUEST_UNSENT) {
            entry->is_lost = true;
        }
    }
    nats_queue_put_link_event(link, NULL);
    pthread_mutex_unlock(&client->mutex);
    if (client->options.handler.on_state != NULL) {
        dispatch(link, call_on_state, &status, sizeof(status));
    }
}

/* The server's text is: Permissions Violation for Publish to "a.b" */
void nats_error_parse(struct nats_error *error, const char *inbox)
{
    const char *begin = strstr(error->text, DENIED_PUBLISH);
    const char *subject = begin != NULL ? begin + strlen(DENIED_PUBLISH) : NULL;
    const char *end = subject != NULL ? strchr(subject, '"') : NULL;
    error->is_inbox_denied = strstr(error->text, inbox) != NULL;
    if (end != NULL && !error->is_inbox_denied) {
        memcpy(error->denied_subject, subject, (size_t)(end - subject));
        error->denied_subject[end - subject] = '\0';
    }
}

/* A long subject is cut off in the server's text, and then only its beginning is compared. */
static bool needs_permission(const struct request_entry *entry, const char *subject, size_t length,
                             bool is_cut_off)
{
    if (entry->is_traced && length == strlen(WRITE_PROBE_TRACE_SUBJECT) &&
        strncmp(subject, WRITE_PROBE_TRACE_SUBJECT, length) == 0) {
        return true;
    }
    return strncmp(entry->subject, subject, length) == 0 &&
           (is_cut_off || entry->subject[length] == '\0');
}

/*
 * Under the mutex. A denial names only the subject. It goes to the newest request that could have caused
 * it: an older one may have been accepted before the permissions were reloaded.
 */
static void take_denial(struct nats_link *link, const char *subject)
{
    struct request_list *lists[] = {&link->client->open, &link->client->history};
    for (size_t i = 0; i < 2; i++) {
        for (struct request_entry *entry = TAILQ_LAST(lists[i], request_list); entry != NULL;
             entry = TAILQ_PREV(entry, request_list, list)) {
            if (entry->request.link == link && entry->request.first_rtt_ns < 0 && !entry->is_lost &&
                !entry->is_denied && needs_permission(entry, subject, strlen(subject), false)) {
                entry->is_denied = true;
                if (entry->queue != NULL) {
                    nats_queue_wake(entry->queue);
                }
                return;
            }
        }
    }
    nats_queue_put_denial(link, subject);
}

/* Under the mutex: is this the denial of another client's publish on a shared connection? */
static bool is_foreign_denial(const struct nats_link *link, const char *text)
{
    const char *subject = link->share != NULL ? strstr(text, DENIED_PUBLISH) : NULL;
    if (subject == NULL) {
        return false;
    }
    subject += strlen(DENIED_PUBLISH);
    size_t length = strcspn(subject, "\"");
    bool is_cut_off = subject[length] == '\0';
    const struct request_list *lists[] = {&link->client->open, &link->client->history};
    for (size_t i = 0; i < 2; i++) {
        for (const struct request_entry *entry = TAILQ_FIRST(lists[i]); entry != NULL;
             entry = TAILQ_NEXT(entry, list)) {
            if (entry->request.link == link &&
                needs_permission(entry, subject, length, is_cut_off)) {
                return false;
            }
        }
    }
    return true;
}

static void on_trouble(void *context, enum nats_fault kind, const char *text, int64_t count)
{
    struct nats_link *link = context;
    struct nats_error error = {.kind = kind, .dropped = count};
    text_copy(error.text, sizeof(error.text), text);
    if (kind == NATS_FAULT_PERMISSION) {
        nats_error_parse(&error, link->inbox);
    }
    pthread_mutex_lock(&link->client->mutex);
    if (is_foreign_denial(link, text)) {
        pthread_mutex_unlock(&link->client->mutex);
        return;
    }
    if (error.denied_subject[0] != '\0') {
        take_denial(link, error.denied_subject);
    }
    nats_queue_put_link_event(link, &error);
    pthread_mutex_unlock(&link->client->mutex);
    if (link->client->options.handler.on_error != NULL) {
        dispatch(link, call_on_error, &error, sizeof(error));
    }
}

/* ---- links ---- */

/* PREFIX.RANDOM, with 128 random bits: a login needs the permission to subscribe to PREFIX.> */
static enum fs_status create_inbox(struct nats_link *link, const char *prefix, struct err *err)
{
    const char *token = link->client->options.inbox_token;
    uint64_t random[2];
    if (getentropy(random, sizeof(random)) != 0) {
        return err_set_errno(err, ST_IO, errno, "cannot read random bytes");
    }
    int length = snprintf(link->inbox, sizeof(link->inbox), "%s%s%s.%016" PRIx64 "%016" PRIx64,
                          prefix != NULL ? prefix : "_INBOX", token != NULL ? "." : "",
                          token != NULL ? token : "", random[0], random[1]);
    return length < NATS_INBOX_BYTES - 1 ? ST_OK
                                         : err_set(err, ST_INVALID, "the inbox prefix is too long");
}

void nats_link_delivery_inbox(const struct nats_link *link, size_t index,
                              char out[NATS_INBOX_BYTES])
{
    (void)snprintf(out, NATS_INBOX_BYTES, "%.*s%c", NATS_INBOX_BYTES - 2, link->inbox,
                   (char)(index < 26 ? 'a' + index : 'A' + index - 26));
}

enum fs_status nats_link_listen(struct nats_link *link, size_t index)
{
    const struct nats_client_options *options = &link->client->options;
    char inbox[NATS_INBOX_BYTES];
    FS_ASSERT(options->takes_deliveries && link->share == NULL && index < NATS_DELIVERY_INBOXES);
    nats_link_delivery_inbox(link, index, inbox);
    return nats_listen_once(
        link->conn, 1 + options->subscription_count + index,
        &(struct nats_subscription){inbox, options->max_msgs, options->max_bytes});
}

/* Subscriptions: the replies, and those of the options. The indexes of the delivery inboxes follow. */
static enum fs_status open_connection(struct nats_link *link, const struct nats_endpoint *endpoint,
                                      struct err *err)
{
    const struct nats_client_options *options = &link->client->options;
    char replies[NATS_INBOX_BYTES + 2];
    struct nats_subscription subscriptions[1 + MAX_SUBSCRIPTIONS] = {
        {replies, options->max_msgs, options->max_bytes}};
    size_t count = 1;
    (void)snprintf(replies, sizeof(replies), "%s.*", link->inbox);
    for (size_t i = 0; i < options->subscription_count; i++) {
        subscriptions[count++] = options->subscriptions[i];
    }
    const struct nats_conn_options wanted = {.name = options->name,
                                             .urls = endpoint->urls,
                                             .url_count = endpoint->url_count,
                                             .login = endpoint->login,
                                             .source = endpoint->source,
                                             .subscriptions = subscriptions,
                                             .subscription_count = count,
                                             .is_eager = options->is_eager,
                                             .handler = {.context = link,
                                                         .on_state = on_state,
                                                         .on_message = on_message,
                                                         .on_trouble = on_trouble,
                                                         .on_sent = on_sent,
                                                         .on_unsent = on_unsent}};
    FS_ASSERT(endpoint->share_key == NULL || count == 1);
    return endpoint->share_key != NULL ? nats_share_join(link, endpoint, &wanted, err)
                                       : nats_conn_open(&link->conn, &wanted, err);
}

enum fs_status nats_client_connect(struct nats_client *client, struct nats_link *link,
                                   const struct nats_endpoint *endpoint, void *context,
                                   struct err *err)
{
    struct err cause = {0};
    link->client = client;
    link->context = context;
    enum fs_status status = create_inbox(link, endpoint->inbox_prefix, &cause);
    if (status == ST_OK) {
        status = open_connection(link, endpoint, &cause);
    }
    if (status != ST_OK) {
        return endpoint->name != NULL
                   ? err_set(err, status, "region %s: %s", endpoint->name, cause.text)
                   : err_set(err, status, "%s", cause.text);
    }
    link->next = client->links;
    client->links = link;
    return ST_OK;
}

void nats_link_status(const struct nats_link *link, struct nats_link_status *out)
{
    *out = (struct nats_link_status){0};
    if (link->client != NULL) {
        pthread_mutex_lock(&link->client->mutex);
        *out = link->status;
        pthread_mutex_unlock(&link->client->mutex);
    }
}

/* ---- open and close ---- */

enum fs_status nats_client_open(struct nats_client **out, const struct nats_client_options *options,
                                struct err *err)
{
    const struct loop_queue_options loop_queue = {
        .loop = options->loop, .sink = options->sink, .gather_ns = options->gather_ns};
    FS_ASSERT(options->subscription_count <= MAX_SUBSCRIPTIONS);
    struct nats_client *client = calloc(1, sizeof(*client));
    if (client == NULL || (options->loop != NULL &&
                           loop_queue_open(&client->loop_queue, &loop_queue, NULL) != ST_OK)) {
        free(client);
        return err_set(err, ST_NO_MEMORY, "NATS client: no memory");
    }
    client->options = *options;
    pthread_mutex_init(&client->mutex, NULL);
    TAILQ_INIT(&client->open);
    TAILQ_INIT(&client->history);
    ev_timer_init(&client->timer, on_timer, 0.0, 0.0);
    client->timer.data = client;
    *out = client;
    return ST_OK;
}

struct loop_queue *nats_client_loop_queue(const struct nats_client *client)
{
    return client->loop_queue;
}

void nats_client_stop(struct nats_client *client)
{
    if (client == NULL || client->is_stopped) {
        return;
    }
    client->is_stopped = true;
    if (client->loop_queue != NULL) {
        ev_timer_stop(client->options.loop, &client->timer);
        loop_queue_stop(client->loop_queue); /* releases a callback that waits for room in it */
    }
    for (struct nats_link *link = client->links; link != NULL; link = link->next) {
        if (link->share != NULL) {
            nats_share_stop(link);
        } else {
            nats_conn_stop(link->conn);
        }
    }
}

enum fs_status nats_client_close(struct nats_client *client, int wait_ms)
{
    if (client == NULL) {
        return ST_OK;
    }
    enum fs_status status = ST_OK;
    int64_t until_ns = clock_mono_ns() + wait_ms * NS_PER_MS;
    FS_ASSERT(LIST_EMPTY(&client->queues));
    nats_client_stop(client);
    for (struct nats_link *link = client->links; link != NULL; link = link->next) {
        int64_t left_ms = (until_ns - clock_mono_ns()) / NS_PER_MS;
        int limit_ms = left_ms > 0 ? (int)left_ms : 0;
        enum fs_status closed = link->share != NULL ? nats_share_leave(link, limit_ms)
                                                    : nats_conn_close(link->conn, limit_ms);
        if (closed != ST_OK) {
            status = closed;
        }
    }
    loop_queue_close(client->loop_queue);
    TAILQ_CONCAT(&client->open, &client->history, list);
    for (struct request_entry *entry = TAILQ_FIRST(&client->open), *next = NULL; entry != NULL;
         entry = next) {
        next = TAILQ_NEXT(entry, list);
        free(entry);
    }
    pthread_mutex_destroy(&client->mutex);
    free(client);
    return status;
}
