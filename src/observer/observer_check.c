/*
 * observer_check.c - run `check` in the observer on a schedule, so that lost readiness pages someone.
 *
 * Rules: an outage, a restart or a run fails many checks, and has alerts of its own. So the schedule
 *        pauses, and the confirmed results stay as they were. The heartbeat has the worst result and
 *        the pause, so that every screen shows them.
 * See:   docs/tasks/monitoring.md "Lost readiness"; tests/integration/monitoring/pages.py
 */
#include "observer_check.h"

#include <stdio.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_moved.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_run.h"
#include "farshore/feeds/state_store.h"
#include "farshore/report/prometheus_out.h"
#include "farshore/session/session_state.h"
#include "job.h"

#define SETTLE_NS NS_PER_MINUTE /* after a pause, and before a problem is confirmed */
#define RESTART_NS                                                                                 \
    (15 * NS_PER_MINUTE) /* a region that is unhealthy for longer is checked as it is */
#define FAILBACK_NS (NS_PER_MINUTE * 60 * 24) /* likewise one that has returned after a failover */

static bool is_region_disturbed(const struct model *model, size_t index)
{
    struct region_view region;
    view_region(model, index, &region);
    bool is_paging = region.verdict == VERDICT_DOWN || region.verdict == VERDICT_PARTITION ||
                     region.verdict == VERDICT_FLAPPING;
    return region.is_configured &&
           (is_paging || (region.verdict != VERDICT_OK && region.for_ns < RESTART_NS) ||
            (view_has_failed_over(model, index) && region.for_ns < FAILBACK_NS));
}

static bool is_disturbed(const struct model *model)
{
    struct session_view session;
    struct run_view runs[RUN_PLACES];
    for (size_t i = 0; i < view_regions(model); i++) {
        if (is_region_disturbed(model, i)) {
            return true;
        }
    }
    view_session(model, &session);
    view_runs(model, runs);
    const struct run_view *run = &runs[RUN_ELSEWHERE];
    /* A repair moves nothing, and copies.repair_interval may leave no time between two. */
    return session.connections_up == 0 || (run_is_open(run) && !text_equal(run->verb, "repair"));
}

static int64_t settle_ns(const struct observer_check *self)
{
    return self->interval_ns < SETTLE_NS ? self->interval_ns : SETTLE_NS;
}

static void log_changes(struct observer_check *self)
{
    for (size_t i = 0; i < self->history.count; i++) {
        const struct confirmed_check *row = &self->history.rows[i];
        char line[sizeof(row->detail) + 64];
        bool is_go = row->result == READY_GO;
        const char *result = ready_check_word(
            &(struct ready_check){.result = row->result, .is_unchecked = row->is_unchecked});
        if (!text_equal(result, self->logged[i] != NULL ? self->logged[i] : "GO")) {
            (void)snprintf(line, sizeof(line), "%s is %s%s%s", row->id, result, is_go ? "" : ": ",
                           is_go ? "" : row->detail);
            session_note(self->session, is_go ? SEV_INFO : SEV_WARN, "check", line);
            self->logged[i] = result;
        }
    }
}

/* A STOP before any other problem, and a cause before its effects; NULL if all is GO. */
static const struct confirmed_check *find_worst(const struct check_history *history)
{
    const struct confirmed_check *worst = NULL;
    int worst_rank = -1;
    for (size_t i = 0; i < history->count; i++) {
        const struct confirmed_check *row = &history->rows[i];
        int rank = (row->result == READY_STOP ? 2 : 0) + (row->is_effect ? 0 : 1);
        if (row->result != READY_GO && rank > worst_rank) {
            worst = row;
            worst_rank = rank;
        }
    }
    return worst;
}

static void update_heartbeat(const struct observer_check *self)
{
    const struct confirmed_check *worst = find_worst(&self->history);
    const struct scheduled_check check = {.at_ns = self->checked_at_ns,
                                          .paused_at_ns = self->paused_at_ns,
                                          .problem = worst != NULL ? worst->detail : NULL,
                                          .is_stop = worst != NULL && worst->result == READY_STOP};
    state_store_report_check(session_store(self->session), &check);
}

