/*
 * tracker.c - notices about the regions' verdicts, the harm of a return, and the observer's loss of contact.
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
    } else if (event->type == EVT_PAST_RETURN) {
        tracker->has_inherited_return = true;
    } else if (event->type == EVT_PAST_STREAM && event->u.past_stream.taken_at_ns != 0) {
        tracker->has_inherited_jobs = true;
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

static bool refuses_writes(const struct tracker_input *input, const struct region_view *region)
{
    const struct alarms_view *alarms = input->alarms;
    return region->verdict == VERDICT_DEGRADED && alarms != NULL &&
           alarms->counts[ALARM_NO_WRITES] > 0 &&
           text_equal(alarms->first[ALARM_NO_WRITES].region, region->name);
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
    bool is_unwritable = has_lasted && refuses_writes(input, region);
    enum notice_severity severity =
        is_unwritable ? NOTICE_CRITICAL : severity_of(region->verdict, has_lasted);
    if (row == NULL || !tracker_owns(input, &row->topic) ||
        !is_news(tracker, row, region, severity)) {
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
    char cause[ALARM_TEXT_BYTES];
    if (is_unwritable) {
        alarm_print(cause, &input->alarms->first[ALARM_NO_WRITES],
                    input->alarms->counts[ALARM_NO_WRITES] - 1);
    }
    text_copy(notice.detail, sizeof(notice.detail), is_unwritable ? cause : region->reason);
    int length = snprintf(notice.summary, sizeof(notice.summary), "Region %s (%s) is %s%s",
                          row->name, name_of(&names_region_role, region->role),
                          is_same ? "still " : "", name_of(&names_verdict, region->verdict));
    if (has_previous && !is_same) {
        (void)snprintf(notice.summary + length, sizeof(notice.summary) - (size_t)length,
                       "; it was %s", name_of(&names_verdict, row->verdict));
    }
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

/* ---- the harm of a return, and jobs that a mirror took ---- */

/* Each kind is one incident, because each has its own remedy. */
static void update_harm(struct tracker *tracker, const struct tracker_input *input,
                        enum alarm_kind kind)
{
    static const char *const subjects[ALARM_KINDS] = {[ALARM_TWO_WRITERS] = "two-writers",
                                                      [ALARM_JOBS_TAKEN] = "jobs-taken",
                                                      [ALARM_STOPPED] = "consumer-stopped",
                                                      [ALARM_ERASED] = "writes-erased",
                                                      [ALARM_UNSURE] = "writes-unknown"};
    struct topic *topic = &tracker->harms[kind];
    if (subjects[kind] == NULL || !tracker_owns(input, topic)) {
        return;
    }
    const char *name = name_of(&names_alarm_kind, kind);
    uint32_t count = input->alarms != NULL ? input->alarms->counts[kind] : 0;
    bool was_raised = topic->is_tracked && topic->severity != NOTICE_INFO;
    bool is_of_queue = kind == ALARM_JOBS_TAKEN;
    bool is_inherited = !topic->is_tracked &&
                        (is_of_queue ? tracker->has_inherited_jobs : tracker->has_inherited_return);
    struct notice notice = {.kind = is_of_queue ? NOTICE_QUEUE : NOTICE_RETURN,
                            .at_ns = input->at_ns};
    text_copy(notice.subject, sizeof(notice.subject), subjects[kind]);
    if (count > 0 && !was_raised) {
        char text[ALARM_TEXT_BYTES];
        alarm_print(text, &input->alarms->first[kind], count - 1);
        notice.severity = severity_of_alarm(kind) == SEV_CRIT ? NOTICE_CRITICAL : NOTICE_WARNING;
        text_copy(notice.state, sizeof(notice.state), name);
        (void)snprintf(notice.summary, sizeof(notice.summary), "%s: %s", alarm_label(kind), text);
        (void)snprintf(notice.detail, sizeof(notice.detail),
                       "Run \"farshore status\" for the list, and %s.",
                       alarm_remedy(&input->alarms->first[kind]));
        tracker_report(tracker, input, topic, &notice);
    } else if (count == 0 && (was_raised || is_inherited)) {
        notice.is_resolved = true;
        notice.may_be_open = notice.is_quiet = is_inherited;
        text_copy(notice.state, sizeof(notice.state), "ENDED");
        text_copy(notice.previous, sizeof(notice.previous), name);
        (void)snprintf(notice.summary, sizeof(notice.summary), "The alarm %s has ended",
                       alarm_label(kind));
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
    for (enum alarm_kind kind = 0; kind < ALARM_KINDS; kind++) {
        update_harm(tracker, input, kind);
    }
    tracker_update_dns(tracker, input);
    tracker_update_link(tracker, input);
    tracker_update_quorum(tracker, input);
    tracker_update_check(tracker, input);
    tracker_update_run(tracker, input);
    tracker_update_streams(tracker, input);
    tracker_release(tracker, input);
    return tracker->pending_count > 0;
}
