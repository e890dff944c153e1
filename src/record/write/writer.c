/*
 * writer.c - the recorder's thread, which writes frames and index entries.
 *
 * How:   after a failure, messages are dropped and their events counted until a frame with a
 *        snapshot begins. The writer requests one every few seconds. Sync requests that have
 *        queued up share one sync, so a slow disk does not fall further behind with each.
 * Rules: frame.last, frame.events and the hash cover only complete writes. After a failure nothing
 *        is written until writer_repair().
 * See:   docs/develop/stored-formats.md "Recording"; tests/unit/record/write/test_recorder.c
 */
#include "writer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/thread.h"
#include "farshore/base/wall_clock.h"
#include "farshore/core/util/json_out.h"
#include "farshore/record/recording.h"
#include "state_lines.h"

#define RETAIN_FRAMES 60        /* frames between retention runs */
#define MUCH_BYTES (1 << 20)    /* of text */
#define SMALL_BYTES (768 << 10) /* of text in a frame; about what 20 mirrors produce */
#define ZERO_SHA256 "0000000000000000000000000000000000000000000000000000000000000000"

/* ---- to the file ---- */

/* Publish the start or end of a disk call, so that the loop can detect a hang. */
static void writer_set_busy(struct writer *writer, bool is_busy)
{
    int64_t since_ns = is_busy ? clock_mono_ns() : 0;
    LOCK_SCOPE(&writer->relay.mutex);
    writer->relay.busy_since_ns = since_ns;
}

static enum fs_status append(struct writer *writer, const char *bytes, size_t count,
                             struct err *err)
{
    if (count == 0) {
        return ST_OK;
    }
    writer_set_busy(writer, true);
    enum fs_status status = outfile_append(&writer->file, bytes, count, err);
    writer_set_busy(writer, false);
    TRY(status);
    pthread_mutex_lock(&writer->relay.mutex);
    writer->relay.bytes += count;
    pthread_mutex_unlock(&writer->relay.mutex);
    return ST_OK;
}

/* Write all compressed output to the file. */
static enum fs_status flush(struct writer *writer, bool is_end, struct err *err)
{
    struct strbuf *out = &writer->compressor.out;
    TRY(compress_flush(&writer->compressor, is_end, err));
    enum fs_status status = append(writer, out->text, out->length, err);
    if (status == ST_OK && !compress_hash(&writer->compressor, out->text, out->length)) {
        status = err_set(err, ST_UNSUPPORTED, "SHA-256 failed");
    }
    strbuf_reset(out);
    return status;
}

/* Everything up to the last event on the disk. */
static enum fs_status writer_sync(struct writer *writer, struct err *err)
{
    writer->is_sync_due = false;
    writer_set_busy(writer, true);
    enum fs_status status = outfile_sync(&writer->file, err);
    writer_set_busy(writer, false);
    TRY(status);
    if (writer->frame.last.seq > 0) {
        pthread_mutex_lock(&writer->relay.mutex);
        writer->relay.synced_seq = writer->frame.last.seq;
        pthread_mutex_unlock(&writer->relay.mutex);
    }
    return ST_OK;
}

/* ---- the start of a frame ---- */

/* Begin a line in writer->text; line_end() ends it. */
static struct json_out line_begin(struct writer *writer, const char *type)
{
    strbuf_reset(&writer->text);
    struct json_out out = json_out_object(&writer->text);
    json_text(&out, "type", type);
    return out;
}

static void line_end(struct json_out *out)
{
    json_close(out, '}');
    strbuf_put_char(out->buf, '\n');
}

static void put_head(struct writer *writer, const struct writer_frame *frame, bool is_wide)
{
    AUTO(line_end) struct json_out out = line_begin(writer, "frame");
    bool is_first = frame->number == 0;
    json_int(&out, "format", is_wide ? RECORDING_FORMAT_WIDE : 1);
    json_uint(&out, "number", frame->number);
    json_text(&out, "prev_sha256", is_first ? ZERO_SHA256 : writer->prev_sha256);
    if (is_first && writer->prev_file[0] != '\0') {
        json_open(&out, "prev_file", '{');
        json_text(&out, "name", writer->prev_file);
        json_text(&out, "sha256", writer->prev_file_sha256);
        json_close(&out, '}');
    }
    strbuf_put(out.buf, writer->head.text);
    json_text_if_any(&out, "config_sha256", writer->config_sha256);
    json_bool(&out, "snapshot", frame->has_snapshot);
    json_uint(&out, "snapshot_frame", frame->snapshot_frame);
    json_uint(&out, "first_seq", frame->first.seq);
    json_int(&out, "mono_ns", frame->first.mono_ns);
    json_int(&out, "at_ns", frame->first.at_ns);
}

