/*
 * frame_reader.c - decode one frame into lines and pass them to a handler.
 *
 * Rules: a frame yields at most RECORDING_FRAME_BYTES and a line RECORDING_LINE_BYTES; the window
 *        is at most 8 MiB. The first invalid line ends the frame, because later lines depend on it.
 *        Texts are cleaned here or by core's decoder; snapshot lines by their own reader.
 * See:   docs/develop/stored-formats.md "Recording"; tests/fuzz/fuzz_record_recording.c
 */
#include "frame_reader.h"

#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "farshore/base/file.h"
#include "farshore/base/hex.h"
#include "farshore/core/util/json_decode.h"
#include "record/format/span.h"

#define WINDOW_LOG_MOST 23
#define DELTA_ADDRESSES ((size_t)256 << 20) /* several times what its limits let it grow to */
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

/* ---- one line ---- */

/* True if the start of the frame was delivered before. */
static bool is_known(const struct frame_reader *reader)
{
    return reader->skip_events > 0 ||
           (reader->after_seq > 0 && reader->after_seq >= reader->head.first_seq);
}

/* ---- head ---- */

static void read_limits(struct json_reader *in, void *target)
{
    struct head_texts *texts = target;
    struct json_span limits = json_read_span(in);
    if (limits.text == NULL || limits.length >= sizeof(texts->limits)) {
        limits = json_span_text("{}");
    }
    memcpy(texts->limits, limits.text, limits.length);
    texts->limits[limits.length] = '\0';
}

static const struct json_field head_fields[] = {
    {"format", JSON_AS_I64(struct frame_reader, head.format)},
    {"number", JSON_AS_U64(struct frame_reader, head.number)},
    {"snapshot", JSON_AS_BOOL(struct frame_reader, head.has_snapshot)},
    {"snapshot_frame", JSON_AS_U64(struct frame_reader, head.snapshot_frame)},
    {"first_seq", JSON_AS_U64(struct frame_reader, head.first_seq)},
    {"mono_ns", JSON_AS_I64(struct frame_reader, head.mono_ns)},
    {"at_ns", JSON_AS_I64(struct frame_reader, head.at_ns)},
    {"program", JSON_AS_TEXT(struct frame_reader, head_texts.program)},
    {"version", JSON_AS_TEXT(struct frame_reader, head_texts.version)},
    {"context", JSON_AS_TEXT(struct frame_reader, head_texts.context)},
    {"config_sha256", JSON_AS_TEXT(struct frame_reader, head_texts.config_sha256)},
    {"mode", JSON_AS_TEXT(struct frame_reader, head_texts.mode)},
    {"host", JSON_AS_TEXT(struct frame_reader, head_texts.host)},
    {"prev_sha256", JSON_AS_TEXT(struct frame_reader, head_texts.prev_sha256)},
    {"prev_file",
     JSON_AS_MEMBERS({"name", JSON_AS_TEXT(struct frame_reader, head_texts.prev_file)})},
    {"limits", JSON_AS_CALL(read_limits), JSON_IN(struct frame_reader, head_texts)},
    {0},
};

void head_use_texts(struct recording_head *head, const struct head_texts *texts)
{
    head->program = texts->program;
    head->version = texts->version;
    head->context = texts->context;
    head->config_sha256 = texts->config_sha256;
    head->mode = texts->mode;
    head->host = texts->host;
    head->limits = texts->limits;
    head->prev_sha256 = texts->prev_sha256;
    head->prev_file = texts->prev_file;
}

static enum fs_status take_head(struct frame_reader *reader, struct json_reader *in,
                                const struct recording_handler *handler, struct err *err)
{
    if (reader->has_head) {
        return err_set(err, ST_CORRUPT, "duplicate header");
    }
    reader->head_texts = (struct head_texts){0};
    if (!json_read_members(in, head_fields, reader) || json_next(in) != JSON_END ||
        reader->head.format < 1) {
        return err_set(err, ST_CORRUPT, "invalid header");
    }
    head_use_texts(&reader->head, &reader->head_texts);
    reader->has_head = true;
    reader->last_seq = reader->head.first_seq > 0 ? reader->head.first_seq - 1 : 0;
    reader->last_mono_ns = reader->head.mono_ns;
    reader->last_at_ns = reader->head.at_ns;
    if (reader->head.has_snapshot) {
        event_delta_reset(reader->delta);
        event_delta_set_wide(reader->delta, reader->head.format >= RECORDING_FORMAT_WIDE);
    }
    if (!is_known(reader) && handler->on_head != NULL &&
        !handler->on_head(handler->context, &reader->head)) {
        reader->is_stopped = true;
    }
    return ST_OK;
}

