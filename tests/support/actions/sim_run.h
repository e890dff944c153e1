/*
 * sim_run.h - run a plan's steps on the servers of sim_servers.h, one at a time, in any order that
 * run_graph.c allows.
 *
 * The steps that delete a stream, the drain and UNRESERVE are the product's own, with all their proofs. The
 * others send the request that the plan gives them. The copying of a reconcile and the file of a
 * snapshot are simulated, and so are the guards that confirm a region's death.
 */
#ifndef FARSHORE_TESTS_ACTIONS_SIM_RUN_H
#define FARSHORE_TESTS_ACTIONS_SIM_RUN_H

#include "actions/executor/run_graph.h"
#include "farshore/actions/run.h"
#include "farshore/core/plan/plan.h"
#include "sim_servers.h"

#define SIM_STEPS 256

struct sim_run {
    const struct plan *plan;
    struct run_options options;
    struct run_graph graph;
    struct step_value *values;
    bool has_sent[SIM_STEPS], is_done[SIM_STEPS], is_lane_stopped[SIM_STEPS];
};

void sim_run_begin(struct sim_run *run, const struct plan *plan);
void sim_run_end(struct sim_run *run);
/* One of the steps that may start now; RUN_NONE if there is none. */
size_t sim_run_choose(const struct sim_run *run);
/* True if the step has reached its goal. The caller marks it as done, or stops its lane. */
bool sim_run_step(struct sim_run *run, size_t index);

#endif
