/*
 * step_pulls.c - LISTEN and WAKE_CLIENTS: make clients whose pull requests were lost pull again.
 *
 * Why:   a client notices a lost request only when heartbeats are missing, by default after 30 s.
 * How:   for each client that the observer saw, send the consumer a pull request that has already
 *        expired. The server answers the client "408 Request Timeout", as at the end of any request.
 * Rules: no message is delivered for such a request, so the steps change nothing and may be repeated.
 *        A client that was woken has a request or a message, so a later step leaves it alone,
 *        unless it has no heartbeats.
 *        They never fail: a problem is only reported in the step's text.
 * See:   include/farshore/core/plan/pull_log.h; tests/integration/keep_names/pull_again.py
 */
#include "step_pulls.h"

#include <stdio.h>
#include <stdlib.h>

#include "actions/client/bulk.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/plan/pull_log.h"

#define READ_NS NS_PER_S
#define DENIAL_NS (20 * NS_PER_MS) /* for the server's report of a missing permission */
#define PERIOD_MS 32000            /* by default, clients repeat their requests within 30 s */
#define FRESH_MS 2000              /* the observer writes its status every second */
#define NOT_FOUND 404
#define MAY_PAUSE "pull consumers may pause for 30 s"

/* Read a key of the observer's. False if it cannot be read; a missing key has an empty body. */
static bool read_key(struct step_ctx *ctx, const char *key, struct api_reply *reply)
{
    const char *subject = JS_SUBJECT(JS_DIRECT_GET "KV_FARSHORE_STATE." PULL_KEY_PREFIX, key);
    const struct api_request request = {
        .region = ctx->step->region, .subject = subject, .wait_ns = READ_NS, .is_shared = true};
    return api_read(api_home(ctx->api), &request, reply, NULL) == ST_OK &&
           (reply->outcome == OUTCOME_OK || reply->status == NOT_FOUND);
}

/* A shard's two values: the sampled clients, and those that were seen in an outage or a move. */
struct shard_values {
    size_t shard;
    struct api_reply *replies[2];
};

static enum step_check read_value(struct step_ctx *ctx, size_t index, void *context)
{
    const struct shard_values *values = context;
    char key[sizeof(PULL_SAMPLE_KEYS) + NUMBER_TEXT_BYTES];
    (void)snprintf(key, sizeof(key), "%s%zu", index == 0 ? PULL_SAMPLE_KEYS : "", values->shard);
    return read_key(ctx, key, values->replies[index])
               ? STEP_CHECK_YES
               : step_report(ctx, STEP_CHECK_NO, "%s", values->replies[index]->text);
}

/* The known clients of a stream, which the caller frees. NULL if they cannot be read: see ctx->text.
 * `reply` receives the value of an outage or a move. */
static struct pull_shard *read_clients(struct step_ctx *ctx, const char *account,
                                       const char *stream, struct api_reply *reply)
{
    API_REPLY(sampled);
    struct shard_values values = {pull_shard_of(stream), {&sampled, reply}};
    if (step_check_together(ctx, ARRAY_COUNT(values.replies), read_value, &values) !=
        STEP_CHECK_YES) {
        return NULL;
    }
    struct pull_shard *clients = calloc(1, sizeof(*clients));
    if (clients == NULL) {
        step_note(ctx, "out of memory");
        return NULL;
    }
    pull_shard_read(json_span_buf(&sampled.body), account, stream, clients);
    pull_shard_read(json_span_buf(&reply->body), account, stream, clients);
    return clients;
}

/* ---- WAKE_CLIENTS ---- */

struct wake_ctx {
    struct step_ctx *ctx;
    const char *target; /* the stream whose consumers serve the clients */
    struct pull_shard *clients;
    struct bulk *bulk; /* NULL until a request is sent */
    size_t woken;
    int64_t doubt_ns; /* the longest that the first look left */
    struct err err;
};

/* The consumer's entry in a list of api_list_consumers(); an empty span if it has none. */
static struct json_span find_consumer(const struct strbuf *list, const char *name)
{
    for (struct json_list rows = json_list(json_span_buf(list), ""); json_list_object(&rows);) {
        if (json_is_text(rows.item, "name", name)) {
            return rows.item;
        }
    }
    return json_span_text(NULL);
}

static bool has_progress(struct json_span before, struct json_span now)
{
    return json_u64(before, "num_ack_pending") != json_u64(now, "num_ack_pending") ||
           json_u64(before, "delivered.consumer_seq") != json_u64(now, "delivered.consumer_seq");
}

