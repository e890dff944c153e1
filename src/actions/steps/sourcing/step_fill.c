/*
 * step_fill.c - FILL: bring a mirror up to the origin's other copies and readers, before it accepts writes.
 *
 * How:   the mirror becomes a stream with one private subject, whose transform removes that prefix
 *        again. So no client can write in between, and each message gets its old subject and its
 *        old sequence. A sequence without a message is used up by a marker, which is then purged.
 * Rules: if no copy or reader may be ahead, nothing is sent. The step can be repeated from any point.
 *        A marker is published only after a purge has worked, into free space, and while the
 *        consumers that would deliver it are paused.
 *        Publishers wait for the promotion, so a refusal is reported and does not stop it.
 * See:   src/core/plan/sourcing/plan_fan_in.c; tests/integration/keep_names/fan_in.py, sequence_gap.py
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "actions/client/api_impl.h"
#include "actions/client/bulk.h"
#include "actions/steps/consumers/marker_pause.h"
#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/counters.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"
#include "surplus.h"

#define MARKER "_FARSHORE_UNUSED" /* the stored subject of a marker */
#define MARKER_BYTES 64           /* at most, in a stream's count of bytes */
#define INCREMENT_BYTES 128       /* the same for a marker with a counter's header and value */
#define MARKERS_MOST (2 * (uint64_t)PLAN_GAP_ROUND) /* stored at a time */
#define COPIES_MOST 100 /* in one place of the send queue, where other requests wait for them */
#define ROUNDS_MOST 200 /* of markers in a stream that has little space */
#define ACKS_MOST 512   /* that are awaited at a time */
/* The year 2201: after a kill, the markers stay until a run continues. */
#define PAUSED_UNTIL_MS INT64_C(7289654400000)
#define ANSWER_NS (15 * NS_PER_S)
#define IN_FLIGHT_BYTES ((size_t)1 << 20)

struct attempts {
    bool has_timed_out;
};

struct fill {
    struct step_ctx *ctx;
    struct stream_config planned; /* the step's body */
    struct api_reply *reply;
    struct err *err;
    struct err refusal; /* why the stream is not filled; its text is empty otherwise */
    struct bulk *writer;
    char prefix[STEP_SUBJECT_BYTES];
    uint64_t last_seq;      /* the stream's, as far as it has acknowledged */
    size_t pending, bytes;  /* of the publishes without an ack */
    uint64_t added, unused; /* messages and markers */
    uint64_t space;         /* for so many markers at a time */
    bool is_open;           /* the stream may have the transform and the raised limits */
    bool has_markers, has_paused;
};

/* A stream with counters stores only increments, so there a marker is one. */
static bool has_counters(const struct fill *fill)
{
    return fill->planned.allow_msg_counter;
}

static uint64_t marker_bytes(const struct fill *fill)
{
    return has_counters(fill) ? INCREMENT_BYTES : MARKER_BYTES;
}

static enum fs_status change(struct fill *fill, const char *prefix, const char *body)
{
    const char *subject = JS_SUBJECT(prefix, fill->ctx->step->stream);
    enum fs_status status = step_change(fill->ctx, subject, body, fill->reply, fill->err);
    return status != ST_OK || fill->reply->outcome == OUTCOME_OK
               ? status
               : err_set(fill->err, marker_failure_of(fill->reply), "%s", fill->reply->text);
}

static enum fs_status purge_markers(struct fill *fill)
{
    return change(fill, JS_STREAM_PURGE, JSON_BODY(JSON_TEXT("filter", MARKER)));
}

static struct marker_pause pause_of(const struct fill *fill)
{
    const struct plan_step *step = fill->ctx->step;
    return (struct marker_pause){step->region, step->stream, MARKER, PAUSED_UNTIL_MS};
}

/* ---- the config ---- */

/*
 * A limit with or without space for the markers; 0 if there is none. Only the planned limit is raised,
 * so that a later attempt knows what to restore.
 */
static uint64_t choose_limit(uint64_t planned, uint64_t present, uint64_t each, bool has_space)
{
    uint64_t raised = planned + MARKERS_MOST * each;
    bool can_be_raised = planned > 0 && planned < INT64_MAX / 2;
    if (!can_be_raised || (present != planned && present != raised)) {
        return present;
    }
    return has_space ? raised : planned;
}

