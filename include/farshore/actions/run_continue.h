/*
 * run_continue.h - continue a run that another process, perhaps on another machine, has left.
 *
 * Thread  any but the loop's: calls wait.
 * Source  docs/guide/plan-and-run.md "Resuming a run"
 */
#ifndef FARSHORE_ACTIONS_RUN_CONTINUE_H
#define FARSHORE_ACTIONS_RUN_CONTINUE_H

#include "farshore/actions/api.h"

struct run_source {
    struct api *api;
    const char *region; /* the lock region; NULL for any */
    const char *run;
    const char *path; /* of its journal on this machine */
};

/*
 * Replace the journal with its copy in FARSHORE_JOURNAL if that has lines which the file lacks, or if
 * there is no file. The old file is kept as PATH.replaced.
 *
 * Returns  ST_OK: the file is up to date; ST_NOT_FOUND: there is no copy; ST_TIMEOUT and ST_REFUSED: the
 *          stream cannot be read; ST_IO; ST_NO_MEMORY.
 */
enum fs_status run_fetch_journal(const struct run_source *source, struct err *err);

/* Does the copy have lines that the file lacks? False if it cannot be read. */
bool run_is_outdated(const struct run_source *source);

/*
 * Under the lock, before the first step of a resumed run: correct the states of its steps by what the
 * servers show. A copy may lack the last lines, and a later run may have done more.
 *
 * Returns  ST_OK; ST_IO; ST_NO_MEMORY.
 */
enum fs_status run_settle(struct api *api, struct journal *journal, const struct plan_step *steps,
                          struct err *err);

#endif
