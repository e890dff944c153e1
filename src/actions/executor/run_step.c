/*
 * run_step.c - one step of a run, from what is so to what is to be so.
 *
 * Why:   a request may be lost, refused, made without an answer, or made by the process that died.
 *        What the servers show afterwards is the only thing that counts.
 * How:   judge, look, send, look until it is so, write down. A step that the journal calls DONE is
 *        left alone; an UNSURE one is looked at for a while before anything is sent again, for its
 *        request may still be on its way.
 * Thread: any worker of run_schedule.c.
 * See:   step.h; journal.c; docs/FORMATS.md "Journal"
 */
#include <stdio.h>
#include <time.h>

#include "executor.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/step_subjects.h"

#define RECLAIM_NS (20 * NS_PER_S)
#define LOOK_NS (50 * NS_PER_MS)   /* between two looks; the first ones come sooner */
#define ASK_NS (500 * NS_PER_MS)   /* the first look's questions; servers of 2.11 do not answer */
#define ASK_MOST_NS (2 * NS_PER_S) /* for a stream that was just deleted */
#define CLOSED 10118               /* the servers' code: all peers of the stream are offline */
#define AGAIN_NS (100 * NS_PER_MS) /* an announcement spreads within that */
#define AGAIN_MOST 10
#define RENEW_NS (10 * NS_PER_S) /* who has not heard of it by then has forgotten it, or is new */
#define CHECKED_NS (100 * NS_PER_MS) /* how long one look at a rescued quorum serves all workers */
#define JUDGE_NS (250 * NS_PER_MS)   /* between two judgements while a guard needs time */

/* One step while it is run. */
struct attempt {
    struct executor *exec;
    size_t index;
    struct step_ctx ctx;
    struct journal_answer outcome;
    int64_t begin_ns;
    bool is_guarded;   /* a guard refused it */
    bool is_of_stream; /* for a reason in its own stream */
};

static void reach(const struct executor *exec, const char *point)
{
    if (exec->options->hooks.reached != NULL) {
        exec->options->hooks.reached(exec->options->hooks.context, point);
    }
}

void run_notify_step(const struct executor *exec, size_t index,
                     const struct journal_answer *outcome)
{
    const struct run_hooks *hooks = &exec->options->hooks;
    struct run_news news = {.step = index, .plan = &exec->options->steps[index]};
    if (hooks->on_progress == NULL) {
        return;
    }
    if (outcome != NULL) {
        news.has_ended = true;
        news.outcome = outcome->outcome;
        news.code = outcome->code;
        news.took_ns = outcome->took_ns;
        news.text = outcome->text;
    }
    hooks->on_progress(hooks->context, &news);
}

void run_notify_undone(const struct executor *exec, size_t index)
{
    const struct run_hooks *hooks = &exec->options->hooks;
    const struct run_news news = {
        .step = index, .plan = &exec->options->steps[index], .is_undone = true, .text = ""};
    if (hooks->on_progress != NULL) {
        hooks->on_progress(hooks->context, &news);
    }
}

/* The same for a step's progress. context: its attempt. */
static void run_tell_progress(void *context, const char *text)
{
    const struct attempt *attempt = context;
    const struct run_hooks *hooks = &attempt->exec->options->hooks;
    const struct run_news news = {.step = attempt->index, .plan = attempt->ctx.step, .text = text};
    if (hooks->on_progress != NULL) {
        hooks->on_progress(hooks->context, &news);
    }
}

enum step_check run_find(struct step_ctx *ctx, const struct step_ops *ops, int64_t for_ns,
                         bool is_reported)
{
    int64_t until_ns = clock_mono_ns() + for_ns;
    int64_t wait_ns = NS_PER_MS;
    int64_t ask_ns = ASK_NS;
    for (;;) {
        uint64_t before = ctx->progress;
        ctx->ask_ns = ask_ns;
        enum step_check checked = ops->check(ctx);
        ctx->ask_ns = 0;
        if (checked == STEP_CHECK_NO_RESPONSE && ask_ns < ASK_MOST_NS) {
            ask_ns *= 2; /* nobody answered, or the way is long */
        }
        if (ctx->progress > before) {
            until_ns = clock_mono_ns() + for_ns;
        }
        bool is_left = (ctx->step->is_read || ops->is_interruptible) && ctx->is_stopping != NULL &&
                       atomic_load(ctx->is_stopping); /* nothing is on its way */
        bool is_denied = checked == STEP_CHECK_NO_RESPONSE && api_was_denied(ctx->api, ctx->text);
        if (checked == STEP_CHECK_YES || (is_reported && checked == STEP_CHECK_NO) || is_left ||
            is_denied || ops->is_checked_once || clock_mono_ns() >= until_ns) {
            return checked;
        }
        const struct timespec time = {0, (long)wait_ns};
        (void)nanosleep(&time, NULL);
        wait_ns = wait_ns * 2 < LOOK_NS ? wait_ns * 2 : LOOK_NS;
    }
}

