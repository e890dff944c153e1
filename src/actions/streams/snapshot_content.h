/*
 * snapshot_content.h - detect a snapshot that the server aborted midway.
 *
 * Servers up to 2.14 end a failed snapshot like a good one, except for a last file with the error.
 * Restoring it would silently give a stream that lacks messages.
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

/* Feed the next bytes as received. ST_CORRUPT if they are malformed; ST_NO_MEMORY. */
enum fs_status snapshot_content_put(struct snapshot_content *content, const char *bytes,
                                    size_t length, struct err *err);

/* Call it after the last byte. ST_TIMEOUT: the server aborted, and a retry may work. ST_CORRUPT:
 * the archive is truncated. */
enum fs_status snapshot_content_end(const struct snapshot_content *content, struct err *err);

#endif
