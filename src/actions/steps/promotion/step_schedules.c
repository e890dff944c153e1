/*
 * step_schedules.c - SCHEDULES: make a promoted mirror fire its pending message schedules, and no others.
 *
 * Facts: a mirror stores schedules, but has no timers. When it is promoted, each replica starts those of
 *        only the blocks that it happens to have read from disk (2.15.3), and a move starts all. A
 *        mirror removes an ended schedule only if it has allow_rollup_hdrs.
 * How:   before the promotion, note the time of the last replicated message, and purge what such a
 *        mirror has kept. Afterwards, publish each pending schedule again, which replaces it. That
 *        restarts a repeating one, so a firing that it has missed is published first.
 * Rules: each publish expects the schedule's sequence, so one that has meanwhile fired, or was replaced
 *        or cancelled, stays as it is. The step can be repeated from any point.
 * See:   core/plan/promotion/plan_schedules.c; docs/variants/special-streams.md "Message schedules";
 *        tests/integration/keep_names/in_flight.py
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "actions/client/api_impl.h"
#include "actions/client/bulk.h"
#include "actions/reconcile/copy_message.h"
#include "actions/reconcile/subject_route.h"
#include "actions/steps/step_each.h"
#include "actions/streams/schedule_table.h"
#include "actions/streams/stored_message.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/hash.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

#define SINCE "schedules_since_ns" /* the step's value: the time of the last replicated message */
#define BATCH 128                  /* schedules of one journal entry */
#define IN_FLIGHT_BYTES ((size_t)1 << 20)
#define ANSWER_NS (10 * NS_PER_S)
#define FIRING_NS (2 * NS_PER_S) /* this close to its time, a server may be firing a schedule */
#define SLICE_MESSAGES 8
#define SLICES_MOST 1024

/* One schedule of a batch. Without a subject, a message is absent. */
struct item {
    const struct schedule *schedule;
    bool has_missed;
    struct stream_message message, source;
    struct strbuf storage, source_storage;
};

struct arming {
    struct step_ctx *ctx;
    struct stream_info info;
    struct schedule_table *table;
    const struct schedule *rows;
    size_t row_count, slices;
    uint64_t stream_id;
    int64_t since_ns, clock_offset_ns; /* the servers' clock is so far ahead */
    struct item items[BATCH];
    size_t item_count;
    struct bulk *writer;
    size_t pending, bytes; /* of the publishes without an ack */
    bool is_firing[2 * BATCH];
    uint64_t sent, armed, made_up, refused;
    _Atomic uint64_t purged;
    char refusal[ERR_TEXT_BYTES / 2]; /* the first */
    atomic_bool has_failed;
    struct err failure; /* the first, of the work that runs side by side */
};

static int64_t now_ns(const struct arming *arming)
{
    return wide_add(clock_wall_ns(), arming->clock_offset_ns);
}

/* End one item of step_each(). */
static bool go_on(struct arming *arming, enum fs_status status, const struct err *err)
{
    if (status != ST_OK && !atomic_exchange(&arming->has_failed, true)) {
        (void)err_set(&arming->failure, status == ST_IO ? ST_TIMEOUT : status, "%s", err->text);
    }
    return status == ST_OK;
}

static enum fs_status for_each(struct arming *arming, size_t count,
                               bool (*work)(void *context, size_t item), struct err *err)
{
    (void)step_each(arming->ctx->spare_threads, count, work, arming);
    return arming->has_failed ? err_set(err, arming->failure.status, "%s", arming->failure.text)
                              : ST_OK;
}

/* ---- reading ---- */

static bool is_queue(const struct arming *arming)
{
    return arming->info.config.retention != RETENTION_LIMITS;
}

static bool read_slice(void *context, size_t slice)
{
    struct arming *arming = context;
    const struct stream_state *state = &arming->info.state;
    struct err err = {0};
    uint64_t length = (state->last_seq - state->first_seq) / arming->slices + 1;
    uint64_t first = state->first_seq + slice * length, last = first + length - 1;
    const struct stream_range range = {.region = arming->ctx->step->region,
                                       .stream = arming->ctx->step->stream,
                                       .first = first,
                                       .last = last < state->last_seq ? last : state->last_seq,
                                       .is_bare = true,
                                       .is_queue = is_queue(arming)};
    return go_on(arming, schedule_table_read(arming->table, arming->ctx->api, &range, &err), &err);
}

