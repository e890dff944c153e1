/*
 * tracker.c - notices about the regions' verdicts, and the observer's loss of contact.
 *
 * Only OK resolves a region's incident. BLIND and UNKNOWN say nothing about the region, so they neither
 * trigger nor resolve it, and neither does a DEGRADED that a run intends. An observer that reaches no region at all has one incident for that.
 */
#include "farshore/webhooks/tracker.h"

#include <stdio.h>
#include <stdlib.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "tracker_impl.h"

#define LOCKOUT_NS (3 * NS_PER_S) /* within which all servers disconnect an expired login */

struct tracker *tracker_new(int64_t hold_ns, struct notice_sink sink)
{
    struct tracker *tracker = calloc(1, sizeof(*tracker));
    if (tracker != NULL) {
        tracker->hold_ns = hold_ns;
        tracker->sink = sink;
    }
    return tracker;
}

void tracker_free(struct tracker *tracker)
{
    free(tracker);
}

/* NULL if the table is full. */
static struct region_topic *find_region(struct tracker *tracker, const char *name,
                                        enum notice_audience audience)
{
    for (size_t i = 0; i < tracker->region_count; i++) {
        if (text_equal(tracker->regions[i].name, name) &&
            tracker->regions[i].audience == audience) {
            return &tracker->regions[i];
        }
    }
    if (tracker->region_count == ARRAY_COUNT(tracker->regions)) {
        return NULL;
    }
    struct region_topic *row = &tracker->regions[tracker->region_count++];
    text_copy(row->name, sizeof(row->name), name);
    row->audience = audience;
    row->verdict = VERDICT_UNKNOWN;
    return row;
}

static int64_t written_at(const struct event *event, int64_t age_ns)
{
    return age_ns >= 0 && age_ns < event->at_ns ? event->at_ns - age_ns : 0;
}

static void inherit_verdict(struct tracker *tracker, const struct event *event,
                            enum notice_audience audience)
{
    struct region_topic *row = find_region(tracker, event->u.past.region, audience);
    int64_t at_ns = written_at(event, event->u.past.age_ns);
    if (row != NULL && !row->topic.is_tracked && at_ns >= row->inherited_at_ns) {
        row->verdict = event->u.past.verdict;
        row->inherited_at_ns = at_ns;
    }
}

void tracker_inherit(struct tracker *tracker, const struct event *event)
{
    if (event->type == EVT_OBSERVER) {
        int64_t at_ns = written_at(event, event->u.observer.age_ns);
        tracker->predecessor_at_ns =
            at_ns > tracker->predecessor_at_ns ? at_ns : tracker->predecessor_at_ns;
    } else if (event->type == EVT_PROBLEM) {
        tracker_inherit_problem(tracker, &event->u.problem);
    } else if (event->type == EVT_PAST && event->u.past.verdict < VERDICT_BLIND) {
        inherit_verdict(tracker, event, NOTICE_FOR_PEOPLE);
        inherit_verdict(tracker, event, NOTICE_FOR_PROGRAMS);
    }
}

/* ---- regions ---- */

static enum notice_severity severity_of(enum verdict verdict, bool has_lasted)
{
    switch (verdict) {
    case VERDICT_OK:
    case VERDICT_RETIRED:
        return NOTICE_INFO;
    case VERDICT_DOWN:
    case VERDICT_FLAPPING:
        return NOTICE_CRITICAL;
    case VERDICT_PARTITION: /* unlike those two, this verdict has no waiting time of its own */
        return has_lasted ? NOTICE_CRITICAL : NOTICE_WARNING;
    case VERDICT_DEGRADED:
    case VERDICT_SUSPECT:
    case VERDICT_UNREACHABLE:
    case VERDICT_BLIND:
    case VERDICT_UNKNOWN:
        break;
    }
    return NOTICE_WARNING;
}

/* NULL unless the region responds, and yet refuses writes. */
static const struct problem *find_refusal(const struct tracker_input *input,
                                          const struct region_view *region)
{
    const struct problem *problem = problems_find(input->problems, &problem_no_writes);
    bool is_here = problem != NULL && region->verdict == VERDICT_DEGRADED &&
                   text_equal(problem->region, region->name);
    return is_here ? problem : NULL;
}

