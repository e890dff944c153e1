/*
 * step_fill.c - FILL: give a mirror what it lacks before it accepts writes: the messages and sequences of
 * the origin's other copies and readers, and the ids of its recent messages.
 *
 * How:   the mirror becomes a stream with one private subject, whose transform removes that prefix
 *        again. So no client can write in between, and each message gets its old subject and its
 *        old sequence. A sequence without a message is used up by a marker, which is then purged.
 *        The servers remember a purged marker's Nats-Msg-Id for the duplicate window.
 *        A name swap has a second FILL, only for the ids, because its copy is a mirror too.
 *        In an evacuation the stream first gets a reserving subject (core/formats/move.h) too. The servers
 *        refuse that while the origin is not fenced, and afterwards refuse every update that would lift
 *        the fence. So the mirroring never ends while an application can still reopen the origin.
 * Rules: if there is nothing to add or to reserve, nothing is sent. The step can be repeated from any point.
 *        A marker is published only after a purge has worked, into free space, and while the
 *        consumers that would deliver it are paused.
 *        Publishers wait for the promotion, so a refusal is reported and does not stop it.
 * Facts: each replica applies the transform and the limits that it has when it reads a message from the
 *        Raft log. The swap's copy stays, so it gets no transform, and higher limits only if it is full.
 * See:   src/core/plan/sourcing/plan_fan_in.c, plan_carry.c; tests/unit/actions/steps/sourcing/test_step_fill.c
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/client/api_impl.h"
#include "actions/client/bulk.h"
#include "actions/reconcile/copy_message.h"
#include "actions/steps/consumers/marker_pause.h"
#include "actions/steps/mirrors/room.h"
#include "farshore/actions/pair_store.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/carry.h"
#include "farshore/core/formats/counters.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"
#include "recent_ids.h"
#include "surplus.h"

#define MARKER "_FARSHORE_UNUSED" /* the stored subject of a marker */
#define MARKER_BYTES 64           /* at most, in a stream's count of bytes */
#define INCREMENT_BYTES 128       /* the same for a marker with a counter's header and value */
#define ID_BYTES 40               /* what a header adds to that, beside the id */
#define MARKERS_MOST (2 * (uint64_t)PLAN_GAP_ROUND) /* stored at a time */
#define COPIES_MOST 100 /* in one place of the send queue, where other requests wait for them */
#define ROUNDS_MOST 200 /* of markers in a stream that has little space */
#define ACKS_MOST 512   /* that are awaited at a time */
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
    struct recent_ids ids;
    struct strbuf *consumers; /* see marker_pause.h */
    struct strbuf config;     /* the stream's, without the limits that this step raises */
    /* The private subjects, and the one to which markers are published. */
    char prefix[STEP_SUBJECT_BYTES], pattern[2 * STEP_SUBJECT_BYTES],
        marker[2 * STEP_SUBJECT_BYTES];
    char reserving[SUBJECT_BYTES]; /* "" if the stream reserves nothing */
    uint64_t last_seq;             /* the stream's, as far as it has acknowledged */
    size_t pending, bytes;         /* of the publishes without an ack */
    uint64_t added, unused;        /* messages and markers */
    uint64_t space;                /* for so many markers at a time */
    size_t known, carried;         /* the acks without an error, and those of them for ids */
    bool is_swap;                  /* the stream is the copy that gets the name */
    bool is_open;                  /* the stream may have the transform or the raised limits */
    bool has_ids;                  /* they were read during the drain */
    bool has_unpaused;             /* see marker_pause_end() */
    bool has_markers, has_paused;
};

/* A stream with counters stores only increments, so there a marker is one. */
static bool has_counters(const struct fill *fill)
{
    return fill->planned.allow_msg_counter;
}

static uint64_t marker_bytes(const struct fill *fill)
{
    uint64_t with_id = MARKER_BYTES + ID_BYTES + strlen(fill->prefix) + fill->ids.longest;
    return fill->ids.count > 0 ? with_id : has_counters(fill) ? INCREMENT_BYTES : MARKER_BYTES;
}

static const char *stored_marker(const struct fill *fill)
{
    return fill->is_swap ? fill->marker : MARKER;
}