/* A queue takes a request for each message, so its slices are read side by side. */
static enum fs_status read_table(struct arming *arming, struct err *err)
{
    uint64_t slices = is_queue(arming) ? arming->info.state.messages / SLICE_MESSAGES + 1 : 1;
    arming->slices = slices < SLICES_MOST ? (size_t)slices : SLICES_MOST;
    arming->table = schedule_table_new(arming->slices == 1);
    if (arming->table == NULL) {
        return err_no_memory(err);
    }
    enum fs_status status =
        for_each(arming, arming->info.state.messages > 0 ? arming->slices : 0, read_slice, err);
    arming->rows = schedule_table_sort(arming->table, &arming->row_count);
    return status;
}

/* Get the last message of a subject. Without one, out has no subject. */
static enum fs_status fetch_last(const struct arming *arming, const char *subject,
                                 struct strbuf *storage, struct stream_message *out,
                                 struct err *err)
{
    const struct plan_step *step = arming->ctx->step;
    API_REPLY(reply);
    strbuf_reset(storage);
    JSON_PUT(storage, JSON_TEXT("last_by_subj", subject));
    const struct api_request request = {.region = step->region,
                                        .subject = JS_SUBJECT(JS_MSG_GET, step->stream),
                                        .body = storage->text};
    enum fs_status status = storage->has_failed ? err_no_memory(err)
                                                : api_read(arming->ctx->api, &request, &reply, err);
    *out = (struct stream_message){0};
    TRY(status);
    if (reply.outcome != OUTCOME_OK && reply.code != JS_ERR_NO_MESSAGE) {
        return err_set(err, ST_TIMEOUT, "cannot read a schedule of %.100s: %.300s", step->stream,
                       reply.text);
    } else if (reply.outcome == OUTCOME_OK &&
               !stored_message_decode(json_span_buf(&reply.body), storage, out)) {
        return err_set(err, ST_CORRUPT, "a schedule of %.100s cannot be decoded", step->stream);
    }
    return ST_OK;
}

static bool fetch_item(void *context, size_t index)
{
    struct arming *arming = context;
    struct item *item = &arming->items[index];
    struct err err = {0};
    enum fs_status status =
        fetch_last(arming, item->schedule->subject, &item->storage, &item->message, &err);
    const char *source = stream_message_header(&item->message, "Nats-Schedule-Source");
    item->has_missed = schedule_has_missed(item->schedule, arming->since_ns, now_ns(arming));
    item->source = (struct stream_message){0};
    if (status == ST_OK && item->has_missed && source != NULL) {
        status = fetch_last(arming, source, &item->source_storage, &item->source, &err);
    }
    return go_on(arming, status, &err);
}

/* ---- ended and replaced schedules ---- */

static bool purge_stale(void *context, size_t index)
{
    struct arming *arming = context;
    struct step_ctx *ctx = arming->ctx;
    const struct schedule *schedule = &arming->rows[index];
    API_REPLY(reply);
    struct err err = {0};
    /* A client can publish on a subject with a wildcard, which as a filter would match others. */
    if (schedule_stale_before(schedule) == 0 || strpbrk(schedule->subject, "*>") != NULL) {
        return true;
    }
    /* The sequence spares a pending schedule, also one that a client has published since the read.
     * After a crash, the next read finds the stale ones that are left. */
    TEXT_BUF(body);
    JSON_PUT(&body, JSON_TEXT("filter", schedule->subject),
             JSON_UINT("seq", schedule_stale_before(schedule)));
    /* Only schedules that have ended or were replaced go, so no firing is lost. After a crash the
     * resume reads the table again, and purges the rest. */
    enum fs_status status = body.has_failed
                                ? err_no_memory(&err)
                                : step_change(ctx, JS_SUBJECT(JS_STREAM_PURGE, ctx->step->stream),
                                              body.text, &reply, &err);
    if (status == ST_OK && reply.outcome != OUTCOME_OK) {
        status = err_set(&err, reply.outcome == OUTCOME_UNKNOWN ? ST_TIMEOUT : ST_REFUSED,
                         "cannot purge the ended schedules of %.100s: %.300s", ctx->step->stream,
                         reply.text);
    }
    arming->purged += status == ST_OK ? 1 : 0;
    return go_on(arming, status, &err);
}

/* ---- publishing ---- */

static void note_refusal(struct arming *arming, const char *text)
{
    if (arming->refused++ == 0) {
        text_copy(arming->refusal, sizeof(arming->refusal), text);
    }
}

