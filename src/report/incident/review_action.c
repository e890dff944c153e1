/*
 * review_action.c - the runs in a recording, and the outcome of each step.
 *
 * How:   a run is reported with all of its steps when it begins, and then with each change. A
 *        step's last report counts. A run belongs to the incident in which it began, or else to the
 *        nearest one; a run that follows up a failover belongs to that failover's, however late.
 * See:   include/farshore/core/events/events_run.h
 */
#include "farshore/report/review_action.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/incident.h"
#include "farshore/core/formats/plan_phase.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/health/view_still_down.h"
#include "farshore/core/plan/verb.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_applications.h"
#include "farshore/core/views/view_run.h"
#include "review_impl.h"

#define MISSING_NAMED 2                  /* applications */
#define RUN_NEWS_NS (5 * NS_PER_S)       /* a run that is reported later has not just begun */
#define CONFIG_POLLED_NS (15 * NS_PER_S) /* by then a promoted stream is known as such */

static void replace_text(char **slot, const char *text)
{
    free(*slot);
    *slot = copy_text(text);
}

static struct review_action *find_action(const struct review *review, const char *run)
{
    for (size_t i = 0; i < review->action_tally.count; i++) {
        if (text_equal(review->actions[i].run, run)) {
            return &review->actions[i];
        }
    }
    return NULL;
}

static bool is_failover(const char *verb)
{
    return verb_name_has(verb, VERB_LOSES_MESSAGES) && !verb_name_has(verb, VERB_RECLAIMS);
}

bool review_is_reconcile(const struct review_action *action)
{
    return text_equal(action->verb, name_of(&names_plan_verb, VERB_RECONCILE));
}

/* True if this new run is the incident's failover, and the loss was sampled before it began. */
static bool begins_failover(const struct review *review, const struct review_incident *incident,
                            const struct evt_run *event, struct instant begin)
{
    const struct review_action *earlier = &review->actions[incident->failover_index];
    for (size_t i = 0; is_set(incident->failover_loss.at) && i < earlier->step_tally.count; i++) {
        if (earlier->steps[i].state == ACT_STEP_DONE &&
            step_class_of(earlier->steps[i].id).role == STEP_ROLE_RESUMES_WRITES) {
            return false;
        }
    }
    return is_failover(event->verb) && event->state != ACT_REFUSED &&
           instant_after(begin, incident->begin) > 0 && instant_after(begin, review->begin) > 0 &&
           (is_set(incident->promoted) || event->age_ns < RUN_NEWS_NS);
}

static void take_run(struct review *review, const struct model *model, const struct evt_run *event,
                     struct instant now)
{
    struct review_incident *open = review->watch->open;
    struct review_action *row = find_action(review, event->run);
    if (row == NULL) {
        row = tally_add(&review->actions, &review->action_tally, sizeof(*row), REVIEW_ACTIONS);
        if (row == NULL) {
            return;
        }
        row->run = copy_text(event->run);
        row->begin = instant_before(now, event->age_ns);
        if (open != NULL && begins_failover(review, open, event, row->begin) &&
            review_take_failover_loss(review->watch, model, event)) {
            open->failover_index = review->action_tally.count - 1;
        }
    }
    replace_text(&row->verb, event->verb);
    const char *from = event->from;
    const char *to = event->to;
    run_switch_route(event->verb, &from, &to);
    if (run_has_route(event->verb)) {
        replace_text(&row->from, from);
        replace_text(&row->to, to);
    }
    replace_text(&row->operator_name, event->operator_name);
    replace_text(&row->host, event->host);
    replace_text(&row->reason, event->reason);
    replace_text(&row->sentence, event->sentence);
    replace_text(&row->text, event->text);
    replace_text(&row->counts, event->counts);
    if (event->is_here || (event->state == ACT_RUNNING && row->state != ACT_RUNNING)) {
        replace_text(&row->totals, NULL); /* another process has taken the run over */
    }
    row->state = event->state;
    row->planned_steps = event->steps;
    memset(&row->end, 0, sizeof(row->end));
    if (event->state != ACT_RUNNING) {
        row->end = instant_before(now, event->age_ns);
    }
}

/* Steps are mostly reported in the order of the plan first, so that each is in the row of its index. */
static struct review_step *step_row(struct review_action *action, const struct evt_step *event)
{
    size_t count = action->step_tally.count;
    if (event->index >= 0 && event->index < (int64_t)count &&
        text_equal(action->steps[event->index].id, event->id)) {
        return &action->steps[event->index];
    }
    action->is_unordered = action->is_unordered || event->index != (int64_t)count;
    for (size_t i = 0; action->is_unordered && i < count; i++) {
        if (text_equal(action->steps[i].id, event->id)) {
            return &action->steps[i];
        }
    }
    return tally_add(&action->steps, &action->step_tally, sizeof(*action->steps), RUN_STEPS_MOST);
}

