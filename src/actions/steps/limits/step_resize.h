/*
 * step_resize.h - hand a mirror's reservation to the stream that replaces it (core/formats/reduced_mirror.h).
 */
#ifndef FARSHORE_ACTIONS_STEP_RESIZE_H
#define FARSHORE_ACTIONS_STEP_RESIZE_H

#include "actions/steps/step.h"

/* If the step has the value REDUCED_LIFTS, remove the max_bytes of `expect`. had, unless NULL, receives the
 * limit that this call has removed, and is otherwise unchanged. */
enum fs_status step_lift_reservation(struct step_ctx *ctx, int64_t *had, struct err *err);

/* Give `expect` this max_bytes, unless that would remove messages. */
enum fs_status step_restore_reservation(struct step_ctx *ctx, int64_t max_bytes, struct err *err);

#endif
