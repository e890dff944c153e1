/*
 * observer_pulls.c - an observer listens to pull requests during an outage or a move, and stores
 * their inboxes.
 *
 * Why:    a run can make a client pull again only if it knows the client's inbox. A client repeats
 *         its request every 30 s, so the run itself starts too late to see it.
 *         While the observer listens, servers do not answer "no responders" for a missing consumer.
 *         Ten such answers end a consume loop of nats.net.
 * How:    each `observe` login of one living region gets a connection of its own, for as long as
 *         it is needed. A shard is written again until the bucket acknowledges it.
 * Rules:  never listen longer than needed: the subscription gets a copy of every pull request.
 * Thread: the loop's, except for the client's hooks.
 * See:    include/farshore/core/plan/pull_log.h; tests/integration/keep_names/pull_again.py
 */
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
#include "farshore/core/health/view_moved.h"
#include "farshore/core/model/names_mode.h"
#include "farshore/core/plan/pull_log.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_kept.h"
#include "farshore/core/views/view_run.h"
#include "farshore/net/nats_client.h"
#include "farshore/session/observe_logins.h"
#include "job.h"

#define WRITE_NS (500 * NS_PER_MS)
#define CLOSE_NS NS_PER_S /* from stopping the connections until they are closed without a wait */
#define QUEUED_MSGS 16384
#define QUEUED_BYTES (8 << 20)
#define HISTORY 1024

struct listener_link {
    struct nats_link nats;
    char account[ACCOUNT_BYTES]; /* under the mutex; "" unknown */
    unsigned lookups;
};

