/*
 * step_end_pulls.c - END_PULLS: let the pull requests of a living origin expire, and read its ack floors.
 *
 * Why:   a delete answers each waiting request with "409 Consumer Deleted", which ends most clients'
 *        loops for good.
 * How:   the consumers get a max_expires that refuses every new request. One step does that for each
 *        stream early, so that all requests expire at the same time. A second one precedes the delete.
 * Rules: it gives up on requests that outlast its wait, because a sick origin must not keep the name.
 * See:   core/plan/promotion/plan_evacuate.c; tests/integration/keep_names/evacuate.py
 */
#include "step_end_pulls.h"

#include "actions/steps/step_each.h"
#include "farshore/core/formats/ephemeral.h"
#include "farshore/core/formats/queue_hold.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/stream_ref.h"
#include "origin_replicas.h"

#define POSITIONS "positions" /* {"floors":{"NAME":SEQ},"unplanned":[ROW]} */
#define CLOSED_EXPIRES "1000000"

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

static bool is_closed(struct json_span config)
{
    return json_u64(config, "max_expires") == json_u64(json_span_text(CLOSED_EXPIRES), "");
}

/* Does this info show the consumer closed, without a request, and at the ack floor that was listed? */
static bool is_settled(struct json_span info, struct json_span listed)
{
    return is_closed(json_get(info, "config")) && json_u64(info, "num_waiting") == 0 &&
           json_u64(info, "ack_floor.stream_seq") == json_u64(listed, "ack_floor.stream_seq");
}

/* context counts the consumers that may have a waiting request. The update's reply is the proof,
 * because a pod that keeps declaring its consumer would open it again before each further list. */
static enum fs_status close_consumer(struct step_ctx *ctx, struct json_span row, void *context,
                                     struct err *err)
{
    char name[STREAM_NAME_BYTES];
    struct json_span config = json_get(row, "config");
    bool is_silent = !json_has(row, "created");
    bool is_pulled =
        !is_silent && is_recreated(config, name) && !json_has(config, "deliver_subject");
    atomic_size_t *busy = context;
    if (!is_pulled || is_closed(config)) {
        bool is_busy =
            is_silent ? origin_is_planned(ctx, "is_drained") : is_pulled && !is_settled(row, row);
        *busy += is_busy ? 1 : 0;
        return ST_OK;
    }
    API_REPLY(reply);
    TEXT_BUF(body);
    struct json_out out = json_out_object(&body);
    json_text(&out, "stream_name", ctx->step->stream);
    json_text(&out, "action", "update");
    enum fs_status status =
        edit_object(config.text, config.length, &(struct edit){"max_expires", CLOSED_EXPIRES}, 1,
                    json_out_key(&out, "config"), err);
    json_close(&out, '}');
    if (status == ST_OK) {
        const char *subject = JS_SUBJECT(consumer_create_prefix(config), ctx->step->stream, name);
        status = step_change(ctx, subject, body.text, &reply, err);
    }
    *busy += is_settled(json_span_buf(&reply.body), row) ? 0 : 1;
    return status;
}

/* List the consumers, and close those that are open. ST_AGAIN if a request may still be waiting. */
static enum fs_status close_all(struct step_ctx *ctx, struct strbuf *list, struct err *err)
{
    atomic_size_t busy = 0;
    bool is_named = false;
    strbuf_reset(list);
    if (api_list_consumers(ctx->api, ctx->step->region, ctx->step->stream, list, &is_named, NULL) !=
        ST_OK) {
        strbuf_reset(list);
        return ST_AGAIN;
    }
    const struct step_rows rows = {json_span_buf(list), close_consumer, &busy, false};
    TRY(step_each_row(ctx, &rows, err));
    return busy > 0 ? ST_AGAIN : ST_OK;
}

/* ---- ack floors ---- */

/* 0 if the recorded floor must stay. A queue's floor passes the jobs that have run out of deliveries,
 * which would then be purged. Later sequences than the mirror's name other messages now. */
static uint64_t floor_of(const struct step_ctx *ctx, struct json_span row)
{
    const char *drained = step_value(ctx, STEP_DRAINED);
    uint64_t copied = drained != NULL ? json_u64(json_span_text(drained), PLAN_SUCCESSOR_SEQ)
                                      : step_planned_u64(ctx, PLAN_SUCCESSOR_SEQ);
    uint64_t done = 0;
    if ((step_has_planned(ctx, PLAN_IS_QUEUE) && json_u64(row, "config.max_deliver") > 0) ||
        !step_read_done(row, &done)) {
        return 0;
    }
    return done < copied ? done : copied;
}

static void put_unplanned(struct json_span row, const char *name, struct json_out *out)
{
    struct json_span config = json_get(row, "config");
    json_open(out, NULL, '{');
    json_text(out, "name", name);
    (void)edit_object(config.text, config.length, &(struct edit){"max_expires", NULL},
                      is_closed(config) ? 1 : 0, json_out_key(out, "config"), NULL);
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
static bool may_have_leaders(struct step_ctx *ctx)
{
    struct origin_replicas replicas = {0};
    return origin_query_replicas(ctx, &replicas) != STEP_CHECK_YES || replicas.holding.count > 0;
}

static enum fs_status execute_end_pulls(struct step_ctx *ctx, struct api_reply *reply,
                                        struct err *err)
{
    bool waits = step_has_planned(ctx, PLAN_AWAITS_PULLS);
    if (!origin_is_planned(ctx, "is_drained") && !may_have_leaders(ctx)) {
        return step_done(reply, "no consumer has a leader, so no pull request is waiting");
    }
    struct wait wait = step_wait(ctx, WAIT_PULLS_EXPIRED);
    TEXT_BUF(list);
    enum fs_status status = close_all(ctx, &list, err);
    if (status == ST_AGAIN && waits) {
        step_show_status(ctx, "waiting up to 35 s for the pull requests of %.200s to expire",
                         ctx->step->stream);
    }
    while (status == ST_AGAIN && waits && wait_pause(&wait)) {
        status = close_all(ctx, &list, err);
    }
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
                     !waits      ? "the consumers refuse new pull requests"
                     : has_pulls ? "WARN: a pull request may still be waiting; restart its client "
                                   "if that stops receiving messages"
                                 : "no pull request is waiting");
}

const struct step_ops step_ops_end_pulls = {.execute = execute_end_pulls};
