/*
 * step_adopt.c - ADOPT: a consumer on a reclaimed stream, at its ack floor and with its own config.
 *
 * Why:   servers refuse an application's CreateOrUpdateConsumer if the deliver policy differs, so a
 *        consumer that was recreated by_start_sequence keeps such an application from starting.
 * How:   it is created with its own policy, and closed to its clients: a pull consumer refuses all
 *        but very short requests, and a push consumer delivers to a subject without subscribers. It
 *        is then reset to its floor (from 2.14 on), or its old messages are fetched and
 *        acknowledged. A last update opens it. Where neither would work, as for the policy `new`,
 *        the consumer is preset: the stream is created by restoring a snapshot that has no messages,
 *        and has the closed consumer at its floor. If all that fails, it becomes by_start_sequence.
 * Rules: an existing consumer of that name without our mark is left unchanged. No message after the
 *        floor is ever acknowledged here.
 * See:   core/plan_step.h; docs/OPERATIONS.md "Keeping stream names"
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "actions/stream/consumer_skip.h"
#include "actions/stream/consumer_start.h"
#include "actions/stream/empty_snapshot.h"
#include "actions/stream/stored_message.h"
#include "actions/stream/stream_reader.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/json_out.h"
#include "farshore/core/move.h"
#include "farshore/core/stream_limits.h"
#include "farshore/core/stream_ref.h"
#include "step_snapshot.h"

#define NO_CONSUMER 10014
#define MARK "farshore: being moved to its ack floor" /* description while it is closed */
#define PRESET_MARK "farshore: waiting for its stream's messages"
#define NAME_TAKEN 10130
#define CLOSING_EDITS 4
#define SETTLE_NS (5 * NS_PER_S)
#define POLL_NS (20 * NS_PER_MS)

/* Whether a consumer exists and is still closed to its clients, and why. */
enum closure {
    NOT_CLOSED,
    CLOSED_MOVING, /* by an interrupted run, which may have fetched and not acknowledged messages */
    CLOSED_PRESET,
};

struct adoption {
    struct step_ctx *ctx;
    char interim[STREAM_NAME_BYTES];
    const char *name;
    struct json_span config;
    struct json_span start;    /* PLAN_START, if the floor of 0 is not where it started */
    uint64_t floor;            /* the consumer's ack floor */
    struct stream_state state; /* of the new stream */
    bool is_queue, is_in_memory;
    bool is_parked; /* the stream has no subjects yet, so no message arrives meanwhile */
    bool replaces;  /* the stream has max_msgs_per_subject */
    bool may_reuse; /* sequences may be reused: the newest messages may have expired uncopied */
    struct api_reply *reply;
    struct err *err;
};

/* ---- requests ---- */

static enum step_check query_consumer(struct step_ctx *ctx, const char *stream, const char *name,
                                      struct api_reply *reply)
{
    char subject[STEP_SUBJECT_BYTES];
    (void)snprintf(subject, sizeof(subject), "$JS.API.CONSUMER.INFO.%.255s.%.255s", stream, name);
    enum step_check checked = step_query(ctx, subject, NULL, reply);
    return checked == STEP_CHECK_NO && reply->code != NO_CONSUMER ? STEP_CHECK_NO_RESPONSE
                                                                  : checked;
}

/* Send CONSUMER.<verb>. Returns ST_OK only if the servers confirmed it. */
static enum fs_status send_request(const struct adoption *adoption, const char *verb,
                                   const char *body)
{
    struct step_ctx *ctx = adoption->ctx;
    char subject[STEP_SUBJECT_BYTES];
    (void)snprintf(subject, sizeof(subject), "$JS.API.CONSUMER.%s.%.255s.%.255s", verb,
                   ctx->step->stream, adoption->name);
    const struct api_request request = {
        .region = ctx->step->region, .subject = subject, .body = body};
    const struct api_reply *reply = adoption->reply;
    enum fs_status status =
        api_change(ctx->api, &ctx->right, &request, adoption->reply, adoption->err);
    if (status == ST_OK && reply->outcome != OUTCOME_OK) {
        bool may_pass =
            reply->outcome == OUTCOME_UNKNOWN || reply->is_unsent || reply->status >= 500;
        return err_set(adoption->err, may_pass ? ST_TIMEOUT : ST_REFUSED, "consumer %.200s: %.250s",
                       adoption->name, reply->text);
    }
    return status;
}

