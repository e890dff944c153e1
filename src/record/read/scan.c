/*
 * scan.c - find the intact frames of a file.
 *
 * How:   index entries are walked backward from the end, without reading frames. A gap between
 *        entries is walked forward by frame and block lengths; garbage is skipped up to the next
 *        magic number.
 * Rules: an entry counts only if its frame is where it claims. Skipped bytes are reported.
 * See:   docs/develop/stored-formats.md "Recording"; tests/unit/record/read/test_damage.c
 */
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/core/util/wide.h"
#include "recording_impl.h"

#define CLOCK_SET_NS NS_PER_S           /* more drift means that the wall clock was set */
#define LEAP_NS (30 * NS_PER_S)         /* a longer pause is reported as a gap */
#define SAMPLE_BYTES (INT64_C(4) << 20) /* at each end of a large file, searched before the rest */
#define SAMPLE_FRAMES 256

/* ---- slots ---- */

static struct slot *add_slot(struct recording *recording)
{
    if (recording->count == recording->capacity) {
        size_t capacity = recording->capacity > 0 ? recording->capacity * 2 : 64;
        struct slot *grown = realloc(recording->slots, capacity * sizeof(*grown));
        if (grown == NULL) {
            return NULL;
        }
        recording->slots = grown;
        recording->capacity = capacity;
    }
    struct slot *slot = &recording->slots[recording->count++];
    memset(slot, 0, sizeof(*slot));
    return slot;
}

void scan_drop(struct recording *recording, size_t index)
{
    for (size_t i = index; i < recording->count; i++) {
        recording->index_bytes -= recording->slots[i].block_bytes;
        free(recording->slots[i].block);
    }
    recording->count = index < recording->count ? index : recording->count;
}

static enum fs_status fill(struct recording *recording, struct slot *slot,
                           const struct entry *entry, int64_t offset)
{
    enum fs_status status = slot_fill(recording, slot, entry);
    slot->frame.offset = offset;
    if (status == ST_FULL) {
        problems_add(&recording->problems, "too many incidents: those of some frames are omitted");
        status = ST_OK;
    }
    return status;
}

/* ---- backward ---- */

static bool is_frame_at(int fd, int64_t offset)
{
    static const unsigned char magic[4] = {0x28, 0xb5, 0x2f, 0xfd};
    unsigned char found[4];
    return file_read_at(fd, offset, found, sizeof(found)) &&
           memcmp(found, magic, sizeof(magic)) == 0;
}

/* The slots of a file, last one first; parts without entries are gaps. */
static enum fs_status walk_backward(struct recording *recording)
{
    int64_t at = recording->size;
    while (at > 0) {
        struct entry entry;
        int64_t begin = 0;
        if (recording->count >= RECORDING_FRAMES) {
            problems_add(&recording->problems, "more than %d frames: the first ones are omitted",
                         RECORDING_FRAMES);
            return ST_OK;
        }
        struct slot *slot = add_slot(recording);
        if (slot == NULL) {
            return ST_NO_MEMORY;
        }
        if (span_entry(recording->file.fd, at, recording->entry_text, &entry, &begin) &&
            entry.bytes <= begin && is_frame_at(recording->file.fd, begin - entry.bytes)) {
            if (fill(recording, slot, &entry, begin - entry.bytes) != ST_OK) {
                return ST_NO_MEMORY;
            }
            at = begin - entry.bytes;
            continue;
        }
        int64_t next = span_search_entry(&recording->file, 0, at - 1, recording->entry_text);
        slot->is_gap = true;
        slot->frame.offset = next < 0 ? 0 : next;
        slot->frame.bytes = at - slot->frame.offset;
        at = slot->frame.offset;
    }
    return ST_OK;
}

/* ---- forward ---- */

/* Add a frame, from the entry after it if that is valid, else from its head. */
static enum fs_status add_frame(struct recording *recording, const struct span *span, int64_t limit,
                                int64_t *end)
{
    struct entry entry;
    int64_t begin = 0;
    struct span next = span_at(&recording->file, span->end, limit);
    struct slot *slot = add_slot(recording);
    if (slot == NULL) {
        return ST_NO_MEMORY;
    }
    *end = span->end;
    if (next.kind == SPAN_SKIP &&
        span_entry(recording->file.fd, next.end, recording->entry_text, &entry, &begin) &&
        begin == span->end && entry.bytes == span->end - span->begin) {
        *end = next.end;
        return fill(recording, slot, &entry, span->begin);
    }
    slot->frame.offset = span->begin;
    slot->frame.bytes = span->end - span->begin;
    /* A complete frame whose entry is not written yet is scanned again later. */
    bool is_last = limit == recording->size && next.kind == SPAN_TORN;
    slot->frame.is_open = span->kind == SPAN_OPEN || is_last;
    if (!slot_peek(recording, slot)) {
        recording->count--;
        if (span->kind != SPAN_OPEN) {
            recording->damaged_bytes += (uint64_t)(span->end - span->begin);
            problems_add(&recording->problems,
                         "the frame at byte %lld is damaged or not part of a recording",
                         (long long)span->begin);
        }
    }
    return ST_OK;
}