static void reset_frame(struct writer *writer, const struct message *message)
{
    struct writer_frame *frame = &writer->frame;
    struct strbuf incidents = frame->incident_text;
    strbuf_reset(&incidents);
    memset(frame, 0, sizeof(*frame));
    frame->incident_text = incidents;
    frame->is_open = true;
    frame->number = writer->next_number++;
    frame->has_snapshot = message->has_snapshot;
    frame->snapshot_frame = message->has_snapshot ? frame->number : writer->snapshot_frame;
    frame->offset = writer->file.good;
    frame->first = message->reach;
    frame->last = message->reach;
    frame->last.seq = message->reach.seq > 0 ? message->reach.seq - 1 : 0;
}

/* True if over a second's work is queued. A larger frame is then better than lost events. */
static bool is_behind(struct writer *writer, const struct message *message)
{
    pthread_mutex_lock(&writer->relay.mutex);
    int64_t waiting = writer->relay.line_bytes;
    pthread_mutex_unlock(&writer->relay.mutex);
    return waiting + (int64_t)message->bytes > MUCH_BYTES;
}

/*
 * The highest effort costs five times the CPU, so it is used only for a small deployment. The frame before,
 * which writer->frame still describes, predicts how much this one will bring.
 */
static enum compress_effort choose_effort(struct writer *writer, const struct message *message)
{
    const struct writer_frame *before = &writer->frame;
    if (writer->is_hurried || is_behind(writer, message)) {
        return COMPRESS_FASTEST;
    }
    if (before->line_bytes == 0) {
        return COMPRESS_BALANCED;
    }
    return before->line_bytes < SMALL_BYTES ? COMPRESS_SMALLEST : COMPRESS_WIDE;
}

/* A new frame in the open file, with the lines of its snapshot. */
static enum fs_status writer_begin(struct writer *writer, const struct message *message,
                                   const char *state, struct err *err)
{
    enum compress_effort effort = choose_effort(writer, message);
    reset_frame(writer, message);
    put_head(writer, &writer->frame, message->is_wide);
    TRY(compress_begin(&writer->compressor, effort, err));
    TRY(compress_write(&writer->compressor, writer->text.text, writer->text.length, err));
    TRY(compress_write(&writer->compressor, state, message->bytes, err));
    if (writer->lost > 0) {
        struct json_out out = line_begin(writer, "lost");
        json_uint(&out, "events", writer->lost);
        line_end(&out);
        TRY(compress_write(&writer->compressor, writer->text.text, writer->text.length, err));
    }
    if (writer->text.has_failed) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    TRY(flush(writer, false, err));
    writer->lost = 0;
    writer->snapshot_frame = writer->frame.snapshot_frame;
    return ST_OK;
}

/* ---- events ---- */

/* Lines of events, up to the event that the message names. */
static enum fs_status writer_lines(struct writer *writer, const struct message *message,
                                   const char *lines, struct err *err)
{
    TRY(compress_write(&writer->compressor, lines, message->bytes, err));
    TRY(flush(writer, false, err));
    if (message->events > 0) {
        writer->frame.line_bytes += message->bytes;
        writer->frame.events += message->events;
        writer->frame.last = message->reach;
        pthread_mutex_lock(&writer->relay.mutex);
        writer->relay.events += message->events;
        pthread_mutex_unlock(&writer->relay.mutex);
    }
    return ST_OK;
}

static void writer_incident(struct writer *writer, const struct message *message,
                            const char *object)
{
    struct writer_frame *frame = &writer->frame;
    if (frame->incident_count == RECORDER_INCIDENTS) {
        frame->incidents_more++;
        return;
    }
    frame->incidents[frame->incident_count++] =
        (struct incident){.seq = message->reach.seq,
                          .at = (uint32_t)frame->incident_text.length,
                          .bytes = message->bytes};
    strbuf_put_bytes(&frame->incident_text, object, message->bytes);
}

/* ---- the end of a frame ---- */

/* Incidents of events that are in the file, as one JSON array. */
static void put_incidents(const struct writer_frame *frame, struct strbuf *text)
{
    struct json_out out = json_out(text);
    json_open(&out, NULL, '[');
    for (size_t i = 0; i < frame->incident_count; i++) {
        const struct incident *incident = &frame->incidents[i];
        if (incident->seq > frame->last.seq ||
            incident->at + incident->bytes > frame->incident_text.length) {
            continue;
        }
        json_raw_span(&out, NULL,
                      json_span(frame->incident_text.text + incident->at, incident->bytes));
    }
    json_close(&out, ']');
}

