/*
 * recorder.c - the loop thread's side of the recorder.
 *
 * Why:   recording must cost the loop a few microseconds per event, and never block it.
 * How:   events are encoded into a buffer, which is sent to the writer when a flush is due. A frame
 *        starts with a snapshot after many events. Time comes from the events, so the same events
 *        give the same frames, except when the writer is slow to make a large snapshot.
 * Rules: events that cannot be sent are dropped. The next frame has their count and a snapshot.
 * See:   docs/develop/stored-formats.md "Recording"; writer.c; tests/unit/record/write/test_recorder.c
 */
#include "farshore/record/recorder.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/events/event_delta.h"
#include "farshore/core/util/json_out.h"
#include "state_lines.h"
#include "writer.h"

#define DAY_NS (86400 * NS_PER_S)
#define SUBMIT_BYTES (64 << 10)
#define STUCK_NS (3 * NS_PER_S) /* a disk call this long counts as FAILING */
#define CLOSE_NS (3 * NS_PER_S) /* timeout for the writer to finish */
#define SNAPSHOT_SMALL_BYTES (2 << 20)
#define SNAPSHOT_SIZES 16     /* a snapshot is due after so many times its size of lines */
#define EVENT_LEAST_BYTES 256 /* an event counts as so many, because a seek applies each one */
/* With may_widen. A snapshot, and the events that are written in full after it, repeat what the file has. */
#define RARE_SNAPSHOT_EVENTS 262144
#define KIND_BYTES 32
#define TEXT_BYTES 200
#define SNAPSHOT_LEAST_BYTES (64 << 10)

struct recorder {
    struct writer *writer;
    struct recorder_source source;
    struct recorder_limits limits;
    bool has_own_file, may_widen, is_wide;
    struct event_delta *delta;
    struct strbuf lines; /* of events, not handed over yet */
    struct strbuf state; /* a snapshot or a summary, while it is made */
    bool is_in_frame, is_broken, wants_new_file;
    char reason[RELAY_REASON_BYTES]; /* why the loop side broke off, or "" */
    struct reach last;               /* the event taken last */
    uint64_t taken, handed;          /* events of this frame: all, and those sent */
    int64_t begun_ns, flushed_ns;    /* mono_ns */
    int64_t frame_bytes;
    uint64_t events_since, bytes_since; /* since the last snapshot */
    uint64_t snapshot_bytes;
    bool is_size_pending; /* the writer has yet to make the last snapshot */
    int64_t day;          /* of the file, UTC */
    int64_t prolonged_ns; /* mono_ns until which the file also takes the next day */
    uint64_t lost;        /* not yet reported to the writer */
    enum recorder_health health;
    int64_t since_ns;
    uint64_t failures;
};

/* ---- health ---- */

static bool is_stuck(const struct relay *relay, int64_t now_ns)
{
    return relay->busy_since_ns != 0 && now_ns - relay->busy_since_ns > STUCK_NS;
}

/* Under the relay's mutex. */
static enum recorder_health health_of(const struct recorder *recorder, const struct relay *relay,
                                      int64_t now_ns)
{
    if (recorder->is_broken || relay->has_failed || is_stuck(relay, now_ns)) {
        return RECORDER_FAILING;
    }
    return relay->has_file ? RECORDER_ON : RECORDER_STARTING;
}

static void take_health(struct recorder *recorder, enum recorder_health health)
{
    if (health != recorder->health) {
        recorder->failures += health == RECORDER_FAILING ? 1 : 0;
        recorder->health = health;
        recorder->since_ns = recorder->last.mono_ns;
    }
}

static void update_health(struct recorder *recorder)
{
    struct relay *relay = &recorder->writer->relay;
    int64_t now_ns = clock_mono_ns();
    pthread_mutex_lock(&relay->mutex);
    enum recorder_health health = health_of(recorder, relay, now_ns);
    pthread_mutex_unlock(&relay->mutex);
    take_health(recorder, health);
}

/* ---- losing ---- */

