/*
 * write_watch.c - a session whose write probes, notes and drops are printed, a line an event.
 *
 * write_watch CONFIG: until SIGTERM. The lines are those of core/events/event_codec.h.
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include <ev.h>

#include "farshore/config/config.h"
#include "farshore/core/events/event_codec.h"
#include "farshore/session/session.h"

static void put(void *context, const struct event *event)
{
    struct strbuf line;
    (void)context;
    if (event->type != EVT_WRITE && event->type != EVT_NOTE && event->type != EVT_DROP) {
        return;
    }
    strbuf_init(&line, alloc_heap());
    event_encode(event, &line);
    if (!line.has_failed) {
        puts(line.text);
        (void)fflush(stdout);
    }
    strbuf_destroy(&line);
}

static void on_signal(struct ev_loop *loop, ev_signal *signal, int events)
{
    (void)signal;
    (void)events;
    ev_break(loop, EVBREAK_ALL);
}

int main(int argc, char **argv)
{
    static struct config_problems problems;
    struct err err = {0};
    struct config config;
    struct session *session = NULL;
    ev_signal term;
    if (argc != 2) {
        return 64;
    }
    if (config_load(argv[1], &config, &problems) != ST_OK) {
        fprintf(stderr, "%s: %s\n", argv[1], problems.rows[0].text);
        return 78;
    }
    struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
    ev_signal_init(&term, on_signal, SIGTERM);
    ev_signal_start(loop, &term);
    /* A plan probes at every interval. */
    struct session_options options = {.loop = loop, .config = &config, .mode = "plan"};
    enum fs_status status = session_open(&options, &session, &err);
    if (status == ST_OK) {
        status = bus_add_sink(session_bus(session), (struct event_sink){.put = put}, &err);
    }
    if (status == ST_OK) {
        status = session_start(session, &err);
    }
    if (status == ST_OK) {
        ev_run(loop, 0);
    } else {
        fprintf(stderr, "%s\n", err.text);
    }
    session_close(session);
    config_destroy(&config);
    ev_loop_destroy(loop);
    return status == ST_OK ? 0 : 1;
}
