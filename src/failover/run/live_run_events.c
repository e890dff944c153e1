/*
 * live_run_events.c - post a run's progress as events on its session's bus.
 *
 * Why:   the progress display, the STOPPED form, the recording and replay then all show the same.
 * Rules: a step's event is posted before its request is sent, and again after its outcome. A run
 *        resumes from its journal, never from these events.
 * See:   include/farshore/core/events/events_run.h
 */
#include "farshore/base/clock.h"
#include "farshore/core/plan/estimate.h"
#include "farshore/feeds/run_watch.h"
#include "live_run_impl.h"
#include <stdio.h>
#include <string.h>

static void post_event(struct session *session, enum event_type type, const struct event *body)
{
    struct event event = *body;
    event.type = type;
    bus_put(session_bus(session), &event);
}

/* The fields that all EVT_RUN events of a run share. */
struct run_header {
    struct session *session;
    const char *run, *verb, *from, *to, *operator_name, *host, *reason, *sentence, *counts;
    size_t steps;
    int64_t link_ns;
    bool has_failed_again;
    const struct run_stop *stop; /* NULL none */
};

static const char *except_of(const struct run_stop *stop)
{
    return stop != NULL && stop->except[0] != '\0' ? stop->except : NULL;
}

static void put_run(const struct run_header *header, enum act_state state, int64_t age_ns,
                    const char *text)
{
    const struct run_stop *stop = state == ACT_STOPPED ? header->stop : NULL;
    post_event(header->session, EVT_RUN,
               &(struct event){.u.run = {.run = header->run,
                                         .verb = header->verb,
                                         .from = header->from,
                                         .to = header->to,
                                         .operator_name = header->operator_name,
                                         .host = header->host,
                                         .state = state,
                                         .is_here = true,
                                         .steps = (int64_t)header->steps,
                                         .age_ns = age_ns,
                                         .link_ns = header->link_ns,
                                         .text = text,
                                         .reason = header->reason,
                                         .sentence = header->sentence,
                                         .counts = state == ACT_DONE ? header->counts : NULL,
                                         .is_lasting = stop != NULL && stop->is_lasting,
                                         .except = except_of(stop),
                                         .has_failed_again =
                                             state == ACT_STOPPED && header->has_failed_again}});
}

static struct run_header header_of(const struct live_run *live)
{
    const struct plan_request *request = &live->order.asked->request;
    const struct plan *plan = live->plan;
    return (struct run_header){.session = live->order.session,
                               .run = live->run,
                               .verb = names_plan_verb.words[request->verb],
                               .from = plan != NULL ? plan->from : request->from,
                               .to = plan != NULL ? plan->to : request->to,
                               .operator_name = live->user,
                               .host = live->host,
                               .reason = live->order.options->reason,
                               .sentence = live->order.logged != NULL
                                               ? live->order.logged->head.sentence
                                               : live->order.options->confirm,
                               .steps = live->judged.step_count,
                               .stop = &live->report.stop,
                               .has_failed_again = live->has_failed_again};
}

static void put_step(struct session *session, const char *run, size_t index,
                     const struct plan_step *plan, const struct evt_step *rest)
{
    struct event event = {.u.step = *rest};
    event.u.step.run = run;
    event.u.step.id = plan->id;
    event.u.step.index = (int64_t)index;
    event.u.step.title = plan->title;
    post_event(session, EVT_STEP, &event);
}

/* Post a step's state from the journal, with an unknown time. A running run will try its refused steps again. */
static void put_journal_step(struct session *session, const char *run, size_t index,
                             const struct journal_step *step, bool is_stopped)
{
    static const enum act_step_state states[] = {[STEP_NOT_STARTED] = ACT_STEP_NOT_STARTED,
                                                 [STEP_UNSURE] = ACT_STEP_UNSURE,
                                                 [STEP_DONE] = ACT_STEP_DONE};
    bool is_refused = is_stopped && step->state == STEP_NOT_STARTED && step->failures > 0;
    put_step(session, run, index, &step->plan,
             &(struct evt_step){.state = is_refused ? ACT_STEP_REFUSED : states[step->state],
                                .code = step->code,
                                .age_ns = -1,
                                .text = step->text,
                                .counts = step->counts});
}

