/*
 * run_history.h - facts for a plan from this machine's journals: the last run, the configs that
 * streams had before they were fenced, and how long steps took.
 */
#ifndef FARSHORE_SESSION_RUN_HISTORY_H
#define FARSHORE_SESSION_RUN_HISTORY_H

#include "farshore/actions/journal_state.h"
#include "farshore/base/duration.h"
#include "farshore/core/model/model.h"
#include "farshore/core/plan/plan_facts.h"

#define PAST_RUNS_MOST 16       /* only the newest journals are used */
#define PAST_ORIGINALS_MOST 256 /* one per stream, from its newest journal */
#define PAST_CLUSTER_BYTES DURATION_TEXT_BYTES
/* recorded by the step `setup`, which creates the lock bucket */
#define PAST_CLUSTER_VALUE "cluster"

struct bus;

struct plan_past {
    struct journal_state *runs[PAST_RUNS_MOST]; /* newest first */
    size_t run_count;
    struct plan_original originals[PAST_ORIGINALS_MOST];
    size_t original_count;
    struct measured_rates measured;
};

/* Write the deployment's identity, which is its lock bucket's creation time; region names are not
 * unique. Writes "" if the bucket is not known yet or does not exist. */
void plan_past_cluster(const struct model *model, char out[PAST_CLUSTER_BYTES]);

/* Write the identity of the deployment that a run acted on. False if its journal has none. */
bool plan_past_cluster_of(const struct journal_state *logged, char out[PAST_CLUSTER_BYTES]);

/* True if the run was on this deployment. False if either identity is unknown. */
bool plan_past_is_of_cluster(const struct journal_state *logged, const char *cluster);

/* Read the journals of deployment `cluster`. A missing folder or unreadable journal is skipped. */
void plan_past_read(const char *folder, const char *cluster, struct plan_past *out);
void plan_past_end(struct plan_past *past);

/* Point `facts` at the history, which must outlive that use. `at_ns` is the current UTC time. */
void plan_take_past(const struct plan_past *past, int64_t at_ns, struct plan_facts *facts);

/* Publish which streams these runs promoted to replace origins that no observer saw, unless the
 * model already knows (run_history_successors.c). Thread: the loop's. */
void plan_past_publish_successors(const struct plan_past *past, struct bus *bus);

#endif
