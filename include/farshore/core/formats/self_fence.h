/*
 * self_fence.h - when gate.self_fence applies. Watchers, gates, plans and `check` all ask here.
 *
 * With two regions, a watcher cannot tell its own region's isolation from the other region's death.
 * It would kill the survivor just when that is needed. So the lease needs a third region, the arbiter.
 *
 * Source  docs/tasks/self-fencing.md "Turn on self-fencing"
 */
#ifndef FARSHORE_CORE_SELF_FENCE_H
#define FARSHORE_CORE_SELF_FENCE_H

#include <stddef.h>
#include <stdint.h>

/* region_count: of the configuration. */
static inline bool self_fence_is_possible(size_t region_count)
{
    return region_count >= 3;
}

/* The lease that is in force; 0 if watchers do not fence. */
static inline int64_t self_fence_lease_ns(int64_t configured_ns, size_t region_count)
{
    return self_fence_is_possible(region_count) ? configured_ns : 0;
}

#endif
