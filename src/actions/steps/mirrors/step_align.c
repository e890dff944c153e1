/*
 * step_align.c - ALIGN: advance a new mirror past the sequences of messages that were gone before it began.
 *
 * Why:   a mirror skips a gap only when a later message arrives. Promoted before that, it would use the
 *        expired sequences again, and KV watchers and other mirrors would skip those messages.
 * How:   one message goes to the parking subject of the fenced source. Once the mirror has it, it is
 *        purged there. The mirror's consumers are paused meanwhile. In the source it expires, or is purged too if that allows no TTL.
 * Rules: the stream is usable without this step, so a refusal is reported and does not stop it.
 * See:   plan_move.c; docs/guide/fail-over.md "Keeping stream names"
 */
#include <inttypes.h>
#include <stdio.h>

#include "actions/client/api_erase.h"
#include "actions/steps/consumers/marker_pause.h"
#include "actions/steps/sourcing/step_newest.h"
#include "actions/streams/stored_message.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/carry.h"
#include "farshore/core/formats/counters.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/permission.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"
#include "room.h"

#define MARKER_BYTES 512 /* at most, with the longest name and a header */
#define OWN_LIMITS                                                                                 \
    "own_limits" /* the mirror's, which farshore 0.7.0 journaled before it raised them */

/* True if the mirror reaches this sequence in time. */
static bool await_sequence(struct step_ctx *ctx, uint64_t seq)
{
    struct stream_state copy = {0};
    struct wait wait = wait_begin(WAIT_MIRROR_MARKER);
    while ((step_query_expected_state(ctx, &copy) != STEP_CHECK_YES || copy.last_seq < seq) &&
           wait_retry(&wait)) {
    }
    return copy.last_seq >= seq;
}

/* Only this step publishes to the parking subject, so the purge removes no application's message. A
 * run that dies before it leaves the marker in the stream. */
static enum fs_status purge(struct step_ctx *ctx, const char *region, const char *stream,
                            const char *parking, struct api_reply *reply, struct err *err)
{
    const struct api_request request = {.region = region,
                                        .subject = JS_SUBJECT(JS_STREAM_PURGE, stream),
                                        .body = JSON_BODY(JSON_TEXT("filter", parking))};
    return api_change(ctx->api, &ctx->right, &request, reply, err);
}

/* Give the mirror its own limits, plus this room. False if that has failed. */
static bool send_limits(struct step_ctx *ctx, const struct stream_info *info,
                        struct overrides_room room)
{
    const struct stream_config own = stream_config_of_text(step_own_value(ctx, OWN_LIMITS));
    char msgs[NUMBER_TEXT_BYTES], bytes[NUMBER_TEXT_BYTES];
    API_REPLY(reply);
    TEXT_BUF(config);
    TEXT_BUF(body);
    number_print_u64(msgs, own.max_msgs);
    number_print_u64(bytes, own.max_bytes);
    const struct edit edits[] = {{"max_msgs", own.max_msgs > 0 ? msgs : "-1"},
                                 {"max_bytes", own.max_bytes > 0 ? bytes : "-1"}};
    bool is_journaled = own.raw.length > 0;
    bool is_due = room_read_config(info, &config) || is_journaled || room.msgs > 0;
    enum fs_status status =
        edit_object(config.text, config.length, edits, is_journaled ? 2 : 0, &body, NULL);
    overrides_add_room(room, &body);
    const struct api_request request = {.region = step_expect_region(ctx->step),
                                        .subject = JS_SUBJECT(JS_STREAM_UPDATE, ctx->step->expect),
                                        .body = body.text};
    return !is_due || (status == ST_OK && !body.has_failed &&
                       api_change(ctx->api, &ctx->right, &request, &reply, NULL) == ST_OK &&
                       reply.outcome == OUTCOME_OK);
}

/* A transform or a republish would turn the marker into a message that clients see. */
static bool applies_to(struct json_span rule, const char *parking)
{
    char source[STEP_SUBJECT_BYTES];
    return rule.length > 0 && (!json_get_text(rule, "src", source, sizeof(source)) ||
                               source[0] == '\0' || permission_covers(source, parking));
}

/* The source's last sequence, and whether a marker can and must be published, or is there already. */
struct ending {
    struct api_reply source, mirror; /* their STREAM.INFO */
    int64_t received_ns;
    uint64_t last_seq;
    uint64_t marker_seq; /* 0 unless a server has reported it */
    bool is_quiet;       /* the source has not been written for a while */
    bool has_room;       /* this attempt may have raised the mirror's limits */
    bool lacks_room;     /* that has failed */
    bool has_unpaused;   /* see marker_pause_end() */
    bool has_expired, has_marker, can_publish, allows_ttl, has_counters;
};

/* What the first round trip reads. Writes fail during this step, and most streams need no other. */
struct first_look {
    const char *parking;
    struct api_reply *source, *mirror;
    bool may_have_marker;
};

