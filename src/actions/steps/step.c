/*
 * step.c - look up the operations of a step kind, and the helpers that most kinds use.
 *
 * See:   step.h; core/plan/plan_step.h defines each kind's goal
 */
#include "step.h"

#include <stdlib.h>
#include <string.h>

#include "actions/streams/stored_message.h"
#include "farshore/actions/run.h"
#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/stream_ref.h"

#define REPLY_DUE_NS (500 * NS_PER_MS) /* of busy servers, which polls would make busier */
#define HANDOFF_NS NS_PER_S /* as long as a read serves the proof before an update (api_drop.c) */

#define STEP_KIND(constant, id, name) &step_ops_##id,
static const struct step_ops *const all_ops[PLAN_KINDS] = {STEP_KIND_LIST};

const struct step_ops *step_ops_of(enum plan_kind kind)
{
    FS_ASSERT(kind < PLAN_KINDS);
    return all_ops[kind];
}

enum fs_status step_begin(struct step_ctx *ctx, struct err *err)
{
    size_t bytes = step_ops_of(ctx->step->kind)->state_bytes;
    if (bytes == 0 || ctx->state != NULL) {
        return ST_OK;
    }
    ctx->state = calloc(1, bytes);
    return ctx->state != NULL ? ST_OK : err_no_memory(err);
}

void step_end(struct step_ctx *ctx)
{
    const struct step_ops *ops = step_ops_of(ctx->step->kind);
    if (ctx->state != NULL && ops->cleanup != NULL) {
        ops->cleanup(ctx);
    }
    free(ctx->state);
    ctx->state = NULL;
    api_reply_end(&ctx->info);
}

size_t step_index(const struct step_ctx *ctx)
{
    return (size_t)(ctx->step - ctx->options->steps);
}

bool step_is_seen(void *context)
{
    struct step_ctx *ctx = context;
    return step_ops_of(ctx->step->kind)->check(ctx) == STEP_CHECK_YES;
}

static enum fs_status send_body(struct step_ctx *ctx, const char *body, struct api_reply *reply,
                                struct err *err)
{
    const struct plan_step *step = ctx->step;
    bool may_be_dead =
        step_kind_has(step->kind, STEP_UPDATES_DEAD | STEP_UNFENCES | STEP_DELETES_ORIGIN);
    bool is_living = step_kind_has(step->kind, STEP_UNFENCES) || step_has_planned(ctx, PLAN_AWAY) ||
                     step_has_planned(ctx, PLAN_INTERIM);
    const struct api_request request = {.region = step->region,
                                        .is_system = step->account == NULL,
                                        .expects_silence = may_be_dead && !is_living,
                                        .is_seen = may_be_dead ? step_is_seen : NULL,
                                        .reply_due_ns = REPLY_DUE_NS,
                                        .context = ctx,
                                        .subject = step->subject,
                                        .body = body,
                                        .is_unanswered = step_kind_has(step->kind, STEP_ANNOUNCES)};
    return api_change(ctx->api, &ctx->right, &request, reply, err);
}

/* Servers refuse every update of some valid configs. Returns the edit that fixes this refusal; its
 * name is NULL if there is none. */
static struct edit find_repair(const struct step_ctx *ctx, const struct api_reply *reply)
{
    if (reply->code == JS_ERR_MIRROR_MSG_SIZE) { /* its origin enforces its own, higher limit */
        return (struct edit){"max_msg_size", "-1"};
    }
    if (reply->code == JS_ERR_INVALID_CONFIG) {
        const struct stream_config config = stream_config_of(step_body(ctx));
        if (config.subject_delete_marker_ttl_ns > 0 && config.deny_purge) {
            return (struct edit){"subject_delete_marker_ttl", NULL}; /* sealing set deny_purge */
        }
    }
    return (struct edit){NULL, NULL};
}

enum fs_status step_send(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct wait wait = wait_begin(WAIT_RECONFIGURING);
    enum fs_status status = ST_OK;
    do {
        status = send_body(ctx, ctx->body, reply, err);
    } while (status == ST_OK && reply->code == JS_ERR_RECONFIGURING && wait_retry(&wait));
    const struct edit repair = find_repair(ctx, reply);
    TRY(status);
    if (repair.name != NULL) {
        TEXT_BUF(body);
        TRY(edit_object(ctx->body, strlen(ctx->body), &repair, 1, &body, err));
        TRY(send_body(ctx, body.text, reply, err));
    }
    return ST_OK;
}