/* Skip bytes that are neither a frame nor an entry. */
static int64_t resume_at(struct recording *recording, int64_t at, int64_t end)
{
    int64_t next = span_search(&recording->file, at + 1, end);
    recording->damaged_bytes += (uint64_t)(next - at);
    problems_add(&recording->problems, "%lld bytes at byte %lld are damaged",
                 (long long)(next - at), (long long)at);
    return next;
}

static bool last_is_open(const struct recording *recording)
{
    return recording->slots[recording->count - 1].frame.is_open;
}

/* All that begins between at and end; whether end is the file's decides what a torn frame is. */
static enum fs_status walk_forward(struct recording *recording, int64_t at, int64_t end)
{
    bool is_tail = end == recording->size;
    while (at < end && recording->count < RECORDING_FRAMES) {
        struct span span = span_at(&recording->file, at, end);
        bool is_open = is_tail && span.kind == SPAN_OPEN;
        if (span.kind == SPAN_FRAME || is_open) {
            int64_t next = 0;
            if (add_frame(recording, &span, end, &next) != ST_OK) {
                return ST_NO_MEMORY;
            }
            if (is_open || (recording->count > 0 && last_is_open(recording))) {
                recording->tail = at;
                return ST_OK;
            }
            at = next;
        } else if (span.kind == SPAN_SKIP) {
            at = span.end;
        } else if (is_tail && span.kind == SPAN_TORN) {
            recording->tail = at;
            return ST_OK;
        } else {
            at = resume_at(recording, at, end);
        }
    }
    if (recording->count >= RECORDING_FRAMES) {
        problems_add(&recording->problems, "more than %d frames: the last ones are omitted",
                     RECORDING_FRAMES);
    }
    recording->tail = at;
    return ST_OK;
}

/* Turn the slots around, and put the frames of the gaps where the gaps are. */
static enum fs_status resolve_gaps(struct recording *recording)
{
    AUTO_FREE struct slot *found = recording->slots;
    size_t count = recording->count;
    enum fs_status status = ST_OK;
    recording->slots = NULL;
    recording->count = recording->capacity = 0;
    recording->tail = 0;
    for (size_t i = count; i > 0; i--) {
        struct slot *from = &found[i - 1];
        struct slot *to = status == ST_OK && !from->is_gap ? add_slot(recording) : NULL;
        if (to != NULL) {
            *to = *from;
            recording->tail = i > 1 ? 0 : recording->size;
        } else if (status == ST_OK && from->is_gap) {
            status =
                walk_forward(recording, from->frame.offset, from->frame.offset + from->frame.bytes);
        } else {
            status = ST_NO_MEMORY;
            free(from->block);
        }
    }
    return status;
}

/* ---- gaps between frames ---- */

static void compare(struct recording *recording, const struct recording_frame *before,
                    const struct recording_frame *after)
{
    unsigned long long number = (unsigned long long)after->number;
    if (after->number > before->number + 1) {
        problems_add(&recording->problems, "frames %llu to %llu are missing",
                     (unsigned long long)before->number + 1, number - 1);
    } else if (after->number <= before->number) {
        problems_add(&recording->problems, "frame %llu is out of order, after frame %llu", number,
                     (unsigned long long)before->number);
    }
    if (after->number != before->number + 1) {
        return;
    }
    int64_t passed_ns = 0;
    int64_t wall_ns = 0;
    if (ckd_sub(&passed_ns, after->first_mono_ns, before->last_mono_ns) ||
        ckd_sub(&wall_ns, after->first_at_ns, before->last_at_ns) || passed_ns < 0) {
        problems_add(&recording->problems, "time goes back before frame %llu", number);
    } else if (passed_ns > LEAP_NS) {
        problems_add(&recording->problems, "a gap of %lld s before frame %llu",
                     (long long)(passed_ns / NS_PER_S), number);
    }
}

