/*
 * step_move_consumers.c - MOVE_CONSUMERS: move a live stream's consumers to its successor in another domain.
 *
 * Why:   clients reach only the domain that they are connected to, and stay there until DNS has changed.
 *        A running old consumer would deliver what the new one delivers too. Deleting it would end
 *        its clients' subscriptions for good.
 * How:   pause the old consumers, wait briefly for their acks, and create the new ones at those floors.
 *        Each of these is done for all consumers side by side.
 *        A work queue's mirror still has the finished jobs, so they are purged first.
 * Rules: the step can be repeated: a consumer that exists on the successor is left unchanged.
 * See:   step_adopt.c; docs/variants/domains.md "Switchover and failback"
 */
#include <inttypes.h>
#include <pthread.h>

#include "actions/steps/step_each.h"
#include "actions/streams/stored_message.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/small_json.h"

#define PAUSE_REPLY_NS (2 * NS_PER_S) /* short, because writes fail meanwhile */

/* What the work on all consumers shares. */
struct totals {
    _Atomic uint64_t moved, unpaused, unacked, changed;
    pthread_mutex_t mutex;
    struct json_out prepared; /* guarded by the mutex */
};

/* The work on each consumer has a copy, with its own ctx, reply and err. */
struct moving {
    struct step_ctx *ctx;
    struct api_reply *reply;
    struct err *err;
    struct wait acks;  /* one deadline for all consumers */
    uint64_t last_seq; /* the successor uses the later sequences for other messages */
    bool is_queue;
    struct totals *totals;
    enum fs_status (*work)(struct moving *moving, struct json_span row);
};

static void name_subject(const char *prefix, const char *stream, struct json_span row,
                         char out[JS_SUBJECT_BYTES])
{
    char name[STREAM_NAME_BYTES] = "";
    (void)json_get_text(row, "name", name, sizeof(name));
    (void)js_subject_join(out, prefix, TEXT_PARTS(stream, name));
}

/* The old consumer's CONSUMER.INFO, in moving->reply. ST_END if it was deleted. */
static enum fs_status query_old(const struct moving *moving, struct json_span row)
{
    struct step_ctx *ctx = moving->ctx;
    char subject[JS_SUBJECT_BYTES];
    name_subject(JS_CONSUMER_INFO, ctx->step->expect, row, subject);
    if (step_query_in(ctx, ctx->step->expect_region, subject, moving->reply) == STEP_CHECK_YES) {
        return ST_OK;
    }
    return moving->reply->code == JS_ERR_NO_CONSUMER || moving->reply->code == JS_ERR_NO_STREAM
               ? ST_END
               : err_set(moving->err, ST_TIMEOUT, "%.200s: %.250s", subject, ctx->text);
}

/* A server before 2.11 cannot pause, which costs only duplicate deliveries. */
static enum fs_status pause_old(struct moving *moving, struct json_span row)
{
    struct step_ctx *ctx = moving->ctx;
    char subject[JS_SUBJECT_BYTES];
    enum fs_status status = query_old(moving, row);
    if (status != ST_OK || json_is_true(json_span_buf(&moving->reply->body), "paused")) {
        return status == ST_END ? ST_OK : status;
    }
    name_subject(JS_CONSUMER_PAUSE, ctx->step->expect, row, subject);
    const struct api_request request = {.region = ctx->step->expect_region,
                                        .subject = subject,
                                        .body =
                                            JSON_BODY(JSON_TEXT("pause_until", PLAN_HANDED_OVER)),
                                        .wait_ns = PAUSE_REPLY_NS};
    status = api_change(ctx->api, &ctx->right, &request, moving->reply, moving->err);
    moving->totals->unpaused += moving->reply->outcome != OUTCOME_OK ? 1 : 0;
    return status;
}

static enum fs_status read_floor(struct moving *moving, struct json_span row, uint64_t *out)
{
    enum fs_status status = query_old(moving, row);
    while (status == ST_OK &&
           json_u64(json_span_buf(&moving->reply->body), "num_ack_pending") > 0 &&
           wait_retry(&moving->acks)) {
        status = query_old(moving, row);
    }
    struct json_span info = json_span_buf(&moving->reply->body);
    if (status == ST_OK && !step_read_done(info, out)) {
        return err_set(moving->err, ST_TIMEOUT, "a consumer of %.255s reported no ack floor",
                       moving->ctx->step->expect);
    }
    moving->totals->unacked += status == ST_OK ? json_u64(info, "num_ack_pending") : 0;
    *out = *out < moving->last_seq ? *out : moving->last_seq;
    return status;
}

