/*
 * reading.c - read frames one by one, or resume one that has grown.
 *
 * How:   a cursor tracks its reader's position. A frame without a snapshot needs the delta cache of
 *        the previous one, so after a jump the frames since the last snapshot are decoded silently.
 * Rules: a frame that depends on a damaged or missing one is refused.
 * See:   frame_reader.c; docs/develop/stored-formats.md "Recording"
 */
#include "recording_impl.h"

#define MEASURE_BYTES (256 << 20) /* of text, when there are no entries */

/* Problems that are reported once per frame, however often it is read. */
enum {
    REPORTED_DAMAGED = 1,
    REPORTED_ALONE = 2,
    REPORTED_FORMAT = 4,
    REPORTED_UNKNOWN = 8,
};

static bool should_report(struct slot *slot, unsigned what)
{
    bool is_new = (slot->reported & what) == 0;
    slot->reported |= what;
    return is_new;
}

static bool has_finished(const struct cursor *cursor, size_t index)
{
    return cursor->slot == index && cursor->reader.is_whole && !cursor->reader.is_stopped;
}

static bool follows(const struct recording *recording, size_t index)
{
    return index > 0 &&
           recording->slots[index].frame.number == recording->slots[index - 1].frame.number + 1;
}

/* For a frame without an index entry, use the reader's counts. */
static void take_counts(struct slot *slot, const struct frame_reader *reader)
{
    if (!slot->has_entry && !reader->is_stopped) {
        slot->frame.events = reader->events;
        slot->frame.last_seq = reader->last_seq;
        slot->frame.last_mono_ns = reader->last_mono_ns;
        slot->frame.last_at_ns = reader->last_at_ns;
    }
}

static void report_unread(struct recording *recording, struct slot *slot,
                          const struct frame_reader *reader)
{
    unsigned long long number = (unsigned long long)slot->frame.number;
    bool is_newer = reader->has_head && reader->head.format > RECORDING_FORMAT;
    if (is_newer && should_report(slot, REPORTED_FORMAT)) {
        problems_add(&recording->problems,
                     "frame %llu has format %lld, newer than this program's %d", number,
                     (long long)reader->head.format, RECORDING_FORMAT);
    }
    if (reader->unknown_lines > 0 && !reader->is_stopped && should_report(slot, REPORTED_UNKNOWN)) {
        problems_add(&recording->problems, "frame %llu has %llu events of a newer farshore", number,
                     (unsigned long long)reader->unknown_lines);
    }
}

/* Continue reading the current frame. */
static enum fs_status read_frame(struct recording *recording, struct cursor *cursor,
                                 const struct recording_handler *handler, struct err *err)
{
    struct err reason = {.status = ST_OK};
    struct frame_reader *reader = &cursor->reader;
    struct slot *slot = &recording->slots[cursor->slot];
    enum fs_status status = frame_reader_run(reader, handler, &reason);
    take_counts(slot, reader);
    report_unread(recording, slot, reader);
    if (status == ST_OK && !reader->is_stopped && !reader->is_whole && !slot->frame.is_open) {
        status = err_set(&reason, ST_CORRUPT, "it is truncated");
    }
    if (status == ST_OK) {
        return ST_OK;
    }
    cursor->slot = NO_SLOT;
    if (status == ST_CORRUPT) {
        slot->frame.is_bad = true;
    }
    if (status == ST_CORRUPT && should_report(slot, REPORTED_DAMAGED)) {
        problems_add(&recording->problems,
                     "frame %llu is damaged: %s; %llu of its events were read",
                     (unsigned long long)slot->frame.number, reason.text,
                     (unsigned long long)reader->events);
    }
    return err_set(err, status, "frame %llu: %s", (unsigned long long)slot->frame.number,
                   reason.text);
}

static void seek_frame(const struct recording *recording, struct cursor *cursor, size_t index)
{
    const struct recording_frame *frame = &recording->slots[index].frame;
    frame_reader_begin(&cursor->reader, frame->offset, frame->offset + frame->bytes);
    cursor->slot = index;
}

