/*
 * guard_connection.c - G72: can this machine reach the servers that the plan sends its requests to?
 *
 * Why:   a region can look healthy through another region's gateways while its own URLs lead nowhere, as
 *        when a port-forward has ended. Other guards would then blame the region for their missing facts.
 * See:   check_regions.c, which says the same by day; tests/integration/deployments/addresses.py
 */
#include "core/guards/guard_impl.h"
#include "farshore/core/views/view_account_api.h"

static void check_connection(struct guard_ctx *ctx)
{
    const struct plan_logins *logins = &ctx->facts->logins;
    uint32_t region =
        logins->unconnected != NULL ? model_find_region(ctx->model, logins->unconnected) : ROW_NONE;
    /* G22 and G26 report a region that is silent for all. */
    if (region != ROW_NONE && view_region_responds(ctx->model, region)) {
        FIND(ctx, GUARD_STOP, 0, "no connection to ", logins->unconnected,
             ", although its servers are running: ", logins->why_unconnected);
    }
}

const struct guard guard_connection = {
    .id = "G72",
    .title = "Connection",
    .judge = check_connection,
    .day = {.outlook = OUTLOOK_MOMENTARY},
    .replaces_others = true,
    .remedy = "Restore this machine's access to that region, such as its VPN or port-forward, or "
              "correct the region's nats.urls.",
    .go = "This machine is connected to each region that the plan sends requests through. The "
          "guard is then not listed.",
    .stop = "A region responds through another one, but its own URLs reach no server. No other "
            "guard is listed, because they lack their facts.",
};
