/*
 * delta_kinds.c - the delta codec's cache of the last event of each kind.
 *
 * How:   records in a growing table, found by a hash of type and keys.
 * Rules: limits depend only on the events, never on memory or time, so reader and writer agree.
 * See:   docs/develop/stored-formats.md "Recording"; tests/unit/core/codec/test_event_delta.c
 */
#include "delta_kinds.h"

#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"

#define FIRST_RECORDS 64U

void delta_kinds_init(struct delta_kinds *kinds, const struct fs_alloc *alloc)
{
    memset(kinds, 0, sizeof(*kinds));
    kinds->alloc = alloc;
}

static uint32_t most_records(const struct delta_kinds *kinds)
{
    return kinds->is_wide ? DELTA_WIDE_KINDS : DELTA_KINDS;
}

static size_t most_texts_bytes(const struct delta_kinds *kinds)
{
    return kinds->is_wide ? DELTA_WIDE_TEXTS_BYTES : DELTA_TEXTS_BYTES;
}

bool delta_kinds_are_full(const struct delta_kinds *kinds)
{
    return kinds->count == most_records(kinds) ||
           kinds->texts_bytes + DELTA_TEXT_BYTES >= most_texts_bytes(kinds);
}

/* ---- texts ---- */

static void release_text(struct delta_kinds *kinds, struct event *event,
                         const struct event_field *field)
{
    const char *text = delta_text(event, field);
    if (text != NULL) {
        char *own = NULL;
        memcpy(&own, (char *)event + field->offset, sizeof(own));
        kinds->texts_bytes -= strlen(text) + 1;
        alloc_release(kinds->alloc, own, strlen(text) + 1);
        own = NULL;
        memcpy((char *)event + field->offset, &own, sizeof(own));
    }
}

/* Returns ST_FULL if the text exceeds the cache limits. */
static enum fs_status cache_text(struct delta_kinds *kinds, struct event *event,
                                 const struct event_field *field, const char *text)
{
    if (text == NULL) {
        release_text(kinds, event, field);
        return ST_OK;
    }
    const char *old = delta_text(event, field);
    size_t bytes = strlen(text) + 1;
    size_t others = kinds->texts_bytes - (old != NULL ? strlen(old) + 1 : 0);
    bool is_refused = bytes > DELTA_TEXT_BYTES + 1 || others + bytes > most_texts_bytes(kinds);
    char *copy = is_refused ? NULL : alloc_text(kinds->alloc, text);
    release_text(kinds, event, field);
    if (copy == NULL) {
        return is_refused ? ST_FULL : ST_NO_MEMORY;
    }
    memcpy((char *)event + field->offset, &copy, sizeof(copy));
    kinds->texts_bytes += bytes;
    return ST_OK;
}

/* ---- records ---- */

static bool is_key(const struct event_field *field, bool is_shared)
{
    return field->part == FIELD_KEY || (field->part == FIELD_TELLER && !is_shared);
}

bool delta_record_holds(const struct delta_record *record, const struct event_field *field)
{
    return field->part == (record->is_shared ? FIELD_SHARED : FIELD_VALUE);
}

static bool same_value(const struct event *a, const struct event *b,
                       const struct event_field *field)
{
    if (field->kind == FIELD_TEXT) {
        return text_equal(delta_text(a, field), delta_text(b, field));
    }
    return memcmp((const char *)a + field->offset, (const char *)b + field->offset,
                  delta_value_bytes(field)) == 0;
}

bool delta_record_agrees(const struct delta_record *record, const struct event *event,
                         const struct event_info *info, size_t field)
{
    return (record->unkept >> field & 1) == 0 &&
           same_value(&record->event, event, &info->fields[field]);
}

static void free_record(struct delta_kinds *kinds, struct delta_record *record)
{
    const struct event_info *info = event_info(record->event.type);
    for (size_t i = 0; i < info->field_count; i++) {
        if (info->fields[i].kind == FIELD_TEXT) {
            release_text(kinds, &record->event, &info->fields[i]);
        }
    }
    alloc_release(kinds->alloc, record, sizeof(*record));
}

void delta_kinds_clear(struct delta_kinds *kinds)
{
    for (uint32_t i = 0; i < kinds->count; i++) {
        free_record(kinds, kinds->places[i].record);
    }
    alloc_release(kinds->alloc, kinds->places, kinds->capacity * sizeof(*kinds->places));
    index_destroy(&kinds->index, kinds->alloc);
    delta_kinds_init(kinds, kinds->alloc);
}

static uint64_t hash_keys(const struct event *event, bool is_shared)
{
    const struct event_info *info = event_info(event->type);
    uint64_t hash = hash_u64(HASH_SEED, (uint64_t)event->type * 2 + (is_shared ? 1 : 0));
    for (size_t i = 0; i < info->field_count; i++) {
        const struct event_field *field = &info->fields[i];
        if (!is_key(field, is_shared)) {
            continue;
        }
        if (field->kind == FIELD_TEXT) {
            hash = hash_text(hash, delta_text(event, field));
        } else {
            hash = hash_bytes(hash, (const char *)event + field->offset, delta_value_bytes(field));
        }
    }
    return hash_finish(hash);
}

