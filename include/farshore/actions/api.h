/*
 * api.h - blocking requests to the NATS servers.
 *
 * api_read() sends read-only requests. Every change goes through api_change(), which requires a
 * permit, a lock that is still ours, and the intent on disk. api_publish() sends to farshore's own
 * subjects and requires only a permit.
 *
 * A request without a reply is UNKNOWN: the server may have applied it, or may apply it later.
 * Nothing here sends such a request again.
 *
 * Thread  any but the event loop's, because calls block. Concurrent calls are safe.
 */
#ifndef FARSHORE_ACTIONS_API_H
#define FARSHORE_ACTIONS_API_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/actions/api_logins.h"
#include "farshore/actions/journal.h"
#include "farshore/actions/permit.h"
#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/formats/drop.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/net/nats_conn.h"

#define API_WAIT_NS (5 * INT64_C(1000000000)) /* default reply timeout */

struct lock;

struct api_request {
    const char *region; /* connection to use; if NULL or without a login, the first that is up */
    bool is_system;
    const char *subject;
    const char *body; /* NULL if empty */
    const struct nats_header *headers;
    size_t header_count;
    int64_t wait_ns;      /* beyond the round trip, and stretched for a step; 0: API_WAIT_NS */
    int64_t reply_due_ns; /* likewise: is_seen is not polled before this, unless expects_silence */
    size_t reply_count;   /* with is_gathered: this many replies end the wait; 0: none does */
    bool is_heartbeat;    /* it renews a lock, on a connection that has no other traffic */
    bool is_traced;       /* it counts as denied if the server would ignore Nats-Trace-Only */
    bool is_unanswered;   /* no reply is expected: OK once it is sent */
    bool is_gathered;     /* collect all replies within wait_ns, one body per line */
    bool is_shared;       /* identical concurrent reads share one request */
    bool may_have_left;   /* with is_shared: may also join a request already in flight */
    bool expects_silence; /* poll is_seen from the start, not only when the reply is late */
    /* Polled on the calling thread during the wait; returns true if a read shows that the change
     * was applied. Changes to a dead region's streams get no reply. NULL: only the reply counts. */
    bool (*is_seen)(void *context);
    void *context;
};

/* Zero it before its first use; each call overwrites it. Free it with api_reply_end(). */
struct api_reply {
    enum outcome outcome; /* also REFUSED if the request was never sent */
    bool is_unsent;
    bool is_confirmed;   /* is_seen or the reply showed that the change was applied */
    bool is_denied;      /* with is_unsent: the login lacks a permission, so do not retry */
    bool is_namesake;    /* nothing was sent: the name is now another stream's */
    int status;          /* of the answer's error or header: 400, 503 …; 0 if none */
    int64_t code;        /* the server's err_code; 0 if none */
    uint64_t stored_seq; /* sequence of the message that a direct get returned */
    int64_t took_ns;
    char text[ERR_TEXT_BYTES]; /* why it is not OK, including the server's description */
    struct strbuf body;        /* as received */
};
void api_reply_end(struct api_reply *reply);

/* Declare an empty reply that its scope frees. */
#define API_REPLY(name) AUTO(api_reply_end) struct api_reply name = {0}

/*
 * Send a read-only request to the JetStream API or the system account.
 *
 * Returns  ST_OK: see reply; ST_INVALID, with nothing sent, for a subject that is not known to be
 *          read-only; ST_NO_MEMORY.
 */
enum fs_status api_read(struct api *api, const struct api_request *request, struct api_reply *reply,
                        struct err *err);

/* The meta group cannot have a leader before its rescue, so the next reads wait only for a prompt one. */
void api_expect_no_leader(struct api *api);

/* The quickest reply so far through this region, or else through any. 0 if there was none. */
int64_t api_round_trip_ns(struct api *api, const char *region);

/* How much longer than that the servers take at present to answer the reads of steps. */
int64_t api_delay_ns(const struct api *api);

/* A time that is enough for prompt servers, up to six times as long if they were recently slow. */
int64_t api_stretch(const struct api *api, int64_t wait_ns);

/* Call work() for each index below count, so that their requests share round trips. The calls must be
 * independent: all but the first may run on threads of their own. Returns when all have ended. */
void api_together(struct api *api, size_t count, void (*work)(void *context, size_t index),
                  void *context);

/* Who has joined one run of an api_work. */
struct api_share {
    size_t callers;
    int64_t bytes; /* their sum */
};

struct api_work {
    const struct api_request *key; /* only compared: equal keys mean the same work */
    int64_t bytes;
    bool
        may_overlap; /* far from the servers, a run need not wait for the end of the previous one */
    enum fs_status (*run)(void *context, struct api_share share, struct api_reply *reply,
                          struct err *err);
    void *context;
};

/* Of the threads that ask for the same work at the same time, one runs it, and all get its status
 * and reply. That run begins after each of their calls. */
enum fs_status api_share(struct api *api, const struct api_work *work, struct api_reply *reply,
                         struct err *err);

/*
 * Append all consumers of a stream, as a JSON array of CONSUMER.LIST entries.
 *
 * is_named  set if some consumers have no leader, so that their entries hold only
 *           config.durable_name. On 2.9.10 this is permanent for the streams of a returned region.
 *           If NULL, that case is ST_TIMEOUT.
 * Returns   ST_OK; ST_TIMEOUT if the list is incomplete; as api_read().
 */
