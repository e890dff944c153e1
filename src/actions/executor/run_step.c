/*
 * run_step.c - run one step, from its guards to its journaled outcome.
 *
 * Why:   a request may be lost, refused, applied without a reply, or sent by a process that died.
 *        Only what the servers show afterwards counts.
 * How:   evaluate the guards, check the goal, send, poll until the goal is reached, journal. A DONE
 *        step is skipped. An UNSURE step is polled for a while before it is resent, because its
 *        request may still be in flight.
 * Thread: any worker of run_schedule.c.
 * See:   step.h; journal.c; docs/develop/stored-formats.md "Journal"
 */
#include <stdio.h>

#include "actions/steps/evacuation/step_quiesce.h"
#include "executor.h"
#include "farshore/actions/lock.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/run_totals.h"
#include "farshore/core/formats/step_subjects.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/util/wide.h"

#define RECLAIM_NS (20 * NS_PER_S)
/* Query timeouts start short and double: 2.11 does not reply for a stream that was just deleted. */
#define QUERY_FIRST_NS (500 * NS_PER_MS)
#define QUERY_MOST_NS (2 * NS_PER_S)
#define TIMEOUT_TRIPS 20 /* round trips that a step gets in addition to its timeout */
#define REOPEN_TRIES 10
#define RENEW_NS (10 * NS_PER_S)     /* an older announcement is sent again */
#define CHECKED_NS (100 * NS_PER_MS) /* all workers share a quorum check this recent */

