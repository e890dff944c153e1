/*
 * forms_stopped.c - the operator's choices for a stopped run, and finding such a run at startup.
 *
 * Why:   after a crash, the operator opens the console to finish a half-done failover.
 * How:   at startup, this machine's newest unfinished journal for this deployment is published to
 *        the model, and its form opens.
 * Rules: resuming, skipping and giving up need a typed phrase. No single key changes a stream.
 * See:   run_form.c; forms_run.c; docs/guide/console.md "Acting from the console"
 */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "farshore/actions/run_copy.h"
#include "farshore/base/text.h"
#include "farshore/config/state_folder.h"
#include "farshore/core/views/view.h"
#include "farshore/feeds/run_watch.h"
#include "farshore/net/worker.h"
#include "farshore/session/session_state.h"
#include "forms_impl.h"
#include "run_form.h"

/* Open the arming form, and continue with this choice once the console is armed. */
void run_arm_first(struct forms *forms, enum run_key choice)
{
    forms->next = ACTION_RUN;
    forms->next_words[0] = (char)(choice == RUN_KEY_REREAD ? RUN_KEY_NONE : choice);
    forms->next_words[1] = '\0';
    arm_open_form(forms, "");
}

/* ---- the run's journal ---- */

static void publish_given_up(struct forms *forms, struct journal_job *job)
{
    const struct config_region *region = session_lock_region(forms->host.config);
    const struct run_copy_options options = {.api = operator_api(forms->arming.link),
                                             .permit = job->permit,
                                             .region = region != NULL ? region->name : NULL,
                                             .run = job->run};
    job->reported = run_copy_last_state(&options, job->final_state.text, &job->err);
}

static void run_journal_job(void *context)
{
    struct forms *forms = context;
    struct journal_job *job = &forms->journal_job;
    const struct journal_head who = {.operator_ = job->operator_name, .host = job->host};

    if (job->choice == RUN_KEY_TAKE_OVER) {
        job->status = live_run_fetch(forms->host.config, job->run, &job->err);
        if (job->status != ST_OK) {
            return;
        }
    }
    job->status = job->choice == RUN_KEY_GIVE_UP
                      ? live_run_give_up(job->run, &who, &job->logged, &job->err)
                      : live_run_find(job->run, &job->asked, &job->logged, &job->err);
    if (job->status == ST_OK && job->permit != NULL) {
        publish_given_up(forms, job);
    }
}

/* Prepare the GIVEN_UP state that other consoles will read, and the permit to write it. The caller
 * has already checked the confirmation phrase. */
static void prepare_final_state(struct forms *forms, const char *sentence)
{
    struct journal_job *job = &forms->journal_job;
    const struct evt_run end = {.state = ACT_GIVEN_UP, .text = "completed steps stay in effect"};
    const struct permit_grounds grounds = {
        .sentence = sentence, .typed = sentence, .reason = "give up a run"};

    strbuf_init(&job->final_state, alloc_heap());
    run_value_print(session_model(forms->host.session), job->host, &end, &job->final_state);
    if (job->final_state.length > 0 && !job->final_state.has_failed) {
        (void)permit_make(&job->permit, &grounds, NULL);
    }
}

static void free_final_state(struct journal_job *job)
{
    permit_free(job->permit);
    job->permit = NULL;
    if (job->final_state.alloc != NULL) {
        strbuf_destroy(&job->final_state);
        job->final_state.alloc = NULL;
    }
}

static void report_given_up(struct forms *forms)
{
    const struct journal_job *job = &forms->journal_job;
    char text[ERR_TEXT_BYTES + 96];

    if (job->permit == NULL) {
        text_copy(text, sizeof(text),
                  "run given up; completed steps stay in effect. Not armed, so other consoles were "
                  "not notified");
    } else if (job->reported != ST_OK) {
        (void)snprintf(
            text, sizeof(text),
            "run given up; completed steps stay in effect. Cannot notify other consoles: %s",
            job->err.text);
    } else {
        text_copy(text, sizeof(text), "run given up; completed steps stay in effect");
    }
    forms_dismiss(forms, job->reported == ST_OK ? SEV_INFO : SEV_WARN, text);
}

