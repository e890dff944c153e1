/*
 * guard_link.c - G73: the pause that servers cause when they copy a large stream without a limit.
 *
 * Facts: a leader keeps up to max_outstanding_catchup in flight, 64 MiB by default, and Raft waits behind
 *        it. The pause is up to twice the link's time for that. A backlog of a client's timeout fails
 *        each retry too, until the copy ends. No reply of a server has the setting.
 * See:   docs/reference/link.md "The servers' setting"; tests/unit/core/plan/test_estimate_link.c
 */
#include "core/guards/guard_impl.h"
#include "farshore/base/duration.h"
#include "farshore/core/plan/estimate.h"
#include "farshore/core/util/wide.h"

#define CLIENT_TIMEOUT_NS (5 * NS_PER_S)
#define ASSUMED_BYTES_PER_S 12500000 /* 100 Mbit/s */

static void check_link(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    int64_t largest = 0, bandwidth = estimate_bandwidth(plan);
    for (uint32_t i = 0; i < plan->step_count; i++) {
        largest = plan->steps[i].kind == DO_MOVE ? wide_later(largest, plan->steps[i].link_bytes)
                                                 : largest;
    }
    int64_t limit = plan->rates.link.catchup_bytes;
    int64_t in_flight = wide_least(largest, limit > 0 ? limit : SERVERS_CATCHUP_BYTES);
    int64_t rate = bandwidth > 0 ? bandwidth : ASSUMED_BYTES_PER_S;
    int64_t pause_ns = wide_scale(in_flight, 2 * NS_PER_S, rate);
    if (pause_ns >= 2 * CLIENT_TIMEOUT_NS) {
        pause_ns = wide_later(pause_ns, wide_scale(largest, NS_PER_S, rate));
    }
    if (largest < ESTIMATE_LINK_LARGE_BYTES || (limit > 0 && pause_ns < CLIENT_TIMEOUT_NS)) {
        return;
    }
    char pause[DURATION_TEXT_BYTES];
    duration_print_age(pause, estimate_round(pause_ns));
    FIND_REASON(ctx, "catch-up", NULL, NULL, GUARD_GO, 0, "clients may wait ", pause,
                bandwidth > 0 ? "" : " at 100 Mbit/s", limit > 0 ? "; lower" : "; limit",
                " the servers' max_outstanding_catchup");
    guard_set_note(ctx);
    SET_REMEDY(
        ctx,
        "Set `max_outstanding_catchup` in each server's `jetstream` block to " RECOMMENDED_CATCHUP
        ", or less below 35 Mbit/s, and restart one server at a time. Then give "
        "link.max_outstanding_catchup that value.");
}

const struct guard guard_link = {
    .id = "G73",
    .title = "Large moves",
    .judge = check_link,
    .variant = {&strategy_domains, .not_applicable = "no server moves a stream across domains"},
    .verbs = VERB_MOVES_LIVE | VERB_DEMOTES,
    .waiver = WAIVE_NEVER,
    .remedy = "Limit the servers' max_outstanding_catchup.",
    .go = "No large stream moves, or `link.max_outstanding_catchup` is set to a value that keeps "
          "the pause under 5 s.",
    .note =
        "A large stream moves, and the servers may lack [the setting](link.md#the-servers-setting) "
        "that keeps the pause short.",
};
