/*
 * event_table.h - each event type's name and fields, as data.
 *
 * The tables drive the JSON codecs in both directions, the copying of events between threads, and the
 * model. Each source in src/core/sources describes its own types.
 */
#ifndef FARSHORE_CORE_EVENT_TABLE_H
#define FARSHORE_CORE_EVENT_TABLE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/event.h"
#include "farshore/core/names.h"

enum field_kind {
    FIELD_BOOL,
    FIELD_I64,
    FIELD_U64,
    FIELD_ENUM,
    FIELD_TEXT,
};

enum field_unit {
    UNIT_NONE,
    UNIT_NS,     /* a length of time */
    UNIT_UTC_NS, /* a point in time, nanoseconds since 1970 */
    UNIT_BYTES,
    UNIT_MSGS,
    UNIT_SEQ,
    UNIT_COUNT,
    UNIT_MILLI_PCT,
};

/*
 * What a field is to the event. Events of a type that agree in all KEYs and TELLERs are of one
 * kind: a recording leaves out what has not changed since the last of its kind.
 */
enum field_part {
    FIELD_VALUE,
    FIELD_KEY,    /* names what the event is about */
    FIELD_TELLER, /* names who says so; others may say the same of it */
    FIELD_SHARED, /* a value that all tellers mostly agree about */
};

struct event_field {
    const char *name; /* key in JSON; carries its unit: "rtt_ns" */
    int64_t step;  /* of a number that moves all the time: told in whole steps; 0 of all others */
    size_t offset; /* in struct event */
    const struct name_table *names; /* of FIELD_ENUM */
    enum field_kind kind;
    enum field_unit unit;
    enum field_part part;
    bool is_clock; /* it moves with the time that passes */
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
    bool is_apart;        /* newer than format 1 of recordings: a reader may not know it */
    bool affects_mirrors; /* advances model_mirrors_revision() */
    bool
        is_of_screen; /* about our own screen: advances neither the model's time nor its revision */
};

/* Never NULL for a type below EVENT_TYPES. */
const struct event_info *event_info(enum event_type type);

/*
 * Round the numbers that have a step to whole ones: the bus does so before anybody sees an event.
 *
 * What is finer is noise that no rule looks at, and would be most of a recording. Lengths are
 * rounded to the nearest step, and never to 0 from above it; points in time are cut.
 */
void event_round(struct event *event);

#endif
