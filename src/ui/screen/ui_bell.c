/*
 * ui_bell.c - ring the terminal's bell when a verdict changes, a critical alarm begins, or a run needs someone.
 *
 * Why:   a console is often hidden by other windows; terminals and tmux flag the one that rang.
 * Rules: a healthy start is silent, and so are blips (core/util/attention.h). A change during BELL_PAUSE_NS rings when the pause ends.
 * See:   tests/unit/ui/screen/test_bell.c
 */
#include "farshore/base/duration.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/health/view_moved.h"
#include "farshore/core/views/view_dns.h"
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

static bool has_critical_alarm(const struct model *model)
{
    struct alarms_view alarms;
    struct dns_total_view dns;
    struct meta_view meta;
    enum mirror_state state = MIRROR_CAUGHT_UP;

    view_alarms(model, &alarms);
    view_dns_total(model, &dns);
    view_meta(model, &meta);
    return (alarms.all > 0 && severity_of_alarm(alarms.worst) == SEV_CRIT) ||
           dns.severity == SEV_CRIT || meta.has_quorum == TRI_NO ||
           (view_mirror_warning(model, &state) > 0 && severity_of_mirror(state) == SEV_CRIT);
}

static bool has_run_news(struct ui_bell *bell, const struct model *model)
{
    struct run_view runs[RUN_PLACES], own;
    struct approval_view approval;
    struct acting_view acting;
    bool is_news = has_begun(&bell->needs_approval, view_approval(model, &approval));

    view_acting(model, &acting);
    is_news |= has_begun(&bell->has_failed_step, acting.failed_step != NULL);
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
    struct moved_problem moved;
    struct region_view region;

    view_moved_problem(model, &moved);
    bool has_alarm = moved.severity == SEV_CRIT || view_has_two_writers(model);
    bool is_changed = has_begun(&bell->has_moved_alarm, has_alarm);
    if (has_begun(&bell->is_critical, has_critical_alarm(model))) {
        bell->critical_mono_ns = model_mono_ns(model);
    }
    bool has_lasted = model_mono_ns(model) - bell->critical_mono_ns >= LOOK_UP_NS;
    bool is_critical = has_begun(&bell->has_lasted, bell->is_critical && has_lasted);
    for (size_t i = 0; i < view_regions(model) && i < UI_BELL_REGIONS; i++) {
        view_region(model, i, &region);
        region.verdict = region_news(&region);
        /* An outage has rung for what it causes, until its streams have failed over. */
        is_critical &= region.verdict <= VERDICT_DEGRADED || view_has_failed_over(model, i);
        if (bell->has_verdict[i] || region.verdict != VERDICT_UNKNOWN) {
            is_changed = is_changed ||
                         (bell->has_verdict[i] ? region.verdict != bell->verdicts[i]
                                               : severity_of_verdict(region.verdict) != SEV_OK);
            bell->verdicts[i] = region.verdict;
            bell->has_verdict[i] = true;
        }
    }
    return has_run_news(bell, model) || is_changed || is_critical;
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