/* The frame's bytes are whole: its entry, and the hash that the next frame names. */
static enum fs_status put_entry(struct writer *writer, bool is_cut, const char *summary,
                                size_t summary_bytes, struct err *err)
{
    struct writer_frame *frame = &writer->frame;
    struct entry entry = {
        .number = frame->number,
        .offset = frame->offset,
        .bytes = writer->file.good - frame->offset,
        .has_snapshot = frame->has_snapshot,
        .is_cut = is_cut,
        .snapshot_frame = frame->snapshot_frame,
        .first_seq = frame->first.seq,
        .last_seq = frame->last.seq,
        .first_mono_ns = frame->first.mono_ns,
        .last_mono_ns = frame->last.mono_ns,
        .first_at_ns = frame->first.at_ns,
        .last_at_ns = frame->last.at_ns,
        .events = frame->events,
        .incidents_more = frame->incidents_more,
        .summary = json_span(summary_bytes > ENTRY_SUMMARY_BYTES ? NULL : summary, summary_bytes)};
    if (!compress_hash_text(&writer->compressor, entry.sha256)) {
        return err_set(err, ST_UNSUPPORTED, "SHA-256 failed");
    }
    memcpy(writer->prev_sha256, entry.sha256, sizeof(entry.sha256));
    strbuf_reset(&writer->text);
    put_incidents(frame, &writer->text);
    entry.incidents = json_span_buf(&writer->text);
    frame->is_open = false;
    TEXT_BUF(bytes);
    entry_write(&entry, &bytes);
    return bytes.has_failed || writer->text.has_failed
               ? err_set(err, ST_NO_MEMORY, "no memory")
               : append(writer, bytes.text, bytes.length, err);
}

/* The frame's last line, its index entry, and all of it on the disk. summary may be NULL. */
static enum fs_status writer_end(struct writer *writer, const char *summary, size_t summary_bytes,
                                 struct err *err)
{
    struct json_out out = line_begin(writer, "end");
    json_uint(&out, "events", writer->frame.events);
    json_uint(&out, "last_seq", writer->frame.last.seq);
    line_end(&out);
    TRY(compress_write(&writer->compressor, writer->text.text, writer->text.length, err));
    TRY(flush(writer, true, err));
    TRY(put_entry(writer, false, summary, summary_bytes, err));
    return writer_sync(writer, err);
}

/* ---- after a failure ---- */

/* After a failure: cut what was torn, and end the frame where it was whole. */
static enum fs_status writer_repair(struct writer *writer, struct err *err)
{
    struct writer_frame *frame = &writer->frame;
    if (writer->file.fd < 0) {
        return ST_OK;
    }
    writer_set_busy(writer, true);
    enum fs_status status = outfile_cut(&writer->file, err);
    writer_set_busy(writer, false);
    if (status != ST_OK || !frame->is_open) {
        return status;
    }
    if (writer->file.good == frame->offset) {
        frame->is_open = false; /* nothing was written: reuse the number */
        writer->next_number = frame->number;
        return ST_OK;
    }
    TRY(append(writer, COMPRESS_LAST_BLOCK, COMPRESS_LAST_BLOCK_BYTES, err));
    if (!compress_hash(&writer->compressor, COMPRESS_LAST_BLOCK, COMPRESS_LAST_BLOCK_BYTES)) {
        return err_set(err, ST_UNSUPPORTED, "SHA-256 failed");
    }
    return put_entry(writer, true, NULL, 0, err);
}

/* ---- status for the loop ---- */

static void publish_path(struct writer *writer)
{
    LOCK_SCOPE(&writer->relay.mutex);
    writer->relay.has_file = true;
    (void)snprintf(writer->relay.path, sizeof(writer->relay.path), "%s", writer->file.path);
}

static void count_lost(struct writer *writer, uint64_t events)
{
    writer->lost += events;
    LOCK_SCOPE(&writer->relay.mutex);
    writer->relay.lost += events;
}

static void fail(struct writer *writer, const struct err *err)
{
    writer->is_failing = true;
    writer->retry_ns = clock_mono_ns() + writer->limits.retry_ns;
    LOCK_SCOPE(&writer->relay.mutex);
    writer->relay.has_failed = true;
    writer->relay.may_retry = false;
    (void)snprintf(writer->relay.reason, sizeof(writer->relay.reason), "%.*s",
                   (int)sizeof(writer->relay.reason) - 1, err->text);
}

