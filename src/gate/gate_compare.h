/*
 * gate_compare.h - decide which of a store's streams a failover has superseded. It changes no file.
 */
#ifndef FARSHORE_GATE_GATE_COMPARE_H
#define FARSHORE_GATE_GATE_COMPARE_H

#include "farshore/gate/gate_store.h"

/* Why a store `is_in_doubt`, and what to do, as a clause. */
#define GATE_DOUBT                                                                                 \
    "a stream " REPLACED_STREAM " records a failover, but its account is not known to hold the "   \
    "lock (set gate.lock_account as `farshore setup gate config` prints it)"

/*
 * Set each stream's fate, from settled replies. Returns true if the meta state is out of date: a stream
 * is superseded, perhaps one that is in memory or on another server. Act on that only if the
 * store `is_proven`; otherwise too few servers have replied to confirm or refute it.
 */
bool gate_compare(struct gate_store *store, const struct gate_replies *replies);

/*
 * After gate_compare(): does the store keep a stream that has no leader, in a region that can be
 * failed over? Only this disk may then have its newest messages.
 */
bool gate_may_have_stranded(const struct gate_store *store, const struct gate_replies *replies);

#endif
