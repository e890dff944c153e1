/*
 * rollback.c - a switchover that stops in mid-stream gives the origin its subjects back.
 *
 * Why:   between the fence and the promotion nobody takes a stream's writes. Both regions live, so that
 *        there is no reason to leave it so while somebody thinks.
 * How:   the request that undoes a fence stands in its step. Servers refuse it where the successor has
 *        taken the subjects in the meantime: no two streams ever have them. Then fence and drain count
 *        as never made, and the run may go on from there.
 *        Below 2.12 the mirror may be deleted by then, and not restored: it is made again, as a mirror.
 * Rules: a dead region's fence is never taken back here, nor one whose stream has moved all the same. A region may die in
 *        mid-switchover: where the origin has no leader its fence stays, as a failover begins with it.
 * See:   run_schedule.c; docs/OPERATIONS.md "Switchover"
 */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "actions/client/api_impl.h"
#include "actions/steps/step_snapshot.h"
#include "executor.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define AGAIN_NS (250 * NS_PER_MS)
#define BACK_NS (20 * INT64_C(1000000000))
#define MIRROR_WAIT_NS (10 * NS_PER_S) /* a group of servers has to form first */

static bool is_of_same(const struct plan_step *a, const struct plan_step *b)
{
    return text_equal(a->account, b->account) &&
           strcmp(strchr(a->id, '.'), strchr(b->id, '.')) == 0;
}

/*
 * The fence of the stream that is on its way at the step where the run stopped: fenced before it or by
 * it, and promoted neither. SIZE_MAX: its lane has none.
 */
static size_t find_open_fence(const struct executor *exec, size_t stopped)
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
        } else if (step->kind == DO_DRAIN && fence != SIZE_MAX &&
                   is_of_same(step, &options->steps[fence])) {
            is_living = true;
        } else if (step_kind_has(step->kind, STEP_OPENS_WRITES) && fence != SIZE_MAX &&
                   is_of_same(step, &options->steps[fence])) {
            if (i >= stopped) {
                return is_living ? fence : SIZE_MAX;
            }
            fence = SIZE_MAX; /* that one has moved: look at the next */
        }
    }
    return SIZE_MAX;
}

static const struct plan_step *find_drain(const struct run_options *options, size_t fence,
                                          size_t stopped)
{
    for (size_t i = fence; i < stopped; i++) {
        if (options->steps[i].kind == DO_DRAIN &&
            is_of_same(&options->steps[i], &options->steps[fence])) {
            return &options->steps[i];
        }
    }
    return NULL;
}

/*
 * Once the subjects may be back, what was compared is no longer all: written down before they go, so that
 * who goes on after a crash compares anew.
 */
static void doubt_drain(struct executor *exec, const struct plan_step *drain)
{
    if (drain != NULL) {
        (void)journal_value(exec->options->journal, drain->id, JOURNAL_UNDONE, "true", NULL);
    }
}

/* The servers kept the fence: nothing was written since. */
static void trust_drain(struct executor *exec, const struct plan_step *drain)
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

/* The step that would have given the stream's writes to its successor, or where it stopped behind that. An earlier process
 * may have come further than this one. */
static size_t find_end(const struct run_options *options, size_t fence, size_t stopped)
{
    size_t end = stopped;
    for (size_t i = fence; i < options->step_count; i++) {
        bool is_it = step_kind_has(options->steps[i].kind, STEP_OPENS_WRITES) &&
                     is_of_same(&options->steps[i], &options->steps[fence]);
        end = is_it && i > end ? i : end;
    }
    return end;
}

/* What was done for the stream counts as never made. */
static void forget(struct executor *exec, size_t fence, size_t stopped)
{
    const struct run_options *options = exec->options;
    size_t end = find_end(options, fence, stopped);
    for (size_t i = fence; i <= end && i < options->step_count; i++) {
        if (is_of_same(&options->steps[i], &options->steps[fence])) {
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
            is_of_same(&options->steps[i], &options->steps[fence])) {
            return &options->steps[i];
        }
    }
    return NULL;
}

enum left {
    LEFT_UNTOLD,
    LEFT_NOTHING, /* or a restore that has begun: servers keep the name for it, and call it no stream */
    LEFT_RESTORED, /* what a restore made, to which nobody writes */
    LEFT_OTHER,    /* the mirror is there, or somebody else's stream */
};

/* What has the mirror's name? */
static enum left find_left(struct step_ctx *ctx)
{
    struct api_reply reply = {0};
    enum step_check checked = step_query_stream(ctx, ctx->step->stream, &reply);
    struct json_span subjects = json_get(json_span_buf(&reply.body), "config.subjects");
    bool is_restored = checked == STEP_CHECK_YES && subjects.length > sizeof(PLAN_RESTORED) + 2 &&
                       memcmp(subjects.text + 2, PLAN_RESTORED, sizeof(PLAN_RESTORED) - 1) == 0;
    api_reply_end(&reply);
    return checked == STEP_CHECK_NO    ? LEFT_NOTHING
           : is_restored               ? LEFT_RESTORED
           : checked == STEP_CHECK_YES ? LEFT_OTHER
                                       : LEFT_UNTOLD;
}

