/*
 * snapshot_content.h - is a snapshot whole, or did the server give it up on the way?
 *
 * Servers up to 2.14 end one that failed like any other, with a last file that says why. Restored, it is a stream
 * that lacks messages, and nothing tells.
 *
 * Thread  one run's.
 */
#ifndef FARSHORE_ACTIONS_SNAPSHOT_CONTENT_H
#define FARSHORE_ACTIONS_SNAPSHOT_CONTENT_H

#include <stddef.h>

#include "farshore/base/err.h"

struct snapshot_content;

struct snapshot_content *snapshot_content_new(void); /* NULL: no memory */
void snapshot_content_free(struct snapshot_content *content);

/* The next bytes, as the server sent them. ST_CORRUPT: no server could read that; ST_NO_MEMORY. */
enum fs_status snapshot_content_put(struct snapshot_content *content, const char *bytes,
                                    size_t length, struct err *err);

/* That was all. ST_TIMEOUT: the server gave it up, and may take another one; ST_CORRUPT: there is no end. */
enum fs_status snapshot_content_end(const struct snapshot_content *content, struct err *err);

#endif
