/*
 * domain_keeper.h - the fence watchdog across JetStream domains.
 *
 * A dead domain cannot be fenced, so its origins return with their subjects, and an application's
 * update of a stream can give them back at any time. The watchdog removes them through the region's own
 * connection, for as long as the stream that replaced an origin accepts the writes.
 *
 * Thread  the caller's, which blocks.
 * Source  docs/TOPOLOGIES.md "When the old region returns"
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
     * in `to` do (core/promoted.h). */
    const struct journal_state *run;
    bool (*is_over)(void *context); /* polled several times a second; true stops the watchdog */
    void (*report)(void *context, const char *line);
    void *context;
};

/* Run until no origin is left to watch, or is_over() returns true. text (ERR_TEXT_BYTES) receives the
 * reason. */
enum keeper_end domain_keeper_work(const struct domain_keeper_options *options, char *text);

#endif
