/*
 * session_nats.c - the feed that polls the system account of every region.
 *
 * How:   the logins are fetched side by side (connect/logins.h); each region is connected when its
 *        login is there.
 * Rules: a region whose login fails is shown as not connected, with the reason, and is queried
 *        through the others. Secrets are wiped as soon as the feed has copied them.
 */
#include "session_nats.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/connect/logins.h"
#include "farshore/core/formats/connections.h"
#include "farshore/core/formats/login_refusal.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_run.h"
#include "farshore/core/views/view_watchers.h"

struct session_nats {
    const struct feed_env *env;
    struct nats_feed *feed;
    struct logins *logins;
    bool has_listed_again;
};

void session_report_lost(const struct feed_env *env, const char *region, const char *what,
                         const char *why)
{
    char reason[ERR_TEXT_BYTES + 32];
    char clean[ERR_TEXT_BYTES];
    snprintf(reason, sizeof(reason), "%.30s: %s", what, why);
    text_clean(clean, sizeof(clean), reason, strlen(reason));
    struct event event = {.type = EVT_CONN,
                          .u.conn = {.region = region, .state = CONN_LOST, .reason = clean}};
    env->sink.put(env->sink.context, &event);
    session_note(env->session, SEV_CRIT, region, clean);
}

static void login_done(void *context, const struct login *login,
                       const struct nats_login_source *source)
{
    struct session_nats *nats = context;
    struct err err = {0};
    if (!config_region_has_urls(login->region)) {
        return;
    }
    if (login->status != ST_OK) {
        session_report_lost(nats->env, login->region->name, LOGIN_UNREADABLE_TEXT, login->err.text);
        return;
    }
    struct nats_endpoint region = login_region(login, source);
    if (nats->feed != NULL && nats_feed_connect(nats->feed, &region, &err) != ST_OK) {
        session_report_lost(nats->env, login->region->name, "connection", err.text);
    }
}

/* Consumers are needed by the observer, and by every mode that plans or checks a failover.
 * With failover.accept_two_regions, each mode plans one for its preview. */
enum feed_consumers session_consumers(const struct feed_env *env)
{
    const char *mode = env->options->mode;
    bool has_plans = strcmp(mode, "live") == 0 || strcmp(mode, "lab") == 0 ||
                     strcmp(mode, "plan") == 0 || strcmp(mode, "run") == 0 ||
                     strcmp(mode, "check") == 0 || env->config->failover.accept_two_regions != NULL;
    return env->options->is_observer || has_plans ? FEED_CONSUMERS_ALL : FEED_CONSUMERS_NONE;
}

/* Is it the config of the mirror that a failover with names kept leaves behind? */
static bool is_after_failover(const struct event *event)
{
    const char *raw = event->type == EVT_STREAM_CONFIG ? event->u.stream_config.raw : NULL;
    return plan_has_home(raw);
}

/* One-shot commands get the clients from the observer. */
static bool lists_clients(const struct feed_env *env)
{
    const char *mode = env->options->mode;
    return env->options->is_observer || strcmp(mode, "live") == 0 || strcmp(mode, "lab") == 0 ||
           strcmp(mode, "wall") == 0;
}

static bool is_fresh_move(const struct evt_run *run)
{
    return (run_traits_of(run->verb) & RUN_CHANGES_WRITER) != 0 && run->age_ns < RUN_LOST_NS;
}

/* A run changes configs. Consumers of a fenced or failed-over stream raise alarms in every mode. */
static void on_event(void *context, const struct event *event)
{
    struct session_nats *nats = context;
    const char *subjects =
        event->type == EVT_STREAM_CONFIG ? event->u.stream_config.subjects : NULL;
    if (nats->feed == NULL) {
        return;
    }
    if (event->type == EVT_RUN && event->u.run.state != ACT_RUNNING) {
        nats_feed_poll_again(nats->feed);
        if (is_fresh_move(&event->u.run)) {
            nats_feed_hurry_applications(nats->feed);
        }
    } else if (event->type == EVT_STEP && event->u.step.age_ns >= 0 &&
               event->u.step.age_ns < RUN_LOST_NS) {
        nats_feed_follow_run(nats->feed);
        if (event->u.step.state == ACT_STEP_DONE && text_equal(event->u.step.id, "rescue")) {
            nats_feed_poll_meta(nats->feed); /* the next step's guards wait for its leader */
        }
    } else if (is_after_failover(event) || subjects_are_fenced(subjects)) {
        nats_feed_want_consumers(nats->feed);
    }
}

