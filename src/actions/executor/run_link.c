/*
 * run_link.c - let the steps that send data between the regions take their turns on the link.
 *
 * How:   a lane has one ticket. It takes it before a step that crosses the link, and keeps it until
 *        its next such step or the end of its batch, so that its mirrors reconnect on a quiet link.
 * Rules: a queue waits before its mirror is deleted for the move, and not afterwards, when it has none.
 *        A failover's steps cross no link (plan_link.c), so they never wait here.
 * See:   include/farshore/actions/link_pace.h; tests/unit/actions/executor/test_run_pace.c
 */
#include "executor.h"

/* The step whose turn this one needs: itself, or the move for which it deletes a mirror. */
static size_t find_crossing(const struct executor *exec, size_t index)
{
    const struct plan_step *steps = exec->options->steps;
    bool is_detach = steps[index].kind == DO_DELETE_MIRROR;
    while (is_detach && index != RUN_NONE && steps[index].link_to == NULL) {
        index = exec->graph.nodes[index].next;
    }
    return index != RUN_NONE && steps[index].link_to != NULL ? index : RUN_NONE;
}

void run_link_prepare(struct executor *exec, size_t index, struct link_turn *own,
                      struct step_ctx *ctx)
{
    const struct run_hooks *hooks = &exec->options->hooks;
    size_t lane = exec->graph.nodes[index].lane, crossing = find_crossing(exec, index);
    if (crossing == RUN_NONE) {
        return;
    }
    const struct plan_step *step = &exec->options->steps[crossing];
    struct link_turn *turn = lane == RUN_LANE ? own : &exec->lanes[lane].turn;
    if (turn->step != step) {
        const struct link_ticket next = {
            .to = step->link_to,
            .bytes = step->link_bytes,
            .rank = hooks->rank != NULL ? hooks->rank(hooks->context, crossing) : 0,
            .is_move = step_kind_has(step->kind, STEP_MOVES_REPLICAS)};
        turn->step = step;
        link_pace_renew(exec->link, &turn->ticket, next);
    }
    ctx->ticket = &turn->ticket;
    if (ctx->was_sent && crossing == index) { /* by the process that this one resumes */
        link_pace_adopt(exec->link, ctx->ticket);
    }
}

void run_link_finish(const struct step_ctx *ctx)
{
    const struct plan_step *step = ctx->step;
    bool goes_on = step->kind == DO_CLONE && plan_step_value(step, PLAN_CATCH_UP) == NULL;
    if (step->link_to != NULL && !goes_on) {
        link_pace_note_copied(ctx->link, ctx->ticket);
    }
}
