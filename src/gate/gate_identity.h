/*
 * gate_identity.h - is a folder that the server has removed the origin that a failover replaced?
 *
 * It reads only the server's own meta state, and does no I/O.
 */
#ifndef FARSHORE_GATE_GATE_IDENTITY_H
#define FARSHORE_GATE_GATE_IDENTITY_H

#include "farshore/gate/gate_store.h"

enum gate_identity {
    GATE_IS_OTHER,   /* no failover has deleted its stream */
    GATE_IS_PENDING, /* probably the same, but the meta state was read only in part */
    GATE_IS_UNKNOWN,
    GATE_IS_ORIGIN,
};

/*
 * region      the server's; NULL if unknown.
 * was_proven  when the folder went, the watcher had proof that no failover had happened.
 * mirror      gets the position of the origin's tail, if a tail record has it.
 */
enum gate_identity gate_identify(const struct gate_store *live, const char *region,
                                 const struct gate_stream *folder, bool was_proven,
                                 struct gate_mirror *mirror);

/* For a folder that was GATE_IS_UNKNOWN, and may be old by now: does a tail record describe it? */
bool gate_identify_by_tail(const struct gate_store *live, const char *region,
                           const struct gate_stream *folder, struct gate_mirror *mirror);

#endif
