/*
 * discovery_link.c - a connection that discovery polls from the main thread.
 *
 * Rules: the callbacks run on the library's threads, so state and replies are kept under a mutex.
 */
#include "discovery_link.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/net/nats_conn.h"

#define CLOSE_MS 500
#define INBOX_BYTES 160
#define INBOX_MSGS 4096
#define INBOX_PENDING_BYTES (256 << 20)

struct discovery_link {
    struct nats_conn *conn;
    char inbox[INBOX_BYTES];
    pthread_mutex_t mutex;
    struct discovery_link_state state;
    struct discovery_reply *replies;
};

static void on_state(void *context, const struct nats_conn_report *report)
{
    struct discovery_link *link = context;
    struct discovery_link_state *state = &link->state;
    pthread_mutex_lock(&link->mutex);
    if (report->state == CONN_UP) {
        state->is_up = true;
        state->client_id = report->client_id;
        text_copy(state->server_id, sizeof(state->server_id), report->server_id);
    } else if (report->reason != NULL) {
        state->is_refused = report->is_refused;
        text_clean(state->reason, sizeof(state->reason), report->reason, strlen(report->reason));
    }
    pthread_mutex_unlock(&link->mutex);
}

static void on_message(void *context, size_t subscription, const struct nats_message *message)
{
    struct discovery_link *link = context;
    (void)subscription;
    struct discovery_reply *reply = malloc(sizeof(*reply) + message->length + 1);
    if (reply == NULL) {
        return; /* as a server that did not answer */
    }
    reply->request = (enum discovery_request)(message->subject[strlen(message->subject) - 1] - '0');
    reply->length = message->length;
    if (message->length > 0) {
        memcpy(reply->text, message->data, message->length);
    }
    reply->text[message->length] = '\0';
    pthread_mutex_lock(&link->mutex);
    reply->next = link->replies;
    link->replies = reply;
    pthread_mutex_unlock(&link->mutex);
}

static void on_trouble(void *context, enum nats_trouble kind, const char *text, int64_t count)
{
    struct discovery_link *link = context;
    (void)kind;
    (void)count;
    pthread_mutex_lock(&link->mutex);
    text_clean(link->state.reason, sizeof(link->state.reason), text, strlen(text));
    pthread_mutex_unlock(&link->mutex);
}

static enum fs_status make_inbox(struct discovery_link *link, const char *prefix, struct err *err)
{
    uint64_t random = 0;
    if (getrandom(&random, sizeof(random), 0) != (ssize_t)sizeof(random)) {
        return err_set_errno(err, ST_IO, errno, "cannot get random bytes");
    }
    int length = snprintf(link->inbox, sizeof(link->inbox), "%s.%016llx",
                          prefix != NULL ? prefix : "_INBOX", (unsigned long long)random);
    return length < INBOX_BYTES ? ST_OK : err_set(err, ST_INVALID, "the inbox prefix is too long");
}

enum fs_status discovery_link_open(struct discovery_link **out, const struct login *login,
                                   const struct discovery_urls *urls, size_t first, size_t count,
                                   struct err *err)
{
    const char *rows[DISCOVERY_URLS];
    char replies[INBOX_BYTES + 2];
    struct discovery_link *link = calloc(1, sizeof(*link));
    if (link == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory");
    }
    pthread_mutex_init(&link->mutex, NULL);
    for (size_t i = 0; i < count; i++) {
        rows[i] = urls->rows[first + i];
    }
    enum fs_status status = make_inbox(link, login->inbox_prefix, err);
    snprintf(replies, sizeof(replies), "%s.*", link->inbox);
    struct nats_subscription subscription = {replies, INBOX_MSGS, INBOX_PENDING_BYTES};
    struct nats_conn_options options = {.name = "farshore discovery",
                                        .urls = rows,
                                        .url_count = count,
                                        .login = login->login,
                                        .subscriptions = &subscription,
                                        .subscription_count = 1,
                                        .handler = {.context = link,
                                                    .on_state = on_state,
                                                    .on_message = on_message,
                                                    .on_trouble = on_trouble}};
    if (status == ST_OK) {
        status = nats_conn_open(&link->conn, &options, err);
    }
    if (status != ST_OK) {
        pthread_mutex_destroy(&link->mutex);
        free(link);
        return status;
    }
    *out = link;
    return ST_OK;
}

void discovery_link_state(struct discovery_link *link, struct discovery_link_state *out)
{
    pthread_mutex_lock(&link->mutex);
    *out = link->state;
    pthread_mutex_unlock(&link->mutex);
}

void discovery_link_send(struct discovery_link *link, enum discovery_request request,
                         const char *subject, const char *body)
{
    char reply[INBOX_BYTES + 16];
    snprintf(reply, sizeof(reply), "%s.%d", link->inbox, (int)request);
    struct nats_outgoing message = {.subject = subject, .reply = reply, .body = body};
    (void)nats_conn_publish(link->conn, &message);
}

struct discovery_reply *discovery_link_take(struct discovery_link *link)
{
    pthread_mutex_lock(&link->mutex);
    struct discovery_reply *reply = link->replies;
    link->replies = reply != NULL ? reply->next : NULL;
    pthread_mutex_unlock(&link->mutex);
    return reply;
}

/* Skips the library's exit handler, which would free what a connecting thread still uses. */
static void exit_at_once(int code, void *context)
{
    (void)context;
    (void)fflush(NULL);
    _exit(code);
}

void discovery_link_close(struct discovery_link **links, size_t count)
{
    int64_t until_ns = clock_mono_ns() + CLOSE_MS * NS_PER_MS;
    for (size_t i = 0; i < count; i++) {
        if (links[i] != NULL) {
            nats_conn_stop(links[i]->conn);
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (links[i] == NULL) {
            continue;
        }
        int64_t left_ms = (until_ns - clock_mono_ns()) / NS_PER_MS;
        if (nats_conn_close(links[i]->conn, left_ms > 0 ? (int)left_ms : 0) == ST_TIMEOUT) {
            (void)on_exit(exit_at_once, NULL);
        }
        while (links[i]->replies != NULL) {
            free(discovery_link_take(links[i]));
        }
        pthread_mutex_destroy(&links[i]->mutex);
        free(links[i]);
        links[i] = NULL;
    }
}