struct limits {
    uint64_t msgs, per_subject, bytes;
};

/* is_open raises the counts of messages, and has_bytes raises max_bytes. */
static struct limits choose_limits(const struct fill *fill, const struct stream_config *present,
                                   bool is_open, bool has_bytes)
{
    const struct stream_config *planned = &fill->planned;
    return (struct limits){
        choose_limit(planned->max_msgs, present->max_msgs, 1, is_open),
        choose_limit(planned->max_msgs_per_subject, present->max_msgs_per_subject, 1, is_open),
        choose_limit(planned->max_bytes, present->max_bytes, marker_bytes(fill), has_bytes)};
}

/* Lower fill->space to the markers that fit under a limit, beside what the stream holds. */
static void fit_space(struct fill *fill, uint64_t limit, uint64_t held, uint64_t each)
{
    uint64_t count = limit > held ? (limit - held) / each : 0;
    fill->space = limit > 0 && count < fill->space ? count : fill->space;
}

static void print_limit(char out[NUMBER_TEXT_BYTES], uint64_t limit)
{
    number_print_i64(out, limit > 0 ? wide_signed(limit) : -1);
}

/*
 * Give the stream the transform and higher limits or, unless is_open, take them away. No limit may remove
 * a marker either, because a server that is killed forgets such a removal.
 */
static enum fs_status configure(struct fill *fill, const struct stream_config *config, bool is_open,
                                bool has_bytes)
{
    char msgs[NUMBER_TEXT_BYTES], each[NUMBER_TEXT_BYTES], bytes[NUMBER_TEXT_BYTES];
    char pattern[STEP_SUBJECT_BYTES + 1];
    struct strbuf subjects, fresh, body;
    struct strbuf *const buffers[] = {&subjects, &fresh, &body};
    for (size_t i = 0; i < ARRAY_COUNT(buffers); i++) {
        strbuf_init(buffers[i], alloc_heap());
    }
    (void)snprintf(pattern, sizeof(pattern), "%s>", fill->prefix);
    strbuf_put_char(&subjects, '[');
    strbuf_put_json(&subjects, pattern);
    strbuf_put_char(&subjects, ']');
    const char *transform = JSON_BODY(JSON_TEXT("src", pattern), JSON_TEXT("dest", ">"));
    const struct limits limits = choose_limits(fill, config, is_open, has_bytes);
    print_limit(msgs, limits.msgs);
    print_limit(each, limits.per_subject);
    print_limit(bytes, limits.bytes);
    /* The promotion sets the origin's transform, republish and no_ack. */
    const struct edit edits[] = {{"mirror", NULL},
                                 {"mirror_direct", "false"},
                                 {"republish", NULL},
                                 {"no_ack", NULL},
                                 {"subjects", subjects.text},
                                 {"subject_transform", is_open ? transform : NULL},
                                 {"max_msgs", msgs},
                                 {"max_bytes", bytes},
                                 {"max_msgs_per_subject", each},
                                 {"allow_msg_ttl", "true"}};
    enum fs_status status =
        subjects.has_failed
            ? err_set(fill->err, ST_NO_MEMORY, "out of memory")
            : plan_read_config(config->raw.text, config->raw.length, &fresh, fill->err);
    if (status == ST_OK) {
        status = edit_object(fresh.text, fresh.length, edits,
                             ARRAY_COUNT(edits) - (fill->planned.allow_msg_ttl ? 0 : 1), &body,
                             fill->err);
    }
    status = status == ST_OK ? change(fill, JS_STREAM_UPDATE, body.text) : status;
    for (size_t i = 0; i < ARRAY_COUNT(buffers); i++) {
        strbuf_destroy(buffers[i]);
    }
    return status;
}

