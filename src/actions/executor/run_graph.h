/*
 * run_graph.h - which steps of a plan wait for which.
 *
 * The graph is derived from the steps alone, so a journal needs nothing else to resume a run.
 *
 *   lane    all steps of one origin, its mirror and its tail mirror. They run in the plan's order.
 *   batch   steps of one lane that are adjacent in the plan. One worker runs them without a pause, which is how
 *           a plan keeps a fence beside its promotion, and a delete beside its create.
 *   stage   batches that may run in parallel. A stage begins when the one before it has ended. A step of the whole
 *           run, such as a rescue or a DNS flip, is a stage of its own.
 *   phase   Kubernetes steps of one kind that follow each other. They are in no lane, batch or stage: their phases
 *           run in order, beside the stages.
 */
#ifndef FARSHORE_ACTIONS_RUN_GRAPH_H
#define FARSHORE_ACTIONS_RUN_GRAPH_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/plan/plan_step.h"

#define RUN_LANE 0 /* the lane of the steps that belong to no stream */
#define RUN_NONE SIZE_MAX

struct run_node {
    size_t lane; /* RUN_NONE: a Kubernetes step */
    size_t next; /* the lane's next step */
    size_t kube; /* of a Kubernetes step: its index in run_graph.kube */
};

struct run_kube_node {
    size_t step, phase;
    size_t position;    /* it may start once all stages before this step have ended */
    bool needs_streams; /* it waits for --resume if a stream or the DNS flip is unfinished */
    bool is_optional;   /* DNS does not wait for it */
};

struct run_batch {
    size_t first, end; /* step indexes; end is exclusive */
    size_t previous;   /* the lane's batch before this one */
    size_t *sources;   /* with STEP_AFTER_NAMES: the earlier batches of its stream's sources */
    size_t source_count;
    bool begins_stage;
};

struct run_graph {
    struct run_node *nodes; /* one for each step */
    size_t *lane_first;     /* the first step of each lane */
    size_t lane_count;
    struct run_batch *batches;
    size_t batch_count;
    struct run_kube_node *kube; /* in the plan's order */
    size_t kube_count;
};

/* Returns false without memory. run_graph_end() frees it in either case. */
bool run_graph_make(struct run_graph *out, const struct plan_step *steps, size_t count);
void run_graph_end(struct run_graph *graph);

/* Is it a check that every stream must pass before the run changes any of them? */
bool run_is_precondition(const struct plan_step *step);

/* Does it wait for all streams and workloads? DNS does, and so do the custom steps around it. */
bool run_is_cutover(const struct plan_step *step);

#endif
