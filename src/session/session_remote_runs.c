/*
 * session_remote_runs.c - publish other processes' runs on a session's bus.
 *
 * Why:   two operators must not act at once, so every console must show an active run.
 * How:   run_watch.h reads a run's whole state each time. Only differences from the model are
 *        published, so that a recording has each change once.
 * See:   docs/guide/console.md "Who is running a failover"
 */
#include "session_remote_runs.h"

#include <stdlib.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/connect/logins.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/health/view_moved.h"
#include "farshore/core/views/view_run.h"
#include "farshore/feeds/outage_watch.h"
#include "farshore/feeds/run_watch.h"
#include "farshore/session/feed.h"
#include "farshore/session/session_state.h"

#define SLACK_NS NS_PER_S /* allowed delay between our run's end and its last stored state */

struct remote_runs {
    const struct feed_env *env;
    struct remote_run_filter filter;
    struct outage_watch outage;
    struct run_watch *watch;
    struct logins *logins;
    bool is_view;
};

/* True if the stored state is an echo of our own run, which no other process has resumed since. */
static bool is_ours(const struct model *model, const char *run, int64_t age_ns)
{
    struct run_view here;
    return view_run(model, RUN_HERE, &here) && text_equal(here.run, run) &&
           (here.state != ACT_STOPPED || age_ns + SLACK_NS >= here.reported_ns);
}

static bool is_known_run(const struct model *model, const struct evt_run *event)
{
    struct run_view row;
    return view_run(model, RUN_ELSEWHERE, &row) && text_equal(row.run, event->run) &&
           row.state == event->state && text_equal(row.text, event->text) &&
           text_equal(row.operator_name, event->operator_name) && text_equal(row.host, event->host);
}

static void put_lock(const struct remote_run_filter *filter, const struct event *event)
{
    struct event copy = *event;
    struct run_view here;
    if (event->u.lock.state == LOCK_OTHERS &&
        is_ours(filter->model, event->u.lock.run, event->u.lock.age_ns)) {
        (void)view_run(filter->model, RUN_HERE, &here);
        if (here.state != ACT_RUNNING) {
            return; /* a stale read: we just released the lock */
        }
        copy.u.lock.state = LOCK_OURS;
    }
    filter->sink.put(filter->sink.context, &copy);
}

void remote_run_filter_put(void *context, const struct event *event)
{
    struct remote_run_filter *filter = context;
    bool is_news = true;
    if (event->type == EVT_LOCK) {
        put_lock(filter, event);
        return;
    }
    if (event->type == EVT_RUN) {
        filter->is_passed_over = is_ours(filter->model, event->u.run.run, event->u.run.age_ns);
        is_news = !filter->is_passed_over && !is_known_run(filter->model, &event->u.run);
    } else if (event->type == EVT_STEP) {
        is_news = !filter->is_passed_over && !view_knows_step(filter->model, &event->u.step);
    } else if (event->type == EVT_RUN_TOTALS) {
        struct run_view run;
        is_news = !filter->is_passed_over && view_run(filter->model, RUN_ELSEWHERE, &run) &&
                  !text_equal(run.totals, event->u.run_totals.totals);
    } else if (event->type == EVT_STREAM_END) {
        is_news = !view_knows_end(filter->model, &event->u.stream_end);
    } else if (event->type == EVT_UNSEEN_STREAM) {
        is_news = !view_knows_stream(filter->model, &event->u.unseen_stream);
    }
    if (is_news) {
        filter->sink.put(filter->sink.context, event);
    }
}

static void put_watched(void *context, const struct event *event)
{
    struct remote_runs *runs = context;
    if (!outage_watch_take(&runs->outage, event)) {
        remote_run_filter_put(&runs->filter, event);
    }
}

static void login_done(void *context, const struct login *login,
                       const struct nats_login_source *source)
{
    struct remote_runs *runs = context;
    struct nats_endpoint region = login_shared_region(login, source);
    bool is_first = login->region == session_lock_region(runs->env->config);
    if (login->status != ST_OK || !session_reaches_buckets(runs->env->config, login->region)) {
        return; /* other feeds with this login report a failure */
    }
    if (!is_first && config_is_across_domains(runs->env->config)) {
        (void)run_watch_add_domain(runs->watch, &region, runs->is_view, NULL);
    } else {
        (void)run_watch_connect(runs->watch, &region, runs->is_view, is_first, NULL);
    }
}

static enum fs_status open_remote_runs(const struct feed_env *env, void **out, struct err *err)
{
    const struct config_region *region = session_lock_region(env->config);
    if (region == NULL) {
        return ST_OK;
    }
    struct remote_runs *runs = calloc(1, sizeof(*runs));
    if (runs == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    *out = runs;
    runs->env = env;
    runs->is_view = region->nats.observe.count == 0;
    runs->filter = (struct remote_run_filter){.sink = env->sink, .model = env->model};
    const struct logins_options logins = {.loop = env->loop,
                                          .loop_queue = env->loop_queue,
                                          .config = env->config,
                                          .which =
                                              runs->is_view ? LOGINS_VIEW : LOGINS_FIRST_OBSERVE,
                                          .done = login_done,
                                          .context = runs};
    TRY(run_watch_open(&runs->watch, env->loop, &(struct event_sink){runs, put_watched}, err));
    const struct outage_watch_options outage = {.model = env->model,
                                                .sink = env->sink,
                                                .host = env->host,
                                                .is_observer = env->options->is_observer,
                                                .is_console =
                                                    text_equal(env->options->mode, "live") ||
                                                    text_equal(env->options->mode, "lab")};
    outage_watch_begin(&runs->outage, &outage, runs->watch);
    return logins_start(&runs->logins, &logins, err);
}

static bool hurry_remote_runs(void *context, const struct agreement *, enum agreement_use)
{
    struct remote_runs *runs = context;
    return outage_watch_hurry(&runs->outage) && run_watch_knows_run(runs->watch);
}

static void tick_remote_runs(void *context, const struct feed_env *)
{
    struct remote_runs *runs = context;
    outage_watch_tick(&runs->outage);
}

static void stop_remote_runs(void *context)
{
    struct remote_runs *runs = context;
    logins_stop(runs->logins);
    run_watch_stop(runs->watch);
}

static enum fs_status disconnect_remote_runs(void *context, int wait_ms)
{
    struct remote_runs *runs = context;
    enum fs_status status = run_watch_close(runs->watch, wait_ms);
    runs->watch = NULL;
    return status;
}

static void close_remote_runs(void *context)
{
    AUTO_FREE struct remote_runs *runs = context;
    logins_close(runs->logins);
}

const struct session_feed feed_remote_runs = {
    .open = open_remote_runs,
    .hurry = hurry_remote_runs,
    .tick = tick_remote_runs,
    .stop = stop_remote_runs,
    .disconnect = disconnect_remote_runs,
    .close = close_remote_runs,
};
