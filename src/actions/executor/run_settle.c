/*
 * run_settle.c - correct the states of a resumed run's steps by what the servers show.
 *
 * Why:   each step checks its own goal, but a later step can undo that goal: the origin that was deleted
 *        exists again, and the mirror that was promoted is a mirror again. A journal that is behind
 *        would repeat such a step on the wrong stream.
 * How:   the stage of each pair (core/move.h) says which steps it has passed, as it does for a new plan.
 * See:   include/farshore/actions/run_takeover.h; tests/integration/keep_names/takeover.py
 */
#include <stdlib.h>
#include <unistd.h>

#include "executor.h"
#include "farshore/actions/move_store.h"
#include "farshore/actions/run_takeover.h"
#include "farshore/base/text.h"

struct settling {
    struct journal *journal;
    const struct journal_state *logged;
    const struct plan_step *steps;
    struct run_graph graph;
    bool is_fetched;
    enum fs_status status;
    struct err *err;
};

/* The steps of one pair. */
struct lane {
    size_t first;
    char interim[STREAM_NAME_BYTES]; /* "": the servers move the pair */
    const char *goal;                /* the region in which the stream ends */
};

static void set_state(struct settling *settling, size_t index, enum step_state state,
                      const char *text)
{
    if (settling->status == ST_OK && settling->logged->steps[index].state != state) {
        settling->status = journal_settle(settling->journal, index, state, text, settling->err);
    }
}

static void set_done(struct settling *settling, size_t index)
{
    set_state(settling, index, STEP_DONE, "the servers show that the stream is past this step");
}

static size_t next_of(const struct settling *settling, size_t index)
{
    return settling->graph.nodes[index].next;
}

/* ---- a stream that gets its name back ---- */

/* The stage that a pair has once it is past the step. previous: that of the lane's step before it. */
static enum move_stage stage_after(const struct plan_step *step, const struct plan_step *before,
                                   enum move_stage previous)
{
    bool is_interim = plan_step_value(step, PLAN_INTERIM) != NULL;
    if (!is_interim) {
        bool is_promoting = previous <= MOVE_PROMOTED &&
                            (before == NULL || !step_kind_has(before->kind, STEP_OPENS_WRITES)) &&
                            !step_kind_has(step->kind, STEP_KEEPS_NAMES);
        return is_promoting ? MOVE_PROMOTED : MOVE_ERASED;
    }
    if (plan_step_value(step, PLAN_CATCH_UP) != NULL) {
        return MOVE_SWAPPED;
    }
    if (step->kind == DO_CLONE || previous > MOVE_REMOVED) {
        return MOVE_REMOVED + 1; /* these check their own goals */
    }
    bool is_swapping = previous == MOVE_SWAPPED && !step_kind_has(before->kind, STEP_OPENS_WRITES);
    return is_swapping ? MOVE_SWAPPED : MOVE_REMOVED;
}

static bool has_erased(const struct settling *settling, const struct lane *lane)
{
    size_t at = lane->first;
    while (at != RUN_NONE && settling->steps[at].kind != DO_ERASE) {
        at = next_of(settling, at);
    }
    return at == RUN_NONE || settling->logged->steps[at].state == STEP_DONE;
}

static void settle_reclaim(struct settling *settling, const struct lane *lane,
                           const struct move_pair *pair)
{
    enum move_stage stage =
        move_stage_of(&pair->stream_now, &pair->mirror_now, lane->interim, lane->goal);
    bool is_failed_back = stage == MOVE_NOT_BEGUN && pair->stream_now.presence == MOVE_PRESENT &&
                          has_erased(settling, lane);
    enum move_stage after = MOVE_NEW;
    const struct plan_step *before = NULL;
    for (size_t i = lane->first; i != RUN_NONE;
         before = &settling->steps[i], i = next_of(settling, i)) {
        after = stage_after(&settling->steps[i], before, after);
        if (is_failed_back || (stage >= MOVE_PROMOTED && stage >= after)) {
            set_done(settling, i);
        } else if (settling->is_fetched && stage >= MOVE_ERASED && after == MOVE_SWAPPED) {
            /* The other machine may have taken the fence back, and has the only snapshot. */
            set_state(settling, i, STEP_NOT_STARTED, NULL);
        }
    }
}

/* ---- a stream that moves without its mirror ---- */

static void settle_detached(struct settling *settling, const struct lane *lane,
                            const struct move_pair *pair)
{
    for (size_t i = lane->first;
         text_equal(pair->stream_now.region, lane->goal) && settling->steps[i].kind != DO_MOVE;
         i = next_of(settling, i)) {
        set_done(settling, i);
    }
}

