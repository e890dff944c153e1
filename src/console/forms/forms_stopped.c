/*
 * forms_stopped.c - a run that stopped: what may be done with it, and finding one when the console starts.
 *
 * Why:   half a failover is what a console is opened for after a crash.
 * How:   when the console starts, the newest journal of this machine on these servers that has no end is
 *        told to the model, and its form opens. A key there only chooses: what lets the run go on, or ends it, is typed.
 * Rules: r reads and y copies; nothing else happens by one key.
 * See:   run_form.c; forms_run.c; docs/OPERATIONS.md "Acting from the console"
 */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "config/state_folder.h"
#include "farshore/actions/run_copy.h"
#include "farshore/base/text.h"
#include "farshore/core/view.h"
#include "farshore/feeds/run_watch.h"
#include "farshore/net/worker.h"
#include "forms_impl.h"
#include "run_form.h"
#include "session/session_state.h"

/* Who is not armed gets that form first; what was chosen is asked for behind it. */
void run_arm_first(struct forms *forms, char how)
{
    forms->next = ACTION_RUN;
    forms->next_words[0] = how == 'r' ? '\0' : how;
    forms->next_words[1] = '\0';
    arm_open_form(forms, "");
}

/* ---- its journal ---- */

static void tell_others(struct forms *forms, struct taking_up *job)
{
    const struct config_region *region = session_lock_region(forms->host.config);
    const struct run_copy_options options = {.api = operator_api(forms->arming.link),
                                             .permit = job->permit,
                                             .region = region != NULL ? region->name : NULL,
                                             .run = job->run};
    job->reported = run_copy_last_state(&options, job->last_word.text, &job->err);
}

static void read_or_end(void *context)
{
    struct forms *forms = context;
    struct taking_up *job = &forms->taking_up;
    const struct journal_head who = {.operator_ = job->operator_name, .host = job->host};

    if (job->how == RUN_KEY_TAKE_OVER) {
        job->status = live_run_fetch(forms->host.config, job->run, &job->err);
        if (job->status != ST_OK) {
            return;
        }
    }
    job->status = job->how == 'x' ? live_run_give_up(job->run, &who, &job->logged, &job->err)
                                  : live_run_find(job->run, &job->asked, &job->logged, &job->err);
    if (job->status == ST_OK && job->permit != NULL) {
        tell_others(forms, job);
    }
}

/* What stands where every other console looks. It was confirmed by its sentence. */
static void prepare_last_word(struct forms *forms, const char *sentence)
{
    struct taking_up *job = &forms->taking_up;
    const struct evt_run end = {.state = ACT_GIVEN_UP, .text = "completed steps stay in effect"};
    const struct permit_grounds grounds = {
        .sentence = sentence, .typed = sentence, .reason = "give up a run"};

    strbuf_init(&job->last_word, alloc_heap());
    run_value_print(session_model(forms->host.session), job->host, &end, &job->last_word);
    if (job->last_word.length > 0 && !job->last_word.has_failed) {
        (void)permit_make(&job->permit, &grounds, NULL);
    }
}

static void forget_last_word(struct taking_up *job)
{
    permit_free(job->permit);
    job->permit = NULL;
    if (job->last_word.alloc != NULL) {
        strbuf_destroy(&job->last_word);
        job->last_word.alloc = NULL;
    }
}

