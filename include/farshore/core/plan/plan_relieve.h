/*
 * plan_relieve.h - what the plan of `relieve` passes to its steps, besides PLAN_RELIEVED.
 */
#ifndef FARSHORE_CORE_PLAN_RELIEVE_H
#define FARSHORE_CORE_PLAN_RELIEVE_H

/* Of a stream's step: the next step is for its consumers. */
#define PLAN_WITH_CONSUMERS "with_consumers"

#endif