/* A switchover that stops has changed nothing. A reclaim that stops leaves its stream without consumers. */
static int64_t timeout_of(const struct step_ctx *ctx, const struct step_ops *ops)
{
    bool is_reclaim = plan_step_value(ctx->step, PLAN_INTERIM) != NULL;
    return is_reclaim && ops->timeout_ns < RECLAIM_NS ? RECLAIM_NS : ops->timeout_ns;
}

/* Send, and read back. */
static void make(struct step_ctx *ctx, const struct step_ops *ops, struct journal_answer *outcome)
{
    struct api_reply reply = {0};
    struct err err = {0};
    enum fs_status status =
        step_kind_has(ctx->step->kind, STEP_NEEDS_RECORD) ? step_await_record(ctx, &err) : ST_OK;
    status = status == ST_OK ? (ops->execute != NULL ? ops->execute : step_send)(ctx, &reply, &err)
                             : status;
    outcome->code = reply.code;
    outcome->outcome = reply.outcome;
    if (status != ST_OK) {
        outcome->outcome = OUTCOME_REFUSED;
        ctx->is_late = status == ST_TIMEOUT; /* the lock's bucket, or a snapshot's parts */
        text_copy(ctx->text, sizeof(ctx->text), err.text);
    } else if (reply.code == API_LEADERLESS && ops->check != NULL &&
               ops->check(ctx) == STEP_CHECK_YES) {
        outcome->outcome = OUTCOME_OK; /* by a leader that the server did not know */
        outcome->code = 0;
    } else if (reply.is_confirmed && ops->is_one_request) {
        outcome->outcome = OUTCOME_OK;
    } else if (reply.outcome == OUTCOME_REFUSED || ops->check == NULL) {
        ctx->is_late = reply.is_unsent || reply.code == API_LEADERLESS;
        text_copy(ctx->text, sizeof(ctx->text),
                  reply.text[0] != '\0' ? reply.text : "the servers accepted the request");
    } else {
        enum step_check checked = run_find(ctx, ops, timeout_of(ctx, ops), false);
        outcome->outcome = checked == STEP_CHECK_YES ? OUTCOME_OK : OUTCOME_UNKNOWN;
    }
    ctx->was_sent =
        ctx->was_sent || (status == ST_OK && !reply.is_unsent && !ctx->step->is_read &&
                          (reply.code != API_LEADERLESS || outcome->outcome == OUTCOME_OK));
    api_reply_end(&reply);
}

/* From what is so to what is to be so. */
static void settle(struct executor *exec, struct step_ctx *ctx, const struct step_ops *ops,
                   struct journal_answer *outcome)
{
    enum step_check checked = STEP_CHECK_NO;
    bool is_seen_only = ctx->step->is_read && ops->execute == NULL;
    if (ops->check != NULL) {
        /* What is on its way gets the time to arrive before it is sent again. */
        bool is_waited_for = ctx->was_sent || is_seen_only;
        checked =
            run_find(ctx, ops, is_seen_only ? ops->timeout_ns : CHECK_TIMEOUT_NS, !is_waited_for);
    }
    reach(exec, "look");
    if (checked == STEP_CHECK_YES) {
        outcome->outcome = OUTCOME_OK;
    } else if (checked == STEP_CHECK_NO_RESPONSE) {
        outcome->outcome = ctx->was_sent ? OUTCOME_UNKNOWN : OUTCOME_REFUSED;
        ctx->is_late = true;
    } else if (is_seen_only) {
        outcome->outcome = OUTCOME_REFUSED;
    } else {
        make(ctx, ops, outcome);
        reach(exec, "read back");
    }
}

enum fs_status run_fill(struct step_ctx *ctx, struct strbuf *out, struct err *err)
{
    const struct step_ops *ops = step_ops_of(ctx->step->kind);
    return ctx->step->body == NULL ? ST_OK
                                   : (ops->render != NULL ? ops->render : step_fill)(ctx, out, err);
}