/* Give the stream the transform, and set fill->space. The account may not allow a higher max_bytes. */
static enum fs_status open_stream(struct fill *fill, const struct stream_info *info,
                                  const struct surplus *surplus)
{
    struct strbuf room;
    strbuf_init(&room, alloc_heap());
    const struct stream_config corrected =
        stream_config_of(step_correct(fill->ctx, fill->planned.raw, info->config.raw, &room));
    const struct stream_config *config = &corrected;
    enum fs_status status = room.has_failed ? err_set(fill->err, ST_NO_MEMORY, "out of memory")
                                            : configure(fill, config, true, true);
    bool has_bytes = status != ST_REFUSED;
    if (!has_bytes) {
        err_reset(fill->err);
        status = configure(fill, config, true, false);
    }
    fill->is_open = fill->is_open || status != ST_REFUSED;
    fill->space = MARKERS_MOST;
    const struct limits limits = choose_limits(fill, config, true, has_bytes);
    uint64_t held_bytes = info->state.bytes + (has_bytes ? 0 : surplus->bytes);
    fit_space(fill, limits.msgs, info->state.messages, 1);
    fit_space(fill, limits.per_subject, 0, 1);
    fit_space(fill, limits.bytes, held_bytes, marker_bytes(fill));
    strbuf_destroy(&room);
    return status;
}

static enum fs_status await_subject(struct fill *fill)
{
    char subject[2 * STEP_SUBJECT_BYTES];
    (void)snprintf(subject, sizeof(subject), "%s" MARKER, fill->prefix);
    return api_await_subject(fill->ctx->api, fill->ctx->step->region, subject, fill->reply,
                             fill->err);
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
    static const struct nats_header nothing = {COUNTERS_INCREMENT, "+0"};
    struct strbuf subject;
    strbuf_init(&subject, alloc_heap());
    STRBUF_PUT(&subject, fill->prefix, message != NULL ? message->subject : MARKER);
    struct nats_outgoing outgoing = {.subject = subject.text, .body = ""};
    if (message != NULL) {
        outgoing.body = message->body;
        outgoing.body_bytes = message->length;
        outgoing.packed = message->headers;
        outgoing.packed_bytes = message->header_bytes;
    } else if (has_counters(fill)) {
        outgoing.headers = &nothing;
        outgoing.header_count = 1;
    }
    enum fs_status status = subject.has_failed
                                ? err_set(fill->err, ST_NO_MEMORY, "out of memory")
                                : bulk_publish(fill->writer, &outgoing, fill->pending, fill->err);
    fill->pending += status == ST_OK ? 1 : 0;
    fill->bytes += outgoing.body_bytes;
    strbuf_destroy(&subject);
    return status;
}

static enum fs_status refuse_for_space(struct fill *fill)
{
    return err_set(fill->err, ST_REFUSED,
                   "%.255s has no space for more messages: raise its limits, or its account's",
                   fill->ctx->step->stream);
}

/*
 * Publish the next messages, and markers between them. *next is the first message that was not sent
 * yet. Each round checks the permit and the lock, and ends with a journaled purge.
 */
static enum fs_status send_messages(struct fill *fill, const struct surplus *surplus, size_t *next)
{
    uint64_t before = fill->last_seq, stored = 0, markers = 0;
    size_t first = *next;
    enum fs_status status = api_check_right(&fill->ctx->right, fill->err);
    for (uint64_t seq = before + 1; status == ST_OK && *next < surplus->count &&
                                    fill->pending < ACKS_MOST && fill->bytes < IN_FLIGHT_BYTES;
         seq++) {
        const struct surplus_message *message = NULL;
        for (; *next < surplus->count && surplus->messages[*next].seq <= seq; (*next)++) {
            message = &surplus->messages[*next];
        }
        if (message == NULL && markers == fill->space) {
            break;
        }
        markers += message == NULL ? 1 : 0;
        status = publish(fill, message);
    }
    fill->has_markers = markers > 0;
    status = status == ST_OK ? settle(fill, &stored) : status;
    fill->unused += stored < markers ? stored : markers;
    fill->added += stored > markers ? stored - markers : 0;
    if (status == ST_OK && fill->last_seq == before && *next == first) {
        return refuse_for_space(fill);
    }
    status = status == ST_OK && markers > 0 ? purge_markers(fill) : status;
    fill->has_markers = fill->has_markers && status != ST_OK;
    return status;
}

