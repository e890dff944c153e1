/*
 * bucket.h - does a stream hold values, or events?
 *
 * A bucket's clients read the last message of a subject: an old one behind it would be the value. A log may
 * have a limit for each subject, too, and still wants all of them.
 */
#ifndef FARSHORE_ACTIONS_BUCKET_H
#define FARSHORE_ACTIONS_BUCKET_H

#include <stdbool.h>
#include <stddef.h>

/* config: a stream's, as servers tell it. */
bool config_is_bucket(const char *config, size_t length);
/* Of an object store. */
bool config_is_objects(const char *config, size_t length);

#endif