/* Create or update the consumer with its own config plus these edits. */
static enum fs_status put(const struct adoption *adoption, const struct edit *edits, size_t count)
{
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    struct json_out out = json_out_object(&body);
    json_text(&out, "stream_name", adoption->ctx->step->stream);
    enum fs_status status = edit_object(adoption->config.text, adoption->config.length, edits,
                                        count, json_out_key(&out, "config"), adoption->err);
    json_close(&out, '}');
    status = status == ST_OK
                 ? send_request(adoption, consumer_create_verb(adoption->config), body.text)
                 : status;
    strbuf_destroy(&body);
    return status;
}

static bool is_push(const struct adoption *adoption)
{
    return json_has(adoption->config, "deliver_subject");
}

/* A paused consumer does not deliver its old messages to farshore either. */
static bool must_unpause(const struct adoption *adoption)
{
    int64_t until_ns = 0;
    return !is_push(adoption) && plan_step_value(adoption->ctx->step, PLAN_CAN_RESET) == NULL &&
           json_get_time(adoption->config, "pause_until", &until_ns) && until_ns > clock_wall_ns();
}

/* An update cannot change pause_until, so send CONSUMER.PAUSE. ST_END if that is denied. */
static enum fs_status pause_again(const struct adoption *adoption)
{
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    struct json_out out = json_out_object(&body);
    json_raw_span(&out, "pause_until", json_get(adoption->config, "pause_until"));
    json_close(&out, '}');
    enum fs_status status = send_request(adoption, "PAUSE", body.text);
    strbuf_destroy(&body);
    return status == ST_REFUSED && adoption->reply->is_denied ? ST_END : status;
}

/* List the edits that close the consumer to its clients. Returns their number. */
static size_t list_closing(const struct adoption *adoption, const char *mark,
                           char expires[NUMBER_TEXT_BYTES], struct edit out[CLOSING_EDITS])
{
    out[0] = (struct edit){"description", mark};
    if (is_push(adoption)) {
        out[1] = (struct edit){"deliver_subject", "\"_HELD.consumer\""};
        return 2;
    }
    number_print_i64(expires, CONSUMER_SKIP_EXPIRES_NS + NS_PER_MS);
    out[1] = (struct edit){"max_expires", expires};
    out[2] = (struct edit){"max_batch", NULL};
    out[3] = (struct edit){"max_bytes", NULL};
    return CLOSING_EDITS;
}

static enum fs_status put_closed(const struct adoption *adoption)
{
    char expires[NUMBER_TEXT_BYTES];
    struct edit edits[CLOSING_EDITS + 1];
    size_t count = list_closing(adoption, "\"" MARK "\"", expires, edits);
    if (must_unpause(adoption)) {
        edits[count++] = (struct edit){"pause_until", NULL};
    }
    return put(adoption, edits, count);
}

static enum fs_status put_by_sequence(const struct adoption *adoption)
{
    char start[NUMBER_TEXT_BYTES];
    number_print_u64(start, adoption->floor + 1);
    const struct edit edits[] = {{"deliver_policy", "\"by_start_sequence\""},
                                 {"opt_start_time", NULL},
                                 {"opt_start_seq", start}};
    return put(adoption, edits, ARRAY_COUNT(edits));
}

/* ---- advancing a consumer to its floor ---- */

/* Count the messages that match the consumer's filters, from `first` up to its floor. */
static enum fs_status count_in(const struct adoption *adoption, const char *stream, uint64_t first,
                               uint64_t *out)
{
    struct step_ctx *ctx = adoption->ctx;
    struct stream_range range = {
        .region = ctx->step->region,
        .stream = stream,
        .first = first > adoption->state.first_seq ? first : adoption->state.first_seq,
        .filters_of = adoption->config};
    uint64_t all = 0, later = 0;
    *out = 0;
    if (range.first > adoption->floor) {
        return ST_OK;
    }
    enum fs_status status = stream_reader_count(ctx->api, &range, &all, adoption->err);
    range.first = adoption->floor + 1;
    status =
        status == ST_OK ? stream_reader_count(ctx->api, &range, &later, adoption->err) : status;
    *out = all > later ? all - later : 0;
    return status;
}

/* Count the messages to skip. The interim stream no longer changes, so its count is exact, but with
 * a per-subject limit it has values that the new stream has replaced. */
