/*
 * state_impl.h - the parts of the state store. Private to feeds.
 *
 * Threads  everything belongs to the loop thread, but what stands last and is guarded by the mutex:
 *          the connection's threads look there what an answer is about, and leave the history.
 * Flow     state_ask.c sends a question and remembers it; state_answer.c decodes what comes back,
 *          puts the events into the bridge and behind them a call of state_answered(), which tells
 *          the reader (state_read.c) or the writer (state_write.c).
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
#include "state_ask.h"
#include "state_value.h"

#define STATE_ASKS 64
/* From a run's end until its streams were looked at. */
#define STATE_MADE_NS (2 * INT64_C(1000000000))
#define STATE_ANSWER_NS (3 * INT64_C(1000000000)) /* how long one is waited for */
#define STATE_EVERY_NS (10 * INT64_C(1000000000))
#define STATE_DENIED_NS                                                                            \
    (600 * INT64_C(1000000000)) /* until one is tried again: each time the server writes it down */
#define STATE_SILENT_NS (30 * INT64_C(1000000000)) /* an observer that wrote so long ago is gone */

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
    struct bridge *bridge;
    struct own_ways ways;
    ev_timer ticker;
    bool is_stopped, is_up, is_ready_told;
    bool is_get_denied, is_put_denied; /* told of this connection */
    uint64_t next_id;
    int64_t opened_ns;
    uint64_t trouble; /* hash of what was said last */

    /* reading */
    bool is_reading, is_known; /* all that was there was read */
    bool has_history;          /* of the verdicts: once, as this one goes on with it */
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
    int64_t made_ns;    /* from then on it is known what a run has made; 0: none ended */
    int64_t away_ns;    /* when it had a connection last */
    int64_t bulk_bytes; /* of the last round */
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
    struct state_ask asks[STATE_ASKS];
    struct state_word word;
    char *history_read;                   /* lines of STATE_VERDICTS, owned; NULL none */
    char writer_read[STATE_WRITER_BYTES]; /* of the value that was read last */
};

/* ---- state_answer.c: any thread ---- */

struct nats_conn_handler state_handler(struct state_store *store);

/* ---- state_store.c ---- */

void state_answered(struct state_store *store, const struct state_answer *answer);

/* ---- state_read.c ---- */

/* Nobody writes, or nothing can be known of it: tell why. */
void state_tell_nobody(struct state_store *store, const char *why);

void state_read_begin(struct state_store *store);
void state_read_tick(struct state_store *store, int64_t now_ns);
void state_read_answered(struct state_store *store, const struct state_answer *answer);

/* ---- state_write.c ---- */

/* Say when there has been no connection for a while, also while all is still being read. */
void state_write_watch(struct state_store *store, int64_t now_ns);

void state_write_tick(struct state_store *store, int64_t now_ns);
void state_write_answered(struct state_store *store, const struct state_answer *answer);

#endif
