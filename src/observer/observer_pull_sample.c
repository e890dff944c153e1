/*
 * observer_pull_sample.c - on any day, an observer stores the inboxes of the clients that pull without
 * heartbeats.
 *
 * Why:    such a client may have no timer at all, like nats-jetstream for Python. Its last request dies
 *         with the primary, and it sends no other that observer_pulls.c could see.
 * How:    each durable pull consumer gets a subscription of its own, which ends for the rest of a turn
 *         after a few requests. If there are too many consumers, they take turns.
 * Rules:  while it is subscribed, a pull that no server takes gets no "no responders". So there is no
 *         wildcard, and an account whose clients all have timers is left alone.
 * Thread: the loop's, except for takes().
 * See:    pull_recorder.h; tests/integration/keep_names/fragile_loops.py
 */
#include <pthread.h>
#include <stdlib.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/config/config.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/model/names_mode.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_applications.h"
#include "farshore/core/views/view_kept.h"
#include "farshore/net/nats_listen.h"
#include "job.h"
#include "pull_recorder.h"

/* Longer than the 30 s after which an idle client repeats its request, and no multiple of them. */
constexpr int64_t TURN_NS = 47 * NS_PER_S;
constexpr size_t CONSUMERS_MOST = 256;
constexpr size_t ACCOUNTS_MOST = 64;
constexpr unsigned REQUESTS_MOST = PULL_CONSUMER_ROWS; /* of one consumer in one turn */
constexpr size_t SUBSCRIPTIONS_MOST =
    4096; /* a connection keeps a record of each until it is closed */

struct watched {
    uint64_t hash; /* of its account and subject */
    struct nats_conn *conn;
    unsigned requests;
    bool is_wanted;
    char subject[sizeof(JS_CONSUMER_NEXT) + (size_t)2 * PULL_NAME_BYTES];
};

struct pull_sample {
    struct pull_recorder *recorder;
    int64_t turn_ns;      /* when this turn began; monotonic */
    size_t first, next;   /* the model's consumer with which this turn begins, and the next one */
    size_t subscriptions; /* made since it connected */

    pthread_mutex_t mutex; /* guards the rest */
    size_t count;
    struct watched rows[CONSUMERS_MOST];
};

static bool takes(void *context, struct nats_conn *conn, const char *subject,
                  const struct pull *pull)
{
    struct pull_sample *self = context;
    LOCK_SCOPE(&self->mutex);
    for (struct watched *row = self->rows; row < self->rows + self->count; row++) {
        if (row->conn == conn && text_equal(row->subject, subject) &&
            ++row->requests == REQUESTS_MOST) {
            nats_listen_end(conn, subject);
        }
    }
    return pull != NULL && pull->lacks_heartbeat;
}

/* ---- choosing the consumers, under the mutex ---- */

/* The accounts that one pass over the consumers has looked up. Each lookup visits all applications. */
struct accounts {
    size_t count;
    struct {
        const char *key;
        bool have_timers;
    } rows[ACCOUNTS_MOST];
};

static bool have_timers(struct accounts *known, const struct model *model, const char *key)
{
    for (size_t i = 0; i < known->count; i++) {
        if (text_equal(known->rows[i].key, key)) {
            return known->rows[i].have_timers;
        }
    }
    size_t at = known->count < ACCOUNTS_MOST ? known->count++ : 0;
    known->rows[at].key = key;
    return known->rows[at].have_timers = view_clients_have_timers(model, key);
}

/* True if the consumer is to be sampled. */
static bool read_pulled(const struct model *model, size_t index, struct accounts *known,
                        struct kept_consumer *out)
{
    view_kept_consumer(model, index, out);
    return !have_timers(known, model, view_account_key(model, out->account)) && out->raw != NULL &&
           !json_has(json_span_text(out->raw), "deliver_subject") &&
           !queue_is_own_consumer(out->consumer);
}

static bool has_pulled(const struct model *model)
{
    struct accounts known = {0};
    struct kept_consumer consumer;
    size_t at = 0;
    while (at < view_kept_consumers(model) && !read_pulled(model, at, &known, &consumer)) {
        at++;
    }
    return at < view_kept_consumers(model);
}