/* ---- the lines between ---- */

/* The members of a "state_end", "lost" or "end" line. */
struct short_line {
    char digest[32];
    uint64_t events;
    bool has_events;
};

static const struct json_field short_line_fields[] = {
    {"digest", JSON_AS_TEXT(struct short_line, digest)},
    {"events", JSON_AS_U64(struct short_line, events), JSON_SEEN(struct short_line, has_events)},
    {0},
};

static bool read_digest(const char *text, uint64_t *digest)
{
    return strspn(text, HEX_DIGITS) == 16 && text[16] == '\0' && hex_parse(text, 16, digest);
}

static enum fs_status take_state_end(struct frame_reader *reader, struct json_reader *in,
                                     const struct recording_handler *handler, struct err *err)
{
    struct short_line line = {0};
    uint64_t digest = 0;
    if (!json_read_members(in, short_line_fields, &line) || !read_digest(line.digest, &digest)) {
        return err_set(err, ST_CORRUPT, "invalid end of a snapshot");
    }
    if (!is_known(reader) && handler->on_state_end != NULL &&
        !handler->on_state_end(handler->context, digest)) {
        reader->is_stopped = true;
    }
    return ST_OK;
}

/* The number of "events" that the line names. */
static enum fs_status read_events(struct json_reader *in, uint64_t *events, struct err *err)
{
    struct short_line line = {0};
    bool is_read = json_read_members(in, short_line_fields, &line) && line.has_events;
    *events = line.events;
    return is_read ? ST_OK : err_set(err, ST_CORRUPT, "the event count is missing");
}

static enum fs_status take_lost(struct frame_reader *reader, struct json_reader *in,
                                const struct recording_handler *handler, struct err *err)
{
    uint64_t events = 0;
    if (read_events(in, &events, err) != ST_OK) {
        return ST_CORRUPT;
    }
    reader->lost = reader->lost + events < events ? UINT64_MAX : reader->lost + events;
    if (!is_known(reader) && handler->on_lost != NULL &&
        !handler->on_lost(handler->context, events)) {
        reader->is_stopped = true;
    }
    return ST_OK;
}

static enum fs_status take_end(struct frame_reader *reader, struct json_reader *in, struct err *err)
{
    uint64_t events = 0;
    if (read_events(in, &events, err) != ST_OK) {
        return ST_CORRUPT;
    }
    reader->has_end = true;
    if (events != reader->events && reader->unknown_lines == 0) {
        return err_set(err, ST_CORRUPT, "expected %llu events, found %llu",
                       (unsigned long long)events, (unsigned long long)reader->events);
    }
    return ST_OK;
}

static bool was_delivered(const struct frame_reader *reader, const struct event *event)
{
    return event->seq <= reader->after_seq || reader->events <= reader->skip_events;
}

/* Deliver the current line's remaining events. Sets reader->is_in_line if the handler stops. */
static enum fs_status deliver_line_events(struct frame_reader *reader,
                                          const struct recording_handler *handler, struct err *err)
{
    struct err reason = {.status = ST_OK};
    enum fs_status status = ST_OK;
    struct event event;
    while (!reader->is_stopped) {
        status = event_delta_next(reader->delta, &event, reader->texts, &reason);
        if (status != ST_OK) {
            break;
        }
        reader->events++;
        reader->last_seq = event.seq;
        reader->last_mono_ns = event.mono_ns;
        reader->last_at_ns = event.at_ns;
        if (!was_delivered(reader, &event) && handler->on_event != NULL &&
            !handler->on_event(handler->context, &event)) {
            reader->is_stopped = true;
        }
    }
    reader->is_in_line = status == ST_OK;
    if (status == ST_OK || status == ST_END) {
        return ST_OK;
    }
    return err_set(err, status == ST_NO_MEMORY ? ST_NO_MEMORY : ST_CORRUPT, "%s", reason.text);
}

static enum fs_status take_events(struct frame_reader *reader, const char *line, size_t length,
                                  const struct recording_handler *handler, struct err *err)
{
    struct err reason = {.status = ST_OK};
    enum fs_status status = event_delta_line(reader->delta, line, length, &reason);
    if (status == ST_UNSUPPORTED) {
        reader->unknown_lines++;
        reader->last_seq++;
        return ST_OK;
    }
    return status == ST_OK ? deliver_line_events(reader, handler, err)
                           : err_set(err, ST_CORRUPT, "%s", reason.text);
}

/* What a line is, by the text of its type. */
enum line_kind {
    LINE_FRAME,
    LINE_STATE,
    LINE_STATE_END,
    LINE_LOST,
    LINE_END,
    LINE_EVENTS,
};

