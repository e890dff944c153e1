/*
 * forms_run.c - start a confirmed run from the console, and show its progress.
 *
 * Why:   the operator needs to watch a failover, and closing a window must not abort it.
 * How:   live_run.h executes the run; the form is drawn from the model.
 * Rules: a run outlives arming and the terminal. After a second `q`, or if the terminal is lost, it
 *        continues without a screen. SIGTERM and SIGINT stop it after its current steps.
 * See:   live_run.h; run_form.c; forms_stopped.c; docs/guide/console.md "Acting from the console"
 */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/config/state_folder.h"
#include "farshore/core/views/view.h"
#include "forms_impl.h"
#include "run_form.h"

#define DOUBLE_PRESS_NS (10 * NS_PER_S)

bool forms_is_running(const struct forms *forms)
{
    return forms != NULL && forms->current.live != NULL;
}

/* Print a line after the screen has closed. It is dropped if the output would block the run. */
static void print_to_shell(const char *text)
{
    struct pollfd shell = {.fd = STDOUT_FILENO, .events = POLLOUT};
    if (poll(&shell, 1, 0) == 1 && (shell.revents & (POLLERR | POLLHUP)) == 0) {
        (void)printf("farshore: %s\n", text);
        (void)fflush(stdout);
    }
}

/* True if this key press follows another within DOUBLE_PRESS_NS. */
static bool is_second_press(int64_t *first_mono_ns)
{
    int64_t now = clock_mono_ns();
    bool is_sure = *first_mono_ns != 0 && now - *first_mono_ns < DOUBLE_PRESS_NS;
    *first_mono_ns = is_sure ? 0 : now;
    return is_sure;
}

/* ---- the form ---- */

/* True if another console has resumed the run that stopped here. */
static bool was_resumed_elsewhere(const struct forms *forms)
{
    const struct model *model = session_model(forms->host.session);
    struct run_view here;
    struct run_view runs[RUN_PLACES];

    view_runs(model, runs);
    return forms->current.live == NULL && view_run(model, RUN_HERE, &here) &&
           runs[RUN_HERE].run == NULL;
}

/* Choose the run to show: this console's active run, else one that awaits approval, else the local
 * stopped run, else an active remote run, else the most recent one. */
static enum run_place choose_place(const struct forms *forms)
{
    const struct model *model = session_model(forms->host.session);
    struct run_view here;
    struct run_view there;
    struct approval_view approval;
    bool has_here = view_run(model, RUN_HERE, &here);

    if (forms->current.live == NULL && view_approval(model, &approval)) {
        return approval.place;
    }
    if (forms->current.live != NULL || (has_here && here.state == ACT_STOPPED) ||
        !view_run(model, RUN_ELSEWHERE, &there)) {
        return RUN_HERE;
    }
    bool is_going_on = there.state == ACT_RUNNING && !there.is_lost;
    return !has_here || is_going_on || there.for_ns < here.for_ns ? RUN_ELSEWHERE : RUN_HERE;
}

static void add_journal_folder(struct ui_form *form)
{
    char folder[PLACE_BYTES];
    const char *home = getenv("HOME");
    size_t length = home != NULL ? strlen(home) : 0;

    if (!state_folder("runs", folder, sizeof(folder))) {
        return;
    }
    if (length > 1 && strncmp(folder, home, length) == 0 && folder[length] == '/') {
        folder[length - 1] = '~';
        run_form_place(folder + length - 1, form);
    } else {
        run_form_place(folder, form);
    }
}

static void add_next(struct forms *forms)
{
    const struct model *model = session_model(forms->host.session);
    struct run_view run;
    struct next_view step;
    if (forms->current.live == NULL && forms->current.choice == RUN_KEY_NONE &&
        view_run(model, forms->current.place, &run)) {
        view_next(model, &step);
        run_form_next(&run, &step, &forms->shown);
    }
}

