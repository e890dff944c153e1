/*
 * step_admit.h - close a promoted mirror to new consumers, and open it again (core/formats/closed_mirror.h).
 */
#ifndef FARSHORE_ACTIONS_STEP_ADMIT_H
#define FARSHORE_ACTIONS_STEP_ADMIT_H

#include "actions/steps/step.h"

/* The value of a REMOVE: the names of the consumers through which clients read the interim stream. */
#define STEP_BOUND "bound"

/* Before a promotion: create the placeholder, and return the closed config, which is in `room`. Returns
 * `config` if the step closes nothing, or if the servers refuse the placeholder: writes matter more. */
struct json_span step_close_mirror(struct step_ctx *ctx, struct json_span config,
                                   struct strbuf *room);

/* Open a stream that goes on serving under its mirror's name. ST_OK also if it is not closed. */
enum fs_status step_admit_consumers(struct step_ctx *ctx, const char *stream, struct err *err);

#endif
