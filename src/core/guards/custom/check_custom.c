/*
 * check_custom.c - the readiness check of the team's own steps.
 *
 * See: tests/integration/custom_steps/steps.py
 */
#include "core/guards/guard_impl.h"
#include "core/guards/readiness_impl.h"

static bool has_steps(const struct ready_ctx *ctx)
{
    return ctx->facts->custom.configured > 0;
}

static void check_steps(struct ready_ctx *ctx)
{
    const struct ready_custom_steps *steps = &ctx->facts->custom;
    struct ready_number failing, configured;
    if (steps->failing == 0) {
        EVIDENCE(ctx, "this machine has the programs, files and variables of every custom step (",
                 ready_print(&configured, steps->configured), "); none was run");
        return;
    }
    ready_raise(ctx, steps->fails_failover ? READY_STOP : READY_WARN);
    EVIDENCE(ctx, ready_print(&failing, steps->failing), " of ",
             ready_print(&configured, steps->configured), " cannot start: ", steps->problem);
    REMEDY(ctx, guard_custom_programs.day.remedy);
}

const struct ready_check_def ready_check_custom_steps = {
    .id = "custom_steps",
    .title = "the custom steps can be started",
    .consequence = "A run from this machine will be refused, because a custom step cannot start.",
    .unknown = COULD_NOT_CHECK("whether the custom steps can start"),
    .is_of_any_topology = true,
    .applies = has_steps,
    .needs_operator_machine = true,
    .run = check_steps,
};
