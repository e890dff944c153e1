/*
 * guard_loss.c - G4: what a failover loses, and which streams it leaves out.
 */
#include "guard_impl.h"

static uint32_t count_partial(const struct plan *plan, const struct plan_stream **first)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (plan->streams[i].is_partial && !plan->streams[i].is_promoted) {
            *first = count++ == 0 ? &plan->streams[i] : *first;
        }
    }
    return count;
}

/* Whose mirror lacks messages that it will never get; NULL nobody's. */
static const struct plan_stream *find_holes(const struct plan *plan)
{
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (plan->streams[i].holes > 0) {
            return &plan->streams[i];
        }
    }
    return NULL;
}

static void check_loss(struct guard_ctx *ctx)
{
    const struct total_loss_view *loss = &ctx->plan->loss;
    const struct plan_stream *partial = NULL, *holed = find_holes(ctx->plan);
    struct ready_number low;
    struct ready_number high;
    struct ready_number rpo;
    struct ready_number number;
    int64_t most_ns = ctx->model->rpo_ns;
    if (ctx->plan->foreign_count > 0) {
        FIND(ctx, GUARD_WARN, loss->sample_age_ns, ready_print(&number, ctx->plan->foreign_count),
             " streams are left as they are: no operator.app login is in account ",
             ctx->plan->foreign);
    } else if (loss->bare > 0) {
        FIND(ctx, GUARD_WARN, loss->sample_age_ns, ready_print(&number, loss->bare),
             " streams have no mirror and are lost whole: ", loss->bare_stream,
             loss->bare > 1 ? ", ..." : "");
    } else if (count_partial(ctx->plan, &partial) > 0) {
        FIND(ctx, GUARD_WARN, loss->sample_age_ns, partial->mirror, " has a part of ",
             partial->origin, " alone: the rest is lost");
    } else if (loss->unknown > 0) {
        FIND(ctx, GUARD_WARN, loss->sample_age_ns, "unknown for ",
             ready_print(&number, loss->unknown), " of ", ready_print(&high, loss->mirrors),
             " streams: their origins were never seen");
    } else if (loss->mirrors == 0) {
        FIND(ctx, GUARD_GO, -1, "nothing is left to promote");
    } else if (holed != NULL) {
        FIND(ctx, GUARD_WARN, loss->sample_age_ns, ready_print(&low, loss->low), "..",
             ready_print(&high, loss->high), " messages; beside them ", holed->mirror, " lacks ",
             ready_print(&number, holed->holes), " in between that it will never get");
    } else {
        bool is_over = most_ns > 0 && loss->rpo_ns > most_ns;
        FIND(ctx, is_over ? GUARD_WARN : GUARD_GO, loss->sample_age_ns,
             ready_print(&low, loss->low), "..", ready_print(&high, loss->high), " messages",
             loss->rpo_ns > 0 ? ", the oldest " : "",
             loss->rpo_ns > 0 ? ready_print_time(&rpo, loss->rpo_ns) : "",
             loss->rpo_ns > 0 ? " before the last contact" : "",
             is_over ? ": over objectives.rpo" : "");
    }
}

const struct guard guard_loss = {
    .id = "G4",
    .title = "what is lost is known and within the objective",
    .judge = check_loss,
    .verbs = VERB_LOSES_MESSAGES,
    .before = STEP_COMMITS_PROMOTION,
    .waiver = WAIVE_WARN,
    .is_about_origins = true,
    .remedy = "Accept the loss with --waive G4. A stream without a mirror is not failed over: its "
              "subjects accept no writes until the region returns. `farshore setup --mirrors` "
              "creates the missing mirrors after that.",
    .go = "Each stream's loss is known, and no lost message is older than `objectives.rpo`.",
    .warn = "The loss is older or unknown, a stream has no mirror or a partial one, or the "
            "operator has no login in its account.",
};
