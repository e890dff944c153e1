/*
 * probe_watch.c - the probes of a configuration at work: each event as a line of JSON.
 *
 * usage: probe_watch FILE     until SIGTERM, or until nobody reads; ends with 78 for a bad file
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include <ev.h>

#include "farshore/base/clock.h"
#include "farshore/config/config.h"
#include "farshore/core/events/event_codec.h"
#include "session/session_probes.h"

static void put(void *context, const struct event *event)
{
    struct event stamped = *event;
    struct strbuf line;
    stamped.mono_ns = clock_mono_ns();
    stamped.at_ns = clock_wall_ns();
    strbuf_init(&line, alloc_heap());
    event_encode(&stamped, &line);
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
    struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
    struct probe_feed *feed = NULL;
    ev_signal term;
    signal(SIGPIPE, SIG_IGN);
    if (argc != 2 || config_load(argv[1], &config, &problems) != ST_OK) {
        fputs("usage: probe_watch FILE, which must be a good configuration\n", stderr);
        return 78;
    }
    ev_signal_init(&term, on_term, SIGTERM);
    ev_signal_start(loop, &term);
    struct event_sink sink = {loop, put};
    if (session_probes_open(&feed, loop, &config, sink, &err) != ST_OK) {
        fprintf(stderr, "%s\n", err.text);
        return 1;
    }
    ev_run(loop, 0);
    probe_feed_close(feed);
    config_destroy(&config);
    ev_loop_destroy(loop);
    return 0;
}
