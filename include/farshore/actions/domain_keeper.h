/*
 * domain_keeper.h - the fence watchdog across JetStream domains.
 *
 * A dead domain cannot be fenced, so its origins return with their subjects, and an application's
 * update of a stream can give them back at any time. The watchdog removes them through the region's own
 * connection, for as long as the stream that replaced an origin accepts the writes.
 *
 * Thread  the caller's, which blocks.
 * Source  docs/variants/domains.md "When the old region returns"
 */
#ifndef FARSHORE_ACTIONS_DOMAIN_KEEPER_H
#define FARSHORE_ACTIONS_DOMAIN_KEEPER_H

#include "farshore/actions/journal_state.h"
#include "farshore/actions/keeper.h"

#define DOMAIN_KEEPER_STEP "watchdog" /* the step under which its requests are journaled */

struct domain_keeper_options {
    struct api *api;
    const struct api_right *right; /* its lock comes from lock_follow() */
    const char *from, *to;         /* the regions of the old origins, and of their successors */
    /* The run whose streams are watched. If it is NULL or names none, the records of the promotions
     * in `to` do (core/formats/promoted.h). */
    const struct journal_state *run;
    bool (*is_over)(void *context); /* polled several times a second; true stops the watchdog */
    void (*report)(void *context, const char *line);
    /* Called before each fence, for a journal in the place of the right's. May be NULL. */
    enum fs_status (*open_journal)(void *context, struct journal **out, struct err *err);
    void *context;
};

/* Run until no origin is left to watch, or is_over() returns true. text (ERR_TEXT_BYTES) receives the
 * reason. */
enum keeper_end domain_keeper_work(const struct domain_keeper_options *options, char *text);

/*
 * Run until is_over() returns true, for every failover from `from` to `to`, past or future. `run` is not
 * used. While there is no origin to watch, it only reads the lock of `to`, once a second. Several
 * processes may do this at once, because they all send the same fence.
 *
 * Returns  ST_OK; ST_NO_MEMORY.
 */
enum fs_status domain_keeper_stay(const struct domain_keeper_options *options, struct err *err);

#endif
