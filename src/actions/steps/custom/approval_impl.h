/*
 * approval_impl.h - what the waiting run and the second person share: the key, and the operators' names.
 */
#ifndef FARSHORE_ACTIONS_APPROVAL_IMPL_H
#define FARSHORE_ACTIONS_APPROVAL_IMPL_H

#include "farshore/actions/approval.h"
#include "farshore/actions/run.h"

/* ---- approval_key.c ---- */

struct approval_key {
    struct api *api;
    const char *region;          /* the lock region; NULL for any */
    const struct permit *permit; /* for writes */
};

struct approval_entry {
    uint64_t revision; /* 0: the key was never written */
    bool is_valid;     /* else value is zero */
    struct approval_value value;
};

/*
 * One direct get. A replica that lags may return an older revision.
 *
 * Returns  ST_OK; ST_TIMEOUT without a response; ST_REFUSED when the login is denied; ST_NO_MEMORY.
 */
enum fs_status approval_key_read(const struct approval_key *key, struct approval_entry *out,
                                 struct err *err);

/*
 * Write the value if the key is still at *revision, which then becomes the new revision.
 *
 * Returns  ST_OK; ST_AGAIN when the key has changed; ST_TIMEOUT when it is unknown whether the value was
 *          stored; ST_REFUSED without permit or permission; ST_NO_MEMORY.
 */
enum fs_status approval_key_write(const struct approval_key *key,
                                  const struct approval_value *value, uint64_t *revision,
                                  struct err *err);

/* ---- approval_people.c ---- */

/* Everybody who started or resumed the run: by its journal for this step (NULL none), and this process. */
void approval_list_operators(const struct run_options *options, const struct journal_step *step,
                             struct approval_operators *out);

/* Journal that list for each approval that is still to come, so that it outlives this process. */
void approval_journal_operators(const struct run_options *options);

/* ---- approval_request.c ---- */

/* A new request for this step of the run, from its journal. Returns as journal_read(), or ST_IO. */
enum fs_status approval_request_make(const struct run_options *options,
                                     const struct plan_step *step, struct approval_value *out,
                                     struct err *err);

#endif
