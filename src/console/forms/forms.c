/*
 * console_form.c - danger keys, and the form of a plan on the live model.
 *
 * Why:   what was true when a form opened need not be true when it is confirmed.
 * How:   each second plan and guards are made anew, with what console_query.c asked a moment ago, and the
 *        form is shown so. Every WARN that may be waived stands in the sentence by its id.
 * Rules: one key sends nothing. Who is not armed is asked for a reason first, and then comes here. An
 *        open form closes 60 s after the last key, and 5 minutes after it opened.
 * See:   plan_form.c; docs/ACTING.md
 */
#include <stdlib.h>
#include <string.h>

#include "console_act.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "plan_form.h"

/* ---- open and close ---- */

static bool needs_seconds(const struct act *act)
{
    return act->form != ACT_FORM_NONE || act->arming.state == ARM_ON || act->unfinished.is_wanted ||
           act->unfinished.wants_form;
}

static void on_second(struct ev_loop *loop, ev_timer *timer, int events)
{
    struct console *console = timer->data;
    (void)events;
    arm_second(console);
    run_look_for_unfinished(console);
    if (console->act->form == ACT_FORM_PLAN) {
        hearing_go_on(console);
    }
    act_refresh(console);
    if (!needs_seconds(console->act)) {
        ev_timer_stop(loop, timer);
    }
}

void act_watch(struct console *console)
{
    ev_timer *timer = &console->act->second;

    if (!ev_is_active(timer)) {
        ev_timer_init(timer, on_second, 1., 1.);
        timer->data = console;
        ev_timer_start(console->loop, timer);
    }
}

void act_close_form(struct console *console, enum severity severity, const char *why)
{
    console->act->form = ACT_FORM_NONE;
    ui_close_form(console->ui);
    if (why[0] != '\0') {
        ui_say(console->ui, severity, why);
    }
}

void act_open_plan(struct console *console, enum action action, const char *words)
{
    struct act *act = console->act;
    unsigned verb = 0;

    if (!name_value(&names_plan_verb, action_info(action)->name, &verb)) {
        return;
    }
    ask_words(&act->ask, (enum plan_verb)verb, session_model(console->session), words);
    act->form = ACT_FORM_PLAN;
    act->touched_mono_ns = act->made_mono_ns = clock_mono_ns();
    act->hearing.is_heard = false;
    memset(&act->shown, 0, sizeof(act->shown));
    ui_open_form(console->ui, &act->shown, "");
    act_watch(console);
    hearing_go_on(console);
    act_refresh(console);
}

/* ---- each second ---- */

static void take_facts(struct console *console, char *unrecorded, size_t bytes,
                       struct plan_facts *out)
{
    const struct act *act = console->act;

    *out = act->hearing.is_heard
               ? act->hearing.facts
               : (struct plan_facts){.lock = {.age_ns = -1}, .last_run = {.age_ns = -1}};
    out->is_armed = act->arming.state == ARM_ON;
    out->armed_left_ns = arm_left_ns(console);
    out->reason = act->arming.reason;
    out->death_reason = act->ask.death;
    bool is_kept = session_keeps_record(console->session, unrecorded, bytes);
    out->journal.is_recorded = is_kept ? TRI_YES : TRI_NO;
    out->journal.unrecorded = unrecorded;
}

/* What no guard knows stays among them: G10 then says what is wrong with it. */
static void add_waived(const struct ask *ask, struct plan_facts *facts, struct plan_waiver *out)
{
    for (size_t i = 0; i < ask->waived_count && facts->waiver_count < OPTIONS_LIST; i++) {
        size_t at = 0;
        while (at < facts->waiver_count && strcmp(out[at].id, ask->waived[i]) != 0) {
            at++;
        }
        if (at == facts->waiver_count) {
            out[facts->waiver_count++].id = ask->waived[i];
        }
    }
}

