/*
 * streams_impl.h - what the files of `farshore drill streams` share.
 */
#ifndef FARSHORE_DRILL_STREAMS_IMPL_H
#define FARSHORE_DRILL_STREAMS_IMPL_H

#include <pthread.h>
#include <stdatomic.h>

#include "farshore/actions/rehearsal.h"
#include "farshore/connect/operator.h"
#include "farshore/drill/drill.h"
#include "farshore/failover/plan_query.h"
#include "farshore/failover/plan_request.h"

/* The steps of the rehearsal's own journal. Each batch has two journals of its own. */
#define STREAMS_STEP_REMOVE "remove"
#define STREAMS_STEP_STORE "store-result"

struct streams_drill {
    char user[LOCK_WORD_BYTES], host[LOCK_WORD_BYTES], run[JOURNAL_RUN_BYTES];
    char folder[DRILL_PATH_BYTES]; /* of its journals */
    char phrase[2 * DRILL_NAME_BYTES];
    char version[DRILL_NAME_BYTES]; /* of a server of the standby */
    const char *lock_region, *standby;
    uint32_t token;
    struct operator_link *link;
    struct api *api;
    struct plan_asked asked;
    struct plan_live_facts received;
    struct rehearsal rehearsal; /* its plan is owned here; zero with --clean */
    const char **readable;      /* the mirrors that the permit may read */
    struct permit *permit;
    struct journal_head head;
    struct api_right right; /* owns the lock and the journal */
    atomic_bool is_stopping;
    char stopped_by[LOCK_WORD_BYTES]; /* the run that took the run lock; written by the watcher */
    size_t batches;
    int64_t estimate_ns;
    bool is_complete; /* every stream has its result */
    bool is_clean;
};

/* ---- streams_prepare.c ---- */

/* Connect, plan, show the preview; then get the confirmation, the journal and the lock. */
enum fs_status streams_prepare(struct drill *drill, struct err *err);

/* True if a run holds the run lock. run receives its id. */
bool streams_find_run(const struct streams_drill *own, char run[LOCK_WORD_BYTES]);

/* ---- streams_batch.c ---- */

/* Rehearse batch after batch, until all streams have a result or is_stopping is set. */
enum fs_status streams_run_batches(struct drill *drill, struct err *err);

/* Delete every rehearsal stream, and add their number to *count. */
enum fs_status streams_remove(struct streams_drill *own, size_t *count, struct err *err);

#endif
