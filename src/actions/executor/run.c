/*
 * run.c - the executor: one step after the other, each from what is so to what is to be so.
 *
 * Why:   a request may be lost, refused, made without an answer, or made by the process that died.
 *        What the servers show afterwards is the only thing that counts.
 * How:   judge, look, send, look until it is so, write down. A step that the journal calls DONE is
 *        left alone; an UNSURE one is looked at for a while before anything is sent again, for its
 *        request may still be on its way.
 * Rules: the first step that is not OK stops the run. Nothing is undone by itself.
 * See:   step.h; journal.c; docs/JOURNAL.md
 */
#include "farshore/actions/run.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "actions/steps/step_copy.h"
#include "executor.h"
#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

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

static void reach(const struct run *run, const char *point)
{
    if (run->options->hooks.reached != NULL) {
        run->options->hooks.reached(run->options->hooks.context, point);
    }
}

enum step_truth run_look_for(struct stepping *stepping, const struct step_way *way, int64_t for_ns,
                             bool is_told)
{
    int64_t until_ns = clock_mono_ns() + for_ns;
    int64_t wait_ns = NS_PER_MS;
    int64_t ask_ns = ASK_NS;
    for (;;) {
        uint64_t before = stepping->progress;
        stepping->ask_ns = ask_ns;
        enum step_truth truth = way->look(stepping);
        stepping->ask_ns = 0;
        if (truth == TRUTH_UNTOLD && ask_ns < ASK_MOST_NS) {
            ask_ns *= 2; /* nobody answered, or the way is long */
        }
        if (stepping->progress > before) {
            until_ns = clock_mono_ns() + for_ns;
        }
        bool is_left = stepping->step->is_read && stepping->is_stopping != NULL &&
                       atomic_load(stepping->is_stopping); /* nothing is on its way */
        if (truth == TRUTH_YES || (is_told && truth == TRUTH_NO) || is_left ||
            clock_mono_ns() >= until_ns) {
            return truth;
        }
        const struct timespec time = {0, (long)wait_ns};
        (void)nanosleep(&time, NULL);
        wait_ns = wait_ns * 2 < LOOK_NS ? wait_ns * 2 : LOOK_NS;
    }
}

/* Send, and read back. */
static void make(struct stepping *stepping, const struct step_way *way,
                 struct journal_answer *outcome)
{
    struct api_reply reply = {0};
    struct err err = {0};
    enum fs_status status = (way->make != NULL ? way->make : step_send)(stepping, &reply, &err);
    outcome->code = reply.code;
    outcome->outcome = reply.outcome;
    if (status != ST_OK) {
        outcome->outcome = OUTCOME_REFUSED;
        stepping->is_late = status == ST_TIMEOUT; /* the lock's bucket, or a snapshot's parts */
        text_copy(stepping->text, sizeof(stepping->text), err.text);
    } else if (reply.code == API_LEADERLESS && way->look != NULL &&
               way->look(stepping) == TRUTH_YES) {
        outcome->outcome = OUTCOME_OK; /* by a leader that the server did not know */
        outcome->code = 0;
    } else if (reply.outcome == OUTCOME_REFUSED || way->look == NULL) {
        stepping->is_late = reply.is_unsent || reply.code == API_LEADERLESS;
        text_copy(stepping->text, sizeof(stepping->text),
                  reply.text[0] != '\0' ? reply.text : "the servers took it");
    } else {
        enum step_truth truth = run_look_for(stepping, way, way->patience_ns, false);
        outcome->outcome = truth == TRUTH_YES ? OUTCOME_OK : OUTCOME_UNKNOWN;
    }
    stepping->was_sent =
        stepping->was_sent || (status == ST_OK && !reply.is_unsent && !stepping->step->is_read &&
                               (reply.code != API_LEADERLESS || outcome->outcome == OUTCOME_OK));
    api_reply_end(&reply);
}

/* From what is so to what is to be so. */
static void settle(struct run *run, struct stepping *stepping, const struct step_way *way,
                   struct journal_answer *outcome)
{
    enum step_truth truth = TRUTH_NO;
    bool is_seen_only = stepping->step->is_read && way->make == NULL;
    if (way->look != NULL) {
        /* What is on its way gets the time to arrive before it is sent again. */
        bool is_waited_for = stepping->was_sent || is_seen_only;
        truth =
            run_look_for(stepping, way, is_seen_only ? way->patience_ns : TOLD_NS, !is_waited_for);
    }
    reach(run, "look");
    if (truth == TRUTH_YES) {
        outcome->outcome = OUTCOME_OK;
    } else if (truth == TRUTH_UNTOLD) {
        outcome->outcome = stepping->was_sent ? OUTCOME_UNKNOWN : OUTCOME_REFUSED;
        stepping->is_late = true;
    } else if (is_seen_only) {
        outcome->outcome = OUTCOME_REFUSED;
    } else {
        make(stepping, way, outcome);
        reach(run, "read back");
    }
}

