/*
 * setup_create.h - create the missing mirrors, under the lock and with a journal.
 */
#ifndef FARSHORE_SETUP_SETUP_CREATE_H
#define FARSHORE_SETUP_SETUP_CREATE_H

#include "farshore/actions/api.h"
#include "setup_mirror.h"

struct setup_creation {
    struct api *api; /* the root handle */
    const struct permit *permit;
    const struct setup_facts *facts;
    struct setup_mirrors *reservations; /* made after the mirrors; may be NULL */
    struct journal_head head;           /* run, verb, operator_ and host are required */
};

/*
 * Create each mirror that is MISSING, then each such tail mirror, and set its state. One that fails
 * does not stop the others. It does not wait until a mirror has caught up. INT, TERM and HUP take
 * effect between two mirrors. Either list may be NULL.
 *
 * Returns  ST_OK: each was attempted. Else the journal or the lock is unavailable, and the rest stay
 *          MISSING.
 */
enum fs_status setup_create_mirrors(const struct setup_creation *creation,
                                    struct setup_mirrors *mirrors, struct setup_mirrors *tails,
                                    struct err *err);

#endif
