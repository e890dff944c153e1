/*
 * step_end_pulls.c - END_PULLS: take the pull requests from a living origin, and read its ack floors.
 *
 * Why:   a delete answers each waiting request with "409 Consumer Deleted", which ends most clients'
 *        loops for good.
 * How:   one step holds the consumers of each stream early, so that their clients finish what they have.
 *        A second one precedes the delete, and drops the requests (pull_drop.h). A consumer whose
 *        requests cannot be dropped is closed by the first step, so that all of them expire at the same time.
 * Rules: it gives up on requests that outlast its wait, because a sick origin must not keep the name.
 *        Requests are dropped after all waits, because a client then pulls again within 30 s.
 * See:   core/plan/promotion/plan_evacuate.c; tests/integration/keep_names/evacuate.py
 */
#include "step_end_pulls.h"

#include "actions/steps/consumers/pull_drop.h"
#include "actions/steps/consumers/step_pulls.h"
#include "actions/steps/step_each.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/ephemeral.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/stream_ref.h"
#include "origin_replicas.h"
#include "step_quiesce.h"

#define POSITIONS "positions"     /* {"floors":{"NAME":SEQ},"unplanned":[ROW]} */
#define WORKING_NS (2 * NS_PER_S) /* a client that has acknowledged this recently goes on */

uint64_t step_final_floor(const struct step_ctx *ctx, const char *consumer, uint64_t recorded)
{
    struct json_span floors = json_get(json_span_text(step_value(ctx, POSITIONS)), "floors");
    uint64_t floor = json_u64(json_member(floors, consumer), "");
    return floor > recorded ? floor : recorded;
}

struct json_span step_unplanned_consumers(const struct step_ctx *ctx)
{
    return json_get(json_span_text(step_value(ctx, POSITIONS)), "unplanned");
}

/* ---- closing ---- */

/* Ordered consumers are created again by their clients. */
static bool is_recreated(struct json_span config, char name[STREAM_NAME_BYTES])
{
    return (consumer_outlives_client(config) || consumer_is_ephemeral(config)) &&
           consumer_read_name(config, name, STREAM_NAME_BYTES) && !queue_is_own_consumer(name);
}

static bool is_pulled(struct json_span row)
{
    char name[STREAM_NAME_BYTES];
    struct json_span config = json_get(row, "config");
    return json_has(row, "created") && is_recreated(config, name) &&
           !json_has(config, "deliver_subject");
}

/* Does this info show the consumer closed, without a request, and at the ack floor that was listed? */
static bool is_settled(struct json_span info, struct json_span listed)
{
    return consumer_is_closed(info) && json_u64(info, "num_waiting") == 0 &&
           json_u64(info, "ack_floor.stream_seq") == json_u64(listed, "ack_floor.stream_seq");
}

/* One pass over the consumers. */
struct pass {
    atomic_size_t busy;             /* the consumers that need another pass */
    struct pull_listener *listener; /* may be NULL */
    bool has_quorum;                /* of the origin, so each consumer has a leader, or soon will */
};

/* The update's reply is the proof, because a pod that keeps declaring its consumer would open it again
 * before each further list. */
static enum fs_status close_consumer(struct step_ctx *ctx, struct json_span row, void *context,
                                     struct err *err)
{
    struct pass *pass = context;
    if (!is_pulled(row) || consumer_is_closed(row)) {
        bool is_busy =
            !json_has(row, "created") ? pass->has_quorum : is_pulled(row) && !is_settled(row, row);
        pass->busy += is_busy ? 1 : 0;
        return ST_OK;
    }
    API_REPLY(reply);
    TRY(pull_drop(ctx, pass->listener, row, NULL, &reply, err));
    pass->busy += is_settled(json_span_buf(&reply.body), row) ? 0 : 1;
    return ST_OK;
}

/* ---- holding ---- */

/* An ack that is sent while the leader changes is lost, and its message would come again. */
static bool awaits_acks(struct json_span row)
{
    int64_t now_ns = 0, acked_ns = 0, delivered_ns = 0;
    (void)json_get_time(row, "ts", &now_ns);
    (void)json_get_time(row, "ack_floor.last_active", &acked_ns);
    (void)json_get_time(row, "delivered.last_active", &delivered_ns);
    return json_u64(row, "num_ack_pending") > 0 &&
           (json_u64(row, "num_waiting") > 0 || now_ns - acked_ns < WORKING_NS ||
            now_ns - delivered_ns < WORKING_NS);
}

/* Give a consumer with one replica as many as its stream has. The move record has its own number, but
 * only of the consumers that the plan knew. */
