/*
 * delta_kinds.h - the delta codec's cache of the last event of each kind.
 *
 * A kind is a type plus the values of its KEY and TELLER (reporter) fields. SHARED fields are in a
 * second record, keyed by the KEY fields alone, which all reporters share. Writer and reader follow
 * the same rules, so their caches are equal after every line.
 */
#ifndef FARSHORE_CORE_DELTA_KINDS_H
#define FARSHORE_CORE_DELTA_KINDS_H

#include "core/util/index.h"
#include "farshore/core/events/event_delta.h"
#include "farshore/core/events/event_table.h"

#define DELTA_FIELDS 64 /* maximum per event */

struct delta_record {
    bool is_shared;
    uint32_t number;           /* of the kind, from 1 in order of appearance; 0: in no run */
    uint64_t unkept;           /* one bit per field whose value is not cached */
    struct delta_record *next; /* the kind that followed the last time; NULL not known */
    /* The record that holds this kind's shared fields, once it was looked for. */
    struct delta_record *shared;
    struct event event; /* its texts are the record's own */
};

struct delta_place {
    struct delta_record *record;   /* never NULL; it stays where it is when the table grows */
    struct delta_record *numbered; /* kind n is in place n - 1 */
};

struct delta_kinds {
    const struct fs_alloc *alloc;
    struct index index;
    struct delta_place *places;
    uint32_t count, capacity;
    uint32_t kinds;
    size_t texts_bytes;
    bool is_wide;
};

void delta_kinds_init(struct delta_kinds *kinds, const struct fs_alloc *alloc);

/* Forget all. */
void delta_kinds_clear(struct delta_kinds *kinds);

bool delta_kinds_are_full(const struct delta_kinds *kinds);

/* The kind of a number; NULL when there is none. */
struct delta_record *delta_kinds_numbered(const struct delta_kinds *kinds, uint64_t number);

bool delta_record_is_of(const struct delta_record *record, const struct event *event,
                        bool is_shared);

/* NULL when there is none. */
struct delta_record *delta_kinds_find(const struct delta_kinds *kinds, const struct event *event,
                                      bool is_shared);

/*
 * A record for the event's kind, with its keys and nothing else.
 *
 * Returns  ST_OK; ST_FULL when the limits refuse it; ST_NO_MEMORY.
 */
enum fs_status delta_kinds_add(struct delta_kinds *kinds, const struct event *event, bool is_shared,
                               struct delta_record **out);

/* Is the field one that this record holds, beside the keys? */
bool delta_record_holds(const struct delta_record *record, const struct event_field *field);

/* Does the record know the field's value, and is it that of the event? */
bool delta_record_agrees(const struct delta_record *record, const struct event *event,
                         const struct event_info *info, size_t field);

/*
 * Cache the event's values, except the fields with a bit in `agreed`, which the record is known to have.
 * After ST_NO_MEMORY, some are marked in `unkept`.
 */
enum fs_status delta_record_store(struct delta_kinds *kinds, struct delta_record *record,
                                  const struct event *event, uint64_t agreed);

static inline const char *delta_text(const struct event *event, const struct event_field *field)
{
    return *(const char *const *)(const void *)((const char *)event + field->offset);
}

static inline size_t delta_value_bytes(const struct event_field *field)
{
    return field->kind == FIELD_BOOL   ? sizeof(bool)
           : field->kind == FIELD_ENUM ? sizeof(unsigned)
                                       : sizeof(int64_t);
}

#endif
