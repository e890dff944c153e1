/*
 * snapshot_file.h - a snapshot on this disk, with the hash that the journal keeps of it.
 *
 * Being written it is called NAME.part; its own name it gets once all of it is on the disk.
 *
 * Thread  one at a time.
 * Source  docs/OPERATIONS.md "Snapshots"
 */
#ifndef FARSHORE_ACTIONS_SNAPSHOT_FILE_H
#define FARSHORE_ACTIONS_SNAPSHOT_FILE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"

#define SNAPSHOT_HASH_BYTES 65

struct snapshot_file;

/*
 * Begin a new one; its folder is made where it is missing. One that stands there is replaced in the
 * end.
 *
 * room_bytes  that must be free. Returns ST_OK; ST_FULL when they are not; ST_IO; ST_NO_MEMORY.
 */
enum fs_status snapshot_file_make(struct snapshot_file **out, const char *path, int64_t room_bytes,
                                  struct err *err);
enum fs_status snapshot_file_put(struct snapshot_file *file, const char *bytes, size_t length,
                                 struct err *err);
/* All of it was put: wait until the disk has it, and give it its name. */
enum fs_status snapshot_file_keep(struct snapshot_file *file, char hash[SNAPSHOT_HASH_BYTES],
                                  int64_t *bytes, struct err *err);

/* Read one; ST_NOT_FOUND, ST_IO, ST_NO_MEMORY. */
enum fs_status snapshot_file_open(struct snapshot_file **out, const char *path, struct err *err);
/* The next bytes, none at the end. */
enum fs_status snapshot_file_get(struct snapshot_file *file, char *out, size_t most, size_t *count,
                                 struct err *err);
/* The hash of all that was read; ST_CORRUPT when it is another one. */
enum fs_status snapshot_file_check(struct snapshot_file *file, const char *hash, struct err *err);

/* Ends either; one that was not kept is removed. NULL is fine. */
void snapshot_file_close(struct snapshot_file *file);

#endif