/* People get no recovery that may not last, and no verdict whose cause is posted at once. */
static bool is_held_back(const struct tracker *tracker, const struct tracker_input *input,
                         const struct region_topic *row, const struct region_view *region,
                         const struct problem *refusal)
{
    const struct problem_list *list = input->problems;
    if (row->audience != NOTICE_FOR_PEOPLE || row->was_down) {
        return false;
    }
    if (region->verdict == VERDICT_OK) {
        return row->topic.severity != NOTICE_INFO && region->for_ns < input->clear_ns;
    }
    for (size_t i = 0; region->verdict == VERDICT_DEGRADED && i < list->count; i++) {
        const struct problem *problem = &list->at[i];
        if (problem->kind == &problem_region && text_equal(problem->subject, region->name)) {
            const struct problem_kind *cause = (refusal != NULL ? refusal : problem)->hidden_by;
            return (cause != NULL && cause->webhook.after_ns == 0) ||
                   tracker_is_aftermath(tracker, input, problem);
        }
    }
    return false;
}

static bool is_news(const struct tracker *tracker, const struct region_topic *row,
                    const struct region_view *region, enum notice_severity severity)
{
    bool is_tracked = row->topic.is_tracked;
    bool may_be_blind =
        tracker->has_no_contact || (region->conn == CONN_LOST && region->for_ns < LOCKOUT_NS);
    bool is_blip = region->blip == BLIP_INTENDED ||
                   (region->blip == BLIP_BRIEF && row->audience == NOTICE_FOR_PEOPLE);
    if (region->verdict == VERDICT_BLIND ||
        (region->verdict == VERDICT_DEGRADED && (may_be_blind || is_blip))) {
        return false;
    }
    if (region->verdict == VERDICT_UNKNOWN) {
        return is_tracked && row->verdict != VERDICT_UNKNOWN && !tracker->has_no_contact &&
               region->for_ns >= tracker->hold_ns;
    }
    if (!is_tracked && row->verdict == VERDICT_DOWN && region->verdict == VERDICT_SUSPECT) {
        return region->for_ns / 2 > tracker->hold_ns; /* a restart begins the hold again */
    }
    return !is_tracked || region->verdict != row->verdict || severity > row->topic.severity;
}

static void update_region(struct tracker *tracker, const struct tracker_input *input,
                          const struct region_view *region, enum notice_audience audience)
{
    struct region_topic *row = find_region(tracker, region->name, audience);
    bool has_lasted = region->for_ns >= tracker->hold_ns;
    const struct problem *refusal = find_refusal(input, region);
    bool is_unwritable = has_lasted && refusal != NULL;
    enum notice_severity severity =
        is_unwritable ? NOTICE_CRITICAL : severity_of(region->verdict, has_lasted);
    if (row == NULL || !tracker_owns(input, &row->topic) ||
        !is_news(tracker, row, region, severity) ||
        is_held_back(tracker, input, row, region, refusal)) {
        return;
    }
    bool has_previous = row->topic.is_tracked || row->verdict != VERDICT_UNKNOWN;
    bool is_same = has_previous && row->verdict == region->verdict;
    bool is_ok = region->verdict == VERDICT_OK || region->verdict == VERDICT_RETIRED;
    struct notice notice = {.kind = NOTICE_VERDICT,
                            .audience = audience,
                            .severity = severity,
                            .is_resolved = is_ok,
                            .may_be_open = !row->topic.is_closed,
                            .is_quiet = is_ok && (is_same || !has_previous),
                            .at_ns = region->since_at_ns > 0 ? region->since_at_ns : input->at_ns};
    if (!row->topic.is_tracked && has_previous) {
        row->topic.peak = severity_of(row->verdict, true);
    }
    text_copy(notice.subject, sizeof(notice.subject), region->name);
    text_copy(notice.state, sizeof(notice.state), name_of(&names_verdict, region->verdict));
    text_copy(notice.previous, sizeof(notice.previous),
              has_previous ? name_of(&names_verdict, row->verdict) : "");
    text_copy(notice.detail, sizeof(notice.detail), is_unwritable ? refusal->text : region->reason);
    int length = snprintf(notice.summary, sizeof(notice.summary), "Region %s (%s) is %s%s",
                          row->name, name_of(&names_region_role, region->role),
                          is_same ? "still " : "", name_of(&names_verdict, region->verdict));
    if (has_previous && !is_same) {
        (void)snprintf(notice.summary + length, sizeof(notice.summary) - (size_t)length,
                       "; it was %s", name_of(&names_verdict, row->verdict));
    }
    row->was_down = !is_ok && (row->was_down || row->verdict == VERDICT_DOWN ||
                               region->verdict == VERDICT_DOWN);
    row->verdict = region->verdict;
    tracker_report(tracker, input, &row->topic, &notice);
}

