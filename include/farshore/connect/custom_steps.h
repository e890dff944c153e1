/*
 * custom_steps.h - the configured commands and HTTP calls on this machine: whether they can start, and their calls.
 */
#ifndef FARSHORE_CONNECT_CUSTOM_STEPS_H
#define FARSHORE_CONNECT_CUSTOM_STEPS_H

#include "farshore/actions/run_custom.h"
#include "farshore/config/config_steps.h"
#include "farshore/core/guards/readiness_facts.h"

/* Room for custom_steps.problems. */
struct custom_problems {
    const char *rows[CUSTOM_STEPS_MOST];
    char texts[CUSTOM_STEPS_MOST][256];
};

/*
 * The steps of a verb, with what this machine lacks for each: a program, a file or a variable. Nothing is run.
 * The result borrows from both the configuration and `problems`.
 */
struct custom_steps custom_steps_check(const struct config *config, enum plan_verb verb,
                                       struct custom_problems *problems);

/* The same for all verbs, for `check`. */
void custom_steps_survey(const struct config *config, struct ready_custom_steps *out);

/* The values of placeholders and FARSHORE_ variables. */
struct custom_run {
    const char *run;
    enum plan_verb verb;
    const char *from, *to; /* the direction in which writes move */
};

/*
 * Make the call of a plan's or journal's step. ST_REFUSED: the configuration does not have exactly this step.
 * It may wait for a command that prints a secret.
 */
enum fs_status custom_call_open(const struct config *config, const struct custom_run *run,
                                const struct plan_step *step, struct custom_call **out,
                                struct err *err);
/* Wipes the secrets. */
void custom_call_close(struct custom_call *call);

#endif