/* ---- work queues ---- */

/* A job that has exceeded max_deliver is below the ack floor, and still in the queue. */
static enum fs_status spare_undone(const struct moving *moving, struct json_span filter,
                                   uint64_t *floor)
{
    const struct step_ctx *ctx = moving->ctx;
    struct stored_message first = {0};
    enum fs_status status =
        stored_message_match(ctx->api, ctx->step->expect_region, ctx->step->expect, 1, filter,
                             moving->reply, &first, moving->err);
    *floor = status == ST_OK && first.seq > 0 && first.seq <= *floor ? first.seq - 1 : *floor;
    return status == ST_END ? ST_OK : status;
}

static enum fs_status purge_filter(const struct moving *moving, struct json_span config,
                                   struct json_span filter, uint64_t floor)
{
    struct step_ctx *ctx = moving->ctx;
    if (json_u64(config, "max_deliver") > 0) {
        TRY(spare_undone(moving, filter, &floor));
    }
    if (floor == 0) { /* the servers take "seq":1 for no limit */
        return ST_OK;
    }
    TEXT_BUF(body);
    JSON_PUT(&body, JSON_IF(filter.length > 0, JSON_SPAN("filter", filter)),
             JSON_UINT("seq", floor + 1));
    TRY(strbuf_check(&body, moving->err));
    /* The old consumer is paused, and had finished every job up to the floor. A run that dies here
     * leaves it paused, and the resume purges up to the same floor or a later one. */
    TRY(step_change(ctx, JS_SUBJECT(JS_STREAM_PURGE, ctx->step->stream), body.text, moving->reply,
                    moving->err));
    if (moving->reply->outcome != OUTCOME_OK) {
        return err_set(moving->err,
                       moving->reply->outcome == OUTCOME_UNKNOWN ? ST_TIMEOUT : ST_REFUSED,
                       "cannot purge the finished jobs of %.100s: %.300s", ctx->step->stream,
                       moving->reply->text);
    }
    return ST_OK;
}

static enum fs_status purge_finished(const struct moving *moving, struct json_span config,
                                     uint64_t floor)
{
    if (!json_has(config, "filter_subjects")) {
        return purge_filter(moving, config, json_get(config, "filter_subject"), floor);
    }
    for (struct json_list filters = json_list(config, "filter_subjects");
         json_list_string(&filters);) {
        TRY(purge_filter(moving, config, filters.item, floor));
    }
    return ST_OK;
}

/* ---- the step ---- */

/* Append the consumer as step_adopt_all() takes it, unless its owner has deleted it. */
static enum fs_status prepare(struct moving *moving, struct json_span row)
{
    struct json_out *out = &moving->totals->prepared;
    struct json_span config = json_get(row, "config");
    uint64_t floor = 0;
    enum fs_status status = read_floor(moving, row, &floor);
    if (status == ST_OK && moving->is_queue) {
        /* The new consumer starts at the first job, so the purge must precede it. The floor is
         * capped at the last sequence from the origin, which spares the successor's own jobs. The
         * old consumer is not deleted here, so a resume reads its floor and purges again. */
        status = purge_finished(moving, config, floor);
        floor = 0;
    }
    if (status == ST_OK) {
        pthread_mutex_lock(&moving->totals->mutex);
        JSON_ADD(out, JSON_NESTED(NULL, JSON_SPAN("name", json_get(row, "name")),
                                  JSON_SPAN("config", config), JSON_UINT("ack_seq", floor)));
        pthread_mutex_unlock(&moving->totals->mutex);
        moving->totals->moved++;
    }
    return status == ST_END ? ST_OK : status;
}

/* The successor must be in its domain, and the old stream in the other one. */
static enum fs_status read_streams(struct moving *moving)
{
    struct step_ctx *ctx = moving->ctx;
    const struct plan_step *step = ctx->step;
    enum step_check old = step_query_expected(ctx, moving->reply);
    bool is_deleted = old == STEP_CHECK_NO && moving->reply->code == JS_ERR_NO_STREAM;
    bool is_replaced = old == STEP_CHECK_YES && step_info_of(moving->reply).config.is_mirror;
    if (is_deleted || is_replaced) {
        return ST_END;
    }
    if (old != STEP_CHECK_YES ||
        step_query_stream(ctx, step->stream, moving->reply) != STEP_CHECK_YES) {
        return err_set(moving->err, ST_TIMEOUT, "%.100s: %.300s", step->stream, ctx->text);
    }
    const struct stream_info info = step_info_of(moving->reply);
    moving->is_queue = info.config.is_queue;
    moving->last_seq = info.state.last_seq;
    return info.config.is_half_restored /* no client has written to it yet */
               ? ST_OK
               : step_find_boundary(ctx, true, &moving->last_seq, moving->err);
}