static enum fs_status count_old(const struct adoption *adoption, uint64_t first, uint64_t *out)
{
    enum fs_status status = adoption->replaces && !adoption->is_queue
                                ? count_in(adoption, adoption->ctx->step->stream, first, out)
                                : ST_REFUSED;
    if (status == ST_REFUSED) { /* a count can also be refused by max_consumers */
        err_reset(adoption->err);
        status = count_in(adoption, adoption->interim, first, out);
    }
    return status;
}

struct position {
    uint64_t delivered, deliveries, unacked;
    uint64_t max_batch; /* as set by the server; 0 if none */
};

/* Read the consumer's position once no ack is pending, or after SETTLE_NS. */
static enum fs_status read_position(const struct adoption *adoption, struct position *out)
{
    struct step_ctx *ctx = adoption->ctx;
    struct api_reply info = {0};
    enum step_check checked = query_consumer(ctx, ctx->step->stream, adoption->name, &info);
    for (int64_t until_ns = clock_mono_ns() + SETTLE_NS;
         (checked != STEP_CHECK_YES ||
          json_u64(json_span_buf(&info.body), "num_ack_pending") > 0) &&
         clock_mono_ns() < until_ns;) {
        clock_sleep_ns(POLL_NS);
        checked = query_consumer(ctx, ctx->step->stream, adoption->name, &info);
    }
    out->delivered = json_u64(json_span_buf(&info.body), "delivered.stream_seq");
    out->deliveries = json_u64(json_span_buf(&info.body), "delivered.consumer_seq");
    out->unacked = json_u64(json_span_buf(&info.body), "num_ack_pending");
    out->max_batch = json_u64(json_span_buf(&info.body), "config.max_batch");
    api_reply_end(&info);
    return checked == STEP_CHECK_YES
               ? ST_OK
               : err_set(adoption->err, ST_TIMEOUT, "consumer %.200s does not respond: %.200s",
                         adoption->name, ctx->text);
}

/* Fetch and acknowledge the messages up to the floor. ST_END if that is not possible. */
static enum fs_status skip_old(const struct adoption *adoption, struct position position)
{
    struct step_ctx *ctx = adoption->ctx;
    const struct stream_state *state = &adoption->state;
    struct consumer_skip skip = {.region = ctx->step->region,
                                 .stream = ctx->step->stream,
                                 .consumer = adoption->name,
                                 .last_seq = adoption->floor,
                                 .max_batch = position.max_batch,
                                 .needs_acks =
                                     !json_is_text(adoption->config, "ack_policy", "none")};
    enum fs_status status = count_old(adoption, position.delivered + 1, &skip.count);
    if (status == ST_REFUSED && position.deliveries == 0 &&
        text_equal(adoption->interim, ctx->step->stream)) {
        /* It may have taken the last of max_consumers, and a count needs one too. */
        err_reset(adoption->err);
        status = send_request(adoption, "DELETE", NULL);
        status =
            status == ST_OK ? count_old(adoption, position.delivered + 1, &skip.count) : status;
        status = status == ST_OK ? put_closed(adoption) : status;
    }
    if (status != ST_OK || skip.count == 0) {
        return status;
    }
    double bytes = state->messages > 0
                       ? (double)skip.count * (double)state->bytes / (double)state->messages
                       : 0;
    if (is_push(adoption) || json_has(adoption->config, "priority_groups") ||
        json_is_text(adoption->config, "replay_policy", "original") ||
        (!adoption->is_queue && (skip.count > SKIP_MOST_MSGS || bytes > (double)SKIP_MOST_BYTES))) {
        return ST_END;
    }
    status = consumer_skip(ctx->api, &ctx->right, &skip, adoption->err);
    return status == ST_OK        ? read_position(adoption, &position)
           : status == ST_TIMEOUT ? ST_END
                                  : status;
}

/* A 2.10 replica whose newest message was deleted finds none by time, and starts the consumer at
 * the stream's end. Returns ST_END if that happened. */
static enum fs_status check_start_time(const struct adoption *adoption, uint64_t delivered)
{
    struct step_ctx *ctx = adoption->ctx;
    struct stored_message next = {0};
    struct api_reply reply = {0};
    int64_t start_ns = 0;
    if (delivered <= adoption->floor || delivered < adoption->state.last_seq ||
        !json_get_time(adoption->config, "opt_start_time", &start_ns)) {
        return ST_OK;
    }
    enum fs_status status = stored_message_query(ctx->api, ctx->step->region, ctx->step->stream,
                                                 adoption->floor + 1, &reply, &next, adoption->err);
    api_reply_end(&reply);
    if (status != ST_OK) {
        return status == ST_END ? ST_OK : status;
    }
    return next.seq <= delivered && next.at_ns >= start_ns ? ST_END : ST_OK;
}