/*
 * Use up the next sequences, at most to `goal`. Only the last marker has an ack, which shows how far the
 * stream has come. The purge of the previous round's markers shares its round trip.
 */
static enum fs_status send_markers(struct fill *fill, uint64_t goal)
{
    char subject[2 * STEP_SUBJECT_BYTES];
    uint64_t before = fill->last_seq, stored = 0, left = goal - before, most = fill->space / 2;
    bool has_earlier = fill->has_markers;
    if (most < PLAN_GAP_ROUND && left > most * ROUNDS_MOST) {
        return refuse_for_space(fill);
    }
    (void)snprintf(subject, sizeof(subject), "%s" MARKER, fill->prefix);
    struct nats_outgoing marker = {.subject = subject, .body = ""};
    enum fs_status status = api_check_right(&fill->ctx->right, fill->err);
    fill->has_markers = true;
    uint64_t rest = (left < most ? left : most) - 1;
    for (; status == ST_OK && rest > 0 && has_counters(fill); rest--) { /* copies have no headers */
        status = publish(fill, NULL);
        status = status == ST_OK && fill->pending == ACKS_MOST ? settle(fill, &stored) : status;
    }
    for (; status == ST_OK && rest > 0; rest -= marker.copies) {
        marker.copies = rest < COPIES_MOST ? (size_t)rest : COPIES_MOST;
        status = bulk_publish(fill->writer, &marker, NATS_UNNUMBERED, fill->err);
    }
    status = status == ST_OK ? publish(fill, NULL) : status;
    status = status == ST_OK && has_earlier ? purge_markers(fill) : status;
    status = status == ST_OK ? settle(fill, &stored) : status;
    fill->unused += fill->last_seq - before;
    return status == ST_OK && stored == 0 ? refuse_for_space(fill) : status;
}

static enum fs_status send_all(struct fill *fill, const struct stream_info *info,
                               const struct surplus *surplus)
{
    struct step_ctx *ctx = fill->ctx;
    const struct marker_pause pause = pause_of(fill);
    struct stream_state state = info->state;
    size_t next = 0;
    enum fs_status status = open_stream(fill, info, surplus);
    status = status == ST_OK ? purge_markers(fill) : status;
    if (status == ST_OK && info->consumer_count > 0 &&
        surplus->last_seq - state.last_seq > surplus->count) {
        fill->has_paused = true;
        status = marker_pause_begin(ctx, &pause, fill->err);
    }
    status = status == ST_OK ? await_subject(fill) : status;
    /* The mirror may have copied more until it was opened, and a message needs its exact sequence. */
    if (status == ST_OK && surplus->count > 0 &&
        step_query_state(ctx, ctx->step->stream, &state) != STEP_CHECK_YES) {
        status = err_set(fill->err, ST_TIMEOUT, "%s", ctx->text);
    }
    fill->last_seq = state.last_seq;
    while (next < surplus->count && surplus->messages[next].seq <= fill->last_seq) {
        next++;
    }
    if (status == ST_OK) {
        status = bulk_open_writer(ctx->api, ctx->step->region, ACKS_MOST, &fill->writer, fill->err);
    }
    while (status == ST_OK && fill->last_seq < surplus->last_seq) {
        status = next < surplus->count ? send_messages(fill, surplus, &next)
                                       : send_markers(fill, surplus->last_seq);
    }
    bulk_close(fill->writer);
    return status;
}

/* ---- the step ---- */

static void report(const struct fill *fill, const struct surplus *surplus)
{
    struct api_reply *reply = fill->reply;
    reply->code = 0;
    if (fill->refusal.text[0] != '\0') {
        (void)step_done(
            reply, "OTHER COPIES AND READERS MAY SKIP THE NEW MESSAGES UP TO %" PRIu64 ": %.300s",
            surplus->last_seq, fill->refusal.text);
        return;
    }
    (void)step_done(reply, "messages added: %" PRIu64 "; sequences left unused: %" PRIu64 "%s",
                    fill->added, fill->unused,
                    surplus->is_unbounded ? "; A COPY DID NOT RESPOND, AND MAY SKIP NEW MESSAGES"
                                          : "");
}

