/*
 * step_snapshot.h - the snapshot that a run has taken of a stream, for the steps that live on it.
 */
#ifndef FARSHORE_ACTIONS_STEP_SNAPSHOT_H
#define FARSHORE_ACTIONS_STEP_SNAPSHOT_H

#include <limits.h>
#include <stdint.h>

#include "actions/stream/snapshot_file.h"
#include "step.h"

#define SNAPSHOT_WORD_BYTES 128
#define SNAPSHOT_FILE_BYTES 240
#define SNAPSHOT_READ_BYTES (128 << 10)

struct snapshot_note {
    char host[SNAPSHOT_WORD_BYTES];
    char hash[SNAPSHOT_HASH_BYTES];
    char path[PATH_MAX];
    int64_t bytes;
};

/* What the journal has of the snapshot of the step's stream. ST_NOT_FOUND; ST_REFUSED when it was
 * taken on another machine. */
enum fs_status snapshot_find(const struct step_ctx *ctx, struct snapshot_note *out,
                             struct err *err);

/* The name of a step's file, with a suffix of at most 7 bytes. Different ids get different names. */
void snapshot_name_file(const char *id, const char *suffix, char out[SNAPSHOT_FILE_BYTES]);

/* FILE in the folder of the run's name, beside its journal. */
void snapshot_place(const struct step_ctx *ctx, const char *file, char out[PATH_MAX]);

/* How long until a restore of so many bytes is over with which nobody goes on: its server drops it 5 s after the last part,
 * unless it had all of them and writes them down. */
int64_t restore_dropped_ns(int64_t bytes);

/* Read all of it: is it what was written? */
enum fs_status snapshot_verify(const struct snapshot_note *note, struct err *err);

/* Is the step's stream still a mirror, with what `state` of its snapshot says? ST_REFUSED if not. */
enum fs_status snapshot_compare(struct step_ctx *ctx, const char *state, struct err *err);

#endif
