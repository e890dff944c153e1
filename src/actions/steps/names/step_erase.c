/*
 * step_erase.c - HOLD and ERASE: stop an origin's tail mirror, and delete the origin to free its
 * name.
 *
 * Facts: a request about a dead stream commits without a response, so the meta leader is queried
 *        for the result. The servers erase the stream's data when they return.
 * See:   core/plan/plan_step.h; docs/guide/fail-over.md "Keeping stream names"
 */
#include "actions/reconcile/copying.h"
#include "actions/steps/evacuation/origin_replicas.h"
#include "actions/steps/evacuation/step_end_pulls.h"
#include "actions/steps/step_state.h"
#include "farshore/actions/run.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/util/json_lines.h"
#include "farshore/core/util/small_json.h"

#define PING_NS (250 * NS_PER_MS)
#define SILENT_NS (500 * NS_PER_MS) /* how long an unanswered ping serves all streams */

/* ---- HOLD ---- */

static enum step_check check_held(struct step_ctx *ctx)
{
    TRY_CHECK(step_check_parked(ctx, TAIL_MIRROR_HELD ">", ctx->state));
    step_note(ctx, "the tail mirror keeps its messages until they are reconciled");
    return STEP_CHECK_YES;
}

const struct step_ops step_ops_hold = {.check = check_held,
                                       .execute = step_send_lifted,
                                       .timeout_ns = 20 * NS_PER_S,
                                       .is_one_request = true,
                                       .state_bytes = sizeof(bool)};

/* True if a stream with the step's name responds from this cluster. */
static bool responds_from(struct step_ctx *ctx, const char *cluster)
{
    API_REPLY(reply);
    struct stream_info info;
    return step_query_info(ctx, ctx->step->stream, &reply, &info) == STEP_CHECK_YES &&
           stream_info_is_in(&info, cluster);
}

/* The name may be taken again at once: by this step, by an application if no interim stream has
 * the subjects, or by an earlier run's request that has waited for the meta quorum. */
static bool is_recreated(struct step_ctx *ctx)
{
    const struct step_copy *copy = ctx->state;
    bool may_be_taken = ctx->step->expect == NULL || copy->has_cloned || ctx->was_sent ||
                        step_has_planned(ctx, "may_be_recreated");
    return may_be_taken && responds_from(ctx, ctx->step->region);
}

/* Does the origin exist? The list of all streams has many pages, so it is the last resort. */
static enum step_check query_origin(struct step_ctx *ctx)
{
    struct step_copy *copy = ctx->state;
    struct api_reply reply = {0};
    enum step_check checked = step_query_listed(ctx, SUBJECT_PARKING ">");
    copy->was_fenced = copy->was_fenced || checked == STEP_CHECK_YES;
    if (checked != STEP_CHECK_NO) {
        return checked;
    }
    /* An evacuation's restore that has waited for the quorum gets no data, and leaves a name that is
     * listed without a stream. CLONE frees that. */
    bool is_gone = (copy->was_fenced || step_has_planned(ctx, "may_be_recreated")) &&
                   step_query_stream(ctx, ctx->step->stream, &reply) == STEP_CHECK_NO &&
                   reply.code == JS_ERR_NO_STREAM;
    if (is_gone) {
        step_pass_info(ctx, &reply, clock_mono_ns()); /* for the stream that takes the name */
        return STEP_CHECK_NO;
    }
    api_reply_end(&reply);
    checked = step_query_listed(ctx, NULL);
    if (checked != STEP_CHECK_YES || is_recreated(ctx)) {
        TRY_CHECK(checked);
        return STEP_CHECK_NO;
    }
    return step_has_planned(ctx, "may_be_recreated")
               ? step_report(ctx, STEP_CHECK_NO_RESPONSE,
                             "%.200s is not the fenced origin, and does not respond from %.100s",
                             ctx->step->stream, ctx->step->region)
               : STEP_CHECK_YES;
}