/* Report a jump of the wall clock between the start of a frame and the given times. */
static void compare_clocks(struct recording *recording, const struct recording_frame *frame,
                           int64_t mono_ns, int64_t at_ns)
{
    uint64_t before = (uint64_t)frame->first_at_ns - (uint64_t)frame->first_mono_ns;
    uint64_t after = (uint64_t)at_ns - (uint64_t)mono_ns;
    int64_t moved_ns = (int64_t)(after - before);
    if (moved_ns > CLOCK_SET_NS || moved_ns < -CLOCK_SET_NS) {
        uint64_t far_ns = moved_ns < 0 ? 0 - (uint64_t)moved_ns : (uint64_t)moved_ns;
        problems_add(&recording->problems, "the clock was set %s by %llu.%llu s in frame %llu",
                     moved_ns < 0 ? "back" : "forward", (unsigned long long)(far_ns / NS_PER_S),
                     (unsigned long long)(far_ns % NS_PER_S / (NS_PER_S / 10)),
                     (unsigned long long)frame->number);
    }
}

int64_t recording_first_at_ns(const struct recording *recording)
{
    const struct recording_frame *frame = &recording->slots[0].frame;
    int64_t at_ns =
        wide_minus(frame->last_at_ns, wide_minus(frame->last_mono_ns, frame->first_mono_ns));
    return wide_minus(frame->first_at_ns, at_ns) > CLOCK_SET_NS ? at_ns : frame->first_at_ns;
}

void scan_compare(struct recording *recording, size_t index)
{
    if (index == 0 && recording->count > 0 && recording->slots[0].frame.number > 0) {
        problems_add(&recording->problems, "the first %llu frames are missing",
                     (unsigned long long)recording->slots[0].frame.number);
    }
    for (size_t i = index; i < recording->count; i++) {
        const struct recording_frame *frame = &recording->slots[i].frame;
        bool is_followed = i + 1 < recording->count;
        const struct recording_frame *next = &recording->slots[is_followed ? i + 1 : i].frame;
        if (is_followed) {
            compare(recording, frame, next);
        }
        if (is_followed && next->number == frame->number + 1) {
            compare_clocks(recording, frame, next->first_mono_ns, next->first_at_ns);
        } else {
            compare_clocks(recording, frame, frame->last_mono_ns, frame->last_at_ns);
        }
    }
}

/* Drop duplicate frames from index on, as in a file that was appended to itself. Both the frame
 * number and the sequence must repeat, because one alone may be a flipped bit. */
static void leave_out_copies(struct recording *recording, size_t index)
{
    size_t kept = index > 0 ? index : 1;
    for (size_t i = kept; i < recording->count; i++) {
        struct slot *slot = &recording->slots[i];
        const struct recording_frame *before = &recording->slots[kept - 1].frame;
        if (slot->frame.number > before->number || slot->frame.first_seq > before->first_seq) {
            recording->slots[kept++] = *slot;
            continue;
        }
        recording->damaged_bytes += (uint64_t)slot->frame.bytes;
        recording->index_bytes -= slot->block_bytes;
        free(slot->block);
        problems_add(&recording->problems, "frame %llu is out of order, after frame %llu: skipped",
                     (unsigned long long)slot->frame.number, (unsigned long long)before->number);
    }
    recording->count = recording->count > 0 ? kept : 0;
}

/* ---- whole files ---- */

/*
 * The search for what is left of a damaged recording reads every byte. It is worth that only if one
 * of our frames begins near the start of the file, or an index entry ends near its end.
 */
static bool may_be_recording(struct recording *recording)
{
    struct span_file file = recording->file;
    int64_t size = recording->size;
    if (size <= 2 * SAMPLE_BYTES) {
        return true;
    }
    int64_t at = span_search(&file, 0, SAMPLE_BYTES);
    for (int i = 0; i < SAMPLE_FRAMES && at < SAMPLE_BYTES; i++) {
        struct slot slot = {.frame = {.offset = at, .bytes = SAMPLE_BYTES}};
        if (slot_peek(recording, &slot)) {
            return true;
        }
        at = span_search(&file, at + 1, SAMPLE_BYTES);
    }
    return span_search_entry(&file, size - SAMPLE_BYTES, size, recording->entry_text) >= 0;
}

enum fs_status scan_all(struct recording *recording, struct err *err)
{
    if (!may_be_recording(recording)) {
        return err_set(err, ST_INVALID, "not a recording: no frame in the first or last %d MiB",
                       (int)(SAMPLE_BYTES >> 20));
    }
    enum fs_status status = walk_backward(recording);
    if (status == ST_OK) {
        status = resolve_gaps(recording);
    }
    if (status != ST_OK) {
        return err_set(err, status, "no memory");
    }
    leave_out_copies(recording, 0);
    return recording->count > 0 ? ST_OK : err_set(err, ST_INVALID, "not a recording");
}

enum fs_status scan_tail(struct recording *recording, struct err *err)
{
    size_t known = recording->count;
    enum fs_status status = walk_forward(recording, recording->tail, recording->size);
    leave_out_copies(recording, known);
    return status == ST_OK ? ST_OK : err_set(err, status, "no memory");
}
