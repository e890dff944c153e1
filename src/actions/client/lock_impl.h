/*
 * lock_impl.h - the lock's place and text, for its reader and its holder.
 */
#ifndef FARSHORE_ACTIONS_LOCK_IMPL_H
#define FARSHORE_ACTIONS_LOCK_IMPL_H

#include <stddef.h>

#include "farshore/actions/lock.h"

#define LOCK_STREAM "KV_FARSHORE_LOCK"
#define LOCK_SUBJECT "$KV.FARSHORE_LOCK.lock"
#define LOCK_WAIT_NS (2 * INT64_C(1000000000)) /* for an answer of the bucket */

/* Fill out from the key's text; revision and age_ns -1 were set. */
void lock_decode(struct lock_view *out, const char *text, size_t length, const char *run);

#endif
