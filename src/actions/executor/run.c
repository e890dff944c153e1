/*
 * run.c - the executor: one step after the other, each from what is so to what is to be so.
 *
 * Why:   a request may be lost, refused, made without an answer, or made by the process that died.
 *        What the servers show afterwards is the only thing that counts.
 * How:   judge, look, send, look until it is so, write down. A step that the journal calls DONE is
 *        left alone; an UNSURE one is looked at for a while before anything is sent again, for its
 *        request may still be on its way.
 * Rules: the first step that is not OK stops the run, except for a consumer (run_postponed.c). Nothing
 *        is undone by itself.
 * See:   step.h; journal.c; docs/FORMATS.md "Journal"
 */
#include "farshore/actions/run.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "executor.h"
#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "run_permissions.h"

#define LOOK_NS (50 * NS_PER_MS)   /* between two looks; the first ones come sooner */
#define ASK_NS (500 * NS_PER_MS)   /* the first look's questions; servers of 2.11 do not answer */
#define ASK_MOST_NS (2 * NS_PER_S) /* for a stream that was just deleted */
#define CLOSED 10118               /* the servers' code: all peers of the stream are offline */
#define AGAIN_NS (100 * NS_PER_MS) /* an announcement spreads within that */
#define AGAIN_MOST 10
#define RENEW_NS (10 * NS_PER_S)   /* who has not heard of it by then has forgotten it, or is new */
#define JUDGE_NS (250 * NS_PER_MS) /* between two judgements while a guard needs time */

static const char *const results[] = {"DONE", "STOPPED", "REFUSED"};
const struct name_table names_run_result = {results, 3};

static void reach(const struct executor *exec, const char *point)
{
    if (exec->options->hooks.reached != NULL) {
        exec->options->hooks.reached(exec->options->hooks.context, point);
    }
}

/* Notify the hook that a step begins; with an outcome: that it has ended. */
static void run_tell(const struct executor *exec, size_t index,
                     const struct journal_answer *outcome)
{
    const struct run_hooks *hooks = &exec->options->hooks;
    struct run_news news = {.step = index, .plan = &exec->options->steps[index]};
    if (hooks->told == NULL) {
        return;
    }
    if (outcome != NULL) {
        news.has_ended = true;
        news.outcome = outcome->outcome;
        news.code = outcome->code;
        news.took_ns = outcome->took_ns;
        news.text = outcome->text;
    }
    hooks->told(hooks->context, &news);
}

void run_tell_undone(const struct executor *exec, size_t index)
{
    const struct run_hooks *hooks = &exec->options->hooks;
    const struct run_news news = {
        .step = index, .plan = &exec->options->steps[index], .is_undone = true, .text = ""};
    if (hooks->told != NULL) {
        hooks->told(hooks->context, &news);
    }
}

/* The same for the progress of the present step. context: the executor. */
static void run_tell_progress(void *context, const char *text)
{
    const struct executor *exec = context;
    const struct run_hooks *hooks = &exec->options->hooks;
    const struct run_news news = {
        .step = exec->index, .plan = &exec->options->steps[exec->index], .text = text};
    if (hooks->told != NULL) {
        hooks->told(hooks->context, &news);
    }
}

enum step_truth run_look_for(struct step_ctx *ctx, const struct step_ops *ops, int64_t for_ns,
                             bool is_told)
{
    int64_t until_ns = clock_mono_ns() + for_ns;
    int64_t wait_ns = NS_PER_MS;
    int64_t ask_ns = ASK_NS;
    for (;;) {
        uint64_t before = ctx->progress;
        ctx->ask_ns = ask_ns;
        enum step_truth truth = ops->check(ctx);
        ctx->ask_ns = 0;
        if (truth == TRUTH_UNTOLD && ask_ns < ASK_MOST_NS) {
            ask_ns *= 2; /* nobody answered, or the way is long */
        }
        if (ctx->progress > before) {
            until_ns = clock_mono_ns() + for_ns;
        }
        bool is_left = (ctx->step->is_read || ops->is_interruptible) && ctx->is_stopping != NULL &&
                       atomic_load(ctx->is_stopping); /* nothing is on its way */
        bool is_denied = truth == TRUTH_UNTOLD && api_was_denied(ctx->api, ctx->text);
        if (truth == TRUTH_YES || (is_told && truth == TRUTH_NO) || is_left || is_denied ||
            clock_mono_ns() >= until_ns) {
            return truth;
        }
        const struct timespec time = {0, (long)wait_ns};
        (void)nanosleep(&time, NULL);
        wait_ns = wait_ns * 2 < LOOK_NS ? wait_ns * 2 : LOOK_NS;
    }
}

