/*
 * step_promote.c - promote a mirror to a stream, and verify which stream accepts the writes.
 *
 * Rules: the request is the stream's current config with only the plan's changes applied. A config
 *        from hours ago could undo limits that were raised to save messages. So a correction of a
 *        mirror's settings (core/formats/mirror_faults.h) only applies where they are still too strict. The
 *        same holds for a fence or unfence of an origin that is up.
 *        Across JetStream domains a promotion sends the
 *        owner's whole config, except for limits that would remove a message. Until then the subjects
 *        are reserved (core/formats/pair_notes.h), so that no application promotes the stream first.
 * See:   core/plan/plan_step.h
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "actions/steps/consumers/step_admit.h"
#include "actions/steps/moves/drain_mark.h"
#include "actions/steps/step.h"
#include "farshore/actions/pair_store.h"
#include "farshore/actions/run.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/account_routes.h"
#include "farshore/core/formats/carry.h"
#include "farshore/core/formats/closed_mirror.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/lifted_limits.h"
#include "farshore/core/formats/mirror_faults.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/formats/promoted.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/core/util/wide.h"

#define REPLAYS_LAST_LEVEL 5 /* the API level of nats-server 2.15 */
#define OVERLAPS_MOST 3
#define PROMOTED_TEXT "the stream has its subjects and a leader"

struct step_promotion {
    bool has_noted; /* across domains: this process has tried to store the record */
    char unnoted[ERR_TEXT_BYTES / 2]; /* why that has failed; "" it has not */
};

/* True if `array` contains every subject of `wanted`. Both are JSON arrays. */
static bool has_all(struct json_span array, struct json_span wanted)
{
    struct json_list list = json_list(wanted, "");
    while (json_list_string(&list)) {
        char text[STEP_SUBJECT_BYTES];
        if (!json_get_text(list.item, "", text, sizeof(text)) ||
            !json_lists_text(array, "", text)) {
            return false;
        }
    }
    return !list.in.has_failed;
}

/* The subjects in the step's request. */
static struct json_span wanted_subjects(const struct step_ctx *ctx)
{
    return json_get(step_body(ctx), ctx->step->kind == DO_RESTORE ? "config.subjects" : "subjects");
}

bool step_is_restored_apart(const struct step_ctx *ctx)
{
    size_t count = 0;
    struct json_list subjects = json_list(wanted_subjects(ctx), "");
    for (; json_list_string(&subjects); count++) {
        char text[STEP_SUBJECT_BYTES];
        if (!json_get_text(subjects.item, "", text, sizeof(text)) ||
            strncmp(text, PLAN_RESTORED, sizeof(PLAN_RESTORED) - 1) != 0) {
            return false;
        }
    }
    return count > 0 && !subjects.in.has_failed;
}

static bool has_subjects(const struct step_ctx *ctx, const struct stream_config *config)
{
    struct json_span wanted = wanted_subjects(ctx);
    return !config->is_mirror && has_all(config->subjects, wanted) &&
           has_all(wanted, config->subjects);
}

bool step_has_subjects(const struct step_ctx *ctx, struct json_span info)
{
    const struct stream_config config = stream_config_of(json_get(info, "config"));
    return has_subjects(ctx, &config);
}

/* For a restore: true if the stream has everything from its snapshot, apart from expired messages.
 * It may have newer ones. */
static bool has_content(const struct step_ctx *ctx, const struct stream_info *info)
{
    struct stream_state had = {0};
    struct json_span saved = json_span_text(step_value(ctx, "state"));
    if (!stream_state_read(saved, &had) || !info->has_state ||
        info->state.last_seq < had.last_seq) {
        return false;
    }
    /* A bucket has no per-key limit while it is copied, so the restore drops old revisions. */
    uint64_t subjects = json_u64(saved, "num_subjects");
    bool has_each_subject =
        info->config.max_msgs_per_subject > 0 && subjects > 0 && info->num_subjects >= subjects;
    bool has_expired = info->state.first_seq > had.first_seq;
    return info->state.messages >= had.messages || has_expired || has_each_subject;
}

