/*
 * step_await_mirrors.h - waking the mirrors of a planned move.
 */
#ifndef FARSHORE_ACTIONS_STEP_AWAIT_MIRRORS_H
#define FARSHORE_ACTIONS_STEP_AWAIT_MIRRORS_H

#include "actions/steps/step.h"

/* Journal ctx->text, which says what a stalled mirror has left undone, for the run's result. */
#define STEP_STALLED "stalled"
enum fs_status step_keep_stalled(struct step_ctx *ctx, struct err *err);

/*
 * Step down the leader of a mirror that has lost its origin, because the next leader reconnects at
 * once. Returns true if the mirror is connected.
 *
 * info      the mirror's STREAM.INFO, just read.
 * woken_ns  0 at the first call for a mirror, and then left to this function.
 */
bool step_wake_mirror(const struct step_ctx *ctx, const char *mirror,
                      const struct stream_info *info, int64_t *woken_ns);

#endif
