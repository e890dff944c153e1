/*
 * tracker_problems.c - a notice when a problem begins, changes its state or severity, and ends.
 *
 * Rules: an incident stays open while its problem is an effect, is clearing, or cannot be judged,
 *        as by an observer that reaches no region.
 *        An observer that starts ends the incidents that its predecessor may have left open.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "tracker_impl.h"

#define AFTERMATH_NS (15 * NS_PER_S)

static enum notice_kind event_of(const struct problem_kind *kind)
{
    unsigned event = NOTICE_PROBLEM;
    if (kind->webhook.event != NULL) {
        (void)name_value(&config_webhook_events, kind->webhook.event, &event);
    }
    return (enum notice_kind)event;
}

static void print_subject(const struct problem_kind *kind, const char *subject,
                          char out[NOTICE_NAME_BYTES])
{
    bool has_subject = kind->webhook.subject == NULL && subject != NULL && subject[0] != '\0';
    (void)snprintf(out, NOTICE_NAME_BYTES, "%s%s%.94s",
                   kind->webhook.subject != NULL ? kind->webhook.subject : kind->id,
                   has_subject ? "/" : "", has_subject ? subject : "");
    (void)text_drop_partial(out);
}

static bool is_about(const struct problem_topic *row, const struct problem_kind *kind,
                     const char *subject)
{
    char name[NOTICE_NAME_BYTES];
    print_subject(kind, subject, name);
    return !kind->webhook.is_posted_elsewhere && text_equal(row->subject, name) &&
           event_of(row->kind) == event_of(kind);
}

/* NULL if the kind is not posted here, or the table is full. */
static struct problem_topic *find_topic(struct tracker *tracker, const struct problem_kind *kind,
                                        const char *subject)
{
    struct problem_topic *unused = NULL;
    for (size_t i = 0; i < ARRAY_COUNT(tracker->problems); i++) {
        struct problem_topic *row = &tracker->problems[i];
        if (row->kind == NULL) {
            unused = unused != NULL ? unused : row;
        } else if (is_about(row, kind, subject)) {
            return row;
        }
    }
    if (unused == NULL || kind->webhook.is_posted_elsewhere) {
        return NULL;
    }
    *unused = (struct problem_topic){.kind = kind};
    print_subject(kind, subject, unused->subject);
    return unused;
}

void tracker_inherit_problem(struct tracker *tracker, const struct evt_problem *event)
{
    const struct problem_kind *kind = problem_kind_of(event->kind);
    struct problem_topic *row = kind != NULL ? find_topic(tracker, kind, event->subject) : NULL;
    if (row != NULL && !row->topic.is_tracked) {
        row->is_inherited = true;
    }
}

static enum notice_severity severity_of(const struct problem *problem)
{
    return problem_pages(problem) ? NOTICE_CRITICAL : NOTICE_WARNING;
}

static bool is_open(const struct problem_topic *row)
{
    return row->topic.is_tracked && row->topic.severity != NOTICE_INFO;
}

static bool was_just_there(const struct tracker *tracker, const struct tracker_input *input,
                           const struct problem *problem)
{
    for (size_t i = 0; i < ARRAY_COUNT(tracker->problems); i++) {
        const struct problem_topic *row = &tracker->problems[i];
        if (row->kind != NULL && is_about(row, problem->kind, problem->subject)) {
            return is_open(row) && input->mono_ns - row->seen_mono_ns < AFTERMATH_NS;
        }
    }
    return false;
}

bool tracker_is_aftermath(const struct tracker *tracker, const struct tracker_input *input,
                          const struct problem *effect)
{
    const struct problem_list *list = input->problems;
    for (const struct problem *cause = list->at; cause < list->at + list->count; cause++) {
        if (cause->is_clearing && cause->kind != effect->kind && cause->kind->hides != NULL &&
            cause->kind->hides(cause, effect) && was_just_there(tracker, input, cause)) {
            return !problem_pages(effect);
        }
    }
    return false;
}

static struct notice notice_of(const struct problem_topic *row, int64_t at_ns)
{
    struct notice notice = {.kind = event_of(row->kind), .at_ns = at_ns};
    text_copy(notice.subject, sizeof(notice.subject), row->subject);
    text_copy(notice.previous, sizeof(notice.previous), is_open(row) ? row->state : "");
    return notice;
}

