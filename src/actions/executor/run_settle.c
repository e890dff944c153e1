/*
 * run_settle.c - correct the states of a resumed run's steps by what the servers show.
 *
 * Why:   each step checks its own goal, but a later step can undo that goal: the deleted origin
 *        exists again, or the promoted mirror is a mirror again. An outdated journal would repeat
 *        such a step on the wrong stream.
 * How:   the state of each pair (core/model/lifecycle.h) shows which steps are left, as it does for a new
 *        plan.
 * See:   include/farshore/actions/run_continue.h; tests/integration/keep_names/resumed.py
 */
#include <stdlib.h>
#include <unistd.h>

#include "executor.h"
#include "farshore/actions/move_store.h"
#include "farshore/actions/pair_store.h"
#include "farshore/actions/run_continue.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/plan_phase.h"
#include "farshore/core/model/strategy.h"

struct settle_ctx {
    struct api *api;
    struct journal *journal;
    const struct journal_state *logged;
    const struct plan_step *steps;
    struct run_graph graph;
    bool is_fetched;
    enum fs_status status;
    struct err *err;
};

/* The steps of one stream and its mirror. */
struct lane {
    size_t first;
    char interim[STREAM_NAME_BYTES]; /* "": the servers move the pair */
    const char *goal;                /* the stream's destination region */
    /* Across domains: a step whose `stream` ends as the writer, or in a demotion as the mirror. */
    const struct plan_step *target;
};

static void set_state(struct settle_ctx *ctx, size_t index, enum step_state state, const char *text)
{
    if (ctx->status == ST_OK && ctx->logged->steps[index].state != state) {
        ctx->status = journal_settle(ctx->journal, index, state, text, ctx->err);
    }
}

static void set_done(struct settle_ctx *ctx, size_t index)
{
    set_state(ctx, index, STEP_DONE, "the servers show that the stream is past this step");
}

static size_t next_of(const struct settle_ctx *ctx, size_t index)
{
    return ctx->graph.nodes[index].next;
}

/* The group (enum life_steps) of a reclaim's step. before and previous: the prior step and its group. */
static unsigned group_of(const struct plan_step *step, const struct plan_step *before,
                         unsigned previous)
{
    bool is_group_over = before != NULL && step_kind_has(before->kind, STEP_OPENS_WRITES);
    if (plan_step_value(step, PLAN_INTERIM) == NULL) {
        bool is_promoting = previous == STEPS_PROMOTE && !is_group_over &&
                            !step_kind_has(step->kind, STEP_KEEPS_NAMES);
        return is_promoting ? STEPS_PROMOTE : STEPS_ERASE;
    }
    if (plan_step_value(step, PLAN_CATCH_UP) != NULL) {
        return STEPS_SWAP; /* the copy goes on until the swap */
    }
    if (step->kind == DO_CLONE || previous == STEPS_MIRROR) {
        return STEPS_MIRROR;
    }
    return previous == STEPS_SWAP && !is_group_over ? STEPS_SWAP : STEPS_REMOVE;
}

static bool has_erased(const struct settle_ctx *ctx, const struct lane *lane)
{
    size_t at = lane->first;
    while (at != RUN_NONE && ctx->steps[at].kind != DO_ERASE) {
        at = next_of(ctx, at);
    }
    return at == RUN_NONE || ctx->logged->steps[at].state == STEP_DONE;
}

static bool opens_bridge(const struct plan_step *step)
{
    return step_class_of(step->id).phase == PHASE_BRIDGE;
}

/* A bridge has ended with its process, so it is opened again unless its end is done. */
static void reopen_bridges(struct settle_ctx *ctx, const struct lane *lane)
{
    for (size_t i = lane->first; i != RUN_NONE; i = next_of(ctx, i)) {
        enum plan_kind end = ctx->steps[i].kind == DO_BRIDGE_GETS ? DO_UNBRIDGE_GETS : DO_UNBRIDGE;
        size_t at = opens_bridge(&ctx->steps[i]) ? i : RUN_NONE;
        while (at != RUN_NONE && ctx->steps[at].kind != end) {
            at = next_of(ctx, at);
        }
        if (at != RUN_NONE && ctx->logged->steps[at].state != STEP_DONE) {
            set_state(ctx, i, STEP_NOT_STARTED, NULL);
        }
    }
}

