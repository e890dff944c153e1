/*
 * session.c - a running configuration: the model, bus, ticks and feeds on one event loop.
 *
 * Why:   the console must draw before any server replies or a slow command delivers a secret.
 * How:   session_open() creates the model and the first events. session_start() opens the feeds
 *        that feed.h lists.
 * See:   docs/develop/architecture.md "Threads"
 */
#include "farshore/session/session.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <ev.h>

#include "farshore/base/alloc.h"
#include "farshore/base/array.h"
#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/log.h"
#include "farshore/base/strbuf.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/config/config.h"
#include "farshore/config/version.h"
#include "farshore/core/views/view.h"
#include "farshore/net/loop_queue.h"
#include "farshore/net/nats_lib.h"
#include "farshore/net/turn.h"
#include "farshore/session/feed.h"
#include "farshore/session/session_state.h"
#include "farshore/session/user_name.h"
#include "session/bus/sleep_watch.h"
#include "session/bus/verdict_events.h"
#include "session_nats.h"
#include "session_preview.h"
#include "session_recorder.h"

#define CLOSE_WAIT_MS 500

static const struct session_feed *const listed_feeds[] = {
#define FEED(name) &feed_##name,
    SESSION_FEEDS
#undef FEED
};
constexpr size_t MAX_FEEDS = ARRAY_COUNT(listed_feeds) + 8;

struct session {
    struct session_options options;
    struct model *model;
    struct bus bus;
    struct verdict_events verdicts; /* all feeds reach the bus through this */
    ev_timer tick;
    int64_t tick_due_ns, planning_until_ns;
    struct sleep_watch sleep;
    struct loop_queue *loop_queue;
    bool has_library;
    struct feed_env env;
    const struct session_feed *feeds[MAX_FEEDS];
    size_t feed_count;
    void *states[MAX_FEEDS];           /* NULL: that feed does not run */
    struct session_recorder *recorder; /* NULL: nothing is recorded */
    struct session_preview preview;
    unsigned preview_waits; /* for turn_defers() */
    char operator_name[64], host[64];
};

struct model *session_model(struct session *session)
{
    return session->model;
}

void session_note_plan(struct session *session)
{
    session->planning_until_ns = clock_mono_ns() + WRITE_CALM_NS;
}

bool session_is_planning(const struct session *session)
{
    return text_equal(session->options.mode, "plan") || text_equal(session->options.mode, "run") ||
           clock_mono_ns() < session->planning_until_ns;
}

bool session_is_ready(const struct session *session)
{
    for (size_t i = 0; i < session->feed_count; i++) {
        if (session->states[i] != NULL && session->feeds[i]->is_ready != NULL &&
            !session->feeds[i]->is_ready(session->states[i])) {
            return false;
        }
    }
    return true;
}

bool session_hurry(struct session *session, const struct agreement *agreement,
                   enum agreement_use use)
{
    bool is_complete = true;
    for (size_t i = 0; i < session->feed_count; i++) {
        if (session->states[i] != NULL && session->feeds[i]->hurry != NULL) {
            is_complete =
                session->feeds[i]->hurry(session->states[i], agreement, use) && is_complete;
        }
    }
    return is_complete;
}

bool session_needs_time(const struct session *session)
{
    for (size_t i = 0; i < session->feed_count; i++) {
        if (session->states[i] != NULL && session->feeds[i]->needs_time != NULL &&
            session->feeds[i]->needs_time(session->states[i])) {
            return true;
        }
    }
    return false;
}

void session_evaluate(struct session *session)
{
    verdict_events_put(&session->verdicts, &(struct event){.type = EVT_TICK});
}

void session_check_next(struct session *session)
{
    session_preview_check(&session->preview);
}

struct bus *session_bus(struct session *session)
{
    return &session->bus;
}

void session_add_feed(struct session *session, const struct session_feed *feed)
{
    FS_ASSERT(session->feed_count < MAX_FEEDS && session->loop_queue == NULL);
    session->feeds[session->feed_count++] = feed;
}

