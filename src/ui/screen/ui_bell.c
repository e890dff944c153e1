/*
 * ui_bell.c - ring the terminal's bell when a verdict changes, a critical problem begins, or a run needs someone.
 *
 * Why:   a console is often hidden by other windows; terminals and tmux flag the one that rang.
 * Rules: a healthy start is silent, and so are blips (core/util/attention.h). A change during BELL_PAUSE_NS rings when the pause ends.
 * See:   tests/unit/ui/screen/test_bell.c
 */
#include "farshore/base/duration.h"
#include "farshore/core/problems/problem_list.h"
#include "farshore/core/views/view_run.h"

#include "ui_impl.h"

#define BELL_PAUSE_NS (2 * NS_PER_S)
#define LOOK_UP_NS (2 * NS_PER_S)     /* a shorter alarm has ended before anyone looks */
#define JUST_ENDED_NS (10 * NS_PER_S) /* an older end was read from a journal */

/* True if the condition has begun since the last call. */
static bool has_begun(bool *was, bool is)
{
    bool is_new = is && !*was;
    *was = is;
    return is_new;
}

/* A region rings with each verdict instead. An outage has rung for its effects, which it hides. */
static bool has_new_problem(struct ui_bell *bell, const struct model *model)
{
    struct problem_list list;
    uint64_t before = bell->critical_kinds;

    view_problems(model, &list);
    bell->critical_kinds = 0;
    for (const struct problem *one = list.at; one < list.at + list.count; one++) {
        uint64_t bit = problem_kind_bit(one->kind);
        bool is_certain = one->kind == &problem_old_region || one->kind == &problem_step_failed;
        bool is_critical = one < list.at + list.shown && one->severity == SEV_CRIT &&
                           (is_certain || one->for_ns >= LOOK_UP_NS);
        bool has_rung = one->is_clearing && (before & bit) != 0;
        if (one->kind != &problem_region && (is_critical || has_rung)) {
            bell->critical_kinds |= bit;
        }
    }
    return (bell->critical_kinds & ~before) != 0;
}

static bool has_run_news(struct ui_bell *bell, const struct model *model)
{
    struct run_view runs[RUN_PLACES], own;
    struct approval_view approval;
    bool is_news = has_begun(&bell->needs_approval, view_approval(model, &approval));

    view_runs(model, runs);
    const struct run_view *other = &runs[RUN_ELSEWHERE];
    bool is_halted = other->run != NULL && other->contact_ns < RUN_OPEN_NS &&
                     (other->state == ACT_STOPPED || other->is_lost);
    is_news |= has_begun(&bell->is_other_halted, is_halted);
    if (view_run(model, RUN_HERE, &own) && own.state != ACT_RUNNING &&
        own.since_at_ns != bell->own_end_at_ns) {
        bell->own_end_at_ns = own.since_at_ns;
        is_news |= own.for_ns < JUST_ENDED_NS;
    }
    return is_news;
}

static bool has_changed(struct ui_bell *bell, const struct model *model)
{
    struct region_view region;

    bool is_changed = has_new_problem(bell, model);
    for (size_t i = 0; i < view_regions(model) && i < UI_BELL_REGIONS; i++) {
        view_region(model, i, &region);
        region.verdict = region_news(&region);
        if (bell->has_verdict[i] || region.verdict != VERDICT_UNKNOWN) {
            is_changed = is_changed ||
                         (bell->has_verdict[i] ? region.verdict != bell->verdicts[i]
                                               : severity_of_verdict(region.verdict) != SEV_OK);
            bell->verdicts[i] = region.verdict;
            bell->has_verdict[i] = true;
        }
    }
    return has_run_news(bell, model) || is_changed;
}

bool ui_ring_on_change(struct ui *ui, const struct model *live)
{
    struct ui_bell *bell = &ui->bell;

    bell->is_due = has_changed(bell, live) || bell->is_due;
    if (!bell->is_due || model_mono_ns(live) < bell->quiet_until_mono_ns) {
        return false;
    }
    bell->is_due = false;
    bell->quiet_until_mono_ns = model_mono_ns(live) + BELL_PAUSE_NS;
    if (ui->term != NULL) {
        term_ring(ui->term);
    }
    return true;
}