static enum step_check evaluate_info(struct step_ctx *ctx, const struct stream_info *info)
{
    if (!info->has_config || wanted_subjects(ctx).length == 0) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "STREAM.INFO returned no config");
    }
    if (info->config.is_mirror) {
        return step_report(ctx, STEP_CHECK_NO, "the stream is still a mirror");
    }
    if (!has_subjects(ctx, &info->config)) {
        return step_report(ctx, STEP_CHECK_NO, "the stream has different subjects");
    }
    if (!info->is_led) {
        return step_report(ctx, STEP_CHECK_NO, "the stream has no leader yet");
    }
    if (ctx->step->kind == DO_RESTORE && !has_content(ctx, info)) {
        return step_report(ctx, STEP_CHECK_NO, "the stream's contents differ from its snapshot");
    }
    uint64_t planned = json_u64(step_body(ctx), "max_bytes"), has = info->config.max_bytes;
    bool is_small = ctx->step->kind != DO_RESTORE && step_has_planned(ctx, PLAN_CORRECTS) &&
                    has > 0 && (planned == 0 || has < planned);
    return step_report(ctx, STEP_CHECK_YES, PROMOTED_TEXT "%s",
                       is_small ? ", but ITS max_bytes IS STILL BELOW THE ORIGIN'S" : "");
}

enum step_check step_evaluate_info(struct step_ctx *ctx, struct json_span info)
{
    const struct stream_info view = stream_info_of(info);
    return evaluate_info(ctx, &view);
}

enum step_check step_check_promoted(struct step_ctx *ctx)
{
    API_REPLY(reply);
    TRY_CHECK(step_query_stream(ctx, ctx->step->stream, &reply));
    return step_evaluate_info(ctx, json_span_buf(&reply.body));
}

static enum fs_status fail_to_read(const struct step_ctx *ctx, enum fs_status status,
                                   struct err *err)
{
    return err_set(err, status, "cannot read the config of %.100s: %.300s", ctx->step->stream,
                   ctx->text);
}

enum fs_status step_query_config(struct step_ctx *ctx, struct api_reply *reply,
                                 struct json_span *out, struct err *err)
{
    enum step_check checked = step_take_stream(ctx, reply);
    if (checked != STEP_CHECK_YES) {
        return fail_to_read(ctx, step_check_status(checked), err);
    }
    *out = json_get(json_span_buf(&reply->body), "config");
    return out->length > 0 ? ST_OK
                           : err_set(err, ST_CORRUPT, "STREAM.INFO returned no config for %.100s",
                                     ctx->step->stream);
}

enum fs_status step_send_renewed(struct step_ctx *ctx,
                                 enum fs_status (*renew)(const char *, size_t, const char *, size_t,
                                                         struct strbuf *, struct err *),
                                 struct json_span config, struct api_reply *reply, struct err *err)
{
    TEXT_BUF(body);
    TRY(renew(config.text, config.length, ctx->body, strlen(ctx->body), &body, err));
    return step_send_body(ctx, body.text, reply, err);
}

enum fs_status step_update(struct step_ctx *ctx,
                           enum fs_status (*renew)(const char *, size_t, const char *, size_t,
                                                   struct strbuf *, struct err *),
                           struct api_reply *reply, struct err *err)
{
    struct json_span config = {0};
    API_REPLY(info);
    TRY(step_query_config(ctx, &info, &config, err));
    return step_send_renewed(ctx, renew, config, reply, err);
}

/* Promote with `config`. The standby may lack the space for its max_bytes, and writes matter more. */
static enum fs_status send_with_space(struct step_ctx *ctx, struct json_span config,
                                      struct json_span present, struct api_reply *reply,
                                      struct err *err)
{
    uint64_t max_bytes = stream_config_of(present).max_bytes;
    TRY(step_send_renewed(ctx, plan_renew, config, reply, err));
    if (reply->outcome != OUTCOME_REFUSED || max_bytes == stream_config_of(config).max_bytes) {
        return ST_OK;
    }
    char number[NUMBER_TEXT_BYTES];
    number_print_u64(number, max_bytes);
    TEXT_BUF(smaller);
    TRY(edit_object(config.text, config.length, &(struct edit){"max_bytes", number}, 1, &smaller,
                    err));
    return step_send_renewed(ctx, plan_renew, json_span_buf(&smaller), reply, err);
}