static enum fs_status move_to_floor(const struct adoption *adoption, bool is_at_start)
{
    char body[48];
    struct position position = {0};
    enum fs_status status = read_position(adoption, &position);
    if (status != ST_OK || is_at_start || position.delivered >= adoption->floor) {
        return status == ST_OK ? check_start_time(adoption, position.delivered) : status;
    }
    if (plan_step_value(adoption->ctx->step, PLAN_CAN_RESET) == NULL) {
        return skip_old(adoption, position);
    }
    (void)snprintf(body, sizeof(body), "{\"seq\":%" PRIu64 "}", adoption->floor + 1);
    status = send_request(adoption, "RESET", body);
    return status == ST_REFUSED && adoption->reply->outcome == OUTCOME_REFUSED ? ST_END : status;
}

/* True if the deliver policy's start does not depend on when the consumer is created. Other
 * policies would miss the messages since the floor. So would a start beyond the stream's end, where
 * sequences of lost messages may be reused. */
static bool has_fixed_start(const struct adoption *adoption)
{
    return !json_has(adoption->config, "deliver_policy") ||
           json_is_text(adoption->config, "deliver_policy", "all") ||
           json_is_text(adoption->config, "deliver_policy", "by_start_time") ||
           (json_is_text(adoption->config, "deliver_policy", "by_start_sequence") &&
            json_u64(adoption->config, "opt_start_seq") <= adoption->state.last_seq + 1);
}

static enum fs_status recreate_by_sequence(const struct adoption *adoption)
{
    enum fs_status status = send_request(adoption, "DELETE", NULL);
    return status == ST_OK ? put_by_sequence(adoption) : status;
}

static enum fs_status create(const struct adoption *adoption, bool is_begun)
{
    enum fs_status status = is_begun ? send_request(adoption, "DELETE", NULL) : ST_OK;
    bool is_at_end = adoption->floor >= adoption->state.last_seq &&
                     json_is_text(adoption->config, "deliver_policy", "new");
    if (status == ST_OK && adoption->is_parked &&
        (is_at_end || (adoption->state.messages == 0 && !has_fixed_start(adoption) &&
                       !json_has(adoption->config, "opt_start_seq")))) {
        return put(adoption, NULL, 0);
    }
    if (status != ST_OK || !has_fixed_start(adoption)) {
        return status == ST_OK ? put_by_sequence(adoption) : status;
    }
    bool is_at_start = adoption->floor < adoption->state.first_seq || adoption->floor == 0 ||
                       adoption->floor < json_u64(adoption->config, "opt_start_seq");
    if (is_at_start && !json_has(adoption->config, "opt_start_time")) {
        return put(adoption, NULL, 0);
    }
    status = put_closed(adoption);
    status = status == ST_OK ? move_to_floor(adoption, is_at_start) : status;
    status = status == ST_OK && must_unpause(adoption) ? pause_again(adoption) : status;
    if (status == ST_END && !adoption->is_queue) { /* a work queue allows only the policy "all" */
        return recreate_by_sequence(adoption);
    }
    return status == ST_OK || status == ST_END ? put(adoption, NULL, 0) : status;
}

/*
 * Open a preset consumer. It is before its floor if it is in memory, or if the interim stream's
 * consumer went on. It is past its floor if the messages between are not its own, or if a client
 * pulled them without waiting. In any other case the servers did not keep its position.
 */
static enum fs_status open_preset(const struct adoption *adoption)
{
    struct position position = {0};
    enum fs_status status = read_position(adoption, &position);
    if (status == ST_OK && position.delivered <= adoption->floor) {
        status = position.unacked > 0 ? ST_END : skip_old(adoption, position);
    } else if (status == ST_OK) {
        struct adoption ahead = *adoption;
        uint64_t passed = 0;
        ahead.floor = position.delivered;
        status = count_old(&ahead, adoption->floor + 1, &passed);
        bool is_in_memory = adoption->is_in_memory || json_is_true(adoption->config, "mem_storage");
        if (status == ST_OK && passed > (is_in_memory ? 0 : position.deliveries)) {
            status = ST_END;
        }
    }
    return status == ST_END  ? recreate_by_sequence(adoption)
           : status == ST_OK ? put(adoption, NULL, 0)
                             : status;
}