/* Abort the frame and count its unsent events as lost. reason is NULL if the writer failed. */
static void abort_frame(struct recorder *recorder, const char *reason)
{
    if (recorder->is_in_frame) {
        recorder->lost += recorder->taken - recorder->handed;
    }
    recorder->is_in_frame = false;
    recorder->is_broken = true;
    (void)snprintf(recorder->reason, sizeof(recorder->reason), "%s", reason != NULL ? reason : "");
    event_delta_reset(recorder->delta);
    strbuf_destroy(&recorder->lines);
    update_health(recorder);
}

static bool may_resume(struct recorder *recorder)
{
    struct relay *relay = &recorder->writer->relay;
    LOCK_SCOPE(&relay->mutex);
    bool may = relay->has_failed ? relay->may_retry
                                 : relay->line_bytes <= recorder->limits.buffer_bytes / 4;
    if (may) {
        relay->may_retry = false; /* one attempt per offer */
    }
    return may;
}

/* ---- handing over ---- */

static bool post(struct recorder *recorder, const struct message *message, const char *bytes)
{
    if (relay_post(&recorder->writer->relay, message, bytes)) {
        return true;
    }
    abort_frame(recorder, "no memory");
    return false;
}

/* Send all lines to the writer, including the buffered run. */
static bool submit_lines(struct recorder *recorder)
{
    event_delta_end(recorder->delta, &recorder->lines);
    recorder->flushed_ns = recorder->last.mono_ns;
    if (recorder->lines.length == 0) {
        return true;
    }
    struct message message = {.kind = MESSAGE_LINES,
                              .bytes = (uint32_t)recorder->lines.length,
                              .reach = recorder->last,
                              .events = recorder->taken - recorder->handed};
    if (recorder->lines.has_failed) {
        abort_frame(recorder, "no memory");
        return false;
    }
    if (!post(recorder, &message, recorder->lines.text)) {
        return false;
    }
    recorder->handed = recorder->taken;
    recorder->frame_bytes += (int64_t)recorder->lines.length;
    recorder->bytes_since += recorder->lines.length;
    relay_recycle(&recorder->lines);
    update_health(recorder);
    return true;
}

static int64_t waiting_bytes(struct recorder *recorder)
{
    struct relay *relay = &recorder->writer->relay;
    pthread_mutex_lock(&relay->mutex);
    int64_t bytes = relay->line_bytes;
    pthread_mutex_unlock(&relay->mutex);
    return bytes + (int64_t)recorder->lines.length;
}

/* ---- frames ---- */

static void end_frame(struct recorder *recorder)
{
    if (!recorder->is_in_frame || !submit_lines(recorder)) {
        return;
    }
    strbuf_reset(&recorder->state);
    if (recorder->source.summary != NULL) {
        recorder->source.summary(recorder->source.context, &recorder->state);
    }
    bool is_good = !recorder->state.has_failed;
    struct message message = {.kind = MESSAGE_END,
                              .bytes = is_good ? (uint32_t)recorder->state.length : 0};
    if (post(recorder, &message, recorder->state.text)) {
        recorder->is_in_frame = false;
    }
}

/* Write the snapshot now, or leave a copy of a large state to the writer. False without memory. */
static bool make_snapshot(struct recorder *recorder, struct recorder_snapshot *copy)
{
    const struct recorder_source *source = &recorder->source;
    const struct recorder_snapshot live = {source->context, source->snapshot, source->digest, NULL};
    recorder->is_size_pending = source->copy != NULL && source->copy(source->context, copy);
    if (recorder->is_size_pending) {
        return true;
    }
    bool is_made = state_lines_make(&live, &recorder->state);
    recorder->snapshot_bytes = recorder->state.length;
    return is_made;
}

static void take_snapshot_size(struct recorder *recorder)
{
    struct relay *relay = &recorder->writer->relay;
    LOCK_SCOPE(&relay->mutex);
    if (recorder->is_size_pending && relay->snapshot_bytes > 0) {
        recorder->is_size_pending = false;
        recorder->snapshot_bytes = relay->snapshot_bytes;
    }
    relay->snapshot_bytes = 0;
}