/* Regions are registered by name here; each is connected when its login has been fetched. */
static enum fs_status open_nats(const struct feed_env *env, void **out, struct err *err)
{
    if (env->config->has_no_system_account) {
        return ST_OK;
    }
    struct session_nats *nats = calloc(1, sizeof(*nats));
    if (nats == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    *out = nats;
    nats->env = env;
    struct nats_endpoint regions[CONFIG_MAX_REGIONS];
    const char *tags[CONFIG_MAX_REGIONS] = {0};
    const struct config *config = env->config;
    const struct config_region *rows = config->regions.rows;
    memset(regions, 0, sizeof(regions));
    for (size_t i = 0; i < config->regions.count; i++) {
        regions[i].name = rows[i].name;
        tags[i] = rows[i].tag;
    }
    struct nats_feed_options options = {.loop = env->loop,
                                        .sink = env->sink,
                                        .interval_ns = env->interval_ns,
                                        .consumers = session_consumers(env),
                                        .regions = regions,
                                        .tags = tags,
                                        .is_across_domains = config_is_across_domains(config),
                                        .lists_clients = lists_clients(env),
                                        .polls_expiry = lists_clients(env) ||
                                                        strcmp(env->options->mode, "status") == 0,
                                        .saves_positions = env->options->is_observer,
                                        .polls_watchers = true,
                                        .region_count = config->regions.count};
    struct logins_options logins = {.loop = env->loop,
                                    .loop_queue = env->loop_queue,
                                    .config = config,
                                    .done = login_done,
                                    .context = nats};
    TRY(bus_add_sink(env->bus, (struct event_sink){nats, on_event}, err));
    TRY(nats_feed_open(&nats->feed, &options, err));
    return logins_start(&nats->logins, &logins, err);
}

const struct connections *session_nats_connections(void *state)
{
    static const struct connections none = {.state = CONNECTIONS_NO_SYSTEM_ACCOUNT};
    struct session_nats *nats = state;
    return nats != NULL && nats->feed != NULL
               ? nats_feed_poll_connections(nats->feed, clock_mono_ns())
               : &none;
}

/* A plan needs only the disks of the watchers that respond. `status` also names those that do not. */
static bool awaits_watchers(const struct session_nats *nats, bool wants_verdict)
{
    bool is_waiting = nats->feed != NULL && view_awaits_watchers(nats->env->model, wants_verdict);
    if (is_waiting) {
        nats_feed_poll_watchers(nats->feed);
    }
    return is_waiting;
}

static bool needs_time(const void *context)
{
    return awaits_watchers(context, true);
}

/* The caller checks in the model whether the servers' replies are complete. */
static bool hurry_nats(void *context, const struct agreement *agreement, enum agreement_use use)
{
    struct session_nats *nats = context;
    const struct model *model = nats->env->model;
    unsigned lists = use == AGREE_FOR_RECONCILE ? agreement_lists_due(model) : 0;
    for (size_t i = 0; i < view_regions(model) && nats->feed != NULL; i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (lists > 0 || agreement_may_list(agreement, model, i)) {
            nats_feed_list_now(nats->feed, region.name);
        }
    }
    if (lists > 1 && !nats->has_listed_again && nats->feed != NULL) {
        nats->has_listed_again = true;
        nats_feed_list_again(nats->feed);
    }
    return !awaits_watchers(nats, use == AGREE_FOR_STATUS);
}

static void stop_nats(void *context)
{
    struct session_nats *nats = context;
    logins_stop(nats->logins);
}

static enum fs_status disconnect_nats(void *context, int wait_ms)
{
    struct session_nats *nats = context;
    enum fs_status status = nats_feed_close(nats->feed, wait_ms);
    nats->feed = NULL;
    return status;
}

static void close_nats(void *context)
{
    AUTO_FREE struct session_nats *nats = context;
    logins_close(nats->logins);
}

const struct session_feed feed_nats = {
    .open = open_nats,
    .hurry = hurry_nats,
    .needs_time = needs_time,
    .stop = stop_nats,
    .disconnect = disconnect_nats,
    .close = close_nats,
};
