/*
 * write_probe.h - find which stream accepts writes to a subject, by a publish that no client receives.
 *
 * The probe is a message trace, with a header that expects a last sequence that no stream has. The
 * stream that owns the subject rejects it and names itself, which shows the stream, the route and the
 * latency. Where a trace is not possible, STREAM.INFO shows only the leader. Each region and `observe`
 * login has a connection, with at most one open probe for each subject.
 *
 * Limits:  it does not show whether the stream is within its own limits, or has a quorum. A full account
 *          or server is reported from their sampled usage.
 * Results: one EVT_WRITE each. A late response counts on arrival, with its own round trip, unless a
 *          later probe was answered first. A denied subject is retried after a minute; one whose
 *          probe was stored, never. A probe that was never sent is a note, not a timeout.
 * Account: a connection probes only its own account's subjects. If that account is unknown, it
 *          probes nothing, unless it is its region's only login. Then it probes every subject, and
 *          silence and "no responders" are only a note until a stream of the subject's account has
 *          responded, because a login of another account would get the same.
 * Thread:  the loop's; events reach the sink there too.
 * See:   docs/develop/architecture.md "Write probes" for the behavior of real servers
 */
#ifndef FARSHORE_FEEDS_WRITE_PROBE_H
#define FARSHORE_FEEDS_WRITE_PROBE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/events/event.h"
#include "farshore/core/health/write_target.h"
#include "farshore/feeds/nats_feed.h"

#define WRITE_PROBE_SUBJECTS 64 /* of all accounts together */

struct ev_loop;
struct write_probe;

struct write_probe_options {
    struct ev_loop *loop;
    struct event_sink sink;
    int64_t interval_ns; /* 0 is 1 s; at least 100 ms */
    int64_t
        gather_ns; /* results may wait this long, so that the loop takes a burst of them at once */
    enum write_mode mode;
    bool is_across_domains;
    bool reports_usage; /* also report each account's limits and usage, as EVT_ACCOUNT_USAGE */
    size_t connections; /* the maximum, views included */
    /* Called once, when only write_probe_connect_view() can establish an account. NULL: never. */
    void (*want_view)(void *context);
    /* As write_target_of(); called for each probe and each reply. */
    struct write_target (*describe)(void *context, const char *region, const char *account,
                                    const char *stream);
    void *context;
};

struct write_probe_subject {
    const char *account, *stream; /* the subject's owner, as far as known */
    const char *subject;
    const char *account_key;
};

/* Start without connections or subjects, after nats_lib_open(). The options are copied. Returns
 * ST_OK or ST_NO_MEMORY. */
enum fs_status write_probe_open(struct write_probe **out, const struct write_probe_options *options,
                                struct err *err);

/*
 * Add a connection; this does not block.
 *
 * region  is copied with its strings; its name is `via` in the events.
 * login   the index among the region's login_count logins.
 * Returns ST_FULL beyond options.connections; otherwise as nats_feed_open().
 */
enum fs_status write_probe_connect(struct write_probe *probe, const struct nats_endpoint *region,
                                   size_t login, size_t login_count, struct err *err);

/* A connection of the system account, to look up the others' accounts. Returns as above. */
enum fs_status write_probe_connect_view(struct write_probe *probe,
                                        const struct nats_endpoint *region, struct err *err);

/* Are the logins established, and is none of them in this account? */
bool write_probe_lacks_login(const struct write_probe *probe, const char *account_key);

/* True while a connected login has a subject without a first result, and can still get one. */
bool write_probe_awaits_results(const struct write_probe *probe);

/* How many of the region's logins have probed each of their subjects, with a result or a timeout. */
size_t write_probe_count_done(const struct write_probe *probe, const char *region);

/* Grows whenever write_probe_lacks_login() may give another answer. */
uint64_t write_probe_logins_revision(const struct write_probe *probe);

/* Replace the subjects; those that stay keep their state. They are copied. Those beyond
 * WRITE_PROBE_SUBJECTS are dropped, which the caller must report. */
void write_probe_set(struct write_probe *probe, const struct write_probe_subject *subjects,
                     size_t count);

/* While it is calm and no probe has failed lately, each subject is probed only every WRITE_CALM_NS. */
void write_probe_set_calm(struct write_probe *probe, bool is_calm);

/* Stop all requests and events, and begin to close the connections. Accepts NULL. */
void write_probe_stop(struct write_probe *probe);

/* Stop, wait at most wait_ms for the connections, free. As nats_feed_close(). */
enum fs_status write_probe_close(struct write_probe *probe, int wait_ms);

#endif