static enum fs_status await_acks(struct arming *arming, struct err *err)
{
    enum fs_status status = ST_OK;
    for (; status == ST_OK && arming->pending > 0; arming->pending--) {
        struct nats_event *part = NULL;
        struct api_reply reply = {0};
        status = bulk_take(arming->writer, ANSWER_NS, &part, err);
        if (status != ST_OK) {
            break;
        }
        api_parse_reply(&reply, part->bytes, part->length);
        if (part->status != 0 || reply.code == JS_ERR_NO_META_LEADER) {
            status =
                err_set(err, ST_TIMEOUT, "%.255s accepts no writes", arming->ctx->step->stream);
        } else if (reply.outcome == OUTCOME_OK) {
            bool is_firing = arming->is_firing[part->number % ARRAY_COUNT(arming->is_firing)];
            (*(is_firing ? &arming->made_up : &arming->armed))++;
        } else if (reply.code != JS_ERR_WRONG_LAST_SEQ && reply.code != JS_ERR_WRITE_IN_FLIGHT) {
            note_refusal(arming, reply.text);
        }
        free(part);
    }
    arming->bytes = 0;
    return status;
}

/* Publish content's payload under a stored subject, unless the item's schedule has changed. */
static enum fs_status publish(struct arming *arming, const struct item *item, const char *stored,
                              const struct stream_message *content, struct strbuf *headers,
                              struct err *err)
{
    char seq[NUMBER_TEXT_BYTES];
    enum fs_status status = ST_OK;
    bool is_firing = stored != item->message.subject;
    number_print_u64(seq, item->message.seq);
    copy_put_header(headers, "Nats-Expected-Last-Subject-Sequence", seq);
    copy_put_header(headers, "Nats-Expected-Last-Subject-Sequence-Subject", item->message.subject);
    TEXT_BUF(subject);
    if (subject_route(arming->info.config.raw, stored, &subject) != ROUTE_EXACT) {
        note_refusal(arming, "the stream no longer stores a subject of the schedule");
    } else if (subject.has_failed || headers->has_failed) {
        return err_no_memory(err);
    } else {
        const struct nats_outgoing outgoing = {.subject = subject.text,
                                               .body = content->length > 0 ? content->body : "",
                                               .body_bytes = content->length,
                                               .packed = headers->text,
                                               .packed_bytes = headers->length};
        bool has_acks = !arming->info.config.no_ack;
        arming->is_firing[arming->sent] = is_firing;
        status = bulk_publish(arming->writer, &outgoing,
                              has_acks ? arming->sent++ : NATS_UNNUMBERED, err);
        arming->pending += status == ST_OK && has_acks ? 1 : 0;
        arming->bytes += content->length;
    }
    TRY(status);
    return arming->bytes >= IN_FLIGHT_BYTES ? await_acks(arming, err) : ST_OK;
}

/* Append a message's headers, without those that held only for its first publish. */
static void put_headers(const struct stream_message *message, bool is_firing, struct strbuf *out)
{
    static const char *const starts[] = {
        COPY_ID,        COPY_TTL,         "Nats-Rollup",    "Nats-Expected-", "Nats-Batch-",
        "Nats-Trace-",  SCHEDULE_REARMED, SCHEDULE_MADE_UP, "Nats-Scheduler", "Nats-Schedule-Next",
        SCHEDULE_HEADER};
    const char *name = NULL, *value = NULL;
    strbuf_reset(out);
    for (size_t at = 0; stream_message_next(message, &at, &name, &value);) {
        bool is_kept = true;
        for (size_t i = 0; i < ARRAY_COUNT(starts) - (is_firing ? 0 : 1); i++) {
            is_kept = is_kept && strncasecmp(name, starts[i], strlen(starts[i])) != 0;
        }
        if (is_kept) {
            copy_put_header(out, name, value);
        }
    }
}

/* The message that the server would have fired. */
static enum fs_status make_up(struct arming *arming, const struct item *item,
                              struct strbuf *headers, struct err *err)
{
    static const char *const passed_on[][2] = {{"Nats-Schedule-TTL", COPY_TTL},
                                               {"Nats-Schedule-Rollup", "Nats-Rollup"}};
    const struct stream_message *content =
        item->source.subject != NULL ? &item->source : &item->message;
    const char *target = stream_message_header(&item->message, "Nats-Schedule-Target");
    char id[3 * NUMBER_TEXT_BYTES];
    put_headers(content, true, headers);
    for (size_t i = 0; i < ARRAY_COUNT(passed_on); i++) {
        const char *value = stream_message_header(&item->message, passed_on[i][0]);
        if (value != NULL) {
            copy_put_header(headers, passed_on[i][1], value);
        }
    }
    (void)snprintf(id, sizeof(id), "missed:%" PRIu64 ":%" PRIu64, arming->stream_id,
                   item->message.seq);
    copy_put_header(headers, COPY_ID, id);
    copy_put_header(headers, SCHEDULE_MADE_UP, item->message.subject);
    return target != NULL ? publish(arming, item, target, content, headers, err) : ST_OK;
}