/* ---- a run in progress ---- */

#define STEPS_PER_CALL 2048 /* which take the loop a few milliseconds */

/* evt_run.link_ns. A resumed run has done an unknown part of its copies. */
static int64_t link_time_ns(const struct live_run *live)
{
    struct estimate estimate = {0};
    if (live->plan != NULL && !verb_has(live->plan->verb, VERB_LOSES_MESSAGES)) {
        estimate_plan(&live->judged, &estimate_default_limits, alloc_heap(), &estimate);
    }
    return !estimate_needs_link(&estimate)                     ? 0
           : estimate.total.is_partial || live->logged != NULL ? -1
                                                               : estimate.total.ns;
}

static void emit_run(struct live_run *live)
{
    struct run_header header = header_of(live);
    header.link_ns = link_time_ns(live);
    if (live->order.options->reread) { /* the run stays stopped */
        put_run(&header, ACT_STOPPED, 0, "only checking the results of its steps");
    } else {
        put_run(&header, ACT_RUNNING, 0, NULL);
    }
    if (live->had_lock) {
        post_event(live->order.session, EVT_LOCK,
                   &(struct event){.u.lock = {.state = LOCK_OURS,
                                              .operator_name = live->user,
                                              .host = live->host,
                                              .run = live->run}});
    }
}

/* Post the next steps, and advance *context past them. The first call also posts the run. */
static void emit_begin(struct live_run *live, void *context)
{
    const struct journal_state *logged = live->logged;
    size_t *next = context;
    size_t first = *next, left = live->judged.step_count - first;
    *next += left < STEPS_PER_CALL ? left : STEPS_PER_CALL;
    if (first == 0) {
        emit_run(live);
    }
    for (size_t i = first; i < *next; i++) {
        if (logged != NULL) {
            put_journal_step(live->order.session, live->run, i, &logged->steps[i],
                             live->order.options->reread);
        } else {
            put_step(live->order.session, live->run, i, &live->judged.steps[i],
                     &(struct evt_step){.state = ACT_STEP_NOT_STARTED});
        }
    }
    if (*next == live->judged.step_count) {
        live_run_share(live);
    }
}

void live_run_emit_begin(struct live_run *live)
{
    size_t next = 0;
    do {
        live_run_on_loop(live, emit_begin, &next);
    } while (next < live->judged.step_count);
}

static void emit_step(struct live_run *live, void *context)
{
    static const enum act_step_state states[] = {[OUTCOME_OK] = ACT_STEP_DONE,
                                                 [OUTCOME_REFUSED] = ACT_STEP_REFUSED,
                                                 [OUTCOME_UNKNOWN] = ACT_STEP_UNSURE};
    const struct run_news *news = context;
    const struct live_run_hooks *hooks = &live->order.hooks;
    const struct journal_state *logged = live->order.logged;
    if (news->has_ended && news->outcome != OUTCOME_OK && logged != NULL &&
        news->step < logged->step_count && logged->steps[news->step].failures > 0) {
        live->has_failed_again = true;
    }
    live_run_outage_note(live, news);
    put_step(live->order.session, live->run, news->step, news->plan,
             &(struct evt_step){.state = news->is_undone   ? ACT_STEP_NOT_STARTED
                                         : news->has_ended ? states[news->outcome]
                                                           : ACT_STEP_RUNNING,
                                .code = news->code,
                                .took_ns = news->took_ns,
                                .text = news->text,
                                .counts = news->counts});
    live_run_share(live);
    if (hooks->on_progress != NULL) {
        hooks->on_progress(hooks->context, news);
    }
}

