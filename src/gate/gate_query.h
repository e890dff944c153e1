/*
 * gate_query.h - the gate's connections: each region's view login, which can only read.
 */
#ifndef FARSHORE_GATE_GATE_QUERY_H
#define FARSHORE_GATE_GATE_QUERY_H

#include "farshore/base/err.h"
#include "farshore/config/config_types.h"
#include "farshore/core/formats/validity.h"
#include "farshore/gate/gate_replies.h"

/* A watcher pings each second, so contact that is older than this was interrupted. */
#define GATE_CALM_NS INT64_C(1500000000)
#define GATE_PING_NS INT64_C(2000000000) /* a later reply to a ping does not count */

struct gate_query;

/* What the replies to gate_query_ping() have shown. The times are of clock_mono_ns(), and 0 at first. */
struct gate_contact {
    int64_t replied_ns; /* when another region's last reply arrived, by any route */
    int64_t noticed_ns; /* when the reply of alone_ns arrived, which a paused server sends late */
    /* When a ping was sent: */
    int64_t
        relayed_ns;   /* the last that any server of the own region exchanged with another region */
    int64_t since_ns; /* the first of those after a gap */
    int64_t own_ns;   /* the last that the own server answered */
    int64_t alone_ns; /* the first of those after relayed_ns, or after a gap */
};

/* region is the server's, and borrowed. NULL without memory. */
struct gate_query *gate_query_open(const struct config *config, const char *region);
void gate_query_close(struct gate_query *query); /* NULL is fine */

/* Fetch the logins that are still missing, and start their connections. A login's command may block. */
void gate_query_connect(struct gate_query *query);

/* Begin a round, in which all servers list their streams. Earlier rounds' replies no longer count. */
void gate_query_begin(struct gate_query *query, int64_t limit_ns);

/*
 * Collect replies until a time of clock_mono_ns(), until the round's are complete, or until another
 * region answers a ping. replies is NULL if no round is open.
 */
void gate_query_wait(struct gate_query *query, int64_t until_ns, struct gate_replies *replies);

/*
 * Before each ping. While the own server responds and no other region does, open connections to the
 * own region's other servers, which may still reach one. Close them once they are needless, or not
 * allowed. It fetches no login, and takes at most 100 ms.
 */
void gate_query_scout(struct gate_query *query, bool is_allowed);

/* For a gate, before each round: while the own region has no connection, try each of its URLs alone. */
void gate_query_try_own_urls(struct gate_query *query);

/* After that: do at least half of those URLs lead to a running server, which refuses the login? */
bool gate_query_is_refused_by_own_region(const struct gate_query *query);

/* server: the own one's name. is_calm: ask only the server that answered last, if the usual route
 * works; otherwise ask all, by every route. */
void gate_query_ping(struct gate_query *query, const char *server, bool is_calm);

/* Valid until gate_query_close(). */
const struct gate_contact *gate_query_contact(const struct gate_query *query);

/* True if no region has a connection, because a variable of its login is not set. */
bool gate_query_lacks_login(const struct gate_query *query);

/* Which region cannot be queried now, and why; "" if all can. Other regions come before the own one. */
void gate_query_explain(const struct gate_query *query, char out[ERR_TEXT_BYTES]);

/* True if pings have shown that a connection ends in another cluster. A gate needs one. */
bool gate_query_leaves_region(const struct gate_query *query);

/* After gate_query_connect(trial): it must reach those of its regions that `old` reaches now. */
void gate_query_require(struct gate_query *trial, const struct gate_query *old);

/* Like gate_query_require(), but a region that `old` has lost since an earlier call is no longer required. */
void gate_query_require_only(struct gate_query *trial, const struct gate_query *old);

/* True if opening its connections again would run a secret's command. */
bool gate_query_runs_commands(const struct gate_query *query);

/* Ping through the trial, without waiting. Once it meets that requirement, it continues the contact and
 * the round of `old`. Until then this returns false, with the reason. */
bool gate_query_take_over(struct gate_query *trial, const struct gate_query *old,
                          char why[ERR_TEXT_BYTES]);

/* When the own region's login expires, by its files, which it reads. */
struct login_validity gate_query_validity(const struct gate_query *query);

#endif