/* Keep the consumer's subscription, or make one if there is room. */
static void want(struct pull_sample *self, const struct model *model,
                 const struct kept_consumer *consumer)
{
    const char *account = view_account_key(model, consumer->account);
    const char *subject = JS_SUBJECT(JS_CONSUMER_NEXT, consumer->stream, consumer->consumer);
    uint64_t hash = hash_text(hash_text(HASH_SEED, account), subject);
    struct watched *row = self->rows;
    while (row < self->rows + self->count && row->hash != hash) {
        row++;
    }
    if (row < self->rows + self->count) {
        row->is_wanted = true;
    } else if (self->count < CONSUMERS_MOST) {
        *row = (struct watched){.hash = hash, .is_wanted = true};
        text_copy(row->subject, sizeof(row->subject), subject);
        row->conn = pull_recorder_subscribe(self->recorder, account, row->subject);
        self->count += row->conn != NULL ? 1 : 0;
        self->subscriptions += row->conn != NULL ? 1 : 0;
    }
}

static void want_this_turn(struct pull_sample *self, const struct model *model)
{
    size_t total = view_kept_consumers(model), passed = 0;
    struct accounts known = {0};
    for (size_t wanted = 0; passed < total && wanted < CONSUMERS_MOST; passed++) {
        struct kept_consumer consumer;
        if (read_pulled(model, (self->first + passed) % total, &known, &consumer)) {
            want(self, model, &consumer);
            wanted++;
        }
    }
    self->next = total > 0 ? (self->first + passed) % total : 0;
}

/* A consumer that has used up its requests is dropped at the turn's end, and so gets a new subscription. */
static void drop_unwanted(struct pull_sample *self, bool is_turn_over)
{
    size_t kept = 0;
    for (struct watched *row = self->rows; row < self->rows + self->count; row++) {
        if (!row->is_wanted || (is_turn_over && row->requests >= REQUESTS_MOST)) {
            nats_listen_end(row->conn, row->subject);
            continue;
        }
        row->is_wanted = false;
        row->requests = is_turn_over ? 0 : row->requests;
        self->rows[kept++] = *row;
    }
    self->count = kept;
}

static void tick_sample(void *context, const struct feed_env *env)
{
    struct pull_sample *self = context;
    bool is_listening = pull_recorder_tick(
        self->recorder, self->subscriptions < SUBSCRIPTIONS_MOST && view_keeps_names(env->model) &&
                            has_pulled(env->model));
    LOCK_SCOPE(&self->mutex);
    if (!is_listening) {
        self->count = self->subscriptions = 0;
        return;
    }
    bool is_turn_over = clock_mono_ns() - self->turn_ns >= TURN_NS;
    if (is_turn_over) {
        self->turn_ns = clock_mono_ns();
        self->first = self->next;
    }
    want_this_turn(self, env->model);
    drop_unwanted(self, is_turn_over);
}

/* ---- begin and end ---- */

static enum fs_status open_sample(const struct feed_env *env, void **out, struct err *err)
{
    if (!strategy_erases_origins(config_strategy(env->config))) {
        return ST_OK;
    }
    struct pull_sample *self = *out = calloc(1, sizeof(*self));
    if (self == NULL) {
        return err_no_memory(err);
    }
    pthread_mutex_init(&self->mutex, NULL);
    /* No consumer has the first subject. The consumers' subscriptions are added beside it. */
    const struct pull_recorder_options options = {.name = "farshore pull sample",
                                                  .subject = JS_CONSUMER_NEXT "_FARSHORE._NONE",
                                                  .keys = PULL_SAMPLE_KEYS,
                                                  .write_ns = 3 * NS_PER_S,
                                                  .is_lasting = true,
                                                  .takes = takes,
                                                  .context = self};
    return pull_recorder_open(&self->recorder, env, &options, err);
}

static void stop_sample(void *context)
{
    pull_recorder_stop(((struct pull_sample *)context)->recorder);
}

static enum fs_status disconnect_sample(void *context, int wait_ms)
{
    return pull_recorder_disconnect(((struct pull_sample *)context)->recorder, wait_ms);
}

static void close_sample(void *context)
{
    AUTO_FREE struct pull_sample *self = context;
    pull_recorder_close(self->recorder);
    pthread_mutex_destroy(&self->mutex);
}

static const struct session_feed feed_pull_sample = {
    .open = open_sample,
    .tick = tick_sample,
    .stop = stop_sample,
    .disconnect = disconnect_sample,
    .close = close_sample,
};

const struct observer_job job_pull_sample = {
    .name = "pull requests",
    .feed = &feed_pull_sample,
};
