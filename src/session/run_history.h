/*
 * run_history.h - what this machine's journals know that a plan needs: the last run, and the configs of
 * streams from before their fence.
 */
#ifndef FARSHORE_SESSION_RUN_HISTORY_H
#define FARSHORE_SESSION_RUN_HISTORY_H

#include "farshore/actions/journal_state.h"
#include "farshore/base/duration.h"
#include "farshore/core/model.h"
#include "farshore/core/plan_facts.h"

#define PAST_RUNS_MOST 16       /* the newest ones are looked through */
#define PAST_ORIGINALS_MOST 256 /* of one stream the newest counts */
#define PAST_CLUSTER_BYTES DURATION_TEXT_BYTES
#define PAST_CLUSTER_VALUE "cluster" /* of the step `setup`: the run began before its lock bucket */

struct bus;

struct plan_past {
    struct journal_state *runs[PAST_RUNS_MOST]; /* newest first */
    size_t run_count;
    struct plan_original originals[PAST_ORIGINALS_MOST];
    size_t original_count;
};

/*
 * What tells these servers from others whose regions have the same names: when the lock's bucket was
 * made. "" not known yet, or there is none.
 */
void plan_past_cluster(const struct model *model, char out[PAST_CLUSTER_BYTES]);

/* The same of the servers that a run was made on. False: its journal does not say. */
bool plan_past_cluster_of(const struct journal_state *logged, char out[PAST_CLUSTER_BYTES]);

/*
 * Read those that were made on these servers. A folder that is not there has none, and a journal that
 * cannot be read is left out.
 */
void plan_past_read(const char *folder, const char *cluster, struct plan_past *out);
void plan_past_end(struct plan_past *past);

/*
 * Into the facts, which borrow them.
 *
 * at_ns  UTC, now.
 */
void plan_take_past(const struct plan_past *past, int64_t at_ns, struct plan_facts *facts);

/*
 * Publish on the bus which streams these runs promoted in the place of origins that no observer saw,
 * where the model does not know that yet (run_history_successors.c). Thread: the loop's.
 */
void plan_past_publish_successors(const struct plan_past *past, struct bus *bus);

#endif