static enum step_check look_at(struct step_ctx *ctx, size_t index, void *context)
{
    struct first_look *look = context;
    if (index < 2) {
        return index == 0 ? step_query_expected(ctx, look->mirror)
                          : step_query_stream(ctx, ctx->step->stream, look->source);
    }
    API_REPLY(reply);
    struct stored_message marker;
    const char *body = JSON_BODY(JSON_TEXT("filter", look->parking));
    look->may_have_marker = stored_message_match(ctx->api, ctx->step->region, ctx->step->stream, 1,
                                                 json_get(json_span_text(body), "filter"), &reply,
                                                 &marker, NULL) != ST_END;
    return STEP_CHECK_YES;
}

static enum fs_status read_ending(struct step_ctx *ctx, const char *parking, struct ending *out,
                                  struct api_reply *reply, struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct stored_message last;
    struct first_look look = {.parking = parking, .source = &out->source, .mirror = &out->mirror};
    if (step_check_together(ctx, 3, look_at, &look) != STEP_CHECK_YES) {
        return err_set(err, ST_TIMEOUT, "%s", ctx->text);
    }
    out->received_ns = clock_mono_ns();
    const struct stream_info info = step_info_of(&out->source);
    uint64_t copied = step_info_of(&out->mirror).state.last_seq;
    out->last_seq = info.state.last_seq;
    out->is_quiet = clock_wall_ns() - info.last_ns >= NEWEST_QUIET_NS;
    out->allows_ttl = info.config.allow_msg_ttl;
    out->has_counters = info.config.allow_msg_counter;
    out->can_publish = !applies_to(info.config.subject_transform, parking) &&
                       !applies_to(info.config.republish, parking);
    if (copied >= out->last_seq && !look.may_have_marker) {
        return ST_OK;
    }
    enum fs_status status =
        stored_message_query(ctx->api, step->region, step->stream,
                             out->last_seq > 0 ? out->last_seq : 1, reply, &last, err);
    out->has_expired = status == ST_END && copied < out->last_seq;
    out->has_marker =
        status == ST_OK && json_is_text(json_span_buf(&reply->body), "message.subject", parking);
    out->marker_seq = out->has_marker ? last.seq : 0;
    return status == ST_END ? ST_OK : status;
}

/*
 * A full mirror would drop its oldest message for the marker, and that may be its only one. If the
 * account refuses a higher limit, the marker goes ahead all the same: the next write would drop that
 * message too, whereas a sequence that is used again hides new messages.
 */
static void make_room(struct step_ctx *ctx, struct ending *ending)
{
    const struct stream_info info = step_info_of(&ending->mirror);
    uint64_t msgs = info.config.max_msgs, bytes = info.config.max_bytes;
    bool lacks_bytes = bytes > 0 && info.state.bytes + MARKER_BYTES > bytes;
    const struct overrides_room room = {.msgs = 1, .bytes = lacks_bytes ? MARKER_BYTES : 0};
    ending->has_room = lacks_bytes || (msgs > 0 && info.state.messages >= msgs);
    ending->lacks_room = ending->has_room && !send_limits(ctx, &info, room);
}

/* The interest in the parking subject may not have reached this server yet. */
static enum fs_status publish_marker(struct step_ctx *ctx, const char *parking,
                                     struct ending *ending, struct api_reply *reply,
                                     struct err *err)
{
    static const struct nats_header ttl = {"Nats-TTL", "1m"}, nothing = {COUNTERS_INCREMENT, "+0"};
    bool has_header = ending->allows_ttl || ending->has_counters;
    const struct api_request marker = {.region = ctx->step->region,
                                       .subject = parking,
                                       .headers = ending->has_counters ? &nothing : &ttl,
                                       .header_count = has_header ? 1 : 0,
                                       .wait_ns = NS_PER_S};
    struct wait wait = wait_begin(WAIT_PARKING_SUBJECT);
    enum fs_status status = ST_OK;
    do {
        status = api_change(ctx->api, &ctx->right, &marker, reply, err);
    } while (status == ST_OK && reply->status == NATS_STATUS_NO_RESPONDERS && wait_retry(&wait));
    ending->marker_seq = json_u64(json_span_buf(&reply->body), "seq");
    ending->has_marker = reply->outcome != OUTCOME_REFUSED;
    ending->last_seq += ending->has_marker ? 1 : 0;
    return status;
}

