/*
 * printed.h - numbers as parts of a joined text. A result is valid as long as its struct.
 */
#ifndef FARSHORE_CORE_PRINTED_H
#define FARSHORE_CORE_PRINTED_H

#include "farshore/base/duration.h"
#include "farshore/base/number.h"

struct ready_number {
    char text[DURATION_TEXT_BYTES];
};

static inline const char *ready_print(struct ready_number *room, int64_t number)
{
    (void)number_print_grouped(room->text, number);
    return room->text;
}

static inline const char *ready_print_bytes(struct ready_number *room, int64_t bytes)
{
    (void)number_print_bytes(room->text, bytes);
    return room->text;
}

static inline const char *ready_print_time(struct ready_number *room, int64_t ns)
{
    if (ns < 100 * NS_PER_MS) {
        (void)duration_print_rtt(room->text, ns);
    } else {
        (void)duration_print_lag(room->text, ns);
    }
    return room->text;
}

#endif