void live_run_emit_step(void *context, const struct run_news *news)
{
    struct run_news copy = *news;
    live_run_on_loop(context, emit_step, &copy);
}

enum act_state live_run_state_of(const struct live_run *live)
{
    static const enum act_state states[] = {
        [RESULT_DONE] = ACT_DONE, [RESULT_STOPPED] = ACT_STOPPED, [RESULT_REFUSED] = ACT_REFUSED};
    return states[live->report.result];
}

static const char *counts_of(const struct live_run *live)
{
    return live->report.counts[0] != '\0' ? live->report.counts : NULL;
}

void live_run_emit_end(struct live_run *live)
{
    struct run_header header = header_of(live);
    header.counts = counts_of(live);
    if (live->had_lock) {
        post_event(live->order.session, EVT_LOCK, &(struct event){.u.lock = {.state = LOCK_FREE}});
    }
    if (live->run[0] != '\0') {
        put_run(&header, live_run_state_of(live), 0, live->report.text);
    }
}

/* ---- a run from a journal ---- */

static struct run_header header_of_journal(struct session *session,
                                           const struct journal_state *logged)
{
    const struct journal_head *head = &logged->head;
    bool has_failed_again = false;
    for (size_t i = 0; i < logged->step_count; i++) {
        has_failed_again = has_failed_again || logged->steps[i].failures > 1;
    }
    return (struct run_header){.session = session,
                               .run = head->run,
                               .verb = head->verb,
                               .from = head->from,
                               .to = head->to,
                               .operator_name = head->operator_,
                               .host = head->host,
                               .reason = head->reason,
                               .sentence = head->sentence,
                               .counts = logged->counts,
                               .steps = logged->step_count,
                               .has_failed_again = has_failed_again};
}

void live_run_emit_journal(struct session *session, const struct journal_state *logged)
{
    struct run_header header = header_of_journal(session, logged);
    int64_t age_ns = clock_wall_ns() - logged->last_at_ns;
    struct run_stop stop;
    run_read_stop(logged, &stop);
    header.stop = &stop;
    put_run(&header, ACT_STOPPED, age_ns > 0 ? age_ns : 0,
            stop.is_lasting ? NULL : "the run was interrupted");
    for (size_t i = 0; i < logged->step_count; i++) {
        put_journal_step(session, logged->head.run, i, &logged->steps[i], true);
    }
}

void live_run_emit_ended(struct session *session, const struct journal_state *logged)
{
    const struct run_header header = header_of_journal(session, logged);
    int64_t age_ns = clock_wall_ns() - logged->last_at_ns;
    put_run(&header, logged->state == RUN_DONE ? ACT_DONE : ACT_GIVEN_UP, age_ns > 0 ? age_ns : 0,
            logged->text);
    for (size_t i = 0; i < logged->step_count; i++) {
        put_journal_step(session, logged->head.run, i, &logged->steps[i], true);
    }
}

void live_run_emit_given_up(struct session *session, const struct journal_state *logged)
{
    const struct run_header header = header_of_journal(session, logged);
    put_run(&header, ACT_GIVEN_UP, 0, "completed steps stay in effect");
}

/* ---- for other consoles and wallboards ---- */

/*
 * The run's whole state goes to the thread of run_copy.h, which sends the newest. Nothing
 * here delays a step, and a failure is reported once and does not stop the run.
 */

#define SHARE_STEP_S 0.0002 /* pause between two states, per step; at most 1 s */
#define SHARE_AGAIN_S 2.5   /* by then the model has counted the last step for its stream */

static void warn_copy_failed(struct live_run *live, const char *why)
{
    char text[ERR_TEXT_BYTES];
    if (!live->has_copy_error) {
        live->has_copy_error = true;
        (void)snprintf(text, sizeof(text),
                       "cannot copy the journal to FARSHORE_JOURNAL; the run continues: %.200s",
                       why);
        session_note(live->order.session, SEV_WARN, "run", text);
    }
}

