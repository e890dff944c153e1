/*
 * recording.h - reads recordings by frame, even while they are being written.
 *
 * A damaged frame is skipped and reported by recording_problem(). Memory is bounded by the limits
 * below.
 *
 * Thread  one at a time.
 * Source  docs/develop/stored-formats.md "Recording".
 */
#ifndef FARSHORE_RECORD_RECORDING_H
#define FARSHORE_RECORD_RECORDING_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/events/event.h"

#define RECORDING_FORMAT 2               /* the newest that can be read */
#define RECORDING_FORMAT_WIDE 2          /* as format 1, with event_delta_set_wide() */
#define RECORDING_FRAMES 100000          /* per file; further ones are reported and ignored */
#define RECORDING_FRAME_BYTES (64 << 20) /* a frame is read up to so many bytes of text */
#define RECORDING_LINE_BYTES (1 << 20)   /* a longer line is skipped and counted */
#define RECORDING_INDEX_BYTES (32 << 20) /* memory of all incidents and summaries together */
#define RECORDING_PROBLEMS 64            /* kept as text; further ones are counted */

struct recording_incident {
    uint64_t seq;
    int64_t mono_ns;
    int64_t at_ns;
    const char *kind;
    const char *text;
};

/* One frame, from its index entry or, without one, from reading it. */
struct recording_frame {
    uint64_t number;
    int64_t offset; /* in the file, of the compressed frame */
    int64_t bytes;  /* compressed; so far, when it is open */
    bool is_open;   /* the last one, without an end: still being written, or torn */
    bool is_bad;    /* could not be read (known only once it was tried) */
    bool has_snapshot;
    uint64_t snapshot_frame; /* number of the last frame with one, itself included */
    uint64_t first_seq, last_seq;
    int64_t first_mono_ns, last_mono_ns;
    int64_t first_at_ns, last_at_ns;
    uint64_t events;
    const struct recording_incident *incidents; /* in order; live as long as the recording */
    size_t incident_count;
    uint64_t incidents_more; /* that were only counted */
    const char *summary;     /* an unparsed JSON object; NULL none */
};

/* The first line of a frame. Texts are clean, "" where absent, and live during the call. */
struct recording_head {
    int64_t format;
    uint64_t number;
    const char *program, *version, *context, *config_sha256, *mode, *host;
    const char *limits;      /* an unparsed JSON object */
    const char *prev_sha256; /* of the frame before */
    const char *prev_file;   /* in the first frame after a rotation */
    bool has_snapshot;
    uint64_t snapshot_frame;
    uint64_t first_seq;
    int64_t mono_ns, at_ns;
};

/* Each may be NULL; returns false to stop reading. Pointers live during the call. */
struct recording_handler {
    void *context;
    bool (*on_head)(void *context, const struct recording_head *head);
    bool (*on_state)(void *context, const char *line, size_t length);
    bool (*on_state_end)(void *context, uint64_t digest);
    bool (*on_event)(void *context, const struct event *event);
    bool (*on_lost)(void *context, uint64_t events); /* precedes the next event */
};

struct recording;

/*
 * Open a file and find its frames, without reading them.
 *
 * Returns  ST_OK also for a file of which only a part is good; ST_IO when it cannot be read;
 *          ST_INVALID when it holds no frame of a recording; ST_NO_MEMORY.
 */
enum fs_status recording_open(const char *path, struct recording **out, struct err *err);
void recording_close(struct recording *recording);
DEFINE_AUTO(recording_close, struct recording *)

/*
 * The path of the newest recording in a folder.
 *
 * before  a file name to skip; NULL or "" none. If it is a recorder's name, only earlier files with
 *         such names count.
 * Returns ST_OK; ST_NOT_FOUND when there is none; ST_IO.
 */
enum fs_status recording_newest(const char *folder, const char *before, char *out, size_t out_bytes,
                                struct err *err);

/* At least 1. An open frame is the last one. */
size_t recording_frame_count(const struct recording *recording);

/* Valid until the next recording_follow(). */
const struct recording_frame *recording_frame(const struct recording *recording, size_t index);

/* The last frame that begins at or before this time; 0 when all begin later. */
size_t recording_find(const struct recording *recording, int64_t mono_ns);

/* The last frame at or before index from which a model can be built: it has a snapshot and is not
 * bad; or 0. */
size_t recording_entry(const struct recording *recording, size_t index);

/*
 * Read one frame from its start; an open frame up to its last flush.
 *
 * Returns ST_OK, even if a handler stopped; ST_CORRUPT if the rest of the frame is lost (delivered
 * events are valid; resume at the next snapshot); ST_IO, ST_NO_MEMORY.
 */
enum fs_status recording_read(struct recording *recording, size_t index,
                              const struct recording_handler *handler, struct err *err);

/*
 * Check whether the file has grown, and deliver every event after after_seq.
 *
 * Heads, snapshots and losses of new frames are delivered too. With the last delivered seq, only
 * new data is decoded.
 *
 * handler  NULL only updates the list of frames.
 * Returns ST_OK; ST_END when nothing was added; else as recording_read().
 */
enum fs_status recording_follow(struct recording *recording, uint64_t after_seq,
                                const struct recording_handler *handler, struct err *err);

/* Does a recorder still have the file open? True too where locks do not work. */
bool recording_is_written(const struct recording *recording);

/* What was wrong, in words: "torn tail of 212 bytes", "frame 17 is damaged: 1,204 events". */
size_t recording_problem_count(const struct recording *recording); /* may exceed those stored */
/* NULL: not stored */
const char *recording_problem(const struct recording *recording, size_t index);

/* The head of the file's first readable frame; lives as long as the recording. */
const struct recording_head *recording_head(const struct recording *recording);

/* When the recording began. If the clock was set back in its first frame, as when a machine whose
 * clock is fast learns the servers' time, this is by the corrected clock. */
int64_t recording_first_at_ns(const struct recording *recording);

#endif
