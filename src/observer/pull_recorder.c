/*
 * pull_recorder.c - see pull_recorder.h.
 *
 * How:    a shard is written again until the bucket acknowledges it.
 * See:    observer_pulls.c; observer_pull_sample.c
 */
#include "pull_recorder.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/config/config.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/small_json.h"
#include "farshore/net/nats_client.h"
#include "farshore/net/nats_listen.h"
#include "farshore/session/observe_logins.h"

#define CLOSE_NS NS_PER_S /* from stopping the connections until they are closed without a wait */
#define QUEUED_MSGS 16384
#define QUEUED_BYTES (8 << 20)
#define HISTORY 1024

struct listener_link {
    struct nats_link nats;
    char account[ACCOUNT_BYTES]; /* under the mutex; "" unknown */
    unsigned lookups;
};

/* The connections to one region, and what they have seen. */
struct listener {
    const struct pull_recorder_options *options;
    struct nats_client *client; /* NULL between two periods of listening */
    const struct config_region *region;
    int64_t since_ms;   /* UTC, when all links were first up; 0 before */
    int64_t written_ns; /* monotonic */
    int64_t stopped_ns; /* monotonic; 0 while it listens */
    size_t next_shard;
    bool has_noted_denial, has_noted_overflow;
    pthread_mutex_t mutex; /* guards the rest */
    bool is_denied, has_overflowed;
    uint64_t stored[PULL_SHARDS]; /* the version that the bucket has acknowledged */
    struct pull_shard shards[PULL_SHARDS];
    struct listener_link links[]; /* one for each observe login of the region */
};

struct pull_recorder {
    const struct feed_env *env;
    struct pull_recorder_options options;
    struct nats_subscription subscription;
    struct observe_logins *logins;
    struct listener *listener;
    bool has_abandoned; /* a connection's thread may still use its login */
};

/* The tag of a request: a shard's write, or else a link's account lookup. */
struct request_tag {
    size_t shard; /* PULL_SHARDS: a lookup, or the status key */
    uint64_t version;
};

/* ---- on nats.c's threads ---- */

static void on_message(void *context, struct nats_link *link, size_t,
                       const struct nats_message *message, struct loop_queue_writer *)
{
    struct listener *listener = context;
    const struct pull_recorder_options *options = listener->options;
    struct pull pull;
    bool is_taken = pull_parse(message->subject, message->reply,
                               json_span(message->data, message->length), &pull);
    if (options->takes != NULL) {
        is_taken =
            options->takes(options->context, link->conn, message->subject, is_taken ? &pull : NULL);
    }
    if (!is_taken) {
        return;
    }
    pull.login = (size_t)((struct listener_link *)link->context - listener->links);
    LOCK_SCOPE(&listener->mutex);
    if (!pull_shard_add(&listener->shards[pull_shard_of(pull.stream)], &pull)) {
        listener->has_overflowed = true;
    }
}

static void on_reply(void *context, const struct nats_reply *reply)
{
    struct listener *listener = context;
    struct listener_link *link = reply->request->link->context;
    struct json_span body = json_span(reply->message->data, reply->message->length);
    struct request_tag tag;
    struct account_id account;
    memcpy(&tag, reply->request->tag, sizeof(tag));
    LOCK_SCOPE(&listener->mutex);
    if (tag.shard < PULL_SHARDS && json_u64(body, "seq") > 0 && !json_has(body, "error")) {
        listener->stored[tag.shard] = tag.version;
    } else if (account_read_user_info(reply->message->data, reply->message->length, &account)) {
        text_copy(link->account, sizeof(link->account), account.key);
    }
}

static void on_error(void *context, struct nats_link *, const struct nats_error *error)
{
    struct listener *listener = context;
    LOCK_SCOPE(&listener->mutex);
    listener->is_denied = listener->is_denied || strstr(error->text, JS_CONSUMER_NEXT) != NULL;
    listener->has_overflowed = listener->has_overflowed || error->kind == NATS_FAULT_SLOW;
}

/* ---- logins ---- */

static void connect_links(struct pull_recorder *self)
{
    struct listener *listener = self->listener;
    for (size_t i = 0; i < listener->region->nats.observe.count; i++) {
        struct listener_link *link = &listener->links[i];
        observe_logins_connect(self->logins, listener->region, i, listener->client, &link->nats,
                               link);
    }
}

/* ---- the bucket ---- */

