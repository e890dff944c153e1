/*
 * event_table.h - each event type's name and fields, as data.
 *
 * The tables drive the JSON codecs in both directions, the copying of events between threads, and the
 * model. Each source in src/core/events describes its own types.
 */
#ifndef FARSHORE_CORE_EVENT_TABLE_H
#define FARSHORE_CORE_EVENT_TABLE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/events/event.h"
#include "farshore/core/formats/names.h"

enum field_kind {
    FIELD_BOOL,
    FIELD_I64,
    FIELD_U64,
    FIELD_ENUM,
    FIELD_TEXT,
};

enum field_unit {
    UNIT_NONE,
    UNIT_NS,     /* a duration */
    UNIT_UTC_NS, /* a point in time, nanoseconds since 1970 */
    UNIT_BYTES,
    UNIT_MSGS,
    UNIT_SEQ,
    UNIT_COUNT,
    UNIT_MILLI_PCT,
};

/*
 * A field's role in delta encoding. Events of one type with equal KEY and TELLER fields form a
 * series, and a recording omits the fields that have not changed since the previous event of the
 * series.
 */
enum field_part {
    FIELD_VALUE,
    FIELD_KEY,    /* identifies the event's subject */
    FIELD_TELLER, /* identifies the reporter; a subject may have several */
    FIELD_SHARED, /* a value on which reporters usually agree */
};

struct event_field {
    const char *name;               /* key in JSON; carries its unit: "rtt_ns" */
    int64_t step;                   /* rounding step of a noisy number; else 0 */
    size_t offset;                  /* in struct event */
    const struct name_table *names; /* of FIELD_ENUM */
    enum field_kind kind;
    enum field_unit unit;
    enum field_part part;
    bool is_clock; /* advances with time */
};

struct model;

struct event_info {
    const char *name; /* "server", "meta_peer"… */
    const struct event_field *fields;
    size_t field_count;
    size_t body_bytes;
    /* Update the model. NULL: the event is only recorded. */
    void (*apply)(struct model *model, const struct event *event);
    /* Offsets of the account's name and key in struct event; 0: it has none. */
    size_t account_at, account_key_at;
    enum event_type type;
    bool is_apart;        /* newer than recording format 1: may be unknown to a reader */
    bool affects_mirrors; /* advances model_mirrors_revision() */
    bool is_of_screen;    /* advances neither the model's time nor its revision */
};

/* Never NULL for a type below EVENT_TYPES. */
const struct event_info *event_info(enum event_type type);

/*
 * Round each field that has a `step` to a multiple of it. The bus does this before it delivers an
 * event, because finer noise matters to no rule and would fill recordings.
 *
 * Durations are rounded to the nearest step, but never from positive to 0. Timestamps are
 * truncated.
 */
void event_round(struct event *event);

#endif
