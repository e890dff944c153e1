/*
 * step_newest.c - NEWEST: move an idle stream's newest message to the end of its gap.
 *
 * Why:   while the last sequence has no message, a `last` consumer gets nothing, and a replay up to that
 *        sequence never ends.
 * How:   the message is published again, on the condition that the stream still ends in its gap. Then the
 *        original is deleted. Durable consumers are paused meanwhile, and those that had the original
 *        are reset past the copy.
 * Rules: no copy is made unless all of that can be done, and no subscriber would get it. A refusal is
 *        reported and does not stop the run. The copy names its original, so any attempt can finish.
 * Facts: a private subject and a transform would hide the copy from subscribers, but a replica that reads
 *        the Raft log later would store it under the private subject.
 * See:   core/plan/sourcing/plan_carry.c; tests/integration/keep_names/carried.py
 */
#include "step_newest.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "actions/client/api_impl.h"
#include "actions/client/bulk.h"
#include "actions/reconcile/conditions.h"
#include "actions/reconcile/copy_message.h"
#include "actions/reconcile/subject_route.h"
#include "actions/steps/consumers/marker_pause.h"
#include "actions/steps/mirrors/room.h"
#include "actions/steps/moves/drain_mark.h"
#include "actions/streams/stored_message.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/carry.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/formats/write_probe_header.h"
#include "farshore/core/util/small_json.h"

#define UNSUBSCRIBED "unsubscribed_seq" /* ALIGN's value */
#define ANSWER_NS (15 * NS_PER_S)
#define RECORD_BYTES 64 /* at most, beside a message's subject, headers and payload */

struct moving {
    struct step_ctx *ctx;
    struct api_reply *reply;
    struct err *err;
    struct api_reply report;
    struct stream_info info; /* of the report */
    struct strbuf storage, subject, headers;
    struct stream_message message; /* the original, or the copy of an earlier attempt */
    uint64_t old_seq, new_seq;     /* both 0 until the copy is stored */
    bool has_room;                 /* this attempt has raised the limits */
};

/* ---- the message ---- */

/* The newest message is the last one that was written up to `end`, or else the last replicated one. */
static enum fs_status find_newest(struct step_ctx *ctx, const char *stream, uint64_t end,
                                  struct strbuf *storage, struct stream_message *out,
                                  struct err *err)
{
    const char *region = ctx->step->region;
    uint64_t replicated = step_planned_u64(ctx, CARRY_REPLICATED);
    API_REPLY(reply);
    struct stored_message next = {0};
    enum fs_status status =
        stored_message_query(ctx->api, region, stream, replicated + 1, &reply, &next, err);
    bool is_written = status == ST_OK;
    if (is_written || status == ST_END) {
        status = stored_message_fetch(ctx->api, region, stream, is_written ? end : replicated,
                                      storage, out, err);
    }
    bool is_busy = status == ST_OK && is_written &&
                   (out->seq > end || clock_wall_ns() - out->at_ns < NEWEST_QUIET_NS);
    return is_busy ? ST_END : status;
}

/* A trace is delivered to no subscriber, but the servers report "no responders" only if there is none. */
void newest_check_subscribers(struct step_ctx *ctx, uint64_t last_seq)
{
    static const struct nats_header headers[] = WRITE_PROBE_TRACE_HEADERS;
    char seq[NUMBER_TEXT_BYTES];
    API_REPLY(reply);
    struct stream_message newest;
    TEXT_BUF(storage);
    if (find_newest(ctx, ctx->step->expect, last_seq, &storage, &newest, NULL) == ST_OK &&
        !js_subject_is_of_servers(newest.subject)) {
        const struct api_request probe = {.region = ctx->step->region,
                                          .subject = newest.subject,
                                          .headers = headers,
                                          .header_count = ARRAY_COUNT(headers),
                                          .is_traced = true,
                                          .wait_ns = NS_PER_S};
        number_print_u64(seq, newest.seq);
        if (api_send(ctx->api, &probe, &reply, NULL) == ST_OK &&
            reply.status == NATS_STATUS_NO_RESPONDERS) {
            (void)step_keep(ctx, UNSUBSCRIBED, seq, NULL);
        }
    }
}

