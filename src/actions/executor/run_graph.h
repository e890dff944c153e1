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
 */
#ifndef FARSHORE_ACTIONS_RUN_GRAPH_H
#define FARSHORE_ACTIONS_RUN_GRAPH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/core/plan_step.h"

#define RUN_LANE 0 /* the lane of the steps that belong to no stream */
#define RUN_NONE SIZE_MAX

struct run_node {
    size_t lane;
    size_t next; /* the lane's next step */
};

struct run_batch {
    size_t first, end; /* steps */
    size_t previous;   /* the lane's batch before this one */
    bool begins_stage;
};

struct run_graph {
    struct run_node *nodes; /* one for each step */
    size_t *lane_first;     /* the first step of each lane */
    size_t lane_count;
    struct run_batch *batches;
    size_t batch_count;
};

/* Returns false without memory. run_graph_end() frees it in either case. */
bool run_graph_make(struct run_graph *out, const struct plan_step *steps, size_t count);
void run_graph_end(struct run_graph *graph);

/* Is it a check that every stream must pass before the run changes any of them? */
bool run_is_precondition(const struct plan_step *step);

#endif