static enum step_check check_erased(struct step_ctx *ctx)
{
    const struct step_copy *copy = ctx->state;
    struct copying_state state = {0};
    char copied[NUMBER_TEXT_BYTES];
    enum step_check checked = query_origin(ctx);
    if (checked == STEP_CHECK_NO_RESPONSE) {
        return checked;
    }
    if (checked == STEP_CHECK_YES) {
        return step_report(ctx, STEP_CHECK_NO, "the origin still exists");
    }
    if (copy->copying == NULL) {
        step_counts_json(&STEP_COUNTS_UNKNOWN, ctx->counts);
        return step_report(ctx, STEP_CHECK_YES, "the origin is deleted");
    }
    copying_state(copy->copying, &state);
    number_print_grouped(copied, (int64_t)state.copied);
    step_note(
        ctx, "the region responded: %s messages were copied to %.255s, then the origin was deleted",
        copied, ctx->step->expect);
    step_append_conflicts(ctx);
    const struct step_counts counts = {.found = (int64_t)state.copied,
                                       .copied = (int64_t)state.copied,
                                       .left.conflicting = (int64_t)state.counts.conflicting};
    step_counts_json(&counts, ctx->counts);
    return STEP_CHECK_YES;
}

static enum fs_status explain_fence(const struct step_ctx *ctx, enum step_check checked,
                                    struct err *err)
{
    if (checked == STEP_CHECK_NO_RESPONSE) {
        return err_set(err, ST_TIMEOUT, "the meta leader did not respond: %.300s", ctx->text);
    }
    return checked == STEP_CHECK_YES
               ? ST_OK
               : err_set(err, ST_REFUSED,
                         "the stream %.255s is not fenced, so it is not the old origin and is not "
                         "deleted. Inspect it with `nats stream info`",
                         ctx->step->stream);
}

/* True if a server of the old region responds through the standby's connection. */
static bool is_answering(struct step_ctx *ctx)
{
    char home[COPYING_REGION_BYTES] = "";
    (void)step_planned_text(ctx, "home", home, sizeof(home));
    if (ctx->options->has_no_system_account) { /* then only the origin stream can be queried */
        return responds_from(ctx, home);
    }
    int64_t silent_ns = ctx->silent_ns != NULL ? *ctx->silent_ns : 0;
    if (silent_ns != 0 && clock_mono_ns() - silent_ns < SILENT_NS) {
        return false;
    }
    /* A shared ping that has left already ends just as close to the delete. */
    const struct api_request request = {.region = ctx->step->region,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .is_shared = true,
                                        .may_have_left = true,
                                        .subject = SYS_PING_JSZ,
                                        .body = JSON_BODY(JSON_TEXT("cluster", home)),
                                        .wait_ns = PING_NS};
    API_REPLY(reply);
    bool is_found = false, is_read = api_read(ctx->api, &request, &reply, NULL) == ST_OK;
    struct json_lines lines = json_lines(json_span_buf(&reply.body));
    while (is_read && !is_found && json_lines_next(&lines)) {
        is_found = json_is_text(lines.item, "server.cluster", home);
    }
    if (ctx->silent_ns != NULL && is_read && !reply.is_unsent) {
        *ctx->silent_ns = is_found ? 0 : clock_mono_ns();
    }
    return is_found;
}

/* Every failure is a retryable ST_TIMEOUT: the region's servers may still be starting. */
static enum fs_status check_replicas(struct step_ctx *ctx, struct err *err)
{
    API_REPLY(info);
    enum step_check checked = step_query_stream(ctx, ctx->step->stream, &info);
    if (checked == STEP_CHECK_YES) {
        checked = step_query_replicas(ctx, json_span_buf(&info.body));
    }
    return checked == STEP_CHECK_YES
               ? ST_OK
               : err_set(err, ST_TIMEOUT,
                         "the region is back, but the origin cannot be reconciled yet: %.300s; "
                         "start the region's other servers",
                         ctx->text);
}

static enum fs_status keep_reconciled(struct step_ctx *ctx, struct err *err)
{
    const struct step_copy *copy = ctx->state;
    struct copying_state state;
    char last[NUMBER_TEXT_BYTES];
    copying_state(copy->copying, &state);
    number_print_u64(last, state.held.last_seq);
    return step_keep(ctx, STEP_RECONCILED, last, err);
}

/* Clients find an object store as soon as its copy exists, so that must not get the old names. */
static void purge_old_names(struct step_ctx *ctx)
{
    const struct plan_step *step = ctx->step;
    struct step_copy *copy = ctx->state;
    API_REPLY(reply);
    if (step->expect != NULL && stream_is_bucket(step->stream) && !stream_is_kv(step->stream)) {
        step_purge_urgent_names(ctx, step->expect, &reply);
    }
    copy->has_purged_names = true;
}

