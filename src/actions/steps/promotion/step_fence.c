/*
 * step_fence.c - fence and unfence, and the steps around them: announce, withdraw and keep.
 *
 * Why:   a stream whose servers are dead does not reply to STREAM.INFO. The meta leader still knows
 *        its config, and STREAM.NAMES with a subject filter shows it in one read.
 * Rules: if the stream is up, its own leader must show the fence too: servers older than 2.9.12 may
 *        return without a fence that the meta group has.
 *        An unfence restores a lifted limit only if the stream's contents are within it.
 * See:   core/plan/plan_step.h; core/formats/lifted_limits.h
 */
#include <string.h>

#include "actions/steps/step.h"
#include "actions/streams/subject_list.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/lifted_limits.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

#define EXPIRY_NS (5 * NS_PER_S) /* clock skew, and the delay of a server's expiry timer */
#define SENDS_MOST 6

struct step_fence {
    bool was_checked; /* check_subjects() has run before */
    bool was_absent;  /* for step_check_parked() */
    bool has_leader;  /* the stream's own leader responded to the last query */
    bool has_run;     /* execute_fence() has, which across domains also reserves the subjects */
    unsigned lifted;  /* LIFTED_BIT()s of the limits that an unfence did not restore */
};

enum step_check step_query_owners(struct step_ctx *ctx, struct json_span subject,
                                  struct api_reply *reply)
{
    TEXT_BUF(body);
    JSON_PUT(&body, JSON_SPAN("subject", subject));
    return body.has_failed ? STEP_CHECK_NO_RESPONSE
                           : step_query(ctx, JS_STREAM_NAMES, body.text, reply);
}

/* Does the step's stream have this subject? */
static enum step_check check_subject(struct step_ctx *ctx, struct json_span subject)
{
    char text[STEP_SUBJECT_BYTES];
    API_REPLY(reply);
    (void)json_get_text(subject, "", text, sizeof(text));
    TRY_CHECK(step_query_owners(ctx, subject, &reply));
    const char *stream = ctx->step->expect;
    return json_lists_text(json_span_buf(&reply.body), "streams", stream)
               ? step_report(ctx, STEP_CHECK_YES, "%.200s has the subject %.250s", stream, text)
               : step_report(ctx, STEP_CHECK_NO, "%.200s does not have the subject %.250s yet",
                             stream, text);
}

/* Does the stream have all subjects of this config (is_wanted), or none of them (!is_wanted)? */
static enum step_check check_all_subjects(struct step_ctx *ctx, const char *config, bool is_wanted)
{
    size_t count = 0;
    const struct stream_config parsed = stream_config_of_text(config);
    struct json_list subjects = json_list(parsed.subjects, "");
    while (json_list_string(&subjects)) {
        if (subject_is_reserving(subjects.item.text + 1, subjects.item.length - 2)) {
            continue; /* it overlaps the stream's own subjects, so it shows nothing */
        }
        enum step_check checked = check_subject(ctx, subjects.item);
        if (checked == STEP_CHECK_NO_RESPONSE || (checked == STEP_CHECK_YES) != is_wanted) {
            return checked == STEP_CHECK_NO_RESPONSE ? checked : STEP_CHECK_NO;
        }
        count++;
    }
    bool has_only_sources = parsed.has_sources && parsed.subjects.length == 0;
    return count > 0 || !is_wanted || has_only_sources ? STEP_CHECK_YES : STEP_CHECK_NO_RESPONSE;
}

/* Check the subjects as the stream's own leader reports them. */
static enum step_check check_leader(struct step_ctx *ctx)
{
    if (step_check_stream(ctx) != STEP_CHECK_YES) {
        return STEP_CHECK_NO_RESPONSE;
    }
    /* A stream that a dead region has left without a quorum responds, but its replicas accept no writes. */
    const struct stream_info info = step_info_of(&ctx->info);
    bool is_leaderless = info.cluster.name.length > 0 && !info.cluster.has_leader;
    bool fences_origin = ctx->step->kind == DO_FENCE && !step_has_planned(ctx, PLAN_INTERIM);
    return is_leaderless && fences_origin ? STEP_CHECK_NO_RESPONSE
                                          : step_evaluate_info(ctx, info.raw);
}

enum step_check step_check_assigned(struct step_ctx *ctx)
{
    TRY_CHECK(check_all_subjects(ctx, ctx->body, true));
    return check_all_subjects(ctx, ctx->step->undo_body, false);
}

enum step_check step_check_parked(struct step_ctx *ctx, const char *parked, bool *was_absent)
{
    enum step_check checked = step_query_listed(ctx, parked);
    *was_absent = *was_absent || checked == STEP_CHECK_NO;
    TRY_CHECK(checked);
    /* A stream that was always listed may have a wildcard, or have been parked by someone else. */
    return !*was_absent ? step_check_assigned(ctx) : STEP_CHECK_YES;
}