static void settle_reclaim(struct settle_ctx *ctx, const struct lane *lane,
                           const struct move_pair *pair)
{
    const struct strategy *strategy = &strategy_names_kept;
    enum life_state state =
        move_state(strategy, &pair->stream_now, &pair->mirror_now, lane->interim, lane->goal);
    unsigned left = life_path(strategy, VERB_FAILOVER, state).steps, group = STEPS_PROMOTE;
    bool is_failed_back = state == LIFE_PROTECTED && has_erased(ctx, lane);
    bool is_unopened = move_is_being_filled(json_span_text(pair->stream_now.config));
    const struct plan_step *before = NULL;
    for (size_t i = lane->first; i != RUN_NONE; before = &ctx->steps[i], i = next_of(ctx, i)) {
        group = group_of(&ctx->steps[i], before, group);
        /* An application's update also swaps the streams, and leaves these steps undone. */
        bool is_own_work = ctx->steps[i].kind == DO_UNRESERVE || ctx->steps[i].kind == DO_ADOPT ||
                           ctx->steps[i].kind == DO_UNBRIDGE;
        /* A copy that has stopped mirroring for its ids counts as swapped too. */
        is_own_work = is_own_work || (group == STEPS_SWAP && ctx->steps[i].kind == DO_FILL) ||
                      (is_unopened && ctx->steps[i].kind == DO_PROMOTE && group == STEPS_SWAP);
        if (is_failed_back || (left != 0 && (left & (is_own_work ? STEPS_REMOVE : group)) == 0)) {
            set_done(ctx, i);
        } else if (ctx->is_fetched && life_is(state, LIFE_HALFWAY) && group == STEPS_SWAP) {
            /* The other machine has the only snapshot, and may have undone the fence: redo. */
            set_state(ctx, i, STEP_NOT_STARTED, NULL);
        }
    }
    if (!is_failed_back && (left == 0 || (left & STEPS_SWAP) != 0)) {
        reopen_bridges(ctx, lane);
    }
}

static void settle_detached(struct settle_ctx *ctx, const struct lane *lane,
                            const struct move_pair *pair)
{
    for (size_t i = lane->first;
         text_equal(pair->stream_now.region, lane->goal) && ctx->steps[i].kind != DO_MOVE;
         i = next_of(ctx, i)) {
        set_done(ctx, i);
    }
}

static bool is_on_target(const struct lane *lane, const struct plan_step *step)
{
    return text_equal(step->stream, lane->target->stream) &&
           text_equal(step->region, lane->target->region);
}

static bool is_recorded(struct api *api, const struct plan_step *target)
{
    struct step_ctx step = {.api = api_in_account(api, plan_step_key(target)), .step = target};
    API_REPLY(info);
    struct promoted record;
    return step_query_stream(&step, target->stream, &info) == STEP_CHECK_YES &&
           pair_store_find_promotion(step.api, target->region, json_span_buf(&info.body), &record,
                                     NULL) == ST_OK;
}

/* The kind of the last step on the target that its pair has passed; PLAN_KINDS if none. */
static enum plan_kind find_passed(struct api *api, const struct lane *lane,
                                  const struct move_pair *pair)
{
    struct json_span config = json_span_text(pair->stream_now.config);
    enum life_state state =
        move_state(&strategy_domains, &pair->stream_now, &pair->mirror_now, pair->mirror, NULL);
    unsigned left = life_path(&strategy_domains, VERB_FAILBACK, state).steps;
    if (left == 0 || (left & STEPS_ERASE) != 0) {
        return PLAN_KINDS;
    }
    if ((left & STEPS_SWAP) != 0) {
        return DO_REMOVE;
    }
    if (lane->target->kind == DO_REMOVE) {
        return PLAN_KINDS;
    }
    if (move_is_half_restored(config)) {
        return DO_UNMIRROR;
    }
    /* Without the record it may be the old origin, whose successor an operator has fenced. */
    return (left & STEPS_REMOVE) == 0 || is_recorded(api, lane->target) ? DO_PROMOTE : PLAN_KINDS;
}

/* Consumer steps may have been postponed, and are safe to repeat. */
static void settle_swap(struct settle_ctx *ctx, const struct lane *lane,
                        const struct move_pair *pair)
{
    enum plan_kind passed = find_passed(ctx->api, lane, pair);
    size_t last = lane->first;
    while (last != RUN_NONE &&
           !(ctx->steps[last].kind == passed && is_on_target(lane, &ctx->steps[last]))) {
        last = next_of(ctx, last);
    }
    for (size_t i = lane->first; last != RUN_NONE && i <= last; i = next_of(ctx, i)) {
        if (!step_kind_has(ctx->steps[i].kind, STEP_CREATES_CONSUMER)) {
            set_done(ctx, i);
        }
    }
}

/* True if the lane replaces a stream with a mirror of one in another domain. */
static bool describe_swap(const struct settle_ctx *ctx, struct lane *lane, struct move_pair *pair)
{
    const struct plan_step *removal = NULL, *promotion = NULL;
    for (size_t i = lane->first; i != RUN_NONE; i = next_of(ctx, i)) {
        const struct plan_step *step = &ctx->steps[i];
        removal = step->kind == DO_REMOVE && step->expect_region != NULL ? step : removal;
        promotion = step->kind == DO_PROMOTE ? step : promotion;
    }
    if (removal == NULL || (promotion == NULL && plan_step_value(removal, PLAN_COMPARES) != NULL)) {
        return false;
    }
    lane->target = promotion != NULL ? promotion : removal;
    *pair =
        (struct move_pair){.region = promotion != NULL ? removal->region : removal->expect_region,
                           .stream_region = lane->target->region,
                           .account_key = plan_step_key(removal),
                           .stream = lane->target->stream,
                           .mirror = promotion != NULL ? removal->stream : removal->expect};
    return pair->stream != NULL && pair->mirror != NULL;
}