static const char *const own_names[LINE_EVENTS] = {"frame", "state", "state_end", "lost", "end"};

static enum line_kind kind_of(const struct json_reader *type)
{
    unsigned kind = 0;
    while (kind < LINE_EVENTS && !json_key_is(type, own_names[kind])) {
        kind++;
    }
    return (enum line_kind)kind;
}

/* Fast path: nearly all lines are events, which their first bytes show. */
static bool is_plainly_of_events(const char *line, size_t length)
{
    static const char begin[] = "{\"type\":\"";
    const size_t begin_bytes = sizeof(begin) - 1;
    if (length <= begin_bytes || memcmp(line, begin, begin_bytes) != 0) {
        return false;
    }
    for (size_t i = 0; i < LINE_EVENTS; i++) {
        if (line[begin_bytes] == own_names[i][0] || line[begin_bytes] == '\\') {
            return false; /* maybe one of ours */
        }
    }
    return true;
}

static enum fs_status take_state(struct frame_reader *reader, const char *line, size_t length,
                                 const struct recording_handler *handler)
{
    if (!is_known(reader) && handler->on_state != NULL &&
        !handler->on_state(handler->context, line, length)) {
        reader->is_stopped = true;
    }
    return ST_OK;
}

/* ST_OK, also when the handler stopped; ST_CORRUPT, ST_NO_MEMORY. */
static enum fs_status frame_line_take(struct frame_reader *reader, const char *line, size_t length,
                                      const struct recording_handler *handler, struct err *err)
{
    struct json_reader in;
    if (reader->has_head && !reader->has_end && is_plainly_of_events(line, length)) {
        return take_events(reader, line, length, handler, err);
    }
    json_begin(&in, line, length);
    if (json_next(&in) != JSON_OBJECT || !json_key(&in) || !json_key_is(&in, "type") ||
        json_next(&in) != JSON_STRING) {
        return err_set(err, ST_CORRUPT, "a line is not a JSON object with a type");
    }
    enum line_kind kind = kind_of(&in);
    if (kind != LINE_FRAME && !reader->has_head) {
        return err_set(err, ST_CORRUPT, "the first line is not a header");
    }
    if (kind != LINE_FRAME && reader->has_end) {
        return err_set(err, ST_CORRUPT, "there are lines after its end");
    }
    switch (kind) {
    case LINE_FRAME:
        return take_head(reader, &in, handler, err);
    case LINE_STATE:
        return take_state(reader, line, length, handler);
    case LINE_STATE_END:
        return take_state_end(reader, &in, handler, err);
    case LINE_LOST:
        return take_lost(reader, &in, handler, err);
    case LINE_END:
        return take_end(reader, &in, err);
    case LINE_EVENTS:
        break;
    }
    return take_events(reader, line, length, handler, err);
}

/* ---- bytes to lines ---- */

/* Buffer the start of an incomplete line. */
static enum fs_status buffer_partial_line(struct frame_reader *reader, const char *text,
                                          size_t length, struct err *err)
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
        status = buffer_partial_line(reader, text, length, err);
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
            return buffer_partial_line(reader, text + at, length - at, err);
        }
        size_t count = (size_t)(end - text) - at;
        TRY(end_line(reader, text + at, count, handler, err));
        at += count + 1;
    }
    reader->rest = text + at;
    reader->rest_length = length - at;
    return ST_OK;
}

/* Deliver what was already decoded when the handler stopped. */
static enum fs_status resume_delivery(struct frame_reader *reader,
                                      const struct recording_handler *handler, struct err *err)
{
    reader->is_stopped = false;
    if (reader->is_in_line) {
        TRY(deliver_line_events(reader, handler, err));
        if (reader->is_in_line) {
            return ST_OK;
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
static enum fs_status decompress_step(struct frame_reader *reader, size_t *count, struct err *err)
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
    if (reader->is_stopped) {
        TRY(resume_delivery(reader, handler, err));
    }
    while (!reader->is_whole && !reader->is_stopped) {
        bool is_drained = count < READER_OUT_BYTES && reader->in_used == reader->in_length;
        if (is_drained && reader->at == reader->end) {
            break;
        }
        if (reader->in_used == reader->in_length && !refill(reader)) {
            return err_set(err, ST_IO, "the file can no longer be read");
        }
        TRY(decompress_step(reader, &count, err));
        TRY(split(reader, reader->out, count, handler, err));
    }
    if (reader->is_whole && !reader->is_stopped && reader->line.length > 0) {
        return err_set(err, ST_CORRUPT, "the last line is truncated");
    }
    return ST_OK;
}
