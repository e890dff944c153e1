/*
 * write_probe.h - who takes writes to a subject, asked each second by a publish that stores
 * nothing.
 *
 * A message whose header expects a last sequence that no stream has is refused by the stream that
 * owns the subject, and the refusal names that stream. So the answer tells who takes writes,
 * through which region's connection, and how fast. There is one connection for each region and
 * `observe` login; at most one probe is open for a subject and connection.
 *
 * What it does not tell: whether the stream has room, or a quorum that would store (newer servers
 * refuse before they ask it). Plain subscribers of the subject see an empty message.
 * Answers  EVT_WRITE, each once. One that comes after its window counts when it comes, with its own
 *          round trip, unless a later probe was answered before it. A permission that is missing
 *          is asked for again after a minute; a subject whose probe was stored never. Silence is a
 *          time-out only for a probe that left; one that did not is no sample, and is noted.
 * Account  a connection probes only the subjects of its own account. If that cannot be established,
 *          it probes nothing, unless it is its region's only login. Then it probes every subject,
 *          and silence and "no responders" are only a note until a stream has answered for the
 *          subject's account: a login of another account would get the same.
 * Thread   everything here is for the loop thread; events reach the sink there too.
 * Source   facts of real servers: docs/ARCHITECTURE.md "Write probes"
 */
#ifndef FARSHORE_FEEDS_WRITE_PROBE_H
#define FARSHORE_FEEDS_WRITE_PROBE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/event.h"
#include "farshore/feeds/nats_feed.h"

#define WRITE_PROBE_SUBJECTS 64 /* of all accounts together */

struct ev_loop;
struct write_probe;

struct write_probe_options {
    struct ev_loop *loop;
    struct event_sink sink;
    int64_t interval_ns; /* 0 is 1 s; at least 100 ms */
    size_t connections;  /* how many there will be at most, views included */
    /* Called once, when only write_probe_connect_view() can establish an account. NULL: never. */
    void (*want_view)(void *context);
    void *context;
};

struct write_probe_subject {
    const char *account, *stream; /* whose it is, as far as is known */
    const char *subject;
    const char *account_key;
};

/*
 * Start, without a connection and without a subject.
 *
 * options  copied. nats_lib_open() was called before.
 * Returns  ST_OK, ST_NO_MEMORY.
 */
enum fs_status write_probe_open(struct write_probe **out, const struct write_probe_options *options,
                                struct err *err);

/*
 * One more connection. Returns at once.
 *
 * region   copied, texts too; its name is `via` of the events.
 * login    which of the region's login_count logins it is, from 0.
 * Returns  ST_OK; ST_FULL beyond options.connections; as nats_feed_open().
 */
enum fs_status write_probe_connect(struct write_probe *probe, const struct nats_endpoint *region,
                                   size_t login, size_t login_count, struct err *err);

/* A connection of the system account, only to look up the others' accounts. Returns as above. */
enum fs_status write_probe_connect_view(struct write_probe *probe,
                                        const struct nats_endpoint *region, struct err *err);

/* Are the logins established, and is none of them in this account? */
bool write_probe_lacks_login(const struct write_probe *probe, const char *account_key);

/* How many of the region's logins have probed each of their subjects, with a result or a timeout. */
size_t write_probe_count_done(const struct write_probe *probe, const char *region);

/* Grows whenever write_probe_lacks_login() may give another answer. */
uint64_t write_probe_logins_revision(const struct write_probe *probe);

/*
 * What is probed from now on, instead of what was; subjects that stay keep their state.
 *
 * subjects  copied; those beyond WRITE_PROBE_SUBJECTS are left out, which is the caller's to say.
 */
void write_probe_set(struct write_probe *probe, const struct write_probe_subject *subjects,
                     size_t count);

/* Nothing is sent or told any more; connections begin to close. NULL is fine. */
void write_probe_stop(struct write_probe *probe);

/* Stop, wait at most wait_ms for the connections, free. As nats_feed_close(). */
enum fs_status write_probe_close(struct write_probe *probe, int wait_ms);

#endif