/* verb: "CREATE". Says in text why it was not made. */
static bool change_mirror(struct step_ctx *ctx, const char *verb, const char *body, char *text,
                          size_t text_bytes)
{
    char subject[NATS_SUBJECT_BYTES];
    struct api_reply reply = {0};
    struct err err = {0};
    (void)snprintf(subject, sizeof(subject), "$JS.API.STREAM.%s.%s", verb, ctx->step->stream);
    const struct api_request request = {
        .region = ctx->step->region, .subject = subject, .body = body, .wait_ns = MIRROR_WAIT_NS};
    enum fs_status status = api_change(ctx->api, &ctx->right, &request, &reply, &err);
    bool is_made = status == ST_OK && reply.outcome == OUTCOME_OK;
    if (!is_made) {
        text_copy(text, text_bytes, status != ST_OK ? err.text : reply.text);
    }
    api_reply_end(&reply);
    return is_made;
}

/* Until it is there. A restore that broke off takes whatever has its name along when it ends, so that this is waited for.
 * Returns what was seen last; LEFT_OTHER: it is there. */
static enum left make_mirror(struct step_ctx *ctx, const char *config, char *why, size_t why_bytes)
{
    const struct timespec pause = {0, AGAIN_NS};
    struct snapshot_note note;
    bool has_note = snapshot_find(ctx, &note, NULL) == ST_OK;
    int64_t free_ns = clock_mono_ns() + restore_dropped_ns(has_note ? note.bytes : 0);
    int64_t until_ns = free_ns + BACK_NS;
    for (;;) {
        enum left left = find_left(ctx);
        if (left == LEFT_NOTHING && change_mirror(ctx, "CREATE", config, why, why_bytes)) {
            return LEFT_OTHER;
        }
        left = left == LEFT_NOTHING ? find_left(ctx) : left; /* its answer may be lost */
        if (left == LEFT_OTHER || clock_mono_ns() >= until_ns) {
            return left;
        }
        if (clock_mono_ns() >= free_ns && left != LEFT_UNTOLD) {
            char no[ERR_TEXT_BYTES];
            (void)change_mirror(ctx, "DELETE", NULL, no, sizeof(no));
        }
        (void)nanosleep(&pause, NULL);
    }
}

/* Says in text what became of the mirror, where it was deleted. */
static void remake_mirror(struct executor *exec, size_t fence, size_t stopped, char *text,
                          size_t text_bytes)
{
    const struct plan_step *deleted = find_deleted(exec->options, fence, stopped);
    struct strbuf body;
    char why[ERR_TEXT_BYTES] = "no response";
    if (deleted == NULL) {
        return;
    }
    struct step_ctx ctx = executor_step_ctx(exec, (size_t)(deleted - exec->options->steps));
    const char *config = step_own_value(&ctx, STEP_CONFIG); /* none: it was never tried */
    if (config == NULL || find_left(&ctx) == LEFT_OTHER) {  /* it is there still */
        return;
    }
    strbuf_init(&body, alloc_heap());
    enum left left = plan_read_config(config, strlen(config), &body, NULL) == ST_OK
                         ? make_mirror(&ctx, body.text, why, sizeof(why))
                         : LEFT_NOTHING;
    if (left == LEFT_OTHER) {
        (void)snprintf(text, text_bytes, "; its mirror %.100s was recreated and is catching up",
                       deleted->stream);
    } else if (left == LEFT_UNTOLD) {
        (void)snprintf(text, text_bytes,
                       "; CHECK THAT ITS MIRROR %.100s EXISTS: the mirror does not respond",
                       deleted->stream);
    } else {
        (void)snprintf(text, text_bytes, "; RECREATE ITS MIRROR %.100s: it was deleted (%.120s)",
                       deleted->stream, why);
    }
    strbuf_destroy(&body);
}

/* While there is no leader to take it, it is sent again: until then nobody takes the writes. */
static enum step_check send_back(struct step_ctx *ctx, const struct step_ops *ops, bool *is_sent)
{
    const struct timespec pause = {0, AGAIN_NS};
    int64_t until_ns = clock_mono_ns() + BACK_NS;
    struct api_reply reply = {0};
    struct err err = {0};
    enum fs_status status = ops->execute(ctx, &reply, &err);
    while (status == ST_OK && reply.outcome == OUTCOME_REFUSED &&
           (reply.code == API_LEADERLESS || reply.is_unsent) && clock_mono_ns() < until_ns) {
        (void)nanosleep(&pause, NULL);
        status = ops->execute(ctx, &reply, &err);
    }
    *is_sent = status == ST_OK && reply.outcome != OUTCOME_REFUSED;
    enum step_check checked = *is_sent ? run_find(ctx, ops, BACK_NS, false) : STEP_CHECK_NO;
    if (!*is_sent) {
        text_copy(ctx->text, sizeof(ctx->text), status != ST_OK ? err.text : reply.text);
    }
    api_reply_end(&reply);
    return checked;
}