static void recover(struct writer *writer)
{
    writer->is_failing = false;
    LOCK_SCOPE(&writer->relay.mutex);
    writer->relay.has_failed = false;
    writer->relay.may_retry = false;
}

static void offer_retry(struct writer *writer)
{
    if (writer->is_failing && clock_mono_ns() >= writer->retry_ns) {
        pthread_mutex_lock(&writer->relay.mutex);
        writer->relay.may_retry = true;
        pthread_mutex_unlock(&writer->relay.mutex);
        writer->retry_ns = INT64_MAX; /* until it fails again */
    }
}

/* ---- files ---- */

static void retain(struct writer *writer, int64_t now_ns)
{
    if (writer->folder == NULL) {
        return;
    }
    writer_set_busy(writer, true);
    uint64_t removed =
        outfile_retain(&writer->file, writer->folder, writer->limits.keep_ns,
                       writer->limits.keep_bytes, now_ns - wall_clock_local_lag_ns());
    writer_set_busy(writer, false);
    pthread_mutex_lock(&writer->relay.mutex);
    writer->relay.removed += removed;
    pthread_mutex_unlock(&writer->relay.mutex);
    writer->frames_since_retain = 0;
}

static enum fs_status open_file(struct writer *writer, int64_t at_ns, struct err *err)
{
    if (writer->file.fd >= 0) {
        memcpy(writer->prev_file, writer->file.name, sizeof(writer->prev_file));
        memcpy(writer->prev_file_sha256, writer->prev_sha256, sizeof(writer->prev_sha256));
    }
    writer->next_number = 0;
    writer->snapshot_frame = 0;
    writer_set_busy(writer, true);
    enum fs_status status =
        outfile_open(&writer->file, writer->path == NULL ? writer->folder : NULL, writer->path,
                     writer->mode, at_ns, err);
    writer_set_busy(writer, false);
    TRY(status);
    publish_path(writer);
    retain(writer, at_ns);
    return ST_OK;
}

/* ---- messages ---- */

static enum fs_status handle_begin(struct writer *writer, const struct message *message,
                                   const char *bytes, struct err *err)
{
    bool was_torn = writer->is_failing || writer->frame.is_open;
    count_lost(writer, message->events);
    if (writer->is_failing) {
        TRY(writer_repair(writer, err));
    } else if (writer->frame.is_open) {
        TRY(writer_end(writer, NULL, 0, err)); /* the loop lost what should have followed */
    }
    if (writer->file.fd < 0 || message->is_new_file) {
        TRY(open_file(writer, message->reach.at_ns, err));
    }
    TRY(writer_begin(writer, message, bytes, err));
    if (was_torn) {
        recover(writer);
    }
    if (++writer->frames_since_retain >= RETAIN_FRAMES) {
        retain(writer, message->reach.at_ns);
    }
    return ST_OK;
}

static enum fs_status begin_from_copy(struct writer *writer, const struct message *message,
                                      struct err *err)
{
    struct message whole = *message;
    TEXT_BUF(lines);
    bool is_made = state_lines_make(&message->copy, &lines);
    message->copy.release(message->copy.context);
    whole.bytes = (uint32_t)lines.length;
    pthread_mutex_lock(&writer->relay.mutex);
    writer->relay.snapshot_bytes = lines.length;
    pthread_mutex_unlock(&writer->relay.mutex);
    if (!is_made) {
        count_lost(writer, message->events);
    }
    return is_made ? handle_begin(writer, &whole, lines.text, err)
                   : err_set(err, ST_NO_MEMORY, "no memory for a snapshot");
}

static enum fs_status handle(struct writer *writer, const struct message *message,
                             const char *bytes, struct err *err)
{
    switch (message->kind) {
    case MESSAGE_BEGIN:
        return message->copy.release != NULL ? begin_from_copy(writer, message, err)
                                             : handle_begin(writer, message, bytes, err);
    case MESSAGE_LINES:
        return writer_lines(writer, message, bytes, err);
    case MESSAGE_INCIDENT:
        writer_incident(writer, message, bytes);
        return ST_OK;
    case MESSAGE_END:
        return writer_end(writer, message->bytes > 0 ? bytes : NULL, message->bytes, err);
    case MESSAGE_SYNC:
        writer->is_sync_due = writer->file.fd >= 0;
        return ST_OK;
    case MESSAGE_STOP:
        return ST_OK;
    }
    return ST_OK;
}

/* Also after a failed write: the events before it were to be synced. */
static void sync_if_due(struct writer *writer)
{
    struct err err = {.status = ST_OK};
    if (writer->is_sync_due && writer_sync(writer, &err) != ST_OK) {
        fail(writer, &err);
    }
}

