/*
 * step_fill.c - FILL: bring a mirror up to the origin's other copies, before it accepts writes.
 *
 * How:   the mirror becomes a stream with one private subject, whose transform removes that prefix
 *        again. So no client can write in between, and each message gets its old subject and its
 *        old sequence. A sequence without a message is used up by a marker, which is then purged.
 * Rules: if no copy is ahead, nothing is sent. The step can be repeated from any point.
 *        Publishers wait for the promotion, so a refusal is reported and does not stop it.
 * See:   src/core/plan/plan_fan_in.c; tests/integration/keep_names/fan_in.py
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/client/api_impl.h"
#include "actions/client/bulk.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/core/edit.h"
#include "farshore/core/json_out.h"
#include "farshore/core/move.h"
#include "surplus.h"

#define MARKER "_FARSHORE_UNUSED" /* the stored subject of a marker */
#define MARKERS_MOST 512          /* stored at a time */
#define MARKERS_BYTES 65536       /* enough space for those */
#define ANSWER_NS (5 * NS_PER_S)
#define READY_NS (15 * NS_PER_S)
#define POLL_NS (50 * NS_PER_MS)
#define IN_FLIGHT_BYTES ((size_t)1 << 20)

struct fill {
    struct step_ctx *ctx;
    struct api_reply *reply;
    struct err *err;
    struct err refusal; /* why the stream is not filled; its text is empty otherwise */
    struct bulk *writer;
    char prefix[STEP_SUBJECT_BYTES];
    uint64_t last_seq;      /* the stream's, as far as it has acknowledged */
    size_t pending, bytes;  /* of the publishes without an ack */
    uint64_t added, unused; /* messages and markers */
};

static enum fs_status change(struct fill *fill, const char *verb, const char *body)
{
    struct step_ctx *ctx = fill->ctx;
    char subject[STEP_SUBJECT_BYTES];
    (void)snprintf(subject, sizeof(subject), "$JS.API.STREAM.%s.%s", verb, ctx->step->stream);
    const struct api_request request = {
        .region = ctx->step->region, .subject = subject, .body = body};
    enum fs_status status = api_change(ctx->api, &ctx->right, &request, fill->reply, fill->err);
    return status != ST_OK || fill->reply->outcome == OUTCOME_OK
               ? status
               : err_set(fill->err,
                         fill->reply->outcome == OUTCOME_REFUSED ? ST_REFUSED : ST_TIMEOUT, "%s",
                         fill->reply->text);
}

static enum fs_status purge_markers(struct fill *fill)
{
    return change(fill, "PURGE", "{\"filter\":\"" MARKER "\"}");
}

/* ---- the config ---- */

static void print_limit(const struct fill *fill, const char *name, uint64_t more,
                        char out[NUMBER_TEXT_BYTES])
{
    uint64_t limit = json_u64(json_span_text(fill->ctx->body), name);
    number_print_i64(out, limit > 0 && limit < INT64_MAX - more ? (int64_t)(limit + more) : -1);
}

/* Give the stream the transform or, unless is_open, take it away. With has_space, the limits leave
 * space for the markers, so that they push no message out. */
static enum fs_status configure(struct fill *fill, struct json_span config, bool is_open,
                                bool has_space)
{
    char msgs[NUMBER_TEXT_BYTES], bytes[NUMBER_TEXT_BYTES], pattern[STEP_SUBJECT_BYTES + 1];
    struct strbuf subjects, transform, fresh, body;
    struct strbuf *const buffers[] = {&subjects, &transform, &fresh, &body};
    for (size_t i = 0; i < ARRAY_COUNT(buffers); i++) {
        strbuf_init(buffers[i], alloc_heap());
    }
    (void)snprintf(pattern, sizeof(pattern), "%s>", fill->prefix);
    strbuf_put_char(&subjects, '[');
    strbuf_put_json(&subjects, pattern);
    strbuf_put_char(&subjects, ']');
    struct json_out out = json_out_object(&transform);
    json_text(&out, "src", pattern);
    json_text(&out, "dest", ">");
    json_close(&out, '}');
    print_limit(fill, "max_msgs", has_space ? MARKERS_MOST : 0, msgs);
    print_limit(fill, "max_bytes", has_space ? MARKERS_BYTES : 0, bytes);
    bool allows_ttl = json_is_true(json_span_text(fill->ctx->body), "allow_msg_ttl");
    /* The promotion sets the origin's transform, republish and no_ack. */
    const struct edit edits[] = {{"mirror", NULL},
                                 {"mirror_direct", "false"},
                                 {"republish", NULL},
                                 {"no_ack", NULL},
                                 {"subjects", subjects.text},
                                 {"subject_transform", is_open ? transform.text : NULL},
                                 {"max_msgs", msgs},
                                 {"max_bytes", bytes},
                                 {"allow_msg_ttl", "true"}};
    enum fs_status status = subjects.has_failed || transform.has_failed
                                ? err_set(fill->err, ST_NO_MEMORY, "out of memory")
                                : plan_read_config(config.text, config.length, &fresh, fill->err);
    if (status == ST_OK) {
        status = edit_object(fresh.text, fresh.length, edits,
                             ARRAY_COUNT(edits) - (allows_ttl ? 0 : 1), &body, fill->err);
    }
    status = status == ST_OK ? change(fill, "UPDATE", body.text) : status;
    for (size_t i = 0; i < ARRAY_COUNT(buffers); i++) {
        strbuf_destroy(buffers[i]);
    }
    return status;
}

