/*
 * step_adopt.c - ADOPT: a consumer on a reclaimed stream, at its ack floor and with its own config.
 *
 * Why:   servers refuse an application's CreateOrUpdateConsumer if the deliver policy differs, so a
 *        consumer that was recreated by_start_sequence keeps such an application from starting.
 * How:   most consumers come with their stream, at their floors (adopt_presets.c). Any other
 *        is created with its own policy, and closed to its clients: a push consumer delivers to a subject
 *        without subscribers, and a pull consumer is held (pull_drop.h). It is then reset to its floor.
 *        Before 2.14 its old messages are fetched and acknowledged instead, so it refuses all but very
 *        short requests. A last update opens it. If all that fails, it becomes by_start_sequence.
 * Rules: a consumer that an application has declared keeps its config, and is moved in place, because
 *        deleting it would end its clients' loops. It is deleted only if it would otherwise skip
 *        messages, and then only once no pull request waits. No message after the floor is ever acknowledged here.
 *        The lists (consumer_lists.h) spare the reads of a consumer that is in place or missing.
 * See:   core/plan/plan_step.h; docs/guide/fail-over.md "Keeping stream names"
 */
#include "step_adopt.h"

#include <inttypes.h>
#include <stdio.h>

#include "actions/steps/evacuation/step_end_pulls.h"
#include "actions/steps/promotion/step_snapshot.h"
#include "actions/steps/step_each.h"
#include "actions/streams/consumer_skip.h"
#include "actions/streams/consumer_start.h"
#include "actions/streams/stored_message.h"
#include "actions/streams/stream_reader.h"
#include "consumer_lists.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/saved_holes.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/stream_ref.h"
#include "pull_drop.h"

#define MARK "farshore: being moved to its ack floor" /* description while it is closed */
#define STREAM_REPLY_NS (10 * NS_PER_S)
#define RESET_LEVEL 4   /* the API level of nats-server 2.14 */
#define ARCHIVE_LEVEL 5 /* that of 2.15, which restores the position of a consumer in memory */

/* Whether a consumer exists and is still closed to its clients, and why. */
enum closure {
    NOT_CLOSED,
    CLOSED_MOVING, /* by an interrupted run, which may have fetched and not acknowledged messages */
    CLOSED_PRESET,
};

/* ---- requests ---- */

static enum step_check query_consumer(struct step_ctx *ctx, const char *stream, const char *name,
                                      struct api_reply *reply)
{
    enum step_check checked = step_query_consumer(ctx, stream, name, reply);
    return checked == STEP_CHECK_NO && reply->code != JS_ERR_NO_CONSUMER ? STEP_CHECK_NO_RESPONSE
                                                                         : checked;
}

/* The consumer of that name as the shared lists show it; NO_RESPONSE if they do not. */
static enum step_check find_listed(const struct adoption *adoption, const char *stream,
                                   struct json_span *info)
{
    struct step_ctx *ctx = adoption->ctx;
    *info = json_span_text(NULL);
    return ctx->lists != NULL ? consumer_list_find(consumer_lists_of(ctx->lists, ctx, stream),
                                                   adoption->name, info)
                              : STEP_CHECK_NO_RESPONSE;
}

/* For a query that has failed. */
static enum fs_status fail_unread(const struct adoption *adoption)
{
    return err_set(adoption->err, ST_TIMEOUT, "consumer %.200s: %.250s", adoption->name,
                   adoption->ctx->text);
}

static void note_reader(const struct adoption *adoption)
{
    if (adoption->ctx->lists != NULL) {
        adoption->ctx->lists->has_readers = true;
    }
}

/* Send a request, such as JS_CONSUMER_RESET, for the consumer. Returns ST_OK only if the servers confirmed it. */
static enum fs_status send_request(const struct adoption *adoption, const char *prefix,
                                   const char *body)
{
    struct step_ctx *ctx = adoption->ctx;
    struct api_reply *reply = adoption->reply;
    const char *subject = JS_SUBJECT(prefix, ctx->step->stream, adoption->name);
    TRY(step_change(ctx, subject, body, reply, adoption->err));
    if (reply->outcome != OUTCOME_OK) {
        bool may_pass =
            reply->outcome == OUTCOME_UNKNOWN || reply->is_unsent || reply->status >= 500;
        return err_set(adoption->err, may_pass ? ST_TIMEOUT : ST_REFUSED, "consumer %.200s: %.250s",
                       adoption->name, reply->text);
    }
    return ST_OK;
}

enum fs_status adopt_send_to_stream(struct step_ctx *ctx, const char *prefix, const char *body,
                                    struct api_reply *reply, struct err *err)
{
    const char *subject = JS_SUBJECT(prefix, ctx->step->stream);
    const struct api_request request = {
        .region = ctx->step->region, .subject = subject, .body = body, .wait_ns = STREAM_REPLY_NS};
    return api_change(ctx->api, &ctx->right, &request, reply, err);
}

/* Create or update the consumer with its own config plus these edits. */
static enum fs_status put(const struct adoption *adoption, const struct edit *edits, size_t count)
{
    TEXT_BUF(body);
    struct json_out out = json_out_object(&body);
    json_text(&out, "stream_name", adoption->ctx->step->stream);
    json_text_if_any(&out, "action", adoption->is_unlisted ? "create" : NULL);
    TRY(edit_object(adoption->config.text, adoption->config.length, edits, count,
                    json_out_key(&out, "config"), adoption->err));
    json_close(&out, '}');
    return send_request(adoption, consumer_create_prefix(adoption->config), body.text);
}

