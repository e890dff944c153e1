/*
 * eraser.h - erase from farshore's mirrors what their origins have removed: after copies.keep_deleted, or
 * sooner where a limit is near. A few messages from the middle of a stream are overwritten at once.
 *
 * It needs no right to read messages, and no lock. The caller decides when the deployment is calm enough.
 *
 * Thread  one at a time, and not the event loop's.
 * Source  docs/tasks/repair.md "Removed messages"
 */
#ifndef FARSHORE_ACTIONS_ERASER_H
#define FARSHORE_ACTIONS_ERASER_H

#include <stdatomic.h>

#include "farshore/actions/api.h"
#include "farshore/core/formats/account.h"

struct eraser;

/* A mirror that may have removed messages. This is a hint: the eraser proves what it acts on. */
struct eraser_mirror {
    char account[ACCOUNT_BYTES], account_key[ACCOUNT_BYTES];
    char name[STREAM_NAME_BYTES], region[STREAM_NAME_BYTES];
    char origin[STREAM_NAME_BYTES], origin_region[STREAM_NAME_BYTES];
    uint64_t digest; /* changes with the messages of either stream */
    bool is_of_queue;
    bool is_origin_steady; /* turns have been taken since a server of its region last started */
};

struct eraser_turn {
    struct api *api; /* the root handle */
    const struct permit *permit;
    const char *lock_region;
    const struct eraser_mirror *mirrors;
    size_t mirror_count;
    size_t server_count; /* that respond to a system login; 0 without such a login */
    int64_t keep_ns;
    const atomic_bool *is_paused; /* nothing is sent while it is set */
    const char *journal_folder;
    struct journal_head head;       /* its run is not used */
    struct strbuf *info, *warnings; /* get lines for the log */
    char *early; /* OBSERVER_WARNING_BYTES; gets the warning of an erasure before keep_ns */
};

/* NULL without memory. */
struct eraser *eraser_open(void);
void eraser_close(struct eraser *eraser); /* NULL is fine */

/* Compare, choose and erase once. Returns the pause until the next turn. */
int64_t eraser_take_turn(struct eraser *eraser, const struct eraser_turn *turn);

#define ERASER_JOURNALS_FOLDER "erased"

/* Begin a journal in a folder that keeps only the newest 100. Returns as journal_begin(). */
enum fs_status eraser_begin_journal(struct journal **out, const char *folder,
                                    const struct journal_head *head, const struct plan_step *step,
                                    struct err *err);

#endif