/* The copy has no id, which would get a new duplicate window, and only the rest of its TTL. */
static void put_headers(struct moving *moving)
{
    char text[2 * NUMBER_TEXT_BYTES];
    const struct stream_message *message = &moving->message;
    const char *name = NULL, *value = NULL;
    int64_t expires_ns = moving->info.config.allow_msg_ttl ? copy_expires_ns(message, 0) : 0;
    for (size_t at = 0; stream_message_next(message, &at, &name, &value);) {
        if (!copy_leaves_out(name) && strcasecmp(name, COPY_ID) != 0 &&
            (expires_ns == 0 || strcasecmp(name, COPY_TTL) != 0)) {
            copy_put_header(&moving->headers, name, value);
        }
    }
    if (expires_ns != 0) {
        int64_t left_s = (expires_ns - clock_wall_ns()) / NS_PER_S;
        number_print_i64(text, left_s > 0 ? left_s + 1 : 1);
        copy_put_header(&moving->headers, COPY_TTL, text);
    }
    uint64_t last_seq = moving->info.state.last_seq;
    (void)snprintf(text, sizeof(text), "%" PRIu64 " %" PRIu64, message->seq, last_seq + 1);
    copy_put_header(&moving->headers, CARRY_MOVED, text);
    number_print_u64(text, last_seq);
    copy_put_header(&moving->headers, CONDITION_OF_STREAM, text);
}

/* ---- requests ---- */

static enum fs_status change(struct moving *moving, const char *subject, const char *body)
{
    struct api_reply *reply = moving->reply;
    TRY(step_change(moving->ctx, subject, body, reply, moving->err));
    return reply->outcome == OUTCOME_OK
               ? ST_OK
               : err_set(moving->err, marker_failure_of(reply), "%s", reply->text);
}

/* A sequence without a message is no failure, so that also proves the permission. */
static enum fs_status delete_message(struct moving *moving, uint64_t seq)
{
    enum fs_status status = change(moving, JS_SUBJECT(JS_MSG_DELETE, moving->ctx->step->stream),
                                   JSON_BODY(JSON_UINT("seq", seq), JSON_BOOL("no_erase", true)));
    if (status == ST_REFUSED && !moving->reply->is_unsent && !moving->reply->is_denied &&
        strstr(moving->reply->text, "not permitted") == NULL) {
        err_reset(moving->err);
        return ST_OK;
    }
    return status;
}

static enum fs_status read_stream(struct moving *moving, const char *body)
{
    struct step_ctx *ctx = moving->ctx;
    enum step_check checked =
        step_query(ctx, JS_SUBJECT(JS_STREAM_INFO, ctx->step->stream), body, &moving->report);
    moving->info = step_info_of(&moving->report);
    return checked == STEP_CHECK_YES ? ST_OK : err_set(moving->err, ST_TIMEOUT, "%s", ctx->text);
}

/* Give the stream its own limits, plus this room. */
static enum fs_status send_limits(struct moving *moving, struct overrides_room room)
{
    TEXT_BUF(body);
    bool is_raised = room_read_config(&moving->info, &body), raises = room.msgs > 0;
    overrides_add_room(room, &body);
    TRY(strbuf_check(&body, moving->err));
    if (raises || is_raised) {
        if (!raises) {
            (void)room_await_replicas(moving->ctx, NULL);
        }
        TRY(change(moving, JS_SUBJECT(JS_STREAM_UPDATE, moving->ctx->step->stream), body.text));
    }
    return raises ? room_await_replicas(moving->ctx, moving->err) : ST_OK;
}