static enum fs_status reconcile(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    char tail[NATS_SUBJECT_BYTES / 2];
    /* The origin goes only after each of its messages is in the promoted stream, or saved as a
     * conflict. A run that dies in between compares both streams again, and copies the rest. */
    TRY(step_copy_all(ctx, err));
    TRY(step_save_conflicts(ctx, err));
    TRY(keep_reconciled(ctx, err));
    purge_old_names(ctx);
    /* The tail mirror has only messages of the origin, so a later `reconcile` could copy them
     * twice. It is purged last, because it is their only other copy if the region fails again. */
    if (step_planned_text(ctx, PLAN_TAIL, tail, sizeof(tail))) {
        TRY(step_empty_tail(ctx, tail, 0, reply, err));
        if (reply->outcome != OUTCOME_OK && reply->code != JS_ERR_NO_STREAM) {
            return err_set(err, ST_TIMEOUT, "%.255s was not purged: %.200s", tail, reply->text);
        }
    }
    return ST_OK;
}

/* A stream without a mirror has no successor to take its messages. */
static enum fs_status refuse_emptying(const struct step_ctx *ctx, struct err *err)
{
    return err_set(err, ST_REFUSED,
                   "%.200s responds again, so the stream keeps its messages: give up this run, and "
                   "run `farshore plan unfence`",
                   ctx->step->stream);
}

/*
 * An evacuation's region responds all along. Its origin is reconciled if that copies only what followed
 * the drain, or if nothing else would save its messages. Otherwise the watchers keep its files.
 * *responds is cleared if the whole region has fallen silent.
 */
static enum fs_status save_sick_origin(struct step_ctx *ctx, bool *responds,
                                       struct api_reply *reply, struct err *err)
{
    struct origin_replicas replicas = {0};
    enum step_check checked = origin_query_fenced(ctx, &replicas);
    *responds = checked != STEP_CHECK_YES || replicas.responding.count > 0;
    if (checked != STEP_CHECK_YES || !*responds) {
        return step_require(ctx, checked, err);
    }
    if (replicas.has_leader && ctx->step->expect == NULL) {
        return refuse_emptying(ctx, err);
    }
    if (replicas.is_quorum && !origin_is_planned(ctx, "is_drained")) {
        TRY(step_end_late_pulls(ctx, err));
    }
    bool needs_watchers = origin_is_planned(ctx, "needs_watchers");
    if (replicas.has_leader && (origin_is_planned(ctx, "is_drained") || !needs_watchers)) {
        return reconcile(ctx, reply, err);
    }
    step_end_copying(ctx);
    checked = needs_watchers ? origin_check_watchers(ctx, &replicas) : STEP_CHECK_YES;
    return checked != STEP_CHECK_YES && replicas.has_leader ? reconcile(ctx, reply, err)
                                                            : step_require(ctx, checked, err);
}

/* Too few of a dead region's servers may return for the origin to elect a leader. */
static bool is_left_to_watchers(struct step_ctx *ctx)
{
    struct origin_replicas replicas = {0};
    return step_has_planned(ctx, PLAN_DEAD_ORIGIN) && !ctx->options->has_no_system_account &&
           origin_query_fenced(ctx, &replicas) == STEP_CHECK_YES && !replicas.has_leader &&
           !replicas.is_quorum &&
           (!origin_is_planned(ctx, "needs_watchers") ||
            origin_check_watchers(ctx, &replicas) == STEP_CHECK_YES);
}

/* ---- ERASE ---- */

/* True if the next step is a CLONE that needs only one request. */
static bool precedes_plain_clone(const struct step_ctx *ctx)
{
    const struct plan_step *next = ctx->step + 1;
    return next < ctx->options->steps + ctx->options->step_count && next->kind == DO_CLONE &&
           plan_step_value(next, PLAN_PRESETS) == NULL;
}

/*
 * A watcher that HOLD_WATCHES has not found ends for good if it retries while no stream has its bucket's
 * name. So the create of the next step follows the delete at once, without a round trip or a write
 * to the disk in between. The servers refuse the create while the origin exists.
 */
