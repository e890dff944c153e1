/*
 * run_copy.h - what others may know of a run: its journal's copy, and how far it is.
 *
 * A thread beside the run sends both to the lock's region: the journal's bytes, piece by piece, into the
 * stream FARSHORE_JOURNAL, and the newest state over the one before it in the key `run` of the
 * bucket FARSHORE_STATE. Only the steps that must not run twice wait for it. What is not taken is tried again, and the run goes on.
 *
 * Thread  any may call run_copy_state() and run_copy_error(); begin and end are the run's.
 * Source  docs/FORMATS.md "The copy"
 */
#ifndef FARSHORE_ACTIONS_RUN_COPY_H
#define FARSHORE_ACTIONS_RUN_COPY_H

#include <stdbool.h>
#include <stddef.h>

#include "farshore/actions/api.h"

struct run_copy;

/* All of it outlives the copy. */
struct run_copy_options {
    struct api *api;
    const struct permit *permit;
    const char *region; /* that has the lock; NULL any */
    const char *run;
    const char *path; /* of the journal */
    bool is_resumed;  /* some of it may have been copied */
};

/* Begin to copy; the lock is held. Returns ST_OK, ST_NO_MEMORY, ST_IO. */
enum fs_status run_copy_begin(struct run_copy **out, const struct run_copy_options *options,
                              struct err *err);

/* The run's present state, a text; one that did not leave yet is replaced. NULL copy is fine. */
void run_copy_state(struct run_copy *copy, const char *text);

/*
 * Wait until the servers have all that the journal has now: for 2 s, or not at all while the copy is failing.
 *
 * is_required  wait for 20 s, and return ST_TIMEOUT then; unless the servers have nothing of the run.
 */
enum fs_status run_copy_await(struct run_copy *copy, bool is_required, struct err *err);

/* Why the journal is not copied now; false while it is. NULL copy: false. */
bool run_copy_error(struct run_copy *copy, char *out, size_t out_bytes);

/*
 * Send what is left, for a second at most, and free it. NULL is fine.
 *
 * Returns  ST_OK; ST_TIMEOUT when not all of the journal was copied, err says why.
 */
enum fs_status run_copy_end(struct run_copy *copy, struct err *err);

/*
 * Put the last word over the state of a run that nobody makes any more. Another run's state stays.
 *
 * Of options only api, permit, region and run are looked at.
 *
 * Returns  ST_OK: no other state of this run stands there now; ST_TIMEOUT when nobody took it, ST_REFUSED
 *          without a permit, ST_INVALID, ST_NO_MEMORY.
 */
enum fs_status run_copy_last_state(const struct run_copy_options *options, const char *text,
                                   struct err *err);

#endif
