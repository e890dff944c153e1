/*
 * recording_impl.h - a recording that is open: its file, its frames, its one reader.
 */
#ifndef FARSHORE_RECORD_RECORDING_IMPL_H
#define FARSHORE_RECORD_RECORDING_IMPL_H

#include "farshore/core/formats/incident.h"
#include "farshore/record/recording.h"
#include "frame_reader.h"
#include "record/format/entry.h"
#include "record/format/problems.h"
#include "record/format/span.h"

#define NO_SLOT SIZE_MAX

/* A reader, and the frame that it is reading or has just finished; NO_SLOT none. */
struct cursor {
    struct frame_reader reader;
    size_t slot;
};

struct slot {
    struct recording_frame frame;
    bool has_entry;
    bool is_gap;                    /* not a frame: a part of the file without entries */
    char sha256[SHA256_TEXT_BYTES]; /* from the entry */
    uint64_t measured;              /* events counted so far, without an entry */
    unsigned reported;              /* problems already reported */
    bool has_bad_state;             /* its snapshot was damaged */
    void *block;                    /* incidents and summary */
    size_t block_bytes;
};

struct recording {
    struct span_file file;
    int64_t size; /* at the last scan */
    int64_t tail; /* where what is not known to be whole begins */
    struct slot *slots;
    size_t count, capacity;
    size_t index_bytes;
    struct problems problems;
    uint64_t damaged_bytes; /* skipped by the scan */
    struct cursor cursor;
    struct cursor measurer; /* a second cursor, for frames without an entry */
    struct recording_head head;
    struct head_texts head_texts;
    char *entry_text; /* ENTRY_MOST_BYTES */
};

/* Find all frames of a file that was just opened. */
enum fs_status scan_all(struct recording *recording, struct err *err);

/* Find what begins at recording->tail; recording->size is new. */
enum fs_status scan_tail(struct recording *recording, struct err *err);

/* Free the slots from index on. */
void scan_drop(struct recording *recording, size_t index);

/* Report missing frames and clock jumps, from slot index on. */
void scan_compare(struct recording *recording, size_t index);

/* Fill a slot from an entry; ST_FULL when it is beyond the limits: then without texts. */
enum fs_status slot_fill(struct recording *recording, struct slot *slot, const struct entry *entry);

/* Read only the head of the frame at a slot into it; false when there is none. */
bool slot_peek(struct recording *recording, struct slot *slot);

/* Add an incident to a frame that has no entry. Beyond the limits it is only counted. */
void slot_add_incident(struct recording *recording, struct slot *slot, const struct event *event,
                       const struct incident *incident);

/* Read a frame from its begin. All of these: see recording_read(). */
enum fs_status reading_begin(struct recording *recording, struct cursor *cursor, size_t index,
                             const struct recording_handler *handler, struct err *err);

/* Resume a frame: deliver the events after after_seq. */
enum fs_status reading_after(struct recording *recording, struct cursor *cursor, size_t index,
                             uint64_t after_seq, const struct recording_handler *handler,
                             struct err *err);

/* The same, skipping a count of events, which is safe against repeated sequence numbers. */
enum fs_status reading_skip(struct recording *recording, struct cursor *cursor, size_t index,
                            uint64_t events, const struct recording_handler *handler,
                            struct err *err);

/* Count the events and find the incidents of frames without an entry, from index on. */
void reading_measure(struct recording *recording, size_t index);

/* True if a frame's bytes match the recorded hash, or if there is no hash. */
bool recording_is_untouched(struct recording *recording, size_t index);

#endif