/* ---- one consumer ---- */

static bool is_reader(const struct plan_step *step, const char *name)
{
    return step_lists(json_span_text(plan_step_value(step, PLAN_READERS_OF)), name);
}

/*
 * The new stream may reuse the sequences after the interim stream's last message, and those messages must
 * be delivered. So the floor is lowered to a message that the interim stream holds.
 */
static enum fs_status lower_floor(struct adoption *adoption)
{
    struct step_ctx *ctx = adoption->ctx;
    struct stored_message next = {0};
    struct api_reply reply = {0};
    enum fs_status status = ST_OK;
    uint64_t held = 0, high = adoption->floor;
    for (uint64_t from = high; held < high && (status == ST_OK || status == ST_END);
         from = held + (high - held + 1) / 2) {
        status = stored_message_query(ctx->api, ctx->step->region, adoption->interim, from, &reply,
                                      &next, adoption->err);
        high = status == ST_END ? from - 1 : high;
        held = status != ST_OK ? held : next.seq < high ? next.seq : high;
    }
    api_reply_end(&reply);
    adoption->floor = held;
    return status == ST_END ? ST_OK : status;
}

/* Correct the recorded floor by what the interim stream, and its consumer of that name, show. */
static enum fs_status find_floor(struct adoption *adoption, bool is_of_mirror)
{
    struct step_ctx *ctx = adoption->ctx;
    struct api_reply reply = {0};
    struct consumer_start start = {.region = ctx->step->region,
                                   .stream = adoption->interim,
                                   .config = adoption->config,
                                   .delivered_seq = json_u64(adoption->start, "delivered_seq"),
                                   .may_be_older = json_is_true(adoption->start, "may_be_older"),
                                   .deliveries = json_u64(adoption->start, "deliveries")};
    uint64_t done = 0;
    enum fs_status status =
        json_get_i64(adoption->start, "created_ns", &start.created_ns) && start.created_ns > 0
            ? consumer_start_find(ctx->api, &start, &adoption->floor, adoption->err)
            : ST_OK;
    enum step_check checked = is_of_mirror || status != ST_OK
                                  ? STEP_CHECK_NO
                                  : query_consumer(ctx, adoption->interim, adoption->name, &reply);
    if (checked == STEP_CHECK_YES && step_read_done(json_span_buf(&reply.body), &done) &&
        done > adoption->floor) {
        adoption->floor = done;
    }
    api_reply_end(&reply);
    if (checked == STEP_CHECK_NO_RESPONSE) {
        return err_set(adoption->err, ST_TIMEOUT, "consumer %.200s: %.250s", adoption->name,
                       ctx->text);
    }
    return status == ST_OK && adoption->may_reuse ? lower_floor(adoption) : status;
}

static enum fs_status read_stream(struct adoption *adoption)
{
    struct step_ctx *ctx = adoption->ctx;
    struct api_reply reply = {0};
    enum step_check checked = step_query_stream(ctx, ctx->step->stream, &reply);
    struct json_span info = json_span_buf(&reply.body);
    bool is_known =
        checked == STEP_CHECK_YES && stream_state_read(json_get(info, "state"), &adoption->state);
    adoption->is_queue = json_is_text(info, "config.retention", "workqueue");
    adoption->is_parked = move_is_half_restored(json_get(info, "config"));
    adoption->is_in_memory = json_is_text(info, "config.storage", "memory");
    adoption->replaces = json_u64(info, "config.max_msgs_per_subject") > 0;
    adoption->may_reuse = json_is_true(info, "config.allow_msg_ttl");
    api_reply_end(&reply);
    return is_known ? ST_OK
                    : err_set(adoption->err, ST_TIMEOUT, "consumer %.200s: %.250s", adoption->name,
                              ctx->text);
}

