/*
 * import_fetch.h - fetch the folders of a COPY step that watchers have, into unlinked files.
 *
 * Source  docs/develop/stored-formats.md "The watchers' subjects"
 */
#ifndef FARSHORE_ACTIONS_IMPORT_FETCH_H
#define FARSHORE_ACTIONS_IMPORT_FETCH_H

#include <stdatomic.h>

#include "farshore/actions/api.h"
#include "farshore/core/plan/plan_step.h"

struct import_fetch_options {
    struct api *api;
    const struct api_right *right;
    const struct plan_step *step;
    bool *was_sent;                                     /* set once the key is stored */
    const char *dir;                                    /* for the files */
    const atomic_bool *is_stopping;                     /* may be NULL */
    void (*on_status)(void *context, const char *text); /* may be NULL */
    void *context;
};

struct import_spool;

/*
 * Store a one-time key in the metadata of the step's mirror, fetch each folder, and remove the key.
 *
 * Returns  ST_OK; ST_TIMEOUT if a watcher or a server does not respond, so retry; ST_REFUSED; ST_IO;
 *          ST_NO_MEMORY.
 */
enum fs_status import_fetch(struct import_spool **out, const struct import_fetch_options *options,
                            struct err *err);

/* A copy of the step whose PLAN_IMPORTS name those files. It is valid until import_spool_free(). */
const struct plan_step *import_spool_step(const struct import_spool *spool);

void import_spool_free(struct import_spool *spool); /* NULL is fine */

#endif
