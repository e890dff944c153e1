/*
 * review_action.c - the runs in a recording, and the outcome of each step.
 *
 * How:   a run is reported with all of its steps when it begins, and then with each change. A
 *        step's last report counts.
 * See:   include/farshore/core/events_run.h
 */
#include "review_action.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/view_run.h"
#include "review_impl.h"

#define ACTIONS_MOST 64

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

static void take_run(struct review *review, const struct evt_run *event, struct instant now)
{
    struct review_action *row = find_action(review, event->run);
    if (row == NULL) {
        row = tally_add(&review->actions, &review->action_tally, sizeof(*row), ACTIONS_MOST);
        if (row == NULL) {
            return;
        }
        row->run = copy_text(event->run);
        row->begin = instant_before(now, event->age_ns);
    }
    replace_text(&row->verb, event->verb);
    const char *from = event->from;
    const char *to = event->to;
    run_switch_route(event->verb, &from, &to);
    replace_text(&row->from, from);
    replace_text(&row->to, to);
    replace_text(&row->operator_name, event->operator_name);
    replace_text(&row->host, event->host);
    replace_text(&row->reason, event->reason);
    replace_text(&row->sentence, event->sentence);
    replace_text(&row->text, event->text);
    row->state = event->state;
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
    replace_text(&row->text, event->text);
    bool is_timed = event->state != ACT_STEP_NOT_STARTED && event->age_ns >= 0;
    if (is_timed) {
        row->when = instant_before(now, event->age_ns);
    } else if (row->state != event->state) { /* a journal has no times; keep a known one */
        row->when = (struct instant){0};
    }
    row->state = event->state;
    row->code = event->code;
    row->took_ns = event->took_ns;
    row->index = event->index;
    if (event->next_states != NULL) {
        take_next_states(action, event);
    }
}

void review_take_action(struct review *review, const struct event *event, struct instant now)
{
    if (event->type == EVT_RUN && event->u.run.run != NULL) {
        take_run(review, &event->u.run, now);
    } else if (event->type == EVT_STEP && event->u.step.id != NULL) {
        take_step(review, &event->u.step, now);
    }
}

void review_free_actions(struct review *review)
{
    for (size_t i = 0; i < review->action_tally.count; i++) {
        struct review_action *row = &review->actions[i];
        char *const texts[] = {row->run,  row->verb,   row->from,     row->to,  row->operator_name,
                               row->host, row->reason, row->sentence, row->text};
        for (size_t t = 0; t < ARRAY_COUNT(texts); t++) {
            free(texts[t]);
        }
        for (size_t s = 0; s < row->step_tally.count; s++) {
            free(row->steps[s].id);
            free(row->steps[s].title);
            free(row->steps[s].text);
        }
        free(row->steps);
    }
    free(review->actions);
}

static bool is_within(const struct review_action *action, const struct review_incident *incident)
{
    return instant_after(incident->begin, action->begin) <= REVIEW_LEAD_NS &&
           (!is_set(incident->end) || instant_after(action->begin, incident->end) <= 0);
}

bool review_is_of(const struct review *review, const struct review_action *action,
                  const struct review_incident *incident)
{
    if (incident != NULL) {
        return is_within(action, incident);
    }
    for (size_t i = 0; i < review->incident_tally.count; i++) {
        if (is_within(action, &review->incidents[i])) {
            return false;
        }
    }
    return true;
}

const char *review_waived(const struct review_action *action)
{
    const char *at = action->sentence != NULL ? strstr(action->sentence, " waive ") : NULL;
    return at != NULL ? at + strlen(" waive ") : NULL;
}