/* Send, and read back. */
static void make(struct step_ctx *ctx, const struct step_ops *ops, struct journal_answer *outcome)
{
    struct api_reply reply = {0};
    struct err err = {0};
    enum fs_status status = (ops->execute != NULL ? ops->execute : step_send)(ctx, &reply, &err);
    outcome->code = reply.code;
    outcome->outcome = reply.outcome;
    if (status != ST_OK) {
        outcome->outcome = OUTCOME_REFUSED;
        ctx->is_late = status == ST_TIMEOUT; /* the lock's bucket, or a snapshot's parts */
        text_copy(ctx->text, sizeof(ctx->text), err.text);
    } else if (reply.code == API_LEADERLESS && ops->check != NULL && ops->check(ctx) == TRUTH_YES) {
        outcome->outcome = OUTCOME_OK; /* by a leader that the server did not know */
        outcome->code = 0;
    } else if (reply.outcome == OUTCOME_REFUSED || ops->check == NULL) {
        ctx->is_late = reply.is_unsent || reply.code == API_LEADERLESS;
        text_copy(ctx->text, sizeof(ctx->text),
                  reply.text[0] != '\0' ? reply.text : "the servers accepted the request");
    } else {
        enum step_truth truth = run_look_for(ctx, ops, ops->timeout_ns, false);
        outcome->outcome = truth == TRUTH_YES ? OUTCOME_OK : OUTCOME_UNKNOWN;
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
    enum step_truth truth = TRUTH_NO;
    bool is_seen_only = ctx->step->is_read && ops->execute == NULL;
    if (ops->check != NULL) {
        /* What is on its way gets the time to arrive before it is sent again. */
        bool is_waited_for = ctx->was_sent || is_seen_only;
        truth = run_look_for(ctx, ops, is_seen_only ? ops->timeout_ns : TOLD_NS, !is_waited_for);
    }
    reach(exec, "look");
    if (truth == TRUTH_YES) {
        outcome->outcome = OUTCOME_OK;
    } else if (truth == TRUTH_UNTOLD) {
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

struct step_ctx executor_step_ctx(struct executor *exec, const struct plan_step *step)
{
    const struct run_options *options = exec->options;
    const struct plan_step *proof = NULL;
    /* A step that takes another one back is a copy of it, and has its id. */
    for (size_t i = 0; i < options->step_count && options->steps[i].id != step->id; i++) {
        proof = options->steps[i].kind == DO_PROVE ? &options->steps[i] : proof;
    }
    struct api *api = api_in_account(options->api, plan_step_key(step));
    return (struct step_ctx){.api = api_for_step(api, step->kind),
                             .right = {.permit = options->permit,
                                       .lock = options->lock,
                                       .journal = options->journal,
                                       .step = step->id,
                                       .reached = options->hooks.reached,
                                       .context = options->hooks.context},
                             .step = step,
                             .proof = step->kind == DO_PROVE ? step : proof,
                             .values = &exec->values,
                             .is_stopping = options->is_stopping,
                             .options = options,
                             .tell = run_tell_progress,
                             .listener = exec,
                             .asks_origins = &exec->asks_origins};
}

/* One of the plan's steps that only run.c sends. False: it did not leave. */
static bool say(struct executor *exec, const struct plan_step *step)
{
    struct step_ctx ctx = executor_step_ctx(exec, step);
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

/* Send the plan's announcements, or take them back. False when there is none, or one did not leave. */
static bool announce(struct executor *exec, enum plan_kind kind)
{
    bool is_any = false, is_all = true;
    for (size_t i = 0; i < exec->options->step_count; i++) {
        const struct plan_step *step = &exec->options->steps[i];
        if (step->kind == kind) {
            bool is_sent = say(exec, step);
            is_any = is_any || is_sent;
            is_all = is_all && is_sent;
        }
    }
    exec->has_sent = exec->has_sent || is_any;
    if (kind == DO_ANNOUNCE) {
        exec->is_announced = exec->is_announced || is_any;
        exec->announced_ns = clock_mono_ns();
    } else if (is_any && is_all) {
        exec->is_announced = false;
    }
    return is_any && is_all;
}

/* Servers forget an announcement after 150 to 240 s, and a new meta leader may never have heard it. */
static bool is_announced_lately(const struct executor *exec)
{
    return exec->is_announced && clock_mono_ns() - exec->announced_ns < RENEW_NS;
}

/* Servers refuse a fence once they know all peers as offline: the plan's step `announce` helps. */
static void reopen(struct executor *exec, struct step_ctx *ctx, const struct step_ops *ops,
                   struct journal_answer *outcome)
{
    const struct timespec pause = {0, AGAIN_NS};
    for (int i = 0; i < AGAIN_MOST && step_kind_has(ctx->step->kind, STEP_UPDATES_DEAD) &&
                    outcome->outcome == OUTCOME_REFUSED && outcome->code == CLOSED &&
                    (is_announced_lately(exec) || announce(exec, DO_ANNOUNCE));
         i++) {
        (void)nanosleep(&pause, NULL);
        make(ctx, ops, outcome);
    }
}

static bool is_stopping(const struct executor *exec)
{
    return exec->options->is_stopping != NULL && atomic_load(exec->options->is_stopping);
}

static void pause_a_little(void)
{
    const struct timespec pause = {0, JUDGE_NS};
    (void)nanosleep(&pause, NULL);
}

/* A quorum that a step before this one rescued lasts five minutes: it is asked for again. */
static void hold_quorum(struct executor *exec, size_t index)
{
    const struct run_hooks *hooks = &exec->options->hooks;
    const struct plan_step *steps = exec->options->steps;
    size_t rescue = 0;
    while (rescue < index && steps[rescue].kind != DO_RESCUE) {
        rescue++;
    }
    if (rescue == index || steps[index].is_read) {
        return;
    }
    struct step_ctx ctx = executor_step_ctx(exec, &steps[rescue]);
    bool has_lapsed = step_has_lapsed(&ctx, exec->rescued_ns, exec->is_rescue_unsure);
    exec->is_rescue_unsure = false;
    /* Never beside a region that is back: the rescue's own guards must hold still. */
    if (has_lapsed &&
        (hooks->judge == NULL || hooks->judge(hooks->context, rescue, NULL) == ST_OK)) {
        exec->rescued_ns = step_rescue_again(&ctx);
    }
}

/* Do the step's guards hold? What a moment's blindness took away is waited for. */
static enum fs_status judge(struct executor *exec, size_t index, int64_t until_ns, struct err *err)
{
    const struct run_hooks *hooks = &exec->options->hooks;
    for (;;) {
        hold_quorum(exec, index);
        enum fs_status status =
            hooks->judge != NULL ? hooks->judge(hooks->context, index, err) : ST_OK;
        if (status != ST_TIMEOUT || clock_mono_ns() >= until_ns || is_stopping(exec)) {
            return status;
        }
        exec->is_rescue_unsure = true; /* it may have ended early */
        pause_a_little();
    }
}

static void take_back(struct executor *exec, struct step_ctx *ctx, struct journal_answer *outcome)
{
    bool is_back = announce(exec, DO_WITHDRAW);
    outcome->outcome = is_back ? OUTCOME_OK : OUTCOME_UNKNOWN;
    text_copy(
        ctx->text, sizeof(ctx->text),
        is_back ? "the server was announced for the fence, and is marked offline again"
                : "the server was announced for the fence, and could not be marked offline again");
}

/* Judge, look, send, look. */
static void try_step(struct executor *exec, size_t index, int64_t until_ns, struct step_ctx *ctx,
                     struct journal_answer *outcome)
{
    const struct step_ops *ops = step_ops_of(ctx->step->kind);
    struct err err = {0};
    struct strbuf body;
    *outcome = (struct journal_answer){.outcome = OUTCOME_REFUSED, .text = ctx->text};
    ctx->is_late = false;
    strbuf_init(&body, alloc_heap());
    exec->is_guarded = judge(exec, index, until_ns, &err) != ST_OK;
    if (exec->is_guarded || run_fill(ctx, &body, &err) != ST_OK) {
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

/*
 * Half a failover is worse than a slow one: a run that has changed something tries a step again while
 * there is no leader to ask, or the lock's bucket is silent, for the run's patience. Nothing was
 * changed by such a try. Before the first change the run is refused at once.
 */
static void make_step(struct executor *exec, size_t index, struct step_ctx *ctx,
                      struct journal_answer *outcome)
{
    int64_t until_ns = clock_mono_ns() + (exec->has_sent ? exec->options->patience_ns : 0);
    for (;;) {
        try_step(exec, index, until_ns, ctx, outcome);
        exec->has_sent = exec->has_sent || ctx->was_sent;
        if (outcome->outcome == OUTCOME_OK || !ctx->is_late ||
            api_was_denied(ctx->api, ctx->text) || step_ops_of(ctx->step->kind)->is_never_retried ||
            clock_mono_ns() >= until_ns || is_stopping(exec)) {
            return;
        }
        pause_a_little();
    }
}

static void clean_up(struct step_ctx *ctx)
{
    const struct step_ops *ops = step_ops_of(ctx->step->kind);
    if (ops->cleanup != NULL) {
        ops->cleanup(ctx);
    }
}

/* Returns whether the run may go on. */
static bool run_step(struct executor *exec, size_t index)
{
    const struct run_options *options = exec->options;
    const struct plan_step *step = &options->steps[index];
    struct err err = {0};
    struct journal_answer outcome = {.outcome = OUTCOME_REFUSED};
    int64_t begin_ns = clock_mono_ns();
    struct step_ctx ctx = executor_step_ctx(exec, step);
    ctx.was_sent = options->story != NULL && options->story->steps[index].state == STEP_UNSURE;
    exec->index = index;
    run_tell(exec, index, NULL);
    if (exec->is_announced && step_kind_has(step->kind, STEP_DELETES_ORIGIN)) {
        (void)announce(exec, DO_WITHDRAW); /* the holds before it needed that */
    }
    make_step(exec, index, &ctx, &outcome);
    clean_up(&ctx);
    (void)text_drop_partial(ctx.text);
    outcome.took_ns = clock_mono_ns() - begin_ns;
    enum fs_status status = journal_outcome(options->journal, step->id, &outcome, &err);
    reach(exec, "outcome");
    run_tell(exec, index, &outcome);
    if (outcome.outcome != OUTCOME_OK && status == ST_OK && !exec->is_guarded &&
        !is_stopping(exec) && run_postpone(exec, &ctx, &outcome)) {
        return true;
    }
    if (outcome.outcome != OUTCOME_OK || status != ST_OK) {
        char id[ERR_TEXT_BYTES / 6]; /* long names must leave room for the reason */
        text_copy(id, sizeof(id), step->id);
        (void)snprintf(
            exec->report->text, sizeof(exec->report->text), "%s: %s%.380s", id,
            outcome.outcome == OUTCOME_UNKNOWN ? "outcome unknown, may still take effect: " : "",
            outcome.outcome != OUTCOME_OK ? ctx.text : err.text);
    }
    return outcome.outcome == OUTCOME_OK && status == ST_OK;
}

/* What an interrupted run had read and sent. */
static void run_take_story(struct executor *exec, const struct journal_story *story)
{
    size_t said = 0, taken_back = 0;
    for (size_t i = 0; i < story->step_count; i++) {
        const struct journal_step *step = &story->steps[i];
        exec->has_sent = exec->has_sent || step->sent > step->refused;
        said += step->plan.kind == DO_ANNOUNCE ? step->sent - step->refused : 0;
        taken_back += step->plan.kind == DO_WITHDRAW ? step->sent - step->refused : 0;
        for (size_t k = 0; k < step->value_count; k++) {
            (void)step_values_add(&exec->values, &step->plan, step->values[k].name,
                                  step->values[k].json);
        }
    }
    exec->is_announced = said > taken_back;
    exec->asks_origins = true;
}

/* Whatever stopped it, an announcement is not left behind. */
static void leave(struct executor *exec)
{
    if (exec->is_announced) {
        (void)announce(exec, DO_WITHDRAW);
    }
}

static void end(struct executor *exec, bool is_whole)
{
    struct run_report *report = exec->report;
    struct journal *journal = exec->options->journal;
    leave(exec);
    if (is_whole) {
        step_values_free(&exec->values);
        report->result = RESULT_DONE;
        text_copy(report->text, sizeof(report->text), "every step is done");
        (void)journal_end(journal, true, report->text, NULL);
        return;
    }
    run_give_back(exec);
    step_values_free(&exec->values);
    report->result = exec->has_sent ? RESULT_STOPPED : RESULT_REFUSED;
    if (!exec->has_sent) {
        (void)journal_end(journal, false, report->text, NULL);
    }
}

/* Keeps what the report already says about subjects that were given back. */
static void report_skipped(const struct run_options *options, size_t steps,
                           struct run_report *report)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    strbuf_printf(&text, "done except for %zu step%s of ", steps, steps == 1 ? "" : "s");
    for (size_t i = 0; i < options->skip_count; i++) {
        strbuf_printf(&text, "%s%s", i > 0 ? ", " : "", options->skips[i]);
    }
    char names[ERR_TEXT_BYTES / 3]; /* long names must leave room for the rest */
    text_copy(names, sizeof(names), text.text);
    strbuf_destroy(&text);
    char back[ERR_TEXT_BYTES];
    text_copy(back, sizeof(back), report->text);
    (void)snprintf(report->text, sizeof(report->text), "%s, skipped on request%.300s", names, back);
}

static void run_each(struct executor *exec)
{
    const struct run_options *options = exec->options;
    struct run_report *report = exec->report;
    size_t skipped = 0;
    bool is_permitted = false;
    for (size_t i = 0; i < options->step_count; i++) {
        report->step = i;
        if (run_is_done(options, i)) {
            continue;
        }
        if (run_is_skipped(options, i)) {
            if (skipped++ == 0) { /* nobody else would give it its subjects back */
                run_give_back(exec);
            }
            continue;
        }
        if (run_is_postponed(exec, i)) {
            continue;
        }
        if (is_stopping(exec) || options->is_aborting) {
            (void)snprintf(report->text, sizeof(report->text), "stopped before %s",
                           options->steps[i].id);
            end(exec, false);
            return;
        }
        is_permitted = is_permitted || run_is_permitted(options, report);
        if (!is_permitted || !run_step(exec, i)) {
            end(exec, false);
            return;
        }
    }
    if (exec->postponed.count > 0) {
        run_report_postponed(exec);
        end(exec, false);
        return;
    }
    if (skipped > 0) {
        report_skipped(options, skipped, report);
        report->result = RESULT_STOPPED;
        leave(exec);
        step_values_free(&exec->values);
        return;
    }
    end(exec, true);
}

void run_steps(const struct run_options *options, struct run_report *report)
{
    struct executor exec = {.options = options, .report = report};
    struct err err = {0};
    *report = (struct run_report){.result = RESULT_REFUSED};
    if (run_check_steps(options->steps, options->step_count, &err) != ST_OK) {
        text_copy(report->text, sizeof(report->text), err.text);
        end(&exec, false);
        return;
    }
    if (options->story != NULL) {
        FS_ASSERT(options->story->step_count == options->step_count);
        run_take_story(&exec, options->story);
    }
    if (exec.is_announced) { /* and the process ended: first of all it is taken back */
        (void)announce(&exec, DO_WITHDRAW);
    }
    run_each(&exec);
    free(exec.postponed.steps);
}

/* ---- reading back without sending: a step is DONE if it is so, and else stays UNSURE ---- */

/* What somebody can be asked about: an announcement leaves no trace, and proves nothing later. */
static bool can_reread(const struct journal_step *step)
{
    return step->state == STEP_UNSURE && step_ops_of(step->plan.kind)->check != NULL &&
           !step_kind_has(step->plan.kind, STEP_ANNOUNCES);
}

static bool reread_step(struct executor *exec, size_t index)
{
    struct step_ctx ctx = executor_step_ctx(exec, &exec->options->steps[index]);
    struct journal_answer outcome = {.outcome = OUTCOME_UNKNOWN, .text = ctx.text};
    struct err err = {0};
    struct strbuf body;
    int64_t begin_ns = clock_mono_ns();
    ctx.was_sent = true;
    exec->index = index;
    run_tell(exec, index, NULL);
    strbuf_init(&body, alloc_heap());
    if (run_fill(&ctx, &body, &err) != ST_OK) {
        text_copy(ctx.text, sizeof(ctx.text), err.text);
    } else {
        ctx.body = body.text;
        bool is_so = run_look_for(&ctx, step_ops_of(ctx.step->kind), TOLD_NS, false) == TRUTH_YES;
        outcome.outcome = is_so ? OUTCOME_OK : OUTCOME_UNKNOWN;
    }
    strbuf_destroy(&body);
    clean_up(&ctx);
    outcome.took_ns = clock_mono_ns() - begin_ns;
    bool is_kept = journal_outcome(exec->options->journal, ctx.step->id, &outcome, &err) == ST_OK;
    run_tell(exec, index, &outcome);
    return is_kept && outcome.outcome == OUTCOME_OK;
}

void run_reread(const struct run_options *options, struct run_report *report)
{
    struct executor exec = {.options = options, .report = report};
    size_t unsure = 0, settled = 0;
    FS_ASSERT(options->story != NULL && options->story->step_count == options->step_count);
    *report = (struct run_report){.result = RESULT_STOPPED};
    run_take_story(&exec, options->story);
    for (size_t i = 0; i < options->step_count && !is_stopping(&exec); i++) {
        if (can_reread(&options->story->steps[i])) {
            unsure++;
            settled += reread_step(&exec, i) ? 1 : 0;
        }
    }
    step_values_free(&exec.values);
    (void)snprintf(report->text, sizeof(report->text),
                   is_stopping(&exec) ? "the recheck was stopped: %zu of %zu UNSURE steps are done"
                   : unsure == 0
                       ? "no step is UNSURE: there is nothing to recheck"
                       : "rechecked without changing anything: %zu of %zu UNSURE steps are done",
                   settled, unsure);
}
