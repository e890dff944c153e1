/*
 * guard_retire.c - guards for giving up a region, and for the region that replaces it.
 *
 * See: core/plan/regions/plan_retire.c; docs/reference/guards.md; tests/unit/core/plan/regions/test_plan_retire.c
 */
#include <string.h>

#include "core/guards/guard_impl.h"
#include "farshore/base/text.h"

/* Iterate over the plan's leftovers of one kind. Start with NULL; returns NULL after the last. */
static const struct plan_leftover *next_leftover(const struct plan *plan, enum leftover_kind kind,
                                                 const struct plan_leftover *last)
{
    const struct plan_leftover *rows = plan->retirement.leftovers;
    for (size_t i = last != NULL ? (size_t)(last - rows) + 1 : 0;
         i < plan->retirement.leftover_count; i++) {
        if (rows[i].kind == kind) {
            return &rows[i];
        }
    }
    return NULL;
}

static void find_unfinished(struct guard_ctx *ctx)
{
    const struct plan_moves *moves = &ctx->facts->moves;
    if (moves->error != NULL) {
        FIND(ctx, GUARD_STOP, -1, "cannot tell whether a move is unfinished: ", moves->error);
        SET_REMEDY(ctx, "Create the stream FARSHORE_JOURNAL with `farshore setup`, or restore its ",
                   "quorum.");
    }
    for (size_t i = 0; i < moves->count; i++) {
        const struct move_head *head = &moves->rows[i].head;
        char name[NAME_MAX_BYTES];
        text_clean(name, sizeof(name), head->stream, strlen(head->stream));
        FIND(ctx, GUARD_STOP, 0, "the ", name_of(&names_plan_verb, head->verb), " of ", name,
             " is unfinished");
        SET_REMEDY(ctx, "Finish the move first: `farshore status` names the command.");
        guard_set_console_remedy(ctx, "Finish the move first: press ESC, and follow NEXT.");
    }
}

static void check_failed_over(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct plan_leftover *row = NULL;
    struct ready_number count;
    find_unfinished(ctx);
    while ((row = next_leftover(plan, LEFTOVER_NOT_FAILED_OVER, row)) != NULL) {
        FIND_REASON(ctx, "not-failed-over", row->account, row->name, GUARD_STOP, 0, row->name,
                    " has a mirror that can still take over");
    }
    while ((row = next_leftover(plan, LEFTOVER_OWN, row)) != NULL) {
        FIND_REASON(ctx, "own-stream", row->account, row->name, GUARD_STOP, 0,
                    "farshore's own stream ", row->name, " is in ", plan->from);
        SET_REMEDY(ctx,
                   "Delete it with `nats stream rm`, and create it again with `farshore setup`.");
    }
    if (!guard_has_found(ctx) && plan->stream_count == 0) {
        FIND(ctx, GUARD_STOP, 0, "no stream of ", plan->from, " was failed over to ", plan->to);
    } else if (!guard_has_found(ctx)) {
        FIND(ctx, GUARD_GO, 0, ready_print(&count, plan->stream_count),
             plan->stream_count == 1 ? " stream was" : " streams were",
             " failed over, and no move is unfinished");
    }
}

const struct guard guard_failed_over = {
    .id = "G50",
    .title = "Failover is complete",
    .judge = check_failed_over,
    .verbs = VERB_RETIRES,
    .remedy = "Run `farshore plan failover` first, or `farshore plan reclaim` for a bucket that a "
              "failover left behind.",
    .console_remedy = "Press ESC and type :failover first, or :reclaim for a bucket that a "
                      "failover left behind.",
    .go = "The region's streams were failed over, and no move is unfinished.",
    .stop = "No stream was failed over; a mirror can still take over; a move is unfinished; or one "
            "of farshore's own streams is in the region.",
};

static void check_dead_peers(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct plan_retirement *retirement = &plan->retirement;
    const struct plan_membership *membership = &ctx->facts->membership;
    const struct plan_leftover *row = NULL;
    int64_t left = retirement->peers - retirement->removed_peers;
    struct ready_number alive, size;
    if (!membership->is_asked || membership->error != NULL) {
        FIND(ctx, GUARD_STOP, -1, "the meta group's peers and streams are unknown",
             membership->is_asked ? ": " : "", membership->is_asked ? membership->error : "");
        SET_REMEDY(ctx,
                   "Check the logins under nats.operator. During an election, try again in 20 s.");
        return;
    }
    while ((row = next_leftover(plan, LEFTOVER_OTHER_PEER, row)) != NULL) {
        FIND_REASON(ctx, "other-peer", NULL, row->name, GUARD_STOP, 0, "the server ", row->name,
                    " of another region is silent, so its streams cannot be told from those of ",
                    plan->from);
    }
    while ((row = next_leftover(plan, LEFTOVER_UNPLACED_PEER, row)) != NULL) {
        FIND_REASON(ctx, "unplaced-peer", NULL, row->name, GUARD_WARN, 0, "the silent server ",
                    row->name, " is removed, but farshore never saw its region");
        SET_SHELL_REMEDY(ctx, "If it was a server of ", plan->from,
                         ", accept that with --waive G51.");
    }
    const char *up = ready_print(&alive, retirement->alive_peers);
    if (2 * retirement->alive_peers <= retirement->peers) {
        FIND(ctx, GUARD_STOP, 0, up, " of ", ready_print(&size, retirement->peers),
             " peers are up: the meta group has no quorum of its own");
    } else if (!guard_has_found(ctx)) {
        FIND(ctx, GUARD_GO, 0, up, " of the remaining ", ready_print(&size, left), " peers are up");
    }
}

