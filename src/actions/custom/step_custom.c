/*
 * step_custom.c - run one of the team's own commands or HTTP calls.
 */
#include "actions/steps/step.h"

static enum fs_status refuse(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    (void)reply;
    return err_set(err, ST_UNSUPPORTED, "cannot run %s", ctx->step->id);
}

const struct step_ops step_ops_command = {.execute = refuse};
const struct step_ops step_ops_http = {.execute = refuse};