static enum fs_status change(struct fill *fill, const char *prefix, const char *body)
{
    const char *subject = JS_SUBJECT(prefix, fill->ctx->step->stream);
    TRY(step_change(fill->ctx, subject, body, fill->reply, fill->err));
    return fill->reply->outcome == OUTCOME_OK
               ? ST_OK
               : err_set(fill->err, marker_failure_of(fill->reply), "%s", fill->reply->text);
}

/* Markers have a subject of their own, so the purge removes no application's message. A run that
 * dies before it leaves the stream closed to writes, and the resume purges them. */
static enum fs_status purge_markers(struct fill *fill)
{
    return change(fill, JS_STREAM_PURGE, JSON_BODY(JSON_TEXT("filter", stored_marker(fill))));
}

static struct marker_pause pause_of(const struct fill *fill)
{
    const struct plan_step *step = fill->ctx->step;
    return (struct marker_pause){step->region, step->stream, stored_marker(fill),
                                 MARKER_PAUSE_LASTING_MS, fill->consumers};
}

/* ---- the config ---- */

static struct overrides_room room_of(const struct fill *fill, bool has_bytes)
{
    return (struct overrides_room){MARKERS_MOST, MARKERS_MOST,
                                   has_bytes ? MARKERS_MOST * marker_bytes(fill) : 0};
}

/* Lower fill->space to the markers that fit under a limit, beside what the stream holds. */
static void fit_space(struct fill *fill, uint64_t limit, uint64_t held, uint64_t each)
{
    uint64_t count = limit > held ? (limit - held) / each : 0;
    fill->space = limit > 0 && count < fill->space ? count : fill->space;
}

static void measure_space(struct fill *fill, const struct stream_state *held,
                          struct overrides_room room)
{
    const struct stream_config own = stream_config_of(json_span_buf(&fill->config));
    uint64_t each = own.max_msgs_per_subject;
    fill->space = MARKERS_MOST;
    fit_space(fill, own.max_msgs > 0 ? own.max_msgs + room.msgs : 0, held->messages, 1);
    fit_space(fill, each > 0 ? each + room.per_subject : 0, 0, 1);
    fit_space(fill, own.max_bytes > 0 ? own.max_bytes + room.bytes : 0, held->bytes,
              marker_bytes(fill));
}

/* farshore 0.7.0 did not record that it had raised a planned limit, and nats-server 2.9 stores no record. */
static uint64_t lower_unrecorded(uint64_t planned, uint64_t present, uint64_t each)
{
    return planned > 0 && present == planned + MARKERS_MOST * each ? planned : present;
}

/* Set fill->config, with the private subject. The promotion sets the origin's transform, republish and no_ack. */
static enum fs_status read_config(struct fill *fill, const struct stream_info *info)
{
    char numbers[4][NUMBER_TEXT_BYTES];
    struct strbuf lowered, corrected, subjects;
    struct strbuf *const buffers[] = {&lowered, &corrected, &subjects};
    for (size_t i = 0; i < ARRAY_COUNT(buffers); i++) {
        strbuf_init(buffers[i], alloc_heap());
    }
    const struct stream_config *planned = &fill->planned;
    bool was_raised = room_read_config(info, &lowered);
    struct json_span raw =
        step_correct(fill->ctx, planned->raw, json_span_buf(&lowered), &corrected);
    const struct stream_config own = stream_config_of(raw);
    const uint64_t limits[] = {
        lower_unrecorded(planned->max_msgs, own.max_msgs, 1),
        lower_unrecorded(planned->max_msgs_per_subject, own.max_msgs_per_subject, 1),
        lower_unrecorded(planned->max_bytes, own.max_bytes, marker_bytes(fill))};
    for (size_t i = 0; i < ARRAY_COUNT(limits); i++) {
        number_print_i64(numbers[i], limits[i] > 0 ? (int64_t)limits[i] : -1);
    }
    bool is_window_allowed = own.max_age_ns == 0 || planned->duplicate_window_ns <= own.max_age_ns;
    number_print_u64(numbers[3], is_window_allowed ? planned->duplicate_window_ns : own.max_age_ns);
    strbuf_put_char(&subjects, '[');
    strbuf_put_json(&subjects, fill->pattern);
    if (fill->reserving[0] != '\0') {
        strbuf_put_char(&subjects, ',');
        strbuf_put_json(&subjects, fill->reserving);
    }
    strbuf_put_char(&subjects, ']');
    const struct edit edits[] = {{"mirror", NULL},
                                 {"mirror_direct", "false"},
                                 {"republish", NULL},
                                 {"no_ack", NULL},
                                 {"subjects", subjects.text},
                                 {"subject_transform", NULL},
                                 {"max_msgs", numbers[0]},
                                 {"max_msgs_per_subject", numbers[1]},
                                 {"max_bytes", numbers[2]},
                                 {"duplicate_window", numbers[3]},
                                 {"allow_msg_ttl", "true"}};
    fill->is_open = fill->is_swap ? was_raised : move_is_being_filled(info->config.raw);
    enum fs_status status = lowered.has_failed || corrected.has_failed || subjects.has_failed
                                ? err_no_memory(fill->err)
                                : edit_object(raw.text, raw.length, edits,
                                              ARRAY_COUNT(edits) - (planned->allow_msg_ttl ? 0 : 1),
                                              &fill->config, fill->err);
    for (size_t i = 0; i < ARRAY_COUNT(buffers); i++) {
        strbuf_destroy(buffers[i]);
    }
    return status;
}