static enum fs_status count_changed(struct moving *moving, struct json_span row)
{
    char subject[JS_SUBJECT_BYTES], policy[32] = "all";
    name_subject(JS_CONSUMER_INFO, moving->ctx->step->stream, row, subject);
    (void)json_get_text(row, "config.deliver_policy", policy, sizeof(policy));
    bool is_read = step_query(moving->ctx, subject, NULL, moving->reply) == STEP_CHECK_YES;
    struct json_span config = json_get(json_span_buf(&moving->reply->body), "config");
    bool is_kept = json_is_text(config, "deliver_policy", policy) &&
                   json_u64(config, "opt_start_seq") == json_u64(row, "config.opt_start_seq");
    moving->totals->changed += is_read && !is_kept ? 1 : 0;
    return ST_OK;
}

static void describe(const struct totals *totals, struct strbuf *out)
{
    strbuf_printf(out, "%" PRIu64 " consumer%s where the old one%s stopped", totals->moved,
                  totals->moved == 1 ? " resumes" : "s resume", totals->moved == 1 ? "" : "s");
    if (totals->unacked > 0) {
        strbuf_printf(out, "; %" PRIu64 " %s not acknowledged, so delivery repeats from there",
                      totals->unacked, totals->unacked == 1 ? "message was" : "messages were");
    }
    if (totals->unpaused > 0) {
        strbuf_printf(out, "; %" PRIu64 " could not be paused, so both sides may deliver a message",
                      totals->unpaused);
    }
    if (totals->changed > 0) {
        strbuf_printf(out,
                      "; THE DELIVER POLICY OF %" PRIu64 " IS NOW by_start_sequence, so servers "
                      "refuse an application's own create or update",
                      totals->changed);
    }
}

static enum fs_status work_on_row(struct step_ctx *ctx, struct json_span row, void *context,
                                  struct err *err)
{
    API_REPLY(reply);
    struct moving own = *(const struct moving *)context;
    own.ctx = ctx;
    own.reply = &reply;
    own.err = err;
    return own.work(&own, row);
}

static enum fs_status for_each(struct moving *moving, struct json_span rows,
                               enum fs_status (*work)(struct moving *, struct json_span))
{
    moving->work = work;
    return step_each_row(moving->ctx,
                         &(struct step_rows){.rows = rows, .work = work_on_row, .context = moving},
                         moving->err);
}

static enum fs_status move_all(struct moving *moving, struct json_span planned)
{
    struct step_ctx *ctx = moving->ctx;
    struct json_out *prepared = &moving->totals->prepared;
    TRY(for_each(moving, planned, pause_old));
    moving->acks = wait_begin(WAIT_MOVED_ACKS);
    TEXT_BUF(consumers);
    *prepared = json_out(&consumers);
    json_open(prepared, NULL, '[');
    TRY(for_each(moving, planned, prepare));
    json_close(prepared, ']');
    TRY(strbuf_check(&consumers, moving->err));
    TRY(step_adopt_all(ctx, ctx->step->stream, json_span_buf(&consumers), moving->err));
    return for_each(moving, json_span_buf(&consumers), count_changed);
}

static enum fs_status execute_move_consumers(struct step_ctx *ctx, struct api_reply *reply,
                                             struct err *err)
{
    struct totals totals = {.mutex = PTHREAD_MUTEX_INITIALIZER};
    struct moving moving = {.ctx = ctx, .reply = reply, .err = err, .totals = &totals};
    enum fs_status status = read_streams(&moving);
    if (status == ST_OK) {
        status = move_all(&moving, json_get(step_body(ctx), "consumers"));
    }
    if (status != ST_OK && status != ST_END) {
        return status;
    }
    TEXT_BUF(text);
    describe(&totals, &text);
    text_copy(reply->text, sizeof(reply->text),
              status == ST_END ? "the old stream is already deleted" : text.text);
    reply->outcome = OUTCOME_OK;
    reply->code = 0;
    return ST_OK;
}

const struct step_ops step_ops_move_consumers = {
    .execute = execute_move_consumers, .render = step_fill_later, .drops = DROP_NAMED};