enum fs_status step_send_body(struct step_ctx *ctx, const char *body, struct api_reply *reply,
                              struct err *err)
{
    const char *planned = ctx->body;
    ctx->body = body;
    enum fs_status status = step_send(ctx, reply, err);
    ctx->body = planned;
    return status;
}

enum fs_status step_change(struct step_ctx *ctx, const char *subject, const char *body,
                           struct api_reply *reply, struct err *err)
{
    const struct api_request request = {
        .region = ctx->step->region, .subject = subject, .body = body};
    return api_change(ctx->api, &ctx->right, &request, reply, err);
}

enum fs_status step_keep_built(struct step_ctx *ctx, const char *name, struct strbuf *json,
                               struct err *err)
{
    enum fs_status status =
        json->has_failed ? err_no_memory(err) : step_keep(ctx, name, json->text, err);
    strbuf_destroy(json);
    return status;
}

static enum step_check send_query(struct step_ctx *ctx, const char *region, const char *subject,
                                  const char *body, bool is_shared, struct api_reply *reply)
{
    struct err err = {0};
    const struct api_request request = {.region = region,
                                        .is_system = ctx->step->account == NULL,
                                        .subject = subject,
                                        .body = body,
                                        .is_shared = is_shared,
                                        .wait_ns = ctx->query_wait_ns != 0 ? ctx->query_wait_ns
                                                                           : 2 * NS_PER_S};
    if (api_read(ctx->api, &request, reply, &err) != ST_OK) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
    }
    if (reply->outcome == OUTCOME_OK) {
        return STEP_CHECK_YES;
    }
    step_note(ctx, "%s", reply->text);
    /* A missing leader or route is not an answer about the stream. */
    bool is_answer = reply->outcome == OUTCOME_REFUSED && !reply->is_unsent && reply->status < 500;
    return is_answer ? STEP_CHECK_NO : STEP_CHECK_NO_RESPONSE;
}

enum step_check step_query(struct step_ctx *ctx, const char *subject, const char *body,
                           struct api_reply *reply)
{
    return send_query(ctx, ctx->step->region, subject, body, false, reply);
}

enum step_check step_query_in(struct step_ctx *ctx, const char *region, const char *subject,
                              struct api_reply *reply)
{
    return send_query(ctx, region, subject, NULL, false, reply);
}

/* domain: the JSON string that the reply must have, or NULL. A region's URL may lead to the other
 * region, where a stream of the same name would be mistaken for this one. */
static enum step_check query_info(struct step_ctx *ctx, const char *region, const char *domain,
                                  const char *stream, struct api_reply *reply)
{
    char wanted[STREAM_NAME_BYTES] = "";
    TRY_CHECK(step_query_in(ctx, region, JS_SUBJECT(JS_STREAM_INFO, stream), reply));
    if (domain != NULL && !(json_get_text(json_span_text(domain), "", wanted, sizeof(wanted)) &&
                            json_is_text(json_span_buf(&reply->body), "domain", wanted))) {
        strbuf_reset(&reply->body); /* no caller may take it for this stream's */
        return step_report(ctx, STEP_CHECK_NO_RESPONSE,
                           "the connection to %.100s does not lead to the JetStream domain %.100s: "
                           "check that region's URLs",
                           region, wanted);
    }
    return STEP_CHECK_YES;
}

enum step_check step_query_stream(struct step_ctx *ctx, const char *stream, struct api_reply *reply)
{
    return query_info(ctx, ctx->step->region, plan_step_value(ctx->step, PLAN_DOMAIN), stream,
                      reply);
}

enum step_check step_query_info(struct step_ctx *ctx, const char *stream, struct api_reply *reply,
                                struct stream_info *out)
{
    enum step_check checked = step_query_stream(ctx, stream, reply);
    *out = step_info_of(reply);
    return checked;
}

