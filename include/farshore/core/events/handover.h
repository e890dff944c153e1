/*
 * handover.h - export a model's state as events for another process.
 *
 * An observer writes the events to the standby's bucket, and later processes start from them. Ages
 * are relative to the model's current time; hand_over_age() adds the time in transit. A live model
 * and a replayed one produce the same events.
 *
 * An origin's sequence samples are one string, newest first. "9812@0 9714@1000 | 9600@9000" means
 * sequence 9812 at the last sample, 9714 a second earlier, and 9600 nine seconds earlier. The bar
 * marks a gap across which the rate is unknown.
 */
#ifndef FARSHORE_CORE_HANDOVER_H
#define FARSHORE_CORE_HANDOVER_H

#include <stdint.h>

#include "farshore/core/events/event.h"
#include "farshore/core/model/model.h"

#define HAND_OVER_SAMPLES 32 /* of an origin, at most */

enum hand_over_part {
    HAND_OVER_REGIONS,      /* EVT_PAST of each region that has a verdict; EVT_PAST_INCIDENT */
    HAND_OVER_STREAMS,      /* EVT_PAST_STREAM of each stream except mirrors; EVT_PAST_RETURN */
    HAND_OVER_CONSUMERS,    /* EVT_CONSUMER of each durable consumer that is known */
    HAND_OVER_SERVERS,      /* EVT_PAST_SERVER of each server that answered once */
    HAND_OVER_WORKLOADS,    /* EVT_KUBE_LIST and EVT_KUBE_WORKLOAD of each Kubernetes cluster */
    HAND_OVER_APPLICATIONS, /* the move, lists and past rows of events_applications.h */
    HAND_OVER_POSITIONS,    /* EVT_CONSUMER of the ephemeral ones too; EVT_ACCOUNT_USAGE */
    HAND_OVER_PARTS,
};

/* How often an observer samples and saves the consumers, if its busiest server has so many of both. */
int64_t hand_over_positions_interval_ns(int64_t consumers, int64_t streams);

/* Emit one part, in the order of the model's tables. Only at_ns is set, to the model's time. */
void hand_over_emit(const struct model *model, enum hand_over_part part,
                    const struct event_sink *out);

/* Emit this process's run, if any: EVT_RUN, then an EVT_STEP for each step. For a long plan, only
 * the steps around the current one are emitted. EVT_UNSEEN_STREAM follows for each such stream, also
 * for those of earlier runs, because only the newest run is stored. */
void hand_over_run(const struct model *model, const struct event_sink *out);

/* Does the model have a stream of that name already? */
bool view_knows_stream(const struct model *model, const struct evt_unseen_stream *event);

/*
 * Add the time in transit to an event's ages. A negative time (clock skew) counts as 0. Returns
 * false if the event must be ignored: its type is never handed over, or it is a verdict history
 * from the future, whose age is unknown.
 */
bool hand_over_age(struct event *event, int64_t passed_ns);

#endif
