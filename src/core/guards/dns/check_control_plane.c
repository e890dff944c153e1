/*
 * check_control_plane.c - would the outage that takes the primary also take the API that flips DNS?
 *
 * Why: Route 53 answers queries worldwide, but its API runs in one AWS region.
 * See: src/failover/prepare/check_aws_region.c collects the facts
 */
#include <string.h>

#include "core/guards/readiness_impl.h"

static bool uses_route53(const struct ready_ctx *ctx)
{
    return ctx->facts->control_plane.provider != NULL;
}

static void check_control_plane(struct ready_ctx *ctx)
{
    const struct ready_control_plane *plane = &ctx->facts->control_plane;
    EVIDENCE(ctx, "provider ", plane->provider, " needs Route 53's control plane in ",
             plane->aws_region);
    if (plane->primary[0] == '\0') {
        ctx->check->is_unchecked = true;
        EVIDENCE(ctx, "; the primary's AWS region is unknown");
        REMEDY(ctx, "set `aws_region` for the primary region, or `aws_region: none` outside AWS");
    } else if (strcmp(plane->primary, "none") == 0) {
        EVIDENCE(ctx, "; the primary is not in AWS");
    } else if (strcmp(plane->primary, plane->aws_region) == 0) {
        ready_raise(ctx, READY_WARN);
        EVIDENCE(ctx, ", where the primary runs too, according to ", plane->source);
        REMEDY(ctx, "an outage there may prevent the flip: use Route 53 ARC routing controls (a "
                    "provider of type arc)");
    } else {
        EVIDENCE(ctx, "; the primary is in ", plane->primary, ", according to ", plane->source);
    }
}

const struct ready_check_def ready_check_control_plane = {
    .id = "control_plane",
    .title = "the DNS flip does not depend on the primary's AWS region",
    .consequence = "If the AWS region of {primary} fails, farshore may be unable to change DNS.",
    .unknown = COULD_NOT_CHECK("whether DNS can be changed without the primary's AWS region"),
    .applies = uses_route53,
    .run = check_control_plane,
};