enum fs_status run_fill(struct stepping *stepping, struct strbuf *out, struct err *err)
{
    const struct step_way *way = step_find(stepping->step->kind);
    return stepping->step->body == NULL
               ? ST_OK
               : (way->fill != NULL ? way->fill : step_fill)(stepping, out, err);
}

struct stepping run_stepping(struct run *run, const struct plan_step *step)
{
    const struct run_options *options = run->options;
    const struct plan_step *proof = NULL;
    /* A step that takes another one back is a copy of it, and has its id. */
    for (size_t i = 0; i < options->step_count && options->steps[i].id != step->id; i++) {
        proof = options->steps[i].kind == DO_PROVE ? &options->steps[i] : proof;
    }
    return (struct stepping){.api = api_in_account(options->api, plan_step_key(step)),
                             .right = {.permit = options->permit,
                                       .lock = options->lock,
                                       .journal = options->journal,
                                       .step = step->id,
                                       .reached = options->hooks.reached,
                                       .context = options->hooks.context},
                             .step = step,
                             .proof = step->kind == DO_PROVE ? step : proof,
                             .values = &run->values,
                             .is_stopping = options->is_stopping,
                             .options = options,
                             .tell = run_tell_progress,
                             .listener = run,
                             .asks_origins = &run->asks_origins};
}

/* One of the plan's steps that only run.c sends. False: it did not leave. */
static bool say(struct run *run, const struct plan_step *step)
{
    struct stepping stepping = run_stepping(run, step);
    struct api_reply reply = {0};
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    bool is_sent = run_fill(&stepping, &body, NULL) == ST_OK;
    stepping.body = body.text;
    is_sent =
        is_sent && step_send(&stepping, &reply, NULL) == ST_OK && reply.outcome != OUTCOME_REFUSED;
    api_reply_end(&reply);
    strbuf_destroy(&body);
    return is_sent;
}

/* Send the plan's announcements, or take them back. False when there is none, or one did not leave. */
static bool announce(struct run *run, enum plan_kind kind)
{
    bool is_any = false, is_all = true;
    for (size_t i = 0; i < run->options->step_count; i++) {
        const struct plan_step *step = &run->options->steps[i];
        if (step->kind == kind) {
            bool is_sent = say(run, step);
            is_any = is_any || is_sent;
            is_all = is_all && is_sent;
        }
    }
    run->has_sent = run->has_sent || is_any;
    if (kind == DO_ANNOUNCE) {
        run->is_announced = run->is_announced || is_any;
        run->announced_ns = clock_mono_ns();
    } else if (is_any && is_all) {
        run->is_announced = false;
    }
    return is_any && is_all;
}

/* Servers forget an announcement after 150 to 240 s, and a new meta leader may never have heard it. */
static bool is_announced_lately(const struct run *run)
{
    return run->is_announced && clock_mono_ns() - run->announced_ns < RENEW_NS;
}

/* Servers refuse a fence once they know all peers as offline: the plan's step `announce` helps. */
static void reopen(struct run *run, struct stepping *stepping, const struct step_way *way,
                   struct journal_answer *outcome)
{
    const struct timespec pause = {0, AGAIN_NS};
    for (int i = 0; i < AGAIN_MOST && stepping->step->kind == DO_FENCE &&
                    outcome->outcome == OUTCOME_REFUSED && outcome->code == CLOSED &&
                    (is_announced_lately(run) || announce(run, DO_ANNOUNCE));
         i++) {
        (void)nanosleep(&pause, NULL);
        make(stepping, way, outcome);
    }
}

static bool is_stopping(const struct run *run)
{
    return run->options->is_stopping != NULL && atomic_load(run->options->is_stopping);
}

static void pause_a_little(void)
{
    const struct timespec pause = {0, JUDGE_NS};
    (void)nanosleep(&pause, NULL);
}

