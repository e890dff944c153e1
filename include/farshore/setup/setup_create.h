/*
 * setup_create.h - create the missing mirrors, under the lock and with a journal.
 */
#ifndef FARSHORE_SETUP_SETUP_CREATE_H
#define FARSHORE_SETUP_SETUP_CREATE_H

#include "farshore/actions/api.h"
#include "farshore/actions/lock.h"
#include "farshore/setup/setup_report.h"

struct setup_creation {
    struct api *api; /* the root handle */
    const struct permit *permit;
    struct setup_state *state;
    int64_t hold_ns; /* after the lock was held this long, no further mirror is begun; 0 no limit */
    /* Called about every 2 s while mirrors copy, on any thread but by one at a time. May be NULL. */
    void (*on_progress)(const char *text, bool is_first);
    struct journal_head head; /* run, verb, operator_ and host are required */
};

struct lock_options setup_lock_options(const struct setup_creation *creation);

/*
 * Create each wanted mirror that is MISSING, in both regions, then each such tail mirror and
 * reservation, and set its state. One that fails does not stop the others. The small mirrors go first,
 * and a large one waits, without the lock, until the link has room. With hold_ns it stays MISSING
 * instead. Nothing waits until the last mirror has caught up. INT, TERM and HUP take effect once the
 * mirrors that were begun are complete.
 *
 * Returns  ST_OK: each was attempted, or hold_ns has passed. Else the journal or the lock is unavailable, and the rest stay
 *          MISSING.
 */
enum fs_status setup_create_mirrors(const struct setup_creation *creation, struct err *err);

/* Create one mirror under the caller's lock and journal, and set its state. Returns as api_change(). */
enum fs_status setup_create_mirror(const struct setup_creation *creation,
                                   const struct api_right *right, struct setup_mirror *mirror,
                                   struct err *err);

#endif
