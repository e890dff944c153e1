/*
 * pull_drop.c - see pull_drop.h.
 *
 * Why:   a delete answers each waiting request with "409 Consumer Deleted", which ends most clients'
 *        loops. A closed consumer answers each new one with "409 Exceeded MaxRequestExpires", which
 *        ends those of async-nats and nats.net. And a client pulls again at once whenever it learns
 *        that its request is over. So the request must vanish without a word.
 * How:   a leader forgets its requests when it steps down. Its successor sends "409 Leadership Change"
 *        to their reply subjects, which the followers keep in a set. A subject leaves that set when any
 *        request with it ends, even while another one still waits. Hence:
 *          1. The leader steps down. Every client pulls again, which shows its reply subject to the
 *             listener, and restarts the client's timer.
 *          2. An expired request for no message is sent with each subject. The client gets a 408 with
 *             0 pending messages, so it still counts on its own request. The followers forget it.
 *          3. The consumer is closed, and the leader steps down again.
 *        A client that pulls after every status is refused in 3, so no request is left in any case.
 * Facts: one replica cannot step down, and its server cannot be removed from it. A full max_waiting
 *        drops requests silently, but a client always takes the place that its last request has left.
 *        A delete that follows a plain step-down loses the race against the election.
 * Source nats-server server/consumer.go, checkPendingRequests() and releaseAnyPendingRequests()
 * See:   tests/integration/keep_names/fragile_loops.py
 */
#include "pull_drop.h"

#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/stream_ref.h"

#define CLOSED_EXPIRES "1000000"
constexpr int STEP_DOWNS_MOST = 3;     /* the first may overtake the listener's subscription */
constexpr int64_t QUERY_NS = NS_PER_S; /* a query during an election may get no reply */

bool consumer_is_held(struct json_span info)
{
    int64_t until_ns = 0, own_ns = 0;
    return json_get_time(info, "config.pause_until", &until_ns) &&
           json_get_time(json_span_text(CONSUMER_HELD_UNTIL), "", &own_ns) && until_ns == own_ns;
}

bool consumer_is_closed(struct json_span info)
{
    return json_u64(info, "config.max_expires") == json_u64(json_span_text(CLOSED_EXPIRES), "");
}

bool consumer_has_follower(struct json_span info)
{
    for (struct json_list rows = json_list(info, "cluster.replicas"); json_list_object(&rows);) {
        if (json_is_true(rows.item, "current")) {
            return true;
        }
    }
    return false;
}

static enum fs_status send_to_consumer(struct step_ctx *ctx, const char *prefix,
                                       struct json_span info, const char *body,
                                       struct api_reply *reply, struct err *err)
{
    char name[STREAM_NAME_BYTES] = "";
    (void)consumer_read_name(json_get(info, "config"), name, sizeof(name));
    return step_change(ctx, JS_SUBJECT(prefix, ctx->step->stream, name), body, reply, err);
}

enum fs_status consumer_update(struct step_ctx *ctx, struct json_span info,
                               const struct edit *edits, size_t count, struct api_reply *reply,
                               struct err *err)
{
    struct json_span config = json_get(info, "config");
    TEXT_BUF(body);
    struct json_out out = json_out_object(&body);
    json_text(&out, "stream_name", ctx->step->stream);
    json_text(&out, "action", "update");
    TRY(edit_object(config.text, config.length, edits, count, json_out_key(&out, "config"), err));
    json_close(&out, '}');
    return send_to_consumer(ctx, consumer_create_prefix(config), info, body.text, reply, err);
}

enum fs_status consumer_hold(struct step_ctx *ctx, struct json_span info, bool *is_paused,
                             struct err *err)
{
    API_REPLY(reply);
    *is_paused = json_is_true(info, "paused");
    if (!*is_paused) {
        TRY(send_to_consumer(ctx, JS_CONSUMER_PAUSE, info,
                             "{\"pause_until\":" CONSUMER_HELD_UNTIL "}", &reply, err));
        *is_paused = reply.outcome == OUTCOME_OK;
    }
    return ST_OK;
}

/* ---- dropping ---- */

/* Make the leader step down, and wait for the next one, whose info is then in `now`. ST_END if
 * either does not happen. */