/* No limit may remove a marker either, because a server that is killed forgets such a removal. */
static enum fs_status send_open(struct fill *fill, struct overrides_room room)
{
    TEXT_BUF(body);
    const char *transform = JSON_BODY(JSON_TEXT("src", fill->pattern), JSON_TEXT("dest", ">"));
    enum fs_status status = edit_object(
        fill->config.text, fill->config.length,
        &(struct edit){"subject_transform", fill->is_swap ? NULL : transform}, 1, &body, fill->err);
    overrides_add_room(room, &body);
    TRY(status);
    TRY(strbuf_check(&body, fill->err));
    return change(fill, JS_STREAM_UPDATE, body.text);
}

/* False, and "", if no subject of the plan has a wildcard. */
static bool find_reserving(const struct fill *fill, char reserving[SUBJECT_BYTES])
{
    struct json_span subjects = fill->planned.subjects;
    char subject[SUBJECT_BYTES];
    for (struct json_list list = json_list(subjects, ""); json_list_string(&list);) {
        if (json_get_text(list.item, "", subject, sizeof(subject)) &&
            subject_reserve(subject, reserving)) {
            return true;
        }
    }
    reserving[0] = '\0';
    return false;
}

/* Without a wildcard nothing reserves the subjects, so the owner's update could lower the limits again. */
static bool may_raise_in_swap(const struct fill *fill)
{
    char reserving[SUBJECT_BYTES];
    return find_reserving(fill, reserving);
}

static bool is_origin_fenced(const struct fill *fill)
{
    struct step_ctx ctx = *fill->ctx;
    struct plan_step origin = *ctx.step;
    origin.stream = origin.expect;
    ctx.step = &origin;
    return step_query_listed(&ctx, SUBJECT_PARKING ">") != STEP_CHECK_NO;
}

/*
 * A refusal ends the attempt, and the run then renews the fence. The meta leader also counts an update
 * that it has only proposed, so the request is repeated until the origin is listed without its fence.
 */
static enum fs_status reserve_subjects(struct fill *fill)
{
    struct wait wait = wait_begin(WAIT_OVERLAP);
    enum fs_status status = ST_OK;
    do {
        err_reset(fill->err);
        status = change(fill, JS_STREAM_UPDATE, fill->config.text);
    } while (status == ST_REFUSED && fill->reply->code == JS_ERR_SUBJECTS_OVERLAP &&
             is_origin_fenced(fill) && wait_retry(&wait));
    if (status == ST_REFUSED && fill->reply->code == JS_ERR_SUBJECTS_OVERLAP) {
        err_reset(fill->err);
        return err_set(fill->err, status,
                       "%.100s or another stream has the subjects that %.100s needs: stop the "
                       "applications that update that stream, and resume the run",
                       fill->ctx->step->expect, fill->ctx->step->stream);
    }
    return status;
}

