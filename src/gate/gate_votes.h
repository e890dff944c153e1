/*
 * gate_votes.h - whether enough servers agree on what one server reports about a stream.
 *
 * Without a meta leader, a server that was down goes on reporting the streams that it had then. One
 * that missed a failback still shows the failover. So a reply is proof only together with others.
 *
 * Source  docs/reference/gates.md "Without a meta leader"
 */
#ifndef FARSHORE_GATE_GATE_VOTES_H
#define FARSHORE_GATE_GATE_VOTES_H

#include "farshore/gate/gate_store.h"

enum gate_support {
    GATE_OUTVOTED,    /* most of the stream's replicas disagree, whatever the silent servers have */
    GATE_UNCONFIRMED, /* too few servers have replied to decide */
    GATE_CONFIRMED, /* most of its region's servers have replied, and most of its replicas agree */
};

/* For a running replica of settled replies. One in the gate's own region counts as outvoted. */
enum gate_support gate_count_votes(const struct gate_store *store,
                                   const struct gate_replies *replies,
                                   const struct gate_replica *replica);

/* True if each server of another region in `earlier` has replied again, or most of its region has. */
bool gate_replies_supersede(const struct gate_store *store, const struct gate_replies *replies,
                            const struct gate_replies *earlier);

/* Do at least half of the servers of the gate's own region reply? With its server they are most. */
bool gate_own_region_runs(const struct gate_store *store, const struct gate_replies *replies);

/* Does another region reply, or does a server follow a meta leader that has not replied? */
bool gate_replies_show_other_region(const struct gate_replies *replies);

#endif
