/*
 * gate_removed.h - decide about the links of streams that the server has removed: set them aside if a
 * failover has deleted the stream, keep them apart if that is unknown, and otherwise release them.
 */
#ifndef FARSHORE_GATE_GATE_REMOVED_H
#define FARSHORE_GATE_GATE_REMOVED_H

#include <stdio.h>

#include "farshore/gate/gate_links.h"

/* In the set-aside folder, laid out like "streams": the links of fenced origins, which a run may delete
 * before their server has started. */
#define GATE_FENCED_ORIGINS "fenced"

struct gate_judging {
    const char *store;        /* the server's store_dir */
    const char *region, *key; /* each may be NULL */
    const char *lock_account; /* gate.lock_account; may be NULL */
    int64_t before_ns; /* of clock_mono_ns(): a stream that was removed later is not released */
    /* A stream waits for a readable meta state if it was removed later, or if the state has been
     * unreadable only since then. 0: none waits. */
    int64_t doubt_ns;
    FILE *out; /* gets a line for each stream that is set aside */

    int64_t unreadable_ns; /* since when each call has found the meta state unreadable, or 0 */

    /* The results. */
    size_t left;         /* streams that are still held */
    uint64_t left_bytes; /* their size */
    size_t unidentified; /* folders that are kept apart, and that a later call may identify */
};

/* It also judges GATE_FENCED_ORIGINS, and needs no lock on the links. */
enum fs_status gate_judge_removed(struct gate_judging *judging, struct err *err);

/*
 * For a process that does not stay: update the links and judge the removed streams, unless a watcher
 * does that. With is_proven, it then removes the links; otherwise it creates them if is_wanted.
 */
enum fs_status gate_tend_links(struct gate_judging *judging, bool is_proven, bool is_wanted,
                               struct err *err);

#endif