/* Report that another console finished or gave up the run while its form was open here. */
static void report_ended_elsewhere(struct forms *forms)
{
    const struct journal_state *logged = forms->journal_job.logged;

    live_run_emit_ended(forms->host.session, logged);
    if (forms->form == OPEN_FORM_RUN) {
        run_open_form(forms, RUN_KEY_NONE);
    }
    ui_show_message(forms->host.ui, SEV_INFO,
                    logged->state == RUN_DONE
                        ? "another console has finished this run; nothing was sent"
                        : "another console has given up this run; nothing was sent");
}

/* Resume the run. Continue and skip were confirmed by a phrase; a reread needs none. */
static void resume_run(struct forms *forms)
{
    struct console_run *current = &forms->current;
    struct journal_job *job = &forms->journal_job;

    memset(&current->options, 0, sizeof(current->options));
    memset(&current->ask, 0, sizeof(current->ask));
    current->ask.asked = job->asked;
    current->logged = job->logged;
    job->logged = NULL;
    current->options.reread = job->choice == RUN_KEY_REREAD;
    char stream[STREAM_REF_BYTES];
    run_form_stream(session_model(forms->host.session), RUN_HERE, stream, sizeof(stream));
    run_skips_choose(&current->skips, job->run, job->choice, stream, &current->options.skip);
    run_begin(forms);
}

/* Open the found run's form, but not while the operator types: the next keys would answer it. */
static void show_found(struct forms *forms)
{
    if (!forms->unfinished.wants_form || ui_is_typing(forms->host.ui)) {
        return;
    }
    forms->unfinished.wants_form = false;
    bool is_free = forms->form == OPEN_FORM_NONE ||
                   (forms->form == OPEN_FORM_RUN && forms->current.choice == RUN_KEY_NONE);
    if (is_free && !forms->host.is_replaying(forms->host.context)) {
        run_open_form(forms, RUN_KEY_NONE);
    }
}

static void on_journal_job_done(void *context)
{
    struct forms *forms = context;
    struct journal_job *job = &forms->journal_job;
    enum run_key asked = job->choice == RUN_KEY_REREAD ? RUN_KEY_NONE : job->choice;

    worker_join(job->worker);
    job->worker = NULL;
    if (job->status != ST_OK) {
        ui_show_message(forms->host.ui, SEV_WARN, job->err.text);
    } else if (job->logged->state != RUN_UNFINISHED) {
        report_ended_elsewhere(forms);
    } else if (job->choice == RUN_KEY_TAKE_OVER) {
        live_run_emit_journal(forms->host.session, job->logged);
        forms->unfinished.wants_form = true;
        show_found(forms);
    } else if (job->choice == RUN_KEY_GIVE_UP) {
        live_run_emit_given_up(forms->host.session, job->logged);
        report_given_up(forms);
    } else if (forms->form != OPEN_FORM_RUN || forms->current.choice != asked ||
               forms->current.live != NULL) {
        ui_show_message(forms->host.ui, SEV_INFO,
                        "nothing was sent"); /* the form was closed or changed */
    } else {
        resume_run(forms);
    }
    journal_state_free(job->logged);
    job->logged = NULL;
    free_final_state(job);
    arm_close(forms); /* finishes a disarm that waited for this worker */
    forms_refresh(forms);
}

