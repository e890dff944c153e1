/*
 * session.c - a configuration at work: model, bus, ticks, the NATS feed and probes on one loop.
 *
 * Why:   the console paints before anything answers; secrets may come from slow commands.
 * How:   session_open() makes the model and the first events. session_start() opens the feed and
 *        begins to fetch the logins (logins.c); each region is connected when its login is had.
 * Rules: a region whose login fails is shown as not connected, with the reason, and is asked over
 *        the others. Secrets are wiped as soon as the feed has copied them.
 * See:   docs/ARCHITECTURE.md "Threads"
 */
#include "session.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <ev.h>

#include "config/config.h"
#include "config/version.h"
#include "connect/login.h"
#include "connect/logins.h"
#include "farshore/base/alloc.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/log.h"
#include "farshore/base/strbuf.h"
#include "farshore/base/text.h"
#include "farshore/feeds/nats_feed.h"
#include "farshore/net/bridge.h"
#include "farshore/net/nats_lib.h"
#include "session/bus/sleep_watch.h"
#include "session/bus/verdict_events.h"
#include "session_dns.h"
#include "session_dns_api.h"
#include "session_handover.h"
#include "session_probes.h"
#include "session_recorder.h"
#include "session_remote_runs.h"
#include "session_state.h"
#include "session_successors.h"
#include "session_writes.h"

#define CLOSE_WAIT_MS 500

struct session {
    struct session_options options;
    struct model *model;
    struct bus bus;
    struct verdict_events verdicts; /* everybody's way to the bus */
    ev_timer tick;
    int64_t tick_due_ns;
    struct sleep_watch sleep;
    struct bridge *bridge;
    bool has_library;
    struct nats_feed *feed;
    struct probe_feed *probes;
    struct dns_feed *dns;
    struct session_dns_api *dns_api; /* NULL: no key may be used here */
    struct logins *logins;
    struct session_writes *writes;
    struct session_state *state;
    struct session_told *told;
    struct session_past *past;
    struct session_heirs *heirs;
    struct session_recorder *recorder; /* NULL: nothing is recorded */
    char operator_name[64], host[64];
};

struct model *session_model(struct session *session)
{
    return session->model;
}

bool session_is_ready(const struct session *session)
{
    return session_state_is_ready(session->state);
}

struct bus *session_bus(struct session *session)
{
    return &session->bus;
}

void session_note(struct session *session, enum severity severity, const char *source,
                  const char *text)
{
    char clean[ERR_TEXT_BYTES];
    text_clean(clean, sizeof(clean), text, strlen(text));
    struct event event = {.type = EVT_NOTE,
                          .u.note = {.severity = severity, .source = source, .text = clean}};
    verdict_events_put(&session->verdicts, &event);
    log_write(severity >= SEV_WARN ? LOG_LEVEL_WARN : LOG_LEVEL_INFO, "session", "%s: %s", source,
              clean);
}

/* Who sits here, as far as it can be told without asking a directory service that may hang. */
static void name_ourselves(struct session *session)
{
    char host[256] = "";
    const char *user = getenv("USER");
    char number[24];
    snprintf(number, sizeof(number), "uid %u", (unsigned)getuid());
    user = user != NULL && user[0] != '\0' ? user : number;
    text_clean(session->operator_name, sizeof(session->operator_name), user, strlen(user));
    if (gethostname(host, sizeof(host) - 1) == 0) {
        text_clean(session->host, sizeof(session->host), host, strlen(host));
    }
}

static int64_t interval_of(const struct session *session)
{
    return session->options.interval_ns > 0 ? session->options.interval_ns
                                            : session->options.config->interval_ns;
}

