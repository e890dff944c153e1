/*
 * frame_reader.c - one frame's bytes to lines, and those to a handler.
 *
 * How:   blocks are decoded into a small buffer, lines are handed on as they end.
 * Rules: a frame gives at most RECORDING_FRAME_BYTES, a line RECORDING_LINE_BYTES, a window 8 MiB,
 *        whatever the file says. The first line that makes no sense ends the frame: what later
 *        lines leave out would not be known.
 * See:   docs/RECORDING.md; frame_line.c; tests/fuzz/fuzz_record_recording.c
 */
#include "frame_reader.h"

#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "farshore/base/file.h"
#include "frame_line.h"
#include "record/format/span.h"

#define WINDOW_LOG_MOST 23
#define DELTA_ADDRESSES ((size_t)64 << 20) /* several times what its limits let it grow to */
#define KEPT_LINE_BYTES (128 << 10)

enum fs_status frame_reader_init(struct frame_reader *reader, int fd, struct err *err)
{
    memset(reader, 0, sizeof(*reader));
    reader->fd = fd;
    reader->zstd = ZSTD_createDCtx();
    reader->in = malloc(READER_IN_BYTES);
    reader->out = malloc(READER_OUT_BYTES);
    reader->delta = arena_init(&reader->memory, DELTA_ADDRESSES)
                        ? event_delta_create(&reader->memory.alloc)
                        : NULL;
    reader->texts = malloc(sizeof(*reader->texts));
    strbuf_init(&reader->line, alloc_heap());
    if (reader->zstd == NULL || reader->in == NULL || reader->out == NULL ||
        reader->delta == NULL || reader->texts == NULL ||
        ZSTD_isError(ZSTD_DCtx_setParameter(reader->zstd, ZSTD_d_windowLogMax, WINDOW_LOG_MOST))) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    return ST_OK;
}

void frame_reader_destroy(struct frame_reader *reader)
{
    ZSTD_freeDCtx(reader->zstd);
    free(reader->in);
    free(reader->out);
    arena_destroy(&reader->memory);
    free(reader->texts);
    strbuf_destroy(&reader->line);
}

void frame_reader_begin(struct frame_reader *reader, int64_t begin, int64_t end)
{
    ZSTD_DCtx_reset(reader->zstd, ZSTD_reset_session_only);
    reader->at = begin;
    reader->end = end;
    reader->in_used = reader->in_length = 0;
    strbuf_reset(&reader->line);
    reader->is_line_too_long = false;
    reader->text_bytes = 0;
    reader->is_whole = reader->has_head = reader->has_end = reader->is_stopped = false;
    reader->is_in_line = false;
    reader->rest_length = 0;
    memset(&reader->head, 0, sizeof(reader->head));
    reader->events = reader->lost = 0;
    reader->last_seq = 0;
    reader->last_mono_ns = reader->last_at_ns = 0;
    reader->unknown_lines = reader->long_lines = 0;
    reader->after_seq = reader->skip_events = 0;
}

/* ---- lines ---- */

/* Keep the begin of a line that goes on. */
static enum fs_status keep(struct frame_reader *reader, const char *text, size_t length,
                           struct err *err)
{
    if (reader->is_line_too_long) {
        return ST_OK;
    }
    if (reader->line.length + length > RECORDING_LINE_BYTES) {
        reader->is_line_too_long = true;
        strbuf_destroy(&reader->line);
        return ST_OK;
    }
    strbuf_put_bytes(&reader->line, text, length);
    return reader->line.has_failed ? err_set(err, ST_NO_MEMORY, "no memory") : ST_OK;
}

static void forget_line(struct frame_reader *reader)
{
    reader->is_line_too_long = false;
    strbuf_reset(&reader->line);
    if (reader->line.capacity > KEPT_LINE_BYTES) {
        strbuf_destroy(&reader->line);
    }
}

