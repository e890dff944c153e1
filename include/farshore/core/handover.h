/*
 * handover.h - what a model knows, as events for another process.
 *
 * An observer writes them into the standby's bucket, and whoever starts later begins with them. The
 * events say how old each thing is at the model's present time; what passes on the way is added by
 * hand_over_age(). The same events come out of any model: an observer's, or one that was read from
 * a recording.
 *
 * Samples of an origin's sequence are a text, newest first: "9812@0 9714@1000 | 9600@9000" is
 * sequence 9812 when its numbers were taken, 9714 a second before, and 9600 nine seconds before,
 * with a gap behind which no rate is known.
 */
#ifndef FARSHORE_CORE_HANDOVER_H
#define FARSHORE_CORE_HANDOVER_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/core/event.h"
#include "farshore/core/model.h"

#define HAND_OVER_SAMPLES 32 /* of an origin, at most */

enum hand_over_part {
    HAND_OVER_REGIONS,   /* EVT_PAST of each region that was judged */
    HAND_OVER_STREAMS,   /* EVT_PAST_STREAM of each stream that is no mirror */
    HAND_OVER_CONSUMERS, /* EVT_CONSUMER of each durable consumer that is known */
    HAND_OVER_SERVERS,   /* EVT_PAST_SERVER of each server that answered once */
    HAND_OVER_WORKLOADS, /* EVT_KUBE_LIST and EVT_KUBE_WORKLOAD of each Kubernetes cluster */
    HAND_OVER_PARTS,
};

/* Tell all of one part, in the order of the model's tables. Stamps: at_ns alone, of the model. */
void hand_over_emit(const struct model *model, enum hand_over_part part,
                    const struct event_sink *out);

/*
 * Tell the run that this process makes as others see it: EVT_RUN, then EVT_STEP of its steps, of a
 * long plan those around the present one. Nothing when there is none.
 */
void hand_over_run(const struct model *model, const struct event_sink *out);

/*
 * Make an event older by what passed since it was told. Below 0 two clocks disagree, and it counts as
 * 0. False for what is not to be taken: a type that is never handed on, and a verdict's history that
 * claims to come from the future, for nobody knows how old it is.
 */
bool hand_over_age(struct event *event, int64_t passed_ns);

#endif