/* Turn a failure into a note. A first timeout fails the step instead, which is then repeated. */
static enum fs_status tolerate(struct fill *fill, enum fs_status status)
{
    struct attempts *attempts = fill->ctx->state;
    if (status == ST_OK || status == ST_NO_MEMORY ||
        api_check_right(&fill->ctx->right, NULL) != ST_OK) {
        return status;
    }
    if (status != ST_REFUSED && !attempts->has_timed_out) {
        attempts->has_timed_out = true;
        return ST_TIMEOUT;
    }
    fill->refusal = fill->refusal.text[0] != '\0' ? fill->refusal : *fill->err;
    err_reset(fill->err);
    return ST_OK;
}

/* Undo all but the sequences. A failure stops the step, because clients must not meet any of it. */
static enum fs_status clean_up(struct fill *fill, const struct stream_config *config)
{
    const struct marker_pause pause = pause_of(fill);
    /* The markers go before the consumers resume, which would deliver them. The private subject
     * stays until the promotion, so after a crash the next attempt knows to do all this again. */
    enum fs_status status = fill->has_markers ? purge_markers(fill) : ST_OK;
    if (status == ST_OK && fill->has_paused) {
        status = marker_pause_end(fill->ctx, &pause, fill->err);
        status = status == ST_REFUSED ? tolerate(fill, status) : status;
    }
    return status == ST_OK && fill->is_open ? configure(fill, config, false, false) : status;
}

/* Remove the markers of an interrupted attempt, and read the stream without them. */
static enum fs_status take_up(struct fill *fill, struct api_reply *reply, struct stream_info *info)
{
    fill->is_open = true;
    enum fs_status status = purge_markers(fill);
    if (status == ST_REFUSED && fill->reply->is_denied) {
        status = tolerate(fill, status);
    }
    if (status == ST_OK &&
        step_query_info(fill->ctx, fill->ctx->step->stream, reply, info) != STEP_CHECK_YES) {
        status = err_set(fill->err, ST_TIMEOUT, "%s", fill->ctx->text);
    }
    fill->has_paused = info->consumer_count > 0;
    return status;
}

static enum fs_status fill_stream(struct fill *fill, struct api_reply *reply,
                                  struct surplus *surplus)
{
    struct stream_info info = step_info_of(reply);
    if (!info.config.is_mirror && !info.config.is_half_restored) {
        return ST_OK; /* it already accepts writes */
    }
    bool has_begun = move_is_being_filled(info.config.raw);
    enum fs_status status = has_begun ? take_up(fill, reply, &info) : ST_OK;
    /* What an interrupted attempt has added is newer than the copies' messages. */
    int64_t last_ns = !has_begun && info.state.messages > 0 ? info.last_ns : 0;
    if (status == ST_OK) {
        status = surplus_read(fill->ctx, info.state.last_seq, last_ns, surplus, fill->err);
    }
    if (status == ST_OK && surplus->last_seq > info.state.last_seq) {
        status = info.config.deny_purge ? err_set(fill->err, ST_REFUSED, "%.255s has deny_purge",
                                                  fill->ctx->step->stream)
                                        : send_all(fill, &info, surplus);
        status = tolerate(fill, status);
    }
    return status == ST_OK ? clean_up(fill, &info.config) : status;
}

static enum fs_status execute_fill(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct fill fill = {
        .ctx = ctx, .planned = stream_config_of(step_body(ctx)), .reply = reply, .err = err};
    struct surplus surplus = {0};
    struct api_reply info = {0};
    (void)snprintf(fill.prefix, sizeof(fill.prefix), PLAN_RESTORED "%.255s" PLAN_FILLED,
                   ctx->step->stream);
    enum fs_status status = step_query_stream(ctx, ctx->step->stream, &info) == STEP_CHECK_YES
                                ? fill_stream(&fill, &info, &surplus)
                                : err_set(err, ST_TIMEOUT, "%s", ctx->text);
    if (status == ST_OK) {
        report(&fill, &surplus);
    }
    surplus_end(&surplus);
    api_reply_end(&info);
    return status;
}

const struct step_ops step_ops_fill = {
    .execute = execute_fill, .drops = DROP_ACCEPTED, .state_bytes = sizeof(struct attempts)};