static void share(struct live_run *live, const struct evt_run *end)
{
    TEXT_BUF(text);
    run_value_print(session_model(live->order.session), live->host, end, &text);
    if (!text.has_failed && text.length > 0) {
        run_copy_state(live->copy, text.text);
    }
}

void live_run_share_begin(struct live_run *live, const struct permit *permit, struct lock *lock,
                          const struct journal *journal)
{
    const struct run_copy_options options = {.api = live->api,
                                             .permit = permit,
                                             .lock = lock,
                                             .region = live->lock_region,
                                             .run = live->run,
                                             .path = journal_path(journal),
                                             .is_resumed = live->order.logged != NULL};
    (void)run_copy_begin(&live->copy, &options, NULL);
}

static void on_share_pause(struct ev_loop *, ev_timer *timer, int)
{
    struct live_run *live = timer->data;
    if (live->is_share_due) {
        live_run_share(live);
    }
}

static void on_share_again(struct ev_loop *, ev_timer *timer, int)
{
    share(timer->data, NULL);
}

void live_run_share(struct live_run *live)
{
    char why[ERR_TEXT_BYTES];
    live->is_share_due = ev_is_active(&live->share_pause);
    if (live->copy == NULL || live->is_share_due) {
        return;
    }
    share(live, NULL);
    if (run_copy_error(live->copy, why, sizeof(why))) {
        warn_copy_failed(live, why);
    }
    double pause_s = SHARE_STEP_S * live->judged.step_count;
    ev_timer_init(&live->share_pause, on_share_pause, pause_s < 1 ? pause_s : 1, 0.);
    live->share_pause.data = live;
    ev_timer_start(live->order.loop, &live->share_pause);
    ev_timer_stop(live->order.loop, &live->share_again);
    ev_timer_init(&live->share_again, on_share_again, SHARE_AGAIN_S, 0.);
    live->share_again.data = live;
    ev_timer_start(live->order.loop, &live->share_again);
}

static void share_end(struct live_run *live, void *)
{
    ev_timer_stop(live->order.loop, &live->share_pause);
    ev_timer_stop(live->order.loop, &live->share_again);
    share(live, &(struct evt_run){.state = live_run_state_of(live),
                                  .text = live->report.text,
                                  .counts = counts_of(live),
                                  .is_lasting = live->report.stop.is_lasting,
                                  .except = except_of(&live->report.stop),
                                  .has_failed_again = live->has_failed_again});
}

void live_run_share_end(struct live_run *live)
{
    struct err err = {0};
    if (live->copy == NULL) {
        return;
    }
    live_run_on_loop(live, share_end, NULL);
    if (run_copy_end(live->copy, &err) != ST_OK) {
        char *text = live->report.text;
        size_t length = strlen(text);
        (void)snprintf(text + length, sizeof(live->report.text) - length,
                       "; the journal is only on this machine: %.200s", err.text);
    }
    live->copy = NULL;
}

struct ended_run {
    const struct journal_state *logged;
    struct strbuf state;
};

static void print_ended(struct live_run *live, void *context)
{
    struct ended_run *ended = context;
    live_run_emit_ended(live->order.session, ended->logged);
    run_value_print(session_model(live->order.session), live->host, NULL, &ended->state);
}

void live_run_share_ended(struct live_run *live, const struct permit *permit,
                          const struct journal_state *logged)
{
    const struct run_copy_options options = {
        .api = live->api, .permit = permit, .region = live->lock_region, .run = live->run};
    struct ended_run ended = {.logged = logged};
    strbuf_init(&ended.state, alloc_heap());
    live_run_on_loop(live, print_ended, &ended);
    if (!ended.state.has_failed && ended.state.length > 0) {
        (void)run_copy_last_state(&options, ended.state.text, NULL);
    }
    strbuf_destroy(&ended.state);
}