/* A snapshot takes 10 ms of CPU per MiB, so a large one waits for many more event bytes. */
static bool needs_snapshot(const struct recorder *recorder, bool is_new_file)
{
    uint64_t size = recorder->snapshot_bytes > SNAPSHOT_LEAST_BYTES ? recorder->snapshot_bytes
                                                                    : SNAPSHOT_LEAST_BYTES;
    bool is_small = recorder->snapshot_bytes <= SNAPSHOT_SMALL_BYTES;
    bool has_many_events = (int64_t)recorder->events_since >= recorder->limits.snapshot_events;
    bool is_outweighed = is_small
                             ? recorder->bytes_since >= recorder->snapshot_bytes
                             : recorder->events_since * EVENT_LEAST_BYTES / SNAPSHOT_SIZES >= size;
    bool is_due =
        (has_many_events && is_outweighed) || recorder->bytes_since / SNAPSHOT_SIZES >= size;
    return recorder->is_broken || is_new_file || recorder->source.snapshot == NULL ||
           (is_due && !recorder->is_size_pending);
}

/* Setting the clock back across midnight starts no new file; a larger correction does. */
static bool is_other_day(const struct recorder *recorder, const struct event *event)
{
    int64_t day = event->at_ns / DAY_NS;
    int64_t last_day = recorder->day + (event->mono_ns < recorder->prolonged_ns ? 1 : 0);
    return !recorder->has_own_file && (day > last_day || day + 1 < recorder->day);
}

static void begin_frame(struct recorder *recorder, const struct event *event)
{
    bool is_new_file = recorder->wants_new_file || is_other_day(recorder, event);
    struct recorder_snapshot copy = {0};
    take_snapshot_size(recorder);
    bool widens = recorder->may_widen && !recorder->is_wide && !recorder->is_size_pending &&
                  event_delta_is_full(recorder->delta);
    bool has_snapshot = widens || needs_snapshot(recorder, is_new_file);
    strbuf_reset(&recorder->state);
    if (has_snapshot) {
        if (!make_snapshot(recorder, &copy)) {
            recorder->lost++;
            abort_frame(recorder, "no memory for a snapshot");
            return;
        }
        recorder->is_wide = recorder->is_wide || widens;
        event_delta_reset(recorder->delta);
        event_delta_set_wide(recorder->delta, recorder->is_wide);
        recorder->events_since = 0;
        recorder->bytes_since = 0;
    }
    struct message message = {.kind = MESSAGE_BEGIN,
                              .bytes = (uint32_t)recorder->state.length,
                              .reach = {event->seq, event->mono_ns, event->at_ns},
                              .events = recorder->lost,
                              .has_snapshot = has_snapshot,
                              .copy = copy,
                              .is_new_file = is_new_file,
                              .is_wide = recorder->is_wide};
    if (!relay_give(&recorder->writer->relay, &message, &recorder->state)) {
        if (copy.release != NULL) {
            copy.release(copy.context);
        }
        abort_frame(recorder, "no memory");
        recorder->lost++;
        return;
    }
    recorder->is_in_frame = true;
    recorder->is_broken = false;
    recorder->wants_new_file = false;
    recorder->lost = 0;
    recorder->taken = recorder->handed = 0;
    recorder->frame_bytes = 0;
    recorder->begun_ns = recorder->flushed_ns = event->mono_ns;
    recorder->day = is_new_file ? event->at_ns / DAY_NS : recorder->day;
}

static bool is_frame_due(const struct recorder *recorder, const struct event *event)
{
    return recorder->wants_new_file || is_other_day(recorder, event) ||
           event->mono_ns - recorder->begun_ns >= recorder->limits.frame_ns ||
           recorder->frame_bytes >= recorder->limits.frame_bytes;
}

/* ---- events ---- */

static void record_event(struct recorder *recorder, const struct event *event)
{
    event_delta_write(recorder->delta, event, &recorder->lines);
    recorder->taken++;
    recorder->events_since++;
    recorder->last = (struct reach){event->seq, event->mono_ns, event->at_ns};
    if (recorder->lines.has_failed) {
        abort_frame(recorder, "no memory");
        return;
    }
    if (waiting_bytes(recorder) > recorder->limits.buffer_bytes) {
        char reason[RELAY_REASON_BYTES];
        (void)snprintf(reason, sizeof(reason), "the disk is too slow: %lld KiB are queued",
                       (long long)(waiting_bytes(recorder) >> 10));
        abort_frame(recorder, reason);
        return;
    }
    bool is_due = event->mono_ns - recorder->flushed_ns >= recorder->limits.flush_ns / 4 * 3;
    if (is_due || recorder->lines.length >= SUBMIT_BYTES) {
        (void)submit_lines(recorder);
    }
}