bool delta_record_is_of(const struct delta_record *record, const struct event *event,
                        bool is_shared)
{
    const struct event_info *info = event_info(event->type);
    if (record->event.type != event->type || record->is_shared != is_shared) {
        return false;
    }
    for (size_t i = 0; i < info->field_count; i++) {
        if (is_key(&info->fields[i], is_shared) &&
            !same_value(&record->event, event, &info->fields[i])) {
            return false;
        }
    }
    return true;
}

struct wanted {
    const struct delta_kinds *kinds;
    const struct event *event;
    bool is_shared;
};

static bool is_of_kind(const void *context, uint32_t row)
{
    const struct wanted *wanted = context;
    return delta_record_is_of(wanted->kinds->places[row].record, wanted->event, wanted->is_shared);
}

struct delta_record *delta_kinds_numbered(const struct delta_kinds *kinds, uint64_t number)
{
    return number > 0 && number <= kinds->kinds ? kinds->places[number - 1].numbered : NULL;
}

struct delta_record *delta_kinds_find(const struct delta_kinds *kinds, const struct event *event,
                                      bool is_shared)
{
    const struct wanted wanted = {kinds, event, is_shared};
    uint32_t row = index_find(&kinds->index, hash_keys(event, is_shared), is_of_kind, &wanted);
    return row != ROW_NONE ? kinds->places[row].record : NULL;
}

static bool reserve_record(struct delta_kinds *kinds)
{
    if (kinds->count < kinds->capacity) {
        return true;
    }
    uint32_t capacity = kinds->capacity > 0 ? kinds->capacity * 2 : FIRST_RECORDS;
    void *block = kinds->alloc->resize(kinds->alloc->context, kinds->places,
                                       kinds->capacity * sizeof(*kinds->places),
                                       capacity * sizeof(*kinds->places));
    if (block != NULL) {
        kinds->places = block;
        kinds->capacity = capacity;
    }
    return block != NULL;
}

/* Copy the keys; ST_FULL if one is too long to cache. */
static enum fs_status take_keys(struct delta_kinds *kinds, struct delta_record *record,
                                const struct event *event)
{
    const struct event_info *info = event_info(event->type);
    FS_ASSERT(info->field_count <= DELTA_FIELDS);
    for (size_t i = 0; i < info->field_count; i++) {
        const struct event_field *field = &info->fields[i];
        if (!is_key(field, record->is_shared)) {
            continue;
        }
        if (field->kind == FIELD_TEXT) {
            TRY(cache_text(kinds, &record->event, field, delta_text(event, field)));
        } else {
            memcpy((char *)&record->event + field->offset, (const char *)event + field->offset,
                   delta_value_bytes(field));
        }
    }
    return ST_OK;
}

/* One bit a field. */
static uint64_t held_fields(const struct delta_record *record)
{
    const struct event_info *info = event_info(record->event.type);
    uint64_t held = 0;
    for (size_t i = 0; i < info->field_count; i++) {
        held |= delta_record_holds(record, &info->fields[i]) ? UINT64_C(1) << i : 0;
    }
    return held;
}

enum fs_status delta_kinds_add(struct delta_kinds *kinds, const struct event *event, bool is_shared,
                               struct delta_record **out)
{
    *out = NULL;
    if (kinds->count == most_records(kinds)) {
        return ST_FULL;
    }
    struct delta_record *record = alloc_zeroed(kinds->alloc, 1, sizeof(*record));
    if (record == NULL || !reserve_record(kinds)) {
        alloc_release(kinds->alloc, record, sizeof(*record));
        return ST_NO_MEMORY;
    }
    record->event.type = event->type;
    record->is_shared = is_shared;
    record->unkept = held_fields(record);
    enum fs_status status = take_keys(kinds, record, event);
    if (status == ST_OK &&
        !index_add(&kinds->index, kinds->alloc, hash_keys(event, is_shared), kinds->count)) {
        status = ST_NO_MEMORY;
    }
    if (status != ST_OK) {
        free_record(kinds, record);
        return status;
    }
    kinds->places[kinds->count++].record = record;
    if (!is_shared && !event_info(event->type)->is_apart) {
        kinds->places[kinds->kinds++].numbered = record;
        record->number = kinds->kinds;
    }
    *out = record;
    return ST_OK;
}

enum fs_status delta_record_store(struct delta_kinds *kinds, struct delta_record *record,
                                  const struct event *event, uint64_t agreed)
{
    const struct event_info *info = event_info(event->type);
    enum fs_status status = ST_OK;
    record->event.mono_ns = event->mono_ns;
    for (size_t i = 0; i < info->field_count; i++) {
        const struct event_field *field = &info->fields[i];
        if ((agreed >> i & 1) != 0 || !delta_record_holds(record, field) ||
            delta_record_agrees(record, event, info, i)) {
            continue;
        }
        enum fs_status kept = ST_OK;
        if (field->kind == FIELD_TEXT) {
            kept = cache_text(kinds, &record->event, field, delta_text(event, field));
            status = kept == ST_NO_MEMORY ? kept : status;
        } else {
            memcpy((char *)&record->event + field->offset, (const char *)event + field->offset,
                   delta_value_bytes(field));
        }
        uint64_t bit = UINT64_C(1) << i;
        record->unkept = kept == ST_OK ? record->unkept & ~bit : record->unkept | bit;
    }
    return status;
}