static enum step_check check_fenced(struct step_ctx *ctx)
{
    struct step_fence *fence = ctx->state;
    /* A reclaim's interim stream is up, and asking it costs the meta leader no search. */
    enum step_check checked =
        step_has_planned(ctx, PLAN_INTERIM) ? check_leader(ctx) : STEP_CHECK_NO_RESPONSE;
    if (checked == STEP_CHECK_NO_RESPONSE) {
        checked = step_check_parked(ctx, SUBJECT_PARKING ">", &fence->was_absent);
    }
    if (checked != STEP_CHECK_NO_RESPONSE) {
        step_note(ctx, "%.255s %s", ctx->step->stream,
                  checked == STEP_CHECK_YES ? "no longer has its subjects" : "is not fenced yet");
    }
    return checked;
}

static enum step_check check_subjects(struct step_ctx *ctx)
{
    struct step_fence *fence = ctx->state;
    char text[ERR_TEXT_BYTES];
    if (ctx->step->kind == DO_FENCE && strategy_is_across_domains(api_strategy(ctx->api)) &&
        !fence->has_run) {
        return STEP_CHECK_NO;
    }
    enum step_check checked =
        ctx->step->kind == DO_FENCE ? check_fenced(ctx) : step_check_assigned(ctx);
    /* A dead leader would time out: query only at the first check, or if it responded before. In an
     * evacuation, QUIESCE queries every replica. */
    bool should_query = checked == STEP_CHECK_YES && (fence->has_leader || !fence->was_checked) &&
                        !step_has_planned(ctx, PLAN_ORIGIN);
    fence->was_checked = true;
    if (!should_query) {
        return checked;
    }
    text_copy(text, sizeof(text), ctx->text);
    checked = check_leader(ctx);
    fence->has_leader = checked != STEP_CHECK_NO_RESPONSE;
    if (checked != STEP_CHECK_NO) {
        step_note(ctx, "%s", text);
    }
    return step_check_of(checked != STEP_CHECK_NO);
}

static enum step_check check_unfenced(struct step_ctx *ctx)
{
    const struct step_fence *fence = ctx->state;
    TRY_CHECK(check_subjects(ctx));
    if (fence->lifted == 0) {
        return step_report(ctx, STEP_CHECK_YES, "%.255s has its subjects again", ctx->step->stream);
    }
    TEXT_BUF(names);
    for (enum lifted_limit i = 0; i < LIFTED_LIMITS; i++) {
        if ((fence->lifted & LIFTED_BIT(i)) != 0) {
            STRBUF_PUT(&names, names.length > 0 ? ", " : "", lifted_name(i));
        }
    }
    step_note(ctx,
              "%.200s has its subjects, but SET ITS %.120s AGAIN: the fence lifted the limits, "
              "and the saved ones could delete messages or were refused",
              ctx->step->stream, names.text);
    return STEP_CHECK_YES;
}

/* ---- limits ---- */

/* The limit that a refusal does not allow to be lifted, or 0. Before 2.10, retention cannot change. */
static unsigned find_required(const struct api_reply *reply)
{
    if (reply->outcome != OUTCOME_REFUSED || reply->is_unsent ||
        reply->code == JS_ERR_STREAM_OFFLINE || reply->code == JS_ERR_NO_META_LEADER) {
        return 0;
    }
    return LIFTED_BIT(reply->code == JS_ERR_NEEDS_MAX_BYTES ? LIFTED_BYTES : LIFTED_INTEREST);
}

/* LIFTED_BIT()s of the limits in this config's note. */
static unsigned find_lifted(struct json_span config)
{
    struct lifted lifted;
    unsigned bits = 0;
    bool has_note = lifted_read(config, &lifted);
    for (enum lifted_limit i = 0; has_note && i < LIFTED_LIMITS; i++) {
        bits |= lifted.limits[i] > 0 ? LIFTED_BIT(i) : 0;
    }
    return bits;
}

static enum fs_status send_lifted(struct step_ctx *ctx, const char *config, unsigned *lifted,
                                  struct api_reply *reply, struct err *err)
{
    enum fs_status status = ST_OK;
    unsigned except = 0, required = 0;
    TEXT_BUF(body);
    do {
        except |= required;
        strbuf_reset(&body);
        status = lifted_put(json_span_text(config), clock_wall_ns(), except, &body, err);
        *lifted = find_lifted(json_span_buf(&body));
        if (status == ST_OK) {
            status = step_send_body(ctx, body.text, reply, err);
        }
        required = status == ST_OK ? find_required(reply) & *lifted & ~except : 0;
    } while (required != 0);
    return status;
}