static bool send_request(struct listener_link *link, const char *subject, const char *body,
                         struct request_tag tag)
{
    const struct nats_outgoing message = {.subject = subject, .body = body};
    const struct nats_request_options options = {.tag = &tag, .tag_bytes = sizeof(tag)};
    return atomic_load(&link->nats.is_up) &&
           nats_request_send(&link->nats, &message, &options, NULL) == ST_OK;
}

/* Write the shards that have changed, until the connection's send queue is full. */
static void write_shards(struct listener *listener, const char *const *accounts)
{
    char subject[sizeof(PULL_KEY_PREFIX PULL_SAMPLE_KEYS) + 24];
    TEXT_BUF(value);
    for (size_t i = 0; i < PULL_SHARDS; i++) {
        struct request_tag tag = {.shard = listener->next_shard};
        strbuf_reset(&value);
        pthread_mutex_lock(&listener->mutex);
        tag.version = listener->shards[tag.shard].version;
        if (tag.version != listener->stored[tag.shard]) {
            pull_shard_put(&listener->shards[tag.shard], accounts, listener->since_ms, &value);
        }
        pthread_mutex_unlock(&listener->mutex);
        (void)snprintf(subject, sizeof(subject), PULL_KEY_PREFIX "%s%zu", listener->options->keys,
                       tag.shard);
        if (value.length > 0 && !value.has_failed &&
            !send_request(&listener->links[0], subject, value.text, tag)) {
            break;
        }
        listener->next_shard = (tag.shard + 1) % PULL_SHARDS;
    }
}

/* The status key shows a run that waiting for more inboxes is worthwhile. */
static void write_values(struct listener *listener, bool is_denied)
{
    const struct request_tag other = {.shard = PULL_SHARDS};
    size_t count = listener->region->nats.observe.count;
    AUTO_FREE const char **accounts = (const char **)calloc(count, sizeof(*accounts));
    for (size_t i = 0; accounts != NULL && i < count; i++) {
        accounts[i] = listener->links[i].account;
    }
    int64_t now_ms = clock_wall_ns() / NS_PER_MS;
    if (listener->since_ms == 0 && atomic_load(&listener->links[0].nats.is_up)) {
        listener->since_ms = now_ms; /* a denial arrives before the next write */
    } else if (listener->since_ms != 0 && accounts != NULL) {
        const char *status =
            JSON_BODY(JSON_INT("since_ms", listener->since_ms), JSON_INT("at_ms", now_ms),
                      JSON_IF(is_denied, JSON_BOOL("denied", true)));
        if (!listener->options->is_lasting) {
            (void)send_request(&listener->links[0], PULL_KEY_PREFIX PULL_STATUS_KEY, status, other);
        }
        write_shards(listener, accounts);
    }
}

static void look_up_accounts(struct listener *listener)
{
    for (size_t i = 0; i < listener->region->nats.observe.count; i++) {
        struct listener_link *link = &listener->links[i];
        if (link->lookups == 0 &&
            send_request(link, SYS_USER_INFO, NULL, (struct request_tag){.shard = PULL_SHARDS})) {
            link->lookups++;
        }
    }
}

static void serve(struct pull_recorder *self)
{
    struct listener *listener = self->listener;
    connect_links(self);
    look_up_accounts(listener);
    if (listener->since_ms != 0 &&
        clock_mono_ns() - listener->written_ns < self->options.write_ns) {
        return;
    }
    listener->written_ns = clock_mono_ns();
    pthread_mutex_lock(&listener->mutex);
    bool is_denied = listener->is_denied, has_overflowed = listener->has_overflowed;
    pthread_mutex_unlock(&listener->mutex);
    write_values(listener, is_denied);
    if (is_denied && !listener->has_noted_denial) {
        session_note(self->env->session, SEV_WARN, "pull requests",
                     "an observe login may not subscribe to " JS_CONSUMER_NEXT
                     "*.*, so pull consumers "
                     "may pause for 30 s after a run; see `farshore setup users`");
    }
    if (has_overflowed && !listener->has_noted_overflow) {
        session_note(self->env->session, SEV_WARN, "pull requests",
                     "too many to store: some pull consumers may pause for 30 s after a run");
    }
    listener->has_noted_denial = is_denied;
    listener->has_noted_overflow = has_overflowed;
}

/* ---- periods of listening ---- */

static void forget_listener(struct pull_recorder *self)
{
    if (self->listener != NULL) {
        pthread_mutex_destroy(&self->listener->mutex);
        free(self->listener);
        self->listener = NULL;
    }
}