static enum fs_status rearm(struct arming *arming, const struct item *item, struct strbuf *headers,
                            struct err *err)
{
    char text[2 * NUMBER_TEXT_BYTES];
    const char *ttl = stream_message_header(&item->message, COPY_TTL);
    int64_t expires_ns = copy_expires_ns(&item->message, 0);
    put_headers(&item->message, false, headers);
    if (ttl != NULL) { /* the time that it has left */
        number_print_i64(text, wide_count(wide_minus(expires_ns, now_ns(arming))) / NS_PER_S + 1);
        copy_put_header(headers, COPY_TTL, expires_ns != 0 ? text : ttl);
    }
    (void)snprintf(text, sizeof(text), "%" PRIu64 " %" PRIu64, item->schedule->client_seq,
                   arming->stream_id);
    copy_put_header(headers, SCHEDULE_REARMED, text);
    return publish(arming, item, item->message.subject, &item->message, headers, err);
}

/* The gate reserves ST_REFUSED and ST_TIMEOUT, so a failure is returned in the reply. */
static enum fs_status send_batch(void *context, struct api_reply *reply, struct err *)
{
    struct arming *arming = context;
    struct err err = {0};
    enum fs_status status = ST_OK;
    TEXT_BUF(headers);
    arming->sent = 0;
    for (size_t i = 0; status == ST_OK && i < arming->item_count; i++) {
        const struct item *item = &arming->items[i];
        if (item->message.subject != NULL && item->message.seq == item->schedule->seq) {
            status = item->has_missed ? make_up(arming, item, &headers, &err) : ST_OK;
            if (status == ST_OK) {
                status = rearm(arming, item, &headers, &err);
            }
        }
    }
    if (status == ST_OK) {
        status = await_acks(arming, &err);
    }
    enum outcome failure = status == ST_REFUSED ? OUTCOME_REFUSED : OUTCOME_UNKNOWN;
    reply->outcome = status == ST_OK ? OUTCOME_OK : failure;
    text_copy(reply->text, sizeof(reply->text), err.text);
    return ST_OK;
}

static enum fs_status flush(struct arming *arming, struct err *err)
{
    struct step_ctx *ctx = arming->ctx;
    API_REPLY(reply);
    if (arming->item_count == 0) {
        return ST_OK;
    }
    const char *body = JSON_BODY(JSON_UINT("first_seq", arming->items[0].schedule->seq),
                                 JSON_UINT("schedules", arming->item_count));
    const struct api_passing passing = {.region = ctx->step->region,
                                        .subject = "(each schedule's own)",
                                        .body = body,
                                        .send = send_batch,
                                        .context = arming};
    enum fs_status status = for_each(arming, arming->item_count, fetch_item, err);
    if (status == ST_OK && arming->writer == NULL) {
        status = bulk_open_writer(ctx->api, ctx->step->region, ARRAY_COUNT(arming->is_firing),
                                  &arming->writer, err);
    }
    if (status == ST_OK) {
        status = api_pass(&ctx->right, &passing, &reply, err);
    }
    if (status == ST_OK && reply.outcome != OUTCOME_OK) {
        status = err_set(err, reply.outcome == OUTCOME_UNKNOWN ? ST_TIMEOUT : ST_REFUSED,
                         "cannot publish the schedules of %.100s: %.300s", ctx->step->stream,
                         reply.text);
    }
    arming->item_count = 0;
    return status;
}

/*
 * A server that has a timer may have proposed the firing already, which no expected sequence would
 * notice. So a schedule that is about due waits, until such a firing has removed it.
 */
static enum fs_status arm_all(struct arming *arming, struct err *err)
{
    AUTO_FREE size_t *waiting = calloc(arming->row_count + 1, sizeof(*waiting));
    size_t count = 0;
    int64_t latest_ns = 0;
    if (waiting == NULL) {
        return err_no_memory(err);
    }
    for (size_t i = 0; i < arming->row_count; i++) {
        const struct schedule *row = &arming->rows[i];
        int64_t left_ns = wide_minus(row->due_ns, now_ns(arming));
        if (!schedule_is_pending(row) || row->rearmed_in == arming->stream_id) {
            continue;
        }
        if (left_ns > -FIRING_NS && left_ns < FIRING_NS) {
            waiting[count++] = i;
            latest_ns = wide_later(latest_ns, row->due_ns);
            continue;
        }
        arming->items[arming->item_count++].schedule = row;
        if (arming->item_count == BATCH) {
            TRY(flush(arming, err));
        }
    }
    TRY(flush(arming, err));
    if (count > 0) {
        wait_sleep(wide_minus(latest_ns + FIRING_NS, now_ns(arming)));
    }
    for (size_t i = 0; i < count; i++) {
        arming->items[arming->item_count++].schedule = &arming->rows[waiting[i]];
        if (arming->item_count == BATCH || i + 1 == count) {
            TRY(flush(arming, err));
        }
    }
    return ST_OK;
}