static void say_given_up(struct forms *forms)
{
    const struct taking_up *job = &forms->taking_up;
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

/* Another console went on with it, or gave it up, while its form stood here. */
static void say_ended(struct forms *forms)
{
    const struct journal_state *logged = forms->taking_up.logged;

    live_run_emit_ended(forms->host.session, logged);
    if (forms->form == OPEN_FORM_RUN) {
        run_open_form(forms, '\0');
    }
    ui_show_message(forms->host.ui, SEV_INFO,
                    logged->state == RUN_DONE
                        ? "another console has finished this run; nothing was sent"
                        : "another console has given up this run; nothing was sent");
}

/* The sentence of c and s was typed; r only reads. */
static void go_on(struct forms *forms)
{
    struct console_run *current = &forms->current;
    struct taking_up *job = &forms->taking_up;

    memset(&current->options, 0, sizeof(current->options));
    memset(&current->ask, 0, sizeof(current->ask));
    current->ask.asked = job->asked;
    current->logged = job->logged;
    job->logged = NULL;
    current->options.reread = job->how == 'r';
    char stream[STREAM_REF_BYTES];
    run_form_stream(session_model(forms->host.session), RUN_HERE, stream, sizeof(stream));
    run_skips_choose(&current->skips, job->run, job->how, stream, &current->options.skip);
    run_begin(forms);
}

/* Not under typing hands: what follows would answer it. */
static void show_found(struct forms *forms)
{
    if (!forms->unfinished.wants_form || ui_is_typing(forms->host.ui)) {
        return;
    }
    forms->unfinished.wants_form = false;
    bool is_free = forms->form == OPEN_FORM_NONE ||
                   (forms->form == OPEN_FORM_RUN && forms->current.how == '\0');
    if (is_free && !forms->host.is_replaying(forms->host.context)) {
        run_open_form(forms, '\0');
    }
}

static void taken_up(void *context)
{
    struct forms *forms = context;
    struct taking_up *job = &forms->taking_up;
    char asked = job->how == 'r' ? '\0' : job->how;

    worker_join(job->worker);
    job->worker = NULL;
    if (job->status != ST_OK) {
        ui_show_message(forms->host.ui, SEV_WARN, job->err.text);
    } else if (job->logged->state != RUN_UNFINISHED) {
        say_ended(forms);
    } else if (job->how == RUN_KEY_TAKE_OVER) {
        live_run_emit_journal(forms->host.session, job->logged);
        forms->unfinished.wants_form = true;
        show_found(forms);
    } else if (job->how == 'x') {
        live_run_emit_given_up(forms->host.session, job->logged);
        say_given_up(forms);
    } else if (forms->form != OPEN_FORM_RUN || forms->current.how != asked ||
               forms->current.live != NULL) {
        ui_show_message(forms->host.ui, SEV_INFO,
                        "nothing was sent"); /* its form was left meanwhile */
    } else {
        go_on(forms);
    }
    journal_state_free(job->logged);
    job->logged = NULL;
    forget_last_word(job);
    arm_close(forms); /* it may have waited for us */
    forms_refresh(forms);
}

/* sentence  that was typed for it; NULL: none was asked for */
static void take_up(struct forms *forms, const char *run, char how, const char *sentence)
{
    struct taking_up *job = &forms->taking_up;
    struct worker_job work = {read_or_end, taken_up, forms};
    struct session_view session;
    struct err err = {0};

    if (job->worker != NULL) {
        ui_show_message(forms->host.ui, SEV_INFO, "reading the run's journal");
    } else if (how != 'x' && forms->arming.state != ARM_ON) {
        run_arm_first(forms, how);
    } else {
        view_session(session_model(forms->host.session), &session);
        memset(job, 0, sizeof(*job));
        job->how = how;
        text_copy(job->run, sizeof(job->run), run);
        text_copy(job->operator_name, sizeof(job->operator_name),
                  session.operator_name != NULL ? session.operator_name : "?");
        text_copy(job->host, sizeof(job->host), session.host != NULL ? session.host : "?");
        if (how == 'x' && forms->arming.state == ARM_ON) {
            prepare_last_word(forms, sentence);
        }
        if (worker_start(&job->worker, forms->host.bridge, &work, &err) != ST_OK) {
            forget_last_word(job);
            ui_show_message(forms->host.ui, SEV_WARN, err.text);
        }
    }
}

/* ---- what is chosen ---- */

static void copy(struct forms *forms)
{
    struct strbuf text;

    strbuf_init(&text, alloc_heap());
    run_form_report(session_model(forms->host.session), forms->current.place, &text);
    ui_copy(forms->host.ui, text.text);
    strbuf_destroy(&text);
}

/* Which run it is about; false: none. The model's own text may go while something is done. */
static bool name_run(const struct forms *forms, char out[JOURNAL_RUN_BYTES])
{
    struct run_view run;

    if (!view_run(session_model(forms->host.session), RUN_HERE, &run)) {
        return false;
    }
    text_copy(out, JOURNAL_RUN_BYTES, run.run);
    return true;
}

void run_choose(struct forms *forms, char key)
{
    struct console_run *current = &forms->current;
    struct run_view other;
    char run[JOURNAL_RUN_BYTES];

    if (key == FORM_KEY_NAMES || key == FORM_KEY_CHECKS) { /* those of a plan's form */
        return;
    }
    if (approval_form_open(forms, key, "")) {
        return;
    }
    if (key == FORM_KEY_COPY) {
        copy(forms);
    } else if (key == FORM_KEY_STEPS) {
        current->lists_steps = !current->lists_steps;
        current->is_explained = false;
    } else if (current->live != NULL) {
        if (key == 's') { /* also before its first step */
            current->is_stopping = true;
            live_run_stop(current->live);
        }
    } else if (key == RUN_KEY_TAKE_OVER) {
        if (run_form_can_take_over(session_model(forms->host.session), &other)) {
            take_up(forms, other.run, key, NULL);
        }
    } else if (!name_run(forms, run)) {
        return;
    } else if (key == 'o') {
        current->is_explained = !current->is_explained;
        run_open_form(forms, '\0');
    } else if (key == 'r') {
        take_up(forms, run, key, NULL);
    } else if (key == 'x' || forms->arming.state == ARM_ON) {
        run_open_form(forms, key);
    } else {
        run_arm_first(forms, key);
    }
    forms_refresh(forms);
}

void run_answer(struct forms *forms, const char *sentence)
{
    char how = forms->current.how;
    char run[JOURNAL_RUN_BYTES];

    forms_refresh(forms); /* as things are now */
    if (how == '\0' || how != forms->current.how || strcmp(sentence, forms->shown.wanted) != 0 ||
        !name_run(forms, run)) {
        ui_show_message(forms->host.ui, SEV_WARN,
                        "the confirmation phrase does not match; nothing was sent");
    } else {
        take_up(forms, run, how, sentence);
    }
}

/* ---- when the console starts ---- */

/* Does a living process write it? Then it is no interrupted run. */
static bool is_written(const char *folder, const char *run)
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

static void look_for_one(void *context)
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
            logged->head.sentence != NULL && !is_written(folder, logged->head.run)) {
            unfinished->logged = logged;
        }
    }
}

