/*
 * writer_frame.c - one frame of the writer, from its first line to its index entry.
 *
 * Rules: what stands in frame.last and frame.events is in the file; they move only after a write
 *        that was whole. The hash takes only bytes that are in the file.
 * See:   docs/RECORDING.md; writer.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/core/json_out.h"
#include "writer_impl.h"

#define MUCH_BYTES (1 << 20) /* of text */
#define ZERO_SHA256 "0000000000000000000000000000000000000000000000000000000000000000"

/* ---- to the file ---- */

static enum fs_status append(struct writer *writer, const char *bytes, size_t count,
                             struct err *err)
{
    if (count == 0) {
        return ST_OK;
    }
    writer_set_busy(writer, true);
    enum fs_status status = outfile_append(&writer->file, bytes, count, err);
    writer_set_busy(writer, false);
    if (status == ST_OK) {
        pthread_mutex_lock(&writer->relay.mutex);
        writer->relay.bytes += count;
        pthread_mutex_unlock(&writer->relay.mutex);
    }
    return status;
}

/* Everything that was squeezed so far. */
static enum fs_status flush(struct writer *writer, bool is_end, struct err *err)
{
    struct strbuf *out = &writer->squeeze.out;
    enum fs_status status = squeeze_flush(&writer->squeeze, is_end, err);
    if (status != ST_OK) {
        return status;
    }
    status = append(writer, out->text, out->length, err);
    if (status == ST_OK && !squeeze_hash(&writer->squeeze, out->text, out->length)) {
        status = err_set(err, ST_UNSUPPORTED, "no SHA-256");
    }
    strbuf_reset(out);
    return status;
}

enum fs_status writer_sync(struct writer *writer, struct err *err)
{
    writer_set_busy(writer, true);
    enum fs_status status = outfile_sync(&writer->file, err);
    writer_set_busy(writer, false);
    if (status == ST_OK && writer->frame.last.seq > 0) {
        pthread_mutex_lock(&writer->relay.mutex);
        writer->relay.synced_seq = writer->frame.last.seq;
        pthread_mutex_unlock(&writer->relay.mutex);
    }
    return status;
}

/* ---- begin ---- */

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

static void put_head(struct writer *writer, const struct writer_frame *frame)
{
    struct json_out out = line_begin(writer, "frame");
    bool is_first = frame->number == 0;
    json_int(&out, "format", 1);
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
    line_end(&out);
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

/* More waits than a second's work: better a large frame than events that find no room. */
static bool is_behind(struct writer *writer, const struct message *message)
{
    pthread_mutex_lock(&writer->relay.mutex);
    int64_t waiting = writer->relay.line_bytes;
    pthread_mutex_unlock(&writer->relay.mutex);
    return waiting + (int64_t)message->bytes > MUCH_BYTES;
}

enum fs_status writer_begin(struct writer *writer, const struct message *message, const char *state,
                            struct err *err)
{
    reset_frame(writer, message);
    put_head(writer, &writer->frame);
    enum fs_status status = squeeze_begin(&writer->squeeze, is_behind(writer, message), err);
    if (status == ST_OK) {
        status = squeeze_put(&writer->squeeze, writer->text.text, writer->text.length, err);
    }
    if (status == ST_OK) {
        status = squeeze_put(&writer->squeeze, state, message->bytes, err);
    }
    if (status == ST_OK && writer->lost > 0) {
        struct json_out out = line_begin(writer, "lost");
        json_uint(&out, "events", writer->lost);
        line_end(&out);
        status = squeeze_put(&writer->squeeze, writer->text.text, writer->text.length, err);
    }
    if (status == ST_OK && writer->text.has_failed) {
        status = err_set(err, ST_NO_MEMORY, "no memory");
    }
    if (status == ST_OK) {
        status = flush(writer, false, err);
    }
    if (status == ST_OK) {
        writer->lost = 0;
        writer->snapshot_frame = writer->frame.snapshot_frame;
    }
    return status;
}

/* ---- events ---- */

enum fs_status writer_lines(struct writer *writer, const struct message *message, const char *lines,
                            struct err *err)
{
    enum fs_status status = squeeze_put(&writer->squeeze, lines, message->bytes, err);
    if (status == ST_OK) {
        status = flush(writer, false, err);
    }
    if (status == ST_OK && message->events > 0) {
        writer->frame.events += message->events;
        writer->frame.last = message->reach;
        pthread_mutex_lock(&writer->relay.mutex);
        writer->relay.events += message->events;
        pthread_mutex_unlock(&writer->relay.mutex);
    }
    return status;
}

void writer_incident(struct writer *writer, const struct message *message, const char *object)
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

/* ---- end ---- */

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
    struct strbuf bytes;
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
    if (!squeeze_hash_text(&writer->squeeze, entry.sha256)) {
        return err_set(err, ST_UNSUPPORTED, "no SHA-256");
    }
    memcpy(writer->prev_sha256, entry.sha256, sizeof(entry.sha256));
    strbuf_reset(&writer->text);
    put_incidents(frame, &writer->text);
    entry.incidents = json_span_buf(&writer->text);
    frame->is_open = false;
    strbuf_init(&bytes, alloc_heap());
    entry_write(&entry, &bytes);
    enum fs_status status = bytes.has_failed || writer->text.has_failed
                                ? err_set(err, ST_NO_MEMORY, "no memory")
                                : append(writer, bytes.text, bytes.length, err);
    strbuf_destroy(&bytes);
    return status;
}

enum fs_status writer_end(struct writer *writer, const char *summary, size_t summary_bytes,
                          struct err *err)
{
    struct json_out out = line_begin(writer, "end");
    json_uint(&out, "events", writer->frame.events);
    json_uint(&out, "last_seq", writer->frame.last.seq);
    line_end(&out);
    enum fs_status status =
        squeeze_put(&writer->squeeze, writer->text.text, writer->text.length, err);
    if (status == ST_OK) {
        status = flush(writer, true, err);
    }
    if (status == ST_OK) {
        status = put_entry(writer, false, summary, summary_bytes, err);
    }
    return status == ST_OK ? writer_sync(writer, err) : status;
}

/* ---- after a failure ---- */

enum fs_status writer_repair(struct writer *writer, struct err *err)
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
        frame->is_open = false; /* nothing of it is there: its number is free again */
        writer->next_number = frame->number;
        return ST_OK;
    }
    status = append(writer, SQUEEZE_LAST_BLOCK, SQUEEZE_LAST_BLOCK_BYTES, err);
    if (status == ST_OK &&
        !squeeze_hash(&writer->squeeze, SQUEEZE_LAST_BLOCK, SQUEEZE_LAST_BLOCK_BYTES)) {
        status = err_set(err, ST_UNSUPPORTED, "no SHA-256");
    }
    return status == ST_OK ? put_entry(writer, true, NULL, 0, err) : status;
}