/* A purge would make a queue's consumers forget the jobs that they gave up, and the queue would drop those. */
static enum fs_status remove_from_copy(struct step_ctx *ctx, const char *parking,
                                       const struct ending *ending, struct api_reply *reply,
                                       struct err *err)
{
    const struct plan_step *step = ctx->step;
    const struct api_request request = {
        .region = step_expect_region(step),
        .subject = JS_SUBJECT(JS_MSG_DELETE, step->expect),
        .body = JSON_BODY(JSON_UINT("seq", ending->marker_seq), JSON_BOOL("no_erase", true))};
    if (ending->marker_seq > 0 && step_has_planned(ctx, "deletes_marker")) {
        enum fs_status status = api_change(ctx->api, &ctx->right, &request, reply, err);
        bool is_gone = reply->code == JS_ERR_NO_SEQUENCE || reply->code == JS_ERR_DELETE_FAILED;
        reply->outcome = is_gone ? OUTCOME_OK : reply->outcome;
        if (status != ST_OK || reply->outcome == OUTCOME_OK) {
            return status;
        }
    }
    return purge(ctx, request.region, step->expect, parking, reply, err);
}

/* Publish the marker unless it is there, and remove it once the mirror has it. */
static enum fs_status pass_marker(struct step_ctx *ctx, const char *parking, struct ending *ending,
                                  struct api_reply *reply, struct err *err)
{
    const struct plan_step *step = ctx->step;
    if (!ending->has_marker) {
        make_room(ctx, ending);
        TRY(publish_marker(ctx, parking, ending, reply, err));
    }
    if (!ending->has_marker) {
        return ST_OK;
    }
    if (!await_sequence(ctx, ending->last_seq)) {
        return err_set(err, ST_REFUSED, "%.255s has stopped copying", step->expect);
    }
    /* The filter matches only markers. The source is purged last, because a resume looks there to
     * see that the mirror may still have one. If the run dies before this purge, the pause can end
     * first, and the mirror's consumers then deliver the marker. */
    TRY(remove_from_copy(ctx, parking, ending, reply, err));
    if (reply->outcome == OUTCOME_REFUSED || ending->allows_ttl) {
        return ST_OK;
    }
    return purge(ctx, step->region, step->stream, parking, reply, err);
}

/* The marker is purged, so this drops nothing. Any attempt finds the mirror's own limits in its config. */
static bool remove_room(struct step_ctx *ctx, struct ending *ending)
{
    if (ending->has_room && step_query_expected(ctx, &ending->mirror) != STEP_CHECK_YES) {
        return false;
    }
    const struct stream_info mirror = step_info_of(&ending->mirror);
    return send_limits(ctx, &mirror, (struct overrides_room){0});
}

static enum fs_status align(struct step_ctx *ctx, struct ending *ending, struct api_reply *reply,
                            struct err *err)
{
    char parking[STEP_SUBJECT_BYTES];
    (void)snprintf(parking, sizeof(parking), SUBJECT_PARKING "%s.align", ctx->step->stream);
    enum fs_status status = read_ending(ctx, parking, ending, reply, err);
    if (status == ST_OK && (ending->has_marker || (ending->has_expired && ending->can_publish))) {
        const struct marker_pause pause = {.region = step_expect_region(ctx->step),
                                           .stream = ctx->step->expect,
                                           .subject = parking,
                                           .until_ms = (clock_wall_ns() + MARKER_PAUSE_BRIEF_NS) /
                                                       NS_PER_MS};
        (void)marker_pause_begin(ctx, &pause, NULL);
        TRY(pass_marker(ctx, parking, ending, reply, err));
        if (ending->has_marker && reply->outcome == OUTCOME_REFUSED) {
            return ST_OK;
        }
        (void)marker_pause_end(ctx, &pause, &ending->has_unpaused, NULL);
    } else if (status == ST_OK) { /* the source is unchanged, so the drain's wait begins here */
        step_pass_info(ctx, &ending->source, ending->received_ns);
    }
    if (status == ST_OK && step_has_planned(ctx, CARRY_REPLICATED) &&
        (ending->has_marker || ending->is_quiet)) {
        newest_check_subscribers(ctx, ending->last_seq);
    }
    bool stays_raised = status == ST_OK && !remove_room(ctx, ending);
    reply->code = 0;
    (void)step_done(
        reply,
        ending->has_expired && !ending->has_marker
            ? "SEQUENCES UP TO %" PRIu64 " MAY BE USED AGAIN: reopen the stream's watchers%s%s%s"
            : "new messages continue after sequence %" PRIu64 "%s%s%s",
        ending->last_seq,
        ending->lacks_room && ending->has_marker
            ? "; THE OLDEST MESSAGE MAY BE DROPPED, because the full stream got no higher limit"
            : "",
        ending->has_marker && ending->has_unpaused ? MARKER_UNPAUSED : "",
        stays_raised ? "; the stream's limits may be a little higher than its origin's" : "");
    return status;
}

static enum fs_status execute_align(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct ending ending = {0};
    enum fs_status status = align(ctx, &ending, reply, err);
    api_reply_end(&ending.source);
    api_reply_end(&ending.mirror);
    return status;
}

const struct step_ops step_ops_align = {
    .execute = execute_align, .is_never_retried = true, .drops = DROP_NAMED};
