/*
 * console_run.c - a run inside the console: begun by a sentence, shown, and left behind.
 *
 * Why:   who confirmed a failover wants to see it, and must not end it by closing a window.
 * How:   running.h makes it beside the session; what the form shows comes from the model.
 * Rules: a run outlives its arming and its terminal. Leaving needs a second `q`; then, and when the
 *        terminal is gone, it goes on without a screen. TERM and INT stop it behind its step.
 * See:   running.h; run_form.c; console_stopped.c; docs/ACTING.md
 */
#include "console_run.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/state_folder.h"
#include "console_act.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/view.h"
#include "run_form.h"

#define AGAIN_NS (10 * NS_PER_S)

bool console_is_running(const struct console *console)
{
    return console->act != NULL && console->act->acting.running != NULL;
}

/* For who sits at the shell by now. One that does not read must not hold up the run. */
static void say_outside(const char *text)
{
    struct pollfd shell = {.fd = STDOUT_FILENO, .events = POLLOUT};
    if (poll(&shell, 1, 0) == 1 && (shell.revents & (POLLERR | POLLHUP)) == 0) {
        (void)printf("farshore: %s\n", text);
        (void)fflush(stdout);
    }
}

/* Was the same key pressed a moment ago? Else it asks. */
static bool is_second(int64_t *first_mono_ns)
{
    int64_t now = clock_mono_ns();
    bool is_sure = *first_mono_ns != 0 && now - *first_mono_ns < AGAIN_NS;
    *first_mono_ns = is_sure ? 0 : now;
    return is_sure;
}

/* ---- the form ---- */

static int64_t asks_for_ns(const struct act *act)
{
    return act->touched_mono_ns + ACT_CLOSES_NS - clock_mono_ns();
}

/* The run that stopped here was taken up by another console. */
static bool went_on_elsewhere(const struct console *console)
{
    const struct model *model = session_model(console->session);
    struct run_view here;
    struct run_view runs[RUN_PLACES];

    view_runs(model, runs);
    return console->act->acting.running == NULL && view_run(model, RUN_HERE, &here) &&
           runs[RUN_HERE].run == NULL;
}

/* Ours, while it goes on or may go on; else whatever happened last, here or elsewhere. */
static enum run_place choose_place(const struct console *console)
{
    const struct model *model = session_model(console->session);
    struct run_view here;
    struct run_view there;
    bool has_here = view_run(model, RUN_HERE, &here);

    if (console->act->acting.running != NULL || (has_here && here.state == ACT_STOPPED) ||
        !view_run(model, RUN_ELSEWHERE, &there)) {
        return RUN_HERE;
    }
    bool is_going_on = there.state == ACT_RUNNING && !there.is_lost;
    return !has_here || is_going_on || there.for_ns < here.for_ns ? RUN_ELSEWHERE : RUN_HERE;
}

static void add_place(struct ui_form *form)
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

/* With its choices, or with the sentence of the one that was chosen. */
static void fill(struct console *console)
{
    struct act *act = console->act;
    struct acting *acting = &act->acting;
    const struct model *model = session_model(console->session);
    struct run_view run;
    char stream[STREAM_REF_BYTES];

    if (went_on_elsewhere(console)) {
        acting->place = RUN_ELSEWHERE;
        acting->how = '\0';
    }
    if (acting->running != NULL && !acting->is_told) {
        acting->how = '\0';
        run_form_begin(acting->options.reread, acting->is_stopping, &act->shown);
    } else if (run_form(model, acting->place, &act->shown) && acting->place == RUN_HERE &&
               view_run(model, RUN_HERE, &run)) {
        add_place(&act->shown);
        run_form_stream(model, RUN_HERE, stream, sizeof(stream));
        bool is_asked = acting->running == NULL && run.state == ACT_STOPPED;
        acting->how = is_asked ? acting->how : '\0';
        if (acting->how != '\0') {
            run_form_ask(&run, acting->how, stream, &act->shown);
            if (acting->how == 's') {
                run_skips_show(&acting->skips, run.run, stream, &act->shown);
            }
            act->shown.left_ns = asks_for_ns(act);
        } else {
            run_form_choices(&run, stream, acting->running != NULL, acting->is_stopping,
                             &act->shown);
            if (acting->is_explained && is_asked) {
                run_form_explain(&act->shown);
            }
        }
    }
}

void run_open_form(struct console *console, char how)
{
    struct act *act = console->act;

    act->form = ACT_FORM_RUN;
    act->acting.how = how;
    act->acting.place = choose_place(console);
    act->touched_mono_ns = clock_mono_ns();
    fill(console);
    ui_open_form(console->ui, &act->shown, "");
    act_watch(console);
}

void run_refresh(struct console *console)
{
    struct act *act = console->act;
    char how = act->acting.how;

    if (how != '\0' && asks_for_ns(act) <= 0) {
        run_open_form(console, '\0');
        ui_say(console->ui, SEV_WARN, "nobody has typed the sentence; nothing was sent");
        return;
    }
    fill(console);
    if (how == act->acting.how) {
        ui_set_form(console->ui, &act->shown);
    } else { /* it is no longer stopped: what was typed is for nothing */
        run_open_form(console, '\0');
    }
}

