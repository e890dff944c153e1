/*
 * shared_value.h - change what others read in a key of the bucket FARSHORE_STATE, over what stands there.
 *
 * Thread  any but the loop's: calls wait.
 * Source  docs/FORMATS.md "State bucket"
 */
#ifndef FARSHORE_ACTIONS_SHARED_VALUE_H
#define FARSHORE_ACTIONS_SHARED_VALUE_H

#include <stdbool.h>
#include <stddef.h>

#include "farshore/actions/api.h"

enum shared_key {
    SHARED_KEY_RUN,  /* "run": how far the newest run is */
    SHARED_KEY_ENDS, /* "ends": where returned streams ended */
    SHARED_KEY_DNS, /* the history of DNS flips: a subject of FARSHORE_JOURNAL, and no key of the bucket */
    SHARED_KEY_APPROVAL, /* "approval", in FARSHORE_LOCK, which the observer cannot write: approval.h */
    SHARED_KEY_MOVES, /* "moves": the streams whose moves are unfinished */
};

const char *shared_subject(enum shared_key key);

#define JOURNAL_SUBJECT_PREFIX "farshore.journal." /* and a run's id: the copy of its journal */

struct shared_value {
    struct api *api;
    const struct permit *permit;
    const char *region; /* that has the lock; NULL any */
    enum shared_key key;
    /* Append the new value; old is empty where there is none. False: it stays as it is. */
    bool (*make)(void *context, const char *old, size_t old_bytes, struct strbuf *out);
    void *context;
};

/*
 * Read the value, make a new one of it, write that over it. When somebody wrote in between, again.
 *
 * Returns  ST_OK; ST_TIMEOUT when nobody told or took it, ST_REFUSED without a permit, ST_INVALID,
 *          ST_NO_MEMORY.
 */
enum fs_status shared_value_change(const struct shared_value *value, struct err *err);

/* Only read the value and hand it to make(), which must return false. No permit is needed. */
enum fs_status shared_value_read(const struct shared_value *value, struct err *err);

#endif