/* YES if the consumer exists and is open to its clients. config is its intended config. */
static enum step_check check_consumer(struct step_ctx *ctx, const char *name,
                                      struct json_span config, enum closure *closure)
{
    struct api_reply reply = {0};
    char policy[32] = "all";
    enum step_check checked = query_consumer(ctx, ctx->step->stream, name, &reply);
    struct json_span info = json_span_buf(&reply.body);
    *closure = checked != STEP_CHECK_YES                               ? NOT_CLOSED
               : json_is_text(info, "config.description", MARK)        ? CLOSED_MOVING
               : json_is_text(info, "config.description", PRESET_MARK) ? CLOSED_PRESET
                                                                       : NOT_CLOSED;
    (void)json_get_text(config, "deliver_policy", policy, sizeof(policy));
    if (checked == STEP_CHECK_YES) {
        bool is_kept = json_is_text(info, "config.deliver_policy", policy) &&
                       json_u64(info, "config.opt_start_seq") == json_u64(config, "opt_start_seq");
        (void)snprintf(
            ctx->text, sizeof(ctx->text), "the consumer resumes after message %" PRIu64 "%s",
            json_u64(info, "delivered.stream_seq"),
            *closure != NOT_CLOSED ? ", and is still closed to its clients"
            : is_kept              ? ", with its own deliver policy"
                      : "; ITS DELIVER POLICY IS NOW by_start_sequence, so servers refuse an "
                        "application's own create or update of it");
    }
    api_reply_end(&reply);
    return *closure != NOT_CLOSED ? STEP_CHECK_NO : checked;
}

static enum fs_status adopt(struct adoption *adoption)
{
    enum closure closure = NOT_CLOSED;
    enum step_check checked =
        check_consumer(adoption->ctx, adoption->name, adoption->config, &closure);
    if (checked != STEP_CHECK_NO) {
        return checked == STEP_CHECK_YES
                   ? ST_OK
                   : err_set(adoption->err, ST_TIMEOUT, "consumer %.200s: %.250s", adoption->name,
                             adoption->ctx->text);
    }
    enum fs_status status = read_stream(adoption);
    if (status == ST_OK) {
        status = find_floor(adoption, is_reader(adoption->ctx->step, adoption->name));
    }
    if (status != ST_OK) {
        return status;
    }
    return closure == CLOSED_PRESET ? open_preset(adoption)
                                    : create(adoption, closure == CLOSED_MOVING);
}

/* ---- presets ---- */

/* Add a recorded consumer to the snapshot, closed. Its last update restores what is changed here. */
static enum fs_status add_preset(struct step_ctx *ctx, struct json_span row,
                                 struct strbuf *snapshot, struct err *err)
{
    char name[STREAM_NAME_BYTES] = "", expires[NUMBER_TEXT_BYTES];
    struct edit edits[CLOSING_EDITS + 3];
    struct strbuf created, config;
    int64_t created_ns = 0;
    struct adoption adoption = {.ctx = ctx,
                                .name = name,
                                .config = json_get(row, "config"),
                                .start = json_get(row, PLAN_START),
                                .floor = json_u64(row, "ack_seq"),
                                .may_reuse =
                                    json_is_true(json_span_text(ctx->body), "allow_msg_ttl"),
                                .err = err};
    (void)json_get_text(row, "name", name, sizeof(name));
    text_copy(adoption.interim, sizeof(adoption.interim), ctx->step->expect);
    strbuf_init(&created, alloc_heap());
    strbuf_init(&config, alloc_heap());
    size_t count = list_closing(&adoption, "\"" PRESET_MARK "\"", expires, edits);
    /* The next failover may derive its start from this time. */
    char time[DURATION_TEXT_BYTES];
    (void)json_get_i64(row, "created_ns", &created_ns);
    (void)time_print_iso(time, created_ns > 0 ? created_ns : NS_PER_S);
    strbuf_put_json(&created, time);
    edits[count++] = (struct edit){"Created", created.text};
    if (json_u64(adoption.config, "num_replicas") > 1) { /* the copy may begin with one replica */
        edits[count++] = (struct edit){"num_replicas", "0"};
    }
    if (json_has(adoption.config, "durable_name")) { /* it has no clients during the copy */
        edits[count++] = (struct edit){"inactive_threshold", NULL};
    }
    /* The interim stream's consumer of that name may be a reader, so it is ignored until ADOPT. */
    enum fs_status status = find_floor(&adoption, true);
    if (status == ST_OK) {
        status =
            edit_object(adoption.config.text, adoption.config.length, edits, count, &config, err);
    }
    if (status == ST_OK) {
        empty_snapshot_add_consumer(snapshot, name, json_span_buf(&config), adoption.floor);
    }
    strbuf_destroy(&config);
    strbuf_destroy(&created);
    return status;
}

