/*
 * large_survey.h - the readiness checks of the healthy deployment in large_world.h.
 */
#ifndef FARSHORE_TESTS_CORE_LARGE_SURVEY_H
#define FARSHORE_TESTS_CORE_LARGE_SURVEY_H

#include "farshore/core/guards/readiness.h"
#include "large_world.h"

/* As `check` evaluates them. The caller ends the report, then the facts. */
void large_survey(struct large_world *world, struct ready_facts *facts, struct ready_report *out);

#endif
