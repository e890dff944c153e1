/*
 * lockout.h - get into an account whose connection limit a dead region has filled (core/plan/dead_connections.h).
 *
 * The lock is in such an account, so this comes before it. It is for a confirmed run and an armed console.
 *
 * Thread  any but the event loop's, because calls block.
 */
#ifndef FARSHORE_ACTIONS_LOCKOUT_H
#define FARSHORE_ACTIONS_LOCKOUT_H

#include "farshore/actions/api.h"
#include "farshore/core/plan/dead_connections.h"

/* Do the region's servers refuse an application login for its account's limit? Waits while one connects. */
bool lockout_is_in_force(struct api *api, const char *region);

/*
 * Publish the events in the system account, and wait for the logins to connect.
 *
 * Returns  ST_OK; ST_REFUSED if nothing was sent; ST_TIMEOUT if a login is still refused; ST_NO_MEMORY.
 */
enum fs_status lockout_release(struct api *api, const struct dead_connections *dead,
                               struct err *err);

#endif