/* Has the successor taken the subjects, by a request whose answer nobody heard? */
static bool has_moved(struct executor *exec, size_t fence, size_t stopped)
{
    const struct plan_step *step = &exec->options->steps[stopped];
    struct strbuf body;
    bool is_made = false;
    if (!step_kind_has(step->kind, STEP_OPENS_WRITES) ||
        !is_of_same(step, &exec->options->steps[fence])) {
        return false; /* it was never asked to */
    }
    strbuf_init(&body, alloc_heap());
    struct step_ctx ctx = executor_step_ctx(exec, stopped);
    if (run_fill(&ctx, &body, NULL) == ST_OK) {
        ctx.body = body.text;
        is_made = run_find(&ctx, step_ops_of(step->kind), NS_PER_S, true) == STEP_CHECK_YES;
    }
    run_clean_up(&ctx);
    strbuf_destroy(&body);
    return is_made;
}

/* For a changed copy of the fence. */
static struct step_ctx ctx_of_copy(struct executor *exec, size_t fence,
                                   const struct plan_step *copy)
{
    struct step_ctx ctx = executor_step_ctx(exec, fence);
    ctx.api = api_for_step(ctx.api, copy->kind);
    ctx.step = copy;
    return ctx;
}

/*
 * Somebody who could take the writes. One is chosen anew within seconds where most servers of the stream live. Where
 * the links between the regions are cut its own one answers: from there on the fence is about that one's connection.
 */
static bool is_led(struct executor *exec, size_t index, struct plan_step *fence)
{
    const struct timespec pause = {0, AGAIN_NS};
    const char *const own = fence->region;
    const char *beside = api_route_beside(exec->options->api, own);
    int64_t until_ns = clock_mono_ns() + BACK_NS;
    struct api_reply reply = {0};
    enum step_check checked = STEP_CHECK_NO_RESPONSE;
    for (bool is_other = false; checked == STEP_CHECK_NO_RESPONSE && clock_mono_ns() < until_ns;
         is_other = !is_other) {
        fence->region = is_other && beside != NULL ? beside : own;
        struct step_ctx ctx = ctx_of_copy(exec, index, fence);
        checked = step_query_stream(&ctx, fence->stream, &reply);
        if (checked == STEP_CHECK_NO_RESPONSE) {
            (void)nanosleep(&pause, NULL);
        }
    }
    api_reply_end(&reply);
    return checked == STEP_CHECK_YES;
}

enum run_rollback run_give_back(struct executor *exec, size_t stopped, bool was_sent,
                                char note[ERR_TEXT_BYTES])
{
    const struct run_options *options = exec->options;
    size_t fence = find_open_fence(exec, stopped);
    if (fence == SIZE_MAX || !exec->has_sent || (fence == stopped && !was_sent)) {
        return ROLLBACK_NONE;
    }
    if (has_moved(exec, fence, stopped)) {
        (void)snprintf(note, ERR_TEXT_BYTES,
                       "; %.100s already accepts writes for %.100s: continue with --resume",
                       options->steps[stopped].stream, options->steps[fence].stream);
        return ROLLBACK_DONE;
    }
    struct plan_step back = options->steps[fence];
    if (!is_led(exec, fence, &back)) {
        (void)snprintf(note, ERR_TEXT_BYTES,
                       "; WRITES TO %.100s ARE FAILING: the stream does not respond. It %s",
                       options->steps[fence].stream,
                       fence < stopped ? "stays fenced, as a failover requires"
                                       : "may not be fenced");
        return ROLLBACK_FAILED;
    }
    back.kind = DO_UNFENCE;
    back.body = options->steps[fence].undo_body;
    back.undo_body = options->steps[fence].body;
    const struct step_ops *ops = step_ops_of(back.kind);
    struct step_ctx ctx = ctx_of_copy(exec, fence, &back);
    ctx.body = back.body;
    const struct plan_step *drain = find_drain(options, fence, stopped);
    enum step_check checked = run_find(&ctx, ops, NS_PER_S, true);
    /* A fence whose answer never came may still be on its way: what is sent behind it counts. */
    if (checked != STEP_CHECK_YES || fence == stopped) {
        bool is_sent = false;
        doubt_drain(exec, drain);
        checked = send_back(&ctx, ops, &is_sent);
        if (!is_sent) {
            trust_drain(exec, drain);
        }
    }
    if (checked != STEP_CHECK_YES) {
        (void)snprintf(note, ERR_TEXT_BYTES,
                       "; WRITES TO %.100s ARE FAILING: cannot restore its subjects (%.200s)",
                       back.stream, ctx.text);
        return ROLLBACK_FAILED;
    }
    char mirror[288] = "";
    remake_mirror(exec, fence, stopped, mirror, sizeof(mirror));
    forget(exec, fence, stopped);
    (void)snprintf(note, ERR_TEXT_BYTES,
                   "; %.100s accepts writes again: its subjects are restored%s", back.stream,
                   mirror);
    return ROLLBACK_DONE;
}
