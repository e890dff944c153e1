/*
 * session_state.c - the login and connection for a session's state bucket.
 *
 * Why:   a console that starts during an outage needs the state that an observer saved. At other
 *        times it shows whether an observer is running.
 * How:   each region's first `observe` login is fetched. The lock's region is queried, or another
 *        while that is down, and the results become events. An observer's store is also a sink of
 *        the bus, and writes the verdict history.
 * See:   include/farshore/feeds/state_store.h; docs/guide/observer.md "The observer"
 */
#include "farshore/session/session_state.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <ev.h>

#include "farshore/config/config.h"
#include "farshore/config/version.h"
#include "farshore/connect/config_files.h"
#include "farshore/connect/logins.h"
#include "farshore/core/views/view.h"
#include "farshore/feeds/state_store.h"
#include "farshore/net/worker.h"
#include "farshore/session/feed.h"

struct session_state {
    const struct feed_env *env;
    struct state_store *store;
    struct logins *logins;
    bool is_ready;
    ev_timer files_timer; /* only an observer's runs */
    struct worker *files_worker;
    struct config_files files; /* the worker's while there is one */
};

const struct config_region *session_lock_region(const struct config *config)
{
    const struct config_region *regions = config->regions.rows;
    const char *name = config->lock.region;
    for (size_t i = 0; i < config->regions.count; i++) {
        if (name != NULL ? strcmp(regions[i].name, name) == 0 : regions[i].role == ROLE_STANDBY) {
            return &regions[i];
        }
    }
    return NULL;
}

bool session_reaches_buckets(const struct config *config, const struct config_region *region)
{
    return region->domain != NULL || !config_is_across_domains(config);
}

struct state_store *session_state_store(void *state)
{
    return state != NULL ? ((struct session_state *)state)->store : NULL;
}

static void note(struct session_state *state, const char *text)
{
    state->env->sink.put(
        state->env->sink.context,
        &(struct event){.type = EVT_NOTE,
                        .u.note = {.severity = SEV_WARN, .source = "state bucket", .text = text}});
}

static void login_done(void *context, const struct login *login,
                       const struct nats_login_source *source)
{
    struct session_state *state = context;
    struct err err = {0};
    /* An observer writes large values, which must not delay its write probes. */
    struct nats_endpoint region = state->env->options->is_observer
                                      ? login_region(login, source)
                                      : login_shared_region(login, source);
    bool is_first = login->region == session_lock_region(state->env->config);
    if (login->status != ST_OK) { /* the write probes report this login's failure */
        state->is_ready = state->is_ready || is_first;
    } else if (session_reaches_buckets(state->env->config, login->region) &&
               state_store_connect(state->store, &region, is_first, &err) != ST_OK) {
        note(state, err.text);
    }
}

static void on_ready(void *context)
{
    struct session_state *state = context;
    state->is_ready = true;
}

static void on_event(void *context, const struct event *event)
{
    struct session_state *state = context;
    state_store_note(state->store, event);
}

static void read_files(void *context)
{
    struct session_state *state = context;
    config_files_free(config_files_reload(&state->files, state->env->config->path));
}

static void report_files(void *context)
{
    struct session_state *state = context;
    const struct err *problem = &state->files.problem;
    bool is_broken = problem->status != ST_OK;
    worker_join(state->files_worker);
    state->files_worker = NULL;
    if (state_store_report_file(state->store, problem->text)) {
        session_note(state->env->session, is_broken ? SEV_WARN : SEV_INFO, "files",
                     is_broken ? problem->text : "all are usable again");
    }
}

static void on_files_timer(struct ev_loop *, ev_timer *timer, int)
{
    struct session_state *state = timer->data;
    const struct worker_job job = {read_files, report_files, state};
    if (state->files_worker == NULL) {
        (void)worker_start(&state->files_worker, state->env->loop_queue, &job, NULL);
    }
}

static enum fs_status open_state(const struct feed_env *env, void **out, struct err *err)
{
    const struct config_region *region = session_lock_region(env->config);
    bool is_view = env->options->is_view_only;
    if (region == NULL || (!is_view && region->nats.observe.count == 0)) {
        return ST_OK;
    }
    struct session_state *state = calloc(1, sizeof(*state));
    if (state == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    *out = state;
    state->env = env;
    struct state_store_options store = {.loop = env->loop,
                                        .sink = env->sink,
                                        .ready = on_ready,
                                        .context = state,
                                        .model = env->options->is_observer ? env->model : NULL,
                                        .host = env->host,
                                        .user = env->operator_name,
                                        .version = FARSHORE_VERSION,
                                        .is_view = is_view,
                                        .is_across_domains = config_is_across_domains(env->config),
                                        .has_kubernetes =
                                            env->config->kubernetes.clusters.count > 0};
    struct logins_options logins = {.loop = env->loop,
                                    .loop_queue = env->loop_queue,
                                    .config = env->config,
                                    .which = is_view ? LOGINS_VIEW : LOGINS_FIRST_OBSERVE,
                                    .done = login_done,
                                    .context = state};
    TRY(state_store_open(&state->store, &store, err));
    TRY(bus_add_sink(env->bus, (struct event_sink){state, on_event}, err));
    if (env->options->is_observer && env->config->path != NULL) {
        state->files.reader = READER_OBSERVER;
        ev_timer_init(&state->files_timer, on_files_timer, CONFIG_FILES_POLL_S,
                      CONFIG_FILES_POLL_S);
        state->files_timer.data = state;
        ev_timer_start(env->loop, &state->files_timer);
    }
    return logins_start(&state->logins, &logins, err);
}

static bool is_state_ready(const void *context)
{
    const struct session_state *state = context;
    return state->is_ready;
}

/* If no region is connected, that is the finding, and the bucket is not waited for. */
static bool needs_time(const void *context)
{
    const struct session_state *state = context;
    struct session_view session;
    view_session(state->env->model, &session);
    return session.connections_up > 0 && state_store_awaits_heartbeat(state->store);
}

static void stop_state(void *context)
{
    struct session_state *state = context;
    ev_timer_stop(state->env->loop, &state->files_timer);
    worker_join(state->files_worker);
    state->files_worker = NULL;
    logins_stop(state->logins);
    state_store_stop(state->store);
}

static enum fs_status disconnect_state(void *context, int wait_ms)
{
    struct session_state *state = context;
    enum fs_status status = state_store_close(state->store, wait_ms);
    state->store = NULL;
    return status;
}

static void close_state(void *context)
{
    AUTO_FREE struct session_state *state = context;
    logins_close(state->logins);
}

const struct session_feed feed_state = {
    .open = open_state,
    .is_ready = is_state_ready,
    .needs_time = needs_time,
    .stop = stop_state,
    .disconnect = disconnect_state,
    .close = close_state,
};
