/*
 * kube_events.c - runs a session, and prints each of its Kubernetes events as a line of JSON.
 *
 * usage: kube_events FILE     runs until SIGTERM; exits with 78 for a bad configuration
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include <ev.h>

#include "farshore/config/config.h"
#include "farshore/core/events/event_codec.h"
#include "farshore/core/events/event_table.h"
#include "farshore/session/session.h"

static void print_event(void *context, const struct event *event)
{
    struct strbuf line;
    if (strncmp(event_info(event->type)->name, "kube_", strlen("kube_")) != 0) {
        return;
    }
    strbuf_init(&line, alloc_heap());
    event_encode(event, &line);
    if (line.has_failed || puts(line.text) == EOF || fflush(stdout) != 0) {
        ev_break(context, EVBREAK_ALL);
    }
    strbuf_destroy(&line);
}

static void on_term(struct ev_loop *loop, ev_signal *watcher, int events)
{
    (void)watcher;
    (void)events;
    ev_break(loop, EVBREAK_ALL);
}

int main(int argc, char **argv)
{
    static struct config_problems problems;
    struct config config;
    struct err err = {0};
    struct session *session = NULL;
    ev_signal term;
    signal(SIGPIPE, SIG_IGN);
    if (argc != 2 || config_load(argv[1], &config, &problems) != ST_OK) {
        fputs("usage: kube_events FILE, which must be a valid configuration\n", stderr);
        return 78;
    }
    struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
    ev_signal_init(&term, on_term, SIGTERM);
    ev_signal_start(loop, &term);
    struct session_options options = {
        .loop = loop, .config = &config, .mode = "status", .is_view_only = true};
    if (session_open(&options, &session, &err) != ST_OK ||
        bus_add_sink(session_bus(session), (struct event_sink){loop, print_event}, &err) != ST_OK ||
        session_start(session, &err) != ST_OK) {
        fprintf(stderr, "%s\n", err.text);
        return 1;
    }
    ev_run(loop, 0);
    session_close(session);
    config_destroy(&config);
    ev_loop_destroy(loop);
    return 0;
}