const struct guard guard_dead_peers = {
    .id = "G51",
    .risk = "peers",
    .title = "Peers to remove",
    .judge = check_dead_peers,
    .verbs = VERB_RETIRES,
    .waiver = WAIVE_WARN,
    .accepts = "the removal of a peer whose region is unknown",
    .remedy = "Start the servers of the other regions first.",
    .go = "Only servers of the region are silent, and the others are a quorum.",
    .warn = "farshore never saw the region of a silent peer. The plan removes that peer too.",
    .stop = "The meta leader did not report its peers and streams; a server of another region is "
            "silent; or the running servers are no quorum.",
};

static void check_final_loss(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct plan_leftover *row = NULL;
    struct ready_number count;
    while ((row = next_leftover(plan, LEFTOVER_ONLY_COPY, row)) != NULL) {
        FIND_REASON(ctx, "only-copy", row->account, row->name, GUARD_WARN, 0, row->account, "/",
                    row->name, " was not failed over, and is deleted with ",
                    row->messages >= 0 ? ready_print(&count, row->messages)
                                       : "an unknown number of",
                    row->messages == 1 ? " message" : " messages");
    }
    while ((row = next_leftover(plan, LEFTOVER_NO_LOGIN, row)) != NULL) {
        FIND_REASON(ctx, "not-deletable", row->account, row->name, GUARD_WARN, 0, row->account, "/",
                    row->name, " is lost, but farshore cannot delete it, so its name stays taken");
        SET_SHELL_REMEDY(ctx,
                         "Add the account's credentials to operator.app, or delete the stream ",
                         "yourself. Or accept it with --waive G52.");
    }
    if (!guard_has_found(ctx)) {
        FIND(ctx, GUARD_GO, 0, "no whole stream is lost; you lose ", plan->retirement.loss);
    }
}

const struct guard guard_final_loss = {
    .id = "G52",
    .risk = "final-loss",
    .title = "Final loss",
    .judge = check_final_loss,
    .verbs = VERB_RETIRES,
    .waiver = WAIVE_WARN,
    .accepts = "the LOSS of streams that were not failed over",
    .remedy =
        "If the region's disks can be read, recover its streams first. Otherwise accept their "
        "loss with --waive G52.",
    .console_remedy = "If the region's disks can be read, recover its streams first.",
    .go = "Only messages that were not replicated are lost.",
    .warn = "A stream of the region was not failed over, or is in an account without a login.",
};

/* judge_lists_peer() waits until a leader has been watched for a while, which a short-lived plan never has. */
static bool is_outside(const struct model *model, uint32_t server)
{
    for (size_t i = 0; i < CLAIMS && model->meta.leader != ROW_NONE; i++) {
        const struct claim *claim = &model->meta.claims[i];
        if (claim->server != model->meta.leader) {
            continue;
        }
        bool is_listed = claim->server == server;
        for (uint32_t k = 0; k < claim->peer_count; k++) {
            is_listed = is_listed || text_equal(claim->peers[k].name, model->servers[server].name);
        }
        return !is_listed;
    }
    return false;
}

static void check_joined(struct guard_ctx *ctx)
{
    const struct model *model = ctx->model;

    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name == NULL || row->region != ctx->from || row->state != SERVER_UP ||
            !row->has_jetstream || !is_outside(model, i)) {
            continue;
        }
        if (row->removed_in != NULL) {
            FIND_REASON(ctx, "awaited", NULL, row->name, GUARD_GO, 0, "the run first waits until ",
                        row->name, " is a member of the meta group again");
            guard_set_note(ctx);
            SET_REMEDY(ctx, "It joins by itself, 5 minutes after the failover has removed it. If ",
                       "it does not, restart it.");
        } else {
            FIND_REASON(ctx, "not-a-peer", NULL, row->name, GUARD_WARN, 0, "the server ", row->name,
                        " is not a peer of the meta group yet, so it can hold no stream");
        }
    }
    if (!guard_has_found(ctx)) {
        NOT_APPLICABLE(ctx, "no server of ", ctx->plan->from,
                       " is known to be outside the meta group");
    }
}

const struct guard guard_joined = {
    .id = "G53",
    .risk = "unjoined",
    .title = "New servers have joined",
    .judge = check_joined,
    .variant = {&strategy_domains, NULL,
                "across JetStream domains, no server is removed from a meta group"},
    .verbs = VERB_DEMOTES,
    .waiver = WAIVE_WARN,
    .accepts = "that a new server has not joined yet",
    .remedy = "The servers ignore a removed name for 5 minutes (2.10: for good). Wait, or restart "
              "the arbiter and make it the meta leader: `farshore plan leader --to REGION`.",
    .console_remedy = "The servers ignore a removed name for 5 minutes (2.10: for good). Wait, or"
                      " restart the arbiter and type :leader ARBITER.",
    .go = "Every running JetStream server of the region is a peer of the meta group.",
    .note = "The server that a failover removed has not joined yet, and the plan waits for it.",
    .warn = "A server of the region runs, but the meta leader does not list it.",
};
