/*
 * recorder.h - writes the bus's events into recordings.
 *
 * The loop thread only encodes into a bounded buffer. A writer thread compresses, hashes and
 * writes, so a slow or dead disk loses recorded events and nothing else. Losses are counted in
 * recorder_state() and in the file.
 *
 * Thread  loop thread only, including the callbacks of struct recorder_source.
 * Source  docs/develop/stored-formats.md "Recording".
 */
#ifndef FARSHORE_RECORD_RECORDER_H
#define FARSHORE_RECORD_RECORDER_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/events/event.h"
#include "farshore/core/formats/names_recorder.h"

#define RECORDER_SUFFIX ".frec"
#define RECORDER_INCIDENTS 64 /* per index entry; further ones are only counted */

/* The metadata in each frame's header. Strings are copied; NULL is written as null. */
struct recorder_head {
    const char *program;
    const char *version;
    const char *mode; /* also in the file's name: [a-z]+ */
    const char *context;
    const char *config; /* without secrets; only its SHA-256 is written */
    const char *host;
    const char *limits; /* a JSON object, written verbatim; NULL: {} */
};

/* A state to write a snapshot of. `write` and `digest` are as in struct recorder_source. */
struct recorder_snapshot {
    void *context;
    void (*write)(void *context, struct strbuf *lines);
    uint64_t (*digest)(void *context);
    void (*release)(void *context);
};

/* Called from the sink's put, before the model has applied the event. */
struct recorder_source {
    void *context;
    /* Append {"type":"state",…} lines, each with its line feed; NULL: no snapshots. */
    void (*snapshot)(void *context, struct strbuf *lines);
    /* Append one JSON object without line feeds, of the moment the frame ends; NULL: none. */
    void (*summary)(void *context, struct strbuf *object);
    /* Of the same state as the snapshot. */
    uint64_t (*digest)(void *context);
    /* May be NULL. If a snapshot would hold up the loop, copy the state and return true. The writer's thread
     * then makes the snapshot from *out, and releases it. */
    bool (*copy)(void *context, struct recorder_snapshot *out);
};

/* 0 is the default of each. */
struct recorder_limits {
    int64_t frame_ns;        /* a frame closes after so long (120 s) */
    int64_t frame_bytes;     /* or after so many bytes of event lines (1 MiB) */
    int64_t snapshot_events; /* between snapshots (65,536; with may_widen, 262,144) */
    int64_t buffer_bytes;    /* lines that wait for the writer (16 MiB) */
    int64_t flush_ns;        /* what was recorded reaches the file after so long (1 s) */
    int64_t retry_ns;        /* after a write failed (5 s) */
    int64_t keep_ns;         /* older recordings of the folder are removed (30 days); -1 never */
    int64_t keep_bytes;      /* and the oldest when all are larger (4 GiB); -1 any size */
};

struct recorder_options {
    const char *folder; /* made with mode 0700 where it is missing; files 0600 */
    const char *file;   /* instead of folder: a new file; never rotated */
    struct recorder_head head;
    struct recorder_source source;
    struct recorder_limits limits;
    bool is_hurried; /* CPU time counts more than the size of the file */
    bool may_widen;  /* that size counts more than memory and seeks: see event_delta_set_wide() */
};

struct recorder_state {
    enum recorder_health health; /* never OFF */
    char reason[256];            /* the OS error while FAILING */
    char path[1024];             /* of the file written now, or last; "" none yet */
    int64_t since_ns;            /* mono_ns of the event at which health became what it is */
    uint64_t events;             /* taken into files */
    uint64_t lost;               /* events that are in no file */
    uint64_t failures;           /* times that health became FAILING */
    uint64_t bytes;              /* written, all files together */
    uint64_t synced_seq;  /* this event and all before it that are not lost survive a power cut */
    uint64_t removed;     /* recordings that retention removed */
    int64_t buffer_bytes; /* that wait now */
};

struct recorder;

/*
 * Start recording. Free with recorder_close().
 *
 * The writer thread creates the file, so an unwritable folder is no error here: it shows in
 * recorder_state() and is retried.
 *
 * Returns ST_OK; ST_INVALID without folder and file, or for a bad mode; ST_NO_MEMORY; ST_IO if the
 * thread cannot start.
 */
enum fs_status recorder_open(const struct recorder_options *options, struct recorder **out,
                             struct err *err);

/* The recorder as a sink of the bus; it must be added before the model. */
struct event_sink recorder_sink(struct recorder *recorder);

/*
 * List the sink's last event as an incident in the index; `[` and `]` jump between incidents.
 *
 * kind  "verdict", "action", "dns", "fault", "mark"…; truncated to 32 bytes.
 * text  for people; truncated to 200 bytes.
 */
void recorder_incident(struct recorder *recorder, const char *kind, const char *text);

/* Request that all events so far are written and synced now. Does not wait. */
void recorder_sync(struct recorder *recorder);

/* Start no file for the next day before this monotonic time. No file gets a third day. */
void recorder_prolong(struct recorder *recorder, int64_t until_mono_ns);

/* Start a new file with the next event. Ignored with options.file. */
void recorder_rotate(struct recorder *recorder);

void recorder_state(struct recorder *recorder, struct recorder_state *out);

/*
 * Close the frame, write and sync the buffer, and free the recorder. Accepts NULL.
 *
 * Returns ST_OK; ST_IO if the last events are lost; ST_TIMEOUT if the disk stalls for 3 s, which
 * leaks the writer's memory.
 */
enum fs_status recorder_close(struct recorder *recorder, struct err *err);

#endif
