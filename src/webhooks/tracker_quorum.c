/*
 * tracker_quorum.c - the notices that the meta quorum ends with its rescue, and that it has ended.
 *
 * Both are one incident, which only a quorum without a rescue resolves. Before a failover, the
 * region's verdict reports the outage, so a lost quorum opens no second incident.
 */
#include <stdio.h>

#include "farshore/base/text.h"
#include "tracker_impl.h"

#define ENDING "QUORUM ENDING"
#define LOST "NO QUORUM"

static void describe_ending(const struct rescue_view *rescue, struct notice *out)
{
    char end[RESCUE_TIME_BYTES];
    (void)snprintf(out->summary, sizeof(out->summary),
                   "The JetStream quorum ends %s (minutes:seconds), when its rescue expires",
                   rescue_print_end(end, rescue));
    (void)snprintf(
        out->detail, sizeof(out->detail),
        "After that no client can declare a stream or consumer. Start one more JetStream "
        "server in %.128s now: \"farshore setup --extra-server\" shows how.",
        rescue->region);
}

static void describe_lost(struct notice *out)
{
    text_copy(out->summary, sizeof(out->summary), "The JetStream meta group has no quorum");
    text_copy(
        out->detail, sizeof(out->detail),
        "No client can declare a stream or consumer. Run \"farshore status\" for the next step.");
}

static void report(struct tracker *tracker, const struct tracker_input *input, const char *state,
                   struct notice *notice)
{
    const char *previous = tracker->quorum_state;
    notice->is_resolved = state == NULL;
    notice->severity = state != NULL ? NOTICE_CRITICAL : NOTICE_INFO;
    text_copy(notice->state, sizeof(notice->state), state != NULL ? state : "ENDED");
    text_copy(notice->previous, sizeof(notice->previous), previous != NULL ? previous : "");
    tracker->quorum_state = state;
    tracker_report(tracker, input, &tracker->quorum, notice);
}

void tracker_update_quorum(struct tracker *tracker, const struct tracker_input *input)
{
    const struct rescue_view *rescue = input->rescue;
    if (input->has_quorum != TRI_NO || input->is_acting || tracker->quorum_held_mono_ns == 0) {
        tracker->quorum_held_mono_ns = input->mono_ns;
    }
    if (rescue == NULL || !tracker_owns(input, &tracker->quorum)) {
        return;
    }
    tracker->quorum_state = tracker->quorum.is_tracked ? tracker->quorum_state : NULL;
    const char *state = tracker->quorum_state;
    bool is_lost = input->mono_ns - tracker->quorum_held_mono_ns >= TRACKER_QUORUM_NS &&
                   (state != NULL || input->has_failed_over);
    bool may_be_open = !tracker->quorum.is_tracked && tracker->predecessor_at_ns != 0;
    struct notice notice = {.kind = NOTICE_QUORUM, .at_ns = input->at_ns, .subject = "meta"};
    if (rescue->is_alarm && !text_equal(state, ENDING)) {
        describe_ending(rescue, &notice);
        report(tracker, input, ENDING, &notice);
    } else if (is_lost && !text_equal(state, LOST)) {
        describe_lost(&notice);
        report(tracker, input, LOST, &notice);
    } else if (input->has_quorum == TRI_YES && !rescue->is_needed &&
               (state != NULL || may_be_open)) {
        notice.may_be_open = notice.is_quiet = state == NULL;
        text_copy(notice.summary, sizeof(notice.summary),
                  "The JetStream meta group has a quorum that needs no rescue");
        report(tracker, input, NULL, &notice);
    }
}