/* Fill in lane and pair. False if the lane's steps cannot undo one another. */
static bool describe_lane(const struct settle_ctx *ctx, struct lane *lane, struct move_pair *pair)
{
    const char *detached = NULL;
    for (size_t i = lane->first; i != RUN_NONE; i = next_of(ctx, i)) {
        const struct plan_step *step = &ctx->steps[i];
        detached = step->kind == DO_DELETE_MIRROR ? step->stream : detached;
        bool is_reclaim = step->kind == DO_CLONE &&
                          json_get_text(json_span_text(plan_step_value(step, PLAN_INTERIM)), "",
                                        lane->interim, sizeof(lane->interim));
        if (is_reclaim || (step->kind == DO_MOVE && detached != NULL)) {
            bool is_mirror = is_reclaim && plan_step_value(step, PLAN_CATCH_UP) == NULL;
            lane->goal = is_reclaim ? step->region : step->expect;
            *pair = (struct move_pair){.region = step->region,
                                       .account_key = plan_step_key(step),
                                       .stream = is_mirror ? step->expect : step->stream,
                                       .mirror = is_reclaim ? lane->interim : detached};
            return pair->stream != NULL;
        }
    }
    return describe_swap(ctx, lane, pair);
}

static void settle_pairs(struct settle_ctx *ctx, struct api *api)
{
    size_t count = 0;
    AUTO_FREE struct lane *lanes = calloc(ctx->graph.lane_count, sizeof(*lanes));
    AUTO_FREE struct move_pair *pairs = calloc(ctx->graph.lane_count, sizeof(*pairs));
    if (lanes == NULL || pairs == NULL) {
        ctx->status = err_no_memory(ctx->err);
        return;
    }
    for (size_t i = RUN_LANE + 1; ctx->status == ST_OK && i < ctx->graph.lane_count; i++) {
        lanes[count] = (struct lane){.first = ctx->graph.lane_first[i]};
        count += describe_lane(ctx, &lanes[count], &pairs[count]) ? 1 : 0;
    }
    ctx->api = api;
    move_pairs_query(api, pairs, count);
    for (size_t i = 0; i < count; i++) {
        if (lanes[i].target != NULL) {
            settle_swap(ctx, &lanes[i], &pairs[i]);
        } else {
            (lanes[i].interim[0] != '\0' ? settle_reclaim : settle_detached)(ctx, &lanes[i],
                                                                             &pairs[i]);
        }
    }
    move_pairs_end(pairs, count);
}

/* Is the stream still there, so that this machine can take its own snapshot? */
static bool can_repeat_snapshot(const struct settle_ctx *ctx, size_t snapshot)
{
    for (size_t i = snapshot; i != RUN_NONE; i = next_of(ctx, i)) {
        const struct plan_step *step = &ctx->steps[i];
        if ((step->kind == DO_DELETE || step->kind == DO_REMOVE) &&
            text_equal(step->stream, ctx->steps[snapshot].stream)) {
            return ctx->logged->steps[i].state == STEP_NOT_STARTED;
        }
    }
    return false;
}

static void settle_fetched(struct settle_ctx *ctx)
{
    /* Older versions start a custom step without waiting for the copy to have its intent. */
    bool has_all_calls = text_equal(ctx->logged->head.copy, JOURNAL_COPY_AWAITED);
    for (size_t i = 0; i < ctx->logged->step_count; i++) {
        enum plan_kind kind = ctx->steps[i].kind;
        if (kind == DO_KEEP || (kind == DO_SNAPSHOT && can_repeat_snapshot(ctx, i))) {
            set_state(ctx, i, STEP_NOT_STARTED, NULL);
        } else if ((kind == DO_COMMAND || kind == DO_HTTP) && !has_all_calls &&
                   ctx->logged->steps[i].state == STEP_NOT_STARTED) {
            set_state(ctx, i, STEP_UNSURE, "the journal's copy may lack this step's lines");
        }
    }
}

enum fs_status run_settle(struct api *api, struct journal *journal, const struct plan_step *steps,
                          struct err *err)
{
    char marker[FILE_PATH_BYTES];
    run_fetched_marker(journal_path(journal), marker);
    struct settle_ctx ctx = {.journal = journal,
                             .logged = journal_taken_up(journal),
                             .steps = steps,
                             .is_fetched = access(marker, F_OK) == 0,
                             .err = err};
    if (run_graph_make(&ctx.graph, steps, ctx.logged->step_count)) {
        settle_pairs(&ctx, api);
    } else {
        ctx.status = err_no_memory(err);
    }
    if (ctx.status == ST_OK && ctx.is_fetched) {
        settle_fetched(&ctx);
    }
    if (ctx.status == ST_OK) {
        (void)unlink(marker);
    }
    run_graph_end(&ctx.graph);
    return ctx.status;
}
