/*
 * forms.c - handle the keys that may change the deployment, and refresh the open form.
 *
 * Rules: a single key never sends a change. If the console is not armed, the arming form opens
 *        first. A form stays open until it is answered; a plan's form also closes when arming expires.
 * See:   forms_plan.c; docs/guide/console.md "Acting from the console"
 */
#include "forms.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/net/turn.h"
#include "forms_impl.h"
#include "marked_form.h"

#define COUNTDOWN_NS (2 * NS_PER_MINUTE) /* a plan's form shows this much of arming's end */
#define RUN_PAUSE_S 0.2                  /* between two refreshes of a running run's form */

/* ---- open and close ---- */

static bool needs_timer(const struct forms *forms)
{
    return forms->form != OPEN_FORM_NONE || forms->arming.state == ARM_ON ||
           forms->unfinished.is_wanted || forms->unfinished.wants_form;
}

static void on_second(struct ev_loop *loop, ev_timer *timer, int)
{
    struct forms *forms = timer->data;
    arm_second(forms);
    run_find_unfinished(forms);
    if (forms->form == OPEN_FORM_PLAN && !fact_query_start(forms)) {
        planning_start(forms); /* otherwise the fetched facts start it */
    }
    forms_refresh(forms);
    if (!needs_timer(forms)) {
        ev_timer_stop(loop, timer);
    }
}

void forms_watch(struct forms *forms)
{
    ev_timer *timer = &forms->second;

    if (!ev_is_active(timer)) {
        ev_timer_init(timer, on_second, 1., 1.);
        timer->data = forms;
        ev_timer_start(forms->host.loop, timer);
    }
}

void forms_dismiss(struct forms *forms, enum severity severity, const char *why)
{
    forms->form = OPEN_FORM_NONE;
    ui_close_form(forms->host.ui);
    if (why[0] != '\0') {
        ui_show_message(forms->host.ui, severity, why);
    }
}

/* ---- refresh ---- */

static void on_run_refresh(struct ev_loop *loop, ev_timer *timer, int)
{
    struct forms *forms = timer->data;
    if (turn_defers(loop, &forms->run_waits)) {
        ev_timer_set(timer, 0., 0.);
        ev_timer_start(loop, timer);
    } else if (forms->form == OPEN_FORM_RUN) {
        run_refresh(forms);
        forms->host.redraw(forms->host.context);
    }
}

/* A large run reports hundreds of steps a second, and its form reads all of its steps. */
static void refresh_run(struct forms *forms)
{
    ev_timer *timer = &forms->run_refresh;

    if (forms->current.live == NULL) {
        run_refresh(forms);
        forms->host.redraw(forms->host.context);
    } else if (!ev_is_active(timer) && !ev_is_pending(timer)) {
        ev_timer_init(timer, on_run_refresh, RUN_PAUSE_S, 0.);
        ev_set_priority(timer, EV_MINPRI); /* after the iteration's other work */
        timer->data = forms;
        ev_timer_start(forms->host.loop, timer);
    }
}

void forms_refresh(struct forms *forms)
{
    int64_t armed_ns = arm_left_ns(forms);

    if (forms->form == OPEN_FORM_RUN) {
        refresh_run(forms);
        return;
    }
    if (forms->form == OPEN_FORM_NONE || forms->arming.state == ARM_OPENING) {
        return;
    }
    if (forms->form == OPEN_FORM_PLAN) {
        session_note_plan(forms->host.session);
        (void)planning_fill(forms);
    } else if (forms->form == OPEN_FORM_APPROVAL) {
        approval_form_fill(forms);
    } else {
        arm_fill(forms);
    }
    forms->shown.left_ns = forms->form == OPEN_FORM_PLAN && armed_ns < COUNTDOWN_NS ? armed_ns : -1;
    ui_set_form(forms->host.ui, &forms->shown);
    forms->host.redraw(forms->host.context);
}

/* ---- requests from the UI ---- */

/* Disarming only prevents new actions. A confirmed run has its own permit and continues. */
static void disarm(struct forms *forms)
{
    bool is_armed = forms->arming.state == ARM_ON;

    if (forms->current.live != NULL) {
        ui_show_message(forms->host.ui, SEV_WARN,
                        is_armed
                            ? "read-only again, but the run CONTINUES; stop it in :run"
                            : "this console is read-only, but its run CONTINUES; stop it in :run");
    } else {
        ui_show_message(forms->host.ui, SEV_INFO,
                        is_armed ? "read-only again" : "this console is read-only");
    }
    arm_stop(forms, "read-only again: disarmed");
}

