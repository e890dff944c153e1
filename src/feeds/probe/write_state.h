/*
 * write_state.h - the data of the write probe. Private to feeds.
 *
 * Threads  everything belongs to the loop thread, but what write_reply.c's callbacks read: a
 *          connection's probe, name, inbox and is_view, which never change while it is open; and what
 *          they write: `left`, and under the mutex server_id and client_id.
 */
#ifndef FARSHORE_SRC_FEEDS_WRITE_STATE_H
#define FARSHORE_SRC_FEEDS_WRITE_STATE_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include <ev.h>

#include "farshore/core/account.h"
#include "farshore/core/view_subjects.h"
#include "farshore/feeds/write_probe.h"

#define WRITE_SENT 4096 /* probes remembered: answers may be minutes late */
#define WRITE_RTTS 8
#define WRITE_NAME_BYTES 256
#define WRITE_INBOX_BYTES 128
#define WRITE_STOPPED 64 /* subjects that are never probed again; then nothing is */

/* One probe that was given to its connection; id 0: free. */
struct write_sent {
    uint64_t id;
    uint64_t subject; /* its hash: the slot may hold another one by now */
    int64_t sent_ns;
    int conn, slot;
};

struct write_slot {
    uint64_t hash; /* of account key and subject; 0: free */
    char account_key[ACCOUNT_BYTES];
    char account[WRITE_NAME_BYTES], stream[WRITE_NAME_BYTES], subject[SUBJECT_BYTES];
};

/* One subject as one connection sees it. */
struct write_state {
    uint64_t open_id; /* 0: no probe is open */
    uint64_t answered_id;
    int64_t deadline_ns;
    int64_t denied_until_ns;
    bool is_proven; /* a stream answered it: the login is of its account */
    bool is_told;   /* that it is not proven */
};

enum write_account {
    WRITE_ACCOUNT_PENDING, /* not connected yet, or USER.INFO is on its way */
    WRITE_ACCOUNT_KNOWN,
    WRITE_ACCOUNT_UNKNOWN, /* USER.INFO is denied or unanswered */
};

struct write_conn {
    struct write_probe *probe;
    int index;
    char name[WRITE_NAME_BYTES];
    char inbox[WRITE_INBOX_BYTES];
    struct nats_conn *conn;
    bool is_view;              /* it sends CONNZ, and no probes */
    size_t login, login_count; /* which of its region's observe logins */
    enum write_account account_state;
    char account_key[ACCOUNT_BYTES]; /* the last that was established; "" none */
    bool is_request_denied;          /* USER.INFO; of a view CONNZ */
    int64_t up_ns, retried_ns;
    uint64_t first_id; /* earlier probes were sent before account_key was established */
    char server_id[WRITE_NAME_BYTES];
    uint64_t client_id;
    bool is_up;
    bool is_deaf;     /* it may not listen to its inbox */
    bool was_refused; /* its login, the last time */
    bool has_unsent;  /* since the last probe that left; it was said */
    uint64_t note;    /* hash of the last one said: none is said twice in a row */
    int64_t rtts[WRITE_RTTS];
    unsigned rtt_count;
    struct write_state states[WRITE_PROBE_SUBJECTS];
};

/* Counts since the start. */
struct write_probe_figures {
    int64_t sent;
    int64_t unsent;    /* never left: no connection after all, a full or a stuck queue */
    int64_t answers;   /* also complaints about permissions */
    int64_t late;      /* of those: after their window, or a second one */
    int64_t overtaken; /* late, and not told: a later probe was answered before */
    int64_t unknown;   /* to no probe that is remembered */
    int64_t forgotten; /* open while this process stood still: nothing is concluded */
};

struct write_probe {
    struct ev_loop *loop;
    struct event_sink sink;
    int64_t interval_ns;
    struct bridge *bridge;
    ev_timer ticker, window, account_timer;
    unsigned step, steps; /* a tick asks the slots of one step */
    bool is_stopped;
    void (*want_view)(void *context);
    void *context;
    bool has_wanted_view;
    uint64_t logins_revision;
    pthread_mutex_t mutex;
    size_t conn_capacity;
    int conn_count;
    struct write_slot slots[WRITE_PROBE_SUBJECTS];
    uint64_t stopped[WRITE_STOPPED]; /* hashes of subjects */
    unsigned stopped_count;
    uint64_t next_id;
    int64_t open_count;
    struct write_sent sent[WRITE_SENT];
    atomic_ullong left[WRITE_SENT]; /* ids of probes that left their connection's queue */
    struct write_probe_figures figures;
    struct write_conn conns[];
};

#endif
