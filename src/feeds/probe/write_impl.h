/*
 * write_impl.h - the parts of the write probe. Private to feeds.
 *
 * Thread  everything belongs to the loop thread. write_on_reply() alone runs on nats.c's threads, and reads
 *         only links.
 */
#ifndef FARSHORE_SRC_FEEDS_WRITE_IMPL_H
#define FARSHORE_SRC_FEEDS_WRITE_IMPL_H

#include <stdint.h>

#include <ev.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/feeds/write_probe.h"
#include "write_decode.h"

#define WRITE_RTTS 8
#define WRITE_NAME_BYTES 256
#define WRITE_STOPPED 64 /* subjects never probed again; when full, all probing stops */

#define WRITE_INFO_SUBJECT_BYTES (WRITE_NAME_BYTES + 32)
#define WRITE_DENIED_AGAIN_NS NS_PER_MINUTE

enum write_request_kind {
    WRITE_REQUEST_PROBE,
    WRITE_REQUEST_INFO, /* in place of a probe */
    WRITE_REQUEST_OWNER,
    WRITE_REQUEST_USAGE, /* of the connection's account */
};

/* The tag of a request: about a slot's subject, or about an account. */
struct write_request {
    struct write_conn *about; /* whose account is requested; NULL: the other members count */
    enum write_request_kind kind;
    int slot;
    uint64_t subject; /* its hash: the slot may hold another one by now */
};

struct write_slot {
    uint64_t hash; /* of account key and subject; 0: free */
    char account_key[ACCOUNT_BYTES];
    char account[WRITE_NAME_BYTES], stream[WRITE_NAME_BYTES], subject[SUBJECT_BYTES];
    char owner[WRITE_NAME_BYTES]; /* of the subject, by STREAM.NAMES; "" is `stream` */
};

/* One subject as one connection sees it. */
struct write_state {
    uint64_t open_id; /* 0: no probe is open */
    uint64_t answered_id;
    int64_t denied_until_ns, info_denied_until_ns;
    bool has_result;      /* a probe was answered, denied or timed out */
    bool is_proven;       /* a stream answered it: the login is of its account */
    bool is_reported;     /* the lack of proof was reported */
    bool is_traced;       /* the last probe was a trace, and not STREAM.INFO */
    bool has_no_owner;    /* STREAM.NAMES lists no stream for the subject */
    int64_t owner_due_ns; /* when an overdue trace may next cause that query */
};

enum write_account {
    WRITE_ACCOUNT_PENDING, /* not connected yet, or USER.INFO is in flight */
    WRITE_ACCOUNT_KNOWN,
    WRITE_ACCOUNT_UNKNOWN, /* USER.INFO is denied or unanswered */
};

struct write_conn {
    struct write_probe *probe;
    char name[WRITE_NAME_BYTES];
    struct nats_link link;
    bool is_view;              /* it sends CONNZ, and no probes */
    size_t login, login_count; /* which of its region's observe logins */
    enum write_account account_state;
    char account_key[ACCOUNT_BYTES]; /* the last that was established; "" none */
    bool is_request_denied;          /* USER.INFO; of a view CONNZ */
    bool server_traces;              /* its server is known to honor Nats-Trace-Only */
    int64_t trace_denied_until_ns;   /* it may not publish to the traces' destination */
    int64_t up_ns, retried_ns;
    int64_t usage_due_ns;     /* when it may next request its account's usage */
    _Atomic(char *) usage;    /* the reply, until the loop takes it; too long for a result */
    struct write_usage space; /* of its account */
    int64_t space_ns;         /* when that was sampled; 0 never */
    uint64_t first_id;        /* earlier probes were sent before account_key was established */
    bool is_up;
    bool is_deaf;     /* it may not subscribe to its inbox */
    bool was_refused; /* its last login was refused */
    bool has_unsent;  /* an unsent probe was reported, and none was sent since */
    uint64_t note;    /* hash of the last note, to suppress a repeat */
    int64_t rtts[WRITE_RTTS];
    unsigned rtt_count;
    struct write_state states[WRITE_PROBE_SUBJECTS];
};