/* Fill the run's form with its choices, or with the confirmation prompt of the pending choice. */
static void fill_run_form(struct forms *forms)
{
    struct console_run *current = &forms->current;
    const struct model *model = session_model(forms->host.session);
    struct run_view run;
    char stream[STREAM_REF_BYTES];

    if (was_resumed_elsewhere(forms)) {
        current->place = RUN_ELSEWHERE;
        current->choice = RUN_KEY_NONE;
    }
    if (current->live != NULL && !current->is_reported) {
        current->choice = RUN_KEY_NONE;
        run_form_begin(current->options.reread, current->is_stopping, &forms->shown);
    } else if (run_form(model, current->place, current->lists_steps, &forms->shown) &&
               current->place == RUN_HERE && view_run(model, RUN_HERE, &run)) {
        add_journal_folder(&forms->shown);
        run_form_stream(model, RUN_HERE, stream, sizeof(stream));
        bool is_asked = current->live == NULL && run.state == ACT_STOPPED;
        current->choice = is_asked ? current->choice : RUN_KEY_NONE;
        if (current->choice != RUN_KEY_NONE) {
            if (current->choice == RUN_KEY_SKIP) {
                run_skips_show(&current->skips, run.run, stream, &forms->shown);
            }
            run_form_confirm(&run, current->choice, stream, &forms->shown);
        } else {
            add_next(forms);
            run_form_choices(&run, stream, current->live != NULL, current->is_stopping,
                             &forms->shown);
            if (current->is_explained && is_asked) {
                run_form_explain(&forms->shown);
            }
        }
    } else {
        add_next(forms);
    }
    if (current->choice == RUN_KEY_NONE && (current->live == NULL || current->is_reported)) {
        run_form_decisions(model, current->place, &forms->shown);
    }
}

void run_open_form(struct forms *forms, enum run_key choice)
{
    forms->form = OPEN_FORM_RUN;
    forms->current.choice = choice;
    forms->current.place = choose_place(forms);
    fill_run_form(forms);
    ui_open_form(forms->host.ui, &forms->shown, "");
    forms_watch(forms);
}

void run_refresh(struct forms *forms)
{
    enum run_key choice = forms->current.choice;

    fill_run_form(forms);
    if (choice == forms->current.choice) {
        ui_set_form(forms->host.ui, &forms->shown);
    } else { /* the run is no longer stopped: discard the typed text */
        run_open_form(forms, RUN_KEY_NONE);
    }
}

/* ---- a run ---- */

static void on_progress(void *context, const struct run_news *news)
{
    struct forms *forms = context;
    struct console_run *current = &forms->current;
    char text[512];
    current->is_reported = true;
    if (current->is_left && news->has_ended) {
        (void)snprintf(text, sizeof(text), "%-7s  %.100s%s%.300s",
                       names_outcome.words[news->outcome], news->plan->id,
                       news->text[0] != '\0' ? ": " : "", news->text);
        print_to_shell(text);
    }
    forms_refresh(forms);
}

static void clear_run(struct console_run *current)
{
    journal_state_free(current->logged);
    free(current->reasons);
    current->reasons = NULL;
    free(current->risks);
    current->risks = NULL;
    current->logged = NULL;
    current->live = NULL;
    current->is_stopping = false;
}

static void on_ended(void *context, const struct live_run_end *end)
{
    struct forms *forms = context;
    struct console_run *current = &forms->current;
    char text[ERR_TEXT_BYTES + 64];

    (void)snprintf(text, sizeof(text), "%s  %.400s%s", names_run_result.words[end->result],
                   end->text, live_run_end_suffix(end));
    struct live_run *live = current->live;
    if (current->is_left) {
        print_to_shell(text);
        if (end->result == RESULT_STOPPED) {
            print_to_shell("start farshore to see where the run stopped, and to continue it");
        }
        ev_break(forms->host.loop, EVBREAK_ALL);
    } else {
        ui_show_message(forms->host.ui, end->result == RESULT_DONE ? SEV_OK : SEV_WARN, text);
    }
    live_run_free(live);
    clear_run(current);
    if (end->result != RESULT_STOPPED) { /* an earlier stopped run may still need attention */
        forms->unfinished.is_wanted = true;
        forms_watch(forms);
    }
    forms_refresh(forms);
}

/* Why no run can start now, or NULL if one can. */
static const char *find_obstacle(const struct forms *forms)
{
    return arm_left_ns(forms) > 0 ? NULL : "this console is read-only: type :arm first";
}