/* The last proof of the lane, up to this step. */
static const struct plan_step *find_proof(const struct executor *exec, size_t index)
{
    const struct run_graph *graph = &exec->graph;
    const struct plan_step *proof = NULL;
    size_t lane = graph->nodes[index].lane;
    for (size_t i = lane != RUN_NONE ? graph->lane_first[lane] : RUN_NONE; i <= index;
         i = graph->nodes[i].next) {
        proof = exec->options->steps[i].kind == DO_PROVE ? &exec->options->steps[i] : proof;
    }
    return proof;
}

struct step_ctx executor_step_ctx(struct executor *exec, size_t index)
{
    const struct run_options *options = exec->options;
    const struct plan_step *step = &options->steps[index];
    struct api *api = api_in_account(options->api, plan_step_key(step));
    bool is_call = step->kind == DO_COMMAND || step->kind == DO_HTTP;
    bool is_awaited = is_call || step_subjects_of(step->kind)->deletes_stream;
    return (struct step_ctx){.api = api_for_step(api, step->kind),
                             .right = {.permit = options->permit,
                                       .lock = options->lock,
                                       .journal = options->journal,
                                       .step = step->id,
                                       .reached = options->hooks.reached,
                                       .await_copy = is_awaited ? options->hooks.await_copy : NULL,
                                       .needs_copy = is_call,
                                       .context = options->hooks.context},
                             .await_record = run_store_moves,
                             .executor = exec,
                             .step = step,
                             .proof = find_proof(exec, index),
                             .values = executor_values_of(exec, index),
                             .is_stopping = options->is_stopping,
                             .options = options,
                             .asks_origins = &exec->asks_origins};
}

/* One of the plan's steps that only this file sends. False: it did not leave. */
static bool say(struct executor *exec, size_t index)
{
    struct step_ctx ctx = executor_step_ctx(exec, index);
    struct api_reply reply = {0};
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    bool is_sent = run_fill(&ctx, &body, NULL) == ST_OK;
    ctx.body = body.text;
    is_sent = is_sent && step_send(&ctx, &reply, NULL) == ST_OK && reply.outcome != OUTCOME_REFUSED;
    api_reply_end(&reply);
    strbuf_destroy(&body);
    return is_sent;
}

/* Under announce_mutex: send the plan's announcements, or take them back. False when there is none, or one did not leave. */
static bool announce(struct executor *exec, enum plan_kind kind)
{
    bool is_any = false, is_all = true;
    for (size_t i = exec->graph.lane_first[RUN_LANE]; i != RUN_NONE;
         i = exec->graph.nodes[i].next) {
        if (exec->options->steps[i].kind == kind) {
            bool is_sent = say(exec, i);
            is_any = is_any || is_sent;
            is_all = is_all && is_sent;
        }
    }
    if (is_any) {
        exec->has_sent = true;
    }
    if (kind == DO_ANNOUNCE) {
        exec->is_announced = exec->is_announced || is_any;
        exec->announced_ns = clock_mono_ns();
    } else if (is_any && is_all) {
        exec->is_announced = false;
    }
    return is_any && is_all;
}

void run_withdraw(struct executor *exec)
{
    pthread_mutex_lock(&exec->announce_mutex);
    if (exec->is_announced) {
        (void)announce(exec, DO_WITHDRAW);
    }
    pthread_mutex_unlock(&exec->announce_mutex);
}

/* Servers forget an announcement after 150 to 240 s, and a new meta leader may never have heard it. */
static bool renew_announcement(struct executor *exec)
{
    pthread_mutex_lock(&exec->announce_mutex);
    bool is_fresh = (exec->is_announced && clock_mono_ns() - exec->announced_ns < RENEW_NS) ||
                    announce(exec, DO_ANNOUNCE);
    pthread_mutex_unlock(&exec->announce_mutex);
    return is_fresh;
}

/* Servers refuse a fence once they know all peers as offline: the plan's step `announce` helps. */
static void reopen(struct executor *exec, struct step_ctx *ctx, const struct step_ops *ops,
                   struct journal_answer *outcome)
{
    const struct timespec pause = {0, AGAIN_NS};
    for (int i = 0;
         i < AGAIN_MOST && step_kind_has(ctx->step->kind, STEP_UPDATES_DEAD) &&
         outcome->outcome == OUTCOME_REFUSED && outcome->code == CLOSED && renew_announcement(exec);
         i++) {
        (void)nanosleep(&pause, NULL);
        make(ctx, ops, outcome);
    }
}

bool run_is_stopping(const struct executor *exec)
{
    return exec->options->is_stopping != NULL && atomic_load(exec->options->is_stopping);
}

