/*
 * event_fields.h - what the lines of event_table*.c are made of.
 *
 * Each macro takes the struct's name and the member, and works out offset and key.
 */
#ifndef FARSHORE_CORE_EVENT_FIELDS_H
#define FARSHORE_CORE_EVENT_FIELDS_H

#include <stddef.h>

#include "farshore/core/event_table.h"

/* Types of event_table_handover.c. */
#define EVENT_PAST_FIRST EVT_PAST_SERVER
#define EVENT_PAST_LAST EVT_OBSERVER
extern const struct event_info event_infos_past[EVENT_PAST_LAST - EVENT_PAST_FIRST + 1];

/* Types of event_table_run.c. */
#define EVENT_RUN_FIRST EVT_RUN
#define EVENT_RUN_LAST EVT_STREAM_END
extern const struct event_info event_infos_run[EVENT_RUN_LAST - EVENT_RUN_FIRST + 1];

/* Types of event_table_dns.c. */
#define EVENT_DNS_FIRST EVT_DNS_RECORD
#define EVENT_DNS_LAST EVT_DNS_ANSWER
extern const struct event_info event_infos_dns[EVENT_DNS_LAST - EVENT_DNS_FIRST + 1];

#define AT(type, member) offsetof(struct event, u.type.member)
#define FIELD(type, member, of_kind, of_unit, of_names, of_part, of_step)                          \
    {                                                                                              \
        .name = #member, .kind = (of_kind), .unit = (of_unit), .offset = AT(type, member),         \
        .names = (of_names), .part = (of_part), .step = (of_step)                                  \
    }
#define TEXT(type, member) FIELD(type, member, FIELD_TEXT, UNIT_NONE, NULL, FIELD_VALUE, 0)
#define BOOL(type, member) FIELD(type, member, FIELD_BOOL, UNIT_NONE, NULL, FIELD_VALUE, 0)
#define I64(type, member, of_unit) FIELD(type, member, FIELD_I64, of_unit, NULL, FIELD_VALUE, 0)
#define U64(type, member) FIELD(type, member, FIELD_U64, UNIT_NONE, NULL, FIELD_VALUE, 0)
#define ENUM(type, member, table)                                                                  \
    FIELD(type, member, FIELD_ENUM, UNIT_NONE, &(table), FIELD_VALUE, 0)

/* Numbers that move all the time, in steps that are as fine as they mean anything. */
#define MOVES(type, member, of_unit, of_step)                                                      \
    FIELD(type, member, FIELD_I64, of_unit, NULL, FIELD_VALUE, of_step)
#define CLOCK(type, member, of_unit, of_step)                                                      \
    {                                                                                              \
        .name = #member, .kind = FIELD_I64, .unit = (of_unit), .offset = AT(type, member),         \
        .part = FIELD_VALUE, .step = (of_step), .is_clock = true                                   \
    }
#define SHARED_MOVES(type, member, of_unit, of_step)                                               \
    FIELD(type, member, FIELD_I64, of_unit, NULL, FIELD_SHARED, of_step)
#define SHARED_MOVES_U64(type, member, of_unit)                                                    \
    FIELD(type, member, FIELD_U64, of_unit, NULL, FIELD_SHARED, 1)
#define RTT_STEP (100 * NS_PER_US)

/* What an event is about. */
#define KEY_TEXT(type, member) FIELD(type, member, FIELD_TEXT, UNIT_NONE, NULL, FIELD_KEY, 0)
#define KEY_BOOL(type, member) FIELD(type, member, FIELD_BOOL, UNIT_NONE, NULL, FIELD_KEY, 0)
#define KEY_ENUM(type, member, table)                                                              \
    FIELD(type, member, FIELD_ENUM, UNIT_NONE, &(table), FIELD_KEY, 0)

/* Who says so of a thing that several see, and what they all see alike. */
#define TELLER(type, member) FIELD(type, member, FIELD_TEXT, UNIT_NONE, NULL, FIELD_TELLER, 0)
#define SHARED_TEXT(type, member) FIELD(type, member, FIELD_TEXT, UNIT_NONE, NULL, FIELD_SHARED, 0)
#define SHARED_BOOL(type, member) FIELD(type, member, FIELD_BOOL, UNIT_NONE, NULL, FIELD_SHARED, 0)
#define SHARED_I64(type, member, of_unit)                                                          \
    FIELD(type, member, FIELD_I64, of_unit, NULL, FIELD_SHARED, 0)
#define SHARED_U64(type, member, of_unit)                                                          \
    FIELD(type, member, FIELD_U64, of_unit, NULL, FIELD_SHARED, 0)

#define INFO(type, text)                                                                           \
    {                                                                                              \
        .name = #type, .help = (text), .fields = type##_fields,                                    \
        .field_count = sizeof(type##_fields) / sizeof(type##_fields[0])                            \
    }
/* Of a type that came after format 1 of recordings. */
#define INFO_APART(type, text)                                                                     \
    {                                                                                              \
        .name = #type, .help = (text), .fields = type##_fields,                                    \
        .field_count = sizeof(type##_fields) / sizeof(type##_fields[0]), .is_apart = true          \
    }

#endif
