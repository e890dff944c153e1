/*
 * run_watch.h - who changes the servers, on whatever machine: asked each second, told as events.
 *
 * Three values in the lock's region are read: of the bucket FARSHORE_STATE the key `run`, where a run
 * keeps how far it is, and `ends`, where its keeper says where returned streams ended; and the key `lock`
 * of FARSHORE_LOCK. All by direct gets, which need no meta leader. A value that did not change makes no
 * event.
 *
 * Logins   `observe` asks the buckets. `view`, of the system account, has no way to them but two
 *          subjects that the servers' configuration maps to the questions for `run` and `lock`.
 * Trouble  what cannot be asked is an EVT_LOCK that says why, once.
 * Thread   everything here is for the loop thread; events reach the sink there too.
 * Source   docs/OPERATIONS.md "Who is running a failover"
 */
#ifndef FARSHORE_FEEDS_RUN_WATCH_H
#define FARSHORE_FEEDS_RUN_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/event.h"
#include "farshore/core/model.h"
#include "farshore/feeds/nats_feed.h"

struct ev_loop;
struct run_watch;

/* Begin, without a connection. nats_lib_open() was called before. ST_OK, ST_NO_MEMORY. */
enum fs_status run_watch_open(struct run_watch **out, struct ev_loop *loop,
                              const struct event_sink *sink, struct err *err);

/*
 * A connection by which it asks; as nats_feed_connect().
 *
 * is_view   the login is of the system account; the same for all.
 * is_first  to the region that has the buckets. The others are used while that one is down.
 */
enum fs_status run_watch_connect(struct run_watch *watch, const struct nats_endpoint *region,
                                 bool is_view, bool is_first, struct err *err);

/* Has the bucket returned the last run, or that there was none? */
bool run_watch_knows_run(const struct run_watch *watch);

/* Nothing is asked or told any more; the connection begins to close. NULL is fine. */
void run_watch_stop(struct run_watch *watch);

/* Stop, wait at most wait_ms for the connection, free. As nats_feed_close(). */
enum fs_status run_watch_close(struct run_watch *watch, int wait_ms);

/*
 * The other side: the value of the key `run`, of the run that the model has as RUN_HERE.
 *
 * host  of this machine.
 * end   its state and text are told in the place of the model's, as of now; NULL: it goes on.
 * out   receives it; left empty when there is no run.
 */
void run_value_print(const struct model *model, const char *host, const struct evt_run *end,
                     struct strbuf *out);

/*
 * And that of the key `ends`: what a keeper found, in front of what others did before it.
 *
 * old   the value that stands there; empty: none.
 * out   receives the new one.
 */
void ends_value_print(const char *old, size_t old_bytes, const struct evt_stream_end *ends,
                      size_t count, const char *host, struct strbuf *out);

#endif