/* End the mirroring, and set fill->space. The account may not allow a higher max_bytes. */
static enum fs_status open_stream(struct fill *fill, const struct stream_info *info,
                                  const struct surplus *surplus)
{
    struct stream_state held = info->state;
    struct overrides_room room = {0};
    measure_space(fill, &held, room);
    bool raises = !fill->is_swap || (fill->space < fill->ids.count && may_raise_in_swap(fill));
    room = raises ? room_of(fill, true) : room;
    enum fs_status status = send_open(fill, room);
    if (status == ST_REFUSED && raises) {
        err_reset(fill->err);
        room = room_of(fill, false);
        held.bytes += surplus->bytes;
        status = send_open(fill, room);
    }
    fill->is_open = fill->is_open || (raises && status != ST_REFUSED);
    measure_space(fill, &held, room);
    TRY(status);
    return raises && fill->is_swap ? room_await_replicas(fill->ctx, fill->err) : ST_OK;
}

/* ---- publishing ---- */

/* Wait for all acks. A message that the stream refuses uses no sequence, so a marker follows. */
static enum fs_status settle(struct fill *fill, uint64_t *stored)
{
    enum fs_status status = ST_OK;
    for (; status == ST_OK && fill->pending > 0; fill->pending--) {
        AUTO_FREE struct nats_event *part = NULL;
        status = bulk_take(fill->writer, ANSWER_NS, &part, fill->err);
        struct json_span ack =
            status == ST_OK ? json_span(part->bytes, part->length) : json_span_text(NULL);
        uint64_t seq = json_has(ack, "error") ? 0 : json_u64(ack, "seq");
        fill->known += seq > 0 ? 1 : 0;
        if (seq > 0 && !json_is_true(ack, "duplicate")) {
            fill->last_seq = seq > fill->last_seq ? seq : fill->last_seq;
            (*stored)++;
        }
    }
    fill->bytes = 0;
    return status;
}

static enum fs_status publish(struct fill *fill, const struct surplus_message *message)
{
    static const struct nats_header nothing = {COUNTERS_INCREMENT, "+0"};
    TEXT_BUF(subject);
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
                                ? err_no_memory(fill->err)
                                : bulk_publish(fill->writer, &outgoing, fill->pending, fill->err);
    fill->pending += status == ST_OK ? 1 : 0;
    fill->bytes += outgoing.body_bytes;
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
    if (status == ST_OK) {
        status = settle(fill, &stored);
    }
    fill->unused += stored < markers ? stored : markers;
    fill->added += stored > markers ? stored - markers : 0;
    if (status == ST_OK && fill->last_seq == before && *next == first) {
        return refuse_for_space(fill);
    }
    if (status == ST_OK && markers > 0) {
        status = purge_markers(fill);
    }
    fill->has_markers = fill->has_markers && status != ST_OK;
    return status;
}

/*
 * Use up the next sequences, at most to `goal`. Only the last marker has an ack, which shows how far the
 * stream has come. The purge of the previous round's markers shares its round trip.
 */
static enum fs_status send_markers(struct fill *fill, uint64_t goal)
{
    uint64_t before = fill->last_seq, stored = 0, left = goal - before, most = fill->space / 2;
    bool has_earlier = fill->has_markers;
    if (most < PLAN_GAP_ROUND && left > most * ROUNDS_MOST) {
        return refuse_for_space(fill);
    }
    struct nats_outgoing marker = {.subject = fill->marker, .body = ""};
    enum fs_status status = api_check_right(&fill->ctx->right, fill->err);
    fill->has_markers = true;
    uint64_t rest = (left < most ? left : most) - 1;
    for (; status == ST_OK && rest > 0 && has_counters(fill); rest--) { /* copies have no headers */
        status = publish(fill, NULL);
        if (status == ST_OK && fill->pending == ACKS_MOST) {
            status = settle(fill, &stored);
        }
    }
    for (; status == ST_OK && rest > 0; rest -= marker.copies) {
        marker.copies = rest < COPIES_MOST ? (size_t)rest : COPIES_MOST;
        status = bulk_publish(fill->writer, &marker, NATS_UNNUMBERED, fill->err);
    }
    if (status == ST_OK) {
        status = publish(fill, NULL);
    }
    if (status == ST_OK && has_earlier) {
        status = purge_markers(fill);
    }
    if (status == ST_OK) {
        status = settle(fill, &stored);
    }
    fill->unused += fill->last_seq - before;
    TRY(status);
    return stored == 0 ? refuse_for_space(fill) : ST_OK;
}