/* ---- across JetStream domains ---- */

/* Only a promotion across domains names the region that it replaces, for its record. */
static bool is_recorded(const struct step_ctx *ctx)
{
    return step_has_planned(ctx, PLAN_PROMOTED_FROM);
}

static struct stream_config config_of(const struct step_ctx *ctx)
{
    return step_info_of(&ctx->info).config;
}

static struct pair_change change_of(const struct step_ctx *ctx, struct json_span subjects,
                                    enum pair_reservation reservation)
{
    return (struct pair_change){.stream = ctx->step->stream,
                                .subjects = subjects,
                                .is_in_memory = config_of(ctx).is_in_memory,
                                .reservation = reservation};
}

/*
 * The last sequence is the boundary only while the stream has no writes and no gap of its own. An
 * application that gave it retention by interest has dropped messages that no consumer had got, so then
 * none counts as replicated.
 */
static void put_record(const struct step_ctx *ctx, struct strbuf *out)
{
    const struct stream_info info = step_info_of(&ctx->info);
    bool may_have_writes = !info.config.is_mirror && !info.config.is_half_restored;
    struct promoted record = {.seq = info.state.last_seq,
                              .is_at_least =
                                  may_have_writes || move_is_being_filled(info.config.raw)};
    if (record.is_at_least && info.config.retention == RETENTION_INTEREST) {
        record.seq = 0;
    } else if (record.is_at_least) {
        uint64_t planned = step_planned_u64(ctx, PROMOTED_AT_LEAST);
        uint64_t drained =
            json_u64(json_span_text(step_value(ctx, STEP_DRAINED)), PLAN_SUCCESSOR_SEQ);
        record.seq = drained > planned ? drained : planned;
    }
    record.at_ns = wide_later(info.created_ns, clock_wall_ns()); /* the servers may be ahead */
    (void)step_planned_text(ctx, PLAN_PROMOTED_FROM, record.from, sizeof(record.from));
    (void)step_planned_text(ctx, PLAN_PROMOTED_ORIGIN, record.origin, sizeof(record.origin));
    promoted_put_value(&record, out);
}

/* Store the notes of the stream in ctx->info, and change its reservation. Returns the latter's status. */
static enum fs_status store_notes(struct step_ctx *ctx, enum pair_reservation reservation,
                                  bool replaces_record)
{
    struct step_promotion *state = ctx->state;
    struct json_span subjects = ctx->step->kind == DO_UNMIRROR
                                    ? step_planned(ctx, PROMOTED_SUBJECTS)
                                    : wanted_subjects(ctx);
    struct pair_change changes[] = {change_of(ctx, subjects, reservation),
                                    change_of(ctx, subjects, PAIR_UNCHANGED),
                                    change_of(ctx, subjects, PAIR_UNCHANGED)};
    TEXT_BUF(record);
    put_record(ctx, &record);
    changes[1].kind = NOTE_PROMOTED;
    changes[1].note = record.text;
    changes[1].unless_recorded =
        replaces_record ? (struct json_span){0} : json_span_buf(&ctx->info.body);
    changes[2].kind = NOTE_READERS;
    changes[2].note = plan_step_value(ctx->step, PROMOTED_READERS);
    pair_store_change(ctx->api, &ctx->right, ctx->step->region, changes, ARRAY_COUNT(changes));
    state->has_noted = true;
    text_copy(state->unnoted, sizeof(state->unnoted), changes[1].why);
    return changes[0].status;
}

