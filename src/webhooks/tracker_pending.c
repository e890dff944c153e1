/*
 * tracker_pending.c - hold each notice until it is clear that this observer is the active one.
 *
 * An observer learns that it was replaced only when the state bucket refuses its next write.
 * A notice therefore waits for the result of a write. If there is none, the
 * bucket is out of reach, and the notice is posted anyway: a duplicate is better than silence.
 */
#include <string.h>

#include "tracker_impl.h"

static void remove_first(struct tracker *tracker)
{
    tracker->pending_count--;
    memmove(tracker->pending, tracker->pending + 1,
            tracker->pending_count * sizeof(tracker->pending[0]));
}

static void post_first(struct tracker *tracker, bool is_confirmed)
{
    const struct pending_notice *first = &tracker->pending[0];
    first->topic->is_unconfirmed =
        !first->notice.is_resolved && (first->topic->is_unconfirmed || !is_confirmed);
    tracker->sink.put(tracker->sink.context, &first->notice);
    remove_first(tracker);
}

void tracker_report(struct tracker *tracker, const struct tracker_input *input, struct topic *topic,
                    struct notice *notice)
{
    notice->peak = notice->severity > topic->peak ? notice->severity : topic->peak;
    topic->peak = notice->is_resolved ? NOTICE_INFO : notice->peak;
    topic->severity = notice->severity;
    topic->is_tracked = true;
    topic->is_closed = topic->is_closed || notice->is_resolved;
    if (tracker->pending_count == TRACKER_PENDING) {
        post_first(tracker, false);
    }
    tracker->pending[tracker->pending_count++] = (struct pending_notice){
        .notice = *notice, .topic = topic, .mono_ns = input->mono_ns, .at_ns = input->at_ns};
}

void tracker_release(struct tracker *tracker, const struct tracker_input *input)
{
    while (tracker->pending_count > 0) {
        const struct pending_notice *first = &tracker->pending[0];
        bool is_confirmed = !input->has_bucket || input->confirmed_at_ns >= first->at_ns;
        if (input->is_standing_by && !(first->topic->is_unconfirmed && first->notice.is_resolved)) {
            remove_first(tracker);
        } else if (input->is_standing_by || is_confirmed || first->notice.is_quiet ||
                   input->mono_ns - first->mono_ns >= TRACKER_CONFIRM_NS) {
            post_first(tracker, is_confirmed);
        } else {
            return;
        }
    }
}

bool tracker_owns(const struct tracker_input *input, struct topic *topic)
{
    if (input->is_standing_by && !topic->is_unconfirmed) {
        *topic = (struct topic){0};
        return false;
    }
    return true;
}
