/*
 * run_pace.h - how many streams a run copies or moves at a time, by the servers' response time.
 *
 * Servers that are given more than they can do finish no sooner. They miss Raft heartbeats instead,
 * so that streams lose their leaders, and requests time out.
 */
#ifndef FARSHORE_ACTIONS_RUN_PACE_H
#define FARSHORE_ACTIONS_RUN_PACE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/duration.h"

#define RUN_PACE_FIRST 32
#define RUN_PACE_LEAST 8 /* a stream mostly waits, so fewer would leave the servers idle */
#define RUN_PACE_TICK_NS (250 * NS_PER_MS)

struct run_pace {
    size_t running, limit;
    int64_t changed_ns;
};

/* Adjust the limit to api_delay_ns(). Call it at least every RUN_PACE_TICK_NS while streams wait. */
void run_pace_adjust(struct run_pace *pace, int64_t delay_ns, int64_t now_ns);

#endif