/* ---- the step ---- */

static enum fs_status prepare_mirror(struct arming *arming, struct api_reply *reply,
                                     struct err *err)
{
    char text[NUMBER_TEXT_BYTES];
    if (arming->info.config.is_mirror && arming->info.has_last_ts) {
        number_print_i64(text, arming->info.last_ns);
        TRY(step_keep(arming->ctx, SINCE, text, err));
    }
    if (!arming->info.config.allow_rollup_hdrs && !arming->info.config.deny_purge) {
        TRY(read_table(arming, err));
        TRY(for_each(arming, arming->row_count, purge_stale, err));
    }
    (void)snprintf(reply->text, sizeof(reply->text), "ended or replaced schedules purged: %" PRIu64,
                   (uint64_t)arming->purged);
    return ST_OK;
}

static enum fs_status arm_table(struct arming *arming, struct err *err)
{
    TRY(read_table(arming, err));
    TRY(for_each(arming, arming->row_count, purge_stale, err));
    return arm_all(arming, err);
}

static enum fs_status arm_stream(struct arming *arming, struct api_reply *reply, struct err *err)
{
    struct step_ctx *ctx = arming->ctx;
    struct json_span created = json_get(arming->info.raw, "created"); /* its text is hashed */
    if (!arming->info.config.allow_msg_schedules) {
        (void)snprintf(reply->text, sizeof(reply->text),
                       "NO SCHEDULE FIRES, because %.255s lacks allow_msg_schedules",
                       ctx->step->stream);
        return ST_OK;
    }
    arming->stream_id = hash_finish(hash_bytes(HASH_SEED, created.text, created.length)) | 1;
    (void)json_get_i64(json_span_text(step_value_of(ctx, ctx->step->expect, SINCE)), "",
                       &arming->since_ns);
    if (arming->info.has_ts) {
        arming->clock_offset_ns = wide_minus(arming->info.ts_ns, clock_wall_ns());
    }
    enum fs_status status = arm_table(arming, err);
    int length = snprintf(reply->text, sizeof(reply->text),
                          "schedules restarted: %" PRIu64 "; missed firings published: %" PRIu64,
                          arming->armed, arming->made_up);
    if (arming->info.config.no_ack) {
        text_copy(reply->text, sizeof(reply->text),
                  "the schedules were published again; a stream with no_ack does not confirm that");
    } else if (arming->refused > 0) {
        (void)snprintf(reply->text + length, sizeof(reply->text) - (size_t)length,
                       "; %" PRIu64 " WERE REFUSED, AND MAY NEVER FIRE: %s", arming->refused,
                       arming->refusal);
    }
    return status;
}

static enum fs_status execute_schedules(struct step_ctx *ctx, struct api_reply *reply,
                                        struct err *err)
{
    AUTO_FREE struct arming *arming = calloc(1, sizeof(*arming));
    API_REPLY(described);
    if (arming == NULL) {
        return err_no_memory(err);
    }
    for (size_t i = 0; i < BATCH; i++) {
        strbuf_init(&arming->items[i].storage, alloc_heap());
        strbuf_init(&arming->items[i].source_storage, alloc_heap());
    }
    bool is_read = step_query_stream(ctx, ctx->step->stream, &described) == STEP_CHECK_YES;
    arming->ctx = ctx;
    arming->info = step_info_of(&described);
    enum fs_status status = ST_OK;
    if (!is_read || !arming->info.has_state) {
        status = err_set(err, ST_TIMEOUT, "%.100s: %.300s", ctx->step->stream, ctx->text);
    } else if (step_has_planned(ctx, PLAN_BEFORE)) {
        status = prepare_mirror(arming, reply, err);
    } else {
        status = arm_stream(arming, reply, err);
    }
    reply->outcome = status == ST_OK ? OUTCOME_OK : reply->outcome;
    for (size_t i = 0; i < BATCH; i++) {
        strbuf_destroy(&arming->items[i].storage);
        strbuf_destroy(&arming->items[i].source_storage);
    }
    bulk_close(arming->writer);
    schedule_table_free(arming->table);
    return status;
}

const struct step_ops step_ops_schedules = {.execute = execute_schedules, .drops = DROP_NAMED};
