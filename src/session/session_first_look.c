/*
 * session_first_look.c - speed up a new session's first requests, and stop observing once the
 * replies agree with the observer.
 *
 * See:   include/farshore/core/views/agreement.h; tests/integration/monitoring/early_start.py
 */
#include "farshore/session/session_first_look.h"

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/log.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_kube.h"

#define CHECK_S 0.005
#define EXTENSION_S 0.1
#define EXTENDED_NS (6 * NS_PER_S) /* in total, for a feed that needs time */

static void on_event(void *context, const struct event *event)
{
    struct first_look *look = context;
    agreement_note(&look->agreement, session_model(look->options.session), event);
}

void first_look_stop(struct first_look *look)
{
    if (look->options.loop != NULL) {
        ev_timer_stop(look->options.loop, &look->end);
        ev_timer_stop(look->options.loop, &look->check);
    }
}

/* A thread creates the recording, and a run's guard G15 must not be evaluated before it has. */
static bool awaits_recording(const struct first_look *look)
{
    return session_is_recording_starting(look->options.session) &&
           clock_mono_ns() - look->begun_ns < look->options.most_ns + EXTENDED_NS;
}

static bool awaits_streams(const struct model *model)
{
    for (size_t i = 0; i < view_servers(model); i++) {
        struct server_view server;
        view_server(model, i, &server);
        if (server.has_jetstream && server.state == SERVER_UP && !server.has_listed_streams) {
            return true;
        }
    }
    return false;
}

/* Without a meta leader, it takes three polls to conclude that the quorum is lost. */
static bool awaits_quorum(const struct model *model)
{
    struct meta_view meta;
    view_meta(model, &meta);
    return meta.has_quorum == TRI_UNKNOWN && meta.size.trust != TRUST_UNKNOWN;
}

static bool awaits_feeds(const struct first_look *look)
{
    return !look->options.is_fixed && look->options.use == AGREE_FOR_STATUS &&
           (session_needs_time(look->options.session) ||
            awaits_streams(session_model(look->options.session)) ||
            awaits_quorum(session_model(look->options.session))) &&
           clock_mono_ns() - look->begun_ns < EXTENDED_NS;
}

static void on_end(struct ev_loop *loop, ev_timer *timer, int)
{
    struct first_look *look = timer->data;
    bool is_confirming =
        !look->options.is_fixed &&
        agreement_is_confirming(session_model(look->options.session), look->options.use);
    if (is_confirming || awaits_feeds(look) || awaits_recording(look)) {
        ev_timer_set(timer, EXTENSION_S, 0.);
        ev_timer_start(loop, timer);
        return;
    }
    log_write(LOG_LEVEL_INFO, "session", "observed for the full time: %s",
              look->options.is_fixed ? "--for was given" : agreement_gap_text(look->gap));
    first_look_stop(look);
    look->options.done(look->options.context);
}

static enum agreement_gap find_gap(struct first_look *look)
{
    struct session *session = look->options.session;
    const struct model *model = session_model(session);
    enum agreement_use use = look->options.use;
    enum agreement_gap gap = agreement_find_gap(&look->agreement, model, use);
    if (gap < AGREE_GAP_REPLIES) {
        return gap;
    }
    /* Until the whole state bucket is read, the observer's servers and streams may be missing. */
    if (!session_is_ready(session)) {
        return AGREE_GAP_REPLIES;
    }
    /* A plan waits for the clusters by itself, and only briefly for one that does not respond. */
    bool has_clusters = use != AGREE_FOR_STATUS || view_kube_is_polled(model);
    bool has_round = session_hurry(session, &look->agreement, use) && has_clusters;
    if (!has_round || gap == AGREE_GAP_REPLIES) {
        return gap != AGREE_GAP_NONE     ? gap
               : use == AGREE_FOR_STATUS ? AGREE_GAP_REPORT
                                         : AGREE_GAP_REPLIES;
    }
    /* Verdicts and alarms are evaluated at ticks, so the last replies count only after one. */
    if (gap == AGREE_GAP_NONE || !look->has_ticked) {
        look->has_ticked = true;
        session_evaluate(session);
        gap = agreement_find_gap(&look->agreement, model, use);
    }
    return gap;
}

static void on_check(struct ev_loop *, ev_timer *timer, int)
{
    struct first_look *look = timer->data;
    look->gap = find_gap(look);
    if (look->gap == AGREE_GAP_NONE && !awaits_recording(look)) {
        log_write(LOG_LEVEL_INFO, "session", "going ahead after %lld ms: %s",
                  (long long)((clock_mono_ns() - look->begun_ns) / NS_PER_MS),
                  agreement_gap_text(look->gap));
        first_look_stop(look);
        look->options.done(look->options.context);
    }
}

enum fs_status first_look_start(struct first_look *look, const struct first_look_options *options,
                                struct err *err)
{
    *look = (struct first_look){.options = *options, .begun_ns = clock_mono_ns()};
    ev_timer_init(&look->end, on_end, (double)options->most_ns / (double)NS_PER_S, 0.);
    ev_timer_init(&look->check, on_check, CHECK_S, CHECK_S);
    look->end.data = look->check.data = look;
    ev_timer_start(options->loop, &look->end);
    if (options->is_fixed) {
        return ST_OK;
    }
    ev_timer_start(options->loop, &look->check);
    return bus_add_sink(session_bus(options->session), (struct event_sink){look, on_event}, err);
}