static enum fs_status send_to_stream(struct step_ctx *ctx, const char *verb, const char *body,
                                     struct api_reply *reply, struct err *err)
{
    char subject[STEP_SUBJECT_BYTES];
    (void)snprintf(subject, sizeof(subject), "$JS.API.STREAM.%s.%.255s", verb, ctx->step->stream);
    const struct api_request request = {
        .region = ctx->step->region, .subject = subject, .body = body, .wait_ns = 2 * SETTLE_NS};
    return api_change(ctx->api, &ctx->right, &request, reply, err);
}

/* A restore that did not finish leaves the name taken, by no stream. Delete that leftover, once a
 * stream that another client may be creating would have appeared. */
static enum fs_status free_name(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    clock_sleep_ns(restore_dropped_ns(0));
    bool is_leftover = step_query_stream(ctx, ctx->step->stream, reply) == STEP_CHECK_NO &&
                       reply->code == API_NO_STREAM;
    return is_leftover ? send_to_stream(ctx, "DELETE", NULL, reply, err) : ST_OK;
}

/* Returns ST_END if the servers do not restore the snapshot. */
static enum fs_status restore(struct step_ctx *ctx, const struct strbuf *snapshot,
                              struct api_reply *reply, struct err *err)
{
    char subject[NATS_SUBJECT_BYTES];
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    strbuf_printf(&body, "{\"config\":%s,\"state\":{}}", ctx->body);
    enum fs_status status = body.has_failed || snapshot->has_failed
                                ? err_set(err, ST_NO_MEMORY, "out of memory")
                                : send_to_stream(ctx, "RESTORE", body.text, reply, err);
    if (status == ST_OK && reply->outcome == OUTCOME_REFUSED && reply->code == NAME_TAKEN) {
        status = free_name(ctx, reply, err);
        status = status == ST_OK ? send_to_stream(ctx, "RESTORE", body.text, reply, err) : status;
    }
    strbuf_destroy(&body);
    if (status != ST_OK || reply->outcome != OUTCOME_OK) {
        return status == ST_OK && reply->outcome == OUTCOME_REFUSED ? ST_END : status;
    }
    ctx->was_sent = true;
    status = json_get_text(json_span_buf(&reply->body), "deliver_subject", subject, sizeof(subject))
                 ? empty_snapshot_send(ctx->api, &ctx->right, ctx->step->region, subject, snapshot,
                                       reply, err)
                 : ST_REFUSED;
    if (status == ST_REFUSED || (status == ST_OK && reply->outcome == OUTCOME_REFUSED)) {
        err_reset(err);
        status = free_name(ctx, reply, err);
        return status == ST_OK ? ST_END : status;
    }
    return status;
}

enum fs_status step_send_with_presets(struct step_ctx *ctx, struct api_reply *reply,
                                      struct err *err)
{
    const char *presets = plan_step_value(ctx->step, PLAN_PRESETS);
    struct strbuf snapshot;
    enum fs_status status = presets != NULL ? ST_OK : ST_END;
    strbuf_init(&snapshot, alloc_heap());
    for (struct json_list rows = json_list(json_span_text(presets), "");
         status == ST_OK && json_list_object(&rows);) {
        status = add_preset(ctx, rows.item, &snapshot, err);
    }
    if (status == ST_OK) {
        empty_snapshot_finish(&snapshot, ctx->step->stream);
        status = restore(ctx, &snapshot, reply, err);
    } else if (status == ST_REFUSED) { /* a consumer must not keep the stream from being created */
        err_reset(err);
        status = ST_END;
    }
    strbuf_destroy(&snapshot);
    return status == ST_END ? step_send(ctx, reply, err) : status;
}

/* ---- the step ---- */

static void read_interim(const struct plan_step *step, char out[STREAM_NAME_BYTES])
{
    out[0] = '\0';
    (void)json_get_text(json_span_text(plan_step_value(step, PLAN_INTERIM)), "", out,
                        STREAM_NAME_BYTES);
}

/* Advance to the next listed consumer that outlives its client and is not a mirror's reader. */
static bool next_follower(const struct plan_step *step, struct json_list *rows,
                          char name[STREAM_NAME_BYTES])
{
    while (json_list_object(rows)) {
        struct json_span config = json_get(rows->item, "config");
        if (consumer_outlives_client(config) &&
            consumer_read_name(config, name, STREAM_NAME_BYTES) && !is_reader(step, name)) {
            return true;
        }
    }
    return false;
}