static enum fs_status delete_origin(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct step_copy *copy = ctx->state;
    if (!stream_is_bucket(ctx->step->stream) || copy->has_cloned || !precedes_plain_clone(ctx)) {
        return step_send(ctx, reply, err);
    }
    const struct api_request request = {.region = ctx->step->region,
                                        .subject = ctx->step->subject,
                                        .expects_silence = true,
                                        .is_unanswered = true};
    TRY(step_clone_early(ctx, &request, ctx->step + 1, err));
    copy->has_cloned = true;
    reply->outcome = OUTCOME_UNKNOWN; /* the check reads it back */
    char subject[STEP_SUBJECT_BYTES];
    (void)subject_parking_of(ctx->step->stream, subject);
    return step_query_listed(ctx, subject) == STEP_CHECK_YES && !is_recreated(ctx)
               ? err_set(err, ST_TIMEOUT, "the servers have not deleted %.255s", ctx->step->stream)
               : ST_OK;
}

/* What precedes a delete. Its parts are independent. */
enum {
    PART_FENCE,
    PART_PING,
    PART_GATES,
    PARTS
};

struct preparation {
    bool responds;
    int64_t pinged_ns;
    enum fs_status recorded;
    struct err unrecorded;
};

static enum step_check prepare_part(struct step_ctx *ctx, size_t part, void *context)
{
    struct preparation *preparation = context;
    char subject[STEP_SUBJECT_BYTES];
    if (part == PART_FENCE) {
        (void)subject_parking_of(ctx->step->stream, subject);
        return step_query_listed(ctx, subject);
    }
    if (part == PART_PING) {
        preparation->responds = !step_has_planned(ctx, PLAN_ORIGIN) && is_answering(ctx);
        preparation->pinged_ns = clock_mono_ns();
    } else if (ctx->record_replaced != NULL) {
        preparation->recorded = ctx->record_replaced(ctx->executor, &preparation->unrecorded);
    }
    return STEP_CHECK_YES;
}

static enum fs_status prepare_delete(struct step_ctx *ctx, bool *responds, struct err *err)
{
    struct preparation preparation = {0};
    enum step_check checked = step_check_together(ctx, PARTS, prepare_part, &preparation);
    if (preparation.recorded != ST_OK) {
        return err_set(err, preparation.recorded, "%s", preparation.unrecorded.text);
    }
    if (checked == STEP_CHECK_YES && clock_mono_ns() - preparation.pinged_ns >= SILENT_NS) {
        checked = prepare_part(ctx, PART_FENCE, &preparation); /* another part was slow */
        (void)prepare_part(ctx, PART_PING, &preparation);
    }
    *responds = preparation.responds;
    return explain_fence(ctx, checked, err);
}

static enum fs_status erase(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct run_hooks *hooks = &ctx->options->hooks;
    bool responds = false;
    const struct step_copy *copy = ctx->state;
    if (!copy->has_purged_names) {
        purge_old_names(ctx);
    }
    /* Only a fenced stream is deleted, because any other of this name may be its replacement. The
     * region can return at any moment, so the choice below is based on a ping that has just
     * ended. */
    TRY(prepare_delete(ctx, &responds, err));
    if (step_has_planned(ctx, PLAN_ORIGIN)) {
        TRY(save_sick_origin(ctx, &responds, reply, err));
    } else if (responds && is_left_to_watchers(ctx)) {
        step_end_copying(ctx);
    } else if (responds) {
        TRY(ctx->step->expect != NULL ? check_replicas(ctx, err) : refuse_emptying(ctx, err));
        TRY(reconcile(ctx, reply, err));
    }
    enum fs_status status = ST_OK;
    if (!responds) {
        /* A partitioned region is silent too, so the guards must confirm its death. Unreplicated
         * messages then survive only in the held tail mirror, or in the folder that a gate sets
         * aside, which is why the gates' record was stored above. */
        step_end_copying(ctx);
        status = hooks->judge_death != NULL
                     ? hooks->judge_death(hooks->context, step_index(ctx), err)
                     : ST_OK;
        /* Retry: a region that the guards see as alive may respond in a moment. */
        status = status == ST_REFUSED ? ST_TIMEOUT : status;
    }
    TRY(status);
    /* If the run dies after this, a promoted stream keeps the writes under its interim name. The
     * resume finds the origin gone, or its replacement in the standby, and deletes nothing. */
    return delete_origin(ctx, reply, err);
}

const struct step_ops step_ops_erase = {
    .check = check_erased,
    .execute = erase,
    .cleanup = step_end_copying,
    .timeout_ns = 20 * NS_PER_S,
    .is_one_request = true,
    .state_bytes = sizeof(struct step_copy),
    .drops = DROP_ACCEPTED,
};
