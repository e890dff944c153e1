/*
 * tracker_dns.c - the notice that DNS sends clients to a region which accepts no writes,
 * and the warning that it sends them to a healthy standby.
 *
 * A run moves the streams before DNS, so nothing is triggered or resolved while one does either.
 * An unknown state does not resolve the incident either.
 */
#include <stdio.h>

#include "farshore/base/text.h"
#include "tracker_impl.h"

static const char *const states[] = {
    [NOTICE_INFO] = "ENDED",
    [NOTICE_WARNING] = "DNS STANDBY",
    [NOTICE_CRITICAL] = "DNS NO WRITES",
};

static void describe(const struct dns_alarm_view *alarm, struct notice *out)
{
    char more[32] = "";
    if (alarm->records > 1) {
        (void)snprintf(more, sizeof(more), " and %u more", alarm->records - 1);
    }
    (void)snprintf(out->summary, sizeof(out->summary),
                   "DNS sends the clients of %.255s%s to %.128s, %s", alarm->name, more,
                   alarm->region, alarm->is_detour ? "the standby" : "which accepts no writes");
    (void)snprintf(
        out->detail, sizeof(out->detail),
        "The streams accept writes in %.128s%s%s. Run \"farshore status\" for the next step.",
        alarm->home, alarm->failover[0] != '\0' ? "; " : "", alarm->failover);
}

void tracker_update_dns(struct tracker *tracker, const struct tracker_input *input)
{
    struct topic *topic = &tracker->dns;
    enum tri state = input->dns != NULL && !input->is_acting ? input->dns->is_raised : TRI_UNKNOWN;
    enum notice_severity severity = state == TRI_YES                           ? NOTICE_CRITICAL
                                    : state == TRI_NO && input->dns->is_detour ? NOTICE_WARNING
                                                                               : NOTICE_INFO;
    if (severity != tracker->dns_severity) {
        tracker->dns_severity = severity;
        tracker->dns_wrong_mono_ns = input->mono_ns;
    }
    if (!tracker_owns(input, topic) || state == TRI_UNKNOWN ||
        (topic->is_tracked && topic->severity == severity)) {
        return;
    }
    bool was_raised = topic->is_tracked && topic->severity != NOTICE_INFO;
    int64_t for_ns = input->mono_ns - tracker->dns_wrong_mono_ns;
    struct notice notice = {
        .kind = NOTICE_DNS, .severity = severity, .at_ns = input->at_ns, .subject = "no-writes"};
    text_copy(notice.state, sizeof(notice.state), states[severity]);
    if (severity == NOTICE_INFO) {
        notice.is_resolved = true;
        notice.may_be_open = notice.is_quiet = !was_raised;
        text_copy(notice.previous, sizeof(notice.previous),
                  states[was_raised ? topic->severity : NOTICE_CRITICAL]);
        text_copy(notice.summary, sizeof(notice.summary),
                  "DNS sends clients to a region that accepts writes again");
        tracker_report(tracker, input, topic, &notice);
    } else if (for_ns >= TRACKER_DNS_NS) {
        notice.at_ns -= for_ns;
        describe(input->dns, &notice);
        tracker_report(tracker, input, topic, &notice);
    }
}