/* A quorum that a step before this one rescued lasts five minutes: it is asked for again. */
static void hold_quorum(struct run *run, size_t index)
{
    const struct run_hooks *hooks = &run->options->hooks;
    const struct plan_step *steps = run->options->steps;
    size_t rescue = 0;
    while (rescue < index && steps[rescue].kind != DO_RESCUE) {
        rescue++;
    }
    if (rescue == index || steps[index].is_read) {
        return;
    }
    struct stepping stepping = run_stepping(run, &steps[rescue]);
    bool has_lapsed = step_has_lapsed(&stepping, run->rescued_ns, run->is_rescue_unsure);
    run->is_rescue_unsure = false;
    /* Never beside a region that is back: the rescue's own guards must hold still. */
    if (has_lapsed &&
        (hooks->judge == NULL || hooks->judge(hooks->context, rescue, NULL) == ST_OK)) {
        run->rescued_ns = step_rescue_again(&stepping);
    }
}

/* Do the step's guards hold? What a moment's blindness took away is waited for. */
static enum fs_status judge(struct run *run, size_t index, int64_t until_ns, struct err *err)
{
    const struct run_hooks *hooks = &run->options->hooks;
    for (;;) {
        hold_quorum(run, index);
        enum fs_status status =
            hooks->judge != NULL ? hooks->judge(hooks->context, index, err) : ST_OK;
        if (status != ST_TIMEOUT || clock_mono_ns() >= until_ns || is_stopping(run)) {
            return status;
        }
        run->is_rescue_unsure = true; /* it may have ended early */
        pause_a_little();
    }
}

static void take_back(struct run *run, struct stepping *stepping, struct journal_answer *outcome)
{
    bool is_back = announce(run, DO_WITHDRAW);
    outcome->outcome = is_back ? OUTCOME_OK : OUTCOME_UNKNOWN;
    text_copy(stepping->text, sizeof(stepping->text),
              is_back ? "it was announced for the fence, and is taken back"
                      : "it was announced for the fence, and could not be taken back");
}

/* Judge, look, send, look. */
static void try_step(struct run *run, size_t index, int64_t until_ns, struct stepping *stepping,
                     struct journal_answer *outcome)
{
    const struct step_way *way = step_find(stepping->step->kind);
    struct err err = {0};
    struct strbuf body;
    *outcome = (struct journal_answer){.outcome = OUTCOME_REFUSED, .text = stepping->text};
    stepping->is_late = false;
    strbuf_init(&body, alloc_heap());
    if (judge(run, index, until_ns, &err) != ST_OK || run_fill(stepping, &body, &err) != ST_OK) {
        text_copy(stepping->text, sizeof(stepping->text), err.text);
    } else {
        stepping->body = body.text;
        settle(run, stepping, way, outcome);
        if (stepping->step->kind == DO_RESCUE && stepping->was_sent) {
            run->rescued_ns = step_note_rescue(stepping);
        }
        if (stepping->step->kind == DO_KEEP && run->options->hooks.keep != NULL) {
            run->options->hooks.keep(run->options->hooks.context, stepping->text,
                                     sizeof(stepping->text));
        }
        reopen(run, stepping, way, outcome);
        if (stepping->step->kind == DO_WITHDRAW && run->is_announced) {
            take_back(run, stepping, outcome);
        }
    }
    stepping->body = NULL;
    strbuf_destroy(&body);
}

/*
 * Half a failover is worse than a slow one: a run that has changed something tries a step again while
 * there is no leader to ask, or the lock's bucket is silent, for the run's patience. Nothing was
 * changed by such a try. Before the first change the run is refused at once.
 */
static void make_step(struct run *run, size_t index, struct stepping *stepping,
                      struct journal_answer *outcome)
{
    int64_t until_ns = clock_mono_ns() + (run->has_sent ? run->options->patience_ns : 0);
    for (;;) {
        try_step(run, index, until_ns, stepping, outcome);
        run->has_sent = run->has_sent || stepping->was_sent;
        /* Behind a drain that fails its origin takes the writes again, at once. */
        if (outcome->outcome == OUTCOME_OK || !stepping->is_late ||
            stepping->step->kind == DO_DRAIN || clock_mono_ns() >= until_ns || is_stopping(run)) {
            return;
        }
        pause_a_little();
    }
}

