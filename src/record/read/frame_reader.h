/*
 * frame_reader.h - decode one frame into lines and pass them to a handler; resumable.
 *
 * The delta cache persists across frames, so a frame without a snapshot can follow its predecessor.
 */
#ifndef FARSHORE_RECORD_FRAME_READER_H
#define FARSHORE_RECORD_FRAME_READER_H

#include "farshore/core/events/event_delta.h"
#include "farshore/record/recording.h"
#include "record/format/arena.h"
#include "record/format/problems.h"

#define READER_IN_BYTES 32768
#define READER_OUT_BYTES 65536

#define HEAD_TEXT_BYTES 256
#define HEAD_LIMITS_BYTES 4096

/* What the texts of a struct recording_head point to; "" for those that are absent. */
struct head_texts {
    char program[HEAD_TEXT_BYTES], version[HEAD_TEXT_BYTES], context[HEAD_TEXT_BYTES];
    char config_sha256[HEAD_TEXT_BYTES], mode[HEAD_TEXT_BYTES], host[HEAD_TEXT_BYTES];
    char prev_sha256[HEAD_TEXT_BYTES], prev_file[HEAD_TEXT_BYTES];
    char limits[HEAD_LIMITS_BYTES];
};

void head_use_texts(struct recording_head *head, const struct head_texts *texts);

struct frame_reader {
    int fd;
    void *zstd;      /* ZSTD_DCtx */
    int64_t at, end; /* what is still to be read of the file */
    char *in, *out;
    size_t in_used, in_length;
    struct strbuf line;    /* an incomplete line */
    bool is_line_too_long; /* its rest is skipped */
    int64_t text_bytes;
    bool is_whole; /* the frame's last block was read */
    bool has_head, has_end;
    bool is_stopped;  /* by the handler; the next run resumes there */
    bool is_in_line;  /* stopped inside a line of several events */
    const char *rest; /* the part of out after that line */
    size_t rest_length;
    struct arena memory; /* of delta alone */
    struct event_delta *delta;
    struct event_texts *texts;
    struct recording_head head; /* of this frame; its texts are head_texts */
    struct head_texts head_texts;
    /* Of this frame, so far. */
    uint64_t events, lost;
    uint64_t last_seq;
    int64_t last_mono_ns, last_at_ns;
    uint64_t unknown_lines, long_lines;
    /* Events to skip because they were delivered before: */
    uint64_t after_seq;   /* events up to this one */
    uint64_t skip_events; /* the frame's first ones */
};

enum fs_status frame_reader_init(struct frame_reader *reader, int fd, struct err *err);
void frame_reader_destroy(struct frame_reader *reader);

/* Position the reader at the start of a frame. A head with a snapshot resets the delta cache. */
void frame_reader_begin(struct frame_reader *reader, int64_t begin, int64_t end);

/*
 * Read up to end, from where it ended or was stopped.
 *
 * Returns  ST_OK: at end, whole or not, or stopped; ST_CORRUPT with the reason; ST_NO_MEMORY,
 * ST_IO.
 */
enum fs_status frame_reader_run(struct frame_reader *reader,
                                const struct recording_handler *handler, struct err *err);

#endif