/* Is it what the console has as its own, stopped one already? */
static bool is_known(const struct forms *forms, const char *name)
{
    struct run_view run;

    return view_run(session_model(forms->host.session), RUN_HERE, &run) &&
           run.state == ACT_STOPPED && strcmp(run.run, name) == 0;
}

static void looked(void *context)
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
    struct worker_job job = {look_for_one, looked, forms};

    show_found(forms);
    /* The result of the last one is read first. */
    bool is_shown = forms->form == OPEN_FORM_RUN;
    if (!unfinished->is_wanted || unfinished->worker != NULL || is_shown) {
        return;
    }
    plan_past_cluster(session_model(forms->host.session), unfinished->cluster);
    if (unfinished->cluster[0] != '\0') {
        unfinished->is_wanted = false;
        (void)worker_start(&unfinished->worker, forms->host.bridge, &job, NULL);
    }
}

void run_stopped_finish(struct forms *forms)
{
    struct taking_up *job = &forms->taking_up;
    struct unfinished *unfinished = &forms->unfinished;

    if (job->worker != NULL) {
        worker_join(job->worker);
        journal_state_free(job->logged);
        forget_last_word(job);
    }
    if (unfinished->worker != NULL) {
        worker_join(unfinished->worker);
        plan_past_end(&unfinished->past);
    }
}
