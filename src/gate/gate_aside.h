/*
 * gate_aside.h - set a store's superseded folders aside. Nothing is deleted or overwritten.
 *
 * Source  docs/FORMATS.md "The set-aside folders"
 */
#ifndef FARSHORE_GATE_GATE_ASIDE_H
#define FARSHORE_GATE_GATE_ASIDE_H

#include "gate_store.h"

/*
 * After gate_store_compare(): rename the superseded streams, their Raft groups and the meta state.
 * A process that is killed in here leaves a store in which the next comparison finds what remains.
 *
 * are_groups_known  set to false if the meta state does not tell which Raft groups are theirs. Those
 *                   then stay, and no server starts them.
 */
enum fs_status gate_set_aside(const struct gate_store *store, const char *key,
                              bool *are_groups_known, struct err *err);

/* Instead, only make hard links to the replaced streams' files, which the server will delete. */
enum fs_status gate_link_aside(const struct gate_store *store, const char *key, struct err *err);

#endif