static bool is_push(const struct adoption *adoption)
{
    return json_has(adoption->config, "deliver_subject");
}

/* False if the floor refers to the step's own stream. */
static bool has_interim(const struct adoption *adoption)
{
    return !text_equal(adoption->interim, adoption->ctx->step->stream);
}

static bool has_policy(const struct adoption *adoption, const char *deliver_policy)
{
    return json_is_text(adoption->config, "deliver_policy", deliver_policy);
}

/* A paused consumer does not deliver its old messages to farshore either. */
static bool must_unpause(const struct adoption *adoption)
{
    int64_t until_ns = 0;
    return !is_push(adoption) && !step_has_planned(adoption->ctx, PLAN_CAN_RESET) &&
           json_get_time(adoption->config, "pause_until", &until_ns) && until_ns > clock_wall_ns();
}

/* A refusal ends the loops of some clients, so a consumer that nothing is fetched from is held instead. */
static bool closes_by_hold(const struct adoption *adoption)
{
    return !is_push(adoption) && step_has_planned(adoption->ctx, PLAN_CAN_RESET);
}

/* Give the consumer the pause_until of its own config, or none. An update cannot change that. */
static enum fs_status restore_pause(const struct adoption *adoption)
{
    struct json_span until = json_get(adoption->config, "pause_until");
    return send_request(adoption, JS_CONSUMER_PAUSE,
                        JSON_BODY(JSON_IF(until.length > 0, JSON_SPAN("pause_until", until))));
}

/* ST_END if that is denied. */
static enum fs_status pause_again(const struct adoption *adoption)
{
    enum fs_status status = restore_pause(adoption);
    return status == ST_REFUSED && adoption->reply->is_denied ? ST_END : status;
}

/* End a hold. It leaves the adoption's reply alone. */
static enum fs_status release(const struct adoption *held)
{
    API_REPLY(reply);
    struct adoption adoption = *held;
    adoption.reply = &reply;
    return restore_pause(&adoption);
}