static void take_next_states(struct review_action *action, const struct evt_step *event)
{
    static const char letters[] = STEP_LETTERS;
    int64_t count = (int64_t)strlen(event->next_states);
    for (size_t i = 0; event->index >= 0 && i < action->step_tally.count; i++) {
        struct review_step *row = &action->steps[i];
        if (row->index <= event->index || row->index - event->index > count) {
            continue;
        }
        const char *letter = strchr(letters, event->next_states[row->index - event->index - 1]);
        if (letter != NULL && letter - letters != (ptrdiff_t)row->state) {
            row->state = (enum act_step_state)(letter - letters);
            row->when = (struct instant){0};
            row->code = row->took_ns = 0;
            replace_text(&row->text, NULL);
            replace_text(&row->counts, NULL);
        }
    }
}

static void take_step(struct review *review, const struct evt_step *event, struct instant now)
{
    struct review_action *action = find_action(review, event->run);
    struct review_step *row = action != NULL ? step_row(action, event) : NULL;
    if (row == NULL) {
        return;
    }
    replace_text(&row->id, event->id);
    replace_text(&row->title, event->title);
    if (event->text != NULL || row->state != event->state) { /* a summary has no results */
        replace_text(&row->text, event->text);
        replace_text(&row->counts, event->counts);
    }
    bool is_timed = event->state != ACT_STEP_NOT_STARTED && event->age_ns >= 0;
    if (is_timed) {
        row->when = instant_before(now, event->age_ns);
    } else if (row->state != event->state) { /* a journal has no times; keep a known one */
        row->when = (struct instant){0};
    }
    if (action->first_failure.id == NULL && step_has_failed(event->id, event->state)) {
        action->first_failure = (struct review_step){
            .id = copy_text(event->id), .text = copy_text(event->text), .when = row->when};
    }
    row->state = event->state;
    row->code = event->code;
    row->took_ns = event->took_ns;
    row->index = event->index;
    if (event->next_states != NULL) {
        take_next_states(action, event);
    }
}

static void take_applications(struct review *review, const struct model *model, struct instant now)
{
    struct applications_view view;
    char text[APPLICATIONS_TEXT_BYTES];
    view_applications(model, &view);
    struct review_action *row = view.has_move ? find_action(review, view.run) : NULL;
    if (row == NULL || row->are_applications_back ||
        (!view.is_working && is_set(row->applications_at) &&
         instant_after(now, row->applications_at) < NS_PER_S)) {
        return;
    }
    (void)view_applications_text(model, MISSING_NAMED, text);
    replace_text(&row->applications, text);
    row->applications_at = now;
    row->are_applications_back = view.is_working;
}

/* The alarm is raised RUN_NO_WRITES_NS after the last write, so a new stall counts from then. */
static void take_stall(struct review *review, const struct model *model, struct instant now)
{
    struct review_action *action = &review->actions[review->action_tally.count - 1];
    struct review_stall *stall = &action->stall;
    struct alarms_view alarms;
    if (action->state != ACT_RUNNING || !run_is_planned(run_traits_of(action->verb))) {
        return;
    }
    view_alarms(model, &alarms);
    uint32_t streams = alarms.counts[ALARM_NO_WRITES];
    if (streams == 0) {
        return;
    }
    if (stall->stream == NULL) {
        stall->stream = copy_text(alarms.first[ALARM_NO_WRITES].stream);
        stall->begin = stall->end = instant_before(now, RUN_NO_WRITES_NS);
    }
    stall->stalled_ns += wide_clamp(instant_after(now, stall->end), 0, RUN_NO_WRITES_NS);
    stall->streams = streams > stall->streams ? streams : stall->streams;
    stall->end = now;
}

/* Until a failover has settled, the streams that it moves look as if it had left them. */
static bool is_failing_over(const struct review *review, struct instant now)
{
    const struct review_action *action = &review->actions[review->action_tally.count - 1];
    return verb_name_has(action->verb, VERB_LOSES_MESSAGES) && action->state != ACT_REFUSED &&
           (action->state == ACT_RUNNING || instant_after(now, action->end) < CONFIG_POLLED_NS);
}

