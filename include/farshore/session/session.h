/*
 * session.h - a running configuration: the model, bus, ticks and feeds on one event loop.
 *
 * Every command that shows or records live state uses a session. Thread: loop thread only.
 */
#ifndef FARSHORE_SESSION_SESSION_H
#define FARSHORE_SESSION_SESSION_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/config/config_types.h"
#include "farshore/core/views/agreement.h"
#include "farshore/session/bus.h"

#define SESSION_TICK_NS INT64_C(250000000)

struct connections;
struct ev_loop;
struct session;

struct session_options {
    struct ev_loop *loop;
    const struct config *config; /* must outlive the session */
    const char *mode;    /* "live", "lab", "wall", "status", "check", "plan", "run", "observe" */
    int64_t interval_ns; /* 0: the configuration's */
    bool has_no_writes;  /* disables write probes, even if configured */
    bool is_view_only;   /* reads the state bucket as `view`; no local journals or recordings */
    bool is_observer;    /* writes the state bucket */
    bool is_brief;       /* the first probes and DNS queries are sent at once, not spread out */
    bool is_canary;      /* for live drills: sees the canary; leaves nats.c open */
    bool shows_next;     /* NEXT's command is checked against its plan, as time passes */
    bool is_recorded;    /* record every event on the bus */
    const char *record_file; /* NULL: a new file in the configured folder */
};

/*
 * Create the model, and publish this process's identity and configuration to it. Accesses no
 * network and no secret.
 *
 * Returns ST_OK, ST_NO_MEMORY or ST_IO; on failure there is nothing to free.
 */
enum fs_status session_open(const struct session_options *options, struct session **out,
                            struct err *err);

/* Start fetching logins, connecting and ticking. Returns at once; later failures become events. */
enum fs_status session_start(struct session *session, struct err *err);

/* Stop the feeds, wait briefly for their threads, and free everything. Accepts NULL. */
void session_close(struct session *session);

struct model *session_model(struct session *session);
struct bus *session_bus(struct session *session);

/* True if events are being recorded now. Otherwise `why` receives the reason; else it is "". */
bool session_keeps_record(struct session *session, char *why, size_t why_bytes);

/* True until the recorder's thread has created the first file, or has failed to. */
bool session_is_recording_starting(struct session *session);

/* True once the observer's saved state has been loaded, or if the session does not wait for it. */
bool session_is_ready(const struct session *session);

/* Make each feed send its first round of requests now. True once all of them have completed it. */
bool session_hurry(struct session *session, const struct agreement *agreement,
                   enum agreement_use use);

/* True while a feed's first round is being answered slowly. */
bool session_needs_time(const struct session *session);

/* Put an extra EVT_TICK on the bus, so that verdicts and alarms include the latest replies. */
void session_evaluate(struct session *session);

/* Check NEXT's command against its plan now, before the state is printed once. */
void session_check_next(struct session *session);

/* The path of the current recording; false if there is none. */
bool session_record_path(struct session *session, char *out, size_t out_bytes);

/* As nats_feed_poll_connections(). Without the system account, the table says so. */
const struct connections *session_poll_connections(struct session *session);

/* A console calls the first while it plans. The second is also true throughout `plan` and `run`. */
void session_note_plan(struct session *session);
bool session_is_planning(const struct session *session);

/* Post a line for the operator: EVT_NOTE. */
void session_note(struct session *session, enum severity severity, const char *source,
                  const char *text);

#endif