/* Start the journal worker for a choice. The typed phrase is NULL if none is needed. */
static void start_journal_job(struct forms *forms, const char *run, enum run_key choice,
                              const char *sentence)
{
    struct journal_job *job = &forms->journal_job;
    struct worker_job work = {run_journal_job, on_journal_job_done, forms};
    struct session_view session;
    struct err err = {0};

    if (job->worker != NULL) {
        ui_show_message(forms->host.ui, SEV_INFO, "reading the run's journal");
    } else if (choice != RUN_KEY_GIVE_UP && forms->arming.state != ARM_ON) {
        run_arm_first(forms, choice);
    } else {
        view_session(session_model(forms->host.session), &session);
        memset(job, 0, sizeof(*job));
        job->choice = choice;
        text_copy(job->run, sizeof(job->run), run);
        text_copy(job->operator_name, sizeof(job->operator_name),
                  session.operator_name != NULL ? session.operator_name : "?");
        text_copy(job->host, sizeof(job->host), session.host != NULL ? session.host : "?");
        if (choice == RUN_KEY_GIVE_UP && forms->arming.state == ARM_ON) {
            prepare_final_state(forms, sentence);
        }
        if (worker_start(&job->worker, forms->host.loop_queue, &work, &err) != ST_OK) {
            free_final_state(job);
            ui_show_message(forms->host.ui, SEV_WARN, err.text);
        }
    }
}

/* ---- the operator's choices ---- */

static void copy_report(struct forms *forms)
{
    TEXT_BUF(text);
    run_form_report(session_model(forms->host.session), forms->current.place, &text);
    ui_copy(forms->host.ui, text.text);
}

/* Copy the local run's id, as the model may free its string. Returns false if there is no run. */
static bool get_run_id(const struct forms *forms, char out[JOURNAL_RUN_BYTES])
{
    struct run_view run;

    if (!view_run(session_model(forms->host.session), RUN_HERE, &run)) {
        return false;
    }
    text_copy(out, JOURNAL_RUN_BYTES, run.run);
    return true;
}

/* ^N and ^O work in every form, so check that this one has the choice. */
static void open_next(struct forms *forms)
{
    const struct model *model = session_model(forms->host.session);
    struct run_view run;
    struct next_view step;

    if (forms->shown.choice_count == 0 || forms->shown.choices[0].key != RUN_KEY_NEXT ||
        !view_run(model, forms->current.place, &run)) {
        return;
    }
    view_next(model, &step);
    forms_dismiss(forms, SEV_INFO, "");
    if (run.except != NULL && !run_form_is_overtaken(&run, &step)) {
        planning_continue(forms, &run);
    } else {
        ui_run_line(forms->host.ui, model, action_name(ACTION_NEXT));
    }
}

void run_choose(struct forms *forms, char key)
{
    enum run_key choice = (enum run_key)key;
    struct console_run *current = &forms->current;
    struct run_view other;
    char run[JOURNAL_RUN_BYTES];

    if (choice == RUN_KEY_NEXT || key == FORM_KEY_OTHERS) {
        open_next(forms);
        return;
    }
    if (key == FORM_KEY_CHECKS) { /* a key of the plan's form */
        return;
    }
    if (approval_form_open(forms, key, "")) {
        return;
    }
    if (key == FORM_KEY_COPY) {
        copy_report(forms);
    } else if (key == FORM_KEY_STEPS) {
        current->lists_steps = !current->lists_steps;
        current->is_explained = false;
    } else if (current->live != NULL) {
        if (choice == RUN_KEY_STOP) { /* works even before the first step */
            current->is_stopping = true;
            live_run_stop(current->live);
        }
    } else if (choice == RUN_KEY_TAKE_OVER) {
        if (run_form_can_take_over(session_model(forms->host.session), &other)) {
            start_journal_job(forms, other.run, choice, NULL);
        }
    } else if (!get_run_id(forms, run)) {
        return;
    } else if (choice == RUN_KEY_EXPLAIN) {
        current->is_explained = !current->is_explained;
        run_open_form(forms, RUN_KEY_NONE);
    } else if (choice == RUN_KEY_REREAD) {
        start_journal_job(forms, run, choice, NULL);
    } else if (choice == RUN_KEY_GIVE_UP || forms->arming.state == ARM_ON) {
        run_open_form(forms, choice);
    } else {
        run_arm_first(forms, choice);
    }
    forms_refresh(forms);
}

