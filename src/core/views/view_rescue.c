/*
 * view_rescue.c - how long the meta leader's rescue lasts, and whether its end is an alarm.
 *
 * How:   a rescue began no later than its first report, and than the step of a run that sent it. The
 *        step's time reaches every machine through the run's reports.
 * See:   source_meta.c; tests/unit/core/advice/test_rescue.c
 */
#include "farshore/core/views/view_rescue.h"

#include "core/model/model_impl.h"
#include "core/util/line.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_run.h"

#define REMOVAL_SEEN_NS (10 * NS_PER_S) /* two polls beside a busy run */

static const struct run_step_row *find_step(const struct run_row *run, const char *id)
{
    for (uint32_t i = 0; i < run->step_count; i++) {
        if (text_equal(run->steps[i].id, id)) {
            return &run->steps[i];
        }
    }
    return NULL;
}

/* A step that finds a quorum sends nothing, and the rescue that gave it may be minutes older. */
static bool has_sent(const struct run_step_row *step)
{
    return step->counts != NULL && json_is_true(json_span_text(step->counts), RESCUE_SENT_KEY);
}

/* The age of the newest step that sent a rescue, or of any rescue step, if that may still be active; else -1. */
static int64_t step_age_ns(const struct model *model, bool is_any)
{
    int64_t newest_ns = -1;
    for (uint32_t i = 0; i < model->run_count; i++) {
        const struct run_step_row *step = find_step(&model->runs[i], "rescue");
        if (step != NULL && step->state == ACT_STEP_DONE && (is_any || has_sent(step)) &&
            step->since.mono_ns != NEVER) {
            int64_t age_ns = model_age(model, step->since.mono_ns);
            bool is_newer = age_ns < RESCUE_NS && (newest_ns < 0 || age_ns < newest_ns);
            newest_ns = is_newer ? age_ns : newest_ns;
        }
    }
    return newest_ns;
}

/* A failover renews its rescue while it needs one, and tries to leave a quorum that lasts. */
static bool is_failing_over(const struct model *model)
{
    struct acting_view acting;
    view_acting(model, &acting);
    for (uint32_t i = 0; acting.is_acting && i < model->run_count; i++) {
        const struct run_row *run = &model->runs[i];
        if (run->state == ACT_RUNNING && text_equal(run->verb, "failover") &&
            !run_is_overdue(model, run)) {
            return acting.severity < SEV_WARN; /* one that waits for an approval renews nothing */
        }
    }
    return false;
}

/* The run ends with the removal, before the polls show the smaller meta group. */
static bool has_just_removed_peer(const struct model *model)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        const struct run_step_row *step = find_step(&model->runs[i], "remove-peer");
        if (step != NULL && step->state == ACT_STEP_DONE && step->since.mono_ns != NEVER &&
            model_age(model, step->since.mono_ns) < REMOVAL_SEEN_NS) {
            return true;
        }
    }
    return false;
}

void view_rescue(const struct model *model, struct rescue_view *out)
{
    const struct meta_state *meta = &model->meta;
    *out = (struct rescue_view){.is_active = meta->has_quorum == TRI_NO ? TRI_NO : TRI_UNKNOWN,
                                .left_ns = -1};
    if (meta->leader == ROW_NONE) {
        return;
    }
    const struct server_row *leader = &model->servers[meta->leader];
    out->is_active = leader->meta.is_rescued ? TRI_YES : TRI_NO;
    if (!leader->meta.is_rescued) {
        return;
    }
    int64_t seen_ns = model_age(model, leader->meta.rescue_mono_ns);
    int64_t step_ns = leader->meta.is_rescue_timed ? -1 : step_age_ns(model, true);
    out->is_timed =
        leader->meta.is_rescue_timed || (step_ns >= 0 && step_ns == step_age_ns(model, false));
    out->left_ns = wide_count(RESCUE_NS - (step_ns > seen_ns ? step_ns : seen_ns));
    out->region = model->regions[leader->region].name;
    out->is_needed = meta->alive <= meta->size / 2;
    out->is_alarm = out->is_needed && !is_failing_over(model) && !has_just_removed_peer(model);
}

const char *rescue_print_end(char out[RESCUE_TIME_BYTES], const struct rescue_view *rescue)
{
    char clock[DURATION_TEXT_BYTES];
    (void)duration_print_clock(clock, rescue->left_ns);
    line_set(out, RESCUE_TIME_BYTES, rescue->is_timed ? "in " : "within ");
    line_add(out, RESCUE_TIME_BYTES, clock);
    return out;
}