enum fs_status step_send_lifted(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    unsigned lifted = 0;
    return send_lifted(ctx, ctx->body, &lifted, reply, err);
}

/* True if no subject of the stream has more than `most` messages; false if that cannot be read. */
static bool are_subjects_within(struct step_ctx *ctx, const struct stream_info *info, uint64_t most)
{
    uint64_t messages = info->state.messages, subjects = info->num_subjects;
    if (messages <= most || (subjects <= messages && messages - subjects < most)) {
        return true; /* even if all other subjects have only one message */
    }
    const struct subject_query query = {ctx->api, ctx->step->region, ctx->step->stream, ">"};
    AUTO(subject_list_end) struct subject_list list = {0};
    bool is_within = subject_list_read(&query, &list, &(struct err){0}) == ST_OK && list.count > 0;
    for (size_t i = 0; is_within && i < list.count; i++) {
        is_within = list.rows[i].messages <= most;
    }
    return is_within;
}

/*
 * LIFTED_BIT()s of the noted limits that the stream's contents exceed. The servers enforced the real
 * limits until they applied the fence, so such a limit was outdated.
 */
static unsigned find_exceeded(struct step_ctx *ctx, const struct stream_info *info)
{
    struct lifted lifted;
    if (!lifted_read(info->config.raw, &lifted) || info->state.messages == 0) {
        return 0;
    }
    const uint64_t *most = lifted.limits;
    int64_t age_ns = wide_add(wide_add(lifted.at_ns, -wide_count(info->first_ns)), -EXPIRY_NS);
    const bool is_exceeded[LIFTED_LIMITS] = {
        [LIFTED_MSGS] = info->state.messages > most[LIFTED_MSGS],
        [LIFTED_BYTES] = info->state.bytes > most[LIFTED_BYTES],
        [LIFTED_AGE] = age_ns > wide_signed(most[LIFTED_AGE]),
        [LIFTED_PER_SUBJECT] = most[LIFTED_PER_SUBJECT] > 0 &&
                               !are_subjects_within(ctx, info, most[LIFTED_PER_SUBJECT]),
        [LIFTED_INTEREST] = info->consumer_count == 0};
    unsigned bits = 0;
    for (enum lifted_limit i = 0; i < LIFTED_LIMITS; i++) {
        bits |= most[i] > 0 && is_exceeded[i] ? LIFTED_BIT(i) : 0;
    }
    return bits;
}

/* ---- the updates ---- */

/*
 * The servers refuse an update that would change the placement of a moving stream. A dead origin's move
 * is cancelled, and the fence then leaves the placement out: what a cancel leaves there depends on the
 * servers' version.
 */
static enum fs_status fence_moving(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct step_fence *fence = ctx->state;
    const struct plan_step *step = ctx->step;
    if (step->kind != DO_FENCE || step_has_planned(ctx, PLAN_AWAY) ||
        step_has_planned(ctx, PLAN_INTERIM)) {
        text_copy(reply->text, sizeof(reply->text),
                  "the servers are moving this stream: resume the run when it has arrived");
        return ST_OK;
    }
    const struct edit unplace = {"placement", NULL};
    TEXT_BUF(body);
    (void)step_send_cancel(ctx, step->region, reply, NULL); /* the fence works without it too */
    TRY(edit_object(ctx->body, strlen(ctx->body), &unplace, 1, &body, err));
    return send_lifted(ctx, body.text, &fence->lifted, reply, err);
}

/* Read the stream's current config. After one origin was silent, no fence waits for another. */
static bool read_config(struct step_ctx *ctx, struct api_reply *info, struct json_span *config)
{
    bool is_unfence = ctx->step->kind == DO_UNFENCE;
    struct wait wait = wait_begin(WAIT_UNFENCE_LEADER);
    if (!is_unfence && !*ctx->rereads_origins && !step_has_planned(ctx, PLAN_INTERIM)) {
        return false;
    }
    enum fs_status status = step_query_config(ctx, info, config, NULL);
    while (status == ST_TIMEOUT && is_unfence && *ctx->rereads_origins && wait_retry(&wait)) {
        status = step_query_config(ctx, info, config, NULL);
    }
    if (status == ST_TIMEOUT) {
        *ctx->rereads_origins = false;
    }
    return status == ST_OK;
}

