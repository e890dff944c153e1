/*
 * recording.c - a recording that is open: its frames, read one by one or followed.
 *
 * See:   scan.c, reading.c; docs/develop/stored-formats.md "Recording"
 */
#include "farshore/record/recording.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "recording_impl.h"

/* ---- frames ---- */

size_t recording_frame_count(const struct recording *recording)
{
    return recording->count;
}

const struct recording_frame *recording_frame(const struct recording *recording, size_t index)
{
    return index < recording->count ? &recording->slots[index].frame : NULL;
}

size_t recording_find(const struct recording *recording, int64_t mono_ns)
{
    size_t low = 0;
    size_t high = recording->count;
    while (high - low > 1) {
        size_t middle = low + (high - low) / 2;
        if (recording->slots[middle].frame.first_mono_ns <= mono_ns) {
            low = middle;
        } else {
            high = middle;
        }
    }
    return low;
}

size_t recording_entry(const struct recording *recording, size_t index)
{
    size_t at = index < recording->count ? index : recording->count - 1;
    while (at > 0 &&
           (!recording->slots[at].frame.has_snapshot || recording->slots[at].frame.is_bad)) {
        at--;
    }
    return at;
}

size_t recording_problem_count(const struct recording *recording)
{
    return recording->problems.count;
}

const char *recording_problem(const struct recording *recording, size_t index)
{
    return index < recording->problems.count && index < RECORDING_PROBLEMS
               ? recording->problems.text[index]
               : NULL;
}

const struct recording_head *recording_head(const struct recording *recording)
{
    return &recording->head;
}

enum fs_status recording_read(struct recording *recording, size_t index,
                              const struct recording_handler *handler, struct err *err)
{
    if (index >= recording->count) {
        return err_set(err, ST_INVALID, "there is no such frame");
    }
    return reading_begin(recording, &recording->cursor, index, handler, err);
}

bool recording_is_written(const struct recording *recording)
{
    bool is_free = flock(recording->file.fd, LOCK_EX | LOCK_NB) == 0;
    if (is_free) {
        (void)flock(recording->file.fd, LOCK_UN);
    }
    return !is_free;
}

/* ---- opening ---- */

static bool is_regular(int fd, int64_t *size)
{
    struct stat info;
    if (fstat(fd, &info) != 0 || !S_ISREG(info.st_mode)) {
        return false;
    }
    *size = info.st_size;
    return true;
}

/* A head that outlives the reader's. */
static void copy_head(struct recording *recording)
{
    recording->head = recording->measurer.reader.head;
    recording->head_texts = recording->measurer.reader.head_texts;
    head_use_texts(&recording->head, &recording->head_texts);
}

static bool find_head(struct recording *recording)
{
    for (size_t i = 0; i < recording->count; i++) {
        struct slot copy = recording->slots[i];
        if (slot_peek(recording, &copy)) {
            copy_head(recording);
            return recording->head.format > 0;
        }
    }
    return false;
}

static void report_torn_tail(struct recording *recording)
{
    const struct slot *last = &recording->slots[recording->count - 1];
    int64_t whole = last->frame.is_open ? last->frame.offset + last->frame.bytes : recording->tail;
    if (whole < recording->size) {
        problems_add(&recording->problems, "torn tail of %lld bytes",
                     (long long)(recording->size - whole));
    }
}

