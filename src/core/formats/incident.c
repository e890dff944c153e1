/*
 * incident.c - the events at which a review stops, and their descriptions.
 */
#include "farshore/core/formats/incident.h"

#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/formats/names.h"

static void join(struct incident *out, const char *const *parts)
{
    size_t length = 0;
    out->text[0] = '\0';
    for (; *parts != NULL; parts++) {
        text_copy(out->text + length, sizeof(out->text) - length, *parts);
        length += strlen(out->text + length);
    }
}

static const char *or_nothing(const char *text)
{
    return text != NULL ? text : "";
}

/* A run or step that is reported this late does not belong at that point of the timeline. */
#define ACTION_NEWS_NS (10 * INT64_C(1000000000))

/* The text begins with the verb or step id, from which the timeline takes its label. */
static bool action_of(const struct event *event, struct incident *out)
{
    out->kind = "action";
    if (event->type == EVT_RUN && event->u.run.age_ns < ACTION_NEWS_NS) {
        const struct evt_run *run = &event->u.run;
        bool has_text = run->text != NULL && run->text[0] != '\0';
        join(out, (const char *const[]){
                      run->verb != NULL ? run->verb : "run", " ", or_nothing(run->to), " ",
                      name_of(&names_act_state, run->state), " by ", or_nothing(run->operator_name),
                      has_text ? ": " : "", or_nothing(run->text), NULL});
        return true;
    }
    if (event->type == EVT_STEP && event->u.step.age_ns >= 0 &&
        event->u.step.age_ns < ACTION_NEWS_NS &&
        (event->u.step.state == ACT_STEP_UNSURE || event->u.step.state == ACT_STEP_REFUSED)) {
        const struct evt_step *step = &event->u.step;
        join(out, (const char *const[]){or_nothing(step->id), " ",
                                        name_of(&names_act_step_state, step->state), ": ",
                                        or_nothing(step->text), NULL});
        return true;
    }
    return false;
}

bool incident_is_harm(const char *kind)
{
    return text_equal(kind, INCIDENT_FAILURE) || text_equal(kind, INCIDENT_PROBLEM) ||
           text_equal(kind, INCIDENT_RECOVERY);
}

bool incident_of(const struct event *event, struct incident *out)
{
    if (event->type == EVT_RUN || event->type == EVT_STEP) {
        return action_of(event, out);
    }
    if (event->type == EVT_VERDICT) {
        const struct evt_verdict *verdict = &event->u.verdict;
        out->kind = "verdict";
        join(out, (const char *const[]){or_nothing(verdict->region), " ",
                                        name_of(&names_verdict, verdict->before), " -> ",
                                        name_of(&names_verdict, verdict->after), NULL});
        return true;
    }
    if (event->type == EVT_HARM) {
        const struct evt_harm *harm = &event->u.harm;
        out->kind = harm->is_any_failing ? INCIDENT_FAILURE
                    : harm->is_over      ? INCIDENT_RECOVERY
                                         : INCIDENT_PROBLEM;
        join(out,
             (const char *const[]){harm->is_over ? "ended: " : "", or_nothing(harm->text), NULL});
        return true;
    }
    if (event->type == EVT_FAULT) {
        out->kind = "fault";
        join(out, (const char *const[]){or_nothing(event->u.fault.words), NULL});
        return true;
    }
    if (event->type == EVT_MARK) {
        out->kind = "mark";
        join(out, (const char *const[]){or_nothing(event->u.mark.text), NULL});
        return true;
    }
    if (event->type == EVT_NOTE && event->u.note.severity == SEV_CRIT) {
        out->kind = "note";
        join(out, (const char *const[]){or_nothing(event->u.note.text), NULL});
        return true;
    }
    return false;
}