static void put_first_events(struct session *session)
{
    const struct config *config = session->options.config;
    struct event start = {.type = EVT_START,
                          .u.start = {.program = "farshore",
                                      .version = FARSHORE_VERSION,
                                      .mode = session->options.mode,
                                      .context = config->name,
                                      .operator_name = session->operator_name,
                                      .host = session->host}};
    bus_put(&session->bus, &start);
    const char *const *accept_loss = config->objectives.accept_loss.rows;
    struct strbuf accepted;
    strbuf_init(&accepted, alloc_heap());
    for (size_t i = 0; i < config->objectives.accept_loss.count; i++) {
        strbuf_put(&accepted, i > 0 ? " " : "");
        strbuf_put(&accepted, accept_loss[i]);
    }
    struct event settings = {.type = EVT_SETTINGS,
                             .u.settings = {.interval_ns = interval_of(session),
                                            .hold_ns = config->verdict.hold_ns,
                                            .clear_ns = config->verdict.clear_ns,
                                            .lag_warn_ns = config->objectives.lag_warn_ns,
                                            .rpo_ns = config->objectives.rpo_ns,
                                            .api_rto_ns = config->objectives.api_rto_ns,
                                            .stream_rto_ns = config->objectives.stream_rto_ns,
                                            .accept_loss = accepted.text}};
    bus_put(&session->bus, &settings);
    strbuf_destroy(&accepted);
    const struct config_region *regions = config->regions.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        struct event region = {
            .type = EVT_REGION,
            .u.region = {.region = regions[i].name, .role = (enum region_role)regions[i].role}};
        bus_put(&session->bus, &region);
    }
    for (size_t i = 0; i < config->regions.count; i++) {
        struct event conn = {.type = EVT_CONN,
                             .u.conn = {.region = regions[i].name,
                                        .state = CONN_NONE,
                                        .reason = "no URLs; queried through the other regions"}};
        if (!config_region_has_urls(&regions[i])) {
            bus_put(&session->bus, &conn);
        }
    }
}

