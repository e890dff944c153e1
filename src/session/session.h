/*
 * session.h - a configuration at work: model, bus, ticks and the NATS feed on one loop.
 *
 * Everything that shows or records something lives on top of a session: status, --plain and the
 * console use the same one. Thread: loop thread only.
 */
#ifndef FARSHORE_SESSION_SESSION_H
#define FARSHORE_SESSION_SESSION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "config/config_types.h"
#include "farshore/base/err.h"
#include "farshore/core/agreement.h"
#include "session/bus/bus.h"

#define SESSION_TICK_NS INT64_C(250000000)

struct connections;
struct ev_loop;
struct session;

struct session_options {
    struct ev_loop *loop;
    const struct config *config; /* lives as long as the session */
    const char *mode;    /* "live", "lab", "wall", "status", "check", "plan", "run", "observe" */
    int64_t interval_ns; /* 0: the configuration's */
    bool has_no_writes;  /* without write probes, whatever is configured */
    bool is_view_only;   /* reads the state bucket as `view`; no local journals or recordings */
    bool is_observer;    /* it keeps the state bucket */
    bool is_brief;       /* the first probes and DNS queries are sent at once, not spread out */
    bool is_canary;      /* of `drill canary`: it sees those streams, and leaves nats.c open */
    bool is_recorded;    /* all that the bus carries */
    const char *record_file; /* exactly in this file; NULL: where the configuration says */
};

/*
 * Make the model and tell it who we are and what is configured. Touches no network and no secret.
 *
 * Returns  ST_OK, ST_NO_MEMORY or ST_IO; on failure nothing is left.
 */
enum fs_status session_open(const struct session_options *options, struct session **out,
                            struct err *err);

/* Begin to fetch logins, connect and tick. Returns at once; what fails becomes an event. */
enum fs_status session_start(struct session *session, struct err *err);

/* Stop the feed (waits a little for its threads), free everything. NULL is fine. */
void session_close(struct session *session);

struct model *session_model(struct session *session);
struct bus *session_bus(struct session *session);

/*
 * Is everything that happens kept now? Nothing may be armed while it is not.
 *
 * why  receives what is not, in words; "" when all is.
 */
bool session_keeps_record(struct session *session, char *why, size_t why_bytes);

/* Has it begun with all that an observer could tell? Also true when that is not waited for. */
bool session_is_ready(const struct session *session);

/* Make each feed do now what its first round needs. True: all of them have completed it. */
bool session_hurry(struct session *session, const struct agreement *agreement,
                   enum agreement_use use);

/* Put an extra EVT_TICK on the bus, so that verdicts and alarms include the latest replies. */
void session_evaluate(struct session *session);

/* The file that is written now; false while there is none. */
bool session_record_path(struct session *session, char *out, size_t out_bytes);

/* As nats_feed_poll_connections(). Without the system account, the table says so. */
const struct connections *session_poll_connections(struct session *session);

/* Post a line for the operator: EVT_NOTE. */
void session_note(struct session *session, enum severity severity, const char *source,
                  const char *text);

#endif