/* The stream holds the original and the copy for a moment, unless it keeps one message for each subject. */
static enum fs_status make_room(struct moving *moving, uint64_t bytes)
{
    const char *subject = moving->message.subject;
    uint64_t each = moving->info.config.max_msgs_per_subject;
    enum fs_status status =
        each > 1 ? read_stream(moving, JSON_BODY(JSON_TEXT("subjects_filter", subject))) : ST_OK;
    const struct stream_config *config = &moving->info.config;
    const struct stream_state *held = &moving->info.state;
    uint64_t revisions =
        json_u64(json_member(json_get(moving->info.raw_state, "subjects"), subject), "");
    bool lacks_bytes = config->max_bytes > 0 && held->bytes + bytes > config->max_bytes;
    moving->has_room = each != 1 && (lacks_bytes || (each > 1 && revisions >= each) ||
                                     (config->max_msgs > 0 && held->messages >= config->max_msgs));
    TRY(status);
    return moving->has_room
               ? send_limits(moving, (struct overrides_room){1, 1, lacks_bytes ? bytes : 0})
               : ST_OK;
}

static enum fs_status publish_and_await(struct moving *moving, struct step_ctx *ctx,
                                        const struct nats_outgoing *copy, struct bulk **writer,
                                        struct nats_event **part)
{
    TRY(api_check_right(&ctx->right, moving->err));
    TRY(bulk_open_writer(ctx->api, ctx->step->region, 1, writer, moving->err));
    TRY(bulk_publish(*writer, copy, 0, moving->err));
    return bulk_take(*writer, ANSWER_NS, part, moving->err);
}

static enum fs_status publish_copy(struct moving *moving)
{
    struct step_ctx *ctx = moving->ctx;
    const struct nats_outgoing copy = {.subject = moving->subject.text,
                                       .body =
                                           moving->message.length > 0 ? moving->message.body : "",
                                       .body_bytes = moving->message.length,
                                       .packed = moving->headers.text,
                                       .packed_bytes = moving->headers.length};
    AUTO(bulk_close_at) struct bulk *writer = NULL;
    AUTO_FREE struct nats_event *part = NULL;
    enum fs_status status = publish_and_await(moving, ctx, &copy, &writer, &part);
    if (status == ST_OK) {
        struct json_span ack = json_span(part->bytes, part->length);
        api_parse_reply(moving->reply, part->bytes, part->length);
        bool is_stored = json_is_text(ack, "stream", ctx->step->stream) && !json_has(ack, "error");
        moving->old_seq = is_stored ? moving->message.seq : 0;
        moving->new_seq = is_stored ? json_u64(ack, "seq") : 0;
        status = is_stored || moving->reply->code == JS_ERR_WRONG_LAST_SEQ
                     ? ST_OK
                     : err_set(moving->err, ST_REFUSED, "%s", moving->reply->text);
    }
    return status == ST_IO ? ST_TIMEOUT : status;
}

/* ---- durable consumers ---- */

/* ST_AGAIN if it awaits acks, which a reset would forget. */
static enum fs_status check_durable(struct moving *moving, struct json_span info)
{
    char name[STREAM_NAME_BYTES] = "";
    (void)json_get_text(info, "name", name, sizeof(name));
    bool is_busy = json_u64(info, "num_ack_pending") > 0;
    if (moving->new_seq > 0 && !is_busy) {
        return change(moving, JS_SUBJECT(JS_CONSUMER_RESET, moving->ctx->step->stream, name),
                      JSON_BODY(JSON_UINT("seq", moving->new_seq + 1)));
    }
    if (moving->new_seq > 0 || (!is_busy && carry_can_reset(json_get(info, "config")))) {
        return ST_OK;
    }
    return err_set(moving->err, is_busy ? ST_AGAIN : ST_REFUSED,
                   "the consumer %.200s would get it again", name);
}