static enum fs_status change_leader(struct step_ctx *ctx, struct json_span info, const char *name,
                                    struct api_reply *now, struct err *err)
{
    API_REPLY(reply);
    TRY(send_to_consumer(ctx, JS_CONSUMER_STEPDOWN, info, NULL, &reply, err));
    int64_t usual_ns = ctx->query_wait_ns;
    ctx->query_wait_ns = QUERY_NS;
    bool has_leader = false;
    struct wait wait = wait_begin(WAIT_CONSUMER_LEADER);
    while (reply.outcome == OUTCOME_OK && !has_leader && wait_pause(&wait)) {
        has_leader = step_query_consumer(ctx, ctx->step->stream, name, now) == STEP_CHECK_YES &&
                     json_has(json_span_buf(&now->body), "cluster.leader");
    }
    ctx->query_wait_ns = usual_ns;
    return has_leader ? ST_OK : ST_END;
}

/* Make the clients pull again, until the listener has seen every request that waits. ST_END if the
 * leader cannot be changed. */
static enum fs_status learn_clients(struct step_ctx *ctx, struct pull_listener *listener,
                                    struct json_span info, const char *name, struct err *err)
{
    API_REPLY(now);
    for (int attempt = 0; attempt < STEP_DOWNS_MOST; attempt++) {
        uint64_t before = pull_listener_count(listener, name);
        uint64_t wanted = before + json_u64(info, "num_waiting");
        TRY(change_leader(ctx, info, name, &now, err));
        struct wait wait = wait_begin(WAIT_PULLS_REPEATED);
        while (pull_listener_count(listener, name) < wanted && wait_pause(&wait)) {
        }
        /* A client with several requests repeats only one, and a client may be gone. */
        if (pull_listener_count(listener, name) >= wanted ||
            (step_query_consumer(ctx, ctx->step->stream, name, &now) == STEP_CHECK_YES &&
             pull_listener_count(listener, name) - before >=
                 json_u64(json_span_buf(&now.body), "num_waiting"))) {
            break;
        }
    }
    return ST_OK;
}

enum fs_status pull_drop(struct step_ctx *ctx, struct pull_listener *listener,
                         struct json_span info, const char *description, struct api_reply *reply,
                         struct err *err)
{
    char name[STREAM_NAME_BYTES] = "";
    (void)consumer_read_name(json_get(info, "config"), name, sizeof(name));
    bool drops =
        listener != NULL && json_u64(info, "num_waiting") > 0 && consumer_has_follower(info);
    if (drops) {
        enum fs_status learned = learn_clients(ctx, listener, info, name, err);
        TRY(learned == ST_END ? ST_OK : learned);
        pull_listener_send_empty(listener, name);
        wait_sleep(DELAY_PULLS_FORGOTTEN_NS);
    }
    const struct edit edits[] = {{"max_expires", CLOSED_EXPIRES}, {"description", description}};
    TRY(consumer_update(ctx, info, edits, description != NULL ? 2 : 1, reply, err));
    if (!drops || reply->outcome != OUTCOME_OK) {
        return ST_OK;
    }
    API_REPLY(now);
    enum fs_status changed = change_leader(ctx, info, name, &now, err);
    return changed == ST_END ? ST_OK : changed;
}

enum fs_status pull_drop_and_wait(struct step_ctx *ctx, const char *consumer,
                                  const char *description, struct err *err)
{
    API_REPLY(found);
    API_REPLY(reply);
    AUTO(pull_listener_close_at) struct pull_listener *listener = NULL;
    const char *stream = ctx->step->stream;
    TRY(step_require(ctx, step_query_consumer(ctx, stream, consumer, &found), err));
    struct json_span info = json_span_buf(&found.body);
    if (!consumer_is_closed(info)) {
        if (consumer_has_follower(info)) {
            bool is_paused = false;
            TRY(consumer_hold(ctx, info, &is_paused, err));
            listener = pull_listener_open(ctx->api, ctx->step->region, stream);
            TRY(step_require(ctx, step_query_consumer(ctx, stream, consumer, &found), err));
            info = json_span_buf(&found.body);
        }
        TRY(pull_drop(ctx, listener, info, description, &reply, err));
        if (reply.outcome != OUTCOME_OK) {
            return err_set(err, ST_TIMEOUT, "consumer %.200s: %.250s", consumer, reply.text);
        }
    }
    struct wait wait = wait_begin(WAIT_PULLS_EXPIRED);
    while (step_query_consumer(ctx, stream, consumer, &found) == STEP_CHECK_YES &&
           json_u64(json_span_buf(&found.body), "num_waiting") > 0 && wait_pause(&wait)) {
    }
    return ST_OK;
}
