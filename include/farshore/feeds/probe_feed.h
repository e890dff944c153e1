/*
 * probe_feed.h - what probes of regions and controls of our own link find, as events.
 *
 * Each probe runs at its interval, the next only when the last has ended; first ones are spread
 * over the first second. EVT_PROBE_CONFIG says at open what there is, EVT_PROBE what each found.
 *
 * Thread  everything here is for the loop thread; events reach the sink there too.
 */
#ifndef FARSHORE_FEEDS_PROBE_FEED_H
#define FARSHORE_FEEDS_PROBE_FEED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/event.h"

#define PROBE_ANY_STATUS (-1)

struct ev_loop;
struct probe_feed;

struct probe_feed_target {
    const char *name;
    const char *region; /* NULL: a control */
    enum probe_kind kind;
    const char *address;     /* PROBE_HTTP: a URL; PROBE_TCP: host:port */
    const char *pin;         /* address that is asked in place of the name's; NULL none */
    int64_t expect_status;   /* 0: any of 200 to 399; or PROBE_ANY_STATUS */
    const char *expect_text; /* in the first 64 KiB of the body; NULL any */
    const char *ca_file;     /* NULL: the system's CAs */
    bool is_third_party;
    int64_t interval_ns; /* from begin to begin */
    int64_t timeout_ns;  /* over names, connection, TLS and answer */
    int64_t slow_ns;     /* an answer that took longer is PROBE_SLOW */
};

struct probe_feed_options {
    struct ev_loop *loop;
    struct event_sink sink;
    const struct probe_feed_target *targets;
    size_t target_count;
};

/*
 * Start. Posts the configuration of each probe and returns at once.
 *
 * options  copied, texts too.
 * Returns  ST_OK; ST_NO_MEMORY, ST_UNSUPPORTED.
 */
enum fs_status probe_feed_open(struct probe_feed **out, const struct probe_feed_options *options,
                               struct err *err);

/* End: no event reaches the sink any more. Waits for nothing. NULL is fine. */
void probe_feed_close(struct probe_feed *feed);

/* Right after the open: begin all first probes now, instead of spread over a second. */
void probe_feed_start_all(struct probe_feed *feed);

#endif
