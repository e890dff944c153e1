/*
 * rollback.c - restore the origin's subjects when a switchover stops partway through a stream, or an
 * evacuation cannot drain it.
 *
 * Why:   between the fence and the promotion, no stream accepts the writes. Both regions are up, so
 *        that outage need not last until the operator decides what to do.
 * How:   each fence step holds its undo request. The servers refuse it if the promoted stream has
 *        taken the subjects meanwhile, so two streams never share them. After an undo, the fence
 *        and the drain count as not started, and the run can be resumed. Below 2.12 the mirror may
 *        be deleted and not yet restored; it is then recreated as a mirror. A fence that can still
 *        arrive stays UNSURE instead, so that a resume continues from it or undoes it again.
 * Rules: the fence stays if its region is dead or the promotion succeeded after all. It also stays
 *        if the origin has no leader: the region may have just died, and a failover starts with
 *        that fence. Across JetStream domains no server refuses a second writer, so it also stays
 *        once the mirror may have stopped mirroring. An evacuation keeps it from the end of the drain on,
 *        because its next steps end the mirroring and reserve the subjects.
 * See:   run_schedule.c; docs/variants/names-not-kept.md "When names are not kept"
 */
#include <stdio.h>
#include <string.h>

#include "actions/client/api_impl.h"
#include "actions/steps/promotion/step_snapshot.h"
#include "executor.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/stream_info.h"

#define MIRROR_WAIT_NS (10 * NS_PER_S) /* the mirror's Raft group has to form first */

static bool is_same_stream(const struct plan_step *a, const struct plan_step *b)
{
    return text_equal(a->account, b->account) &&
           strcmp(strchr(a->id, '.'), strchr(b->id, '.')) == 0;
}

/* Is it an evacuation's drain that has never finished, in this process or an earlier one? */
static bool is_stalled_drain(struct executor *exec, size_t index)
{
    const struct step_ctx ctx = executor_step_ctx(exec, index);
    return ctx.step->kind == DO_QUIESCE && step_has_planned(&ctx, PLAN_CATCH_UP) &&
           step_value(&ctx, STEP_DRAINED) == NULL;
}

/* The fence step of a stream that is fenced but not promoted at step `stopped`; SIZE_MAX if the
 * lane has none. Only a fence with a drain counts, because a drain means that the origin's region
 * is up. */
static size_t find_open_fence(struct executor *exec, size_t stopped)
{
    const struct run_options *options = exec->options;
    const struct run_node *nodes = exec->graph.nodes;
    size_t fence = SIZE_MAX;
    bool is_living = false;
    for (size_t i = exec->graph.lane_first[nodes[stopped].lane]; i != RUN_NONE; i = nodes[i].next) {
        const struct plan_step *step = &options->steps[i];
        if (step_kind_has(step->kind, STEP_FENCES) && i <= stopped) {
            fence = i;
            is_living = false;
        } else if (fence != SIZE_MAX && is_same_stream(step, &options->steps[fence]) &&
                   (step->kind == DO_DRAIN || (i == stopped && is_stalled_drain(exec, i)))) {
            is_living = true;
        } else if (step_kind_has(step->kind, STEP_OPENS_WRITES) && fence != SIZE_MAX &&
                   is_same_stream(step, &options->steps[fence])) {
            if (i >= stopped) {
                return is_living ? fence : SIZE_MAX;
            }
            fence = SIZE_MAX; /* this stream was promoted: search for the next fence */
        }
    }
    return SIZE_MAX;
}

static const struct plan_step *find_drain(const struct run_options *options, size_t fence,
                                          size_t stopped)
{
    for (size_t i = fence; i < stopped; i++) {
        if (options->steps[i].kind == DO_DRAIN &&
            is_same_stream(&options->steps[i], &options->steps[fence])) {
            return &options->steps[i];
        }
    }
    return NULL;
}

/* Once the subjects are restored, new writes invalidate the drain. Journal that before sending the
 * request, so that a run that is resumed after a crash drains again. */
static void invalidate_drain(struct executor *exec, const struct plan_step *drain)
{
    if (drain != NULL) {
        (void)journal_value(exec->options->journal, drain->id, JOURNAL_UNDONE, "true", NULL);
    }
}