static void take_left_behind(struct review *review, const struct model *model, struct instant now)
{
    struct review_incident *incident = review->watch->open;
    struct still_down first;
    char name[VIEW_QUALIFIED_BYTES];
    if (incident == NULL) {
        return;
    }
    struct review_left_behind *left = &incident->left_behind;
    if (is_failing_over(review, now)) {
        /* This run may move them after all. One that finds them up is about another outage. */
        *left = is_set(left->back) ? *left : (struct review_left_behind){0};
        return;
    }
    if (is_set(left->back) && is_set(review->watch->calm)) {
        return; /* an election after the recovery does not prolong the outage */
    }
    uint32_t count = view_still_down(model, &first);
    if (count > left->count) {
        const char *account = view_has_several_accounts(model) ? first.account : NULL;
        text_copy(left->first, sizeof(left->first), view_qualified(account, first.stream, name));
        left->count = count;
    }
    if (count > 0) {
        left->back = (struct instant){0};
    } else if (left->count > 0 && !is_set(left->back) && view_still_down_is_over(model)) {
        left->back = now;
    }
}

void review_take_action(struct review *review, const struct model *model, const struct event *event,
                        struct instant now)
{
    if (event->type == EVT_RUN && event->u.run.run != NULL) {
        take_run(review, model, &event->u.run, now);
    } else if (event->type == EVT_STEP && event->u.step.id != NULL) {
        take_step(review, &event->u.step, now);
    } else if (event->type == EVT_RUN_TOTALS) {
        struct review_action *action = find_action(review, event->u.run_totals.run);
        if (action != NULL) {
            replace_text(&action->totals, event->u.run_totals.totals);
        }
    } else if (review->action_tally.count > 0) {
        take_applications(review, model, now);
        if (event->type == EVT_TICK) {
            take_stall(review, model, now);
            take_left_behind(review, model, now);
        }
    }
}

void review_free_actions(struct review *review)
{
    for (size_t i = 0; i < review->action_tally.count; i++) {
        struct review_action *row = &review->actions[i];
        char *const texts[] = {row->run,           row->verb,         row->from,   row->to,
                               row->operator_name, row->host,         row->reason, row->sentence,
                               row->text,          row->applications, row->totals, row->counts};
        for (size_t t = 0; t < ARRAY_COUNT(texts); t++) {
            free(texts[t]);
        }
        for (size_t s = 0; s < row->step_tally.count; s++) {
            free(row->steps[s].id);
            free(row->steps[s].title);
            free(row->steps[s].text);
            free(row->steps[s].counts);
        }
        free(row->steps);
        free(row->stall.stream);
        free(row->first_failure.id);
        free(row->first_failure.text);
    }
    free(review->actions);
}

/* The incident in which the run began, or the nearest that began or ended shortly before or after. */
static struct review_incident *nearest_incident(struct review *review, struct instant begin)
{
    struct review_incident *nearest = NULL;
    int64_t least_ns = INT64_MAX;
    for (size_t i = 0; i < review->incident_tally.count; i++) {
        struct review_incident *incident = &review->incidents[i];
        int64_t before_ns = instant_after(incident->begin, begin);
        int64_t after_ns = is_set(incident->end) ? instant_after(begin, incident->end) : 0;
        int64_t apart_ns = before_ns > after_ns ? before_ns : after_ns;
        if (before_ns <= REVIEW_LEAD_NS && after_ns <= INCIDENT_CALM_NS && apart_ns < least_ns) {
            nearest = incident;
            least_ns = apart_ns;
        }
    }
    return nearest;
}

void review_assign_actions(struct review *review)
{
    const struct review_incident *moved = NULL; /* failed over, and not yet protected again */
    for (size_t i = 0; i < review->action_tally.count; i++) {
        struct review_action *action = &review->actions[i];
        struct review_incident *nearest = nearest_incident(review, action->begin);
        bool follows_up =
            moved != NULL && instant_after(action->begin, moved->begin) > 0 &&
            verb_name_has(action->verb, VERB_AFTER_FAILOVER | VERB_RECLAIMS | VERB_RETIRES);
        action->incident = follows_up ? moved : nearest;
        if (follows_up && action->state == ACT_DONE &&
            verb_name_has(action->verb, VERB_DEMOTES | VERB_RETIRES)) {
            moved = NULL;
        }
        if (nearest != NULL && is_failover(action->verb) && action->state != ACT_REFUSED) {
            moved = nearest;
            nearest->failover = nearest->failover != NULL ? nearest->failover : action;
        }
    }
    for (size_t i = 0; i < review->incident_tally.count; i++) {
        struct review_incident *incident = &review->incidents[i];
        if (incident->failover != NULL && is_set(incident->failover_loss.at)) {
            incident->failover = &review->actions[incident->failover_index];
        }
    }
}

bool review_is_of(const struct review_action *action, const struct review_incident *incident)
{
    return action->incident == incident;
}
