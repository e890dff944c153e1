/*
 * state_ask.h - questions to the bucket FARSHORE_STATE and their answers. Private to feeds.
 *
 * Thread: the loop's, but for what is only read.
 */
#ifndef FARSHORE_SRC_FEEDS_STATE_ASK_H
#define FARSHORE_SRC_FEEDS_STATE_ASK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/core/names.h"

struct state_store;

/* Keys of the bucket, in the order in which they are read and written. */
enum state_key {
    STATE_OBSERVER, /* its own word and the verdicts; whoever may write it may write the rest */
    STATE_STREAMS,
    STATE_CONSUMERS,
    STATE_SERVERS,
    STATE_VERDICTS, /* the history */
    STATE_STANDBY,  /* the word of another observer that stands by */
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

struct state_ask {
    uint64_t id; /* 0: free */
    enum state_key key;
    int part; /* from 1 */
    bool is_put;
    int64_t sent_ns;
};

/* What an answer says, on the loop. */
struct state_answer {
    struct state_ask ask;
    enum state_result result;
    uint64_t seq;  /* of the value in the bucket */
    int64_t parts; /* that the key has */
    int64_t at_ns, started_ns;
    bool is_ours; /* this process wrote it */
};

const char *state_key_name(enum state_key key);

/* Ask for a value. False: it could not be sent now. */
bool state_get(struct state_store *store, enum state_key key, int part);

/* Put one; expected: the sequence that the key must have, -1 any. */
bool state_put(struct state_store *store, enum state_key key, int part, const char *text,
               int64_t expected);

/* How many questions are open; and is this one? */
size_t state_open(const struct state_store *store);
bool state_is_open(const struct state_store *store, enum state_key key, int part);

/* Questions without an answer for too long are answered by silence. */
void state_close_asks(struct state_store *store, int64_t now_ns);

/* Say it, unless it was the last that was said; NULL: all is well again. */
void state_say(struct state_store *store, enum severity severity, const char *text);

#endif