/* Judged twice: what may be waived makes the sentence, and with it nothing else may be in the way. */
static void make_form(struct console *console, const struct plan *plan, struct plan_facts *facts)
{
    struct act *act = console->act;
    struct plan_waiver *waivers = act->ask.asked.waivers;
    const struct model *model = session_model(console->session);
    struct guard_report first;
    struct guard_report report;
    struct strbuf sentence;

    facts->waivers = waivers;
    facts->waiver_count = 0;
    add_waived(&act->ask, facts, waivers);
    guard_judge(model, facts, plan, GUARD_ALL, alloc_heap(), &first);
    size_t count = guard_waivable(&first, waivers, OPTIONS_LIST);
    facts->waiver_count = count < OPTIONS_LIST ? count : OPTIONS_LIST;
    add_waived(&act->ask, facts, waivers);
    strbuf_init(&sentence, alloc_heap());
    plan_sentence(plan, facts->waivers, facts->waiver_count, &sentence);
    facts->typed = sentence.text;
    act->waiver_count = facts->waiver_count;
    for (size_t i = 0; i < act->waiver_count; i++) {
        text_copy(act->waived[i], sizeof(act->waived[i]), facts->waivers[i].id);
    }
    guard_judge(model, facts, plan, GUARD_ALL, alloc_heap(), &report);
    plan_form(plan, &report, sentence.has_failed ? "" : sentence.text, &act->shown);
    guard_report_end(&report);
    guard_report_end(&first);
    strbuf_destroy(&sentence);
}

static void refresh_plan(struct console *console)
{
    struct act *act = console->act;
    struct plan_facts facts;
    char unrecorded[256];

    take_facts(console, unrecorded, sizeof(unrecorded), &facts);
    struct plan *plan =
        plan_make(session_model(console->session), &facts, &act->ask.asked.request, alloc_heap());
    if (plan == NULL) {
        act_close_form(console, SEV_WARN, "no memory for the plan");
        return;
    }
    plan_hash(plan, act->hash);
    make_form(console, plan, &facts);
    plan_destroy(plan);
    if (!act->hearing.is_heard) {
        text_copy(act->shown.locked, sizeof(act->shown.locked), "the servers are being asked");
    } else if (clock_mono_ns() - act->hearing.heard_mono_ns > ACT_OLD_NS) {
        text_copy(act->shown.locked, sizeof(act->shown.locked),
                  "the servers have not answered for more than 5 seconds");
    }
}

void act_refresh(struct console *console)
{
    struct act *act = console->act;
    int64_t now = clock_mono_ns();
    int64_t left_ns = act->touched_mono_ns + ACT_CLOSES_NS - now;
    int64_t plan_left_ns = act->made_mono_ns + PLAN_EXPIRES_NS - now;

    if (act->form == ACT_FORM_RUN) {
        run_refresh(console);
        console->wants_draw = true;
        return;
    }
    if (act->form == ACT_FORM_NONE || act->arming.state == ARM_OPENING) {
        return;
    }
    left_ns = left_ns < plan_left_ns ? left_ns : plan_left_ns;
    if (left_ns <= 0) {
        act_close_form(console, SEV_WARN, "the form has closed by itself; nothing was sent");
        return;
    }
    if (act->form == ACT_FORM_PLAN) {
        refresh_plan(console);
        if (act->form != ACT_FORM_PLAN) {
            return; /* no memory */
        }
    } else {
        arm_fill(console);
    }
    act->shown.left_ns = left_ns;
    ui_set_form(console->ui, &act->shown);
    console->wants_draw = true;
}

/* ---- what ui asks ---- */

/* Arming is for what begins; a run that was confirmed has a right of its own. */
static void disarm(struct console *console)
{
    const struct act *act = console->act;
    bool is_armed = act->arming.state == ARM_ON;

    if (act->acting.running != NULL) {
        ui_say(console->ui, SEV_WARN,
               is_armed ? "read-only again, but the run GOES ON: :run stops it"
                        : "this console is read-only, but its run GOES ON: :run stops it");
    } else {
        ui_say(console->ui, SEV_INFO, is_armed ? "read-only again" : "this console is read-only");
    }
    arm_stop(console, "read-only again: disarmed");
}