/* The unfence was refused, so nothing was written and the drain is valid again. */
static void revalidate_drain(struct executor *exec, const struct plan_step *drain)
{
    const struct journal_answer outcome = {.outcome = OUTCOME_OK,
                                           .text = "the stream is still fenced"};
    const char *drained = NULL;
    if (drain != NULL) {
        struct step_ctx ctx = executor_step_ctx(exec, (size_t)(drain - exec->options->steps));
        drained = step_own_value(&ctx, "drained");
    }
    if (drained != NULL &&
        journal_value(exec->options->journal, drain->id, "drained", drained, NULL) == ST_OK) {
        (void)journal_outcome(exec->options->journal, drain->id, &outcome, NULL);
    }
}

/* The stream's promotion step, or `stopped` if that is later. An earlier process of this run may
 * have got further than this one. */
static size_t find_end(const struct run_options *options, size_t fence, size_t stopped)
{
    size_t end = stopped;
    for (size_t i = fence; i < options->step_count; i++) {
        bool is_it = step_kind_has(options->steps[i].kind, STEP_OPENS_WRITES) &&
                     is_same_stream(&options->steps[i], &options->steps[fence]);
        end = is_it && i > end ? i : end;
    }
    return end;
}

/* Journal the stream's steps as undone. A fence that can still arrive is not: a resume would find
 * that the run has sent nothing, and would end it at the first refusal, with the stream fenced. */
static void mark_undone(struct executor *exec, size_t fence, size_t stopped, bool can_arrive)
{
    const struct run_options *options = exec->options;
    size_t end = find_end(options, fence, stopped);
    for (size_t i = can_arrive ? fence + 1 : fence; i <= end && i < options->step_count; i++) {
        if (is_same_stream(&options->steps[i], &options->steps[fence])) {
            (void)journal_value(options->journal, options->steps[i].id, JOURNAL_UNDONE, "true",
                                NULL);
            run_notify_undone(exec, i);
        }
    }
}

/* ---- a mirror that was deleted for its restore ---- */

static const struct plan_step *find_deleted(const struct run_options *options, size_t fence,
                                            size_t stopped)
{
    size_t end = find_end(options, fence, stopped);
    for (size_t i = fence; i <= end && i < options->step_count; i++) {
        if (options->steps[i].kind == DO_DELETE &&
            is_same_stream(&options->steps[i], &options->steps[fence])) {
            return &options->steps[i];
        }
    }
    return NULL;
}

enum mirror_slot {
    SLOT_UNKNOWN,
    SLOT_EMPTY,    /* no stream; an unfinished restore may still reserve the name */
    SLOT_RESTORED, /* a restored stream that has no client subjects */
    SLOT_OTHER,    /* the mirror, or an unrelated stream */
};

/* Query what currently exists under the mirror's name. */
static enum mirror_slot query_slot(struct step_ctx *ctx)
{
    API_REPLY(reply);
    enum step_check checked = step_query_stream(ctx, ctx->step->stream, &reply);
    struct json_span subjects = stream_info_of(json_span_buf(&reply.body)).config.subjects;
    bool is_restored = subjects.length > sizeof(PLAN_RESTORED) + 2 &&
                       memcmp(subjects.text + 2, PLAN_RESTORED, sizeof(PLAN_RESTORED) - 1) == 0;
    if (checked != STEP_CHECK_YES) {
        return checked == STEP_CHECK_NO ? SLOT_EMPTY : SLOT_UNKNOWN;
    }
    return is_restored ? SLOT_RESTORED : SLOT_OTHER;
}

/* Send a request with this prefix for the mirror. On failure, text receives the reason. */
static bool change_mirror(struct step_ctx *ctx, const char *prefix, const char *body, char *text,
                          size_t text_bytes)
{
    API_REPLY(reply);
    struct err err = {0};
    const struct api_request request = {.region = ctx->step->region,
                                        .subject = JS_SUBJECT(prefix, ctx->step->stream),
                                        .body = body,
                                        .wait_ns = MIRROR_WAIT_NS};
    enum fs_status status = api_change(ctx->api, &ctx->right, &request, &reply, &err);
    bool is_made = status == ST_OK && reply.outcome == OUTCOME_OK;
    if (!is_made) {
        text_copy(text, text_bytes, status != ST_OK ? err.text : reply.text);
    }
    return is_made;
}