static void pause_a_little(void)
{
    const struct timespec pause = {0, JUDGE_NS};
    (void)nanosleep(&pause, NULL);
}

/* A quorum that a step before this one rescued lasts five minutes: it is asked for again. */
static void hold_quorum(struct executor *exec, size_t index, bool is_unsure)
{
    const struct run_hooks *hooks = &exec->options->hooks;
    bool is_of_stream = false;
    if (exec->rescue >= index || exec->options->steps[index].is_read) {
        return;
    }
    struct step_ctx ctx = executor_step_ctx(exec, exec->rescue);
    pthread_mutex_lock(&exec->rescue_mutex);
    if (exec->checked_ns == 0 || clock_mono_ns() - exec->checked_ns >= CHECKED_NS) {
        /* Never beside a region that is back: the rescue's own guards must hold still. */
        if (step_has_lapsed(&ctx, exec->rescued_ns, is_unsure) &&
            (hooks->judge == NULL ||
             hooks->judge(hooks->context, exec->rescue, &is_of_stream, NULL) == ST_OK)) {
            exec->rescued_ns = step_rescue_again(&ctx);
        }
        exec->checked_ns = clock_mono_ns();
    }
    pthread_mutex_unlock(&exec->rescue_mutex);
}

/*
 * Half a failover is worse than a slow one: a run that has changed something tries a step again while
 * there is no leader to ask, or the lock's bucket is silent, for the run's patience. Nothing was
 * changed by such a try. Before the first change the run is refused at once.
 */
static bool has_patience(const struct attempt *attempt)
{
    const struct executor *exec = attempt->exec;
    return exec->has_sent && clock_mono_ns() - attempt->begin_ns < exec->options->max_wait_ns &&
           !run_is_stopping(exec);
}

/* Do the step's guards hold? What a moment's blindness took away is waited for. */
static enum fs_status judge(struct attempt *attempt, struct err *err)
{
    const struct run_hooks *hooks = &attempt->exec->options->hooks;
    for (bool is_again = false;; is_again = true) {
        hold_quorum(attempt->exec, attempt->index, is_again); /* it may have ended early */
        attempt->is_of_stream = false;
        enum fs_status status = hooks->judge != NULL ? hooks->judge(hooks->context, attempt->index,
                                                                    &attempt->is_of_stream, err)
                                                     : ST_OK;
        if (status != ST_TIMEOUT || !has_patience(attempt)) {
            return status;
        }
        pause_a_little();
    }
}

/* A step of the whole run: no other worker runs. */
static void take_back(struct executor *exec, struct step_ctx *ctx, struct journal_answer *outcome)
{
    run_withdraw(exec);
    outcome->outcome = exec->is_announced ? OUTCOME_UNKNOWN : OUTCOME_OK;
    text_copy(ctx->text, sizeof(ctx->text),
              exec->is_announced
                  ? "the server was announced for the fence, and could not be marked offline again"
                  : "the server was announced for the fence, and is marked offline again");
}

/* Judge, look, send, look. */
static void try_step(struct attempt *attempt)
{
    struct executor *exec = attempt->exec;
    struct step_ctx *ctx = &attempt->ctx;
    struct journal_answer *outcome = &attempt->outcome;
    const struct step_ops *ops = step_ops_of(ctx->step->kind);
    struct err err = {0};
    struct strbuf body;
    *outcome = (struct journal_answer){.outcome = OUTCOME_REFUSED, .text = ctx->text};
    ctx->is_late = false;
    strbuf_init(&body, alloc_heap());
    attempt->is_guarded = judge(attempt, &err) != ST_OK;
    if (attempt->is_guarded || run_fill(ctx, &body, &err) != ST_OK) {
        text_copy(ctx->text, sizeof(ctx->text), err.text);
    } else {
        ctx->body = body.text;
        settle(exec, ctx, ops, outcome);
        if (ctx->step->kind == DO_RESCUE && ctx->was_sent) {
            exec->rescued_ns = step_note_rescue(ctx);
        }
        if (ctx->step->kind == DO_KEEP && exec->options->hooks.keep != NULL) {
            exec->options->hooks.keep(exec->options->hooks.context, ctx->text, sizeof(ctx->text));
        }
        reopen(exec, ctx, ops, outcome);
        if (ctx->step->kind == DO_WITHDRAW && exec->is_announced) {
            take_back(exec, ctx, outcome);
        }
    }
    ctx->body = NULL;
    strbuf_destroy(&body);
}

