/*
 * guard_versions.c - G70: the servers' own move of a stream needs one minor version on all of them.
 *
 * Facts: a moving stream has replicas of both regions in one Raft group. 2.12 panics at log entries that
 *        2.15 writes, and again at each restart. A server before 2.15 also ignores a move that a newer meta
 *        leader has ordered, and any server may be the meta leader.
 * Rules: no pair of minor versions is known to be safe, and a crashed region is no risk to accept.
 * See:   docs/guide/upgrade.md "Upgrading the servers"; tests/unit/core/guards/moves/test_guard_versions.c
 */
#include "core/guards/guard_impl.h"
#include "core/util/versions.h"

static void refuse_move(struct guard_ctx *ctx, const struct version_span *span)
{
    char upgrade[VERSION_UPGRADE_BYTES] = "";
    versions_add_upgrade(ctx->model, upgrade);
    FIND(ctx, GUARD_STOP, 0, "upgrade ", upgrade,
         " first, skipping no minor version, because moving a stream between ", span->oldest_text,
         " and ", span->newest_text, " can crash servers or stall");
}

static void note_own_streams(struct guard_ctx *ctx, const struct version_span *span)
{
    FIND(ctx, GUARD_GO, 0, "farshore's own streams stay where they are, because the servers run ",
         span->oldest_text, " and ", span->newest_text);
    guard_set_note(ctx);
    SET_REMEDY(ctx, "They survive the loss of either region if each has a lock and copies. "
                    "`farshore check` shows that, and `farshore setup` creates them.");
}

static void check_versions(struct guard_ctx *ctx)
{
    const struct version_span span = versions_span(ctx->model, ROW_NONE);
    bool moves = guard_has_step(ctx, STEP_MOVES_REPLICAS);
    if (versions_are_mixed(ctx->model)) {
        (moves ? refuse_move : note_own_streams)(ctx, &span);
    } else if (moves && (ctx->model->meta.size <= 0 || span.known < ctx->model->meta.size)) {
        UNCHECKABLE(ctx, "not every server of the meta group has reported its version");
    }
}

const struct guard guard_versions = {
    .id = "G70",
    .title = "Moves between versions",
    .judge = check_versions,
    .variant = {&strategy_domains, .not_applicable = "no server moves a stream across domains"},
    .verbs = VERB_MOVES_LIVE | VERB_DEMOTES,
    .before = STEP_MOVES_REPLICAS,
    .waiver = WAIVE_NEVER,
    .remedy = "Upgrade one server at a time, until all have the same minor version. The streams "
              "keep working where they are.",
    .go = "All servers of the meta group run one minor version of nats-server.",
    .note =
        "They do not, and the plan moves no stream: farshore's own streams stay where they are.",
    .stop = "They do not, and the servers would have to "
            "[move a stream](../guide/upgrade.md#upgrading-the-servers).",
    .not_checked = "A server has not reported its version, as without the system account.",
};