/* Before the copy, check that each durable which had the original can skip it. Afterwards, make it. */
static enum fs_status pass_durables(struct moving *moving)
{
    const struct plan_step *step = moving->ctx->step;
    uint64_t old_seq = moving->new_seq > 0 ? moving->old_seq : moving->message.seq;
    TEXT_BUF(list);
    TRY(api_list_consumers(moving->ctx->api, step->region, step->stream, &list, NULL, moving->err));
    for (struct json_list rows = json_list(json_span_buf(&list), ""); json_list_object(&rows);) {
        uint64_t delivered = json_u64(rows.item, "delivered.stream_seq");
        if (consumer_outlives_client(json_get(rows.item, "config")) && delivered >= old_seq &&
            (moving->new_seq == 0 || delivered < moving->new_seq) &&
            marker_is_for(rows.item, moving->message.subject)) {
            TRY(check_durable(moving, rows.item));
        }
    }
    return ST_OK;
}

static struct marker_pause pause_of(const struct moving *moving)
{
    const struct plan_step *step = moving->ctx->step;
    return (struct marker_pause){step->region, step->stream,
                                 moving->message.subject != NULL ? moving->message.subject : "",
                                 MARKER_PAUSE_LASTING_MS, NULL};
}

static enum fs_status hold_durables(struct moving *moving)
{
    const struct marker_pause pause = pause_of(moving);
    struct wait wait = wait_begin(WAIT_NEWEST_ACKED);
    enum fs_status status = marker_pause_begin(moving->ctx, &pause, moving->err);
    if (status == ST_OK) {
        status = pass_durables(moving);
    }
    while (status == ST_AGAIN && wait_retry(&wait)) {
        err_reset(moving->err);
        status = pass_durables(moving);
    }
    return status == ST_AGAIN ? ST_REFUSED : status;
}

/* ---- the step ---- */

/* Why the message must stay where it is; NULL if it may move. growth: of the stream, in bytes. */
static const char *find_obstacle(struct moving *moving, uint64_t bytes, uint64_t growth)
{
    struct step_ctx *ctx = moving->ctx;
    const struct stream_config *config = &moving->info.config;
    uint64_t unsubscribed =
        json_u64(json_span_text(step_value_of(ctx, ctx->step->expect, UNSUBSCRIBED)), "");
    if (!stream_is_kv(ctx->step->stream) && unsubscribed != moving->message.seq) {
        return "its subject may have subscribers, which would get it again";
    }
    if (subject_route(config->raw, moving->message.subject, &moving->subject) != ROUTE_EXACT ||
        strcmp(moving->subject.text, moving->message.subject) != 0) {
        return "no client can publish to its subject";
    }
    if (bytes > bulk_payload(ctx->api, ctx->step->region) ||
        (config->max_bytes > 0 && moving->info.state.bytes + growth > config->max_bytes)) {
        return "the copy's headers would not fit";
    }
    return config->deny_delete && config->max_msgs_per_subject != 1 ? "the stream has deny_delete"
                                                                    : NULL;
}

static enum fs_status store_copy(struct moving *moving)
{
    put_headers(moving);
    uint64_t bytes = copy_wire_bytes(&moving->headers, moving->message.length);
    uint64_t had = moving->message.length + moving->message.header_bytes;
    const char *obstacle = find_obstacle(moving, bytes, bytes > had ? bytes - had + 4 : 0);
    if (moving->headers.has_failed || moving->subject.has_failed) {
        return err_no_memory(moving->err);
    }
    if (obstacle != NULL) {
        return err_set(moving->err, ST_REFUSED, "%s", obstacle);
    }
    bool must_delete = moving->info.config.max_msgs_per_subject != 1;
    if (must_delete) {
        TRY(delete_message(moving, moving->info.state.last_seq));
    }
    if (moving->info.consumer_count > 0) {
        TRY(hold_durables(moving));
    }
    TRY(make_room(moving, bytes + moving->subject.length + RECORD_BYTES));
    return publish_copy(moving);
}

