/*
 * run_watch.h - poll each second for a run on any machine, and report it as events.
 *
 * Three keys are read in the lock's region: `run` (a run's progress) and `ends` (the last sequences
 * of returned streams, from the fence watchdog) in FARSHORE_STATE, and `lock` in FARSHORE_LOCK.
 * Direct gets are used, which need no meta leader. An unchanged value causes no event.
 *
 * Logins: `observe` reads the buckets. `view`, in the system account, can only read `run` and
 *         `lock`, through two subjects that the servers' configuration maps.
 * Errors: a failed read is reported once, as an EVT_LOCK with the reason.
 * Thread: the loop's; events reach the sink there too.
 * See:   docs/guide/console.md "Who is running a failover"
 */
#ifndef FARSHORE_FEEDS_RUN_WATCH_H
#define FARSHORE_FEEDS_RUN_WATCH_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/events/event.h"
#include "farshore/core/model/model.h"
#include "farshore/feeds/nats_feed.h"

struct ev_loop;
struct run_watch;

/* Start without a connection, after nats_lib_open(). Returns ST_OK or ST_NO_MEMORY. */
enum fs_status run_watch_open(struct run_watch **out, struct ev_loop *loop,
                              const struct event_sink *sink, struct err *err);

/*
 * Add a connection, as nats_feed_connect() does.
 *
 * is_view   the login is in the system account; must be the same in all calls.
 * is_first  the region has the buckets. The others are used while it is down.
 */
enum fs_status run_watch_connect(struct run_watch *watch, const struct nats_endpoint *region,
                                 bool is_view, bool is_first, struct err *err);

/* Also watch the buckets of the other JetStream domain. Of two values that were there already, the
 * later one counts; the lock is unknown only if neither domain returns it. Call it once at most. */
enum fs_status run_watch_add_domain(struct run_watch *watch, const struct nats_endpoint *region,
                                    bool is_view, struct err *err);

/* Has the bucket returned the last run, or that there was none? */
bool run_watch_knows_run(const struct run_watch *watch);

/*
 * The key `outage` (core/events/outage_record.h) is read only on request. Its events reach the sink, and then
 * on_outage is called; is_read is false if they were not the whole current record. Set it before
 * run_watch_add_domain() and the first poll.
 */
void run_watch_on_outage(struct run_watch *watch, void (*on_outage)(void *context, bool is_read),
                         void *context);

/* False if no answer is to be expected. */
bool run_watch_poll_outage(struct run_watch *watch);

/* Store the model's record, unless the key has changed since it was read, and read it again. Does
 * nothing with a login that may not write. False if the record was too large to be stored whole. */
bool run_watch_put_outage(struct run_watch *watch, const struct model *model, const char *host);

/* Stop all requests and events, and begin to close the connections. Accepts NULL. */
void run_watch_stop(struct run_watch *watch);

/* Stop, wait at most wait_ms for the connection, free. As nats_feed_close(). */
enum fs_status run_watch_close(struct run_watch *watch, int wait_ms);

/*
 * Write the value of the key `run` for the model's RUN_HERE run; nothing if there is none.
 *
 * host  the name of this machine.
 * end   replaces the model's state and text, as of now; NULL while the run continues.
 */
void run_value_print(const struct model *model, const char *host, const struct evt_run *end,
                     struct strbuf *out);

/* Write the value of the key `ends`: the fence watchdog's findings, followed by the earlier ones
 * from `old`, the stored value, which may be empty. */
void ends_value_print(const char *old, size_t old_bytes, const struct evt_stream_end *ends,
                      size_t count, const char *host, struct strbuf *out);

#endif
