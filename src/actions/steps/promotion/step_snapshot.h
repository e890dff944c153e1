/*
 * step_snapshot.h - a run's snapshot of a stream, for the steps that depend on it.
 */
#ifndef FARSHORE_ACTIONS_STEP_SNAPSHOT_H
#define FARSHORE_ACTIONS_STEP_SNAPSHOT_H

#include <limits.h>
#include <stdint.h>

#include "actions/client/bulk.h"
#include "actions/steps/step.h"
#include "actions/streams/snapshot_file.h"

#define SNAPSHOT_WORD_BYTES 128
#define SNAPSHOT_FILE_BYTES 240
#define SNAPSHOT_READ_BYTES (128 << 10)

struct snapshot_note {
    char host[SNAPSHOT_WORD_BYTES];
    char hash[SNAPSHOT_HASH_BYTES];
    char path[PATH_MAX];
    int64_t bytes;
};

/* Look up the journal's record of the snapshot of the step's stream. ST_NOT_FOUND; ST_REFUSED if it
 * was taken on another machine. */
enum fs_status snapshot_find(const struct step_ctx *ctx, struct snapshot_note *out,
                             struct err *err);

/* The name of a step's file, with a suffix of at most 7 bytes. Different ids get different names. */
void snapshot_name_file(const char *id, const char *suffix, char out[SNAPSHOT_FILE_BYTES]);

/* The path of `file` in the run's folder, which is next to its journal. */
void snapshot_place(const struct step_ctx *ctx, const char *file, char out[PATH_MAX]);

/* How long an abandoned restore of this size may stay active. The server drops it 5 s after the
 * last chunk, unless it has all chunks and is writing them to disk. */
int64_t restore_dropped_ns(int64_t bytes);

/* After a confirmed restore of the step's stream on servers before 2.12: wait for a limited time
 * until its followers have the messages, and its consumers have their replicas. */
void restore_await_replicas(struct step_ctx *ctx);

/* After the reply to a snapshot request: write the chunks to the file, and check that none is missing. */
enum fs_status snapshot_receive(struct bulk *bulk, struct snapshot_file *file, uint64_t *parts,
                                struct err *err);

/* Read the whole file, and verify its hash. */
enum fs_status snapshot_verify(const struct snapshot_note *note, struct err *err);

/* ST_REFUSED unless the stream is still a mirror or fenced, and matches the snapshot's state. */
enum fs_status snapshot_compare(struct step_ctx *ctx, const char *state, struct err *err);

#endif