static enum fs_status send_expired(struct wake_ctx *wake, const struct pull *pull,
                                   struct json_span info)
{
    struct step_ctx *ctx = wake->ctx;
    enum fs_status status = wake->bulk == NULL ? bulk_open_writer(ctx->api, ctx->step->region, 1,
                                                                  &wake->bulk, &wake->err)
                                               : ST_OK;
    TEXT_BUF(body);
    pull_put_expired(pull, info, &body);
    TRY(status);
    if (body.has_failed) {
        return err_no_memory(&wake->err);
    }
    TRY(bulk_pull_to(wake->bulk, wake->target, pull->consumer, pull->inbox, body.text, &wake->err));
    wake->woken++;
    return ST_OK;
}

/* List the consumers into `now`, and wake clients. before: the first look's list, or NULL. */
static enum fs_status look(struct wake_ctx *wake, const struct strbuf *before, struct strbuf *now)
{
    struct step_ctx *ctx = wake->ctx;
    const struct plan_step *step = ctx->step;
    bool is_named = false; /* a consumer without a leader is left alone */
    TRY(api_list_consumers(ctx->api, step->region, wake->target, now, &is_named, &wake->err));
    enum fs_status status = ST_OK;
    for (size_t i = 0; status == ST_OK && i < wake->clients->count; i++) {
        const struct pull *pull = &wake->clients->rows[i];
        struct json_span info = find_consumer(now, pull->consumer);
        struct json_span first = before != NULL ? find_consumer(before, pull->consumer) : info;
        int64_t doubt_ns = pull_doubt_ns(pull, first);
        bool is_still_stuck =
            doubt_ns > 0 && pull_doubt_ns(pull, info) != PULL_LEAVE && !has_progress(first, info);
        if (before == NULL ? doubt_ns == 0 : is_still_stuck) {
            status = send_expired(wake, pull, info);
        }
        wake->doubt_ns = doubt_ns > wake->doubt_ns ? doubt_ns : wake->doubt_ns;
    }
    return status;
}

static enum fs_status wake_clients(struct wake_ctx *wake)
{
    AUTO_FREE struct nats_event *event = NULL;
    TEXT_BUF(first);
    TEXT_BUF(second);
    enum fs_status status = look(wake, NULL, &first);
    if (status == ST_OK && wake->doubt_ns > 0) {
        wait_sleep(wake->doubt_ns);
        status = look(wake, &first, &second);
    }
    if (status == ST_OK && wake->bulk != NULL) {
        status = bulk_take(wake->bulk, DENIAL_NS, &event, &wake->err);
        status = status == ST_TIMEOUT ? ST_OK : status;
    }
    bulk_close(wake->bulk);
    return status;
}

static enum fs_status execute_wake(struct step_ctx *ctx, struct api_reply *reply, struct err *)
{
    API_REPLY(shard);
    const struct plan_step *step = ctx->step;
    struct wake_ctx wake = {.ctx = ctx,
                            .target = step->expect != NULL ? step->expect : step->stream,
                            .clients =
                                read_clients(ctx, plan_step_key(step), step->stream, &shard)};
    if (wake.clients == NULL) {
        (void)step_done(reply, "WARN: " MAY_PAUSE ": cannot read the clients' inboxes: %.300s",
                        ctx->text);
    } else if (wake.clients->count == 0) {
        (void)step_done(reply, "no pull client of this stream is known");
    } else if (wake_clients(&wake) != ST_OK) {
        (void)step_done(reply, "WARN: " MAY_PAUSE ": %.300s", wake.err.text);
    } else if (wake.woken == 0) {
        (void)step_done(reply, "no client is known to have lost a request");
    } else {
        (void)step_done(reply, "ended the lost requests of %zu client%s", wake.woken,
                        wake.woken == 1 ? "" : "s");
    }
    free(wake.clients);
    return ST_OK;
}

const struct step_ops step_ops_wake_clients = {.execute = execute_wake};

/* ---- LISTEN ---- */

struct listen_ctx {
    struct step_ctx *ctx;
    int64_t begin_ns;
    int64_t seen_ns;          /* when the status last changed, or the wait began; 0 before */
    uint64_t since_ms, at_ms; /* of the last status */
    bool is_observed;         /* the status has changed, so it is not an old one */
    const char *problem;      /* why the wait was given up; NULL none */
};

