/*
 * outfile.h - create and append to a recorder's file, and truncate it after a failure.
 *
 * Thread: the writer's only.
 */
#ifndef FARSHORE_RECORD_OUTFILE_H
#define FARSHORE_RECORD_OUTFILE_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "relay.h"

#define OUTFILE_NAME_BYTES 96

struct outfile {
    int fd; /* -1 none */
    char path[RELAY_PATH_BYTES];
    char name[OUTFILE_NAME_BYTES]; /* the last part of path */
    int64_t good;                  /* length of the complete writes */
};

/*
 * Create a file.
 *
 * folder  created with mode 0700 if missing. The name is built from at_ns and mode.
 * path    if not NULL, used instead of folder; the file must not exist.
 */
enum fs_status outfile_open(struct outfile *file, const char *folder, const char *path,
                            const char *mode, int64_t at_ns, struct err *err);

/* Append; ST_IO leaves good as it was. */
enum fs_status outfile_append(struct outfile *file, const char *bytes, size_t count,
                              struct err *err);

/* Truncate the file to `good` bytes. */
enum fs_status outfile_cut(struct outfile *file, struct err *err);

enum fs_status outfile_sync(struct outfile *file, struct err *err);

void outfile_close(struct outfile *file);

/*
 * Remove recordings of a folder that are too old, and then the oldest until all fit.
 *
 * Never the one that is open, nor one that another recorder holds; the newest five are never too
 * old. -1: no limit.
 * Returns how many were removed.
 */
uint64_t outfile_retain(const struct outfile *file, const char *folder, int64_t keep_ns,
                        int64_t keep_bytes, int64_t now_ns);

#endif
