/*
 * step_copy.h - the state and helpers of the steps that copy a tail: COPY and ERASE.
 */
#ifndef FARSHORE_ACTIONS_STEP_COPY_H
#define FARSHORE_ACTIONS_STEP_COPY_H

#include "actions/reconcile/copying.h"
#include "actions/steps/step.h"

struct step_copy {
    struct copying *copying; /* the comparison so far; NULL before the first */
    bool has_saved_refused;  /* this process saved the refused messages to a file */
};

/* Copy the messages that only the step's stream has to `expect`, until none is missing. */
enum fs_status step_copy_all(struct step_ctx *ctx, struct err *err);
/* Discard the comparison. */
void step_end_copying(struct step_ctx *ctx);

#endif