/* Publish a marker for each id. One that an interrupted attempt has carried is a duplicate. */
static enum fs_status send_ids(struct fill *fill)
{
    size_t known = fill->known;
    uint64_t stored = 0, held = fill->space; /* the gap's last markers may still be there */
    enum fs_status status = fill->ids.count > fill->space * ROUNDS_MOST
                                ? refuse_for_space(fill)
                                : api_check_right(&fill->ctx->right, fill->err);
    for (size_t i = 0; status == ST_OK && i < fill->ids.count; i++, held++) {
        if (held == fill->space) {
            status = settle(fill, &stored);
            if (status == ST_OK && fill->has_markers) {
                status = purge_markers(fill);
            }
            held = 0;
        }
        const struct nats_header id = {COPY_ID, fill->ids.texts[i]};
        const struct nats_outgoing marker = {
            .subject = fill->marker, .body = "", .headers = &id, .header_count = 1};
        fill->has_markers = true;
        if (status == ST_OK) {
            status = bulk_publish(fill->writer, &marker, fill->pending++, fill->err);
        }
        if (status == ST_OK && fill->pending == ACKS_MOST) {
            status = settle(fill, &stored);
        }
    }
    if (status == ST_OK) {
        status = settle(fill, &stored);
    }
    fill->unused += stored;
    fill->carried = fill->known - known;
    return status;
}

/* What must hold before a marker is published. From afar, these share their round trips. */
enum preparation {
    PREPARE_PURGE,
    PREPARE_PAUSE,
    PREPARE_ROUTE,
    PREPARATIONS
};

struct preparing {
    const struct fill *fill;
    bool pauses;
    enum fs_status statuses[PREPARATIONS];
    struct err errs[PREPARATIONS];
};

static void prepare_part(void *context, size_t part)
{
    struct preparing *all = context;
    struct step_ctx ctx = *all->fill->ctx;
    API_REPLY(reply);
    struct fill own = *all->fill;
    const struct marker_pause pause = pause_of(&own);
    own.ctx = &ctx;
    own.reply = &reply;
    own.err = &all->errs[part];
    if (part == PREPARE_PURGE) {
        all->statuses[part] = purge_markers(&own);
    } else if (part == PREPARE_ROUTE) {
        all->statuses[part] = api_await_subject(ctx.api, pause.region, own.marker, &reply, own.err);
    } else if (all->pauses) {
        all->statuses[part] = marker_pause_begin(&ctx, &pause, own.err);
    }
}

static enum fs_status prepare(struct fill *fill, bool pauses)
{
    struct preparing all = {.fill = fill, .pauses = pauses};
    fill->has_paused = fill->has_paused || pauses;
    api_together(fill->ctx->api, PREPARATIONS, prepare_part, &all);
    for (size_t i = 0; i < PREPARATIONS; i++) {
        if (all.statuses[i] != ST_OK) {
            return err_set(fill->err, all.statuses[i], "%s", all.errs[i].text);
        }
    }
    return ST_OK;
}

static enum fs_status send_all(struct fill *fill, const struct stream_info *info,
                               const struct surplus *surplus)
{
    struct step_ctx *ctx = fill->ctx;
    struct stream_state state = info->state;
    size_t next = 0;
    enum fs_status status = open_stream(fill, info, surplus);
    bool has_markers = fill->ids.count > 0 || surplus->last_seq - state.last_seq > surplus->count;
    if (status == ST_OK) {
        status = prepare(fill, has_markers && info->consumer_count > 0);
    }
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
    if (status == ST_OK && fill->ids.count > 0) {
        status = send_ids(fill);
    }
    bulk_close(fill->writer);
    return status;
}

/* ---- the step ---- */