static void report_problem(struct tracker *tracker, const struct tracker_input *input,
                           struct problem_topic *row, const struct problem *problem)
{
    struct notice notice = notice_of(row, is_open(row) ? input->at_ns : problem->since_at_ns);
    notice.severity = severity_of(problem);
    text_copy(notice.state, sizeof(notice.state), problem->state);
    text_copy(notice.summary, sizeof(notice.summary), problem->text);
    problem_print_detail(problem, notice.detail, sizeof(notice.detail));
    size_t length = strlen(notice.detail);
    if (problem->remedy[0] == '\0') {
        (void)snprintf(notice.detail + length, sizeof(notice.detail) - length,
                       "%sRun \"farshore status\" for the next step.", length > 0 ? " " : "");
    }
    text_copy(row->state, sizeof(row->state), problem->state);
    text_copy(row->text, sizeof(row->text), problem->text);
    tracker_report(tracker, input, &row->topic, &notice);
}

static void report_end(struct tracker *tracker, const struct tracker_input *input,
                       struct problem_topic *row)
{
    struct notice notice = notice_of(row, input->at_ns);
    notice.is_resolved = true;
    notice.may_be_open = notice.is_quiet = !is_open(row);
    text_copy(notice.state, sizeof(notice.state), "ENDED");
    (void)snprintf(notice.summary, sizeof(notice.summary), "Ended: %s",
                   is_open(row) ? row->text : row->subject);
    row->is_inherited = false;
    tracker_report(tracker, input, &row->topic, &notice);
}

/* Mirrors change between their states all the time, so a new state alone is no news for the event "problem". */
static bool is_news(const struct problem_topic *row, const struct problem *problem)
{
    return !is_open(row) || severity_of(problem) > row->topic.severity ||
           (problem->kind->webhook.event != NULL && !text_equal(row->state, problem->state));
}

/* A kind that has to last is also caused by runs, so its time does not count during one. */
static void follow_problem(struct tracker *tracker, const struct tracker_input *input,
                           struct problem_topic *row, const struct problem *problem)
{
    int64_t after_ns = problem->kind->webhook.after_ns;
    row->seen_mono_ns = input->mono_ns;
    if (!is_news(row, problem) || (input->is_acting && after_ns > 0) ||
        tracker_is_aftermath(tracker, input, problem)) {
        row->is_waiting = false;
        return;
    }
    if (!row->is_waiting) {
        row->is_waiting = true;
        row->waiting_mono_ns = input->mono_ns;
    }
    if (input->mono_ns - row->waiting_mono_ns >= after_ns) {
        row->is_waiting = false;
        report_problem(tracker, input, row, problem);
    }
}

/* The predecessor has listed its problems. Without the bucket, only the kinds with a fixed subject can be ended. */
static bool may_be_open(const struct tracker *tracker, const struct tracker_input *input,
                        const struct problem_topic *row)
{
    if (row->kind->webhook.subject != NULL) {
        return !row->topic.is_tracked && (row->is_inherited || !input->has_bucket);
    }
    return row->is_inherited && !row->topic.is_tracked &&
           input->mono_ns - tracker->begun_mono_ns >= TRACKER_FOUND_NS + row->kind->lasting_ns;
}

static void update_topic(struct tracker *tracker, const struct tracker_input *input,
                         struct problem_topic *row)
{
    const struct problem_list *list = input->problems;
    bool is_listed = tracker->has_no_contact || problems_are_in_doubt(list, row->kind);
    for (size_t i = 0; i < list->count; i++) {
        const struct problem *problem = &list->at[i];
        if (problem->is_accepted || !is_about(row, problem->kind, problem->subject)) {
            continue;
        }
        if (i < list->shown && !problem->is_clearing && problem->severity >= SEV_WARN) {
            follow_problem(tracker, input, row, problem);
            return;
        }
        is_listed = true;
    }
    row->is_waiting = false;
    if (is_listed) {
        return;
    }
    if (is_open(row) || may_be_open(tracker, input, row)) {
        report_end(tracker, input, row);
    } else if (row->kind->webhook.subject == NULL && !row->is_inherited &&
               tracker->pending_count == 0) {
        row->kind = NULL; /* no notice refers to it */
    }
}

void tracker_update_problems(struct tracker *tracker, const struct tracker_input *input)
{
    const struct problem_list *list = input->problems;
    for (const struct problem_kind *const *kind = problem_kinds; *kind != NULL; kind++) {
        if ((*kind)->webhook.subject != NULL) {
            (void)find_topic(tracker, *kind, NULL);
        }
    }
    for (size_t i = 0; i < list->shown; i++) {
        (void)find_topic(tracker, list->at[i].kind, list->at[i].subject);
    }
    for (size_t i = 0; i < ARRAY_COUNT(tracker->problems); i++) {
        struct problem_topic *row = &tracker->problems[i];
        if (row->kind != NULL && tracker_owns(input, &row->topic)) {
            update_topic(tracker, input, row);
        }
    }
}