/* ---- a run ---- */

static void on_told(void *context, const struct run_news *news)
{
    struct console *console = context;
    struct acting *acting = &console->act->acting;
    char text[512];
    acting->is_told = true;
    if (acting->is_left && news->has_ended) {
        (void)snprintf(text, sizeof(text), "%-7s  %.100s%s%.300s",
                       names_outcome.words[news->outcome], news->plan->id,
                       news->text[0] != '\0' ? ": " : "", news->text);
        say_outside(text);
    }
    act_refresh(console);
}

static void forget(struct acting *acting)
{
    journal_story_free(acting->story);
    acting->story = NULL;
    acting->running = NULL;
    acting->is_stopping = false;
}

static void on_ended(void *context, const struct running_end *end)
{
    struct console *console = context;
    struct acting *acting = &console->act->acting;
    char text[ERR_TEXT_BYTES + 64];

    (void)snprintf(text, sizeof(text), "%s  %.400s%s", names_run_result.words[end->result],
                   end->text, running_end_suffix(end));
    struct running *running = acting->running;
    if (acting->is_left) {
        say_outside(text);
        if (end->result == RESULT_STOPPED) {
            say_outside("farshore shows where it stopped, and goes on with it");
        }
        ev_break(console->loop, EVBREAK_ALL);
    } else {
        ui_say(console->ui, end->result == RESULT_DONE ? SEV_OK : SEV_WARN, text);
    }
    running_free(running);
    forget(acting);
    if (end->result != RESULT_STOPPED) { /* one that stopped before it may wait to go on */
        console->act->unfinished.is_wanted = true;
        act_watch(console);
    }
    act_refresh(console);
}

/* Whatever form was open. NULL: nothing is in the way. */
static const char *why_not(const struct console *console)
{
    return arm_left_ns(console) > 0 ? NULL : "this console is read-only: A arms it";
}

void run_begin(struct console *console)
{
    struct acting *acting = &console->act->acting;
    struct err err = {0};
    const char *obstacle = why_not(console);
    const struct running_order order = {
        .loop = console->loop,
        .session = console->session,
        .config = console->options->config,
        .options = &acting->options,
        .asked = &acting->ask.asked,
        .story = acting->story,
        .hooks = {.context = console, .told = on_told, .ended = on_ended}};

    acting->is_told = acting->is_explained = false;
    acting->leaving_mono_ns = 0;
    text_copy(acting->reason, sizeof(acting->reason), console->act->arming.reason);
    acting->options.reason = acting->reason;
    if (obstacle != NULL || running_begin(&acting->running, &order, &err) != ST_OK) {
        forget(acting);
        act_close_form(console, SEV_WARN, obstacle != NULL ? obstacle : err.text);
        return;
    }
    run_open_form(console, '\0');
}

void run_confirmed(struct console *console, const char *sentence)
{
    struct act *act = console->act;
    struct acting *acting = &act->acting;

    memset(&acting->options, 0, sizeof(acting->options));
    ask_words(&acting->ask, act->ask.asked.request.verb, session_model(console->session),
              act->ask.given);
    for (size_t i = 0; i < act->waiver_count; i++) {
        text_copy(acting->waived[i], sizeof(acting->waived[i]), act->waived[i]);
        acting->ask.asked.waivers[i].id = acting->waived[i];
    }
    text_copy(acting->sentence, sizeof(acting->sentence), sentence);
    text_copy(acting->hash, sizeof(acting->hash), act->hash);
    acting->options.waive.count = act->waiver_count;
    acting->options.confirm = acting->sentence;
    acting->options.hash = acting->hash;
    acting->options.assert_death = acting->ask.death;
    run_begin(console);
}

/* ---- when it is left ---- */

bool run_may_leave(struct console *console)
{
    struct acting *acting = &console->act->acting;

    if (acting->running == NULL || is_second(&acting->leaving_mono_ns)) {
        return true;
    }
    ui_say(console->ui, SEV_WARN,
           "a run is going on: q again leaves, and it goes on without a screen");
    return false;
}

void run_to_its_end(struct console *console)
{
    struct acting *acting = &console->act->acting;

    acting->is_left = true;
    while (acting->running != NULL) {
        int signal = console->tty.ended_by;
        bool is_stopped = signal == SIGTERM || signal == SIGINT;
        if (is_stopped) {
            running_stop(acting->running);
        }
        say_outside(is_stopped ? "the run stops behind its step"
                               : "the run goes on; Ctrl-C stops it behind its step");
        ev_run(console->loop, 0); /* until it ends, or a signal comes */
    }
}

void run_finish(struct console *console)
{
    run_stopped_finish(console);
    running_free(console->act->acting.running);
    forget(&console->act->acting);
}