static enum step_check evaluate_across(struct step_ctx *ctx, const struct stream_info *info)
{
    const struct step_promotion *state = ctx->state;
    struct promoted record;
    bool is_unmirror = ctx->step->kind == DO_UNMIRROR;
    bool is_promoted = !info->config.is_mirror && (is_unmirror || info->config.is_open);
    if (!is_promoted) {
        return evaluate_info(ctx, info);
    }
    if (!state->has_noted &&
        pair_store_find_promotion(ctx->api, ctx->step->region, info->raw, &record, NULL) != ST_OK) {
        return step_report(ctx, STEP_CHECK_NO, "the stream's promotion is not recorded yet");
    }
    const char *other = promoted_find_difference(step_body(ctx), info->config.raw);
    if (!info->is_led) {
        step_note(ctx, "the stream has no leader yet");
    } else if (is_unmirror) {
        step_note(ctx, "the stream is no longer a mirror, and ends at message %" PRIu64,
                  info->state.last_seq);
    } else if (other != NULL) {
        step_note(
            ctx,
            PROMOTED_TEXT
            ", but ITS %s DIFFERS FROM THE ORIGIN'S, so a create with the origin's config fails",
            other);
    } else {
        step_note(ctx, PROMOTED_TEXT);
    }
    if (state->unnoted[0] != '\0') {
        step_append(ctx, "; THE PROMOTION IS NOT RECORDED: %s", state->unnoted);
    }
    return info->is_led ? STEP_CHECK_YES : STEP_CHECK_NO_RESPONSE;
}

static enum step_check evaluate_promotion(struct step_ctx *ctx, const struct stream_info *info)
{
    return is_recorded(ctx) ? evaluate_across(ctx, info) : evaluate_info(ctx, info);
}

static enum step_check check_promotion(struct step_ctx *ctx)
{
    TRY_CHECK(step_check_stream(ctx));
    /* Its owner may have promoted a reclaimed stream, and with newer subjects than the plan's. */
    const struct stream_info info = step_info_of(&ctx->info);
    bool is_serving = !info.config.is_mirror && !info.config.is_half_restored && info.is_led;
    if (is_serving && step_has_planned(ctx, PLAN_INTERIM)) {
        return step_report(ctx, STEP_CHECK_YES, PROMOTED_TEXT);
    }
    return evaluate_promotion(ctx, &info);
}

/* Send the stream's present config, with the settings of ctx->body that lower no limit. */
static enum fs_status send_settings(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct stream_config config = config_of(ctx);
    struct drop_stream stream;
    TEXT_BUF(wanted);
    TEXT_BUF(renewed);
    TEXT_BUF(stripped);
    bool is_too_late = drop_read_stream(json_span_buf(&ctx->info.body), &stream) &&
                       drop_starts_too_late(&stream, step_body(ctx));
    TRY(edit_object(ctx->body, strlen(ctx->body), &(struct edit){"first_seq", NULL},
                    is_too_late ? 1 : 0, &wanted, err));
    TRY(plan_renew_settings(config.raw.text, config.raw.length, wanted.text, wanted.length,
                            &renewed, err));
    TRY(promoted_strip(json_span_buf(&renewed), &stripped, err));
    return send_with_space(ctx, json_span_buf(&stripped), config.raw, reply, err);
}

/*
 * Send the owner's config. If the servers cannot give the stream all of it, or it would remove a message
 * after all (core/formats/drop.h), send the settings that lower no limit.
 */
static enum fs_status send_owners(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const char *planned = ctx->body;
    TEXT_BUF(body);
    enum fs_status status =
        promoted_fit(json_span_text(planned), json_span_buf(&ctx->info.body), &body, err);
    if (status == ST_OK) {
        status = step_send_body(ctx, body.text, reply, err);
    }
    /* By the servers, or by the proof that no message is removed. */
    bool is_answered = status == ST_OK || (status == ST_REFUSED && !reply->is_namesake);
    bool is_refused = reply->outcome == OUTCOME_REFUSED && !reply->is_unsent;
    bool is_for_config =
        reply->code != JS_ERR_NO_META_LEADER && reply->code != JS_ERR_SUBJECTS_OVERLAP;
    if (is_answered && is_refused && is_for_config) {
        err_reset(err);
        ctx->body = plan_step_value(ctx->step, PROMOTED_FALLBACK);
        status = send_settings(ctx, reply, err);
    }
    ctx->body = planned;
    return status;
}

