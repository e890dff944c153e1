/*
 * bucket.h - does a stream hold values (a bucket) or events (a log)?
 *
 * A bucket's clients read the last message of a subject, so appending an old message would change
 * the value. A log may also have a per-subject limit, but still needs every message.
 */
#ifndef FARSHORE_ACTIONS_BUCKET_H
#define FARSHORE_ACTIONS_BUCKET_H

#include <stddef.h>

/* config is a stream config in JSON. */
bool config_is_bucket(const char *config, size_t length);
/* True for an object store. */
bool config_is_objects(const char *config, size_t length);

#endif