/* Writes matter more than max_bytes, which a meta leader without that much space of its own refuses. */
static enum fs_status send_restored(struct step_ctx *ctx, const struct api_reply *current,
                                    struct api_reply *reply, struct err *err)
{
    struct step_fence *fence = ctx->state;
    const struct stream_info info = step_info_of(current);
    struct json_span config = info.config.raw;
    enum fs_status status = ST_OK;
    unsigned refused = 0;
    TEXT_BUF(restored);
    fence->lifted = find_exceeded(ctx, &info);
    do {
        fence->lifted |= refused;
        strbuf_reset(&restored);
        status = step_send_renewed(ctx, plan_renew_subjects,
                                   lifted_restore(config, fence->lifted, &restored), reply, err);
        bool lacks_space = status == ST_OK &&
                           (reply->code == JS_ERR_NO_STORAGE || reply->code == JS_ERR_NO_MEMORY);
        refused = lacks_space ? LIFTED_BIT(LIFTED_BYTES) & find_lifted(config) & ~fence->lifted : 0;
    } while (refused != 0);
    return status;
}

/* Apply the new subjects to the origin's current config if that is read, else to the plan's. */
static enum fs_status set_subjects(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct step_fence *fence = ctx->state;
    struct json_span config = {0};
    API_REPLY(info);
    /* An update replaces the whole config, and the plan's may be outdated. A lower limit in it
     * would delete messages when the region returns, so the limits are lifted unless the current
     * config was read. They are noted in the same update, so that no crash can lose them. */
    if (!read_config(ctx, &info, &config)) {
        TRY(send_lifted(ctx, ctx->body, &fence->lifted, reply, err));
    } else if (ctx->step->kind == DO_UNFENCE) {
        TRY(send_restored(ctx, &info, reply, err));
    } else {
        TRY(step_send_renewed(ctx, plan_renew_subjects, config, reply, err));
    }
    if (reply->code == JS_ERR_MOVE_IN_PROGRESS) {
        TRY(fence_moving(ctx, reply, err));
    }
    if (reply->outcome == OUTCOME_OK && step_has_planned(ctx, PLAN_INTERIM) &&
        step_evaluate_info(ctx, json_span_buf(&reply->body)) == STEP_CHECK_YES) {
        reply->is_confirmed = true; /* the stream's leader answers an update with its STREAM.INFO */
        step_note(ctx, "%.255s no longer has its subjects", ctx->step->stream);
        struct api_reply fenced = {.body = reply->body};
        reply->body = (struct strbuf){0};
        step_pass_info(ctx, &fenced, clock_mono_ns());
    }
    return ST_OK;
}

static enum fs_status execute_fence(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    ((struct step_fence *)ctx->state)->has_run = true;
    if (strategy_is_across_domains(api_strategy(ctx->api))) {
        return step_send_reserving(ctx, set_subjects, reply, err);
    }
    /* A fence removes no message, and a second one changes nothing, so a resume may repeat it. So
     * does this loop: an application's update may lift a dead origin's fence before any poll sees
     * it. */
    TRY(set_subjects(ctx, reply, err));
    for (int sent = 1; sent < SENDS_MOST && reply->outcome == OUTCOME_UNKNOWN &&
                       check_fenced(ctx) == STEP_CHECK_NO;
         sent++) {
        TRY(set_subjects(ctx, reply, err));
    }
    /* A read-back would wait in vain if an update has lifted the fence since. QUIESCE notices that. */
    if (reply->outcome == OUTCOME_OK && step_has_planned(ctx, PLAN_ORIGIN)) {
        reply->is_confirmed = true;
        step_note(ctx, "%.255s no longer has its subjects", ctx->step->stream);
    }
    return ST_OK;
}

static enum fs_status execute_unfence(struct step_ctx *ctx, struct api_reply *reply,
                                      struct err *err)
{
    return strategy_is_across_domains(api_strategy(ctx->api))
               ? step_send_reserving(ctx, set_subjects, reply, err)
               : set_subjects(ctx, reply, err);
}

/* A fence of a dead region gets no reply; the meta group shows it within 3 s. */
const struct step_ops step_ops_fence = {
    .check = check_subjects,
    .execute = execute_fence,
    .timeout_ns = 20 * NS_PER_S,
    .is_one_request = true,
    .state_bytes = sizeof(struct step_fence),
};

const struct step_ops step_ops_unfence = {
    .check = check_unfenced,
    .execute = execute_unfence,
    .timeout_ns = 20 * NS_PER_S,
    .state_bytes = sizeof(struct step_fence),
    .drops = DROP_ACCEPTED,
};

static enum step_check check_announced(struct step_ctx *ctx)
{
    return step_report(ctx, STEP_CHECK_YES, "%s",
                       ctx->step->kind == DO_ANNOUNCE
                           ? "not needed unless the servers refuse a fence"
                           : "nothing was announced");
}

static enum step_check check_keeper(struct step_ctx *ctx)
{
    return step_report(
        ctx, STEP_CHECK_YES,
        "no fence watchdog was started: servers older than 2.9.12 may lose the fence");
}

const struct step_ops step_ops_announce = {.check = check_announced};
const struct step_ops step_ops_withdraw = {.check = check_announced};
const struct step_ops step_ops_keep = {.check = check_keeper};