static enum fs_status end_line(struct frame_reader *reader, const char *text, size_t length,
                               const struct recording_handler *handler, struct err *err)
{
    enum fs_status status = ST_OK;
    if (reader->is_line_too_long || reader->line.length > 0) {
        status = keep(reader, text, length, err);
        text = reader->line.text;
        length = reader->line.length;
    }
    if (status == ST_OK && reader->is_line_too_long) {
        reader->long_lines++;
        status = err_set(err, ST_CORRUPT, "a line is longer than %d bytes", RECORDING_LINE_BYTES);
    } else if (status == ST_OK) {
        status = frame_line_take(reader, text, length, handler, err);
    }
    if (!reader->is_in_line) {
        forget_line(reader);
    }
    return status;
}

static enum fs_status split(struct frame_reader *reader, const char *text, size_t length,
                            const struct recording_handler *handler, struct err *err)
{
    size_t at = 0;
    while (at < length && !reader->is_stopped) {
        const char *end = memchr(text + at, '\n', length - at);
        if (end == NULL) {
            return keep(reader, text + at, length - at, err);
        }
        size_t count = (size_t)(end - text) - at;
        enum fs_status status = end_line(reader, text + at, count, handler, err);
        if (status != ST_OK) {
            return status;
        }
        at += count + 1;
    }
    reader->rest = text + at;
    reader->rest_length = length - at;
    return ST_OK;
}

/* What was decoded before the handler stopped. */
static enum fs_status go_on(struct frame_reader *reader, const struct recording_handler *handler,
                            struct err *err)
{
    reader->is_stopped = false;
    if (reader->is_in_line) {
        enum fs_status status = frame_line_go_on(reader, handler, err);
        if (status != ST_OK || reader->is_in_line) {
            return status;
        }
        forget_line(reader);
    }
    return reader->is_stopped ? ST_OK
                              : split(reader, reader->rest, reader->rest_length, handler, err);
}

/* ---- bytes ---- */

static bool refill(struct frame_reader *reader)
{
    int64_t left = reader->end - reader->at;
    size_t count = left < READER_IN_BYTES ? (size_t)left : READER_IN_BYTES;
    reader->in_used = 0;
    reader->in_length = 0;
    if (count > 0 && !file_read_at(reader->fd, reader->at, reader->in, count)) {
        return false;
    }
    reader->in_length = count;
    reader->at += (int64_t)count;
    return true;
}

/* One step of the decoder; *count bytes came out. */
static enum fs_status step(struct frame_reader *reader, size_t *count, struct err *err)
{
    ZSTD_inBuffer in = {.src = reader->in, .size = reader->in_length, .pos = reader->in_used};
    ZSTD_outBuffer out = {.dst = reader->out, .size = READER_OUT_BYTES, .pos = 0};
    size_t left = ZSTD_decompressStream(reader->zstd, &out, &in);
    if (ZSTD_isError(left)) {
        return err_set(err, ST_CORRUPT, "zstd: %s", ZSTD_getErrorName(left));
    }
    reader->in_used = in.pos;
    reader->text_bytes += (int64_t)out.pos;
    reader->is_whole = left == 0;
    *count = out.pos;
    return reader->text_bytes <= RECORDING_FRAME_BYTES
               ? ST_OK
               : err_set(err, ST_CORRUPT, "more than %d MiB of text", RECORDING_FRAME_BYTES >> 20);
}

enum fs_status frame_reader_run(struct frame_reader *reader,
                                const struct recording_handler *handler, struct err *err)
{
    static const struct recording_handler none = {.context = NULL};
    size_t count = READER_OUT_BYTES;
    handler = handler != NULL ? handler : &none;
    enum fs_status status = reader->is_stopped ? go_on(reader, handler, err) : ST_OK;
    while (status == ST_OK && !reader->is_whole && !reader->is_stopped) {
        bool is_drained = count < READER_OUT_BYTES && reader->in_used == reader->in_length;
        if (is_drained && reader->at == reader->end) {
            break;
        }
        if (reader->in_used == reader->in_length && !refill(reader)) {
            return err_set(err, ST_IO, "the file cannot be read any more");
        }
        status = step(reader, &count, err);
        if (status == ST_OK) {
            status = split(reader, reader->out, count, handler, err);
        }
    }
    if (status == ST_OK && reader->is_whole && !reader->is_stopped && reader->line.length > 0) {
        status = err_set(err, ST_CORRUPT, "the last line has no end");
    }
    return status;
}