/* Store the copy, or find that of an earlier attempt. ST_END if the stream needs none. */
static enum fs_status find_or_store(struct moving *moving)
{
    struct step_ctx *ctx = moving->ctx;
    API_REPLY(interim);
    uint64_t end = 0;
    enum step_check checked = step_query_expected(ctx, &interim);
    const struct stream_info fenced = step_info_of(&interim);
    end = drain_mark_read(fenced.config.raw, &end) ? end : fenced.state.last_seq;
    if (checked == STEP_CHECK_NO) {
        return ST_END;
    }
    TRY(step_require(ctx, checked, moving->err));
    enum fs_status status =
        moving->info.state.last_seq > end
            ? stored_message_fetch(ctx->api, ctx->step->region, ctx->step->stream, end + 1,
                                   &moving->storage, &moving->message, moving->err)
            : ST_END;
    if (status == ST_OK) {
        moving->old_seq = copy_moved_from(&moving->message);
        moving->new_seq = moving->old_seq > 0 ? moving->message.seq : 0;
        return moving->old_seq > 0 ? ST_OK : ST_END;
    }
    if (status == ST_END) {
        status = find_newest(ctx, ctx->step->stream, end, &moving->storage, &moving->message,
                             moving->err);
    }
    TRY(status);
    bool is_last = moving->message.seq >= moving->info.state.last_seq;
    return is_last ? ST_END : store_copy(moving);
}

/* A timeout leaves the consumers paused for the next attempt, because the copy may be stored. */
static enum fs_status move_newest(struct moving *moving)
{
    struct step_ctx *ctx = moving->ctx;
    enum fs_status status = read_stream(moving, NULL);
    if (status == ST_OK) {
        status = find_or_store(moving);
    }
    bool has_consumers = moving->info.consumer_count > 0;
    /* The original goes only once its copy is stored. A crash in between leaves both, and the
     * resume finds the copy by the original that it names. */
    if (status == ST_OK && moving->new_seq > 0 && moving->info.config.max_msgs_per_subject != 1) {
        status = delete_message(moving, moving->old_seq);
    }
    if (status == ST_OK && moving->new_seq > 0 && has_consumers) {
        status = pass_durables(moving);
    }
    if (status == ST_REFUSED) {
        step_note(ctx, "%s: %.300s",
                  moving->new_seq > 0 ? "THE NEWEST MESSAGE MAY BE DELIVERED TWICE"
                                      : "the last sequence has no message until the next write",
                  moving->err->text);
    } else if (status == ST_OK && moving->new_seq > 0) {
        step_note(ctx, "message %" PRIu64 " is now %" PRIu64, moving->old_seq, moving->new_seq);
    } else if (status == ST_OK || status == ST_END) {
        step_note(ctx, "no message had to move");
    } else {
        return status;
    }
    char result[ERR_TEXT_BYTES];
    text_copy(result, sizeof(result), ctx->text);
    err_reset(moving->err);
    const struct marker_pause pause = pause_of(moving);
    status = has_consumers ? marker_pause_end(ctx, &pause, NULL, moving->err) : ST_OK;
    if (status == ST_OK && moving->has_room) {
        status = read_stream(moving, NULL);
    }
    if (status == ST_OK) {
        status = send_limits(moving, (struct overrides_room){0});
    }
    moving->reply->code = 0;
    moving->reply->is_unsent = moving->reply->is_denied = false;
    TRY(status);
    return step_done(moving->reply, "%s", result);
}

static enum fs_status execute_newest(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct moving moving = {.ctx = ctx, .reply = reply, .err = err};
    struct strbuf *const buffers[] = {&moving.storage, &moving.subject, &moving.headers};
    for (size_t i = 0; i < ARRAY_COUNT(buffers); i++) {
        strbuf_init(buffers[i], alloc_heap());
    }
    enum fs_status status = move_newest(&moving);
    for (size_t i = 0; i < ARRAY_COUNT(buffers); i++) {
        strbuf_destroy(buffers[i]);
    }
    api_reply_end(&moving.report);
    return status;
}

const struct step_ops step_ops_newest = {.execute = execute_newest, .drops = DROP_ACCEPTED};