static enum fs_status promote_across(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct stream_config config = config_of(ctx);
    if (config.raw.length == 0) {
        return fail_to_read(ctx, ST_REFUSED, err);
    }
    bool is_unmirror = ctx->step->kind == DO_UNMIRROR, was_mirror = config.is_mirror;
    bool reserves = is_unmirror && !config.is_open;
    /* The notes go first, because they record the last replicated sequence, which the stream no
     * longer shows once it has writes. So no crash leaves a promotion without its record. */
    enum fs_status noted = store_notes(ctx, reserves ? PAIR_RESERVE : PAIR_RELEASE, was_mirror);
    /* Without the reservation, an application may have promoted the stream meanwhile. */
    if (noted != ST_OK && step_check_stream(ctx) != STEP_CHECK_YES) {
        return fail_to_read(ctx, ST_TIMEOUT, err);
    }
    config = config_of(ctx);
    if (config.is_open || (is_unmirror && !config.is_mirror)) {
        if (was_mirror) {
            (void)store_notes(ctx, PAIR_UNCHANGED, true);
        }
        reply->outcome = OUTCOME_OK;
        return ST_OK;
    }
    TRY(step_has_planned(ctx, PROMOTED_FALLBACK) ? send_owners(ctx, reply, err)
                                                 : send_settings(ctx, reply, err));
    bool may_be_reserved = noted == ST_AGAIN || noted == ST_TIMEOUT;
    if (reply->code == JS_ERR_SUBJECTS_OVERLAP && may_be_reserved) {
        return err_set(err, ST_TIMEOUT,
                       "the stream " PAIR_NOTES " has not released the subjects of %.100s",
                       ctx->step->stream);
    }
    return ST_OK;
}

static bool is_unsettled(const struct api_reply *reply)
{
    return reply->outcome == OUTCOME_UNKNOWN && !reply->is_confirmed;
}

enum fs_status step_send_reserving(struct step_ctx *ctx,
                                   enum fs_status (*send)(struct step_ctx *, struct api_reply *,
                                                          struct err *),
                                   struct api_reply *reply, struct err *err)
{
    bool is_fence = ctx->step->kind == DO_FENCE;
    struct json_span subjects =
        json_get(json_span_text(is_fence ? ctx->step->undo_body : ctx->body), "subjects");
    struct pair_change change = change_of(ctx, subjects, PAIR_RELEASE);
    if (!is_fence) {
        pair_store_change(ctx->api, &ctx->right, ctx->step->region, &change, 1);
        return send(ctx, reply, err);
    }
    struct wait wait = wait_begin(WAIT_RESERVATION);
    /* An overlap that repeats while the stream is fenced is another stream's. */
    for (int tries_left = OVERLAPS_MOST; !wait_is_over(&wait);) {
        bool is_fenced = step_check_stream(ctx) == STEP_CHECK_YES && config_of(ctx).is_fenced;
        change = change_of(ctx, subjects, PAIR_RESERVE);
        if (is_fenced && tries_left == 0) {
            reply->outcome = OUTCOME_OK;
            return ST_OK;
        }
        /* The servers refuse the reservation while the stream has the subjects, so the fence goes
         * first. An application may undo it in between, or the run may die, so each turn reads it
         * again. */
        if (!is_fenced) {
            TRY(send(ctx, reply, err));
            if (reply->outcome == OUTCOME_REFUSED) {
                return ST_OK;
            }
            if (is_unsettled(reply)) {
                continue;
            }
        } else if (tries_left < OVERLAPS_MOST) {
            (void)wait_pause(&wait);
        }
        pair_store_change(ctx->api, &ctx->right, ctx->step->region, &change, 1);
        tries_left = is_fenced ? tries_left - 1 : OVERLAPS_MOST;
        tries_left = change.status == ST_AGAIN ? tries_left : 0;
    }
    if (is_unsettled(reply)) {
        return ST_OK;
    }
    return err_set(err, ST_REFUSED,
                   "applications keep updating %.100s in %.64s, which undoes its fence before the "
                   "subjects are reserved: stop them, and resume the run",
                   ctx->step->stream, ctx->step->region);
}

/* ---- the promotion ---- */

struct json_span step_correct(const struct step_ctx *ctx, struct json_span planned,
                              struct json_span config, struct strbuf *room)
{
    return step_has_planned(ctx, PLAN_CORRECTS) ? mirror_correct(planned, config, room) : config;
}