/* Wait until the private subject has reached this connection's server. */
static enum fs_status await_subject(struct fill *fill)
{
    struct step_ctx *ctx = fill->ctx;
    char subject[2 * STEP_SUBJECT_BYTES];
    int64_t until_ns = clock_mono_ns() + READY_NS;
    enum fs_status status = ST_OK;
    (void)snprintf(subject, sizeof(subject), "%s" MARKER, fill->prefix);
    do {
        status = api_probe(ctx->api, ctx->step->region, subject, fill->reply, fill->err);
    } while (status == ST_OK && fill->reply->outcome != OUTCOME_OK && !fill->reply->is_denied &&
             clock_mono_ns() < until_ns && clock_sleep_ns(POLL_NS));
    return status != ST_OK || fill->reply->outcome == OUTCOME_OK
               ? status
               : err_set(fill->err, fill->reply->is_denied ? ST_REFUSED : ST_TIMEOUT,
                         "cannot publish to %.200s: %.250s", subject, fill->reply->text);
}

/* ---- publishing ---- */

/* Wait for all acks. A message that the stream refuses uses no sequence, so a marker follows. */
static enum fs_status settle(struct fill *fill, uint64_t *stored)
{
    enum fs_status status = ST_OK;
    for (; status == ST_OK && fill->pending > 0; fill->pending--) {
        struct nats_event *part = NULL;
        status = bulk_take(fill->writer, ANSWER_NS, &part, fill->err);
        struct json_span ack =
            status == ST_OK ? json_span(part->bytes, part->length) : json_span_text(NULL);
        if (json_u64(ack, "seq") > 0 && !json_has(ack, "error") &&
            !json_is_true(ack, "duplicate")) {
            uint64_t seq = json_u64(ack, "seq");
            fill->last_seq = seq > fill->last_seq ? seq : fill->last_seq;
            (*stored)++;
        }
        free(part);
    }
    fill->bytes = 0;
    return status;
}

static enum fs_status publish(struct fill *fill, const struct surplus_message *message)
{
    struct strbuf subject;
    strbuf_init(&subject, alloc_heap());
    STRBUF_PUT(&subject, fill->prefix, message != NULL ? message->subject : MARKER);
    struct nats_outgoing outgoing = {.subject = subject.text, .body = ""};
    if (message != NULL) {
        outgoing.body = message->body;
        outgoing.body_bytes = message->length;
        outgoing.packed = message->headers;
        outgoing.packed_bytes = message->header_bytes;
    }
    enum fs_status status = subject.has_failed
                                ? err_set(fill->err, ST_NO_MEMORY, "out of memory")
                                : bulk_publish(fill->writer, &outgoing, fill->pending, fill->err);
    fill->pending += status == ST_OK ? 1 : 0;
    fill->bytes += outgoing.body_bytes;
    strbuf_destroy(&subject);
    return status;
}

/*
 * Publish the next sequences, up to MARKERS_MOST of them. *next is the first message that was not
 * sent yet. Each round checks the permit and the lock, and ends with a journaled purge.
 */
static enum fs_status send_round(struct fill *fill, const struct surplus *surplus, size_t *next)
{
    uint64_t before = fill->last_seq, stored = 0, markers = 0;
    size_t first = *next;
    enum fs_status status = api_check_right(&fill->ctx->right, fill->err);
    for (uint64_t seq = before + 1; status == ST_OK && seq <= surplus->last_seq &&
                                    fill->pending < MARKERS_MOST && fill->bytes < IN_FLIGHT_BYTES;
         seq++) {
        const struct surplus_message *message = NULL;
        for (; *next < surplus->count && surplus->messages[*next].seq <= seq; (*next)++) {
            message = &surplus->messages[*next];
        }
        markers += message == NULL ? 1 : 0;
        status = publish(fill, message);
    }
    status = status == ST_OK ? settle(fill, &stored) : status;
    fill->unused += stored < markers ? stored : markers;
    fill->added += stored > markers ? stored - markers : 0;
    if (status == ST_OK && fill->last_seq == before && *next == first) {
        return err_set(fill->err, ST_REFUSED, "%.255s refuses new messages: raise its limits",
                       fill->ctx->step->stream);
    }
    return status == ST_OK && markers > 0 ? purge_markers(fill) : status;
}

