/*
 * world.h - a folder, a session's model and a recorder over it, for the tests of record.
 */
#ifndef FARSHORE_TESTS_RECORD_WORLD_H
#define FARSHORE_TESTS_RECORD_WORLD_H

#include "bench/reference.h"
#include "farshore/core/model/model.h"
#include "farshore/record/recorder.h"
#include "farshore/record/recording.h"

#define WORLD_BEGIN_NS (INT64_C(1795564800000000000)) /* a midnight, UTC */
#define WORLD_PATH_BYTES 512

struct world {
    char folder[WORLD_PATH_BYTES];
    struct model *model;
    struct recorder *recorder; /* NULL: events only reach the model */
    struct event_sink sink;
    struct reference reference;
    struct strbuf put; /* every event that was put, one plain line each */
    uint64_t snapshots;
};

/* A folder of its own under the build's, and a reference deployment that has not begun. */
void world_begin(struct world *world);

/* Closes what is open, removes the folder with all in it. */
void world_end(struct world *world);

/* Usual options: the folder, the model as source, retries after 10 ms. */
struct recorder_options world_options(struct world *world);

void world_open(struct world *world, const struct recorder_options *options);

/* Play so many seconds of the reference deployment, awaiting the writer each time. */
void world_play(struct world *world, int seconds);

/* Put one note. */
void world_note(struct world *world, const char *text);

/* Until the writer has nothing to do. */
void world_await_writer(struct world *world);

/* After recorder_sync(): wait until the last event is on the disk. */
void world_await_synced(struct world *world);

/* Close and expect a status. */
void world_close(struct world *world, enum fs_status expected);

/* The one recording of the folder, or the index-th by name. */
void world_path(struct world *world, size_t index, char path[WORLD_PATH_BYTES]);
size_t world_recordings(struct world *world);

/* What a reader was handed. */
struct received {
    struct strbuf events; /* plain lines */
    struct strbuf log;    /* "head 0 snapshot;state 12;end;lost 3;" and the like */
    uint64_t states, count, lost, heads, last_seq;
    uint64_t stop_after; /* events; 0 never */
    struct model *model; /* folded, when not NULL */
    bool folds_state;
    uint64_t digest; /* as the last state's end said */
};

void heard_begin(struct received *heard);
void heard_end(struct received *heard);
struct recording_handler heard_handler(struct received *heard);

/* Open, read every frame; the recording's own problems go to the log as "problem: …;". */
void heard_all(struct received *heard, const char *path);

/* Under a sanitizer, tests try each kind of case, but only a few of each. */
bool world_is_short(void);

/* A whole file in memory. */
char *read_whole_file(const char *path, size_t *bytes);
void file_write(const char *path, const char *bytes, size_t count);

#endif