/* Retry until the mirror exists. An aborted restore deletes any stream of its name when it times
 * out, so that timeout is waited for. Returns the last state seen; SLOT_OTHER means success. */
static enum mirror_slot create_mirror(struct step_ctx *ctx, const char *config, char *why,
                                      size_t why_bytes)
{
    struct snapshot_note note;
    bool has_note = snapshot_find(ctx, &note, NULL) == ST_OK;
    int64_t dropped_ns = restore_dropped_ns(has_note ? note.bytes : 0);
    struct wait wait = wait_begin_for(WAIT_ROLLBACK, dropped_ns + WAIT_ROLLBACK.limit_ns);
    for (;; (void)wait_pause(&wait)) {
        enum mirror_slot slot = query_slot(ctx);
        if (slot == SLOT_EMPTY && change_mirror(ctx, JS_STREAM_CREATE, config, why, why_bytes)) {
            return SLOT_OTHER;
        }
        slot = slot == SLOT_EMPTY ? query_slot(ctx) : slot; /* reply lost? */
        if (slot == SLOT_OTHER || wait_is_over(&wait)) {
            return slot;
        }
        if (wait_elapsed_ns(&wait) >= dropped_ns && slot != SLOT_UNKNOWN) {
            /* Only the remains of the restore have the name, and the origin still has all its
             * messages. */
            char no[ERR_TEXT_BYTES];
            (void)change_mirror(ctx, JS_STREAM_DELETE, NULL, no, sizeof(no));
        }
    }
}

/* Recreate the mirror if it was deleted, and describe the result in text. */
static void recreate_mirror(struct executor *exec, size_t fence, size_t stopped, char *text,
                            size_t text_bytes)
{
    const struct plan_step *deleted = find_deleted(exec->options, fence, stopped);
    struct err err = {0};
    char why[ERR_TEXT_BYTES];
    if (deleted == NULL) {
        return;
    }
    struct step_ctx ctx = executor_step_ctx(exec, (size_t)(deleted - exec->options->steps));
    const char *config = step_own_value(&ctx, STEP_CONFIG); /* NULL: no delete was attempted */
    if (config == NULL || query_slot(&ctx) == SLOT_OTHER) { /* the mirror still exists */
        return;
    }
    TEXT_BUF(body);
    enum fs_status status = plan_read_config(config, strlen(config), &body, &err);
    if (status == ST_OK) {
        AUTO(strbuf_destroy) struct strbuf saved = body;
        strbuf_init(&body, alloc_heap());
        status = queue_put_without_window(json_span_buf(&saved), &body, &err);
    }
    text_copy(why, sizeof(why), status == ST_OK ? "no response" : err.text);
    enum mirror_slot slot =
        status == ST_OK ? create_mirror(&ctx, body.text, why, sizeof(why)) : SLOT_EMPTY;
    if (slot == SLOT_OTHER) {
        (void)snprintf(text, text_bytes, "; its mirror %.100s was recreated and is catching up",
                       deleted->stream);
    } else if (slot == SLOT_UNKNOWN) {
        (void)snprintf(text, text_bytes,
                       "; CHECK THAT ITS MIRROR %.100s EXISTS: the mirror does not respond",
                       deleted->stream);
    } else {
        (void)snprintf(text, text_bytes, "; RECREATE ITS MIRROR %.100s: it was deleted (%.120s)",
                       deleted->stream, why);
    }
}

/* Send the unfence, retrying without a meta leader or connection: writes fail until then. */
static enum step_check send_unfence(struct step_ctx *ctx, const struct step_ops *ops, bool *is_sent)
{
    struct wait wait = wait_begin(WAIT_ROLLBACK);
    API_REPLY(reply);
    struct err err = {0};
    enum fs_status status = ST_OK;
    do {
        status = ops->execute(ctx, &reply, &err);
    } while (status == ST_OK && reply.outcome == OUTCOME_REFUSED &&
             (reply.code == JS_ERR_NO_META_LEADER || reply.is_unsent) && wait_retry(&wait));
    *is_sent = status == ST_OK && reply.outcome != OUTCOME_REFUSED;
    enum step_check checked =
        *is_sent ? run_find(ctx, ops, WAIT_ROLLBACK.limit_ns, false) : STEP_CHECK_NO;
    if (!*is_sent) {
        text_copy(ctx->text, sizeof(ctx->text), status != ST_OK ? err.text : reply.text);
    }
    return checked;
}

