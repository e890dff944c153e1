/*
 * guard_clients.c - G63: after a live move across JetStream domains, the clients reach the new side.
 *
 * See:   core/plan/domains/plan_domain_move.c; tests/unit/core/plan/domains/test_plan_domain_move.c
 */
#include "core/guards/guard_impl.h"
#include "farshore/core/formats/canary.h"

static bool has_step(const struct plan *plan, enum plan_kind kind)
{
    uint32_t at = 0;
    while (at < plan->step_count && plan->steps[at].kind != kind) {
        at++;
    }
    return at < plan->step_count;
}

static bool has_custom_cutover(const struct plan *plan)
{
    uint32_t at = 0;
    while (at < plan->step_count &&
           !((plan->steps[at].kind == DO_COMMAND || plan->steps[at].kind == DO_HTTP) &&
             custom_step_is_in(&plan->steps[at], CUSTOM_BEFORE_DNS))) {
        at++;
    }
    return at < plan->step_count;
}

static void check_clients(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    if (!has_step(plan, DO_VERIFY) || plan->stream_count == 0 ||
        canary_is_stream(plan->streams[0].origin)) {
        return;
    }
    const char *target = plan_dns_points_to(plan);
    const char *old = target == plan->to ? plan->from : plan->to;
    if (!has_step(plan, DO_DISCONNECT)) {
        FIND_REASON(ctx, "not-disconnected", NULL, NULL, GUARD_WARN, 0,
                    model_has_system_account(ctx->model) ? "only some streams move"
                                                         : "there is no system account",
                    ", so no client is disconnected from ", old,
                    ", where the streams that move stop working");
        SET_SHELL_REMEDY(
            ctx, "Accept it with --waive G63. When the streams are verified, restart their ",
            "clients so that they connect to ", target, ".");
    } else if (plan->lead_count > 0) {
        FIND(ctx, GUARD_GO, 0, "DNS points to ", target, " before the clients of ", old,
             " are disconnected");
    } else if (has_custom_cutover(plan)) {
        UNCHECKABLE(ctx, "no DNS record changes: a custom step must point the clients to ", target);
    } else {
        FIND_REASON(ctx, "no-address", NULL, NULL, GUARD_WARN, 0,
                    "no DNS record changes, so the clients of ", old,
                    " reconnect to it, and cannot reach the streams in ", target);
        SET_SHELL_REMEDY(
            ctx, "Accept it with --waive G63, and point the clients to ", target,
            " when the step `disconnect` begins; it waits 60 s. Restart clients that move ",
            "later.");
    }
}

const struct guard guard_clients = {
    .id = "G63",
    .risk = "clients",
    .title = "Clients of the old side",
    .variant = {&strategy_domains, .judge = check_clients},
    .verbs = VERB_MOVES_LIVE,
    .waiver = WAIVE_WARN,
    .accepts = "that clients may stay in the old region",
    .remedy = "Configure `dns.records`, or a custom step before DNS that changes the clients' "
              "address. Or accept it with --waive G63, and move the clients yourself.",
    .console_remedy = "Configure `dns.records`, or a custom step that changes the clients' "
                      "address. Or move the clients yourself.",
    .go = "Across JetStream domains: DNS is changed, and the old side's clients are then "
          "disconnected.",
    .not_checked = "No DNS record changes, but a custom step runs before the clients are "
                   "disconnected.",
    .warn = "Nothing changes the clients' address, or no client is disconnected.",
};
