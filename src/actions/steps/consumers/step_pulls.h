/*
 * step_pulls.h - what LISTEN shares with the steps that take pull requests away.
 */
#ifndef FARSHORE_ACTIONS_STEP_PULLS_H
#define FARSHORE_ACTIONS_STEP_PULLS_H

#include "actions/steps/step.h"

/* Wait up to 8 s until an observer listens to pull requests. Only then can their clients be woken, and
 * does a pull from a deleted consumer get no "no responders". */
void step_await_pull_listener(struct step_ctx *ctx);

#endif
