/*
 * view_value.h - a number as views give it: never without its age and its trust.
 */
#ifndef FARSHORE_CORE_VIEW_VALUE_H
#define FARSHORE_CORE_VIEW_VALUE_H

#include <stdint.h>

#include "farshore/core/formats/names.h"

#define VIEW_HISTORY 12 /* cells of the small bars: the last 60 s in steps of 5 s */

/* A number with its age and trust. Never print the number alone. */
struct value {
    int64_t number;
    int64_t age_ns;
    enum trust trust; /* TRUST_UNKNOWN: number means nothing */
};

#endif