/* One period of listening. */
struct listener {
    struct nats_client *client;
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

struct observer_pulls {
    const struct feed_env *env;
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
    struct pull pull;
    if (!pull_parse(message->subject, message->reply, json_span(message->data, message->length),
                    &pull)) {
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

static void connect_links(struct observer_pulls *pulls)
{
    struct listener *listener = pulls->listener;
    for (size_t i = 0; i < listener->region->nats.observe.count; i++) {
        struct listener_link *link = &listener->links[i];
        observe_logins_connect(pulls->logins, listener->region, i, listener->client, &link->nats,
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
    char subject[sizeof(PULL_KEY_PREFIX) + 24];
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
        (void)snprintf(subject, sizeof(subject), PULL_KEY_PREFIX "%zu", tag.shard);
        if (value.length > 0 && !value.has_failed &&
            !send_request(&listener->links[0], subject, value.text, tag)) {
            break;
        }
        listener->next_shard = (tag.shard + 1) % PULL_SHARDS;
    }
}

/* The status key tells a run that waiting for more inboxes is worthwhile. */
static void write_values(struct listener *listener, bool is_denied)
{
    const struct request_tag other = {.shard = PULL_SHARDS};
    size_t count = listener->region->nats.observe.count;
    AUTO_FREE const char **accounts = (const char **)calloc(count, sizeof(*accounts));
    for (size_t i = 0; accounts != NULL && i < count; i++) {
        struct listener_link *link = &listener->links[i];
        accounts[i] = link->account;
        if (link->lookups == 0 && send_request(link, SYS_USER_INFO, NULL, other)) {
            link->lookups++;
        }
    }
    int64_t now_ms = clock_wall_ns() / NS_PER_MS;
    if (listener->since_ms == 0 && atomic_load(&listener->links[0].nats.is_up)) {
        listener->since_ms = now_ms; /* a denial arrives before the next write */
    } else if (listener->since_ms != 0 && accounts != NULL) {
        const char *status =
            JSON_BODY(JSON_INT("since_ms", listener->since_ms), JSON_INT("at_ms", now_ms),
                      JSON_IF(is_denied, JSON_BOOL("denied", true)));
        (void)send_request(&listener->links[0], PULL_KEY_PREFIX PULL_STATUS_KEY, status, other);
        write_shards(listener, accounts);
    }
}

static void serve(struct observer_pulls *pulls)
{
    struct listener *listener = pulls->listener;
    connect_links(pulls);
    if (clock_mono_ns() - listener->written_ns < WRITE_NS) {
        return;
    }
    listener->written_ns = clock_mono_ns();
    pthread_mutex_lock(&listener->mutex);
    bool is_denied = listener->is_denied, has_overflowed = listener->has_overflowed;
    pthread_mutex_unlock(&listener->mutex);
    write_values(listener, is_denied);
    if (is_denied && !listener->has_noted_denial) {
        session_note(pulls->env->session, SEV_WARN, "pull requests",
                     "an observe login may not subscribe to " JS_CONSUMER_NEXT
                     "*.*, so pull consumers "
                     "may pause for 30 s after a run; see `farshore setup users`");
    }
    if (has_overflowed && !listener->has_noted_overflow) {
        session_note(pulls->env->session, SEV_WARN, "pull requests",
                     "too many to store: some pull consumers may pause for 30 s after a run");
    }
    listener->has_noted_denial = is_denied;
    listener->has_noted_overflow = has_overflowed;
}

/* ---- when to listen ---- */

static bool has_consumers(const struct model *model, const char *region)
{
    for (size_t i = 0; i < view_kept_consumers(model); i++) {
        struct kept_consumer consumer;
        view_kept_consumer(model, i, &consumer);
        if (text_equal(consumer.region, region)) {
            return true;
        }
    }
    return false;
}

/* True during a run that moves consumers, and while a primary is not healthy until all its consumers are
 * failed over. */
static bool is_needed(const struct model *model)
{
    struct run_view run;
    if (!view_keeps_names(model)) {
        return false;
    }
    bool is_unfinished = view_run(model, RUN_ELSEWHERE, &run) &&
                         (run.state == ACT_RUNNING || run.state == ACT_STOPPED) &&
                         (run.traits & (RUN_RELOCATES_STREAMS | RUN_RECLAIMS_NAMES)) != 0;
    if (is_unfinished && run.state == ACT_RUNNING && !run.is_lost) {
        return true;
    }
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        struct moved_view moved;
        view_region(model, i, &region);
        if (region.role == ROLE_PRIMARY && region.verdict >= VERDICT_SUSPECT &&
            region.verdict <= VERDICT_DOWN) {
            view_moved(model, i, &moved);
            return moved.displaced == 0 || is_unfinished || has_consumers(model, region.name);
        }
    }
    return false;
}

static enum fs_status begin_listening(struct observer_pulls *pulls,
                                      const struct config_region *region, struct err *err)
{
    static const struct nats_subscription subscription = {JS_CONSUMER_NEXT "*.*", QUEUED_MSGS,
                                                          QUEUED_BYTES};
    TRY(observe_logins_fetch(pulls->logins, err));
    AUTO_FREE struct listener *listener =
        calloc(1, sizeof(*listener) + region->nats.observe.count * sizeof(listener->links[0]));
    if (listener == NULL) {
        return err_no_memory(err);
    }
    const struct nats_client_options client = {
        .name = "farshore pull requests",
        .max_msgs = QUEUED_MSGS,
        .max_bytes = QUEUED_BYTES,
        .subscriptions = &subscription,
        .subscription_count = 1,
        .handler = {.on_message = on_message, .on_reply = on_reply, .on_error = on_error},
        .context = listener,
        .history = HISTORY};
    TRY(nats_client_open(&listener->client, &client, err));
    pthread_mutex_init(&listener->mutex, NULL);
    listener->region = region;
    pulls->listener = TAKE(listener);
    return ST_OK;
}

static enum fs_status disconnect_pulls(void *context, int wait_ms)
{
    struct observer_pulls *pulls = context;
    if (pulls->listener != NULL) {
        if (nats_client_close(pulls->listener->client, wait_ms) != ST_OK) {
            pulls->has_abandoned = true;
        }
        pthread_mutex_destroy(&pulls->listener->mutex);
        free(pulls->listener);
        pulls->listener = NULL;
    }
    return pulls->has_abandoned ? ST_TIMEOUT : ST_OK;
}

static void tick_pulls(void *context, const struct feed_env *env)
{
    struct observer_pulls *pulls = context;
    struct listener *listener = pulls->listener;
    struct err err = {0};
    const struct config_region *region =
        is_needed(env->model)
            ? observe_logins_region(env, listener != NULL ? listener->region : NULL)
            : NULL;
    if (listener == NULL) {
        if (region != NULL && begin_listening(pulls, region, &err) != ST_OK) {
            session_note(env->session, SEV_WARN, "pull requests", err.text);
        }
    } else if (listener->stopped_ns != 0) {
        if (clock_mono_ns() - listener->stopped_ns >= CLOSE_NS) {
            (void)disconnect_pulls(pulls, 0);
        }
    } else if (region == NULL || region != listener->region) {
        nats_client_stop(listener->client);
        listener->stopped_ns = clock_mono_ns();
    } else {
        serve(pulls);
    }
}

/* ---- begin and end ---- */

static enum fs_status open_pulls(const struct feed_env *env, void **out, struct err *err)
{
    if (!strategy_erases_origins(config_strategy(env->config))) {
        return ST_OK;
    }
    struct observer_pulls *pulls = calloc(1, sizeof(*pulls));
    if (pulls == NULL) {
        return err_no_memory(err);
    }
    pulls->env = env;
    *out = pulls;
    return observe_logins_open(&pulls->logins, env, "pull requests", err);
}

static void stop_pulls(void *context)
{
    struct observer_pulls *pulls = context;
    observe_logins_stop(pulls->logins);
    nats_client_stop(pulls->listener != NULL ? pulls->listener->client : NULL);
}

static void close_pulls(void *context)
{
    AUTO_FREE struct observer_pulls *pulls = context;
    observe_logins_close(pulls->logins);
}

static const struct session_feed feed_pulls = {
    .open = open_pulls,
    .tick = tick_pulls,
    .stop = stop_pulls,
    .disconnect = disconnect_pulls,
    .close = close_pulls,
};

const struct observer_job job_pulls = {
    .name = "pull requests",
    .feed = &feed_pulls,
};