void run_begin(struct forms *forms)
{
    struct console_run *current = &forms->current;
    struct err err = {0};
    const char *obstacle = find_obstacle(forms);
    const struct live_run_order order = {
        .loop = forms->host.loop,
        .session = forms->host.session,
        .config = forms->host.config,
        .options = &current->options,
        .asked = &current->ask.asked,
        .logged = current->logged,
        .shown = current->reasons,
        .shown_risks = current->risks,
        .hooks = {.context = forms, .on_progress = on_progress, .ended = on_ended}};

    current->is_reported = current->is_explained = current->lists_steps = false;
    current->leaving_mono_ns = 0;
    text_copy(current->reason, sizeof(current->reason), forms->arming.reason);
    current->options.reason = current->reason;
    if (obstacle != NULL || live_run_begin(&current->live, &order, &err) != ST_OK) {
        clear_run(current);
        forms_dismiss(forms, SEV_WARN, obstacle != NULL ? obstacle : err.text);
        return;
    }
    run_open_form(forms, RUN_KEY_NONE);
}

void run_confirmed(struct forms *forms, const char *sentence)
{
    struct console_run *current = &forms->current;

    current->reasons = strdup(forms->reasons.text);
    current->risks = strdup(forms->risks.text); /* without them, only the same phrase counts */
    if (current->reasons == NULL) {
        forms_dismiss(forms, SEV_WARN, "out of memory for the run; nothing was sent");
        return;
    }
    memset(&current->options, 0, sizeof(current->options));
    ask_words(&current->ask, forms->ask.asked.request.verb, session_model(forms->host.session),
              forms->ask.given);
    current->ask.asked.request.keeps_names = forms->ask.asked.request.keeps_names;
    current->ask.asked.request.is_without_dns = forms->ask.asked.request.is_without_dns;
    current->ask.asked.request.is_without_workloads = forms->ask.asked.request.is_without_workloads;
    current->ask.asked.request.deployment = forms->ask.asked.request.deployment;
    current->ask.asked.request.priority = forms->ask.asked.request.priority;
    current->ask.asked.request.accept = forms->ask.asked.request.accept;
    current->ask.asked.request.self_fence_ns = forms->ask.asked.request.self_fence_ns;
    current->ask.asked.request.max_sequence_gap = forms->ask.asked.request.max_sequence_gap;
    current->ask.asked.request.link = forms->ask.asked.request.link;
    current->ask.asked.request.kube = forms->ask.asked.request.kube;
    current->ask.asked.request.custom = forms->ask.asked.request.custom;
    current->ask.asked.request.imports = forms->ask.asked.request.imports;
    current->ask.asked.request.import_count = forms->ask.asked.request.import_count;
    for (size_t i = 0; i < forms->waiver_count; i++) {
        text_copy(current->waived[i], sizeof(current->waived[i]), forms->waived[i]);
        current->ask.asked.waivers[i].id = current->waived[i];
    }
    text_copy(current->sentence, sizeof(current->sentence), sentence);
    text_copy(current->hash, sizeof(current->hash), forms->hash);
    current->options.waive.count = forms->waiver_count;
    current->options.confirm = current->sentence;
    current->options.hash = current->hash;
    current->options.assert_death = current->ask.death;
    run_begin(forms);
}

/* ---- quitting during a run ---- */

bool forms_may_leave(struct forms *forms)
{
    if (!forms_is_running(forms) || is_second_press(&forms->current.leaving_mono_ns)) {
        return true;
    }
    ui_show_message(forms->host.ui, SEV_WARN,
                    "a run is in progress: quit again to leave the screen; the run continues");
    return false;
}

void forms_finish_run(struct forms *forms, const int *ended_by)
{
    struct console_run *current = &forms->current;

    arm_stop(forms, "the console was closed"); /* the run has its own connections */
    current->is_left = true;
    while (current->live != NULL) {
        bool is_stopped = *ended_by == SIGTERM || *ended_by == SIGINT;
        if (is_stopped) {
            live_run_stop(current->live);
        }
        print_to_shell(is_stopped ? "stopping after the current steps"
                                  : "still running; Ctrl-C stops the run after the current steps");
        ev_run(forms->host.loop, 0); /* returns at the run's end, or on a signal */
    }
}

void run_finish(struct forms *forms)
{
    run_stopped_finish(forms);
    live_run_free(forms->current.live);
    clear_run(&forms->current);
}
