/*
 * own_spread.h - keep farshore's lock, state and journal in both regions of a super-cluster.
 *
 * Each region gets a lock stream, and a copy of the state bucket and of the journal stream (core/formats/own_names.h).
 * The bucket FARSHORE_LOCK is closed: it no longer accepts the key `lock`, so an older farshore cannot run.
 * If the region of the three original streams dies, a failover restores them in the other one.
 *
 * Every function reads first, and may be called again after any interruption.
 *
 * Thread  any but the loop's: calls wait.
 * Source  docs/guide/mirrors.md "Buckets and journal"
 */
#ifndef FARSHORE_ACTIONS_OWN_SPREAD_H
#define FARSHORE_ACTIONS_OWN_SPREAD_H

#include "farshore/actions/lock.h"
#include "farshore/actions/own_streams.h"

#define OWN_SPREAD_REGIONS 2

/* The number of a region's three streams that are missing; -1 if that is unknown. */
int own_spread_missing(const struct own_streams_options *region);

/* True if the login is denied a subject that only the regions' lock streams need. It stores nothing. */
bool own_spread_is_denied(const struct own_streams_options *region);

/*
 * Take the lock, close the bucket if it is open, restore a missing state bucket or journal stream from its copy,
 * and create what the regions lack.
 *
 * regions  the first is the lock region. One without servers is left as it is.
 * Returns  ST_OK; as lock_take(); ST_REFUSED if the servers refuse a stream; ST_TIMEOUT.
 */
enum fs_status own_spread(const struct own_streams_options regions[OWN_SPREAD_REGIONS],
                          const struct lock_options *locking, struct err *err);

/* False if the three original streams have leaders, and no restore in this region was interrupted. */
bool own_needs_restore(const struct own_streams_options *region);

/* The functions below need a lock for which lock_is_regional() holds. */

/* Create what a region lacks. Its lock stream becomes part of the lock. */
enum fs_status own_spread_to(const struct own_streams_options *region, const struct permit *permit,
                             struct lock *lock, struct err *err);

/*
 * Create the original streams in this region from its copies, if they are missing or an earlier call was
 * interrupted.
 *
 * is_other_dead  also replace those that have no leader. What they alone hold is lost.
 * restored       gets their number.
 */
enum fs_status own_restore(const struct own_streams_options *region, const struct permit *permit,
                           struct lock *lock, bool is_other_dead, size_t *restored,
                           struct err *err);

#endif
