/*
 * gate_aside.h - set a store's superseded folders aside. Nothing is deleted or overwritten.
 *
 * Source  docs/develop/stored-formats.md "The set-aside folders"
 */
#ifndef FARSHORE_GATE_GATE_ASIDE_H
#define FARSHORE_GATE_GATE_ASIDE_H

#include <stdio.h>

#include "farshore/gate/gate_store.h"

/* In the set-aside folder, laid out like "streams". Neither an export nor a watcher offers these. */
#define GATE_UNIDENTIFIED "unidentified"

/* Lock the set-aside folder against other changes, until the result is closed. -1 if it is missing. */
int gate_lock_aside(const char *aside);

/*
 * After gate_store_compare(): rename the superseded streams, their Raft groups and the meta state.
 * A process that is killed in here leaves a store in which the next comparison finds what remains.
 *
 * are_groups_known  set to false if the meta state does not tell which Raft groups are theirs. Those
 *                   then stay, and no server starts them.
 */
enum fs_status gate_set_aside(const struct gate_store *store, const char *key,
                              bool *are_groups_known, struct err *err);

/* Instead, only rename the replaced streams and their Raft groups: for a tree of links. */
enum fs_status gate_move_aside(const struct gate_store *store, const char *key,
                               bool is_unidentified, struct err *err);

/* Move a folder that was kept apart to those of the replaced streams, or to GATE_UNIDENTIFIED. */
enum fs_status gate_move_folder(const struct gate_store *store, const struct gate_stream *stream,
                                const char *folder, bool is_unidentified, struct err *err);

/* If the store still has this stream without its meta.inf, move that into its folder of links. */
enum fs_status gate_move_closed(const struct gate_store *store, const struct gate_stream *stream,
                                const char *folder, struct err *err);

/* After gate_compare(): print a line for each superseded stream. */
void gate_report_streams(const struct gate_store *store, const struct gate_replies *replies,
                         FILE *out);

/* What a process leaves for another. A gate that lets the server start removes them all. */
enum gate_mark {
    GATE_MARK_FENCED,   /* a watcher has killed the server at the end of its lease */
    GATE_MARK_STOPPING, /* a watcher is between its SIGSTOP and its SIGKILL or SIGCONT */
    GATE_MARK_RELEASED, /* a person has told the waiting gate to start the server */
};

bool gate_is_marked(const struct gate_store *store, enum gate_mark mark);

/* Returns false if the disk was not changed. */
bool gate_set_mark(const struct gate_store *store, enum gate_mark mark, bool is_set);

#endif