enum fs_status session_open(const struct session_options *options, struct session **out,
                            struct err *err)
{
    struct session *session = calloc(1, sizeof(*session));
    if (session == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    session->options = *options;
    session->model = model_create(alloc_heap(), NULL);
    if (session->model == NULL) {
        free(session);
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    bus_init(&session->bus, session->model, NULL);
    verdict_events_init(&session->verdicts, &session->bus);
    name_ourselves(session);
    if (options->is_recorded) {
        struct session_recorder_options recorder = {.config = options->config,
                                                    .bus = &session->bus,
                                                    .mode = options->mode,
                                                    .host = session->host,
                                                    .file = options->record_file};
        enum fs_status status = session_recorder_open(&recorder, &session->recorder, err);
        if (status != ST_OK) {
            model_destroy(session->model);
            free(session);
            return status;
        }
    }
    put_first_events(session);
    session_recorder_watch(session->recorder);
    *out = session;
    return ST_OK;
}

bool session_keeps_record(struct session *session, char *why, size_t why_bytes)
{
    return session_recorder_is_sound(session->recorder, why, why_bytes);
}

bool session_record_path(struct session *session, char *out, size_t out_bytes)
{
    return session_recorder_path(session->recorder, out, out_bytes);
}

static void on_tick(struct ev_loop *loop, ev_timer *timer, int events)
{
    struct session *session = timer->data;
    (void)loop;
    (void)events;
    int64_t now_ns = session->bus.clock.mono_ns(session->bus.clock.context);
    int64_t late_ns = now_ns > session->tick_due_ns ? now_ns - session->tick_due_ns : 0;
    int64_t slept_ns = sleep_watch_look(&session->sleep, clock_suspended_ns());
    struct event tick = {.type = EVT_TICK,
                         .u.tick = {.late_ns = late_ns, .suspended_ns = slept_ns}};
    verdict_events_put(&session->verdicts, &tick);
    session_recorder_watch(session->recorder);
    session_writes_refresh(session->writes);
    session_dns_watch(session->dns, session->model);
    if (session_is_ready(session)) {
        session_past_look(session->past);
        session_heirs_look(session->heirs);
    }
    session->tick_due_ns = late_ns > SESSION_TICK_NS ? now_ns + SESSION_TICK_NS
                                                     : session->tick_due_ns + SESSION_TICK_NS;
}

static void start_ticks(struct session *session)
{
    double period = (double)SESSION_TICK_NS / (double)NS_PER_S;
    ev_now_update(session->options.loop);
    session->tick_due_ns = session->bus.clock.mono_ns(session->bus.clock.context) + SESSION_TICK_NS;
    ev_timer_init(&session->tick, on_tick, period, period);
    session->tick.data = session;
    ev_timer_start(session->options.loop, &session->tick);
}

/* The region's row says why it has no connection of its own, and the log since when. */
static void report_lost(struct session *session, const char *region, const char *what,
                        const char *why)
{
    char reason[ERR_TEXT_BYTES + 32];
    char clean[ERR_TEXT_BYTES];
    snprintf(reason, sizeof(reason), "%.30s: %s", what, why);
    text_clean(clean, sizeof(clean), reason, strlen(reason));
    struct event event = {.type = EVT_CONN,
                          .u.conn = {.region = region, .state = CONN_LOST, .reason = clean}};
    verdict_events_put(&session->verdicts, &event);
    session_note(session, SEV_CRIT, region, clean);
}

static void login_done(void *context, const struct login *login,
                       const struct nats_login_source *source)
{
    struct session *session = context;
    struct err err = {0};
    if (!config_region_has_urls(login->region)) {
        return;
    }
    if (login->status != ST_OK) {
        report_lost(session, login->region->name, "login", login->err.text);
        return;
    }
    struct nats_feed_region region = login_region(login, source);
    if (session->feed != NULL && nats_feed_connect(session->feed, &region, &err) != ST_OK) {
        report_lost(session, login->region->name, "connection", err.text);
    }
}

/* Who may be asked for a failover must know them; who looks once need not. */
static enum feed_consumers consumers_of(const struct session *session)
{
    const char *mode = session->options.mode;
    bool has_plans = strcmp(mode, "live") == 0 || strcmp(mode, "lab") == 0 ||
                     strcmp(mode, "plan") == 0 || strcmp(mode, "run") == 0;
    return session->options.is_observer ? FEED_CONSUMERS_ALL
           : has_plans                  ? FEED_CONSUMERS_SMALL
                                        : FEED_CONSUMERS_NONE;
}

/* Who acts next must know what the last one made. */
static void on_event(void *context, const struct event *event)
{
    struct session *session = context;
    if (event->type == EVT_RUN && event->u.run.state != ACT_RUNNING && session->feed != NULL) {
        nats_feed_look_again(session->feed);
    }
}

/* Every region by name; their connections come with their logins. */
static enum fs_status open_feed(struct session *session, struct err *err)
{
    struct nats_feed_region regions[CONFIG_MAX_REGIONS];
    const struct config *config = session->options.config;
    const struct config_region *rows = config->regions.rows;
    memset(regions, 0, sizeof(regions));
    for (size_t i = 0; i < config->regions.count; i++) {
        regions[i].name = rows[i].name;
    }
    struct nats_feed_options options = {.loop = session->options.loop,
                                        .sink = verdict_events_sink(&session->verdicts),
                                        .interval_ns = interval_of(session),
                                        .consumers = consumers_of(session),
                                        .regions = regions,
                                        .region_count = config->regions.count};
    enum fs_status status = nats_lib_open(err);
    session->has_library = status == ST_OK;
    if (status == ST_OK) {
        status = bus_add_sink(&session->bus, (struct event_sink){session, on_event}, err);
    }
    return status == ST_OK ? nats_feed_open(&session->feed, &options, err) : status;
}

static enum fs_status start_writes(struct session *session, struct err *err)
{
    struct session_writes_options options = {.loop = session->options.loop,
                                             .bridge = session->bridge,
                                             .sink = verdict_events_sink(&session->verdicts),
                                             .model = session->model,
                                             .config = session->options.config,
                                             .interval_ns = interval_of(session)};
    return session_writes_start(&session->writes, &options, err);
}

static enum fs_status start_state(struct session *session, struct err *err)
{
    struct session_state_options options = {.loop = session->options.loop,
                                            .bridge = session->bridge,
                                            .sink = verdict_events_sink(&session->verdicts),
                                            .bus = &session->bus,
                                            .config = session->options.config,
                                            .is_observer = session->options.is_observer,
                                            .host = session->host};
    struct session_past_options past = {.bridge = session->bridge,
                                        .sink = verdict_events_sink(&session->verdicts),
                                        .model = session->model,
                                        .config = session->options.config};
    enum fs_status status = session_state_start(&session->state, &options, err);
    status = status == ST_OK
                 ? session_heirs_start(&session->heirs, session->bridge, &session->bus, err)
                 : status;
    return status == ST_OK ? session_past_start(&session->past, &past, err) : status;
}

static enum fs_status start_told(struct session *session, struct err *err)
{
    struct session_told_options options = {.loop = session->options.loop,
                                           .bridge = session->bridge,
                                           .sink = verdict_events_sink(&session->verdicts),
                                           .model = session->model,
                                           .config = session->options.config};
    return session_told_start(&session->told, &options, err);
}

/* Who stays: one look needs no second opinion, and a wallboard has no keys. */
static bool asks_providers(const struct session *session)
{
    const char *mode = session->options.mode;
    return strcmp(mode, "live") == 0 || strcmp(mode, "lab") == 0 || session->options.is_observer;
}

enum fs_status session_start(struct session *session, struct err *err)
{
    struct bridge_options options = {.loop = session->options.loop,
                                     .sink = verdict_events_sink(&session->verdicts)};
    struct logins_options logins = {.loop = session->options.loop,
                                    .config = session->options.config,
                                    .done = login_done,
                                    .context = session};
    start_ticks(session);
    enum fs_status status = bridge_open(&session->bridge, &options, err);
    if (status == ST_OK) {
        status = open_feed(session, err);
    }
    if (status == ST_OK) {
        status =
            session_probes_open(&session->probes, session->options.loop, session->options.config,
                                verdict_events_sink(&session->verdicts), err);
    }
    if (status == ST_OK) {
        status = session_dns_open(&session->dns, session->options.loop, session->options.config,
                                  verdict_events_sink(&session->verdicts), err);
    }
    if (status == ST_OK && asks_providers(session)) {
        status = session_dns_api_start(&session->dns_api, session->options.loop, session->bridge,
                                       session->options.config, err);
    }
    if (status == ST_OK) {
        logins.bridge = session->bridge;
        status = logins_start(&session->logins, &logins, err);
    }
    if (status == ST_OK) {
        status = start_told(session, err);
    }
    if (status == ST_OK && !session->options.has_no_state) {
        status = start_state(session, err);
    }
    if (status == ST_OK && !session->options.has_no_writes) {
        status = start_writes(session, err);
    }
    return status;
}

/* Ends the process before anything that a thread left behind may still use is torn down. */
static void leave_at_once(int code, void *context)
{
    (void)context;
    (void)fflush(NULL);
    _exit(code);
}

/* The screen is gone: what is missing must be said where the operator looks next. */
static void end_recording(struct session *session)
{
    struct err err = {0};
    if (session_recorder_close(session->recorder, &err) != ST_OK) {
        fprintf(stderr, "farshore: the recording: %s\n", err.text);
    }
}

void session_close(struct session *session)
{
    if (session == NULL) {
        return;
    }
    ev_timer_stop(session->options.loop, &session->tick);
    probe_feed_close(session->probes);
    dns_feed_close(session->dns);
    if (session->bridge != NULL) {
        bridge_stop(session->bridge);
    }
    logins_stop(session->logins);
    session_writes_stop(session->writes);
    session_state_stop(session->state);
    session_told_stop(session->told);
    bool is_read = session_past_close(session->past, CLOSE_WAIT_MS) == ST_OK;
    is_read = session_dns_api_close(session->dns_api, CLOSE_WAIT_MS) == ST_OK && is_read;
    is_read = session_heirs_close(session->heirs, CLOSE_WAIT_MS) == ST_OK && is_read;
    session->past = NULL;
    session->heirs = NULL;
    /* A connection that hangs in a connect is left behind; the library then ends with the process.
     */
    bool is_closed = nats_feed_close(session->feed, CLOSE_WAIT_MS) == ST_OK;
    is_closed = session_writes_disconnect(session->writes, CLOSE_WAIT_MS) == ST_OK && is_closed;
    is_closed = session_state_disconnect(session->state, CLOSE_WAIT_MS) == ST_OK && is_closed;
    is_closed = session_told_disconnect(session->told, CLOSE_WAIT_MS) == ST_OK && is_closed;
    if (session->has_library && is_closed) {
        is_closed = nats_lib_close(CLOSE_WAIT_MS, NULL) == ST_OK;
    }
    is_closed = is_closed && is_read;
    if (!is_closed) {
        (void)on_exit(leave_at_once, NULL);
    }
    if (is_read) {
        bridge_close(session->bridge);
    }
    end_recording(session);
    if (!is_closed) {
        return; /* a thread that was left behind may fetch its login; the process ends now */
    }
    logins_close(session->logins);
    session_writes_close(session->writes);
    session_state_close(session->state);
    session_told_close(session->told);
    model_destroy(session->model);
    free(session);
}