static enum fs_status begin_listening(struct pull_recorder *self,
                                      const struct config_region *region, struct err *err)
{
    size_t links_bytes = region->nats.observe.count * sizeof(struct listener_link);
    TRY(observe_logins_fetch(self->logins, err));
    if (self->listener == NULL || self->listener->region != region) {
        forget_listener(self);
        self->listener = calloc(1, sizeof(*self->listener) + links_bytes);
        if (self->listener == NULL) {
            return err_no_memory(err);
        }
        pthread_mutex_init(&self->listener->mutex, NULL);
        self->listener->options = &self->options;
        self->listener->region = region;
    }
    struct listener *listener = self->listener;
    memset(listener->links, 0, links_bytes);
    listener->stopped_ns = 0;
    const struct nats_client_options client = {
        .name = self->options.name,
        .max_msgs = QUEUED_MSGS,
        .max_bytes = QUEUED_BYTES,
        .subscriptions = &self->subscription,
        .subscription_count = 1,
        .handler = {.on_message = on_message, .on_reply = on_reply, .on_error = on_error},
        .context = listener,
        .history = HISTORY};
    return nats_client_open(&listener->client, &client, err);
}

enum fs_status pull_recorder_disconnect(void *recorder, int wait_ms)
{
    struct pull_recorder *self = recorder;
    if (self == NULL) {
        return ST_OK;
    }
    if (self->listener != NULL &&
        nats_client_close(TAKE(self->listener->client), wait_ms) != ST_OK) {
        self->has_abandoned = true;
    }
    if (!self->options.is_lasting) {
        forget_listener(self);
    }
    return self->has_abandoned ? ST_TIMEOUT : ST_OK;
}

bool pull_recorder_tick(struct pull_recorder *self, bool is_needed)
{
    struct listener *listener = self->listener;
    struct err err = {0};
    bool stays = listener != NULL && !self->options.is_lasting;
    const struct config_region *region =
        is_needed ? observe_logins_region(self->env, stays ? listener->region : NULL) : NULL;
    if (listener == NULL || listener->client == NULL) {
        if (region != NULL && begin_listening(self, region, &err) != ST_OK) {
            session_note(self->env->session, SEV_WARN, "pull requests", err.text);
        }
    } else if (listener->stopped_ns != 0) {
        if (clock_mono_ns() - listener->stopped_ns >= CLOSE_NS) {
            (void)pull_recorder_disconnect(self, 0);
        }
    } else if (region == NULL || region != listener->region) {
        nats_client_stop(listener->client);
        listener->stopped_ns = clock_mono_ns();
    } else {
        serve(self);
        return true;
    }
    return false;
}

struct nats_conn *pull_recorder_subscribe(struct pull_recorder *self, const char *account,
                                          const char *subject)
{
    struct listener *listener = self->listener;
    size_t count = listener->region->nats.observe.count;
    struct nats_conn *conn = NULL;
    pthread_mutex_lock(&listener->mutex);
    for (size_t i = 0; i < count && conn == NULL; i++) {
        const struct listener_link *link = &listener->links[i];
        if (text_equal(link->account, account) || (count == 1 && link->account[0] == '\0')) {
            conn = link->nats.conn;
        }
    }
    pthread_mutex_unlock(&listener->mutex);
    const struct nats_subscription subscription = {subject, QUEUED_MSGS, QUEUED_BYTES};
    return conn != NULL && nats_listen_begin(conn, self->options.subject, &subscription) == ST_OK
               ? conn
               : NULL;
}

/* ---- begin and end ---- */

enum fs_status pull_recorder_open(struct pull_recorder **out, const struct feed_env *env,
                                  const struct pull_recorder_options *options, struct err *err)
{
    struct pull_recorder *self = *out = calloc(1, sizeof(*self));
    if (self == NULL) {
        return err_no_memory(err);
    }
    self->env = env;
    self->options = *options;
    self->subscription = (struct nats_subscription){options->subject, QUEUED_MSGS, QUEUED_BYTES};
    return observe_logins_open(&self->logins, env, "pull requests", err);
}

void pull_recorder_stop(void *recorder)
{
    struct pull_recorder *self = recorder;
    if (self != NULL) {
        observe_logins_stop(self->logins);
        nats_client_stop(self->listener != NULL ? self->listener->client : NULL);
    }
}

void pull_recorder_close(void *recorder)
{
    AUTO_FREE struct pull_recorder *self = recorder;
    if (self != NULL) {
        forget_listener(self);
        observe_logins_close(self->logins);
    }
}
