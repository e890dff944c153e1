/*
 * step_approval_placeholder.c - refuse an approval step.
 */
#include "actions/steps/step.h"

static enum fs_status refuse(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    (void)reply;
    return err_set(err, ST_UNSUPPORTED, "cannot run %s", ctx->step->id);
}

const struct step_ops step_ops_approval = {.execute = refuse};
