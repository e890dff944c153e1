/*
 * live_run_outage.c - stop a planned move when a region that it needs goes DOWN.
 *
 * Why:   guards are evaluated only between steps, and a step may wait minutes for a stream. Meanwhile
 *        the run holds the lock that the failover needs.
 * Rules: only a region that dies during the run stops it, so that a resume can still do what its guards
 *        allow. An abort is never stopped, because it restores the writes.
 * See:   tests/integration/incident/mid_move.py
 */
#include <stdio.h>
#include <stdlib.h>

#include "farshore/base/text.h"
#include "farshore/core/views/view.h"
#include "live_run_impl.h"

#define CHECK_S 0.25

enum verdict live_run_verdict_of(const struct live_run *live, const char *name)
{
    const struct model *model = live_run_model(live);
    struct region_view region;
    for (size_t i = 0; i < view_regions(model); i++) {
        view_region(model, i, &region);
        if (text_equal(region.name, name)) {
            return region.verdict;
        }
    }
    return VERDICT_UNKNOWN;
}

/* Once its streams have left, a switchover can finish without the old region. */
static bool needs_old_region(const struct live_run *live)
{
    bool is_needed = verb_has(live->plan->verb, VERB_RETURNS_HOME);
    for (size_t i = 0; i < live->judged.step_count && !is_needed; i++) {
        is_needed = !live->outage.is_done[i] &&
                    step_kind_has(live->judged.steps[i].kind, STEP_NEEDS_OLD_REGION);
    }
    return is_needed;
}

static void on_check(struct ev_loop *loop, ev_timer *timer, int)
{
    struct live_run *live = timer->data;
    struct live_run_outage *outage = &live->outage;
    const char *const regions[] = {live->plan->to, live->plan->from};
    for (size_t i = 0; i < 2; i++) {
        enum verdict verdict = live_run_verdict_of(live, regions[i]);
        outage->was_up[i] |= verdict == VERDICT_OK || verdict == VERDICT_DEGRADED;
        if (outage->was_up[i] && verdict == VERDICT_DOWN && (i == 0 || needs_old_region(live))) {
            outage->region = regions[i];
            live_run_stop(live);
            ev_timer_stop(loop, timer);
            return;
        }
    }
}

static void start_watching(struct live_run *live, void *)
{
    struct live_run_outage *outage = &live->outage;
    outage->is_done = calloc(live->judged.step_count + 1, sizeof(*outage->is_done));
    if (outage->is_done == NULL) {
        return;
    }
    for (size_t i = 0; live->logged != NULL && i < live->judged.step_count; i++) {
        outage->is_done[i] = live->logged->steps[i].state == STEP_DONE;
    }
    ev_timer_init(&outage->timer, on_check, 0., CHECK_S);
    outage->timer.data = live;
    ev_timer_start(live->order.loop, &outage->timer);
}

void live_run_outage_begin(struct live_run *live)
{
    if (verb_has(live->plan->verb, VERB_MOVES_LIVE | VERB_AFTER_FAILOVER) &&
        !live->order.options->abort) {
        live_run_on_loop(live, start_watching, NULL);
    }
}

void live_run_outage_note(struct live_run *live, const struct run_news *news)
{
    if (live->outage.is_done != NULL) {
        live->outage.is_done[news->step] = news->has_ended && news->outcome == OUTCOME_OK;
    }
}

static void stop_watching(struct live_run *live, void *)
{
    ev_timer_stop(live->order.loop, &live->outage.timer);
    free(live->outage.is_done);
    live->outage.is_done = NULL;
}

void live_run_outage_end(struct live_run *live)
{
    char cause[ERR_TEXT_BYTES];
    if (live->outage.is_done != NULL) {
        live_run_on_loop(live, stop_watching, NULL);
    }
    const char *region = live->outage.region;
    if (region == NULL || live->report.result == RESULT_DONE) {
        return;
    }
    text_copy(cause, sizeof(cause), live->report.text);
    (void)snprintf(live->report.text, sizeof(live->report.text), "%.40s is DOWN; %.460s", region,
                   cause);
    (void)snprintf(live->remedy, sizeof(live->remedy),
                   "Follow NEXT in `farshore status`. If a stream depends on %.64s, it names "
                   "`farshore plan failover`, which supersedes this run.",
                   region);
}
