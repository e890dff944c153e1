/*
 * tracker_check.c - the notices that a failover would not work, or is at risk, and that the check is paused.
 *
 * The first two are separate incidents, so that a warning that stays does not keep a page open. Each is posted again
 * when one more check fails, so that a known problem does not hide a new one.
 */
#include <stdio.h>

#include "farshore/base/text.h"
#include "farshore/report/check_history.h"
#include "tracker_impl.h"

static_assert(READY_CHECKS_MOST <= 64, "struct check_topic has a bit for each check");

struct level {
    enum notice_severity severity;
    const char *subject, *state, *begun, *ended;
};

static void update(struct tracker *tracker, const struct tracker_input *input,
                   struct check_topic *topic, const struct level *level)
{
    /* The cause of a STOP also makes other checks warn, so warnings wait until it has ended. */
    if (!tracker_owns(input, &topic->topic) ||
        (level->severity != NOTICE_CRITICAL && tracker->not_ready.rows != 0)) {
        return;
    }
    const struct confirmed_check *added = NULL;
    uint64_t before = topic->topic.is_tracked ? topic->rows : 0;
    topic->rows = 0;
    for (size_t i = 0; i < input->readiness->count; i++) {
        const struct confirmed_check *row = &input->readiness->rows[i];
        if (row->result != READY_GO &&
            (row->result == READY_STOP) == (level->severity == NOTICE_CRITICAL)) {
            topic->rows |= UINT64_C(1) << i;
            bool is_better = added == NULL || (added->is_effect && !row->is_effect);
            added = is_better && (before >> i & 1) == 0 ? row : added;
        }
    }
    /* One warning often gives way to another, as when a gate's login expires. That is no end. */
    if (topic->rows == 0 && level->severity != NOTICE_CRITICAL &&
        input->readiness->has_unconfirmed) {
        topic->rows = before;
    }
    struct notice notice = {.kind = NOTICE_CHECK, .at_ns = input->at_ns};
    text_copy(notice.subject, sizeof(notice.subject), level->subject);
    text_copy(notice.previous, sizeof(notice.previous), before != 0 ? level->state : "");
    if (added != NULL) {
        notice.severity = level->severity;
        text_copy(notice.state, sizeof(notice.state), level->state);
        (void)snprintf(notice.summary, sizeof(notice.summary), "%s. %s", level->begun,
                       added->consequence);
        (void)snprintf(notice.detail, sizeof(notice.detail),
                       "%s. Run \"farshore check\" for every problem and its fix. If it finds "
                       "none, read the observer's log.",
                       added->detail);
        tracker_report(tracker, input, &topic->topic, &notice);
    } else if (topic->rows == 0 && (before != 0 || !topic->topic.is_tracked)) {
        notice.is_resolved = true;
        notice.may_be_open = notice.is_quiet = before == 0;
        text_copy(notice.state, sizeof(notice.state), "ENDED");
        text_copy(notice.summary, sizeof(notice.summary), level->ended);
        tracker_report(tracker, input, &topic->topic, &notice);
    }
}

/* A new observer ends its predecessor's incident with its own first check. */
static void update_pause(struct tracker *tracker, const struct tracker_input *input)
{
    struct topic *topic = &tracker->paused;
    if (input->readiness == NULL || !tracker_owns(input, topic)) {
        return;
    }
    int64_t paused_at_ns = input->check_paused_at_ns;
    bool was_raised = topic->is_tracked && topic->severity != NOTICE_INFO;
    bool may_be_open =
        !topic->is_tracked && tracker->predecessor_at_ns != 0 && input->readiness->is_known;
    struct notice notice = {.kind = NOTICE_CHECK, .at_ns = input->at_ns, .subject = "paused"};
    if (paused_at_ns != 0 && input->at_ns - paused_at_ns > CHECK_PAUSE_MOST_NS && !was_raised) {
        notice.severity = NOTICE_WARNING;
        text_copy(notice.state, sizeof(notice.state), "PAUSED");
        text_copy(notice.summary, sizeof(notice.summary),
                  "The scheduled check has been paused for over an hour");
        text_copy(notice.detail, sizeof(notice.detail),
                  "An outage or an open run postpones the check. Run \"farshore status\" to see "
                  "which, and \"farshore check\" to check now.");
        tracker_report(tracker, input, topic, &notice);
    } else if (paused_at_ns == 0 && (was_raised || may_be_open)) {
        notice.is_resolved = true;
        notice.may_be_open = notice.is_quiet = may_be_open;
        text_copy(notice.state, sizeof(notice.state), "ENDED");
        text_copy(notice.previous, sizeof(notice.previous), was_raised ? "PAUSED" : "");
        text_copy(notice.summary, sizeof(notice.summary), "The scheduled check runs again");
        tracker_report(tracker, input, topic, &notice);
    }
}

void tracker_update_check(struct tracker *tracker, const struct tracker_input *input)
{
    static const struct level not_ready = {NOTICE_CRITICAL, "not-ready", "NOT READY",
                                           "A failover would not work",
                                           "No readiness check is STOP any more"};
    static const struct level at_risk = {NOTICE_WARNING, "at-risk", "AT RISK",
                                         "A failover is at risk",
                                         "No readiness check is WARN or UNKNOWN any more"};
    if (input->readiness != NULL && input->readiness->is_known) {
        update(tracker, input, &tracker->not_ready, &not_ready);
        update(tracker, input, &tracker->at_risk, &at_risk);
    }
    update_pause(tracker, input);
}
