/*
 * saved_state.h - wait until the lab's observer has saved what a failover needs.
 *
 * Blocking: meant for a child process of its own, never for the supervisor's loop.
 */
#ifndef FARSHORE_LAB_SAVED_STATE_H
#define FARSHORE_LAB_SAVED_STATE_H

#include "farshore/base/err.h"
#include "lab/env/layout.h"

#define SAVED_STATE_WAIT_MS 30000

/*
 * Wait until the state bucket has the config of each account's origins and durable consumers.
 * The streams of --streams are not awaited: the observer may need a minute for thousands of them.
 *
 * Returns  ST_OK; ST_IO without a connection; ST_TIMEOUT after SAVED_STATE_WAIT_MS.
 * Source   docs/develop/stored-formats.md "State bucket"
 */
enum fs_status lab_wait_saved_state(const struct lab_layout *layout, struct err *err);

#endif