static enum step_check check_rest(struct step_ctx *ctx)
{
    char interim[STREAM_NAME_BYTES], name[STREAM_NAME_BYTES];
    struct strbuf list;
    struct err err = {0};
    size_t count = 0;
    enum closure closure = NOT_CLOSED;
    read_interim(ctx->step, interim);
    strbuf_init(&list, alloc_heap());
    bool is_listed =
        api_list_consumers(ctx->api, ctx->step->region, interim, &list, NULL, &err) == ST_OK;
    enum step_check checked = is_listed ? STEP_CHECK_YES : STEP_CHECK_NO_RESPONSE;
    text_copy(ctx->text, sizeof(ctx->text), err.text);
    for (struct json_list rows = json_list(json_span_buf(&list), "");
         checked == STEP_CHECK_YES && next_follower(ctx->step, &rows, name); count++) {
        checked = check_consumer(ctx, name, json_get(rows.item, "config"), &closure);
    }
    if (checked == STEP_CHECK_YES) {
        (void)snprintf(ctx->text, sizeof(ctx->text), "%.200s has every consumer of %.200s (%zu)",
                       ctx->step->stream, interim, count);
    }
    strbuf_destroy(&list);
    return checked;
}

static enum fs_status adopt_rest(const struct adoption *common)
{
    struct step_ctx *ctx = common->ctx;
    char name[STREAM_NAME_BYTES];
    struct strbuf list;
    strbuf_init(&list, alloc_heap());
    enum fs_status status =
        api_list_consumers(ctx->api, ctx->step->region, common->interim, &list, NULL, common->err);
    for (struct json_list rows = json_list(json_span_buf(&list), "");
         status == ST_OK && next_follower(ctx->step, &rows, name);) {
        struct adoption adoption = *common;
        adoption.name = name;
        adoption.config = json_get(rows.item, "config");
        status = adopt(&adoption);
    }
    strbuf_destroy(&list);
    return status;
}

static enum step_check check_adopted(struct step_ctx *ctx)
{
    enum closure closure = NOT_CLOSED;
    return ctx->step->consumer == NULL
               ? check_rest(ctx)
               : check_consumer(ctx, ctx->step->consumer,
                                json_get(json_span_text(ctx->body), "config"), &closure);
}

static enum fs_status execute_adopt(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct adoption adoption = {.ctx = ctx,
                                .name = step->consumer,
                                .config = json_get(json_span_text(ctx->body), "config"),
                                .start = json_span_text(plan_step_value(step, PLAN_START)),
                                .floor =
                                    json_u64(json_span_text(plan_step_value(step, "ack_seq")), ""),
                                .reply = reply,
                                .err = err};
    read_interim(step, adoption.interim);
    enum fs_status status = step->consumer != NULL ? adopt(&adoption) : adopt_rest(&adoption);
    reply->outcome = status == ST_OK ? OUTCOME_OK : reply->outcome;
    return status;
}

enum fs_status step_adopt_all(struct step_ctx *ctx, const char *stream, struct json_span consumers,
                              struct err *err)
{
    struct plan_step step = *ctx->step;
    struct step_ctx own = *ctx;
    struct api_reply reply = {0};
    enum fs_status status = ST_OK;
    step.stream = stream;
    own.step = &step;
    own.api = api_for_step(ctx->api, DO_ADOPT);
    for (struct json_list rows = json_list(consumers, ""); json_list_object(&rows);) {
        char name[STREAM_NAME_BYTES] = "";
        struct adoption adoption = {.ctx = &own,
                                    .name = name,
                                    .config = json_get(rows.item, "config"),
                                    .start = json_get(rows.item, PLAN_START),
                                    .floor = json_u64(rows.item, "ack_seq"),
                                    .reply = &reply,
                                    .err = status == ST_OK ? err : NULL};
        (void)json_get_text(rows.item, "name", name, sizeof(name));
        text_copy(adoption.interim, sizeof(adoption.interim), stream);
        enum fs_status adopted = adopt(&adoption);
        status = status == ST_OK ? adopted : status;
    }
    api_reply_end(&reply);
    return status;
}

const struct step_ops step_ops_adopt = {
    .check = check_adopted,
    .execute = execute_adopt,
    .render = step_fill_later,
    .timeout_ns = 10 * NS_PER_S,
};
