/*
 * tracker_streams.c - the notice that a failover has left streams down. They share one incident.
 *
 * Before a failover, and for a stream that fails by itself, the region's verdict reports that.
 */
#include <stdio.h>

#include "farshore/base/text.h"
#include "tracker_impl.h"

/* A region that is neither DOWN nor up says nothing about its streams. */
static bool are_regions_settled(const struct tracker_input *input)
{
    for (size_t i = 0; i < input->region_count; i++) {
        enum verdict verdict = input->regions[i].verdict;
        if (verdict != VERDICT_OK && verdict != VERDICT_DEGRADED && verdict != VERDICT_DOWN &&
            verdict != VERDICT_RETIRED) {
            return false;
        }
    }
    return true;
}

void tracker_update_streams(struct tracker *tracker, const struct tracker_input *input)
{
    const struct service_view *service = input->service;
    struct topic *topic = &tracker->streams;
    if (service == NULL || !tracker_owns(input, topic)) {
        return;
    }
    if (service->left_behind == 0 || input->is_acting || tracker->served_mono_ns == 0) {
        tracker->served_mono_ns = input->mono_ns;
    }
    bool was_raised = topic->is_tracked && topic->severity != NOTICE_INFO;
    bool may_be_open =
        !topic->is_tracked && tracker->predecessor_at_ns != 0 && input->has_failed_over;
    struct notice notice = {.kind = NOTICE_STREAMS, .at_ns = input->at_ns, .subject = "down"};
    if (!was_raised && input->mono_ns - tracker->served_mono_ns >= TRACKER_STREAMS_NS) {
        notice.severity = NOTICE_CRITICAL;
        text_copy(notice.state, sizeof(notice.state), "DOWN");
        (void)snprintf(notice.summary, sizeof(notice.summary),
                       "After the failover, writes still fail on %s", service->names);
        text_copy(notice.detail, sizeof(notice.detail),
                  "Press n in the console, or run \"farshore status\" for the next step.");
        tracker_report(tracker, input, topic, &notice);
    } else if (service->down == 0 && (was_raised || may_be_open) && are_regions_settled(input)) {
        notice.is_resolved = true;
        notice.may_be_open = notice.is_quiet = may_be_open;
        text_copy(notice.state, sizeof(notice.state), "ENDED");
        text_copy(notice.previous, sizeof(notice.previous), "DOWN");
        text_copy(notice.summary, sizeof(notice.summary), "No stream is down any more");
        tracker_report(tracker, input, topic, &notice);
    }
}