/* Handle one message. The events of a failed or dropped message are counted as lost. */
static void process_message(struct writer *writer, const struct message *message, const char *bytes)
{
    struct err err = {.status = ST_OK};
    enum fs_status status = ST_OK;
    if (message->kind == MESSAGE_BEGIN) {
        sync_if_due(writer); /* the frame may be in another file */
    }
    if (message->kind == MESSAGE_LINES) {
        pthread_mutex_lock(&writer->relay.mutex);
        writer->relay.line_bytes -= message->bytes;
        pthread_mutex_unlock(&writer->relay.mutex);
    }
    bool is_dropped =
        writer->is_failing && !(message->kind == MESSAGE_BEGIN && message->has_snapshot);
    if (!is_dropped) {
        status = handle(writer, message, bytes, &err);
    }
    if (status != ST_OK) {
        fail(writer, &err);
    }
    if (message->kind == MESSAGE_LINES && (is_dropped || status != ST_OK)) {
        count_lost(writer, message->events);
    }
}

/* Runs on this thread so that the loop does not wait. On failure, heads omit the hash. */
static void hash_config(struct writer *writer)
{
    if (writer->config != NULL &&
        !compress_hash_whole(writer->config, strlen(writer->config), writer->config_sha256)) {
        writer->config_sha256[0] = '\0';
    }
}

static void *writer_main(void *context)
{
    struct writer *writer = context;
    bool is_stopped = false;
    hash_config(writer);
    while (!is_stopped) {
        struct message message;
        const char *bytes = NULL;
        size_t at = 0;
        bool waits = writer->is_failing && writer->retry_ns != INT64_MAX;
        relay_take(&writer->relay, &writer->taken, waits ? writer->retry_ns : INT64_MAX);
        while (relay_next(&writer->taken, &at, &message, &bytes)) {
            process_message(writer, &message, bytes);
            is_stopped = is_stopped || message.kind == MESSAGE_STOP;
        }
        sync_if_due(writer);
        offer_retry(writer);
    }
    outfile_close(&writer->file);
    relay_end(&writer->relay);
    return NULL;
}

/* ---- begin and end ---- */

static char *copy(const char *text)
{
    return text != NULL ? alloc_text(alloc_heap(), text) : NULL;
}

/* What every frame's first line says of the recording. */
static void make_head(const struct recorder_head *head, struct strbuf *text)
{
    struct json_out out = {.buf = text, .needs_comma = true};
    strbuf_init(text, alloc_heap());
    json_text(&out, "program", head->program);
    json_text(&out, "version", head->version);
    json_text(&out, "context", head->context);
    json_text(&out, "mode", head->mode);
    json_text(&out, "host", head->host);
    json_raw(&out, "limits", head->limits != NULL ? head->limits : "{}");
}

void writer_destroy(struct writer *writer)
{
    if (writer == NULL) {
        return;
    }
    outfile_close(&writer->file);
    compress_destroy(&writer->compressor);
    strbuf_destroy(&writer->taken);
    strbuf_destroy(&writer->text);
    strbuf_destroy(&writer->frame.incident_text);
    relay_destroy(&writer->relay);
    free(writer->folder);
    free(writer->path);
    free(writer->mode);
    free(writer->config);
    strbuf_destroy(&writer->head);
    free(writer);
}

enum fs_status writer_start(const struct recorder_options *options, struct writer **out,
                            struct err *err)
{
    struct writer *writer = calloc(1, sizeof(*writer));
    if (writer == NULL || relay_init(&writer->relay) != ST_OK) {
        free(writer);
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    writer->file.fd = -1;
    writer->limits = options->limits;
    strbuf_init(&writer->taken, alloc_heap());
    strbuf_init(&writer->text, alloc_heap());
    strbuf_init(&writer->frame.incident_text, alloc_heap());
    writer->folder = copy(options->folder);
    writer->path = copy(options->file);
    writer->is_hurried = options->is_hurried;
    writer->mode = copy(options->head.mode);
    writer->config = copy(options->head.config);
    make_head(&options->head, &writer->head);
    enum fs_status status = compress_init(&writer->compressor, err);
    if ((writer->folder == NULL && writer->path == NULL) || writer->mode == NULL ||
        writer->head.has_failed) {
        status = err_set(err, ST_NO_MEMORY, "no memory");
    }
    if (status == ST_OK) {
        status = thread_start(&writer->thread, writer_main, writer, err);
    }
    if (status != ST_OK) {
        writer_destroy(writer);
        return status;
    }
    *out = writer;
    return ST_OK;
}
