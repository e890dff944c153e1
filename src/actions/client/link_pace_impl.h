/*
 * link_pace_impl.h - give a pace the link's load without servers, for its tests.
 */
#ifndef FARSHORE_ACTIONS_LINK_PACE_IMPL_H
#define FARSHORE_ACTIONS_LINK_PACE_IMPL_H

#include "farshore/actions/link_pace.h"
#include "link_gauge.h"

/* Take the load of both directions at a monotonic time, and admit what then fits. A pace that has an
 * API client does this by itself. has_both: both regions have answered. */
void link_pace_observe(struct link_pace *pace, const struct link_load loads[2], bool has_both,
                       int64_t now_ns);

#endif