void forms_on_danger(struct forms *forms, enum action action, const char *words)
{
    if (action == ACTION_DISARM) {
        disarm(forms);
    } else if (action == ACTION_RUN || forms->current.live != NULL) {
        run_open_form(forms, RUN_KEY_NONE); /* while a run is active, any action opens its form */
        forms->unfinished.is_wanted = forms->current.live == NULL;
    } else if (action == ACTION_ARM) {
        forms->next = ACTION_NONE;
        arm_open_form(forms, words);
    } else if (forms->arming.state != ARM_ON) {
        forms->next = action;
        text_copy(forms->next_words, sizeof(forms->next_words), words);
        arm_open_form(forms, "");
    } else {
        forms_open_plan(forms, action, words);
    }
}

static void copy_plan(struct forms *forms)
{
    TEXT_BUF(text);
    ui_form_report(&forms->shown, &text);
    ui_copy(forms->host.ui, text.text);
}

static void choose_in_plan(struct forms *forms, char key)
{
    if (key == FORM_KEY_NAMES) {
        planning_toggle_names(forms);
    } else if (key == FORM_KEY_OTHERS) {
        planning_take_offer(forms);
    } else if (key == FORM_KEY_COPY) {
        copy_plan(forms);
    } else {
        enum plan_page page = key == FORM_KEY_CHECKS ? PLAN_PAGE_CHECKS : PLAN_PAGE_STEPS;
        forms->page = forms->page == page ? PLAN_PAGE_SUMMARY : page;
        forms_refresh(forms);
    }
}

/* The form on the screen is up to a second old, and older after a suspension. */
static void confirm_plan(struct forms *forms, const char *phrase)
{
    if (planning_fill(forms)) {
        run_confirmed(forms, phrase);
        marked_form_release(forms);
    } else {
        forms_refresh(forms);
        ui_show_message(forms->host.ui, SEV_WARN, "nothing was done: the form is out of date");
    }
}

void forms_on_answer(struct forms *forms, enum ui_form_answer answer, const char *text)
{
    if (answer == FORM_CANCEL && forms->form == OPEN_FORM_RUN &&
        forms->current.choice != RUN_KEY_NONE) {
        run_open_form(forms, RUN_KEY_NONE);
        ui_show_message(forms->host.ui, SEV_INFO, "nothing was sent");
    } else if (answer == FORM_CANCEL) {
        bool is_run = forms->form == OPEN_FORM_RUN;
        arm_cancel(forms);
        forms_dismiss(forms, SEV_INFO,
                      is_run                            ? ":run shows the run again"
                      : approval_form_is_sending(forms) ? "the decision was already sent"
                                                        : "closed; nothing was sent");
    } else if (answer == FORM_CHOICE && forms->form == OPEN_FORM_RUN) {
        run_choose(forms, text[0]);
    } else if (answer == FORM_CHOICE && forms->form == OPEN_FORM_PLAN) {
        choose_in_plan(forms, text[0]);
    } else if (answer == FORM_ACT && forms->form == OPEN_FORM_RUN) {
        run_answer(forms, text);
    } else if (answer == FORM_ACT && forms->form == OPEN_FORM_ARM) {
        arm_answer(forms, text);
    } else if (answer == FORM_ACT && forms->form == OPEN_FORM_PLAN) {
        confirm_plan(forms, text);
    } else if (answer == FORM_ACT && forms->form == OPEN_FORM_APPROVAL) {
        approval_form_answer(forms, text);
    }
}

/* ---- creation and shutdown ---- */

enum fs_status forms_open(struct forms **out, const struct forms_host *host, struct err *err)
{
    struct forms *forms = *out = calloc(1, sizeof(*forms));
    if (forms == NULL) {
        return err_no_memory(err);
    }
    forms->host = *host;
    strbuf_init(&forms->reasons, alloc_heap());
    strbuf_init(&forms->planning.job.reasons, alloc_heap());
    strbuf_init(&forms->risks, alloc_heap());
    strbuf_init(&forms->planning.job.risks, alloc_heap());
    forms->arming.cancel_fd = -1;
    forms->unfinished.is_wanted = true;
    forms_watch(forms);
    return ST_OK;
}

void forms_close(struct forms *forms)
{
    if (forms != NULL) {
        ev_timer_stop(forms->host.loop, &forms->second);
        run_finish(forms);
        ev_timer_stop(forms->host.loop, &forms->run_refresh);
        planning_finish(forms);
        fact_query_finish(forms);
        tail_query_finish(forms);
        approval_form_finish(forms);
        arm_finish(forms);
        strbuf_destroy(&forms->reasons);
        strbuf_destroy(&forms->risks);
        free(forms);
    }
}
