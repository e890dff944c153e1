/*
 * step_newest.h - what NEWEST needs to know from the moment in which no stream has the subjects.
 */
#ifndef FARSHORE_ACTIONS_STEP_NEWEST_H
#define FARSHORE_ACTIONS_STEP_NEWEST_H

#include "actions/steps/step.h"

#define NEWEST_QUIET_NS (10 * NS_PER_S) /* a stream that was written since will be written again */

/*
 * For ALIGN, whose source ends at last_seq: journal that the copy's newest message has no core NATS
 * subscriber, if that is so. Any failure only keeps that message where it is.
 */
void newest_check_subscribers(struct step_ctx *ctx, uint64_t last_seq);

#endif