static enum fs_status set_up(struct recording *recording, struct err *err)
{
    enum fs_status status = frame_reader_init(&recording->cursor.reader, recording->file.fd, err);
    enum fs_status second = frame_reader_init(&recording->measurer.reader, recording->file.fd, err);
    status = status_first(status, second);
    recording->file.steps = SPAN_STEPS;
    recording->entry_text = malloc(ENTRY_MOST_BYTES);
    TRY(status);
    if (recording->entry_text == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    TRY(scan_all(recording, err));
    if (!find_head(recording)) {
        return err_set(err, ST_INVALID, "not a recording, or none of it is readable");
    }
    reading_measure(recording, 0);
    scan_compare(recording, 0);
    report_torn_tail(recording);
    return ST_OK;
}

enum fs_status recording_open(const char *path, struct recording **out, struct err *err)
{
    struct recording *recording = calloc(1, sizeof(*recording));
    *out = NULL;
    if (recording == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    recording->cursor.slot = recording->measurer.slot = NO_SLOT;
    recording->file.fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (recording->file.fd < 0) {
        int reason = errno;
        free(recording);
        return err_set_errno(err, ST_IO, reason, "%s", path);
    }
    struct err reason = {.status = ST_OK};
    enum fs_status status = is_regular(recording->file.fd, &recording->size)
                                ? set_up(recording, &reason)
                                : err_set(&reason, ST_INVALID, "not a regular file");
    if (status != ST_OK) {
        recording_close(recording);
        return err_set(err, status, "%s: %s", path, reason.text);
    }
    *out = recording;
    return ST_OK;
}

void recording_close(struct recording *recording)
{
    if (recording == NULL) {
        return;
    }
    scan_drop(recording, 0);
    frame_reader_destroy(&recording->cursor.reader);
    frame_reader_destroy(&recording->measurer.reader);
    close(recording->file.fd);
    free(recording->slots);
    free(recording->entry_text);
    free(recording);
}

/* ---- following ---- */

/* Scan what was appended; *first receives the first new or changed slot. */
static enum fs_status refresh(struct recording *recording, size_t *first, struct err *err)
{
    int64_t size = 0;
    if (!is_regular(recording->file.fd, &size)) {
        return err_set(err, ST_IO, "the file can no longer be read");
    }
    *first = recording->count;
    if (size == recording->size) {
        return ST_END;
    }
    if (size < recording->tail) {
        problems_add(&recording->problems, "the file was truncated");
        return err_set(err, ST_CORRUPT, "the file was truncated");
    }
    struct slot *last = &recording->slots[recording->count - 1];
    recording->size = size;
    recording->file.steps = SPAN_STEPS;
    if (last->frame.is_open) {
        *first = recording->count - 1;
        struct span span = span_at(&recording->file, last->frame.offset, size);
        if (span.kind == SPAN_OPEN) {
            last->frame.bytes = span.end - span.begin;
            return ST_OK;
        }
        if (*first == 0 && span.kind != SPAN_FRAME) { /* a recording needs one frame */
            return err_set(err, ST_CORRUPT, "the file's only frame can no longer be read");
        }
        scan_drop(recording, *first);
    }
    return scan_tail(recording, err);
}

/* The slot that has, or would have, the event after after_seq. */
static size_t slot_after(const struct recording *recording, uint64_t after_seq)
{
    size_t index = recording->count - 1;
    while (index > 0 && recording->slots[index].frame.first_seq > after_seq + 1) {
        index--;
    }
    return index;
}

enum fs_status recording_follow(struct recording *recording, uint64_t after_seq,
                                const struct recording_handler *handler, struct err *err)
{
    size_t first = 0;
    struct cursor *cursor = &recording->cursor;
    TRY(refresh(recording, &first, err));
    if (recording->count == 0) {
        return err_set(err, ST_CORRUPT, "its last frame is gone");
    }
    if (handler == NULL) {
        reading_measure(recording, first);
        return ST_OK;
    }
    for (size_t i = slot_after(recording, after_seq); i < recording->count; i++) {
        bool is_half_read = cursor->slot == i && !cursor->reader.is_whole;
        bool is_new = recording->slots[i].frame.last_seq > after_seq ||
                      !recording->slots[i].has_entry || is_half_read;
        if (is_new) {
            TRY(reading_after(recording, cursor, i, after_seq, handler, err));
        }
        if (cursor->reader.is_stopped) {
            return ST_OK;
        }
    }
    return ST_OK;
}