/* ---- the observer's contact ---- */

static void measure_contact(struct tracker *tracker, const struct tracker_input *input)
{
    bool has_contact = false;
    /* Probes alone can keep a region DEGRADED while no server accepts the view login. */
    for (size_t i = 0; i < input->region_count && !input->has_no_connection; i++) {
        enum verdict verdict = input->regions[i].verdict;
        has_contact = has_contact || verdict == VERDICT_OK || verdict == VERDICT_DEGRADED ||
                      verdict == VERDICT_PARTITION || verdict == VERDICT_FLAPPING;
    }
    if (!has_contact && !tracker->has_no_contact) {
        tracker->no_contact_mono_ns = input->mono_ns;
    }
    tracker->has_no_contact = !has_contact;
}

static void update_contact(struct tracker *tracker, const struct tracker_input *input)
{
    struct topic *topic = &tracker->contact;
    if (!tracker_owns(input, topic)) {
        return;
    }
    bool was_blind = topic->is_tracked && topic->severity == NOTICE_CRITICAL;
    int64_t for_ns = input->mono_ns - tracker->no_contact_mono_ns;
    if (tracker->has_no_contact && !was_blind && for_ns >= tracker->hold_ns) {
        struct notice notice = {.kind = NOTICE_BLIND,
                                .severity = NOTICE_CRITICAL,
                                .at_ns = input->at_ns - for_ns,
                                .state = "BLIND",
                                .summary = "The observer reaches no region",
                                .detail =
                                    "Its own network or logins have failed, or every region has. "
                                    "Check from another machine before you fail over."};
        text_copy(notice.previous, sizeof(notice.previous), topic->is_tracked ? "OK" : "");
        tracker_report(tracker, input, topic, &notice);
    } else if (!tracker->has_no_contact && (was_blind || !topic->is_tracked)) {
        struct notice notice = {.kind = NOTICE_BLIND,
                                .is_resolved = true,
                                .may_be_open = true,
                                .is_quiet = !was_blind,
                                .at_ns = input->at_ns,
                                .state = "OK",
                                .previous = "BLIND",
                                .summary = "The observer reaches a region again"};
        tracker_report(tracker, input, topic, &notice);
    }
}

bool tracker_update(struct tracker *tracker, const struct tracker_input *input)
{
    if (!tracker->has_begun || input->is_standing_by) {
        tracker->active_at_ns = input->at_ns;
    }
    if (!tracker->has_begun) {
        tracker->has_begun = true;
        tracker->begun_mono_ns = input->mono_ns;
    }
    measure_contact(tracker, input);
    if (input->mono_ns - tracker->begun_mono_ns < TRACKER_SETTLE_NS) {
        return false;
    }
    update_contact(tracker, input);
    for (size_t i = 0; i < input->region_count; i++) {
        update_region(tracker, input, &input->regions[i], NOTICE_FOR_PEOPLE);
        update_region(tracker, input, &input->regions[i], NOTICE_FOR_PROGRAMS);
    }
    tracker_update_problems(tracker, input);
    tracker_update_check(tracker, input);
    tracker_update_run(tracker, input);
    tracker_release(tracker, input);
    return tracker->pending_count > 0;
}