/* Read the observer's status. False once further waiting is useless. */
static bool may_wait(struct listen_ctx *listen)
{
    API_REPLY(reply);
    bool is_first = listen->seen_ns == 0;
    (void)read_key(listen->ctx, PULL_STATUS_KEY, &reply);
    struct json_span status = json_span_buf(&reply.body);
    uint64_t at_ms = json_u64(status, "at_ms");
    if (is_first || (at_ms != 0 && at_ms != listen->at_ms)) {
        listen->is_observed = !is_first;
        listen->seen_ns = clock_mono_ns();
        listen->since_ms = json_u64(status, "since_ms");
        listen->at_ms = at_ms;
    }
    if (reply.is_denied) {
        listen->problem = "operator.app may not read the keys pulls.* of FARSHORE_STATE";
    } else if (listen->is_observed && json_is_true(status, "denied")) {
        listen->problem = "an observe login may not subscribe to " JS_CONSUMER_NEXT "*.*";
    } else if (clock_mono_ns() - listen->seen_ns > WAIT_PULLS_SEEN.limit_ns) {
        listen->problem = "no observer listens to pull requests";
    }
    return listen->problem == NULL &&
           !(listen->is_observed && listen->at_ms - listen->since_ms > PERIOD_MS);
}

/* The clocks may differ, so a status that looks old still counts once it changes. */
void step_await_pull_listener(struct step_ctx *ctx)
{
    struct listen_ctx listen = {.ctx = ctx};
    while (may_wait(&listen) && !listen.is_observed && !step_is_stopping(ctx) &&
           (uint64_t)(clock_wall_ns() / NS_PER_MS) - listen.at_ms > FRESH_MS) {
        wait_sleep(WAIT_PULLS_SEEN.pause_ns);
    }
}

/* Has the observer seen a client of each consumer in the list that has a waiting request? */
static bool are_known(struct listen_ctx *listen, const char *account, const char *stream,
                      const struct strbuf *list)
{
    API_REPLY(shard);
    AUTO_FREE struct pull_shard *clients = NULL;
    bool is_known = true;
    for (struct json_list consumers = json_list(json_span_buf(list), "");
         is_known && json_list_object(&consumers);) {
        if (json_u64(consumers.item, "num_waiting") == 0 || !pull_can_wake(consumers.item)) {
            continue;
        }
        if (clients == NULL && listen->is_observed) {
            clients = read_clients(listen->ctx, account, stream, &shard);
        }
        is_known = false;
        for (size_t i = 0; clients != NULL && !is_known && i < clients->count; i++) {
            is_known = json_is_text(consumers.item, "name", clients->rows[i].consumer) &&
                       json_u64(json_span_buf(&shard.body), "since_ms") == listen->since_ms;
        }
    }
    return is_known;
}

/* row: an entry of PLAN_PULLED. False if the step is over. */
static bool await_stream(struct listen_ctx *listen, struct json_span row)
{
    struct step_ctx *ctx = listen->ctx;
    char account[ACCOUNT_BYTES] = "", stream[PULL_NAME_BYTES] = "";
    bool is_named = false, goes_on = true;
    TEXT_BUF(list);
    (void)json_get_text(row, "account", account, sizeof(account));
    (void)json_get_text(row, "stream", stream, sizeof(stream));
    bool is_listed = api_list_consumers(api_in_account(ctx->api, account), ctx->step->region,
                                        stream, &list, &is_named, NULL) == ST_OK;
    for (bool is_first = true; is_listed && goes_on && !are_known(listen, account, stream, &list);
         is_first = false) {
        if (is_first) {
            step_show_status(
                ctx,
                "waiting up to 30 s for the next pull request for %.200s; applications "
                "keep working",
                stream);
        }
        wait_sleep(WAIT_PULLS_SEEN.pause_ns);
        goes_on = may_wait(listen) && !step_is_stopping(ctx);
    }
    return goes_on && !step_is_stopping(ctx) &&
           clock_mono_ns() - listen->begin_ns < WAIT_PULLS_SEEN.limit_ns + PERIOD_MS * NS_PER_MS;
}

static enum fs_status execute_listen(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct listen_ctx listen = {.ctx = ctx, .begin_ns = clock_mono_ns()};
    struct json_list rows = json_list(step_planned(ctx, PLAN_PULLED), "");
    while (json_list_object(&rows) && await_stream(&listen, rows.item)) {
    }
    if (step_is_stopping(ctx)) {
        return err_set(err, ST_REFUSED, "for the clients' pull requests");
    }
    if (listen.problem != NULL) {
        return step_done(reply, "WARN: " MAY_PAUSE ": %s", listen.problem);
    }
    return step_done(reply, listen.seen_ns != 0 ? "the observer has listened to the pull requests"
                                                : "no pull request is waiting");
}

const struct step_ops step_ops_listen = {.execute = execute_listen};