enum step_check step_query_consumer(struct step_ctx *ctx, const char *stream, const char *consumer,
                                    struct api_reply *reply)
{
    return step_query(ctx, JS_SUBJECT(JS_CONSUMER_INFO, stream, consumer), NULL, reply);
}

enum step_check step_check_stream(struct step_ctx *ctx)
{
    ctx->info_checked = step_query_stream(ctx, ctx->step->stream, &ctx->info);
    return ctx->info_checked;
}

enum step_check step_take_stream(struct step_ctx *ctx, struct api_reply *reply)
{
    bool is_read = ctx->info.body.length > 0 || ctx->info.code == JS_ERR_NO_STREAM;
    if (!is_read || ctx->info_checked == STEP_CHECK_NO_RESPONSE) {
        return step_query_stream(ctx, ctx->step->stream, reply);
    }
    api_reply_end(reply);
    *reply = ctx->info;
    ctx->info = (struct api_reply){0};
    return ctx->info_checked;
}

void step_pass_info(struct step_ctx *ctx, struct api_reply *info, int64_t received_ns)
{
    if (ctx->handoff == NULL) {
        api_reply_end(info);
        return;
    }
    api_reply_end(&ctx->handoff->info);
    *ctx->handoff =
        (struct step_handoff){*info, ctx->step, ctx->step + 1, received_ns, ctx->handoff->ids};
    *info = (struct api_reply){0};
}

void step_forward_info(struct step_ctx *ctx)
{
    if (ctx->handoff != NULL && ctx->handoff->taker == ctx->step) {
        ctx->handoff->taker++;
    }
}

int64_t step_take_handoff(struct step_ctx *ctx)
{
    struct step_handoff *handoff = ctx->handoff;
    if (handoff == NULL || handoff->taker != ctx->step ||
        !text_equal(handoff->step->stream, ctx->step->stream) ||
        !text_equal(handoff->step->region, ctx->step->region) ||
        clock_mono_ns() - handoff->received_ns > HANDOFF_NS) {
        return 0;
    }
    int64_t received_ns = handoff->received_ns;
    api_reply_end(&ctx->info);
    ctx->info = handoff->info;
    ctx->info_checked = step_check_of(ctx->info.outcome != OUTCOME_REFUSED);
    *handoff = (struct step_handoff){.ids = handoff->ids};
    return received_ns;
}

struct one_check {
    struct step_ctx ctx;
    enum step_check checked;
    bool was_denied;
};

struct checks {
    enum step_check (*check)(struct step_ctx *ctx, size_t index, void *context);
    void *context;
    struct one_check *rows;
};

static void run_check(void *context, size_t index)
{
    const struct checks *checks = context;
    struct one_check *row = &checks->rows[index];
    char why[ERR_TEXT_BYTES];
    row->checked = checks->check(&row->ctx, index, checks->context);
    row->was_denied = row->checked != STEP_CHECK_YES && api_was_denied(row->ctx.api, why);
}

enum step_check step_check_together(struct step_ctx *ctx, size_t count,
                                    enum step_check (*check)(struct step_ctx *ctx, size_t index,
                                                             void *context),
                                    void *context)
{
    struct checks checks = {check, context, calloc(count + 1, sizeof(*checks.rows))};
    enum step_check checked = STEP_CHECK_YES;
    if (checks.rows == NULL) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "out of memory");
    }
    for (size_t i = 0; i < count; i++) {
        checks.rows[i].ctx = *ctx;
    }
    api_together(ctx->api, count, run_check, &checks);
    for (size_t i = 0; i < count && checked == STEP_CHECK_YES; i++) {
        if (checks.rows[i].was_denied) { /* api_was_denied() knows only its own thread's requests */
            run_check(&checks, i);
        }
        checked = checks.rows[i].checked;
        if (checked != STEP_CHECK_YES) {
            step_note(ctx, "%s", checks.rows[i].ctx.text);
        }
    }
    free(checks.rows);
    return checked;
}

const char *step_expect_region(const struct plan_step *step)
{
    return step->expect_region != NULL ? step->expect_region : step->region;
}