static void make_step(struct attempt *attempt)
{
    struct step_ctx *ctx = &attempt->ctx;
    for (;;) {
        try_step(attempt);
        bool may_retry = attempt->outcome.outcome != OUTCOME_OK && ctx->is_late &&
                         !api_was_denied(ctx->api, ctx->text) &&
                         !step_ops_of(ctx->step->kind)->is_never_retried && has_patience(attempt);
        if (ctx->was_sent) {
            attempt->exec->has_sent = true;
        }
        if (!may_retry) {
            return;
        }
        pause_a_little();
    }
}

void run_clean_up(struct step_ctx *ctx)
{
    const struct step_ops *ops = step_ops_of(ctx->step->kind);
    if (ops->cleanup != NULL) {
        ops->cleanup(ctx);
    }
}

static bool was_interrupted(const struct attempt *attempt)
{
    return attempt->outcome.outcome == OUTCOME_REFUSED && attempt->ctx.step->is_read &&
           !attempt->is_guarded && run_is_stopping(attempt->exec);
}

/* What the outcome means for the step's lane and for the run. */
static enum run_step_end classify(struct attempt *attempt)
{
    struct executor *exec = attempt->exec;
    enum run_step_end end = STEP_END_STREAM_REFUSED;
    pthread_mutex_lock(&exec->mutex);
    if (attempt->outcome.outcome == OUTCOME_OK) {
        exec->timeouts = 0;
        end = STEP_END_OK;
    } else if (was_interrupted(attempt)) {
        end = STEP_END_INTERRUPTED;
    } else if (attempt->is_guarded) {
        end = attempt->is_of_stream ? STEP_END_STREAM_REFUSED : STEP_END_RUN_FAILED;
    } else if (!run_is_stopping(exec) &&
               run_postpone(exec, attempt->index, &attempt->ctx, &attempt->outcome)) {
        end = STEP_END_OK;
    } else if (attempt->outcome.outcome == OUTCOME_UNKNOWN || attempt->ctx.is_late) {
        end = STEP_END_STREAM_TIMED_OUT;
    }
    pthread_mutex_unlock(&exec->mutex);
    return end;
}

void run_describe_failure(const struct step_ctx *ctx, const struct journal_answer *outcome,
                          const struct err *err, char out[ERR_TEXT_BYTES])
{
    char id[ERR_TEXT_BYTES / 6]; /* long names must leave room for the reason */
    text_copy(id, sizeof(id), ctx->step->id);
    (void)snprintf(out, ERR_TEXT_BYTES, "%s: %s%.380s", id,
                   outcome->outcome == OUTCOME_UNKNOWN ? "outcome unknown, may still take effect: "
                                                       : "",
                   outcome->outcome != OUTCOME_OK ? ctx->text : err->text);
}

void run_step(struct executor *exec, size_t index, struct run_step_result *out)
{
    const struct run_options *options = exec->options;
    const struct plan_step *step = &options->steps[index];
    struct attempt attempt = {.exec = exec,
                              .index = index,
                              .ctx = executor_step_ctx(exec, index),
                              .begin_ns = clock_mono_ns()};
    struct step_ctx *ctx = &attempt.ctx;
    struct journal_answer *outcome = &attempt.outcome;
    struct err err = {0};
    ctx->on_status = run_tell_progress;
    ctx->listener = &attempt;
    ctx->was_sent = options->logged != NULL && options->logged->steps[index].state == STEP_UNSURE;
    run_notify_step(exec, index, NULL);
    if (step_kind_has(step->kind, STEP_DELETES_ORIGIN)) {
        run_withdraw(exec); /* the holds before it needed that */
    }
    make_step(&attempt);
    run_clean_up(ctx);
    if (was_interrupted(&attempt)) {
        char seen[ERR_TEXT_BYTES];
        text_copy(seen, sizeof(seen), ctx->text);
        (void)snprintf(ctx->text, sizeof(ctx->text), "interrupted while it waited (%.400s)", seen);
    }
    (void)text_drop_partial(ctx->text);
    outcome->took_ns = clock_mono_ns() - attempt.begin_ns;
    enum fs_status status = journal_outcome(options->journal, step->id, outcome, &err);
    reach(exec, "outcome");
    run_notify_step(exec, index, outcome);
    out->end = status == ST_OK ? classify(&attempt) : STEP_END_RUN_FAILED;
    out->was_sent = ctx->was_sent;
    run_describe_failure(ctx, outcome, &err, out->text);
}
