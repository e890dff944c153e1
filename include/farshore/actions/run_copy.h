/*
 * run_copy.h - publish a run's journal and progress for other consoles.
 *
 * A background thread sends both to the lock region: the journal, piece by piece, to the stream
 * FARSHORE_JOURNAL, and the latest state to the key `run` of the bucket FARSHORE_STATE. Failed
 * writes are retried while the run continues. Only steps that must not run twice wait for the copy.
 * Across JetStream domains every region gets both, and the copy fails only if all of them do.
 *
 * Thread  any may call run_copy_state() and run_copy_error(); the run's thread begins and ends it.
 * Source  docs/develop/stored-formats.md "The copy"
 */
#ifndef FARSHORE_ACTIONS_RUN_COPY_H
#define FARSHORE_ACTIONS_RUN_COPY_H

#include <stddef.h>

#include "farshore/actions/api.h"
#include "farshore/actions/lock.h"

struct run_copy;

/* Everything that this points to must outlive the copy. */
struct run_copy_options {
    struct api *api;
    const struct permit *permit;
    struct lock *lock;  /* nothing is published once another run may have it */
    const char *region; /* the lock region; NULL for any */
    const char *run;
    const char *path; /* of the journal */
    bool is_resumed;  /* some of it may have been copied */
};

/* Begin to copy; the lock is held. Returns ST_OK, ST_NO_MEMORY, ST_IO. */
enum fs_status run_copy_begin(struct run_copy **out, const struct run_copy_options *options,
                              struct err *err);

/* Queue the run's current state, replacing any that is not sent yet. copy may be NULL. */
void run_copy_state(struct run_copy *copy, const char *text);

/*
 * Wait until the servers have all that the journal has now: for 2 s, or not at all while the copy is failing.
 *
 * is_required  wait for 20 s, and return ST_TIMEOUT then; unless the servers have nothing of the run.
 */
enum fs_status run_copy_await(struct run_copy *copy, bool is_required, struct err *err);

/* The streams exist again: do not wait for the next retry. NULL is fine. */
void run_copy_retry(struct run_copy *copy);

/* True if copying is failing; out then receives the reason. False if copy is NULL. */
bool run_copy_error(struct run_copy *copy, char *out, size_t out_bytes);

/*
 * Send what is left, for a second at most, and free it. NULL is fine.
 *
 * Returns  ST_OK; ST_TIMEOUT when not all of the journal was copied, err says why.
 */
enum fs_status run_copy_end(struct run_copy *copy, struct err *err);

/*
 * Publish the final state of a run that is no longer running. Another run's state is left alone.
 * Only api, permit, region and run of the options are used.
 *
 * Returns  ST_OK: the key holds no older state of this run; ST_TIMEOUT if the write was not
 *          acknowledged; ST_REFUSED without a permit; ST_INVALID; ST_NO_MEMORY.
 */
enum fs_status run_copy_last_state(const struct run_copy_options *options, const char *text,
                                   struct err *err);

#endif