struct attempt {
    struct executor *exec;
    struct run_group *group; /* NULL if the step runs alone */
    size_t index;
    struct step_ctx ctx;
    struct journal_answer outcome;
    struct wait wait;  /* for the step's retries without progress */
    int64_t begun_ns;  /* without its wait for the link, since estimates use a step's time */
    bool is_queued;    /* it has no turn on the link yet */
    bool is_guarded;   /* a guard refused it */
    bool may_clear;    /* that guard's reason may pass by itself */
    bool is_of_stream; /* the guard's reason concerns only this stream */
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
        news.counts = outcome->counts;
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

/* The on_status callback of a step. context is its struct attempt. */
static void notify_progress(void *context, const char *text)
{
    const struct attempt *attempt = context;
    const struct run_hooks *hooks = &attempt->exec->options->hooks;
    const struct run_news news = {.step = attempt->index,
                                  .plan = attempt->ctx.step,
                                  .took_ns = clock_mono_ns() - attempt->begun_ns,
                                  .text = text};
    if (hooks->on_progress != NULL) {
        hooks->on_progress(hooks->context, &news);
    }
}

/* True if another check cannot change what run_find() returns. */
static bool is_final(struct step_ctx *ctx, const struct step_ops *ops, enum step_check checked,
                     bool is_reported)
{
    if (checked == STEP_CHECK_NO_RESPONSE) {
        return api_was_denied(ctx->api, ctx->text) || ops->is_checked_once;
    }
    return checked == STEP_CHECK_YES || is_reported || ops->is_checked_once ||
           step_found_fence_lifted(ctx);
}

enum step_check run_find(struct step_ctx *ctx, const struct step_ops *ops, int64_t for_ns,
                         bool is_reported)
{
    int64_t trip_ns = api_round_trip_ns(ctx->api, ctx->step->region);
    int64_t query_wait_ns = QUERY_FIRST_NS;
    bool may_stop = ctx->step->is_read || ops->is_interruptible; /* no change is in flight */
    struct wait wait = wait_begin_stoppable(WAIT_READ_BACK, may_stop ? ctx->is_stopping : NULL);
    wait.time.pause_ns = ops->pause_ns > 0 ? ops->pause_ns : wait.time.pause_ns;
    for (;;) {
        uint64_t before = ctx->progress;
        int64_t began_ns = clock_mono_ns();
        ctx->again_ns = 0;
        ctx->query_wait_ns = query_wait_ns;
        enum step_check checked = ops->check(ctx);
        ctx->query_wait_ns = 0;
        if (checked == STEP_CHECK_NO_RESPONSE && query_wait_ns < QUERY_MOST_NS) {
            query_wait_ns *= 2; /* the servers may be busy */
        }
        if (ctx->progress > before && ctx->ticket != NULL) {
            link_pace_note_progress(ctx->link);
        }
        if (ctx->progress > before || link_pace_is_slow(ctx->link)) {
            wait_restart(&wait);
        }
        wait.time.limit_ns =
            for_ns > 0 ? api_stretch(ctx->api, for_ns) + TIMEOUT_TRIPS * trip_ns : 0;
        if (is_final(ctx, ops, checked, is_reported) || wait_is_over(&wait)) {
            return checked;
        }
        /* The wait for a distant reply is part of the pause. */
        int64_t now_ns = clock_mono_ns();
        int64_t pause_ns = wide_later(wait.time.pause_ns, api_delay_ns(ctx->api)) -
                           (now_ns - began_ns >= trip_ns ? trip_ns : 0);
        wait_pause_for(&wait, ctx->again_ns != 0 ? ctx->again_ns - now_ns : pause_ns);
    }
}

/* Reclaim steps wait longer: a stopped switchover is rolled back, but a stopped reclaim leaves its
 * stream without consumers. */
static int64_t timeout_of(const struct step_ctx *ctx, const struct step_ops *ops)
{
    bool is_reclaim = plan_step_value(ctx->step, PLAN_INTERIM) != NULL;
    return is_reclaim && ops->timeout_ns < RECLAIM_NS ? RECLAIM_NS : ops->timeout_ns;
}

/* Send the step's request, and verify its effect. */
static void execute_step(struct step_ctx *ctx, const struct step_ops *ops,
                         struct journal_answer *outcome)
{
    API_REPLY(reply);
    struct err err = {0};
    /* Some steps destroy the last copy of a config or of consumers. With the move's record on the
     * servers first, a new plan on any machine can finish the move, even without this journal. */
    enum fs_status status =
        step_kind_has(ctx->step->kind, STEP_NEEDS_RECORD) ? step_await_record(ctx, &err) : ST_OK;
    if (status == ST_OK) {
        status = (ops->execute != NULL ? ops->execute : step_send)(ctx, &reply, &err);
    }
    outcome->code = reply.code;
    outcome->outcome = reply.outcome;
    if (status != ST_OK) {
        /* An interruption takes back nothing that the step has sent. */
        outcome->outcome =
            ctx->was_sent && step_is_stopping(ctx) ? OUTCOME_UNKNOWN : OUTCOME_REFUSED;
        ctx->is_retryable = status == ST_TIMEOUT; /* the lock bucket or a snapshot */
        text_copy(ctx->text, sizeof(ctx->text), err.text);
    } else if (reply.code == JS_ERR_NO_META_LEADER && ops->check != NULL &&
               ops->check(ctx) == STEP_CHECK_YES) {
        outcome->outcome = OUTCOME_OK; /* applied by a leader that this server did not know */
        outcome->code = 0;
    } else if (reply.is_confirmed && ops->is_one_request) {
        outcome->outcome = OUTCOME_OK;
    } else if (reply.outcome == OUTCOME_REFUSED || ops->check == NULL) {
        ctx->is_retryable = reply.is_unsent || reply.code == JS_ERR_NO_META_LEADER;
        text_copy(ctx->text, sizeof(ctx->text),
                  reply.text[0] != '\0' ? reply.text : "the servers accepted the request");
    } else {
        enum step_check checked = run_find(ctx, ops, timeout_of(ctx, ops), false);
        outcome->outcome = checked == STEP_CHECK_YES ? OUTCOME_OK : OUTCOME_UNKNOWN;
    }
    ctx->was_sent =
        ctx->was_sent || (status == ST_OK && !reply.is_unsent && !ctx->step->is_read &&
                          (reply.code != JS_ERR_NO_META_LEADER || outcome->outcome == OUTCOME_OK));
}

/* Check the step's goal, and execute the step if the goal is not reached. */
static void settle(struct executor *exec, struct step_ctx *ctx, const struct step_ops *ops,
                   struct journal_answer *outcome)
{
    enum step_check checked = STEP_CHECK_NO;
    bool is_seen_only = ctx->step->is_read && ops->execute == NULL;
    if (ops->check != NULL) {
        /* Give a request that may still be in flight time to apply before resending it. */
        bool is_waited_for = ctx->was_sent || is_seen_only;
        checked =
            run_find(ctx, ops, is_seen_only ? ops->timeout_ns : CHECK_TIMEOUT_NS, !is_waited_for);
    }
    reach(exec, "look");
    if (checked == STEP_CHECK_YES) {
        outcome->outcome = OUTCOME_OK;
    } else if (checked == STEP_CHECK_NO_RESPONSE) {
        outcome->outcome = ctx->was_sent ? OUTCOME_UNKNOWN : OUTCOME_REFUSED;
        ctx->is_retryable = true;
    } else if (is_seen_only) {
        outcome->outcome = OUTCOME_REFUSED;
    } else {
        execute_step(ctx, ops, outcome);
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
    size_t lane = exec->graph.nodes[index].lane;
    bool is_call = step->kind == DO_COMMAND || step->kind == DO_HTTP;
    bool is_awaited = is_call || step_subjects_of(step->kind)->deletes_stream;
    return (struct step_ctx){
        .api = api_for_step(api, step->kind),
        .right = {.permit = options->permit,
                  .lock = options->lock,
                  .journal = options->journal,
                  .step = step->id,
                  .drop = {step_ops_of(step->kind)->drops, step->expect, step_expect_region(step)},
                  .planned_ns = exec->planned_ns,
                  .reached = options->hooks.reached,
                  .await_copy = is_awaited ? options->hooks.await_copy : NULL,
                  .needs_copy = is_call,
                  .context = options->hooks.context},
        .await_record = run_store_moves,
        .record_replaced = run_record_replaced,
        .executor = exec,
        .run_begun_ns = exec->begun_ns,
        .space = exec->space,
        .link = exec->link,
        .bridges = &exec->bridges,
        .spare_threads = options->parallel > 1 ? &exec->spare_threads : NULL,
        .step = step,
        .proof = find_proof(exec, index),
        .values = executor_values_of(exec, index),
        .handoff = lane != RUN_NONE ? &exec->lanes[lane].handoff : NULL,
        .is_stopping = options->is_stopping,
        .options = options,
        .rereads_origins = &exec->rereads_origins,
        .silent_ns = &exec->silent_ns};
}

/* Send one ANNOUNCE or WITHDRAW step. False if it was not sent. */
static bool send_announcement(struct executor *exec, size_t index)
{
    struct step_ctx ctx = executor_step_ctx(exec, index);
    API_REPLY(reply);
    TEXT_BUF(body);
    bool is_sent = run_fill(&ctx, &body, NULL) == ST_OK;
    ctx.body = body.text;
    is_sent = is_sent && step_send(&ctx, &reply, NULL) == ST_OK && reply.outcome != OUTCOME_REFUSED;
    return is_sent;
}

/* Send all of the plan's steps of this kind (DO_ANNOUNCE or DO_WITHDRAW), with announce_mutex held.
 * False if there is none, or one was not sent. */
static bool announce(struct executor *exec, enum plan_kind kind)
{
    bool is_any = false, is_all = true;
    for (size_t i = exec->graph.lane_first[RUN_LANE]; i != RUN_NONE;
         i = exec->graph.nodes[i].next) {
        if (exec->options->steps[i].kind == kind) {
            bool is_sent = send_announcement(exec, i);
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
    LOCK_SCOPE(&exec->announce_mutex);
    if (exec->is_announced) {
        (void)announce(exec, DO_WITHDRAW);
    }
}

/* Servers forget an announcement after 150 to 240 s, and a new meta leader may lack it. */
static bool renew_announcement(struct executor *exec)
{
    LOCK_SCOPE(&exec->announce_mutex);
    return (exec->is_announced && clock_mono_ns() - exec->announced_ns < RENEW_NS) ||
           announce(exec, DO_ANNOUNCE);
}

/* If a fence was refused because all peers are offline, announce them as online and retry. */
static void reopen(struct executor *exec, struct step_ctx *ctx, const struct step_ops *ops,
                   struct journal_answer *outcome)
{
    for (int i = 0; i < REOPEN_TRIES && step_kind_has(ctx->step->kind, STEP_UPDATES_DEAD) &&
                    outcome->outcome == OUTCOME_REFUSED && outcome->code == JS_ERR_STREAM_OFFLINE &&
                    renew_announcement(exec);
         i++) {
        wait_sleep(DELAY_ANNOUNCED_NS);
        execute_step(ctx, ops, outcome);
    }
}

bool run_is_stopping(const struct executor *exec)
{
    return exec->options->is_stopping != NULL && atomic_load(exec->options->is_stopping);
}

void run_hold_quorum(struct executor *exec, size_t index, bool is_unsure)
{
    const struct run_hooks *hooks = &exec->options->hooks;
    bool is_of_stream = false;
    if (exec->rescue >= index || exec->options->steps[index].is_read) {
        return;
    }
    struct step_ctx ctx = executor_step_ctx(exec, exec->rescue);
    LOCK_SCOPE(&exec->rescue_mutex);
    if (exec->checked_ns == 0 || clock_mono_ns() - exec->checked_ns >= CHECKED_NS) {
        /* The rescue's guards must still hold: never renew it once the region is back. */
        if (step_has_lapsed(&ctx, exec->rescued_ns, is_unsure) &&
            (hooks->judge == NULL ||
             hooks->judge(hooks->context, exec->rescue, &is_of_stream, NULL) == ST_OK)) {
            exec->rescued_ns = step_rescue_again(&ctx);
        }
        exec->checked_ns = clock_mono_ns();
    }
}

/* After a REMOVE_PEER_FOR_QUORUM the rescue no longer expires, so no step must wait for that. */
static void note_quorum(struct executor *exec, struct step_ctx *ctx,
                        const struct journal_answer *outcome)
{
    bool is_rescued = ctx->step->kind == DO_RESCUE && ctx->was_sent;
    if (is_rescued ||
        (ctx->step->kind == DO_REMOVE_PEER_FOR_QUORUM && outcome->outcome == OUTCOME_OK)) {
        pthread_mutex_lock(&exec->rescue_mutex);
        exec->rescued_ns = is_rescued ? step_note_rescue(ctx) : 0;
        pthread_mutex_unlock(&exec->rescue_mutex);
    }
}

/* True while a step may be retried. Half a failover is worse than a slow one, so a run that has
 * changed something retries for max_wait_ns while there is no leader or the lock bucket does not
 * respond; such an attempt changes nothing. Before its first change, a run fails at once, unless it
 * relieves a server, which may be the slow leader of the lock's stream. The time behind the run's
 * own backlog does not count. */
static bool may_wait(struct attempt *attempt)
{
    if (link_pace_is_slow(attempt->ctx.link)) {
        wait_restart(&attempt->wait);
    }
    attempt->wait.time.limit_ns =
        api_stretch(attempt->ctx.api, attempt->exec->options->max_wait_ns);
    bool relieves = step_has_planned(&attempt->ctx, PLAN_RELIEVED);
    return (attempt->exec->has_sent || relieves) && !wait_is_over(&attempt->wait);
}

/* Evaluate the step's guards. Retries while they return ST_TIMEOUT and the run may wait. */
static enum fs_status check_guards(struct attempt *attempt, struct err *err)
{
    for (bool is_again = false;; is_again = true) {
        run_hold_quorum(attempt->exec, attempt->index, is_again); /* it may have lapsed early */
        attempt->is_of_stream = false;
        enum fs_status status =
            run_judge(attempt->exec, attempt->group, attempt->index, &attempt->is_of_stream, err);
        if (status != ST_TIMEOUT || !may_wait(attempt)) {
            return status;
        }
        err_reset(err); /* another guard may object next */
        (void)wait_pause(&attempt->wait);
    }
}

/* Evaluate the guards until the step has its turn on the link, and once more then. So a step that
 * waits notices a region's death as soon as one that runs. */
static enum fs_status check_guards_and_link(struct attempt *attempt, struct err *err)
{
    struct step_ctx *ctx = &attempt->ctx;
    enum fs_status status = check_guards(attempt, err);
    attempt->is_queued = ctx->ticket != NULL && !link_pace_enter(ctx->link, ctx->ticket, 0);
    TRY(status);
    if (attempt->is_queued) {
        step_show_status(ctx, STEP_AWAITS_LINK);
    }
    while (attempt->is_queued && !step_is_stopping(ctx)) {
        attempt->is_queued = !step_await_link(ctx);
        attempt->begun_ns = clock_mono_ns();
        wait_restart(&attempt->wait);
        TRY(check_guards(attempt, err));
    }
    return ST_OK;
}

/* Finish a WITHDRAW step. It runs alone, so is_announced can be read without its mutex. */
static void finish_withdrawal(struct executor *exec, struct step_ctx *ctx,
                              struct journal_answer *outcome)
{
    run_withdraw(exec);
    outcome->outcome = exec->is_announced ? OUTCOME_UNKNOWN : OUTCOME_OK;
    text_copy(ctx->text, sizeof(ctx->text),
              exec->is_announced
                  ? "the server was announced for the fence, and could not be marked offline again"
                  : "the server was announced for the fence, and is marked offline again");
}

/* One attempt: evaluate the guards, check, send, verify. */
static void try_step(struct attempt *attempt)
{
    struct executor *exec = attempt->exec;
    struct step_ctx *ctx = &attempt->ctx;
    struct journal_answer *outcome = &attempt->outcome;
    const struct step_ops *ops = step_ops_of(ctx->step->kind);
    struct err err = {0};
    *outcome = (struct journal_answer){.outcome = OUTCOME_REFUSED, .text = ctx->text};
    ctx->is_retryable = false;
    TEXT_BUF(body);
    enum fs_status guards = check_guards_and_link(attempt, &err);
    attempt->is_guarded = guards != ST_OK;
    attempt->may_clear = guards == ST_TIMEOUT;
    if (attempt->is_queued && !attempt->is_guarded) {
        text_copy(ctx->text, sizeof(ctx->text), "other copies were using the link");
    } else if (attempt->is_guarded || step_begin(ctx, &err) != ST_OK ||
               run_fill(ctx, &body, &err) != ST_OK) {
        text_copy(ctx->text, sizeof(ctx->text), err.text);
    } else {
        ctx->body = body.text;
        settle(exec, ctx, ops, outcome);
        note_quorum(exec, ctx, outcome);
        if (ctx->step->kind == DO_KEEP && exec->options->hooks.keep != NULL) {
            exec->options->hooks.keep(exec->options->hooks.context, ctx->text, sizeof(ctx->text));
        }
        reopen(exec, ctx, ops, outcome);
        if (ctx->step->kind == DO_WITHDRAW && exec->is_announced) {
            finish_withdrawal(exec, ctx, outcome);
        }
    }
    ctx->body = NULL;
    ctx->lists = NULL; /* they do not show what this attempt has sent */
}

/* The fence of a dead or evacuated origin that this step is the first to rely on; RUN_NONE if there is none. */
static size_t find_needed_fence(const struct executor *exec, size_t index)
{
    const struct run_graph *graph = &exec->graph;
    const unsigned relies = STEP_OPENS_WRITES | STEP_DELETES_ORIGIN;
    size_t fence = RUN_NONE;
    const struct plan_step *own = &exec->options->steps[index];
    bool reserves = own->kind == DO_FILL && plan_step_value(own, PLAN_ORIGIN) != NULL;
    if (!reserves && own->kind != DO_QUIESCE && own->kind != DO_RESTORE &&
        !step_kind_has(own->kind, relies | STEP_COMMITS_PROMOTION)) {
        return RUN_NONE;
    }
    for (size_t i = graph->lane_first[graph->nodes[index].lane]; i < index;
         i = graph->nodes[i].next) {
        enum plan_kind kind = exec->options->steps[i].kind;
        if (step_kind_has(kind, STEP_FENCES)) {
            fence = i;
        } else if (kind == DO_DRAIN || step_kind_has(kind, relies)) {
            fence = RUN_NONE;
        }
    }
    return fence;
}

/* The step after that fence which proves that an evacuated origin has no quorum; RUN_NONE if there is
 * none. It may be this step. A drain is not repeated once a snapshot has built on the mirror's end. */
static size_t find_quiesce(const struct executor *exec, size_t fence, size_t index)
{
    size_t quiesce = RUN_NONE;
    for (size_t i = fence; i <= index; i = exec->graph.nodes[i].next) {
        const struct plan_step *steps = exec->options->steps;
        if (steps[i].kind == DO_QUIESCE) {
            quiesce = i;
        } else if (steps[i].kind == DO_SNAPSHOT && quiesce != RUN_NONE &&
                   plan_step_value(&steps[quiesce], PLAN_CATCH_UP) != NULL) {
            return RUN_NONE;
        }
    }
    return quiesce;
}

/*
 * The meta group accepts an application's update of a dead origin, which lifts its fence, until
 * another stream has the subjects. True if that has happened, and the fence is in place again. A
 * stream that responds is not the dead origin, unless an evacuation has left it a replica. A guard
 * may have noticed it before the servers could.
 */
static bool renew_fence(const struct attempt *attempt)
{
    struct executor *exec = attempt->exec;
    size_t fence = find_needed_fence(exec, attempt->index);
    struct run_step_result result = {.end = STEP_END_STREAM_REFUSED};
    API_REPLY(info);
    if (fence == RUN_NONE || attempt->outcome.outcome != OUTCOME_REFUSED) {
        return false;
    }
    struct step_ctx ctx = executor_step_ctx(exec, fence);
    bool is_lifted = step_query_listed(&ctx, SUBJECT_PARKING ">") == STEP_CHECK_NO;
    ctx.query_wait_ns = QUERY_FIRST_NS; /* only now: a busy meta leader may list slowly */
    size_t quiesce = find_quiesce(exec, fence, attempt->index);
    if (is_lifted && (quiesce != RUN_NONE ||
                      step_query_stream(&ctx, ctx.step->stream, &info) == STEP_CHECK_NO_RESPONSE)) {
        run_step(exec, fence, &result);
    }
    if (result.end == STEP_END_OK && quiesce < attempt->index) {
        run_step(exec, quiesce, &result);
    }
    return result.end == STEP_END_OK;
}

/* A step that edits the config which it has read may have been overtaken by an application's update. */
static bool may_have_sent_old_config(const struct attempt *attempt)
{
    const struct step_ops *ops = step_ops_of(attempt->ctx.step->kind);
    return attempt->outcome.outcome == OUTCOME_REFUSED &&
           attempt->outcome.code == JS_ERR_INVALID_CONFIG && ops->execute != NULL &&
           !ops->is_never_retried;
}

static void try_with_retries(struct attempt *attempt)
{
    struct step_ctx *ctx = &attempt->ctx;
    bool has_read_again = false;
    for (;;) {
        uint64_t before = ctx->progress;
        try_step(attempt);
        if (ctx->progress > before) {
            wait_restart(&attempt->wait);
        }
        bool may_retry = attempt->outcome.outcome != OUTCOME_OK && ctx->is_retryable &&
                         !api_was_denied(ctx->api, ctx->text) &&
                         !step_ops_of(ctx->step->kind)->is_never_retried && may_wait(attempt);
        if (ctx->was_sent) {
            attempt->exec->has_sent = true;
        }
        if (may_retry) {
            (void)wait_pause(&attempt->wait);
        } else if (may_wait(attempt) && renew_fence(attempt)) {
            ctx->was_sent = false; /* it was refused, so the next attempt need not wait for it */
        } else if (step_found_fence_lifted(ctx) && !attempt->is_guarded && may_wait(attempt)) {
            (void)wait_pause(&attempt->wait); /* the meta leader had not applied the fence yet */
        } else if (!has_read_again && may_have_sent_old_config(attempt) && may_wait(attempt)) {
            has_read_again = true;
            (void)wait_pause(&attempt->wait);
        } else {
            break;
        }
    }
    /* What a step finds after another process has taken over is that one's work, and no fault. */
    struct err err = {0};
    if (attempt->outcome.outcome != OUTCOME_OK && ctx->right.lock != NULL &&
        lock_check(ctx->right.lock, &err) == ST_REFUSED) {
        text_copy(ctx->text, sizeof(ctx->text), err.text);
    }
}

static bool was_interrupted(const struct attempt *attempt)
{
    const struct plan_step *step = attempt->ctx.step;
    bool was_waiting = step->is_read
                           ? attempt->outcome.outcome == OUTCOME_REFUSED
                           : step->kind == DO_CLONE && attempt->outcome.outcome != OUTCOME_OK;
    return (was_waiting || attempt->is_queued) && !attempt->is_guarded &&
           run_is_stopping(attempt->exec);
}

/* What the outcome means for the step's lane and for the run. */
static enum run_step_end classify(struct attempt *attempt)
{
    struct executor *exec = attempt->exec;
    enum run_step_end end = STEP_END_STREAM_REFUSED;
    LOCK_SCOPE(&exec->mutex);
    run_peer_removal_note(exec, &attempt->ctx, attempt->outcome.outcome == OUTCOME_OK);
    if (attempt->outcome.outcome == OUTCOME_OK) {
        exec->timeouts = 0;
        end = STEP_END_OK;
    } else if (step_subjects_of(attempt->ctx.step->kind)->is_optional) {
        end = STEP_END_OK;
    } else if (was_interrupted(attempt)) {
        end = STEP_END_INTERRUPTED;
    } else if (attempt->is_guarded) {
        end = attempt->is_of_stream ? STEP_END_STREAM_REFUSED : STEP_END_RUN_FAILED;
    } else if (!run_is_stopping(exec) &&
               run_postpone(exec, attempt->index, &attempt->ctx, &attempt->outcome)) {
        end = STEP_END_OK;
    } else if (attempt->outcome.outcome == OUTCOME_UNKNOWN || attempt->ctx.is_retryable) {
        end = STEP_END_STREAM_TIMED_OUT;
    }
    return end;
}

/* A timeout, or a wait that ran out, counts as lasting only if the run has stopped at this step before. */
static bool is_lasting(const struct attempt *attempt)
{
    const struct journal_state *logged = attempt->exec->options->logged;
    if (attempt->is_guarded) {
        return !attempt->may_clear;
    }
    return (attempt->outcome.outcome == OUTCOME_REFUSED && !attempt->ctx.is_retryable &&
            !attempt->ctx.step->is_read) ||
           (logged != NULL && logged->steps[attempt->index].failures > 0);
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
    run_step_in(exec, NULL, index, out);
}

void run_step_in(struct executor *exec, struct run_group *group, size_t index,
                 struct run_step_result *out)
{
    const struct run_options *options = exec->options;
    const struct plan_step *step = &options->steps[index];
    struct attempt attempt = {.exec = exec,
                              .group = group,
                              .index = index,
                              .ctx = executor_step_ctx(exec, index),
                              .wait = wait_begin_for(WAIT_GUARDS, options->max_wait_ns)};
    struct step_ctx *ctx = &attempt.ctx;
    struct journal_answer *outcome = &attempt.outcome;
    struct err err = {0};
    struct link_turn turn = {0};
    attempt.begun_ns = attempt.wait.begun_ns;
    attempt.wait.is_stopping = options->is_stopping;
    ctx->on_status = notify_progress;
    ctx->listener = &attempt;
    ctx->lists = run_group_lists(group);
    ctx->was_sent = options->logged != NULL && options->logged->steps[index].state == STEP_UNSURE;
    run_notify_step(exec, index, NULL);
    if (step_kind_has(step->kind, STEP_DELETES_ORIGIN)) {
        run_withdraw(exec); /* only the steps before this one needed the announcements */
    }
    run_identity_open(ctx);
    run_link_prepare(exec, index, &turn, ctx);
    try_with_retries(&attempt);
    run_link_finish(ctx);
    link_pace_leave(exec->link, &turn.ticket);
    run_identity_close(ctx, outcome->outcome == OUTCOME_OK);
    step_end(ctx);
    if (was_interrupted(&attempt)) {
        char seen[ERR_TEXT_BYTES];
        text_copy(seen, sizeof(seen), ctx->text);
        (void)snprintf(ctx->text, sizeof(ctx->text), "interrupted while it waited (%.400s)", seen);
    }
    (void)text_drop_partial(ctx->text);
    outcome->took_ns = clock_mono_ns() - attempt.begun_ns;
    outcome->counts = ctx->counts[0] != '\0' ? ctx->counts : NULL;
    enum fs_status status = journal_outcome(options->journal, step->id, outcome, &err);
    reach(exec, "outcome");
    run_notify_step(exec, index, outcome);
    out->end = status == ST_OK ? classify(&attempt) : STEP_END_RUN_FAILED;
    out->was_sent = ctx->was_sent;
    out->is_lasting = is_lasting(&attempt);
    run_describe_failure(ctx, outcome, &err, out->text);
}
