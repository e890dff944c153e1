/*
 * writer.c - the recorder's own thread: takes messages, and does with them what writer_frame.c can.
 *
 * Why:   a disk may be slow, full or dead; the loop must not notice.
 * How:   after a failure every message is thrown away and its events counted, until a frame begins
 *        that stands on its own; such a one is asked for every few seconds.
 * See:   docs/RECORDING.md section 5; tests/unit/record/write/test_recorder.c
 */
#include "writer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/thread.h"
#include "farshore/core/json_out.h"
#include "writer_impl.h"

#define RETAIN_FRAMES 60 /* between looks at what is too old */

/* ---- what the loop hears ---- */

void writer_set_busy(struct writer *writer, bool is_busy)
{
    int64_t since_ns = is_busy ? clock_mono_ns() : 0;
    pthread_mutex_lock(&writer->relay.mutex);
    writer->relay.busy_since_ns = since_ns;
    pthread_mutex_unlock(&writer->relay.mutex);
}

static void say_file(struct writer *writer)
{
    pthread_mutex_lock(&writer->relay.mutex);
    writer->relay.has_file = true;
    (void)snprintf(writer->relay.path, sizeof(writer->relay.path), "%s", writer->file.path);
    pthread_mutex_unlock(&writer->relay.mutex);
}

static void count_lost(struct writer *writer, uint64_t events)
{
    writer->lost += events;
    pthread_mutex_lock(&writer->relay.mutex);
    writer->relay.lost += events;
    pthread_mutex_unlock(&writer->relay.mutex);
}

static void fail(struct writer *writer, const struct err *err)
{
    writer->is_failing = true;
    writer->retry_ns = clock_mono_ns() + writer->limits.retry_ns;
    pthread_mutex_lock(&writer->relay.mutex);
    writer->relay.has_failed = true;
    writer->relay.may_retry = false;
    (void)snprintf(writer->relay.reason, sizeof(writer->relay.reason), "%.*s",
                   (int)sizeof(writer->relay.reason) - 1, err->text);
    pthread_mutex_unlock(&writer->relay.mutex);
}

static void recover(struct writer *writer)
{
    writer->is_failing = false;
    pthread_mutex_lock(&writer->relay.mutex);
    writer->relay.has_failed = false;
    writer->relay.may_retry = false;
    pthread_mutex_unlock(&writer->relay.mutex);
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
    uint64_t removed = outfile_retain(&writer->file, writer->folder, writer->limits.keep_ns,
                                      writer->limits.keep_bytes, now_ns);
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
    if (status == ST_OK) {
        say_file(writer);
        retain(writer, at_ns);
    }
    return status;
}

/* ---- messages ---- */

static enum fs_status begin(struct writer *writer, const struct message *message, const char *bytes,
                            struct err *err)
{
    enum fs_status status = ST_OK;
    bool was_torn = writer->is_failing || writer->frame.is_open;
    count_lost(writer, message->events);
    if (writer->is_failing) {
        status = writer_repair(writer, err);
    } else if (writer->frame.is_open) {
        status = writer_end(writer, NULL, 0, err); /* the loop lost what should have followed */
    }
    if (status == ST_OK && (writer->file.fd < 0 || message->is_new_file)) {
        status = open_file(writer, message->reach.at_ns, err);
    }
    if (status == ST_OK) {
        status = writer_begin(writer, message, bytes, err);
    }
    if (status == ST_OK && was_torn) {
        recover(writer);
    }
    if (status == ST_OK && ++writer->frames_since_retain >= RETAIN_FRAMES) {
        retain(writer, message->reach.at_ns);
    }
    return status;
}

static enum fs_status handle(struct writer *writer, const struct message *message,
                             const char *bytes, struct err *err)
{
    switch (message->kind) {
    case MESSAGE_BEGIN:
        return begin(writer, message, bytes, err);
    case MESSAGE_LINES:
        return writer_lines(writer, message, bytes, err);
    case MESSAGE_INCIDENT:
        writer_incident(writer, message, bytes);
        return ST_OK;
    case MESSAGE_END:
        return writer_end(writer, message->bytes > 0 ? bytes : NULL, message->bytes, err);
    case MESSAGE_SYNC:
        return writer->file.fd >= 0 ? writer_sync(writer, err) : ST_OK;
    case MESSAGE_STOP:
        return ST_OK;
    }
    return ST_OK;
}

/* One message, whatever the state; a failure counts the events of it. */
static void take(struct writer *writer, const struct message *message, const char *bytes)
{
    struct err err = {.status = ST_OK};
    enum fs_status status = ST_OK;
    if (message->kind == MESSAGE_LINES) {
        pthread_mutex_lock(&writer->relay.mutex);
        writer->relay.line_bytes -= message->bytes;
        pthread_mutex_unlock(&writer->relay.mutex);
    }
    bool is_passed_over =
        writer->is_failing && !(message->kind == MESSAGE_BEGIN && message->has_snapshot);
    if (!is_passed_over) {
        status = handle(writer, message, bytes, &err);
    }
    if (status != ST_OK) {
        fail(writer, &err);
    }
    if (message->kind == MESSAGE_LINES && (is_passed_over || status != ST_OK)) {
        count_lost(writer, message->events);
    }
}

/* Here and not where the loop would wait for it. After a failure the head lacks the hash. */
static void name_config(struct writer *writer)
{
    if (writer->config != NULL &&
        !squeeze_hash_whole(writer->config, strlen(writer->config), writer->config_sha256)) {
        writer->config_sha256[0] = '\0';
    }
}

static void *run(void *context)
{
    struct writer *writer = context;
    bool is_stopped = false;
    name_config(writer);
    while (!is_stopped) {
        struct message message;
        const char *bytes = NULL;
        size_t at = 0;
        bool waits = writer->is_failing && writer->retry_ns != INT64_MAX;
        relay_take(&writer->relay, &writer->taken, waits ? writer->retry_ns : INT64_MAX);
        while (relay_next(&writer->taken, &at, &message, &bytes)) {
            take(writer, &message, bytes);
            is_stopped = is_stopped || message.kind == MESSAGE_STOP;
        }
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
    squeeze_destroy(&writer->squeeze);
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
    writer->mode = copy(options->head.mode);
    writer->config = copy(options->head.config);
    make_head(&options->head, &writer->head);
    enum fs_status status = squeeze_init(&writer->squeeze, err);
    if ((writer->folder == NULL && writer->path == NULL) || writer->mode == NULL ||
        writer->head.has_failed) {
        status = err_set(err, ST_NO_MEMORY, "no memory");
    }
    if (status == ST_OK) {
        status = thread_start(&writer->thread, run, writer, err);
    }
    if (status != ST_OK) {
        writer_destroy(writer);
        return status;
    }
    *out = writer;
    return ST_OK;
}