enum fs_status api_list_consumers(struct api *api, const char *region, const char *stream,
                                  struct strbuf *out, bool *is_named, struct err *err);

/* Find the stream that accepts writes on a subject, with a publish that cannot be stored. The outcome is
 * OK if a stream rejects it and names itself. Subscribers receive it, so it is for farshore's own subjects. */
enum fs_status api_probe(struct api *api, const char *region, const char *subject,
                         struct api_reply *reply, struct err *err);

/* The same as a message trace, which only MQTT clients receive. reply->is_denied is also set if the
 * server is older than 2.11, or if the login may not publish to the trace's destination. */
enum fs_status api_trace(struct api *api, const char *region, const char *subject,
                         struct api_reply *reply, struct err *err);

/* Probe a stream's new subject until it has reached this connection's server, for at most 15 s. Until
 * then a publish gets "no responders". Returns ST_REFUSED if it is denied, or ST_TIMEOUT. */
enum fs_status api_await_subject(struct api *api, const char *region, const char *subject,
                                 struct api_reply *reply, struct err *err);

/* Was the last request of this step's handle (api_for_step()) denied? If so, why gets the cause. */
bool api_was_denied(struct api *api, char why[ERR_TEXT_BYTES]);

/*
 * Test whether the login may publish to a subject, by a request that no server can act on.
 *
 * subject  a `*` matches any name.
 * Returns  false, and nothing is sent, if there is no such request for the subject. Else see
 *          reply->is_denied; a reply's outcome is UNKNOWN when no server responded.
 */
bool api_try_permission(struct api *api, const char *region, const char *subject,
                        struct api_reply *reply);

/* What a change needs in addition to its request. */
struct api_right {
    const struct permit *permit;
    struct lock *lock;
    struct journal *journal;
    const char *step; /* id of the plan step */
    /* UTC. A stream that was created after this is not the one that was meant, and is not changed.
     * 0: the caller changes only streams that it has just created or read. */
    int64_t planned_ns;
    /* Crash point for tests, called with "intent" and "sent". May be NULL. */
    void (*reached)(void *context, const char *point);
    /* Called once the intent is on the disk. Unless ST_OK, nothing is sent. NULL: no wait. */
    enum fs_status (*await_copy)(void *context, bool is_required, struct err *err);
    bool needs_copy;
    struct drop drop; /* why the change may remove messages */
    void *context;
};

/*
 * Send a change, and journal its intent and its result.
 *
 * Returns  ST_OK: the request was attempted, and reply has the outcome. Otherwise nothing was sent:
 *          ST_REFUSED without permit or lock, or with reply->is_namesake; ST_IO if the intent cannot
 *          be journaled. If only the result cannot be journaled: ST_OK, and journal_error() is set.
 */
enum fs_status api_change(struct api *api, const struct api_right *right,
                          const struct api_request *request, struct api_reply *reply,
                          struct err *err);

/* The arguments of api_change(). */
struct api_call {
    struct api *api;
    const struct api_right *right;
    const struct api_request *request;
};

/*
 * Delete a stream and create another of its name, so that the name is missing as briefly as possible.
 * Both intents are journaled before the delete, and both results after the create. The create is
 * repeated for a moment while the servers refuse it with JS_ERR_NAME_IN_USE.
 *
 * Returns  as api_change() for the create, whose reply this is. The delete may have been sent in any case.
 */
enum fs_status api_replace_stream(struct api_call delete_call, struct api_call create_call,
                                  struct api_reply *reply, struct err *err);

/* ---- which stream a name means (api_identity.c) ---- */

#define API_ANY_STREAM INT64_MAX

/*
 * For a name whose stream the run creates: replace api_right's planned_ns by since_ns, or suspend the
 * proof with API_ANY_STREAM. The stream whose creation time is created_ns passes in any case; with 0,
 * that is the one that was last read. Returns that creation time; 0 if it is unknown.
 */
int64_t api_mean_stream(struct api *api, const char *region, const char *stream, int64_t since_ns,
                        int64_t created_ns);

/* The servers were read for a plan at this UTC time, which spares its first steps another look. */
void api_trust_plan(struct api *api, int64_t planned_ns);

/* True if the subject creates or restores a stream, whose name is then in `stream`. NULL does not. */
bool api_creates_stream(const char *subject, char stream[STREAM_NAME_BYTES]);

/* Was the stream of this STREAM.INFO, requested at asked_ns, created after since_ns? Both are UTC by
 * this machine's clock. */
bool api_is_younger(struct json_span info, int64_t asked_ns, int64_t since_ns);

/*
 * Publish a run's journal copy or state (run_copy.h). This writes only to farshore's own streams
 * and uses neither lock nor journal, so that a run can still report that it lost its lock.
 *
 * Returns  as api_change(); ST_INVALID for any other subject.
 */
enum fs_status api_publish(struct api *api, const struct permit *permit,
                           const struct api_request *request, struct api_reply *reply,
                           struct err *err);

/* What a server's err_code means and what can be done; NULL for one that is not known. */
const char *api_error_text(int64_t code);

#endif