size_t adopt_list_closing(const struct adoption *adoption, const char *mark,
                          char expires[NUMBER_TEXT_BYTES], struct edit out[CLOSING_EDITS])
{
    out[0] = (struct edit){"description", mark};
    if (is_push(adoption)) {
        out[1] = (struct edit){"deliver_subject", "\"_HELD.consumer\""};
        return 2;
    }
    if (closes_by_hold(adoption)) {
        out[1] = (struct edit){"pause_until", CONSUMER_HELD_UNTIL};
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
    size_t count = adopt_list_closing(adoption, "\"" MARK "\"", expires, edits);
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
    note_reader(adoption);
    TRY(stream_reader_count(ctx->api, &range, &all, adoption->err));
    range.first = adoption->floor + 1;
    TRY(stream_reader_count(ctx->api, &range, &later, adoption->err));
    *out = all > later ? all - later : 0;
    return ST_OK;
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

static struct position position_of(struct json_span info)
{
    return (struct position){.delivered = json_u64(info, "delivered.stream_seq"),
                             .deliveries = json_u64(info, "delivered.consumer_seq"),
                             .unacked = json_u64(info, "num_ack_pending"),
                             .max_batch = json_u64(info, "config.max_batch")};
}

static enum step_check query_position(const struct adoption *adoption, struct position *out)
{
    struct step_ctx *ctx = adoption->ctx;
    API_REPLY(info);
    enum step_check checked = query_consumer(ctx, ctx->step->stream, adoption->name, &info);
    *out = position_of(json_span_buf(&info.body));
    return checked;
}

static bool awaits_old_acks(const struct adoption *adoption, const struct position *position)
{
    return position->unacked > 0 && position->delivered <= adoption->floor;
}

/* Read the consumer's position once no ack of an old message is pending, or after a wait. */
static enum fs_status read_position(const struct adoption *adoption, struct position *out)
{
    enum step_check checked = query_position(adoption, out);
    struct wait wait = wait_begin(WAIT_ADOPTED_ACKS);
    while ((checked != STEP_CHECK_YES || awaits_old_acks(adoption, out)) && wait_retry(&wait)) {
        checked = query_position(adoption, out);
    }
    return checked == STEP_CHECK_YES
               ? ST_OK
               : err_set(adoption->err, ST_TIMEOUT, "consumer %.200s does not respond: %.200s",
                         adoption->name, adoption->ctx->text);
}

/* As count_old(). An unused consumer may have taken the last of max_consumers, and a count needs one
 * too. Such a consumer is deleted for the time of the count. */
static enum fs_status count_to_skip(const struct adoption *adoption, struct position position,
                                    uint64_t *out)
{
    enum fs_status status = count_old(adoption, position.delivered + 1, out);
    bool is_unused = position.deliveries == 0 && !adoption->is_open;
    if (status != ST_REFUSED || !is_unused || has_interim(adoption)) {
        return status;
    }
    err_reset(adoption->err);
    /* The consumer has delivered nothing, so no position is lost. A run that dies during the count
     * finds it missing, and creates it again. */
    status = send_request(adoption, JS_CONSUMER_DELETE, NULL);
    TRY(status);
    TRY(count_old(adoption, position.delivered + 1, out));
    return put_closed(adoption);
}

/* Can so many messages be fetched from the consumer, in a reasonable time? A queue has no other way. */
static bool can_fetch(const struct adoption *adoption, uint64_t count)
{
    const struct stream_state *state = &adoption->state;
    if (is_push(adoption) || json_has(adoption->config, "priority_groups") ||
        json_is_text(adoption->config, "replay_policy", "original")) {
        return false;
    }
    double bytes =
        state->messages > 0 ? (double)count * (double)state->bytes / (double)state->messages : 0;
    return adoption->is_queue || (count <= SKIP_MOST_MSGS && bytes <= (double)SKIP_MOST_BYTES);
}

/* Fetch and acknowledge the messages up to the floor. ST_END if that is not possible. */
static enum fs_status skip_old(const struct adoption *adoption, struct position position)
{
    struct step_ctx *ctx = adoption->ctx;
    struct consumer_skip skip = {.region = ctx->step->region,
                                 .stream = ctx->step->stream,
                                 .consumer = adoption->name,
                                 .last_seq = adoption->floor,
                                 .max_batch = position.max_batch,
                                 .needs_acks =
                                     !json_is_text(adoption->config, "ack_policy", "none")};
    TRY(count_to_skip(adoption, position, &skip.count));
    if (skip.count == 0) {
        return ST_OK;
    }
    if (!can_fetch(adoption, skip.count)) {
        return ST_END;
    }
    enum fs_status status = consumer_skip(ctx->api, &ctx->right, &skip, adoption->err);
    if (status == ST_TIMEOUT) {
        return ST_END;
    }
    TRY(status);
    return read_position(adoption, &position);
}

/* A 2.10 replica whose newest message was deleted finds none by time, and starts the consumer at
 * the stream's end. Returns ST_END if that happened. */
static enum fs_status check_start_time(const struct adoption *adoption, uint64_t delivered)
{
    struct step_ctx *ctx = adoption->ctx;
    struct stored_message next = {0};
    API_REPLY(reply);
    int64_t start_ns = 0;
    if (delivered <= adoption->floor || delivered < adoption->state.last_seq ||
        !json_get_time(adoption->config, "opt_start_time", &start_ns)) {
        return ST_OK;
    }
    enum fs_status status = stored_message_query(ctx->api, ctx->step->region, ctx->step->stream,
                                                 adoption->floor + 1, &reply, &next, adoption->err);
    if (status != ST_OK) {
        return status == ST_END ? ST_OK : status;
    }
    return next.seq <= delivered && next.at_ns >= start_ns ? ST_END : ST_OK;
}

/* ST_END if the servers refuse. */
static enum fs_status reset(const struct adoption *adoption)
{
    const char *body = JSON_BODY(JSON_UINT("seq", adoption->floor + 1));
    enum fs_status status = send_request(adoption, JS_CONSUMER_RESET, body);
    return status == ST_REFUSED && adoption->reply->outcome == OUTCOME_REFUSED ? ST_END : status;
}

static enum fs_status move_to_floor(const struct adoption *adoption, bool is_at_start)
{
    struct position position = {0};
    TRY(read_position(adoption, &position));
    if (is_at_start || position.delivered >= adoption->floor) {
        return check_start_time(adoption, position.delivered);
    }
    if (step_has_planned(adoption->ctx, PLAN_CAN_RESET)) {
        return reset(adoption);
    }
    enum fs_status status = skip_old(adoption, position);
    if (status == ST_END && read_position(adoption, &position) == ST_OK &&
        position.delivered >= adoption->floor) {
        return ST_OK; /* an application has opened it, and took some of the old messages */
    }
    return status;
}

/* True if the deliver policy's start does not depend on when the consumer is created. Other
 * policies would miss the messages since the floor. So would a start beyond the stream's end, where
 * sequences of lost messages may be reused. */
static bool has_fixed_start(const struct adoption *adoption)
{
    return !json_has(adoption->config, "deliver_policy") || has_policy(adoption, "all") ||
           has_policy(adoption, "by_start_time") ||
           (has_policy(adoption, "by_start_sequence") &&
            json_u64(adoption->config, "opt_start_seq") <= adoption->state.last_seq + 1);
}

/* True if a consumer with this config may have started after the floor, whereas the recorded one did not. */
static bool may_start_later(const struct adoption *adoption, struct json_span config)
{
    struct adoption found = *adoption;
    int64_t start_ns = 0, recorded_ns = 0;
    found.config = config;
    (void)json_get_time(config, "opt_start_time", &start_ns);
    if (!adoption->has_own_start) {
        (void)json_get_time(adoption->config, "opt_start_time", &recorded_ns);
    }
    return !has_fixed_start(&found) || start_ns > recorded_ns;
}

/* A deletion answers the waiting pull requests with "Consumer Deleted", which ends most clients' loops. */
static enum fs_status delete_quietly(const struct adoption *adoption)
{
    if (closes_by_hold(adoption) || (adoption->is_open && !is_push(adoption))) {
        TRY(pull_drop_and_wait(adoption->ctx, adoption->name, "\"" MARK "\"", adoption->err));
    }
    return send_request(adoption, JS_CONSUMER_DELETE, NULL);
}

static enum fs_status recreate_by_sequence(const struct adoption *adoption)
{
    /* No update can change a deliver policy. If the run dies after the delete, its resume finds the
     * floor in the plan or on the old stream, so it skips nothing. It creates the consumer with the
     * planned config, though, and not with one that an application has declared since. */
    TRY(delete_quietly(adoption));
    return put_by_sequence(adoption);
}

/* Take a consumer that was just created closed to its floor, and open it. */
static enum fs_status open_at_floor(const struct adoption *created, bool is_at_start)
{
    struct adoption adoption = *created;
    adoption.is_unlisted = false;
    enum fs_status status = move_to_floor(&adoption, is_at_start);
    if (status == ST_OK && must_unpause(&adoption)) {
        status = pause_again(&adoption);
    }
    if (status == ST_END && !adoption.is_queue) { /* a work queue allows only the policy "all" */
        return recreate_by_sequence(&adoption);
    }
    TRY(status == ST_END ? ST_OK : status);
    TRY(put(&adoption, NULL, 0));
    return closes_by_hold(&adoption) ? release(&adoption) : ST_OK;
}

/* Has the consumer had every message? The stream may end in a gap. False if that is unknown. */
static bool has_had_all(const struct adoption *adoption)
{
    struct step_ctx *ctx = adoption->ctx;
    struct stored_message next = {0};
    API_REPLY(reply);
    return adoption->floor >= adoption->state.last_seq ||
           (!has_interim(adoption) &&
            stored_message_query(ctx->api, ctx->step->region, adoption->interim,
                                 adoption->floor + 1, &reply, &next, NULL) == ST_END);
}

/* With ST_OK, the last reply is that of a create or an update. */
static enum fs_status create(const struct adoption *adoption, bool is_begun)
{
    /* A consumer that an interrupted run left closed may await acks that nothing will send, so it
     * starts over. A run that dies after the delete finds it missing, and takes this path again. */
    enum fs_status status = is_begun ? delete_quietly(adoption) : ST_OK;
    bool is_at_end = adoption->is_parked && has_policy(adoption, "new") && has_had_all(adoption);
    TRY(status);
    if (is_at_end) {
        return put(adoption, NULL, 0);
    }
    if (!has_fixed_start(adoption)) {
        bool is_stream_empty = adoption->is_parked && adoption->state.messages == 0;
        return is_stream_empty && !json_has(adoption->config, "opt_start_seq")
                   ? put(adoption, NULL, 0)
                   : put_by_sequence(adoption);
    }
    bool is_at_start = adoption->floor < adoption->state.first_seq || adoption->floor == 0 ||
                       adoption->floor < json_u64(adoption->config, "opt_start_seq");
    if (is_at_start && !json_has(adoption->config, "opt_start_time")) {
        return put(adoption, NULL, 0);
    }
    TRY(put_closed(adoption));
    return open_at_floor(adoption, is_at_start);
}

/* ST_END if the consumer has passed messages after its floor without delivering them. */
static enum fs_status check_passed(const struct adoption *adoption, struct position position)
{
    struct adoption ahead = *adoption;
    uint64_t passed = 0;
    ahead.floor = position.delivered;
    enum fs_status status = count_old(&ahead, adoption->floor + 1, &passed);
    if (status == ST_REFUSED) { /* max_consumers leaves no room to count: take the upper bound */
        err_reset(adoption->err);
        passed = position.delivered - adoption->floor;
        status = ST_OK;
    }
    TRY(status);
    return passed > position.deliveries ? ST_END : ST_OK;
}

/* The same for a consumer of the new stream. With message TTLs, the interim stream also holds ALIGN's
 * marker, which no consumer gets, so the new stream must confirm the count. */
static enum fs_status check_skipped(const struct adoption *adoption, struct position position)
{
    enum fs_status status = check_passed(adoption, position);
    if (status != ST_END || !adoption->may_reuse || adoption->is_queue || !has_interim(adoption)) {
        return status;
    }
    struct adoption own = *adoption;
    text_copy(own.interim, sizeof(own.interim), adoption->ctx->step->stream);
    return check_passed(&own, position);
}

/* ST_END if a client's last_per_subject consumer may be going to pass over replaced values after its
 * floor. A stream that is copied for its name has such consumers before any client can create them. */
static enum fs_status check_pending(const struct adoption *adoption, struct json_span info)
{
    struct adoption ahead = *adoption;
    uint64_t due = 0;
    if (!has_policy(adoption, "last_per_subject") || has_interim(adoption) ||
        adoption->floor >= adoption->state.last_seq) {
        return ST_OK;
    }
    ahead.floor = adoption->state.last_seq;
    enum fs_status status = count_old(&ahead, position_of(info).delivered + 1, &due);
    if (status == ST_REFUSED) {
        err_reset(adoption->err);
        return ST_END;
    }
    TRY(status);
    return due > json_u64(info, "num_pending") ? ST_END : ST_OK;
}

/* The API level of the server that has reported the consumer; 0 before 2.11. */
static uint64_t level_of(struct json_span info)
{
    char level[NUMBER_TEXT_BYTES] = "";
    (void)json_get_text(json_member(json_get(info, "config.metadata"), "_nats.level"), "", level,
                        sizeof(level));
    return json_u64(json_span_text(level), "");
}

/* Advance a held consumer. One that cannot be reset must deliver its old messages to farshore. */
static enum fs_status advance_held(const struct adoption *adoption, struct position position)
{
    enum fs_status status = has_fixed_start(adoption) ? reset(adoption) : ST_END;
    if (status != ST_END) {
        return status;
    }
    err_reset(adoption->err);
    TRY(release(adoption));
    return skip_old(adoption, position);
}

/*
 * Open a preset consumer. It is before its floor if it is in memory and came from a tar archive, or
 * if the interim stream's consumer went on. It is past its floor if the messages between are not its own, or if a client
 * pulled them. In any other case the servers did not keep its position.
 */
static enum fs_status open_preset(const struct adoption *adoption, struct json_span info)
{
    struct position position = {0};
    enum fs_status status = read_position(adoption, &position);
    if (status == ST_OK && position.delivered < adoption->floor) {
        status = position.unacked > 0     ? ST_END
                 : consumer_is_held(info) ? advance_held(adoption, position)
                                          : skip_old(adoption, position);
    } else if (status == ST_OK && position.delivered > adoption->floor) {
        bool is_in_memory = adoption->is_in_memory || json_is_true(adoption->config, "mem_storage");
        if (is_in_memory && level_of(info) < ARCHIVE_LEVEL) {
            position.deliveries = 0; /* they were of old messages */
        }
        status = check_skipped(adoption, position);
    }
    if (status == ST_END) {
        return recreate_by_sequence(adoption);
    }
    TRY(status);
    return put(adoption, NULL, 0);
}

/* ---- a consumer that is open to its clients ---- */

static enum fs_status advance_open(const struct adoption *adoption, struct json_span info)
{
    struct position position = position_of(info);
    bool can_reset = step_has_planned(adoption->ctx, PLAN_CAN_RESET) ||
                     (adoption->has_own_start && level_of(info) >= RESET_LEVEL);
    enum fs_status status = can_reset && has_fixed_start(adoption) ? reset(adoption) : ST_END;
    /* Beside a client, the last fetch may get a new message, which only an ack policy redelivers. */
    bool may_lose = json_is_text(adoption->config, "ack_policy", "none") &&
                    (position.deliveries > 0 || json_u64(info, "num_waiting") > 0);
    if (status == ST_END && !may_lose) {
        err_reset(adoption->err);
        status = skip_old(adoption, position);
    }
    if (status == ST_END) { /* it redelivers, and the step's text says from where */
        err_reset(adoption->err);
        return ST_OK;
    }
    return status;
}

/* Move a preset consumer that is open, or one that an application has declared, to its floor. */
static enum fs_status move_open(const struct adoption *planned, struct json_span info)
{
    struct adoption adoption = *planned;
    struct position position = position_of(info);
    enum fs_status status = ST_OK;
    TEXT_BUF(config); /* a consumer that is created again must not inherit the hold */
    struct json_span found = json_get(info, "config");
    TRY(edit_object(found.text, found.length, &(struct edit){"pause_until", NULL},
                    consumer_is_held(info) ? 1 : 0, &config, planned->err));
    adoption.config = json_span_buf(&config);
    adoption.is_open = true;
    /* The interim stream's consumer may have skipped what this one, at its recorded floor, must get. */
    bool is_floor_unproved = planned->is_listed && (!has_fixed_start(planned) ||
                                                    json_has(planned->config, "opt_start_time"));
    if (position.delivered > adoption.floor && may_start_later(planned, adoption.config)) {
        status = check_skipped(&adoption, position);
    } else if (is_floor_unproved) {
        return ST_OK;
    }
    if (status == ST_OK) {
        status = check_pending(&adoption, info);
    }
    if (status == ST_OK && position.delivered < adoption.floor) {
        if (consumer_is_held(info) && !has_fixed_start(&adoption)) {
            TRY(release(planned)); /* its old messages must be fetched */
        }
        status = advance_open(&adoption, info);
    }
    return status == ST_END ? recreate_by_sequence(&adoption) : status;
}

static enum fs_status purge_filter(const struct adoption *adoption, struct json_span filter)
{
    TEXT_BUF(body);
    JSON_PUT(&body, JSON_UINT("seq", adoption->floor + 1),
             JSON_IF(filter.length > 0, JSON_SPAN("filter", filter)));
    TRY(strbuf_check(&body, adoption->err));
    return adopt_send_to_stream(adoption->ctx, JS_STREAM_PURGE, body.text, adoption->reply,
                                adoption->err);
}

/* A work queue removes a job only at its ack, so those that a consumer starts after would stay. They
 * do no harm but for their space, so a refusal is ignored. */
enum fs_status adopt_purge_finished(const struct adoption *adoption)
{
    struct json_list filters = json_list(adoption->config, "filter_subjects");
    if (!adoption->is_queue || adoption->given_up_from > 0 || adoption->floor == 0 ||
        adoption->state.messages == 0 || adoption->floor < adoption->state.first_seq ||
        !has_interim(adoption)) {
        return ST_OK;
    }
    if (!json_has(adoption->config, "filter_subjects")) {
        return purge_filter(adoption, json_get(adoption->config, "filter_subject"));
    }
    while (json_list_string(&filters)) {
        TRY(purge_filter(adoption, filters.item));
    }
    return ST_OK;
}

/* ---- one consumer ---- */

static bool is_reader(const struct step_ctx *ctx, const char *name)
{
    return json_lists_text(step_planned(ctx, PLAN_READERS_OF), "", name);
}

/*
 * The new stream may reuse the sequences after the interim stream's last message, and those messages must
 * be delivered. So the floor is lowered to a message that the interim stream holds.
 */
static enum fs_status lower_floor(struct adoption *adoption)
{
    struct step_ctx *ctx = adoption->ctx;
    struct stored_message next = {0};
    API_REPLY(reply);
    enum fs_status status = ST_OK;
    uint64_t held = 0, high = adoption->floor;
    for (uint64_t from = high; held < high && (status == ST_OK || status == ST_END);
         from = held + (high - held + 1) / 2) {
        status = stored_message_query(ctx->api, ctx->step->region, adoption->interim, from, &reply,
                                      &next, adoption->err);
        if (status == ST_END) {
            high = from - 1;
        } else if (status == ST_OK) {
            held = next.seq < high ? next.seq : high;
        }
    }
    adoption->floor = held;
    return status == ST_END ? ST_OK : status;
}

/* Raise the floor to that of the interim stream's consumer, unless a client created that one with a
 * start that skipped messages. */
static enum fs_status raise_floor(struct adoption *adoption, struct json_span info)
{
    uint64_t done = 0;
    enum fs_status status = ST_OK;
    if (!step_read_done(info, &done) || done <= adoption->floor) {
        return ST_OK;
    }
    if (!adoption->is_listed && may_start_later(adoption, json_get(info, "config"))) {
        status = has_interim(adoption) ? check_passed(adoption, position_of(info)) : ST_END;
    }
    adoption->floor = status == ST_OK ? done : adoption->floor;
    return status == ST_END ? ST_OK : status;
}

enum fs_status adopt_find_floor(struct adoption *adoption, bool is_of_mirror)
{
    struct step_ctx *ctx = adoption->ctx;
    API_REPLY(reply);
    struct consumer_start start = {.region = ctx->step->region,
                                   .stream = adoption->interim,
                                   .config = adoption->config,
                                   .delivered_seq = json_u64(adoption->start, "delivered_seq"),
                                   .may_be_older = json_is_true(adoption->start, "may_be_older"),
                                   .deliveries = json_u64(adoption->start, "deliveries")};
    struct json_span info = {0};
    enum fs_status status = ST_OK;
    if (json_get_i64(adoption->start, "created_ns", &start.created_ns) && start.created_ns > 0) {
        note_reader(adoption);
        status = consumer_start_find(ctx->api, &start, &adoption->floor, adoption->err);
    }
    adoption->floor = step_final_floor(ctx, adoption->name, adoption->floor);
    enum step_check checked = is_of_mirror || status != ST_OK
                                  ? STEP_CHECK_NO
                                  : find_listed(adoption, adoption->interim, &info);
    if (checked == STEP_CHECK_NO_RESPONSE) {
        checked = query_consumer(ctx, adoption->interim, adoption->name, &reply);
        info = json_span_buf(&reply.body);
    }
    status = checked == STEP_CHECK_YES ? raise_floor(adoption, info) : status;
    if (checked == STEP_CHECK_NO_RESPONSE) {
        return fail_unread(adoption);
    }
    TRY(status);
    return adoption->may_reuse ? lower_floor(adoption) : ST_OK;
}

static enum fs_status read_stream(struct adoption *adoption)
{
    struct step_ctx *ctx = adoption->ctx;
    API_REPLY(reply);
    /* Where any other policy starts depends on the stream's end at this moment. */
    bool needs_fresh = json_has(adoption->config, "opt_start_time") ||
                       has_policy(adoption, "new") || has_policy(adoption, "last") ||
                       has_policy(adoption, "last_per_subject");
    bool may_be_old = ctx->lists != NULL && !needs_fresh;
    struct stream_info info =
        stream_info_of(may_be_old ? consumer_lists_stream(ctx->lists, ctx) : json_span_text(NULL));
    bool is_read = info.raw.length > 0 ||
                   step_query_info(ctx, ctx->step->stream, &reply, &info) == STEP_CHECK_YES;
    adoption->state = info.state;
    adoption->is_queue = info.config.is_queue;
    adoption->is_parked = info.config.is_half_restored;
    adoption->is_in_memory = info.config.is_in_memory;
    adoption->replaces = info.config.max_msgs_per_subject > 0;
    adoption->may_reuse = info.config.allow_msg_ttl;
    return is_read && info.has_state ? ST_OK : fail_unread(adoption);
}

bool adopt_is_left_closed(struct json_span info)
{
    return json_is_text(info, "config.description", MARK);
}

static enum closure closure_of(struct json_span info)
{
    if (adopt_is_left_closed(info)) {
        return CLOSED_MOVING;
    }
    return json_is_text(info, "config.description", PRESET_MARK) ? CLOSED_PRESET : NOT_CLOSED;
}

/* Write the step's result from the consumer's CONSUMER.INFO. */
static void describe(const struct adoption *adoption, struct json_span info)
{
    char policy[32] = "all";
    (void)json_get_text(adoption->config, "deliver_policy", policy, sizeof(policy));
    bool is_kept =
        json_is_text(info, "config.deliver_policy", policy) &&
        json_u64(info, "config.opt_start_seq") == json_u64(adoption->config, "opt_start_seq");
    uint64_t delivered = position_of(info).delivered, old = 0;
    bool is_behind = delivered < adoption->floor &&
                     count_old(adoption, delivered + 1, &old) == ST_OK && old > 0 &&
                     !adoption->is_queue;
    err_reset(adoption->err);
    /* A client may have fetched already, and the consumer has not passed what is unacknowledged. */
    char open[80] = "";
    uint64_t unacked = position_of(info).unacked;
    if (unacked > 0) {
        (void)snprintf(open, sizeof(open), "with %" PRIu64 " unacknowledged message%s, and then ",
                       unacked, unacked == 1 ? "" : "s");
    }
    (void)snprintf(adoption->reply->text, sizeof(adoption->reply->text),
                   "the consumer resumes %safter message %" PRIu64 "%s%s", open, delivered,
                   is_kept ? ", with its own deliver policy"
                           : "; ITS DELIVER POLICY IS NOW by_start_sequence, so servers refuse an "
                             "application's own create or update of it",
                   is_behind ? "; IT REDELIVERS ACKNOWLEDGED MESSAGES, because an application "
                               "created it first and the servers cannot move it"
                             : "");
}

/* Read the consumer's CONSUMER.INFO. ST_NOT_FOUND, without an error text, if it may be missing and is. */
static enum fs_status read_consumer(const struct adoption *adoption, bool may_be_missing,
                                    struct api_reply *info)
{
    struct step_ctx *ctx = adoption->ctx;
    enum step_check checked = query_consumer(ctx, ctx->step->stream, adoption->name, info);
    if (checked == STEP_CHECK_NO && may_be_missing) {
        return ST_NOT_FOUND;
    }
    return checked == STEP_CHECK_YES ? ST_OK : fail_unread(adoption);
}

static bool is_in_place(const struct adoption *adoption, struct json_span info)
{
    return closure_of(info) == NOT_CLOSED && !consumer_is_held(info) && has_fixed_start(adoption) &&
           !may_start_later(adoption, json_get(info, "config")) &&
           position_of(info).delivered >= adoption->floor;
}

/* Read the consumer into `reply`, unless the list shows it as missing or exactly as it should be. */
static enum fs_status find_consumer(struct adoption *adoption, struct api_reply *reply,
                                    struct json_span *info)
{
    enum step_check listed = find_listed(adoption, adoption->ctx->step->stream, info);
    adoption->is_unlisted = listed == STEP_CHECK_NO;
    if (adoption->is_unlisted) {
        return ST_NOT_FOUND;
    }
    if (listed == STEP_CHECK_YES && is_in_place(adoption, *info)) {
        return ST_OK;
    }
    enum fs_status status = read_consumer(adoption, true, reply);
    *info = json_span_buf(&reply->body);
    return status;
}

/* *info receives the consumer's last CONSUMER.INFO, which may be stored in `reply`. */
static enum fs_status place(struct adoption *adoption, struct api_reply *reply,
                            struct json_span *info)
{
    enum fs_status status = find_consumer(adoption, reply, info);
    enum closure closure = closure_of(*info);
    bool is_created = status == ST_NOT_FOUND || (status == ST_OK && closure == CLOSED_MOVING);
    if (is_created) {
        status = create(adoption, status == ST_OK);
    } else if (status == ST_OK) {
        status =
            closure == CLOSED_PRESET ? open_preset(adoption, *info) : move_open(adoption, *info);
        /* The purge ends at the floor, and the interim stream keeps those jobs until REMOVE. It
         * also runs for a consumer that is in place, so a resume makes up for a missed one. */
        if (status == ST_OK) {
            status = adopt_purge_finished(adoption);
        }
        /* A client's declaration removes the mark, but not the hold. */
        if (status == ST_OK && consumer_is_held(*info)) {
            status = release(adoption);
        }
        if (is_in_place(adoption, *info)) {
            return status;
        }
    }
    adoption->ctx->was_sent = adoption->ctx->was_sent || status == ST_OK;
    *info = json_span_buf(&adoption->reply->body);
    TRY(status);
    if (!(is_created && json_has(*info, "delivered"))) {
        status = read_consumer(adoption, false, reply);
        *info = json_span_buf(&reply->body);
    }
    return status;
}

static enum fs_status try_adoption(const struct adoption *planned)
{
    struct adoption adoption = *planned;
    API_REPLY(reply);
    struct json_span info = {0};
    TRY(read_stream(&adoption));
    TRY(adopt_find_floor(&adoption, is_reader(adoption.ctx, adoption.name)));
    TRY(place(&adoption, &reply, &info));
    adoption.reply->outcome = OUTCOME_OK;
    adoption.reply->code = 0;
    adoption.reply->is_unsent = adoption.reply->is_denied = false;
    describe(&adoption, info);
    return ST_OK;
}

/* A refusal may come from a list that is out of date, or from the work on other consumers. Then the
 * consumer is tried again without either. */
static enum fs_status adopt(const struct adoption *adoption)
{
    struct consumer_lists *lists = adoption->ctx->lists;
    if (lists == NULL) {
        return try_adoption(adoption);
    }
    pthread_rwlock_rdlock(&lists->turn);
    enum fs_status status = try_adoption(adoption);
    pthread_rwlock_unlock(&lists->turn);
    if (status == ST_REFUSED) {
        err_reset(adoption->err);
        adoption->ctx->lists = NULL;
        (lists->has_readers ? pthread_rwlock_wrlock : pthread_rwlock_rdlock)(&lists->turn);
        status = try_adoption(adoption);
        pthread_rwlock_unlock(&lists->turn);
    }
    return status;
}

/* ---- the step ---- */

/* Adopt a listed consumer of the interim stream, if it outlives its client and is not a mirror's
 * reader. context counts those. */
static enum fs_status adopt_listed(struct step_ctx *ctx, struct json_span row, void *context,
                                   struct err *err)
{
    char name[STREAM_NAME_BYTES];
    struct api_reply reply = {0};
    struct adoption adoption = {.ctx = ctx,
                                .name = name,
                                .config = json_get(row, "config"),
                                .is_listed = true,
                                .reply = &reply,
                                .err = err};
    if (!consumer_outlives_client(adoption.config) ||
        !consumer_read_name(adoption.config, name, sizeof(name)) || is_reader(ctx, name)) {
        return ST_OK;
    }
    atomic_fetch_add((atomic_size_t *)context, 1);
    (void)step_planned_text(ctx, PLAN_INTERIM, adoption.interim, sizeof(adoption.interim));
    enum fs_status status = adopt(&adoption);
    api_reply_end(&reply);
    return status;
}

/* The plan has not checked that such a consumer fits the new stream, so a refusal is only counted. */
static enum fs_status adopt_unplanned(struct step_ctx *ctx, struct json_span row, void *refused,
                                      struct err *err)
{
    char name[STREAM_NAME_BYTES] = "";
    API_REPLY(reply);
    struct adoption adoption = {
        .ctx = ctx, .name = name, .config = json_get(row, "config"), .reply = &reply, .err = err};
    (void)json_get_text(row, "name", name, sizeof(name));
    (void)step_planned_text(ctx, PLAN_INTERIM, adoption.interim, sizeof(adoption.interim));
    enum fs_status status = adopt(&adoption);
    if (status == ST_REFUSED) {
        atomic_fetch_add((atomic_size_t *)refused, 1);
        err_reset(err);
        return ST_OK;
    }
    return status;
}

static enum fs_status adopt_rest(struct step_ctx *ctx, const char *interim, struct api_reply *reply,
                                 struct err *err)
{
    AUTO(consumer_lists_end) struct consumer_lists lists = CONSUMER_LISTS_UNREAD;
    atomic_size_t count = 0, refused = 0;
    const struct consumer_list *list = consumer_lists_of(&lists, ctx, interim);
    const struct step_rows rows = {
        .rows = json_span_buf(&list->text), .work = adopt_listed, .context = &count};
    ctx->lists = &lists;
    enum fs_status status = list->err.status;
    if (status != ST_OK) {
        (void)err_set(err, status, "%s", list->err.text);
    } else if (list->has_silent) {
        status = err_set(err, ST_TIMEOUT, "some consumers of %.200s do not respond", interim);
    } else {
        status = step_each_row(ctx, &rows, err);
    }
    ctx->lists = NULL;
    if (status == ST_OK) {
        status = step_each_row(
            ctx,
            &(struct step_rows){step_unplanned_consumers(ctx), adopt_unplanned, &refused, false},
            err);
    }
    (void)snprintf(reply->text, sizeof(reply->text), "%s%.200s has every consumer of %.200s (%zu)",
                   refused > 0 ? "WARN: the servers refuse a consumer that the plan lacked; " : "",
                   ctx->step->stream, interim, (size_t)count);
    return status;
}

static enum fs_status execute_adopt(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct adoption adoption = {.ctx = ctx,
                                .name = step->consumer,
                                .config = json_get(step_body(ctx), "config"),
                                .start = step_planned(ctx, PLAN_START),
                                .floor = step_planned_u64(ctx, "ack_seq"),
                                .given_up_from = step_planned_u64(ctx, HOLES_GIVEN_UP_FROM),
                                .reply = reply,
                                .err = err};
    (void)step_planned_text(ctx, PLAN_INTERIM, adoption.interim, sizeof(adoption.interim));
    TRY(step->consumer != NULL ? adopt(&adoption) : adopt_rest(ctx, adoption.interim, reply, err));
    reply->outcome = OUTCOME_OK;
    return ST_OK;
}

static enum fs_status adopt_recorded(struct step_ctx *ctx, struct json_span row, void *,
                                     struct err *err)
{
    char name[STREAM_NAME_BYTES] = "";
    API_REPLY(reply);
    struct adoption adoption = {.ctx = ctx,
                                .name = name,
                                .config = json_get(row, "config"),
                                .start = json_get(row, PLAN_START),
                                .floor = json_u64(row, "ack_seq"),
                                .reply = &reply,
                                .err = err};
    (void)json_get_text(row, "name", name, sizeof(name));
    text_copy(adoption.interim, sizeof(adoption.interim), ctx->step->stream);
    return adopt(&adoption);
}

enum fs_status step_adopt_all(struct step_ctx *ctx, const char *stream, struct json_span consumers,
                              struct err *err)
{
    struct plan_step step = *ctx->step;
    struct step_ctx own = *ctx;
    AUTO(consumer_lists_end) struct consumer_lists lists = CONSUMER_LISTS_UNREAD;
    const struct step_rows rows = {.rows = consumers, .work = adopt_recorded, .tries_all = true};
    step.stream = stream;
    own.step = &step;
    own.api = api_for_step(ctx->api, DO_ADOPT);
    own.lists = &lists;
    return step_each_row(&own, &rows, err);
}

enum fs_status adopt_existing(struct step_ctx *ctx, struct json_span config, uint64_t floor,
                              struct api_reply *reply, struct err *err)
{
    struct step_ctx own = *ctx;
    struct adoption adoption = {.ctx = &own,
                                .name = ctx->step->consumer,
                                .config = config,
                                .floor = floor,
                                .has_own_start = true,
                                .reply = reply,
                                .err = err};
    own.api = api_for_step(ctx->api, DO_ADOPT);
    own.lists = NULL;
    text_copy(adoption.interim, sizeof(adoption.interim), ctx->step->stream);
    return adopt(&adoption);
}

const struct step_ops step_ops_adopt = {
    .execute = execute_adopt,
    .render = step_fill_later,
    .drops = DROP_NAMED,
};