static enum fs_status add_followers(struct step_ctx *ctx, struct json_span row, bool *is_added,
                                    struct err *err)
{
    char name[STREAM_NAME_BYTES], replicas[NUMBER_TEXT_BYTES];
    uint64_t count = json_u64(step_planned(ctx, PLAN_ORIGIN), "replicas");
    API_REPLY(reply);
    *is_added = false;
    if (count < 2 || json_u64(row, "config.num_replicas") > 1 ||
        !is_recreated(json_get(row, "config"), name) ||
        !json_lists_text(step_planned(ctx, PLAN_RECORDED), "", name)) {
        return ST_OK;
    }
    number_print_u64(replicas, count);
    TRY(consumer_update(ctx, row, &(struct edit){"num_replicas", replicas}, 1, &reply, err));
    *is_added = reply.outcome == OUTCOME_OK;
    return ST_OK;
}

/* Hold a consumer whose requests can be dropped later, and close any other. */
static enum fs_status hold_consumer(struct step_ctx *ctx, struct json_span row, void *context,
                                    struct err *err)
{
    struct pass *pass = context;
    bool can_drop = is_pulled(row) && !consumer_is_closed(row) && pass->has_quorum;
    if (can_drop && !json_has(row, "cluster.replicas") && !consumer_is_held(row)) {
        TRY(add_followers(ctx, row, &can_drop, err));
    }
    if (can_drop) {
        TRY(consumer_hold(ctx, row, &can_drop, err));
    }
    if (!can_drop) {
        return close_consumer(ctx, row, pass, err);
    }
    bool lacks_follower = json_u64(row, "num_waiting") > 0 && !consumer_has_follower(row);
    pass->busy += !json_is_true(row, "paused") || awaits_acks(row) || lacks_follower ? 1 : 0;
    return ST_OK;
}

/* ---- passes ---- */

/* Does any pull consumer of the list pass the test? NULL passes all. */
static bool has_pulled(struct json_span list, bool (*test)(struct json_span row))
{
    for (struct json_list rows = json_list(list, ""); json_list_object(&rows);) {
        if (is_pulled(rows.item) && (test == NULL || test(rows.item))) {
            return true;
        }
    }
    return false;
}

static bool is_paused(struct json_span row)
{
    return json_is_true(row, "paused");
}

static bool can_drop_pulls(struct json_span row)
{
    return !consumer_is_closed(row) && json_u64(row, "num_waiting") > 0 &&
           consumer_has_follower(row);
}

/* List the consumers, and do the work for each. ST_AGAIN if one of them needs another pass. */
static enum fs_status pass_over(struct step_ctx *ctx, typeof(close_consumer) *work,
                                struct pull_listener *listener, bool has_quorum,
                                struct strbuf *list, struct err *err)
{
    struct pass pass = {.listener = listener, .has_quorum = has_quorum};
    bool is_named = false;
    strbuf_reset(list);
    if (api_list_consumers(ctx->api, ctx->step->region, ctx->step->stream, list, &is_named, NULL) !=
        ST_OK) {
        strbuf_reset(list);
        return ST_AGAIN;
    }
    const struct step_rows rows = {json_span_buf(list), work, &pass, false};
    TRY(step_each_row(ctx, &rows, err));
    return pass.busy > 0 ? ST_AGAIN : ST_OK;
}

/* ST_AGAIN if a request may still be waiting. `list` receives the last list of the consumers. */
static enum fs_status end_pulls(struct step_ctx *ctx, bool has_quorum, struct strbuf *list,
                                struct err *err)
{
    struct wait wait = step_wait(ctx, WAIT_PULLS_EXPIRED);
    enum fs_status status = pass_over(ctx, hold_consumer, NULL, has_quorum, list, err);
    if (has_pulled(json_span_buf(list), NULL)) {
        step_await_pull_listener(ctx);
    }
    if (status == ST_AGAIN) {
        step_show_status(ctx, "waiting up to 35 s for the pull requests and acks of %.200s",
                         ctx->step->stream);
    }
    while (status == ST_AGAIN && wait_pause(&wait)) {
        status = pass_over(ctx, hold_consumer, NULL, has_quorum, list, err);
    }
    /* Each consumer that is not held has had its wait, and the last pass is the proof. */
    if ((status != ST_OK && status != ST_AGAIN) || step_is_stopping(ctx) ||
        !has_pulled(json_span_buf(list), is_paused)) {
        return status;
    }
    AUTO(pull_listener_close_at) struct pull_listener *listener =
        has_pulled(json_span_buf(list), can_drop_pulls)
            ? pull_listener_open(ctx->api, ctx->step->region, ctx->step->stream)
            : NULL;
    wait_restart(&wait);
    do {
        status = pass_over(ctx, close_consumer, listener, has_quorum, list, err);
    } while (status == ST_AGAIN && wait_pause(&wait));
    return status;
}