void console_danger(void *context, enum action action, const char *words)
{
    struct console *console = context;
    struct act *act = console->act;

    if (action == ACTION_DISARM) {
        disarm(console);
    } else if (action == ACTION_RUN || act->acting.running != NULL) {
        run_open_form(console, '\0'); /* one at a time: what runs is what there is to see */
        act->unfinished.is_wanted = act->acting.running == NULL;
    } else if (action == ACTION_ARM) {
        act->next = ACTION_NONE;
        arm_open_form(console, words);
    } else if (act->arming.state != ARM_ON) {
        act->next = action;
        text_copy(act->next_words, sizeof(act->next_words), words);
        arm_open_form(console, "");
    } else {
        act_open_plan(console, action, words);
    }
}

static void copy_plan(struct console *console)
{
    struct strbuf text;

    strbuf_init(&text, alloc_heap());
    ui_form_report(&console->act->shown, &text);
    ui_copy(console->ui, text.text);
    strbuf_destroy(&text);
}

void console_form(void *context, enum ui_form_answer answer, const char *text)
{
    struct console *console = context;
    struct act *act = console->act;

    if (answer == FORM_CANCEL && act->form == ACT_FORM_RUN && act->acting.how != '\0') {
        run_open_form(console, '\0');
        ui_say(console->ui, SEV_INFO, "nothing was sent");
    } else if (answer == FORM_CANCEL) {
        bool is_run = act->form == ACT_FORM_RUN;
        arm_cancel(console);
        act_close_form(console, SEV_INFO,
                       is_run ? ":run shows it again" : "closed; nothing was sent");
    } else if (answer == FORM_CHOICE && act->form == ACT_FORM_RUN) {
        run_choose(console, text[0]);
    } else if (answer == FORM_CHOICE && act->form == ACT_FORM_PLAN) {
        copy_plan(console);
    } else if (answer == FORM_ACT && act->form == ACT_FORM_RUN) {
        run_answer(console, text);
    } else if (answer == FORM_ACT && act->form == ACT_FORM_ARM) {
        arm_answer(console, text);
    } else if (answer == FORM_ACT && act->form == ACT_FORM_PLAN) {
        run_confirmed(console, text);
    }
}

void console_touched(struct console *console)
{
    if (console->act != NULL) {
        console->act->touched_mono_ns = clock_mono_ns();
    }
}

/* ---- with the console ---- */

bool console_act_begin(struct console *console)
{
    console->act = calloc(1, sizeof(*console->act));
    if (console->act != NULL) {
        console->act->arming.cancel_fd = -1;
    }
    return console->act != NULL;
}

void console_act_start(struct console *console)
{
    if (console->act != NULL) {
        console->act->unfinished.is_wanted = true;
        act_watch(console);
    }
}

bool console_may_leave(struct console *console)
{
    return console->act == NULL || run_may_leave(console);
}

void console_leave_run(struct console *console)
{
    if (console_is_running(console)) {
        ev_prepare_stop(console->loop, &console->before_sleep);
        arm_stop(console, "the console was left"); /* the run has logins of its own */
        screen_loop_leave(&console->tty);
        (void)signal(SIGTSTP, SIG_IGN); /* perhaps between a fence and a promotion */
        term_destroy(console->term);
        console->term = NULL;
        run_to_its_end(console);
    }
}

void console_act_end(struct console *console)
{
    if (console->act != NULL) {
        ev_timer_stop(console->loop, &console->act->second);
        run_finish(console);
        hearing_finish(console);
        arm_finish(console);
        free(console->act);
        console->act = NULL;
    }
}