/* True if the promotion was applied although its reply was lost. */
static bool was_promoted(struct executor *exec, size_t fence, size_t stopped)
{
    const struct plan_step *step = &exec->options->steps[stopped];
    bool is_made = false;
    if (!step_kind_has(step->kind, STEP_OPENS_WRITES) ||
        !is_same_stream(step, &exec->options->steps[fence])) {
        return false; /* no promotion was requested */
    }
    TEXT_BUF(body);
    AUTO(step_end) struct step_ctx ctx = executor_step_ctx(exec, stopped);
    if (step_begin(&ctx, NULL) == ST_OK && run_fill(&ctx, &body, NULL) == ST_OK) {
        ctx.body = body.text;
        is_made = run_find(&ctx, step_ops_of(step->kind), NS_PER_S, true) == STEP_CHECK_YES;
    }
    return is_made;
}

/* A step context for a modified copy of the fence step. */
static struct step_ctx ctx_of_copy(struct executor *exec, size_t fence,
                                   const struct plan_step *copy)
{
    struct step_ctx ctx = executor_step_ctx(exec, fence);
    ctx.api = api_for_step(ctx.api, copy->kind);
    ctx.right.drop.claim = step_ops_of(copy->kind)->drops;
    ctx.step = copy;
    return ctx;
}

/* True if the origin has a leader; waits for an election. Tries both regions' connections, because
 * only the origin's own works if the gateways are cut. Leaves the one that responded in
 * fence->region. */
static bool origin_has_leader(struct executor *exec, size_t index, struct plan_step *fence)
{
    const char *const own = fence->region;
    const char *beside = strategy_is_across_domains(api_strategy(exec->options->api))
                             ? NULL
                             : api_route_beside(exec->options->api, own);
    struct wait wait = wait_begin(WAIT_ROLLBACK);
    API_REPLY(reply);
    enum step_check checked = STEP_CHECK_NO_RESPONSE;
    do {
        fence->region = wait.pauses % 2 == 1 && beside != NULL ? beside : own;
        struct step_ctx ctx = ctx_of_copy(exec, index, fence);
        checked = step_query_stream(&ctx, fence->stream, &reply);
    } while (checked == STEP_CHECK_NO_RESPONSE && wait_pause(&wait));
    return checked == STEP_CHECK_YES;
}

/* Across domains: is the drained stream still a mirror? If it is silent, this process must have run
 * all of the stream's steps, and none after the one that ends the mirroring. */
static bool is_still_mirror(struct executor *exec, size_t fence, size_t stopped)
{
    const struct run_options *options = exec->options;
    const struct plan_step *drain = find_drain(options, fence, options->step_count);
    API_REPLY(reply);
    if (drain == NULL || drain->expect_region == NULL) {
        return true;
    }
    struct step_ctx ctx = executor_step_ctx(exec, (size_t)(drain - options->steps));
    enum step_check checked = step_query_expected(&ctx, &reply);
    bool is_mirror = stream_info_of(json_span_buf(&reply.body)).config.is_mirror;
    if (checked != STEP_CHECK_NO_RESPONSE) {
        return checked == STEP_CHECK_NO || is_mirror;
    }
    return options->logged == NULL &&
           (&options->steps[stopped] <= drain || options->steps[stopped].kind == DO_UNMIRROR);
}

/* True, with the reason in note, if the fence stays. back: the fence step. */
static bool keeps_fence(struct executor *exec, size_t fence, size_t stopped, struct plan_step *back,
                        char note[ERR_TEXT_BYTES])
{
    if (!is_still_mirror(exec, fence, stopped)) {
        (void)snprintf(
            note, ERR_TEXT_BYTES,
            "; WRITES TO %.100s ARE FAILING: its mirror may be half promoted, so it stays "
            "fenced. Continue with --resume",
            back->stream);
        return true;
    }
    if (!origin_has_leader(exec, fence, back)) {
        (void)snprintf(
            note, ERR_TEXT_BYTES,
            "; WRITES TO %.100s ARE FAILING: the stream does not respond. It %s", back->stream,
            fence < stopped ? "stays fenced, as a failover requires" : "may not be fenced");
        return true;
    }
    return false;
}

