/*
 * recording_impl.h - a recording that is open: its file, its frames, its one reader.
 */
#ifndef FARSHORE_RECORD_RECORDING_IMPL_H
#define FARSHORE_RECORD_RECORDING_IMPL_H

#include "farshore/core/incident.h"
#include "farshore/record/recording.h"
#include "frame_reader.h"
#include "record/format/entry.h"
#include "record/format/problems.h"
#include "record/format/span.h"

#define NO_SLOT SIZE_MAX

/* A reader, and the frame that it stands in or behind; NO_SLOT none. */
struct cursor {
    struct frame_reader reader;
    size_t slot;
};

struct slot {
    struct recording_frame frame;
    bool has_entry;
    bool is_gap;                    /* no frame: a part of the file that no entry tells of */
    char sha256[SHA256_TEXT_BYTES]; /* as the entry says */
    uint64_t measured;              /* events of it, when no entry tells how many there are */
    unsigned said;                  /* what was said of it already */
    bool has_bad_state;             /* its snapshot was damaged */
    void *block;                    /* incidents and summary */
    size_t block_bytes;
};

struct recording {
    struct span_file file;
    int64_t size; /* that was looked at */
    int64_t tail; /* where what is not known to be whole begins */
    struct slot *slots;
    size_t count, capacity;
    size_t index_bytes;
    struct problems problems;
    uint64_t damaged_bytes; /* passed over by the scan */
    struct cursor cursor;
    struct cursor measurer; /* for what no entry tells of, so that the other keeps its place */
    struct recording_head head;
    struct head_texts head_texts;
    char *entry_text; /* ENTRY_MOST_BYTES */
};

/* Find all frames of a file that was just opened. */
enum fs_status scan_all(struct recording *recording, struct err *err);

/* Find what begins at recording->tail; recording->size is new. */
enum fs_status scan_tail(struct recording *recording, struct err *err);

/* Give back what the slots from index on hold. */
void scan_drop(struct recording *recording, size_t index);

/* Say which numbers are missing, and where the clocks jumped, from slot index on. */
void scan_compare(struct recording *recording, size_t index);

/* Fill a slot from an entry; ST_FULL when it is beyond the limits: then without texts. */
enum fs_status slot_fill(struct recording *recording, struct slot *slot, const struct entry *entry);

/* Read only the head of the frame at a slot into it; false when there is none. */
bool slot_peek(struct recording *recording, struct slot *slot);

/* What a measured frame held, as its index entry will say it; what finds no room is counted. */
void slot_add_incident(struct recording *recording, struct slot *slot, const struct event *event,
                       const struct incident *incident);

/* Read a frame from its begin. All of these: see recording_read(). */
enum fs_status reading_begin(struct recording *recording, struct cursor *cursor, size_t index,
                             const struct recording_handler *handler, struct err *err);

/* Go on with a frame: hand over the events after this one. */
enum fs_status reading_after(struct recording *recording, struct cursor *cursor, size_t index,
                             uint64_t after_seq, const struct recording_handler *handler,
                             struct err *err);

/* The same, behind its first events; numbers that a hostile file repeats do not matter here. */
enum fs_status reading_behind(struct recording *recording, struct cursor *cursor, size_t index,
                              uint64_t events, const struct recording_handler *handler,
                              struct err *err);

/* Count what frames from index on hold, and find their incidents, where no entry tells. */
void reading_measure(struct recording *recording, size_t index);

/* Are a frame's bytes those that its recorder hashed? True also when the file does not tell. */
bool recording_is_untouched(struct recording *recording, size_t index);

#endif