/* Returns whether the run may go on. */
static bool run_step(struct run *run, size_t index)
{
    const struct run_options *options = run->options;
    const struct plan_step *step = &options->steps[index];
    struct err err = {0};
    struct journal_answer outcome = {.outcome = OUTCOME_REFUSED};
    int64_t begin_ns = clock_mono_ns();
    struct stepping stepping = run_stepping(run, step);
    stepping.was_sent = options->story != NULL && options->story->steps[index].state == STEP_UNSURE;
    run->index = index;
    run_tell(run, index, NULL);
    make_step(run, index, &stepping, &outcome);
    step_end(&stepping);
    (void)text_drop_partial(stepping.text);
    outcome.took_ns = clock_mono_ns() - begin_ns;
    enum fs_status status = journal_outcome(options->journal, step->id, &outcome, &err);
    reach(run, "outcome");
    run_tell(run, index, &outcome);
    if (outcome.outcome != OUTCOME_OK || status != ST_OK) {
        char id[ERR_TEXT_BYTES / 6]; /* long names must leave room for the reason */
        text_copy(id, sizeof(id), step->id);
        (void)snprintf(run->report->text, sizeof(run->report->text), "%s: %s%.400s", id,
                       outcome.outcome == OUTCOME_UNKNOWN ? "it may still be made: " : "",
                       outcome.outcome != OUTCOME_OK ? stepping.text : err.text);
    }
    return outcome.outcome == OUTCOME_OK && status == ST_OK;
}

void run_take_story(struct run *run, const struct journal_story *story)
{
    size_t said = 0, taken_back = 0;
    for (size_t i = 0; i < story->step_count; i++) {
        const struct journal_step *step = &story->steps[i];
        run->has_sent = run->has_sent || step->sent > step->refused;
        said += step->plan.kind == DO_ANNOUNCE ? step->sent - step->refused : 0;
        taken_back += step->plan.kind == DO_WITHDRAW ? step->sent - step->refused : 0;
        for (size_t k = 0; k < step->value_count; k++) {
            (void)step_values_add(&run->values, &step->plan, step->values[k].name,
                                  step->values[k].json);
        }
    }
    run->is_announced = said > taken_back;
    run->asks_origins = true;
}

/* Whatever stopped it, an announcement is not left behind. */
static void leave(struct run *run)
{
    if (run->is_announced) {
        (void)announce(run, DO_WITHDRAW);
    }
}

static void end(struct run *run, bool is_whole)
{
    struct run_report *report = run->report;
    struct journal *journal = run->options->journal;
    leave(run);
    if (is_whole) {
        step_values_free(&run->values);
        report->result = RESULT_DONE;
        text_copy(report->text, sizeof(report->text), "every step is done");
        (void)journal_end(journal, true, report->text, NULL);
        return;
    }
    run_give_back(run);
    step_values_free(&run->values);
    report->result = run->has_sent ? RESULT_STOPPED : RESULT_REFUSED;
    if (!run->has_sent) {
        (void)journal_end(journal, false, report->text, NULL);
    }
}

/* Keeps what the report already says about subjects that were given back. */
static void report_skipped(const struct run_options *options, size_t steps,
                           struct run_report *report)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    strbuf_printf(&text, "all is done but %zu steps of ", steps);
    for (size_t i = 0; i < options->skip_count; i++) {
        strbuf_printf(&text, "%s%s", i > 0 ? ", " : "", options->skips[i]);
    }
    char names[ERR_TEXT_BYTES / 3]; /* long names must leave room for the rest */
    text_copy(names, sizeof(names), text.text);
    strbuf_destroy(&text);
    char back[ERR_TEXT_BYTES];
    text_copy(back, sizeof(back), report->text);
    (void)snprintf(report->text, sizeof(report->text), "%s, which were skipped%.300s", names, back);
}

void run_steps(const struct run_options *options, struct run_report *report)
{
    struct run run = {.options = options, .report = report};
    struct err err = {0};
    *report = (struct run_report){.result = RESULT_REFUSED};
    if (run_check_steps(options->steps, options->step_count, &err) != ST_OK) {
        text_copy(report->text, sizeof(report->text), err.text);
        end(&run, false);
        return;
    }
    if (options->story != NULL) {
        FS_ASSERT(options->story->step_count == options->step_count);
        run_take_story(&run, options->story);
    }
    if (run.is_announced) { /* and the process ended: first of all it is taken back */
        (void)announce(&run, DO_WITHDRAW);
    }
    size_t skipped = 0;
    for (size_t i = 0; i < options->step_count; i++) {
        report->step = i;
        if (run_is_done(options, i)) {
            continue;
        }
        if (run_is_skipped(options, i)) {
            if (skipped++ == 0) { /* nobody else would give it its subjects back */
                run_give_back(&run);
            }
            continue;
        }
        if (is_stopping(&run) || options->is_aborting) {
            (void)snprintf(report->text, sizeof(report->text), "stopped before %s",
                           options->steps[i].id);
            end(&run, false);
            return;
        }
        if (!run_step(&run, i)) {
            end(&run, false);
            return;
        }
    }
    if (skipped > 0) {
        report_skipped(options, skipped, report);
        report->result = RESULT_STOPPED;
        leave(&run);
        step_values_free(&run.values);
        return;
    }
    end(&run, true);
}