void run_answer(struct forms *forms, const char *sentence)
{
    enum run_key choice = forms->current.choice;
    char run[JOURNAL_RUN_BYTES];

    forms_refresh(forms); /* check the phrase against the current state */
    if (choice == RUN_KEY_NONE || choice != forms->current.choice ||
        strcmp(sentence, forms->shown.wanted) != 0 || !get_run_id(forms, run)) {
        ui_show_message(forms->host.ui, SEV_WARN,
                        "the confirmation phrase does not match; nothing was sent");
    } else {
        start_journal_job(forms, run, choice, sentence);
    }
}

/* ---- when the console starts ---- */

/* True if a live process has the journal locked, which means that the run is not interrupted. */
static bool is_journal_locked(const char *folder, const char *run)
{
    char path[PLACE_BYTES + JOURNAL_RUN_BYTES + 8];
    (void)snprintf(path, sizeof(path), "%s/%.60s.jsonl", folder, run);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    bool is_locked = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0;
    if (fd >= 0) {
        close(fd);
    }
    return is_locked;
}

/* True if a later plan of the same move was run to its end. The newest run comes first. */
static bool is_superseded(const struct plan_past *past, size_t index)
{
    const struct journal_head *head = &past->runs[index]->head;
    for (size_t i = 0; i < index; i++) {
        const struct journal_state *later = past->runs[i];
        if (later->state == RUN_DONE && text_equal(later->head.verb, head->verb) &&
            text_equal(later->head.to, head->to)) {
            return true;
        }
    }
    return false;
}

static void find_unfinished_run(void *context)
{
    struct forms *forms = context;
    struct unfinished *unfinished = &forms->unfinished;
    char folder[PLACE_BYTES];

    if (!state_folder("runs", folder, sizeof(folder))) {
        return;
    }
    plan_past_read(folder, unfinished->cluster, &unfinished->past);
    for (size_t i = 0; i < unfinished->past.run_count && unfinished->logged == NULL; i++) {
        const struct journal_state *logged = unfinished->past.runs[i];
        if (logged->state == RUN_UNFINISHED && logged->broken_line == 0 &&
            !is_superseded(&unfinished->past, i) && logged->head.sentence != NULL &&
            !is_journal_locked(folder, logged->head.run)) {
            unfinished->logged = logged;
        }
    }
}

/* True if the model already has this run as the local stopped run. */
static bool is_known(const struct forms *forms, const char *name)
{
    struct run_view run;

    return view_run(session_model(forms->host.session), RUN_HERE, &run) &&
           run.state == ACT_STOPPED && strcmp(run.run, name) == 0;
}

static void on_search_done(void *context)
{
    struct forms *forms = context;
    struct unfinished *unfinished = &forms->unfinished;

    worker_join(unfinished->worker);
    unfinished->worker = NULL;
    if (unfinished->logged != NULL && forms->current.live == NULL &&
        !is_known(forms, unfinished->logged->head.run)) {
        live_run_emit_journal(forms->host.session, unfinished->logged);
        unfinished->wants_form = true;
        show_found(forms);
        forms_watch(forms);
    }
    plan_past_end(&unfinished->past);
    unfinished->logged = NULL;
}

void run_find_unfinished(struct forms *forms)
{
    struct unfinished *unfinished = &forms->unfinished;
    struct worker_job job = {find_unfinished_run, on_search_done, forms};

    show_found(forms);
    /* Do not search while a run's form is open, so that the operator can read its result first. */
    bool is_shown = forms->form == OPEN_FORM_RUN;
    if (!unfinished->is_wanted || unfinished->worker != NULL || is_shown) {
        return;
    }
    plan_past_cluster(session_model(forms->host.session), unfinished->cluster);
    if (unfinished->cluster[0] != '\0') {
        unfinished->is_wanted = false;
        (void)worker_start(&unfinished->worker, forms->host.loop_queue, &job, NULL);
    }
}

void run_stopped_finish(struct forms *forms)
{
    struct journal_job *job = &forms->journal_job;
    struct unfinished *unfinished = &forms->unfinished;

    if (job->worker != NULL) {
        worker_join(job->worker);
        journal_state_free(job->logged);
        free_final_state(job);
    }
    if (unfinished->worker != NULL) {
        worker_join(unfinished->worker);
        plan_past_end(&unfinished->past);
    }
}