static bool writer_has_failed(struct recorder *recorder)
{
    struct relay *relay = &recorder->writer->relay;
    LOCK_SCOPE(&relay->mutex);
    return relay->has_failed;
}

static void on_event(void *context, const struct event *event)
{
    struct recorder *recorder = context;
    if (!recorder->is_broken && writer_has_failed(recorder)) {
        abort_frame(recorder, NULL);
    }
    if (recorder->is_broken && !may_resume(recorder)) {
        recorder->lost++;
        recorder->last = (struct reach){event->seq, event->mono_ns, event->at_ns};
        return;
    }
    if (recorder->is_in_frame && is_frame_due(recorder, event)) {
        end_frame(recorder);
    }
    if (!recorder->is_in_frame) {
        begin_frame(recorder, event);
    }
    if (recorder->is_in_frame) {
        record_event(recorder, event);
    }
}

struct event_sink recorder_sink(struct recorder *recorder)
{
    return (struct event_sink){recorder, on_event};
}

/* ---- requests ---- */

void recorder_incident(struct recorder *recorder, const char *kind, const char *text)
{
    char cut[TEXT_BYTES + 1];
    if (!recorder->is_in_frame) {
        return; /* the event itself is lost, and counted */
    }
    TEXT_BUF(object);
    struct json_out out = json_out_object(&object);
    json_uint(&out, "seq", recorder->last.seq);
    json_int(&out, "mono_ns", recorder->last.mono_ns);
    json_int(&out, "at_ns", recorder->last.at_ns);
    text_copy(cut, KIND_BYTES + 1, kind);
    json_text(&out, "kind", cut);
    text_copy(cut, sizeof(cut), text);
    json_text(&out, "text", cut);
    json_close(&out, '}');
    struct message message = {
        .kind = MESSAGE_INCIDENT, .bytes = (uint32_t)object.length, .reach = recorder->last};
    if (!object.has_failed) {
        (void)post(recorder, &message, object.text);
    }
}

void recorder_sync(struct recorder *recorder)
{
    if (recorder->is_in_frame && submit_lines(recorder)) {
        (void)post(recorder, &(struct message){.kind = MESSAGE_SYNC}, NULL);
    }
}

void recorder_prolong(struct recorder *recorder, int64_t until_mono_ns)
{
    recorder->prolonged_ns = until_mono_ns;
}

void recorder_rotate(struct recorder *recorder)
{
    recorder->wants_new_file = !recorder->has_own_file;
}

void recorder_state(struct recorder *recorder, struct recorder_state *out)
{
    struct relay *relay = &recorder->writer->relay;
    int64_t now_ns = clock_mono_ns();
    memset(out, 0, sizeof(*out));
    pthread_mutex_lock(&relay->mutex);
    take_health(recorder, health_of(recorder, relay, now_ns));
    out->health = recorder->health;
    if (recorder->is_broken && recorder->reason[0] != '\0') {
        memcpy(out->reason, recorder->reason, sizeof(out->reason));
    } else if (relay->has_failed || recorder->is_broken) {
        memcpy(out->reason, relay->reason, sizeof(out->reason));
    } else if (out->health == RECORDER_FAILING) {
        (void)snprintf(out->reason, sizeof(out->reason), "disk writes have been blocked for %lld s",
                       (long long)((now_ns - relay->busy_since_ns) / NS_PER_S));
    }
    memcpy(out->path, relay->path, sizeof(out->path));
    out->events = relay->events;
    out->lost = relay->lost + recorder->lost;
    out->bytes = relay->bytes;
    out->synced_seq = relay->synced_seq;
    out->removed = relay->removed;
    out->buffer_bytes = relay->line_bytes + (int64_t)recorder->lines.length;
    pthread_mutex_unlock(&relay->mutex);
    out->since_ns = recorder->since_ns;
    out->failures = recorder->failures;
}

/* ---- begin and end ---- */

