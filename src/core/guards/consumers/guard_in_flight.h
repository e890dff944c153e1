/*
 * guard_in_flight.h - findings about work in flight, which G23 and G57 report.
 */
#ifndef FARSHORE_CORE_GUARD_IN_FLIGHT_H
#define FARSHORE_CORE_GUARD_IN_FLIGHT_H

#include "core/guards/guard_impl.h"

/* G23: count the messages that consumers have acknowledged above their ack floors. */
void guard_find_finished(struct guard_ctx *ctx);

/* G57: message schedules that may not fire, or fire although they have ended. */
void guard_find_schedules(struct guard_ctx *ctx);

#endif