static void *state_of(struct session *session, const struct session_feed *feed)
{
    size_t index = 0;
    while (session->feeds[index] != feed) {
        index++;
    }
    return session->states[index];
}

const struct connections *session_poll_connections(struct session *session)
{
    return session_nats_connections(state_of(session, &feed_nats));
}

struct state_store *session_store(struct session *session)
{
    return session_state_store(state_of(session, &feed_state));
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

static void read_identity(struct session *session)
{
    char host[256] = "";
    user_name_read(session->operator_name, sizeof(session->operator_name));
    if (gethostname(host, sizeof(host) - 1) == 0) {
        text_clean(session->host, sizeof(session->host), host, strlen(host));
    }
}

static int64_t interval_of(const struct session *session)
{
    return session->options.interval_ns > 0 ? session->options.interval_ns
                                            : session->options.config->interval_ns;
}

static void put_accepted_empties(const struct config *config, struct strbuf *out)
{
    const struct config_accept *rows = config->failover.accept.rows;
    for (size_t i = 0; i < config->failover.accept.count; i++) {
        if (rows[i].entry.risk == RISK_EMPTY) {
            strbuf_printf(out, "%s%lld:%s", out->length > 0 ? " " : "",
                          (long long)rows[i].entry.limit, rows[i].entry.stream);
        }
    }
}

static void join_list(const struct config_list *list, const char *between, struct strbuf *out)
{
    const char *const *texts = list->rows;
    strbuf_init(out, alloc_heap());
    for (size_t i = 0; i < list->count; i++) {
        strbuf_put(out, i > 0 ? between : "");
        strbuf_put(out, texts[i]);
    }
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
    AUTO(strbuf_destroy) struct strbuf accepted = {0};
    AUTO(strbuf_destroy) struct strbuf problems = {0};
    join_list(&config->objectives.accept_loss, " ", &accepted);
    join_list(&config->verdict.accept, ",", &problems);
    TEXT_BUF(empties);
    put_accepted_empties(config, &empties);
    const char *accept_empty = empties.length > 0 ? empties.text : NULL;
    struct event settings = {
        .type = EVT_SETTINGS,
        .u.settings = {.interval_ns = interval_of(session),
                       .hold_ns = config->verdict.hold_ns,
                       .clear_ns = config->verdict.clear_ns,
                       .lag_warn_ns = config->objectives.lag_warn_ns,
                       .rpo_ns = config->objectives.rpo_ns,
                       .api_rto_ns = config->objectives.api_rto_ns,
                       .stream_rto_ns = config->objectives.stream_rto_ns,
                       .accept_loss = accepted.text,
                       .accept_empty = accept_empty,
                       .accept_two_regions = config->failover.accept_two_regions,
                       .accept_problems = problems.length > 0 ? problems.text : NULL,
                       .keeps_names = config_keep_names(config) == TRI_YES,
                       .lacks_keep_names = config_keep_names(config) == TRI_UNKNOWN}};
    bus_put(&session->bus, &settings);
    bus_put(&session->bus, &(struct event){.type = EVT_COST,
                                           .u.cost = {config_price_micros(config->cost.per_gb),
                                                      config->cost.currency}});
    bus_put(&session->bus, &(struct event){.type = EVT_APPLICATIONS});
    const struct config_region *regions = config->regions.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        struct event region = {.type = EVT_REGION,
                               .u.region = {.region = regions[i].name,
                                            .role = (enum region_role)regions[i].role,
                                            .tag = regions[i].tag,
                                            .domain = regions[i].domain}};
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
    for (size_t i = 0; i < ARRAY_COUNT(listed_feeds); i++) {
        session_add_feed(session, listed_feeds[i]);
    }
    session->model = model_create(alloc_heap(), NULL);
    if (session->model == NULL) {
        free(session);
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    bus_init(&session->bus, session->model, NULL);
    session->bus.shows_canary = options->is_canary;
    verdict_events_init(&session->verdicts, &session->bus);
    session->preview = (struct session_preview){.bus = &session->bus, .config = options->config};
    read_identity(session);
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

bool session_is_recording_starting(struct session *session)
{
    return session_recorder_is_starting(session->recorder);
}

bool session_record_path(struct session *session, char *out, size_t out_bytes)
{
    return session_recorder_path(session->recorder, out, out_bytes);
}

static void on_tick(struct ev_loop *loop, ev_timer *timer, int)
{
    struct session *session = timer->data;
    int64_t now_ns = session->bus.clock.mono_ns(session->bus.clock.context);
    int64_t late_ns = now_ns > session->tick_due_ns ? now_ns - session->tick_due_ns : 0;
    int64_t slept_ns = sleep_watch_look(&session->sleep, clock_suspended_ns());
    struct event tick = {.type = EVT_TICK,
                         .u.tick = {.late_ns = late_ns, .suspended_ns = slept_ns}};
    verdict_events_put(&session->verdicts, &tick);
    session_recorder_watch(session->recorder);
    for (size_t i = 0; i < session->feed_count; i++) {
        if (session->states[i] != NULL && session->feeds[i]->tick != NULL) {
            session->feeds[i]->tick(session->states[i], &session->env);
        }
    }
    if (session->options.shows_next && !turn_defers(loop, &session->preview_waits)) {
        session_preview_update(&session->preview, session->loop_queue);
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

enum fs_status session_start(struct session *session, struct err *err)
{
    struct loop_queue_options options = {.loop = session->options.loop,
                                         .sink = verdict_events_sink(&session->verdicts)};
    start_ticks(session);
    enum fs_status status = loop_queue_open(&session->loop_queue, &options, err);
    if (status == ST_OK) {
        status = nats_lib_open(err);
    }
    session->has_library = status == ST_OK;
    session->env = (struct feed_env){.session = session,
                                     .options = &session->options,
                                     .config = session->options.config,
                                     .loop = options.loop,
                                     .loop_queue = session->loop_queue,
                                     .sink = options.sink,
                                     .bus = &session->bus,
                                     .model = session->model,
                                     .host = session->host,
                                     .operator_name = session->operator_name,
                                     .interval_ns = interval_of(session)};
    TRY(status);
    for (size_t i = 0; i < session->feed_count; i++) {
        TRY(session->feeds[i]->open(&session->env, &session->states[i], err));
    }
    return ST_OK;
}

/* The screen is closed by now, so recording errors go to standard error. */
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
    if (session->loop_queue != NULL) {
        loop_queue_stop(session->loop_queue);
    }
    session_preview_end(&session->preview);
    for (size_t i = 0; i < session->feed_count; i++) {
        if (session->states[i] != NULL && session->feeds[i]->stop != NULL) {
            session->feeds[i]->stop(session->states[i]);
        }
    }
    bool are_joined = true;
    for (size_t i = 0; i < session->feed_count; i++) {
        if (session->states[i] != NULL && session->feeds[i]->join != NULL) {
            are_joined =
                session->feeds[i]->join(session->states[i], CLOSE_WAIT_MS) == ST_OK && are_joined;
        }
    }
    /* A thread that hangs in connect is abandoned, and nats.c is then not shut down. */
    bool is_closed = true;
    for (size_t i = 0; i < session->feed_count; i++) {
        if (session->states[i] != NULL && session->feeds[i]->disconnect != NULL) {
            is_closed = session->feeds[i]->disconnect(session->states[i], CLOSE_WAIT_MS) == ST_OK &&
                        is_closed;
        }
    }
    if (session->has_library && is_closed && !session->options.is_canary) {
        is_closed = nats_lib_close(CLOSE_WAIT_MS, NULL) == ST_OK;
    }
    is_closed = is_closed && are_joined;
    if (!is_closed) {
        thread_note_abandoned();
    }
    if (are_joined) {
        loop_queue_close(session->loop_queue);
    }
    end_recording(session);
    if (!is_closed) {
        return; /* an abandoned thread may still use the feeds, so free nothing */
    }
    for (size_t i = 0; i < session->feed_count; i++) {
        if (session->states[i] != NULL && session->feeds[i]->close != NULL) {
            session->feeds[i]->close(session->states[i]);
        }
    }
    model_destroy(session->model);
    free(session);
}
