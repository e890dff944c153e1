/*
 * probe_feed.h - run the regions' probes, and the controls of our own network, as events.
 *
 * Each probe runs at its interval and never overlaps itself; the first runs are spread over a
 * second, in groups of four. EVT_PROBE_CONFIG lists the probes at open, and EVT_PROBE reports each result.
 *
 * Thread: the loop's; events reach the sink there too.
 */
#ifndef FARSHORE_FEEDS_PROBE_FEED_H
#define FARSHORE_FEEDS_PROBE_FEED_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/events/event.h"

#define PROBE_ANY_STATUS (-1)

struct ev_loop;
struct probe_feed;

struct probe_feed_target {
    const char *name;
    const char *region; /* NULL: a control */
    enum probe_kind kind;
    const char *address;     /* PROBE_HTTP: a URL; PROBE_TCP: host:port */
    const char *pin;         /* connect here instead of resolving the name; may be NULL */
    int64_t expect_status;   /* 0: any of 200 to 399; or PROBE_ANY_STATUS */
    const char *expect_text; /* in the first 64 KiB of the body; NULL any */
    const char *ca_file;     /* NULL: the system's CAs */
    bool is_third_party;
    int64_t interval_ns; /* from start to start */
    int64_t timeout_ns;  /* covers DNS, connect, TLS and the response */
    int64_t slow_ns;     /* an answer that took longer is PROBE_SLOW */
};

struct probe_feed_options {
    struct ev_loop *loop;
    struct event_sink sink;
    const struct probe_feed_target *targets;
    size_t target_count;
};

/* Emit each probe's configuration and start; this does not block. The options and their strings are
 * copied. Returns ST_OK, ST_NO_MEMORY or ST_UNSUPPORTED. */
enum fs_status probe_feed_open(struct probe_feed **out, const struct probe_feed_options *options,
                               struct err *err);

/* Close without blocking; no event follows. Accepts NULL. */
void probe_feed_close(struct probe_feed *feed);

/* Right after the open: begin all first probes now, instead of spread over a second. */
void probe_feed_start_all(struct probe_feed *feed);

#endif