static void report(const struct fill *fill, const struct surplus *surplus)
{
    struct step_ctx *ctx = fill->ctx;
    bool is_refused = fill->refusal.text[0] != '\0';
    if (is_refused && fill->last_seq < surplus->last_seq) {
        step_note(ctx, "OTHER COPIES AND READERS MAY SKIP THE NEW MESSAGES UP TO %" PRIu64,
                  surplus->last_seq);
    } else {
        step_note(ctx, "messages added: %" PRIu64 "; sequences left unused: %" PRIu64 "%s",
                  fill->added, fill->unused,
                  surplus->is_unbounded ? "; A COPY DID NOT RESPOND, AND MAY SKIP NEW MESSAGES"
                                        : "");
    }
    if (fill->ids.count > 0) {
        step_append(ctx, "; message ids carried over: %zu", fill->carried);
    }
    if (fill->ids.is_unread || fill->carried < fill->ids.count) {
        step_append(ctx, "; A RETRY MAY BE STORED TWICE");
    }
    if (fill->has_unpaused && fill->unused > 0) {
        step_append(ctx, MARKER_UNPAUSED);
    }
    fill->reply->code = 0;
    (void)step_done(fill->reply, "%s%s%.300s", ctx->text, is_refused ? ": " : "",
                    fill->refusal.text);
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

struct resuming {
    struct fill *fill;
    enum fs_status status;
};

static void resume_part(void *context, size_t part)
{
    struct resuming *resuming = context;
    struct step_ctx ctx = *resuming->fill->ctx;
    const struct marker_pause pause = pause_of(resuming->fill);
    if (part == 1) {
        resuming->status =
            marker_pause_end(&ctx, &pause, &resuming->fill->has_unpaused, resuming->fill->err);
    } else if (resuming->fill->has_ids && ctx.handoff->taker == ctx.step) {
        /* The drain's info of the interim stream is too old for UNRESERVE by now. */
        bool is_read = step_query_expected(&ctx, &ctx.handoff->info) == STEP_CHECK_YES;
        ctx.handoff->received_ns = clock_mono_ns();
        ctx.handoff->taker = is_read ? ctx.step : NULL;
    }
}

static enum fs_status resume_consumers(struct fill *fill)
{
    struct resuming resuming = {fill, ST_OK};
    api_together(fill->ctx->api, 2, resume_part, &resuming);
    return resuming.status;
}

/* Undo all but the sequences. A failure stops the step, because clients must not meet any of it. */
static enum fs_status clean_up(struct fill *fill)
{
    /* The markers go before the consumers resume, which would deliver them. The private subject
     * stays until the promotion, so after a crash the next attempt knows to do all this again. */
    if (fill->has_markers) {
        TRY(purge_markers(fill));
    }
    enum fs_status status = ST_OK;
    if (fill->has_paused) {
        status = resume_consumers(fill);
        status = status == ST_REFUSED ? tolerate(fill, status) : status;
    }
    TRY(status);
    if (fill->is_open && fill->is_swap) {
        TRY(tolerate(fill, room_await_replicas(fill->ctx, fill->err)));
    }
    return fill->is_open ? change(fill, JS_STREAM_UPDATE, fill->config.text) : ST_OK;
}

/* Remove the markers of an interrupted attempt, and read the stream without them. */
static enum fs_status take_up(struct fill *fill, struct api_reply *reply, struct stream_info *info)
{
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

/* Record how far the swap's copy has mirrored, which its markers will hide from a later plan. */
static enum fs_status mark_mirrored(struct fill *fill, uint64_t last_seq)
{
    char number[NUMBER_TEXT_BYTES];
    AUTO(strbuf_destroy) struct strbuf unmarked = fill->config;
    strbuf_init(&fill->config, alloc_heap());
    number_print_u64(number, last_seq);
    return edit_with_note(unmarked.text, unmarked.length, NULL, CARRY_MIRRORED_KEY, number,
                          &fill->config, fill->err);
}

static enum fs_status fill_stream(struct fill *fill, struct api_reply *reply,
                                  struct surplus *surplus)
{
    struct stream_info info = step_info_of(reply);
    if (!info.config.is_mirror && !info.config.is_half_restored) {
        /* It already accepts writes. The owner may have promoted a swap's copy during an earlier attempt. */
        fill->has_markers = fill->is_swap && !info.config.deny_purge;
        fill->has_paused = fill->is_swap;
        return clean_up(fill);
    }
    bool has_begun = move_is_being_filled(info.config.raw);
    /* A stream that refuses purges could not take up an interrupted attempt. */
    bool reserves = step_has_planned(fill->ctx, PLAN_ORIGIN) && !info.config.deny_purge &&
                    find_reserving(fill, fill->reserving);
    enum fs_status status = read_config(fill, &info);
    if (status == ST_OK && reserves && !has_begun) {
        status = reserve_subjects(fill);
    }
    if (status == ST_OK && !has_begun && fill->is_swap) {
        status = mark_mirrored(fill, info.state.last_seq);
    }
    if (status == ST_OK && has_begun) {
        status = take_up(fill, reply, &info);
    }
    fill->last_seq = info.state.last_seq;
    /* What an interrupted attempt has added is newer than the copies' messages. */
    int64_t last_ns = !has_begun && info.state.messages > 0 ? info.last_ns : 0;
    TRY(status);
    if (!fill->is_swap) {
        TRY(surplus_read(fill->ctx, info.state.last_seq, last_ns, surplus, fill->err));
    }
    if (!fill->has_ids) {
        TRY(tolerate(fill, recent_ids_read(fill->ctx, &info, &fill->ids, fill->err)));
    }
    if (surplus->last_seq > info.state.last_seq || fill->ids.count > 0) {
        status = info.config.deny_purge ? err_set(fill->err, ST_REFUSED, "%.255s has deny_purge",
                                                  fill->ctx->step->stream)
                                        : send_all(fill, &info, surplus);
        status = tolerate(fill, status);
    }
    TRY(status);
    return clean_up(fill);
}

struct first_look {
    const struct fill *fill;
    struct api_reply *info;
};

static enum step_check look_at(struct step_ctx *ctx, size_t index, void *context)
{
    const struct first_look *look = context;
    const struct marker_pause pause = pause_of(look->fill);
    if (index == 0) {
        return step_query_stream(ctx, ctx->step->stream, look->info);
    }
    marker_pause_list(ctx, &pause);
    return STEP_CHECK_YES;
}

static enum fs_status look_and_fill(struct fill *fill, struct surplus *surplus)
{
    struct step_ctx *ctx = fill->ctx;
    struct api_reply info = {0};
    struct first_look look = {fill, &info};
    fill->has_ids = recent_ids_take(ctx, &fill->ids);
    if (fill->has_ids && fill->ids.count == 0) {
        return ST_OK; /* the drain has just seen a mirror, so no attempt has left anything behind */
    }
    enum fs_status status =
        step_check_together(ctx, fill->has_ids ? 2 : 1, look_at, &look) == STEP_CHECK_YES
            ? fill_stream(fill, &info, surplus)
            : err_set(fill->err, ST_TIMEOUT, "%s", ctx->text);
    api_reply_end(&info);
    return status;
}

static enum fs_status execute_fill(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    TEXT_BUF(consumers);
    struct fill fill = {.ctx = ctx,
                        .consumers = &consumers,
                        .planned = stream_config_of(step_body(ctx)),
                        .reply = reply,
                        .err = err,
                        .is_swap = step_has_planned(ctx, PLAN_INTERIM)};
    AUTO(surplus_end) struct surplus surplus = {0};
    strbuf_init(&fill.config, alloc_heap());
    (void)snprintf(fill.prefix, sizeof(fill.prefix), PLAN_RESTORED "%.255s" PLAN_FILLED,
                   ctx->step->stream);
    (void)snprintf(fill.pattern, sizeof(fill.pattern), "%s>", fill.prefix);
    (void)snprintf(fill.marker, sizeof(fill.marker), "%s" MARKER, fill.prefix);
    enum fs_status status = look_and_fill(&fill, &surplus);
    if (status == ST_OK) {
        report(&fill, &surplus);
    }
    if (fill.is_swap) {
        step_forward_info(ctx); /* the drain's, of the interim stream */
    }
    recent_ids_end(&fill.ids);
    strbuf_destroy(&fill.config);
    return status;
}

const struct step_ops step_ops_fill = {
    .execute = execute_fill, .drops = DROP_ACCEPTED, .state_bytes = sizeof(struct attempts)};