/* The promoted stream no longer shows where its origin ended, which a plan that takes over must know. */
static struct json_span note_drain(const struct step_ctx *ctx, struct json_span config,
                                   struct strbuf *room)
{
    char origin[STREAM_NAME_BYTES], seq[NUMBER_TEXT_BYTES];
    if (!step_planned_text(ctx, CARRY_DRAINED, origin, sizeof(origin))) {
        return config;
    }
    struct json_span drained = json_span_text(step_value_of(ctx, origin, STEP_DRAINED));
    number_print_u64(seq, json_u64(drained, PLAN_SUCCESSOR_SEQ));
    return edit_with_note(config.text, config.length, NULL, CARRY_MIRRORED_KEY, seq, room, NULL) ==
                   ST_OK
               ? json_span_buf(room)
               : config;
}

static enum fs_status send_corrected(struct step_ctx *ctx, struct json_span config,
                                     struct api_reply *reply, struct err *err)
{
    TEXT_BUF(room);
    TEXT_BUF(noted);
    TEXT_BUF(closed);
    struct json_span corrected = step_correct(ctx, step_body(ctx), config, &room);
    corrected = step_close_mirror(ctx, note_drain(ctx, corrected, &noted), &closed);
    TRY(strbuf_check(&room, err));
    return send_with_space(ctx, corrected, config, reply, err);
}

static enum fs_status send_promotion(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct json_span config = config_of(ctx).raw;
    if (is_recorded(ctx)) {
        return promote_across(ctx, reply, err);
    }
    /* A reclaimed stream gets the whole planned config, with what it lacked as a copy. */
    if (step_has_planned(ctx, PLAN_INTERIM)) {
        return step_send_fitted(ctx, json_span_buf(&ctx->info.body), reply, err);
    }
    API_REPLY(info);
    if (config.length == 0) {
        TRY(step_query_config(ctx, &info, &config, err));
    }
    return send_corrected(ctx, config, reply, err);
}

/* The servers' refusal names neither the other stream nor the subject. False if none is listed. */
static bool explain_overlap(struct step_ctx *ctx, struct api_reply *reply)
{
    for (struct json_list list = json_list(wanted_subjects(ctx), ""); json_list_string(&list);) {
        char subject[STEP_SUBJECT_BYTES], owner[STREAM_NAME_BYTES];
        API_REPLY(names);
        bool is_found = false;
        (void)step_query_owners(ctx, list.item, &names);
        struct json_list owners = json_list(json_span_buf(&names.body), "streams");
        while (!is_found && json_list_string(&owners)) {
            is_found = json_get_text(owners.item, "", owner, sizeof(owner)) &&
                       !text_equal(owner, ctx->step->stream);
        }
        if (is_found && json_get_text(list.item, "", subject, sizeof(subject))) {
            (void)snprintf(reply->text, sizeof(reply->text),
                           "%.100s captures %.100s, and subjects must not overlap. If that stream "
                           "is the origin, fence it, and stop the applications that update it. "
                           "Otherwise remove the subject from it (`nats stream edit`)",
                           owner, subject);
            return true;
        }
    }
    return false;
}

/*
 * The meta leader also counts an application's update that it has only proposed, and lists it later.
 * Repeat the promotion until it works or the other stream is listed, whose fence can then be renewed.
 */
static enum fs_status settle_overlap(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct wait wait = wait_begin(WAIT_OVERLAP);
    while (reply->code == JS_ERR_SUBJECTS_OVERLAP && !explain_overlap(ctx, reply) &&
           wait_retry(&wait)) {
        TRY(send_promotion(ctx, reply, err));
    }
    return ST_OK;
}

/*
 * Before 2.15, a server that restarts replays the stream's creation as a mirror. That stops the stream,
 * which then runs for a moment without its consumers, and an interest stream with one replica drops
 * what it acknowledges. An equal create replaces that entry of the meta log, and changes nothing else.
 * It is sent for any retention, because a reclaimed stream gets its own only later.
 */