static void take_report(void *context, struct ready_report *report, const char *error)
{
    struct observer_check *self = context;
    self->due_mono_ns = clock_mono_ns() + settle_ns(self);
    if (error[0] != '\0') {
        session_note(self->session, SEV_WARN, "check", error);
    }
    if (report->count == 0 || report->has_failed || self->was_disturbed) {
        ready_report_end(report);
        return;
    }
    self->checked_mono_ns = clock_mono_ns();
    if (!check_history_add(&self->history, report)) {
        self->due_mono_ns = self->checked_mono_ns + self->interval_ns;
    }
    self->checked_at_ns = self->history.is_known ? clock_wall_ns() : 0;
    self->paused_at_ns = 0;
    log_changes(self);
}

static void tick_check(void *state, const struct job_env *, const struct job_moment *)
{
    struct observer_check *self = state;
    if (self->interval_ns == 0) {
        return;
    }
    self->is_paused = is_disturbed(self->options.model);
    if (self->is_paused) {
        self->was_disturbed = true;
        self->paused_at_ns = self->paused_at_ns != 0 ? self->paused_at_ns : clock_wall_ns();
        self->due_mono_ns = wide_later(self->due_mono_ns, clock_mono_ns() + settle_ns(self));
        ready_report_end(&self->history.last);
    } else if (!self->job.is_running && clock_mono_ns() >= self->due_mono_ns) {
        self->was_disturbed = false;
        check_job_start(&self->job, &self->options);
    }
    update_heartbeat(self);
}

static enum fs_status open_check(void *state, const struct job_env *env, struct err *err)
{
    struct observer_check *self = state;
    self->interval_ns = env->options->check_interval_ns;
    if (self->interval_ns == 0) {
        return ST_OK;
    }
    self->session = env->session;
    self->options = (struct check_job_options){.config = env->config,
                                               .model = env->model,
                                               .is_scheduled = true,
                                               .done = take_report,
                                               .context = self};
    self->checked_mono_ns = clock_mono_ns();
    self->due_mono_ns = self->checked_mono_ns + settle_ns(self);
    const struct loop_queue_options queue = {.loop = env->loop,
                                             .sink = bus_sink(session_bus(env->session))};
    return loop_queue_open(&self->options.loop_queue, &queue, err);
}

static void put_metrics(const void *state, struct strbuf *out)
{
    const struct observer_check *self = state;
    static const int64_t codes[] = {[READY_WARN] = 1, [READY_STOP] = 2, [READY_UNKNOWN] = 3};
    const int64_t not_checked = 4;
    if (self->interval_ns == 0) {
        return;
    }
    prom_single(out, "farshore_readiness_interval_seconds", "The value of --check-interval",
                prom_age(self->interval_ns));
    prom_single(out, "farshore_readiness_age_seconds",
                "Time since the last scheduled check, or since the observer started",
                prom_age(clock_mono_ns() - self->checked_mono_ns));
    prom_single(out, "farshore_readiness_paused",
                "1 while an outage, a restart or a run postpones the check",
                prom_count(self->is_paused));
    prom_head(out, "farshore_readiness_result",
              "Confirmed result of a check: 0 GO, 1 WARN, 2 STOP, 3 UNKNOWN, 4 NOT CHECKED", NULL);
    for (size_t i = 0; self->history.is_known && i < self->history.count; i++) {
        const struct confirmed_check *row = &self->history.rows[i];
        bool is_unchecked = row->result == READY_GO && row->is_unchecked;
        prom_sample(out, "farshore_readiness_result", &(struct prom_labels){{"check"}, {row->id}},
                    prom_count(is_unchecked ? not_checked : codes[row->result]));
    }
}

static void close_check(void *state)
{
    struct observer_check *self = state;
    if (self->interval_ns != 0) {
        check_job_stop(&self->job);
        loop_queue_close(self->options.loop_queue);
        ready_report_end(&self->history.last);
    }
}

const struct observer_job job_check = {
    .name = "check",
    .state_bytes = sizeof(struct observer_check),
    .open = open_check,
    .tick = tick_check,
    .metrics = put_metrics,
    .close = close_check,
};
