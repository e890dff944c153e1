/*
 * event_delta.c - what both sides of the delta codec do after each event.
 *
 * Why:   a day of a healthy deployment must fit on any disk, and stay text that other programs
 *        read.
 * How:   delta_kinds.h keeps the last event of each kind, and which kind followed it.
 * See:   delta_write.c, delta_read.c; docs/develop/stored-formats.md "Recording"
 */
#include "farshore/core/events/event_delta.h"

#include <string.h>

#include "delta_impl.h"

struct event_delta *event_delta_create(const struct fs_alloc *alloc)
{
    struct event_delta *delta = alloc_zeroed(alloc, 1, sizeof(*delta));
    if (delta != NULL) {
        delta_kinds_init(&delta->kinds, alloc);
        strbuf_init(&delta->run, alloc);
    }
    return delta;
}

void event_delta_reset(struct event_delta *delta)
{
    delta_kinds_clear(&delta->kinds);
    strbuf_reset(&delta->run);
    delta->last = NULL;
    delta->has_stamps = false;
    delta->seq = 0;
    delta->mono_ns = 0;
    delta->at_ns = 0;
    delta->is_done = true;
}

void event_delta_set_wide(struct event_delta *delta, bool is_wide)
{
    delta->kinds.is_wide = is_wide;
}

bool event_delta_is_full(const struct event_delta *delta)
{
    return delta_kinds_are_full(&delta->kinds);
}

void event_delta_destroy(struct event_delta *delta)
{
    if (delta != NULL) {
        delta_kinds_clear(&delta->kinds);
        strbuf_destroy(&delta->run);
        alloc_release(delta->kinds.alloc, delta, sizeof(*delta));
    }
}

bool delta_has_shared(const struct event_info *info)
{
    for (size_t i = 0; i < info->field_count; i++) {
        if (info->fields[i].part == FIELD_SHARED) {
            return true;
        }
    }
    return false;
}

struct delta_pair delta_find(const struct event_delta *delta, const struct event *event)
{
    struct delta_record *expected = delta->last != NULL ? delta->last->next : NULL;
    bool is_expected = expected != NULL && delta_record_is_of(expected, event, false);
    struct delta_pair pair = {.own = is_expected ? expected
                                                 : delta_kinds_find(&delta->kinds, event, false)};
    pair.shared = pair.own != NULL ? pair.own->shared : NULL;
    if (pair.shared == NULL && delta_has_shared(event_info(event->type))) {
        pair.shared = delta_kinds_find(&delta->kinds, event, true);
    }
    return pair;
}

const struct delta_record *delta_record_of(const struct delta_pair *pair,
                                           const struct event_field *field)
{
    return field->part == FIELD_SHARED ? pair->shared : pair->own;
}

uint64_t delta_expected(const struct delta_record *record, const struct event_field *field,
                        int64_t mono_ns)
{
    uint64_t number = 0;
    memcpy(&number, (const char *)&record->event + field->offset, sizeof(number));
    if (field->is_clock && mono_ns > record->event.mono_ns) {
        uint64_t step = (uint64_t)field->step;
        uint64_t passed_ns = (uint64_t)mono_ns - (uint64_t)record->event.mono_ns;
        number += (passed_ns + step / 2) / step * step;
    }
    return number;
}

/* A full cache is not an error, because reader and writer have the same limits. */
static enum fs_status store_in(struct event_delta *delta, const struct event *event,
                               struct delta_record **record, bool is_shared, uint64_t agreed)
{
    if (*record == NULL) {
        enum fs_status status = delta_kinds_add(&delta->kinds, event, is_shared, record);
        if (status != ST_OK) {
            return status == ST_FULL ? ST_OK : status;
        }
    }
    return delta_record_store(&delta->kinds, *record, event, agreed);
}

void delta_follow(struct event_delta *delta, const struct event_info *info,
                  struct delta_record *own)
{
    if (info->is_apart) {
        return;
    }
    if (delta->last != NULL) {
        delta->last->next = own;
    }
    delta->last = own;
}

void delta_stamp(struct event_delta *delta, const struct event *event)
{
    delta->has_stamps = true;
    delta->seq = event->seq;
    delta->mono_ns = event->mono_ns;
    delta->at_ns = event->at_ns;
}

enum fs_status delta_store(struct event_delta *delta, const struct event *event,
                           const struct delta_pair *pair)
{
    struct delta_pair kept = *pair;
    enum fs_status status = store_in(delta, event, &kept.own, false, kept.agreed);
    if (kept.shared != NULL || delta_has_shared(event_info(event->type))) {
        enum fs_status second = store_in(delta, event, &kept.shared, true, kept.agreed);
        status = status_first(status, second);
    }
    if (kept.own != NULL) {
        kept.own->shared = kept.shared;
    }
    delta_follow(delta, event_info(event->type), kept.own);
    delta_stamp(delta, event);
    return status;
}