enum step_check step_query_expected(struct step_ctx *ctx, struct api_reply *reply)
{
    const struct plan_step *step = ctx->step;
    return query_info(ctx, step_expect_region(step), plan_step_value(step, PLAN_EXPECT_DOMAIN),
                      step->expect, reply);
}

/* Ends the reply. */
static enum step_check read_state(struct step_ctx *ctx, enum step_check checked,
                                  struct api_reply *reply, struct stream_state *out)
{
    if (checked == STEP_CHECK_YES &&
        !stream_state_read(json_get(json_span_buf(&reply->body), "state"), out)) {
        checked = step_report(ctx, STEP_CHECK_NO_RESPONSE, "STREAM.INFO returned no state");
    }
    api_reply_end(reply);
    return checked;
}

enum step_check step_query_state(struct step_ctx *ctx, const char *stream, struct stream_state *out)
{
    struct api_reply reply = {0};
    return read_state(ctx, step_query_stream(ctx, stream, &reply), &reply, out);
}

enum step_check step_query_expected_state(struct step_ctx *ctx, struct stream_state *out)
{
    struct api_reply reply = {0};
    return read_state(ctx, step_query_expected(ctx, &reply), &reply, out);
}

enum step_check step_query_listed(struct step_ctx *ctx, const char *subject)
{
    bool is_filtered = subject != NULL && subject[0] != '\0';
    enum step_check checked = STEP_CHECK_NO;
    for (uint64_t offset = 0, total = 1; checked == STEP_CHECK_NO && offset < total;) {
        API_REPLY(reply);
        TEXT_BUF(body);
        JSON_PUT(&body, JSON_IF(is_filtered, JSON_TEXT("subject", subject)),
                 JSON_UINT("offset", offset));
        bool is_answered =
            !body.has_failed && send_query(ctx, ctx->step->region, JS_STREAM_NAMES, body.text, true,
                                           &reply) == STEP_CHECK_YES;
        struct json_span page = json_span_buf(&reply.body);
        uint64_t limit = json_u64(page, "limit");
        checked = is_answered && limit > 0
                      ? step_check_of(json_lists_text(page, "streams", ctx->step->stream))
                      : STEP_CHECK_NO_RESPONSE;
        total = json_u64(page, "total");
        offset += limit;
    }
    return checked;
}

struct replica_search {
    const char *stream;
    struct json_span detail;
};

static bool wants_account(void *, const struct jsz_account *)
{
    return true;
}

static void take_stream(void *context, const struct jsz_account *, struct json_reader *in)
{
    struct replica_search *search = context;
    struct json_span detail = json_read_span(in);
    if (json_is_text(detail, "name", search->stream)) {
        search->detail = detail;
    }
}

bool step_find_replica(struct json_span reply, const char *stream, struct json_span *detail)
{
    struct replica_search search = {.stream = stream};
    const struct jsz_visitor visitor = {
        .context = &search, .on_account = wants_account, .on_stream = take_stream};
    struct jsz_summary summary;
    bool is_read = jsz_decode(json_get(reply, "data"), &visitor, &summary);
    *detail = search.detail;
    return is_read;
}

enum fs_status step_await_record(struct step_ctx *ctx, struct err *err)
{
    return ctx->await_record != NULL ? ctx->await_record(ctx->executor, err) : ST_OK;
}

static enum step_check has_copied(struct step_ctx *ctx, const char *region, const char *source,
                                  uint64_t copied, uint64_t goal)
{
    struct stored_message next;
    API_REPLY(reply);
    struct err err = {0};
    if (copied >= goal) {
        return STEP_CHECK_YES;
    }
    enum fs_status status =
        stored_message_query(ctx->api, region, source, copied + 1, &reply, &next, &err);
    if (status != ST_OK && status != ST_END) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
    }
    return step_check_of(status == ST_END || next.seq > goal);
}

enum step_check step_has_copied(struct step_ctx *ctx, const char *source, uint64_t copied,
                                uint64_t goal)
{
    return has_copied(ctx, ctx->step->region, source, copied, goal);
}

enum step_check step_has_copied_expected(struct step_ctx *ctx, uint64_t copied, uint64_t goal)
{
    return has_copied(ctx, step_expect_region(ctx->step), ctx->step->expect, copied, goal);
}