enum fs_status step_end_late_pulls(struct step_ctx *ctx, struct err *err)
{
    TEXT_BUF(list);
    struct step_ctx own = *ctx;
    own.api = api_for_step(ctx->api, DO_END_PULLS);
    enum fs_status status = end_pulls(&own, true, &list, err);
    return status == ST_AGAIN ? ST_OK : status;
}

/* ---- ack floors ---- */

/* 0 if the recorded floor must stay. A queue's floor passes the jobs that have run out of deliveries,
 * which would then be purged. Later sequences than the mirror's name other messages now. */
static uint64_t floor_of(const struct step_ctx *ctx, struct json_span row)
{
    const char *drained = step_value(ctx, STEP_DRAINED);
    uint64_t copied = drained != NULL ? json_u64(json_span_text(drained), PLAN_SUCCESSOR_SEQ)
                                      : step_planned_u64(ctx, PLAN_SUCCESSOR_SEQ);
    uint64_t revived = json_u64(json_span_text(step_value(ctx, STEP_REVIVED)), "");
    uint64_t done = 0;
    copied = revived > copied ? revived : copied;
    if ((step_has_planned(ctx, PLAN_IS_QUEUE) && json_u64(row, "config.max_deliver") > 0) ||
        !step_read_done(row, &done)) {
        return 0;
    }
    return done < copied ? done : copied;
}

static void put_unplanned(struct json_span row, const char *name, struct json_out *out)
{
    struct json_span config = json_get(row, "config");
    struct edit edits[2];
    size_t count = 0;
    if (consumer_is_closed(row)) {
        edits[count++] = (struct edit){"max_expires", NULL};
    }
    if (consumer_is_held(row)) {
        edits[count++] = (struct edit){"pause_until", NULL};
    }
    json_open(out, NULL, '{');
    json_text(out, "name", name);
    (void)edit_object(config.text, config.length, edits, count, json_out_key(out, "config"), NULL);
    json_close(out, '}');
}

static enum fs_status keep_positions(struct step_ctx *ctx, struct json_span list, struct err *err)
{
    char name[STREAM_NAME_BYTES];
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    struct json_out out = json_out_object(&text);
    json_open(&out, "floors", '{');
    for (struct json_list rows = json_list(list, ""); json_list_object(&rows);) {
        if (is_recreated(json_get(rows.item, "config"), name)) {
            json_uint(&out, name, floor_of(ctx, rows.item));
        }
    }
    json_close(&out, '}');
    json_open(&out, "unplanned", '[');
    for (struct json_list rows = json_list(list, ""); json_list_object(&rows);) {
        if (json_has(rows.item, "created") && is_recreated(json_get(rows.item, "config"), name) &&
            !json_lists_text(step_planned(ctx, PLAN_RECORDED), "", name)) {
            put_unplanned(rows.item, name, &out);
        }
    }
    json_close(&out, ']');
    json_close(&out, '}');
    return step_keep_built(ctx, POSITIONS, &text, err);
}

/* ---- the step ---- */

/*
 * A consumer has its own leader, which may outlast the stream's: with one replica, or until it notices
 * the loss of its quorum. So any server with a replica may have waiting requests.
 */
static bool may_have_leaders(struct step_ctx *ctx, bool *has_quorum)
{
    struct origin_replicas replicas = {0};
    bool is_known = origin_query_replicas(ctx, &replicas) == STEP_CHECK_YES;
    *has_quorum = replicas.is_quorum;
    return !is_known || replicas.holding.count > 0;
}

static enum fs_status execute_end_pulls(struct step_ctx *ctx, struct api_reply *reply,
                                        struct err *err)
{
    bool waits = step_has_planned(ctx, PLAN_AWAITS_PULLS);
    bool has_quorum = origin_is_planned(ctx, "is_drained");
    if (!has_quorum && !may_have_leaders(ctx, &has_quorum)) {
        return step_done(reply, "no consumer has a leader, so no pull request is waiting");
    }
    TEXT_BUF(list);
    enum fs_status status = waits ? end_pulls(ctx, has_quorum, &list, err)
                                  : pass_over(ctx, hold_consumer, NULL, has_quorum, &list, err);
    bool has_pulls = status == ST_AGAIN;
    status = has_pulls ? ST_OK : status;
    TRY(status);
    if (waits) {
        if (step_is_stopping(ctx)) {
            return err_set(err, ST_REFUSED, "the run was interrupted");
        }
        TRY(keep_positions(ctx, json_span_buf(&list), err));
    }
    return step_done(reply, "%s",
                     !waits      ? "the pull consumers deliver no more messages"
                     : has_pulls ? "WARN: a pull request may still be waiting; restart its client "
                                   "if that stops receiving messages"
                                 : "no pull request is waiting");
}

const struct step_ops step_ops_end_pulls = {.execute = execute_end_pulls};
