/*
 * api.h - requests to the servers, one after the other, by those who may wait for the answer.
 *
 * api_read() sends what only reads. api_change() is the one way to send what changes anything; it
 * refuses without a permit, a lock that is still ours, and the intent on the disk. api_publish() takes
 * farshore's own subjects, with a permit.
 *
 * A request that is not answered is UNKNOWN: it may have been made, or may still be. Nothing here
 * sends a request twice.
 *
 * Thread  any but the loop's: calls wait. Several may call at once.
 */
#ifndef FARSHORE_ACTIONS_API_H
#define FARSHORE_ACTIONS_API_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/actions/api_logins.h"
#include "farshore/actions/journal.h"
#include "farshore/actions/permit.h"
#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/net/nats_conn.h"

#define API_WAIT_NS (5 * INT64_C(1000000000)) /* for an answer, where a request names no time */
#define API_LEADERLESS 10008  /* code of a server that knows no meta leader; there may be one */
#define API_NO_PEERS 10005    /* code: the servers cannot place a stream */
#define API_NO_STREAM 10059   /* code: there is no such stream */
#define API_NAME_IN_USE 10058 /* code: a stream of that name has another config */

struct lock;

struct api_request {
    const char
        *region; /* by whose connection; NULL, or one without a login: the first that is up */
    bool is_system;
    const char *subject;
    const char *body; /* NULL empty */
    const struct nats_header *headers;
    size_t header_count;
    int64_t wait_ns;      /* 0: API_WAIT_NS */
    bool is_unanswered;   /* a message that nobody answers: OK once it left */
    bool is_gathered;     /* several servers answer: all bodies of wait_ns, a line each */
    bool is_shared;       /* of a read: threads that ask the same at the same time get one answer */
    bool may_have_left;   /* with is_shared: a request that is still waiting for answers will do */
    bool expects_silence; /* is_seen is asked at once, and not only when the answer is late */
    /* Asked while it waits, on its thread: does reading show by now that it was made? A dead region's
     * streams are changed without an answer. NULL: the answer alone counts. */
    bool (*is_seen)(void *context);
    void *context;
};

/* Zero-initialised before its first use; then each call fills it anew. api_reply_end() frees. */
struct api_reply {
    enum outcome outcome; /* REFUSED also when it never left */
    bool is_unsent;
    bool is_confirmed;   /* the change was seen: by the request's is_seen, or in the answer */
    bool is_denied;      /* and unsent: the login lacks a permission, so trying again is useless */
    int status;          /* of the answer's error or header: 400, 503 …; 0 none */
    int64_t code;        /* the server's err_code; 0 none */
    uint64_t stored_seq; /* of a message that a stream gave directly */
    int64_t took_ns;
    char text[ERR_TEXT_BYTES]; /* why it is not OK: our sentence, and the server's words */
    struct strbuf body;        /* as it came */
};
void api_reply_end(struct api_reply *reply);

/*
 * Send what only reads: questions of the JetStream API and of the system account.
 *
 * Returns  ST_OK: reply tells what came; ST_INVALID, and nothing was sent, for a subject that is not
 *          known to be harmless; ST_NO_MEMORY.
 */
enum fs_status api_read(struct api *api, const struct api_request *request, struct api_reply *reply,
                        struct err *err);

/*
 * Append all consumers of a stream: a JSON array of what CONSUMER.LIST tells of each.
 *
 * is_named  receives whether some have no leader to tell of them, as those of a returned region's streams on
 *           2.9.10 for good: they stand there by config.durable_name alone. NULL: then it is ST_TIMEOUT.
 * Returns   ST_OK; ST_TIMEOUT when not all of them were told; as api_read().
 */
enum fs_status api_list_consumers(struct api *api, const char *region, const char *stream,
                                  struct strbuf *out, bool *is_named, struct err *err);

/*
 * Which stream takes writes on a subject: a publish that none can store (docs/SETUP.md "The observer").
 * A stream that does answers with code 10071 and its name: then the outcome is OK.
 */
enum fs_status api_probe(struct api *api, const char *region, const char *subject,
                         struct api_reply *reply, struct err *err);

/* Was the last request of this step's handle (api_for_step()) denied? If so, why gets the cause. */
bool api_was_denied(struct api *api, char why[ERR_TEXT_BYTES]);

/*
 * Test whether the login may publish to a subject, by a request that no server can act on.
 *
 * subject  a `*` stands for any name.
 * Returns  false, and nothing is sent, if there is no such request for the subject. Else see
 *          reply->is_denied; a reply's outcome is UNKNOWN when no server responded.
 */
bool api_try_permission(struct api *api, const char *region, const char *subject,
                        struct api_reply *reply);

/* What a change needs beside its request. */
struct api_right {
    const struct permit *permit;
    struct lock *lock;
    struct journal *journal;
    const char *step; /* of the plan */
    /* For tests that end the process there: "intent", "sent". NULL: nobody cares. */
    void (*reached)(void *context, const char *point);
    /* Called once the intent is on the disk. Unless ST_OK, nothing is sent. NULL: no wait. */
    enum fs_status (*await_copy)(void *context, bool is_required, struct err *err);
    bool needs_copy;
    void *context;
};

/*
 * Send what changes something, and write down what came of it.
 *
 * Returns  ST_OK: it was tried, reply and journal tell the outcome. Else nothing was sent, and err
 *          says why: ST_REFUSED without permit or lock, ST_IO when the journal takes no intent.
 *          When only the answer could not be written down, ST_OK and journal_error().
 */
enum fs_status api_change(struct api *api, const struct api_right *right,
                          const struct api_request *request, struct api_reply *reply,
                          struct err *err);

/*
 * Send what others read of a run: its journal's copy and its state (run_copy.h). It changes no
 * stream but farshore's own, and is no step, so that neither lock nor journal are asked: a run that
 * lost its lock must be able to say so.
 *
 * Returns  as api_change(); ST_INVALID for any other subject.
 */
enum fs_status api_publish(struct api *api, const struct permit *permit,
                           const struct api_request *request, struct api_reply *reply,
                           struct err *err);

/* What a server's err_code means and what can be done; NULL for one that is not known. */
const char *api_error_text(int64_t code);

#endif
