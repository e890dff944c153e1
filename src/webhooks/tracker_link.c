/*
 * tracker_link.c - the warning that a link is congested. All links share one incident.
 *
 * A gateway to a region that has died drains nothing either. That region's verdict reports it.
 */
#include <stdio.h>

#include "farshore/base/text.h"
#include "tracker_impl.h"

static bool has_outage(const struct tracker_input *input)
{
    for (size_t i = 0; i < input->region_count; i++) {
        enum verdict verdict = input->regions[i].verdict;
        if (verdict > VERDICT_DEGRADED && verdict != VERDICT_RETIRED) {
            return true;
        }
    }
    return false;
}

void tracker_update_link(struct tracker *tracker, const struct tracker_input *input)
{
    struct topic *topic = &tracker->link;
    if (!tracker_owns(input, topic)) {
        return;
    }
    bool was_raised = topic->is_tracked && topic->severity != NOTICE_INFO;
    bool may_be_open = !topic->is_tracked && tracker->predecessor_at_ns != 0 &&
                       input->mono_ns - tracker->begun_mono_ns >= TRACKER_LINK_NS;
    struct notice notice = {.kind = NOTICE_LINK, .at_ns = input->at_ns, .subject = "congested"};
    if (input->congested != NULL && !was_raised && !has_outage(input)) {
        notice.severity = NOTICE_WARNING;
        text_copy(notice.state, sizeof(notice.state), "CONGESTED");
        (void)snprintf(notice.summary, sizeof(notice.summary),
                       "The link from %.128s to %.128s is CONGESTED", input->congested->from,
                       input->congested->to);
        text_copy(notice.detail, sizeof(notice.detail),
                  "Messages wait 5 s or longer on a gateway connection, so requests across it "
                  "time out. Run \"farshore status --for 15s\" for the backlog.");
        tracker_report(tracker, input, topic, &notice);
    } else if (input->congested == NULL && (was_raised || may_be_open)) {
        notice.is_resolved = true;
        notice.may_be_open = notice.is_quiet = may_be_open;
        text_copy(notice.state, sizeof(notice.state), "ENDED");
        text_copy(notice.previous, sizeof(notice.previous), "CONGESTED");
        text_copy(notice.summary, sizeof(notice.summary), "No link is congested any more");
        tracker_report(tracker, input, topic, &notice);
    }
}