struct write_probe {
    struct ev_loop *loop;
    struct event_sink sink;
    int64_t interval_ns;
    struct nats_client *client;
    ev_timer ticker, overdue_timer, account_timer, usage_timer;
    bool is_stopped, is_calm, reports_usage, is_across_domains;
    int64_t round_ns,
        failed_ns; /* when all subjects were last probed, and when a probe last failed */
    enum write_mode mode;
    void (*want_view)(void *context);
    struct write_target (*describe)(void *context, const char *region, const char *account,
                                    const char *stream);
    void *context;
    bool has_wanted_view;
    uint64_t logins_revision;
    size_t conn_capacity;
    int conn_count;
    struct write_slot slots[WRITE_PROBE_SUBJECTS];
    uint64_t stopped[WRITE_STOPPED]; /* hashes of subjects */
    unsigned stopped_count;
    uint64_t last_id; /* of the last probe that was sent */
    struct write_conn conns[];
};

/* ---- write_account.c ---- */

/* The connection is up: establish its account. */
void write_account_begin(struct write_conn *conn);

/* Repeat the requests that are unanswered. */
void write_account_tick(struct write_probe *probe, int64_t now_ns);

/* Decode a reply to USER.INFO or CONNZ, and post the account. Thread: nats.c's. */
void write_account_read(const struct write_conn *about, const struct nats_reply *reply);

/* The key is empty if the server does not answer USER.INFO. */
void write_account_answered(struct write_conn *conn, const struct account_id *account);

/* The connection may not publish USER.INFO, or as a view CONNZ. */
void write_account_denied(struct write_conn *conn);

/* Is the slot's subject this connection's to probe? */
bool write_may_probe(const struct write_conn *conn, int slot);

/* ---- write_owner.c ---- */

/* Ask which stream has the slot's subject now. */
void write_request_owner(struct write_conn *conn, int slot);
/* Do so for each trace that is still open. */
void write_check_overdue(struct write_probe *probe, int64_t now_ns);
void write_take_owner(struct write_conn *conn, int slot, const struct write_listing *listing);
void write_info_subject(const struct write_slot *row, char out[WRITE_INFO_SUBJECT_BYTES]);

/* ---- write_usage.c ---- */

/* Request the limits and usage of each account that is due. */
void write_poll_usage(struct write_probe *probe, int64_t now_ns);
/* Post a reply that has them. Thread: nats.c's. */
void write_read_usage(const struct nats_reply *reply);
void write_take_usage(struct write_conn *conn, const struct nats_result *result);
void write_usage_denied(struct write_conn *conn);

/* Turn a success into the error that a real write would get, if the account or the server is full. */
void write_apply_limits(struct write_conn *conn, int slot, struct evt_write *found);

/* ---- write_request.c ---- */

uint64_t write_hash(const char *account_key, const char *subject);

/* Was a probe of this subject stored, or of so many that no subject is probed any more? */
bool write_is_stopped(const struct write_probe *probe, uint64_t hash);

/* Probe every subject that is due. */
void write_send_due(struct write_probe *probe);

/* The client's on_timeout: a probe's window is over. */
void write_close_window(void *context, const struct nats_request *request);

/* ---- write_reply.c ---- */

/* The client's other hooks; context is the probe. */
void write_on_reply(void *context, const struct nats_reply *reply);
bool write_on_result(void *context, const struct nats_result *result);
void write_on_state(void *context, struct nats_link *link, const struct nats_link_status *status);
void write_on_error(void *context, struct nats_link *link, const struct nats_error *error);

/* Report a result with the connection's region and account; rtt_ns -1 none, texts NULL none. */
void write_emit(const struct write_conn *conn, int slot, struct evt_write found);

/* Is the login known to be in the subject's account? If not, the finding is unreliable, which is
 * noted once. */
bool write_is_proven(struct write_conn *conn, int slot, const char *finding);

/* Emit a note, unless it repeats this connection's last one. */
void write_note(struct write_conn *conn, enum severity severity, const char *text);

#endif
