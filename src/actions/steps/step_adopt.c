/*
 * step_adopt.c - ADOPT: a consumer on a reclaimed stream, at its ack floor and with its own config.
 *
 * Why:   servers refuse an application's CreateOrUpdateConsumer if the deliver policy differs, so a
 *        consumer that was recreated by_start_sequence keeps such an application from starting.
 * How:   it is created with its own policy, and closed to its clients: a pull consumer refuses all
 *        but very short requests, and a push consumer delivers to a subject without subscribers. It
 *        is then reset to its floor (from 2.14 on), or its old messages are fetched and
 *        acknowledged. A last update opens it. Where neither is possible, it becomes
 *        by_start_sequence after all.
 * Rules: an existing consumer of that name without our mark is left unchanged. No message after the
 *        floor is ever acknowledged here.
 * See:   core/plan_step.h; docs/OPERATIONS.md "Keeping stream names"
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "actions/stream/consumer_skip.h"
#include "actions/stream/stored_message.h"
#include "actions/stream/stream_reader.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/json_out.h"
#include "farshore/core/stream_limits.h"
#include "farshore/core/stream_ref.h"
#include "step.h"

#define NO_CONSUMER 10014
#define MARK "farshore: being moved to its ack floor" /* description while it is closed */
#define SETTLE_NS (5 * NS_PER_S)
#define POLL_NS (20 * NS_PER_MS)

struct adoption {
    struct step_ctx *ctx;
    char interim[STREAM_NAME_BYTES];
    const char *name;
    struct json_span config;
    uint64_t floor;            /* the consumer's ack floor */
    struct stream_state state; /* of the new stream */
    bool is_queue;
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

static enum fs_status put_closed(const struct adoption *adoption)
{
    char expires[NUMBER_TEXT_BYTES];
    number_print_i64(expires, CONSUMER_SKIP_EXPIRES_NS + NS_PER_MS);
    const struct edit push[] = {{"description", "\"" MARK "\""},
                                {"deliver_subject", "\"_HELD.consumer\""}};
    const struct edit pull[] = {{"description", "\"" MARK "\""},
                                {"max_expires", expires},
                                {"max_batch", NULL},
                                {"max_bytes", NULL},
                                {"pause_until", NULL}};
    return is_push(adoption)
               ? put(adoption, push, ARRAY_COUNT(push))
               : put(adoption, pull, ARRAY_COUNT(pull) - (must_unpause(adoption) ? 0 : 1));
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
    uint64_t delivered;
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

/* is_begun: an interrupted run left it closed, perhaps with messages that it fetched and never acknowledged. */
static enum fs_status create(const struct adoption *adoption, bool is_begun)
{
    enum fs_status status = is_begun ? send_request(adoption, "DELETE", NULL) : ST_OK;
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
        status = send_request(adoption, "DELETE", NULL);
        return status == ST_OK ? put_by_sequence(adoption) : status;
    }
    return status == ST_OK || status == ST_END ? put(adoption, NULL, 0) : status;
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

/* Read the stream's state, and raise the floor if the interim stream's consumer is further. */
static enum fs_status read_facts(struct adoption *adoption)
{
    struct step_ctx *ctx = adoption->ctx;
    struct api_reply reply = {0};
    uint64_t done = 0;
    enum step_check checked = is_reader(ctx->step, adoption->name)
                                  ? STEP_CHECK_NO
                                  : query_consumer(ctx, adoption->interim, adoption->name, &reply);
    if (checked == STEP_CHECK_YES && step_read_done(json_span_buf(&reply.body), &done) &&
        done > adoption->floor) {
        adoption->floor = done;
    }
    checked = checked != STEP_CHECK_NO_RESPONSE ? step_query_stream(ctx, ctx->step->stream, &reply)
                                                : checked;
    struct json_span info = json_span_buf(&reply.body);
    bool is_known =
        checked == STEP_CHECK_YES && stream_state_read(json_get(info, "state"), &adoption->state);
    adoption->is_queue = json_is_text(info, "config.retention", "workqueue");
    adoption->replaces = json_u64(info, "config.max_msgs_per_subject") > 0;
    adoption->may_reuse = json_is_true(info, "config.allow_msg_ttl");
    api_reply_end(&reply);
    return is_known ? ST_OK
                    : err_set(adoption->err, ST_TIMEOUT, "consumer %.200s: %.250s", adoption->name,
                              ctx->text);
}

/* YES if the consumer exists and is open to its clients. config is its intended config. */
static enum step_check check_consumer(struct step_ctx *ctx, const char *name,
                                      struct json_span config, bool *is_begun)
{
    struct api_reply reply = {0};
    char policy[32] = "all";
    enum step_check checked = query_consumer(ctx, ctx->step->stream, name, &reply);
    struct json_span info = json_span_buf(&reply.body);
    *is_begun = checked == STEP_CHECK_YES && json_is_text(info, "config.description", MARK);
    (void)json_get_text(config, "deliver_policy", policy, sizeof(policy));
    if (checked == STEP_CHECK_YES) {
        bool is_kept = json_is_text(info, "config.deliver_policy", policy) &&
                       json_u64(info, "config.opt_start_seq") == json_u64(config, "opt_start_seq");
        (void)snprintf(
            ctx->text, sizeof(ctx->text), "the consumer resumes after message %" PRIu64 "%s",
            json_u64(info, "delivered.stream_seq"),
            *is_begun ? ", and is still closed to its clients"
            : is_kept ? ", with its own deliver policy"
                      : "; ITS DELIVER POLICY IS NOW by_start_sequence, so servers refuse an "
                        "application's own create or update of it");
    }
    api_reply_end(&reply);
    return *is_begun ? STEP_CHECK_NO : checked;
}

static enum fs_status adopt(struct adoption *adoption)
{
    bool is_begun = false;
    enum step_check checked =
        check_consumer(adoption->ctx, adoption->name, adoption->config, &is_begun);
    if (checked != STEP_CHECK_NO) {
        return checked == STEP_CHECK_YES
                   ? ST_OK
                   : err_set(adoption->err, ST_TIMEOUT, "consumer %.200s: %.250s", adoption->name,
                             adoption->ctx->text);
    }
    enum fs_status status = read_facts(adoption);
    status = status == ST_OK && adoption->may_reuse ? lower_floor(adoption) : status;
    return status == ST_OK ? create(adoption, is_begun) : status;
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
    bool is_begun = false;
    read_interim(ctx->step, interim);
    strbuf_init(&list, alloc_heap());
    bool is_listed =
        api_list_consumers(ctx->api, ctx->step->region, interim, &list, NULL, &err) == ST_OK;
    enum step_check checked = is_listed ? STEP_CHECK_YES : STEP_CHECK_NO_RESPONSE;
    text_copy(ctx->text, sizeof(ctx->text), err.text);
    for (struct json_list rows = json_list(json_span_buf(&list), "");
         checked == STEP_CHECK_YES && next_follower(ctx->step, &rows, name); count++) {
        checked = check_consumer(ctx, name, json_get(rows.item, "config"), &is_begun);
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
    bool is_begun = false;
    return ctx->step->consumer == NULL
               ? check_rest(ctx)
               : check_consumer(ctx, ctx->step->consumer,
                                json_get(json_span_text(ctx->body), "config"), &is_begun);
}

static enum fs_status execute_adopt(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct adoption adoption = {.ctx = ctx,
                                .name = step->consumer,
                                .config = json_get(json_span_text(ctx->body), "config"),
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
