/*
 * own_names.h - the names of the streams that farshore keeps in each region of a super-cluster.
 *
 * Each region has a lock stream, and a copy of the state bucket and of the journal stream. Their names end
 * with the region's, in which `_` replaces every character that is not a letter, a digit or `-`.
 *
 * Pure. Source: docs/develop/stored-formats.md "The lock"
 */
#ifndef FARSHORE_CORE_OWN_NAMES_H
#define FARSHORE_CORE_OWN_NAMES_H

#include <stdint.h>

#include "farshore/core/util/json_decode.h"

#define OWN_NAME_BYTES 128

/* Prefixes, for own_name(). */
#define OWN_LOCK_STREAM "FARSHORE_LOCK_"
#define OWN_LOCK_SUBJECT "$KV.FARSHORE_LOCK.region."
#define OWN_STATE_COPY "FARSHORE_STATE_COPY_"
#define OWN_JOURNAL_COPY "FARSHORE_JOURNAL_COPY_"

/* The closed bucket FARSHORE_LOCK stores this subject as its key `lock`, where consoles read it. */
#define OWN_HOLDER_SUBJECT "$KV.FARSHORE_LOCK.holder"

/* In the metadata of the lock streams: when the deployment's first lock bucket was created. */
#define OWN_DEPLOYMENT_KEY "farshore.deployment"

/* That time, from a stream's config; 0 if it has none. */
int64_t own_read_deployment_time(struct json_span config);

/* Returns out. */
const char *own_name(char out[OWN_NAME_BYTES], const char *prefix, const char *region);

/* NULL is neither. */
bool own_is_regional_lock(const char *stream);
bool own_is_copy(const char *stream);

/* A region's lock stream, or the bucket FARSHORE_LOCK. */
bool own_is_lock(const char *stream);

#endif