/* True if the fence's only request was sent by an earlier process. */
static bool was_sent_once(const struct executor *exec, size_t fence)
{
    const struct journal_state *logged = exec->options->logged;
    return logged != NULL && !exec->lanes[exec->graph.nodes[fence].lane].has_sent &&
           logged->steps[fence].sent - logged->steps[fence].refused == 1;
}

/* The origin has its subjects: restore the rest, and describe the result in note. */
static enum run_rollback finish_rollback(struct executor *exec, size_t fence, size_t stopped,
                                         bool can_arrive, char note[ERR_TEXT_BYTES])
{
    char mirror[288] = "";
    /* The origin has its subjects by now. If the run dies before the steps are marked, its resume
     * may skip the fence, but the drain cannot pass without one, so nothing is promoted. */
    recreate_mirror(exec, fence, stopped, mirror, sizeof(mirror));
    mark_undone(exec, fence, stopped, can_arrive);
    (void)snprintf(
        note, ERR_TEXT_BYTES, "; %.100s accepts writes %s%s", exec->options->steps[fence].stream,
        can_arrive ? "now, but the fence can still arrive: resume the run once the servers respond"
                   : "again: its subjects are restored",
        mirror);
    return can_arrive ? ROLLBACK_UNSURE : ROLLBACK_DONE;
}

enum run_rollback run_give_back(struct executor *exec, size_t stopped, bool was_sent,
                                char note[ERR_TEXT_BYTES])
{
    const struct run_options *options = exec->options;
    size_t fence = find_open_fence(exec, stopped);
    if (fence == SIZE_MAX || !exec->has_sent || (fence == stopped && !was_sent)) {
        return ROLLBACK_NONE;
    }
    if (executor_has_lost_lock(exec)) {
        (void)snprintf(note, ERR_TEXT_BYTES,
                       "; another process has taken over: `farshore status` shows whether %.100s "
                       "accepts writes",
                       options->steps[fence].stream);
        return ROLLBACK_NONE;
    }
    if (was_promoted(exec, fence, stopped)) {
        (void)snprintf(note, ERR_TEXT_BYTES,
                       "; %.100s already accepts writes for %.100s: continue with --resume",
                       options->steps[stopped].stream, options->steps[fence].stream);
        return ROLLBACK_DONE;
    }
    struct plan_step back = options->steps[fence];
    if (keeps_fence(exec, fence, stopped, &back, note)) {
        return ROLLBACK_FAILED;
    }
    back.kind = DO_UNFENCE;
    back.body = options->steps[fence].undo_body;
    back.undo_body = options->steps[fence].body;
    const struct step_ops *ops = step_ops_of(back.kind);
    struct step_ctx ctx = ctx_of_copy(exec, fence, &back);
    ctx.body = back.body;
    const struct plan_step *drain = find_drain(options, fence, stopped);
    struct err err = {0};
    bool has_state = step_begin(&ctx, &err) == ST_OK;
    text_copy(ctx.text, sizeof(ctx.text), err.text);
    enum step_check checked = has_state ? run_find(&ctx, ops, NS_PER_S, true) : STEP_CHECK_NO;
    bool has_arrived = checked == STEP_CHECK_NO && was_sent_once(exec, fence);
    /* A fence without a reply may still be in flight, so send the unfence to override it. */
    if (has_state && (checked != STEP_CHECK_YES || fence == stopped)) {
        bool is_sent = false;
        invalidate_drain(exec, drain);
        checked = send_unfence(&ctx, ops, &is_sent);
        if (!is_sent) {
            revalidate_drain(exec, drain);
        }
    }
    step_end(&ctx);
    if (checked != STEP_CHECK_YES) {
        (void)snprintf(note, ERR_TEXT_BYTES,
                       "; WRITES TO %.100s ARE FAILING: cannot restore its subjects (%.200s)",
                       back.stream, ctx.text);
        return ROLLBACK_FAILED;
    }
    /* A fence without a reply may wait in a stalled link, and overtake even a confirmed unfence. */
    return finish_rollback(exec, fence, stopped, fence == stopped && !has_arrived, note);
}