/* ---- all pairs ---- */

/* False: its steps cannot undo one another. */
static bool describe_lane(const struct settling *settling, struct lane *lane,
                          struct move_pair *pair)
{
    const char *detached = NULL;
    for (size_t i = lane->first; i != RUN_NONE; i = next_of(settling, i)) {
        const struct plan_step *step = &settling->steps[i];
        detached = step->kind == DO_DETACH ? step->stream : detached;
        bool is_reclaim = step->kind == DO_CLONE &&
                          json_get_text(json_span_text(plan_step_value(step, PLAN_INTERIM)), "",
                                        lane->interim, sizeof(lane->interim));
        if (is_reclaim || (step->kind == DO_MOVE && detached != NULL)) {
            bool is_mirror = is_reclaim && text_equal(step->stream, lane->interim);
            lane->goal = is_reclaim ? step->region : step->expect;
            *pair = (struct move_pair){.region = step->region,
                                       .account_key = plan_step_key(step),
                                       .stream = is_mirror ? step->expect : step->stream,
                                       .mirror = is_reclaim ? lane->interim : detached};
            return pair->stream != NULL;
        }
    }
    return false;
}

static void settle_pairs(struct settling *settling, struct api *api)
{
    size_t count = 0;
    struct lane *lanes = calloc(settling->graph.lane_count, sizeof(*lanes));
    struct move_pair *pairs = calloc(settling->graph.lane_count, sizeof(*pairs));
    if (lanes == NULL || pairs == NULL) {
        settling->status = err_set(settling->err, ST_NO_MEMORY, "out of memory");
    }
    for (size_t i = RUN_LANE + 1; settling->status == ST_OK && i < settling->graph.lane_count;
         i++) {
        lanes[count] = (struct lane){.first = settling->graph.lane_first[i]};
        count += describe_lane(settling, &lanes[count], &pairs[count]) ? 1 : 0;
    }
    move_pairs_query(api, pairs, count);
    for (size_t i = 0; i < count; i++) {
        (lanes[i].interim[0] != '\0' ? settle_reclaim : settle_detached)(settling, &lanes[i],
                                                                         &pairs[i]);
    }
    move_pairs_end(pairs, count);
    free(pairs);
    free(lanes);
}

/* ---- what stayed on the other machine ---- */

/* Is the stream still there, so that this machine can take its own snapshot? */
static bool can_repeat_snapshot(const struct settling *settling, size_t snapshot)
{
    for (size_t i = snapshot; i != RUN_NONE; i = next_of(settling, i)) {
        const struct plan_step *step = &settling->steps[i];
        if ((step->kind == DO_DELETE || step->kind == DO_REMOVE) &&
            text_equal(step->stream, settling->steps[snapshot].stream)) {
            return settling->logged->steps[i].state == STEP_NOT_STARTED;
        }
    }
    return false;
}

static void settle_fetched(struct settling *settling)
{
    /* Older versions start a custom step without waiting for the copy to have its intent. */
    bool has_all_calls = text_equal(settling->logged->head.copy, JOURNAL_COPY_AWAITED);
    for (size_t i = 0; i < settling->logged->step_count; i++) {
        enum plan_kind kind = settling->steps[i].kind;
        if (kind == DO_KEEP || (kind == DO_SNAPSHOT && can_repeat_snapshot(settling, i))) {
            set_state(settling, i, STEP_NOT_STARTED, NULL);
        } else if ((kind == DO_COMMAND || kind == DO_HTTP) && !has_all_calls &&
                   settling->logged->steps[i].state == STEP_NOT_STARTED) {
            set_state(settling, i, STEP_UNSURE, "the journal's copy may lack this step's lines");
        }
    }
}

enum fs_status run_settle(struct api *api, struct journal *journal, const struct plan_step *steps,
                          struct err *err)
{
    char marker[FILE_PATH_BYTES];
    run_fetched_marker(journal_path(journal), marker);
    struct settling settling = {.journal = journal,
                                .logged = journal_taken_up(journal),
                                .steps = steps,
                                .is_fetched = access(marker, F_OK) == 0,
                                .err = err};
    if (run_graph_make(&settling.graph, steps, settling.logged->step_count)) {
        settle_pairs(&settling, api);
    } else {
        settling.status = err_set(err, ST_NO_MEMORY, "out of memory");
    }
    if (settling.status == ST_OK && settling.is_fetched) {
        settle_fetched(&settling);
    }
    if (settling.status == ST_OK) {
        (void)unlink(marker);
    }
    run_graph_end(&settling.graph);
    return settling.status;
}
