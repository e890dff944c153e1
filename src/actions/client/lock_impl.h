/*
 * lock_impl.h - the lock's stream, subject and value format, shared by lock.c and lock_read.c.
 */
#ifndef FARSHORE_ACTIONS_LOCK_IMPL_H
#define FARSHORE_ACTIONS_LOCK_IMPL_H

#include <stddef.h>

#include "farshore/actions/lock.h"

#define LOCK_STREAM "KV_FARSHORE_LOCK"
#define LOCK_SUBJECT "$KV.FARSHORE_LOCK.lock"
#define LOCK_WAIT_NS (2 * INT64_C(1000000000)) /* reply timeout */

/* lock_read() for the key with this subject. */
enum fs_status lock_read_key(struct api *api, const char *subject, const char *region,
                             const char *run, struct lock_view *out, struct err *err);

/* Fill out from the key's value. The caller has set out->revision, and out->age_ns to -1. */
void lock_decode(struct lock_view *out, const char *text, size_t length, const char *run);

#endif