/* Fill the delta cache by decoding the frames that this one depends on. */
static enum fs_status load_dependencies(struct recording *recording, struct cursor *cursor,
                                        size_t index, struct err *err)
{
    unsigned long long number = (unsigned long long)recording->slots[index].frame.number;
    size_t from = index;
    if (recording->slots[index].frame.has_snapshot ||
        (follows(recording, index) && has_finished(cursor, index - 1))) {
        return ST_OK;
    }
    while (!recording->slots[from].frame.has_snapshot) {
        if (!follows(recording, from)) {
            return err_set(err, ST_CORRUPT, "frame %llu depends on frames that are missing",
                           number);
        }
        from--;
        if (has_finished(cursor, from)) {
            from++;
            break;
        }
    }
    for (size_t i = from; i < index; i++) {
        struct err reason = {.status = ST_OK};
        seek_frame(recording, cursor, i);
        enum fs_status status = read_frame(recording, cursor, NULL, &reason);
        if (status != ST_OK) {
            return err_set(err, status, "frame %llu depends on %s", number, reason.text);
        }
    }
    return ST_OK;
}

/* Position the reader at the start of a frame, with a valid delta cache. */
static enum fs_status begin(struct recording *recording, struct cursor *cursor, size_t index,
                            struct err *err)
{
    struct slot *slot = &recording->slots[index];
    enum fs_status status = load_dependencies(recording, cursor, index, err);
    if (status == ST_CORRUPT) {
        slot->frame.is_bad = true;
    }
    if (status == ST_CORRUPT && should_report(slot, REPORTED_ALONE)) {
        problems_add(&recording->problems, "frame %llu is not readable without those before it",
                     (unsigned long long)slot->frame.number);
    }
    TRY(status);
    seek_frame(recording, cursor, index);
    return ST_OK;
}

enum fs_status reading_begin(struct recording *recording, struct cursor *cursor, size_t index,
                             const struct recording_handler *handler, struct err *err)
{
    TRY(begin(recording, cursor, index, err));
    return read_frame(recording, cursor, handler, err);
}

/* Resume a frame that may have grown if is_there, else start it. */
static enum fs_status resume_or_begin(struct recording *recording, struct cursor *cursor,
                                      size_t index, bool is_there, struct err *err)
{
    const struct recording_frame *frame = &recording->slots[index].frame;
    if (!is_there) {
        return begin(recording, cursor, index, err);
    }
    cursor->reader.end = frame->offset + frame->bytes;
    return ST_OK;
}

enum fs_status reading_after(struct recording *recording, struct cursor *cursor, size_t index,
                             uint64_t after_seq, const struct recording_handler *handler,
                             struct err *err)
{
    struct frame_reader *reader = &cursor->reader;
    bool is_there = cursor->slot == index && reader->has_head && reader->last_seq <= after_seq;
    enum fs_status status = resume_or_begin(recording, cursor, index, is_there, err);
    reader->after_seq = after_seq;
    reader->skip_events = 0;
    TRY(status);
    return read_frame(recording, cursor, handler, err);
}

enum fs_status reading_skip(struct recording *recording, struct cursor *cursor, size_t index,
                            uint64_t events, const struct recording_handler *handler,
                            struct err *err)
{
    struct frame_reader *reader = &cursor->reader;
    bool is_there = cursor->slot == index && reader->has_head && reader->events == events;
    enum fs_status status = resume_or_begin(recording, cursor, index, is_there, err);
    reader->after_seq = 0;
    reader->skip_events = events;
    TRY(status);
    return read_frame(recording, cursor, handler, err);
}

/* ---- frames without an index entry ---- */

struct measure_ctx {
    struct recording *recording;
    struct slot *slot;
};

static bool measure_event(void *context, const struct event *event)
{
    struct measure_ctx *measure_ctx = context;
    struct incident incident;
    if (incident_of(event, &incident)) {
        slot_add_incident(measure_ctx->recording, measure_ctx->slot, event, &incident);
    }
    return true;
}

void reading_measure(struct recording *recording, size_t index)
{
    int64_t text_bytes = 0;
    struct frame_reader *reader = &recording->measurer.reader;
    for (size_t i = index; i < recording->count && text_bytes < MEASURE_BYTES; i++) {
        struct measure_ctx measure_ctx = {recording, &recording->slots[i]};
        const struct recording_handler handler = {.context = &measure_ctx,
                                                  .on_event = measure_event};
        if (!measure_ctx.slot->has_entry) {
            (void)reading_skip(recording, &recording->measurer, i, measure_ctx.slot->measured,
                               &handler, NULL);
            measure_ctx.slot->measured = reader->events;
            text_bytes += reader->text_bytes;
        }
    }
}