static void apply_default_limits(struct recorder_limits *limits)
{
    static const struct recorder_limits usual = {.frame_ns = 120 * NS_PER_S,
                                                 .frame_bytes = 1 << 20,
                                                 .snapshot_events = 65536,
                                                 .buffer_bytes = 16 << 20,
                                                 .flush_ns = NS_PER_S,
                                                 .retry_ns = 5 * NS_PER_S,
                                                 .keep_ns = 30 * DAY_NS,
                                                 .keep_bytes = INT64_C(4) << 30};
    limits->frame_ns = limits->frame_ns == 0 ? usual.frame_ns : limits->frame_ns;
    limits->frame_bytes = limits->frame_bytes == 0 ? usual.frame_bytes : limits->frame_bytes;
    limits->snapshot_events =
        limits->snapshot_events == 0 ? usual.snapshot_events : limits->snapshot_events;
    limits->buffer_bytes = limits->buffer_bytes == 0 ? usual.buffer_bytes : limits->buffer_bytes;
    limits->flush_ns = limits->flush_ns == 0 ? usual.flush_ns : limits->flush_ns;
    limits->retry_ns = limits->retry_ns == 0 ? usual.retry_ns : limits->retry_ns;
    limits->keep_ns = limits->keep_ns == 0 ? usual.keep_ns : limits->keep_ns;
    limits->keep_bytes = limits->keep_bytes == 0 ? usual.keep_bytes : limits->keep_bytes;
}

static bool is_mode(const char *mode)
{
    size_t length = mode != NULL ? strspn(mode, "abcdefghijklmnopqrstuvwxyz") : 0;
    return length > 0 && length <= 32 && mode[length] == '\0';
}

static void destroy(struct recorder *recorder)
{
    event_delta_destroy(recorder->delta);
    strbuf_destroy(&recorder->lines);
    strbuf_destroy(&recorder->state);
    free(recorder);
}
DEFINE_AUTO(destroy, struct recorder *)

enum fs_status recorder_open(const struct recorder_options *options, struct recorder **out,
                             struct err *err)
{
    struct recorder_options own = *options;
    *out = NULL;
    if ((own.folder == NULL) == (own.file == NULL) || !is_mode(own.head.mode)) {
        return err_set(err, ST_INVALID, "a recording needs a directory or a file, and a mode");
    }
    AUTO(destroy_at) struct recorder *recorder = calloc(1, sizeof(*recorder));
    if (recorder == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    if (own.may_widen && own.limits.snapshot_events == 0) {
        own.limits.snapshot_events = RARE_SNAPSHOT_EVENTS;
    }
    apply_default_limits(&own.limits);
    recorder->source = own.source;
    recorder->limits = own.limits;
    recorder->has_own_file = own.file != NULL;
    recorder->may_widen = own.may_widen;
    recorder->wants_new_file = true;
    recorder->health = RECORDER_STARTING;
    strbuf_init(&recorder->lines, alloc_heap());
    strbuf_init(&recorder->state, alloc_heap());
    recorder->delta = event_delta_create(alloc_heap());
    if (recorder->delta == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    TRY(writer_start(&own, &recorder->writer, err));
    *out = TAKE(recorder);
    return ST_OK;
}

static bool join(struct writer *writer)
{
    return relay_await_end(&writer->relay, clock_mono_ns() + CLOSE_NS) &&
           pthread_join(writer->thread, NULL) == 0;
}

enum fs_status recorder_close(struct recorder *recorder, struct err *err)
{
    if (recorder == NULL) {
        return ST_OK;
    }
    struct writer *writer = recorder->writer;
    if (!recorder->is_broken && writer_has_failed(recorder)) {
        abort_frame(recorder, NULL);
    }
    end_frame(recorder);
    uint64_t lost = recorder->lost;
    bool is_broken = recorder->is_broken;
    bool is_posted = relay_post(&writer->relay, &(struct message){.kind = MESSAGE_STOP}, NULL);
    destroy(recorder);
    if (!is_posted || !join(writer)) {
        return err_set(err, ST_TIMEOUT, "disk writes are blocked: the last events are lost");
    }
    bool has_failed = writer->relay.has_failed || is_broken || lost > 0;
    if (has_failed) {
        (void)err_set(err, ST_IO, "%s",
                      writer->relay.reason[0] != '\0' ? writer->relay.reason : "events were lost");
    }
    writer_destroy(writer);
    return has_failed ? ST_IO : ST_OK;
}
