/*
 * run_events.c - what a run does, as events on its session's bus.
 *
 * Why:   progress, the STOPPED form, replay and the recording all show the same.
 * Rules: an event is on the bus before the request of its step leaves, and behind its outcome; the
 *        journal alone is what a run goes on from.
 * See:   include/farshore/core/events_run.h
 */
#include "farshore/base/clock.h"
#include "running_impl.h"

static void put(struct session *session, enum event_type type, const struct event *body)
{
    struct event event = *body;
    event.type = type;
    bus_put(session_bus(session), &event);
}

/* A run as it stands, and who makes it. */
struct teller {
    struct session *session;
    const char *run, *verb, *from, *to, *operator_name, *host, *reason, *sentence;
    size_t steps;
};

static void put_run(const struct teller *teller, enum act_state state, int64_t age_ns,
                    const char *text)
{
    put(teller->session, EVT_RUN,
        &(struct event){.u.run = {.run = teller->run,
                                  .verb = teller->verb,
                                  .from = teller->from,
                                  .to = teller->to,
                                  .operator_name = teller->operator_name,
                                  .host = teller->host,
                                  .state = state,
                                  .is_here = true,
                                  .steps = (int64_t)teller->steps,
                                  .age_ns = age_ns,
                                  .text = text,
                                  .reason = teller->reason,
                                  .sentence = teller->sentence}});
}

static struct teller teller_of(const struct running *running)
{
    const struct plan_request *request = &running->order.asked->request;
    const struct plan *plan = running->plan;
    return (struct teller){.session = running->order.session,
                           .run = running->run,
                           .verb = names_plan_verb.words[request->verb],
                           .from = plan != NULL ? plan->from : request->from,
                           .to = plan != NULL ? plan->to : request->to,
                           .operator_name = running->user,
                           .host = running->host,
                           .reason = running->order.options->reason,
                           .sentence = running->order.story != NULL
                                           ? running->order.story->head.sentence
                                           : running->order.options->confirm,
                           .steps = running->judged.step_count};
}

static void put_step(struct session *session, const char *run, size_t index,
                     const struct plan_step *plan, const struct evt_step *rest)
{
    struct event event = {.u.step = *rest};
    event.u.step.run = run;
    event.u.step.id = plan->id;
    event.u.step.index = (int64_t)index;
    event.u.step.title = plan->title;
    put(session, EVT_STEP, &event);
}

/* As its journal has it: at an unknown time. */
static void put_story_step(struct session *session, const char *run, size_t index,
                           const struct journal_step *step)
{
    static const enum act_step_state states[] = {[STEP_NOT_STARTED] = ACT_STEP_NOT_STARTED,
                                                 [STEP_UNSURE] = ACT_STEP_UNSURE,
                                                 [STEP_DONE] = ACT_STEP_DONE};
    put_step(
        session, run, index, &step->plan,
        &(struct evt_step){
            .state = states[step->state], .code = step->code, .age_ns = -1, .text = step->text});
}

/* ---- a run that is being made ---- */

static void tell_begin(struct running *running, void *context)
{
    const struct journal_story *story = running->story;
    const struct teller teller = teller_of(running);
    (void)context;
    if (running->order.options->reread) { /* nothing begins: it stays where it stopped */
        put_run(&teller, ACT_STOPPED, 0, "only reading what became of it");
    } else {
        put_run(&teller, ACT_RUNNING, 0, NULL);
    }
    if (running->had_lock) {
        put(running->order.session, EVT_LOCK,
            &(struct event){.u.lock = {.state = LOCK_OURS,
                                       .operator_name = running->user,
                                       .host = running->host,
                                       .run = running->run}});
    }
    for (size_t i = 0; i < running->judged.step_count; i++) {
        if (story != NULL) {
            put_story_step(running->order.session, running->run, i, &story->steps[i]);
        } else {
            put_step(running->order.session, running->run, i, &running->judged.steps[i],
                     &(struct evt_step){.state = ACT_STEP_NOT_STARTED});
        }
    }
    running_share(running);
}

void running_tell_begin(struct running *running)
{
    running_on_loop(running, tell_begin, NULL);
}

static void tell_step(struct running *running, void *context)
{
    static const enum act_step_state states[] = {[OUTCOME_OK] = ACT_STEP_DONE,
                                                 [OUTCOME_REFUSED] = ACT_STEP_REFUSED,
                                                 [OUTCOME_UNKNOWN] = ACT_STEP_UNSURE};
    const struct run_news *news = context;
    const struct running_hooks *hooks = &running->order.hooks;
    put_step(running->order.session, running->run, news->step, news->plan,
             &(struct evt_step){.state = news->is_undone   ? ACT_STEP_NOT_STARTED
                                         : news->has_ended ? states[news->outcome]
                                                           : ACT_STEP_RUNNING,
                                .code = news->code,
                                .took_ns = news->took_ns,
                                .text = news->text});
    running_share(running);
    if (hooks->told != NULL) {
        hooks->told(hooks->context, news);
    }
}

void running_tell_step(void *context, const struct run_news *news)
{
    struct run_news copy = *news;
    running_on_loop(context, tell_step, &copy);
}

enum act_state running_state_of(const struct running *running)
{
    static const enum act_state states[] = {
        [RESULT_DONE] = ACT_DONE, [RESULT_STOPPED] = ACT_STOPPED, [RESULT_REFUSED] = ACT_REFUSED};
    return states[running->report.result];
}

void running_tell_end(struct running *running)
{
    const struct teller teller = teller_of(running);
    if (running->had_lock) {
        put(running->order.session, EVT_LOCK, &(struct event){.u.lock = {.state = LOCK_FREE}});
    }
    if (running->run[0] != '\0') {
        put_run(&teller, running_state_of(running), 0, running->report.text);
    }
}

/* ---- one that was interrupted ---- */

static struct teller teller_of_story(struct session *session, const struct journal_story *story)
{
    const struct journal_head *head = &story->head;
    return (struct teller){.session = session,
                           .run = head->run,
                           .verb = head->verb,
                           .from = head->from,
                           .to = head->to,
                           .operator_name = head->operator_,
                           .host = head->host,
                           .reason = head->reason,
                           .sentence = head->sentence,
                           .steps = story->step_count};
}

void running_tell_story(struct session *session, const struct journal_story *story)
{
    const struct teller teller = teller_of_story(session, story);
    int64_t age_ns = clock_wall_ns() - story->last_at_ns;
    put_run(&teller, ACT_STOPPED, age_ns > 0 ? age_ns : 0, "it was interrupted");
    for (size_t i = 0; i < story->step_count; i++) {
        put_story_step(session, story->head.run, i, &story->steps[i]);
    }
}

void running_tell_ended(struct session *session, const struct journal_story *story)
{
    const struct teller teller = teller_of_story(session, story);
    int64_t age_ns = clock_wall_ns() - story->last_at_ns;
    put_run(&teller, story->state == RUN_DONE ? ACT_DONE : ACT_GIVEN_UP, age_ns > 0 ? age_ns : 0,
            story->text);
    for (size_t i = 0; i < story->step_count; i++) {
        put_story_step(session, story->head.run, i, &story->steps[i]);
    }
}

void running_tell_given_up(struct session *session, const struct journal_story *story)
{
    const struct teller teller = teller_of_story(session, story);
    put_run(&teller, ACT_GIVEN_UP, 0, "what was done stays");
}
