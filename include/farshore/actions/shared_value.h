/*
 * shared_value.h - compare-and-set updates of the values that consoles share (FARSHORE_STATE).
 *
 * Thread  any but the event loop's, because calls block.
 * Source  docs/develop/stored-formats.md "State bucket"
 */
#ifndef FARSHORE_ACTIONS_SHARED_VALUE_H
#define FARSHORE_ACTIONS_SHARED_VALUE_H

#include <stddef.h>

#include "farshore/actions/api.h"

enum shared_key {
    SHARED_KEY_RUN,  /* "run": the progress of the latest run */
    SHARED_KEY_ENDS, /* "ends": last sequences of returned streams before the outage */
    SHARED_KEY_DNS, /* the history of DNS flips: a subject of FARSHORE_JOURNAL, and no key of the bucket */
    SHARED_KEY_APPROVAL, /* "approval", in FARSHORE_LOCK, which the observer cannot write: approval.h */
    SHARED_KEY_MOVES,   /* "moves": the streams whose moves are unfinished */
    SHARED_KEY_REMOVED, /* "removed": since when the origins have lacked their mirrors' messages */
    SHARED_KEY_HOLES,   /* "holes": core/formats/saved_holes.h */
};

const char *shared_subject(enum shared_key key);

#define JOURNAL_SUBJECT_PREFIX "farshore.journal." /* + run id: the copy of that run's journal */

struct shared_value {
    struct api *api;
    const struct permit *permit;
    const char *region; /* the lock region; NULL for any */
    enum shared_key key;
    /* Append the new value to out; old is empty if there is none. Return false to write nothing. */
    bool (*make)(void *context, const char *old, size_t old_bytes, struct strbuf *out);
    void *context;
};

/*
 * Read the value, pass it to make(), and write the result. Retries after a concurrent write.
 * Across domains this is done in each region that responds, and one success is enough.
 *
 * Returns  ST_OK; ST_TIMEOUT if the read or the write got no reply; ST_REFUSED without a permit;
 *          ST_INVALID; ST_NO_MEMORY.
 */
enum fs_status shared_value_change(const struct shared_value *value, struct err *err);

/* Only read the value and hand it to make(), which must return false. No permit is needed. */
enum fs_status shared_value_read(const struct shared_value *value, struct err *err);

#endif
