/*
 * state_impl.h - the parts of the state store. Private to feeds.
 *
 * Threads  everything belongs to the loop thread, but what stands last and is guarded by the mutex:
 *          nats.c's threads note there what they have read.
 * Flow     state_request.c sends a request, decodes its reply into events, and calls state_answered() on
 *          the loop, which tells the reader (state_read.c) or the writer (state_write.c).
 */
#ifndef FARSHORE_SRC_FEEDS_STATE_IMPL_H
#define FARSHORE_SRC_FEEDS_STATE_IMPL_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include <ev.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/handover.h"
#include "farshore/feeds/state_store.h"
#include "own_route.h"
#include "state_value.h"

/* From a run's end until its streams were looked at. */
#define STATE_MADE_NS (2 * INT64_C(1000000000))
#define STATE_ANSWER_NS (3 * INT64_C(1000000000)) /* how long one is waited for */
#define STATE_EVERY_NS (10 * INT64_C(1000000000))
#define STATE_DENIED_NS                                                                            \
    (600 * INT64_C(1000000000)) /* until one is tried again: each time the server writes it down */
#define STATE_SILENT_NS (30 * INT64_C(1000000000)) /* an observer that wrote so long ago is gone */

/* Keys of the bucket, in the order in which they are read and written. */
enum state_key {
    STATE_OBSERVER, /* its own word and the verdicts; whoever may write it may write the rest */
    STATE_STREAMS,
    STATE_CONSUMERS,
    STATE_SERVERS,
    STATE_KUBERNETES, /* the workloads; only where Kubernetes is configured */
    STATE_VERDICTS,   /* the history */
    STATE_STANDBY,    /* the word of another observer that stands by */
    STATE_KEYS,
};

enum state_result {
    STATE_DONE,
    STATE_ABSENT,    /* no such key */
    STATE_NO_BUCKET, /* nobody answers for it */
    STATE_REFUSED,   /* another observer wrote meanwhile */
    STATE_TOO_LARGE, /* the bucket takes only smaller values */
    STATE_NEWER,     /* a newer farshore wrote it, in a form that this one does not know */
    STATE_FAILED,    /* anything else */
    STATE_SILENCE,   /* no answer in time */
};

/* The tag of a request. */
struct state_request {
    enum state_key key;
    int part; /* from 1 */
    bool is_put;
};

/* What an answer says, on the loop. */
struct state_answer {
    struct state_request request;
    enum state_result result;
    uint64_t seq;  /* of the value in the bucket */
    int64_t parts; /* that the key has */
    int64_t at_ns, started_ns;
    char writer[STATE_WRITER_BYTES];
    bool is_ours; /* this process wrote it */
};

/* One key on its way in. */
struct state_want {
    int64_t parts;
    int64_t at_ns; /* of its first part: others of another round do not fit it */
    uint8_t had[STATE_PARTS_MOST];
    uint8_t tries;    /* parts that did not fit together */
    uint8_t silences; /* in a row */
};

/* The observer's word as it was seen last, so that clocks that differ tell no lies. */
struct state_word {
    uint64_t seq;
    int64_t seen_ns;  /* when that value was seen first */
    int64_t age_ns;   /* how old it was then */
    int64_t asked_ns; /* when the key was answered last; 0 never */
};

struct state_store {
    struct ev_loop *loop;
    struct event_sink sink;
    void (*ready)(void *context);
    void *context;
    const struct model *model; /* NULL: a reader */
    char host[STATE_WRITER_BYTES], version[64];
    int64_t started_ns; /* UTC */
    bool is_view;       /* it reads through the subject mapping */
    bool has_kubernetes;
    struct own_route route;
    ev_timer ticker;
    bool is_stopped, is_up, is_ready_reported;
    bool is_get_denied, is_put_denied;          /* told of this connection */
    size_t open_count;                          /* requests in flight */
    uint8_t open[STATE_KEYS][STATE_PARTS_MOST]; /* the same, by key and part */
    int64_t opened_ns;
    uint64_t trouble; /* hash of what was said last */

    /* reading */
    bool is_reading, is_known; /* all that was there was read */
    bool has_history;          /* of the verdicts: once, as this one goes on with it */
    bool has_read_again;       /* the streams, after its first seconds */
    struct state_want wants[STATE_KEYS];
    int64_t read_ns; /* when a reading may begin, or the observer was asked last */

    /* writing: a round puts the observer's word, and when it is time all the rest behind it */
    size_t limit; /* of a value */
    bool is_writing, is_unsure, is_standing_by, is_bulk;
    enum state_key next_key;
    size_t next_part;
    struct state_parts parts; /* of next_key */
    bool has_lost;            /* lines had no room; it was said */
    struct state_head head;   /* of this round */
    int64_t round_ns, bulk_ns, pause_ns;
    int64_t made_ns;     /* from then on it is known what a run has made; 0: none ended */
    int64_t away_ns;     /* when it had a connection last */
    int64_t bulk_bytes;  /* of the last round */
    int64_t kube_due_ns; /* when the workloads may be written again */
    uint64_t changes, bulk_changes; /* of the model, when they were written */
    uint64_t own_seq;               /* that the observer's word must have when it is replaced */
    int64_t own_at_ns;              /* UTC: when ours was taken last; 0 never */
    uint64_t other_seq;             /* of another's word, whom we stand by for */
    int64_t other_ns, also_ns;      /* when that was new; when another that stands by was heard */
    uint64_t also_seq;
    char also[STATE_WRITER_BYTES]; /* its host */
    struct strbuf history;         /* lines of EVT_VERDICT */
    bool has_new_history;

    pthread_mutex_t mutex; /* shared, from here on */
    struct state_word word;
    char *history_read; /* lines of STATE_VERDICTS, owned; NULL none */
};

/* ---- state_request.c ---- */

/* Ask for a value. False: it could not be sent now. */
bool state_get(struct state_store *store, enum state_key key, int part);

/* Put one; expected: the sequence that the key must have, -1 any. */
bool state_put(struct state_store *store, enum state_key key, int part, const char *text,
               int64_t expected);

/* Open the route, with the hooks that end in state_answered(). */
enum fs_status state_open_route(struct state_store *store, struct err *err);

/* Say it, unless it was the last that was said; NULL: all is well again. */
void state_say(struct state_store *store, enum severity severity, const char *text);

/* ---- state_store.c ---- */

void state_answered(struct state_store *store, const struct state_answer *answer);

/* ---- state_read.c ---- */

/* Nobody writes, or nothing can be known of it: tell why. */
void state_fail_requests(struct state_store *store, const char *why);

void state_read_begin(struct state_store *store);
void state_read_tick(struct state_store *store, int64_t now_ns);
void state_read_answered(struct state_store *store, const struct state_answer *answer);

/* ---- state_write.c ---- */

/* Say when there has been no connection for a while, also while all is still being read. */
void state_write_watch(struct state_store *store, int64_t now_ns);

void state_write_tick(struct state_store *store, int64_t now_ns);
void state_write_answered(struct state_store *store, const struct state_answer *answer);

#endif
