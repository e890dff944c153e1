/*
 * observer_webhooks.c - feed the model to the tracker at each tick, and log webhook deliveries.
 *
 * See:   docs/tasks/monitoring.md
 */
#include <ev.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/model/log_parts.h"
#include "farshore/core/views/view.h"
#include "farshore/feeds/state_store.h"
#include "farshore/session/session_state.h"
#include "farshore/webhooks/tracker.h"
#include "farshore/webhooks/webhooks.h"
#include "job.h"
#include "observer_check.h"

struct observer_webhooks {
    struct ev_loop *loop;
    struct session *session;
    struct webhooks *webhooks; /* NULL: none is configured */
    int64_t clear_ns;
    struct tracker *tracker; /* NULL once closed; the bus still has the sink */
    const struct observer_check *check;
    ev_timer timer; /* as often as the session ticks, because a page must not wait for a second */
    struct region_view regions[CONFIG_MAX_REGIONS]; /* refilled at each tick */
};

static void log_line(void *context, enum severity severity, const char *text)
{
    const struct observer_webhooks *self = context;
    session_note(self->session, severity, "webhook", text);
}

static void log_sent(void *context, enum severity severity, const char *text)
{
    const struct observer_webhooks *self = context;
    session_note(self->session, severity, LOG_NOTIFIED, text);
}

static void on_notice(void *context, const struct notice *notice)
{
    webhooks_put(context, notice);
}

static void on_event(void *context, const struct event *event)
{
    const struct observer_webhooks *self = context;
    if (self->tracker == NULL) {
        return;
    }
    const struct state_store *store =
        event->type == EVT_OBSERVER ? session_store(self->session) : NULL;
    if (store == NULL || event->u.observer.started_ns != state_store_role(store).started_at_ns) {
        tracker_inherit(self->tracker, event);
    }
}

static void report_deliveries(struct observer_webhooks *self)
{
    char problem[OBSERVER_WARNING_BYTES];
    webhooks_report(self->webhooks, log_line, self);
    webhooks_report_sent(self->webhooks, log_sent, self);
    webhooks_find_failing(self->webhooks, problem, sizeof(problem));
    state_store_report_webhook(session_store(self->session), problem);
}

static void on_timer(struct ev_loop *, ev_timer *timer, int)
{
    struct observer_webhooks *self = timer->data;
    const struct model *model = session_model(self->session);
    struct region_view *regions = self->regions;
    struct run_view run;
    struct approval_view approval;
    struct run_step_view failed;
    struct problem_list problems;
    struct session_view session;
    struct state_store *store = session_store(self->session);
    const struct state_role role = store != NULL ? state_store_role(store) : (struct state_role){0};
    view_problems(model, &problems);
    view_session(model, &session);
    struct tracker_input input = {
        .mono_ns = clock_mono_ns(),
        .at_ns = clock_wall_ns(),
        .clear_ns = self->clear_ns,
        .regions = regions,
        .run = view_run(model, RUN_ELSEWHERE, &run) && run.run != NULL ? &run : NULL,
        .approval = view_approval(model, &approval) ? &approval.step : NULL,
        .failed_step = view_failed_step(model, RUN_ELSEWHERE, &failed) ? &failed : NULL,
        .problems = &problems,
        .readiness = &self->check->history,
        .check_paused_at_ns = self->check->paused_at_ns,
        .has_no_connection = session.connections_up == 0,
        .is_acting = view_run_redirects_clients(model),
        .has_bucket = store != NULL,
        .is_standing_by = role.is_standing_by,
        .confirmed_at_ns = role.confirmed_at_ns};
    for (size_t i = 0; i < view_regions(model) && input.region_count < CONFIG_MAX_REGIONS; i++) {
        view_region(model, i, &regions[input.region_count]);
        input.region_count += regions[input.region_count].is_configured ? 1 : 0;
    }
    if (tracker_update(self->tracker, &input) && store != NULL) {
        state_store_confirm_role(store);
    }
    report_deliveries(self);
}

static enum fs_status open_webhooks(void *state, const struct job_env *env, struct err *err)
{
    struct observer_webhooks *self = state;
    const struct config *config = env->config;
    const double period_s = (double)SESSION_TICK_NS / (double)NS_PER_S;
    if (config->notifications.webhooks.count == 0) {
        return ST_OK;
    }
    *self = (struct observer_webhooks){.loop = env->loop,
                                       .session = env->session,
                                       .clear_ns = config->verdict.clear_ns,
                                       .check = job_state(env, &job_check)};
    ev_timer_init(&self->timer, on_timer, 0., period_s);
    self->timer.data = self;
    TRY(webhooks_open(&self->webhooks, config, err));
    self->tracker =
        tracker_new(config->verdict.hold_ns, (struct notice_sink){self->webhooks, on_notice});
    if (self->tracker == NULL) {
        return err_set(err, ST_NO_MEMORY, "webhooks: out of memory");
    }
    ev_timer_start(env->loop, &self->timer);
    return bus_add_sink(session_bus(env->session), (struct event_sink){self, on_event}, err);
}

static void put_metrics(const void *state, struct strbuf *out)
{
    const struct observer_webhooks *self = state;
    if (self->webhooks != NULL) {
        webhooks_prometheus(self->webhooks, out);
    }
}

static void close_webhooks(void *state)
{
    struct observer_webhooks *self = state;
    if (self->loop != NULL) {
        ev_timer_stop(self->loop, &self->timer);
        webhooks_close(self->webhooks, log_line, self);
        tracker_free(self->tracker);
        *self = (struct observer_webhooks){0};
    }
}

const struct observer_job job_webhooks = {
    .name = "webhook",
    .state_bytes = sizeof(struct observer_webhooks),
    .open = open_webhooks,
    .metrics = put_metrics,
    .close = close_webhooks,
};