static void declare_again(struct step_ctx *ctx, const struct stream_config *config)
{
    uint64_t level = stream_config_api_level(config);
    if (config->num_replicas > 1 || level == 0 || level >= REPLAYS_LAST_LEVEL) {
        return;
    }
    API_REPLY(reply);
    TEXT_BUF(body);
    if (plan_read_config(config->raw.text, config->raw.length, &body, NULL) == ST_OK) {
        (void)step_change(ctx, JS_SUBJECT(JS_STREAM_CREATE, ctx->step->stream), body.text, &reply,
                          NULL);
    }
}

/*
 * An application's update may promote a reclaimed stream after this step's check. If that has set what
 * no update can unset, such as deny_delete, the servers refuse the promotion, even while they have only
 * proposed that update.
 */
static bool is_promoted_by_owner(struct step_ctx *ctx)
{
    struct wait wait = wait_begin(WAIT_OVERLAP);
    enum step_check checked = check_promotion(ctx);
    while (checked != STEP_CHECK_YES && wait_retry(&wait)) {
        checked = check_promotion(ctx);
    }
    return checked == STEP_CHECK_YES;
}

/* The stream's own leader confirms a restore, so a busy meta leader may still report "no such
 * stream" for a while. Retry then. */
static enum fs_status promote(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    int64_t limit_ns = ctx->step->kind == DO_OPEN_RESTORED ? WAIT_RESTORE_KNOWN.limit_ns : 0;
    struct wait wait = wait_begin_for(WAIT_RESTORE_KNOWN, limit_ns);
    enum fs_status status = ST_OK;
    /* One update promotes, so a crash leaves the stream either unchanged or promoted, and the
     * resume reads which. In a super-cluster the servers refuse it while the origin has the
     * subjects, so a missing fence cannot leave two writers. */
    do {
        while (ctx->info.code == JS_ERR_NO_STREAM && wait_retry(&wait)) {
            (void)step_check_stream(ctx);
        }
        status = send_promotion(ctx, reply, err);
    } while (status == ST_OK && reply->code == JS_ERR_NO_STREAM && wait_retry(&wait));
    if (status == ST_OK && ctx->step->kind == DO_PROMOTE) {
        status = settle_overlap(ctx, reply, err);
    }
    if (status == ST_OK && reply->code == JS_ERR_INVALID_CONFIG &&
        step_has_planned(ctx, PLAN_INTERIM) && is_promoted_by_owner(ctx)) {
        reply->code = 0;
        reply->is_confirmed = true;
        return step_done(reply, PROMOTED_TEXT);
    }
    api_reply_end(&ctx->info);
    /* The stream's leader answers an update with its STREAM.INFO. */
    const struct stream_info info = step_info_of(reply);
    bool has_info = status == ST_OK && reply->outcome == OUTCOME_OK && reply->body.length > 0;
    reply->is_confirmed = has_info && evaluate_promotion(ctx, &info) == STEP_CHECK_YES;
    /* If the reply is lost or the run dies here, the check finds the goal met, and this is not
     * sent. */
    if (reply->is_confirmed && ctx->step->kind == DO_PROMOTE) {
        declare_again(ctx, &info.config);
        drain_mark_origin(ctx);
    }
    return status;
}

#define PROMOTION_OPS                                                                              \
    {.check = check_promotion,                                                                     \
     .execute = promote,                                                                           \
     .timeout_ns = 20 * NS_PER_S,                                                                  \
     .is_one_request = true,                                                                       \
     .state_bytes = sizeof(struct step_promotion)}

const struct step_ops step_ops_promote = PROMOTION_OPS;
const struct step_ops step_ops_open_restored = PROMOTION_OPS;
const struct step_ops step_ops_open = PROMOTION_OPS;
const struct step_ops step_ops_unmirror = PROMOTION_OPS;

enum fs_status step_keep_config(struct step_ctx *ctx, struct json_span config, struct err *err)
{
    const char *known = step_value(ctx, STEP_CONFIG);
    TEXT_BUF(text);
    TEXT_BUF(restored);
    config = lifted_restore(config, 0, &restored);
    TRY(closed_undo(config, &text, err));
    if (known == NULL || strcmp(known, text.text) != 0) {
        TRY(step_keep(ctx, STEP_CONFIG, text.text, err));
    }
    return ST_OK;
}