static enum fs_status send_all(struct fill *fill, struct json_span config,
                               const struct surplus *surplus)
{
    struct step_ctx *ctx = fill->ctx;
    struct stream_state state = {0};
    size_t next = 0;
    enum fs_status status = configure(fill, config, true, true);
    if (status == ST_REFUSED && step_is_over_limit(fill->reply)) {
        err_reset(fill->err);
        status = configure(fill, config, true, false);
    }
    status = status == ST_OK ? await_subject(fill) : status;
    if (status == ST_OK && step_query_state(ctx, ctx->step->stream, &state) != STEP_CHECK_YES) {
        status = err_set(fill->err, ST_TIMEOUT, "%s", ctx->text);
    }
    fill->last_seq = state.last_seq;
    while (next < surplus->count && surplus->messages[next].seq <= fill->last_seq) {
        next++;
    }
    if (status == ST_OK) {
        status =
            bulk_open_writer(ctx->api, ctx->step->region, MARKERS_MOST, &fill->writer, fill->err);
    }
    while (status == ST_OK && fill->last_seq < surplus->last_seq) {
        status = send_round(fill, surplus, &next);
    }
    bulk_close(fill->writer);
    return status;
}

/* ---- the step ---- */

static void report(const struct fill *fill, const struct surplus *surplus)
{
    struct api_reply *reply = fill->reply;
    reply->outcome = OUTCOME_OK;
    reply->code = 0;
    if (fill->refusal.text[0] != '\0') {
        (void)snprintf(reply->text, sizeof(reply->text),
                       "OTHER COPIES MAY SKIP THE NEW MESSAGES UP TO %" PRIu64 ": %.300s",
                       surplus->last_seq, fill->refusal.text);
        return;
    }
    (void)snprintf(reply->text, sizeof(reply->text),
                   "messages added: %" PRIu64 "; sequences left unused: %" PRIu64 "%s", fill->added,
                   fill->unused,
                   surplus->is_unbounded ? "; A COPY DID NOT RESPOND, AND MAY SKIP NEW MESSAGES"
                                         : "");
}

static enum fs_status fill_stream(struct fill *fill, struct json_span info, struct surplus *surplus)
{
    struct json_span config = json_get(info, "config");
    uint64_t last_seq = json_u64(info, "state.last_seq");
    int64_t last_ns = 0;
    bool has_begun = move_is_being_filled(config);
    if (!json_has(config, "mirror") && !move_is_half_restored(config)) {
        return ST_OK; /* it already accepts writes */
    }
    /* What an interrupted attempt has added is newer than the copies' messages. */
    if (!has_begun && json_u64(info, "state.messages") > 0) {
        (void)json_get_time(info, "state.last_ts", &last_ns);
    }
    enum fs_status status = surplus_read(fill->ctx, last_seq, last_ns, surplus, fill->err);
    bool is_behind = surplus->last_seq > last_seq && !json_is_true(config, "deny_purge");
    if (status != ST_OK || (!is_behind && !has_begun)) {
        return status;
    }
    status = has_begun ? purge_markers(fill) : ST_OK;
    status = status == ST_OK && is_behind ? send_all(fill, config, surplus) : status;
    if (status == ST_REFUSED) {
        fill->refusal = *fill->err;
        err_reset(fill->err);
        status = ST_OK;
    }
    return status == ST_OK ? configure(fill, config, false, false) : status;
}

static enum fs_status execute_fill(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct fill fill = {.ctx = ctx, .reply = reply, .err = err};
    struct surplus surplus = {0};
    struct api_reply info = {0};
    (void)snprintf(fill.prefix, sizeof(fill.prefix), PLAN_RESTORED "%.255s" PLAN_FILLED,
                   ctx->step->stream);
    enum fs_status status = step_query_stream(ctx, ctx->step->stream, &info) == STEP_CHECK_YES
                                ? fill_stream(&fill, json_span_buf(&info.body), &surplus)
                                : err_set(err, ST_TIMEOUT, "%s", ctx->text);
    if (status == ST_OK) {
        report(&fill, &surplus);
    }
    surplus_end(&surplus);
    api_reply_end(&info);
    return status;
}

const struct step_ops step_ops_fill = {.execute = execute_fill, .drops = DROP_ACCEPTED};
