/*
 * snapshot_file.h - a snapshot file on this disk, and its SHA-256 for the journal.
 *
 * The file is written as NAME.part, and renamed once all of it is on disk.
 *
 * Thread  one at a time.
 * Source  docs/variants/older-servers.md "Snapshots"
 */
#ifndef FARSHORE_ACTIONS_SNAPSHOT_FILE_H
#define FARSHORE_ACTIONS_SNAPSHOT_FILE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"

#define SNAPSHOT_HASH_BYTES 65

struct snapshot_file;

/*
 * Start a new file, creating its folder if needed. An existing file is replaced at
 * snapshot_file_keep().
 *
 * Returns  ST_OK; ST_FULL if less than room_bytes is free; ST_IO; ST_NO_MEMORY.
 */
enum fs_status snapshot_file_make(struct snapshot_file **out, const char *path, int64_t room_bytes,
                                  struct err *err);
enum fs_status snapshot_file_put(struct snapshot_file *file, const char *bytes, size_t length,
                                 struct err *err);
/* After the last write: sync the file, rename it, and return its hash and size. */
enum fs_status snapshot_file_keep(struct snapshot_file *file, char hash[SNAPSHOT_HASH_BYTES],
                                  int64_t *bytes, struct err *err);

/* Open a file for reading. Returns ST_OK, ST_NOT_FOUND, ST_IO or ST_NO_MEMORY. */
enum fs_status snapshot_file_open(struct snapshot_file **out, const char *path, struct err *err);
/* Read the next bytes; *count is 0 at the end. */
enum fs_status snapshot_file_get(struct snapshot_file *file, char *out, size_t most, size_t *count,
                                 struct err *err);
/* ST_CORRUPT unless the bytes read so far have this hash. */
enum fs_status snapshot_file_check(struct snapshot_file *file, const char *hash, struct err *err);

/* Close a reader or writer. A new file without snapshot_file_keep() is removed. NULL is fine. */
void snapshot_file_close(struct snapshot_file *file);
DEFINE_AUTO(snapshot_file_close, struct snapshot_file *)

#endif