/* If the plan has no write probe for the stream, rely on the leader's STREAM.INFO. */
static enum step_check check_unprobed(struct step_ctx *ctx)
{
    API_REPLY(reply);
    TRY_CHECK(step_query_stream(ctx, ctx->step->expect, &reply));
    const struct stream_info info = step_info_of(&reply);
    return info.has_config && !info.config.is_mirror && info.is_led
               ? step_report(ctx, STEP_CHECK_YES, PROMOTED_TEXT "; it gets no write probe")
               : step_report(ctx, STEP_CHECK_NO, "the stream is a mirror, or has no leader");
}

/* True if the first server to reply shows that the probe goes to another account or subject. */
static bool is_probe_routed(struct step_ctx *ctx)
{
    API_REPLY(reply);
    struct account_routes routes = {0};
    TEXT_BUF(body);
    account_routes_request(plan_step_key(ctx->step), &body);
    const struct api_request request = {.region = ctx->step->region,
                                        .is_system = true,
                                        .is_shared = true,
                                        .may_have_left = true,
                                        .subject = SYS_PING_ACCOUNTZ,
                                        .body = body.text,
                                        .wait_ns = NS_PER_S};
    if (!body.has_failed && api_read(ctx->api, &request, &reply, NULL) == ST_OK) {
        account_routes_read(json_span_buf(&reply.body), &routes);
    }
    return account_routes_take(&routes, ctx->step->subject);
}

/* No server passes a trace on to one before 2.11. */
static bool has_old_leader(struct step_ctx *ctx)
{
    API_REPLY(reply);
    bool is_found = step_query_stream(ctx, ctx->step->expect, &reply) == STEP_CHECK_YES;
    const struct stream_info info = step_info_of(&reply);
    return is_found && info.has_config && stream_config_api_level(&info.config) == 0;
}

/* Is there a lasting reason why the probe does not reach a stream that has the subject? */
static bool is_probe_diverted(struct step_ctx *ctx)
{
    bool has_system = ctx->options != NULL && !ctx->options->has_no_system_account;
    return has_old_leader(ctx) ||
           (ctx->step->subject[0] != '$' && has_system && is_probe_routed(ctx));
}

/* Without a probe, the meta leader shows that the stream has the subject. */
static enum step_check check_listed(struct step_ctx *ctx)
{
    enum step_check checked = step_query_listed(ctx, ctx->step->subject);
    if (checked == STEP_CHECK_NO) {
        step_note(ctx, "the stream does not have its subjects");
    }
    TRY_CHECK(checked);
    return check_unprobed(ctx);
}

/* Check with a write probe that the expected stream has the subject. */
static enum step_check check_owner(struct step_ctx *ctx)
{
    const struct plan_step *step = ctx->step;
    struct err err = {0};
    API_REPLY(reply);
    char owner[STREAM_NAME_BYTES];
    enum step_check checked = STEP_CHECK_NO;
    if (step->subject == NULL) {
        return check_unprobed(ctx);
    }
    if (api_trace(ctx->api, step->region, step->subject, &reply, &err) != ST_OK) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
    }
    bool has_owner = json_get_text(json_span_buf(&reply.body), "stream", owner, sizeof(owner));
    bool has_missed = !reply.is_unsent && (!has_owner || strcmp(owner, step->expect) != 0);
    if (reply.is_denied || (has_missed && is_probe_diverted(ctx))) {
        checked = check_listed(ctx);
    } else if (reply.outcome != OUTCOME_OK) {
        step_note(ctx, "%s", reply.text);
        checked = reply.outcome == OUTCOME_UNKNOWN || reply.is_unsent ? STEP_CHECK_NO_RESPONSE
                                                                      : STEP_CHECK_NO;
    } else if (has_owner) {
        checked = step_check_of(strcmp(owner, step->expect) == 0);
        step_note(ctx, "%s accepts writes", owner);
    }
    return checked;
}

const struct step_ops step_ops_verify = {.check = check_owner, .timeout_ns = 15 * NS_PER_S};
