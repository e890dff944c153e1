/*
 * problems.h - a bounded list of messages about a file's damage.
 */
#ifndef FARSHORE_RECORD_PROBLEMS_H
#define FARSHORE_RECORD_PROBLEMS_H

#include <stddef.h>

#include "farshore/record/recording.h"

#define PROBLEM_BYTES 160

struct problems {
    char text[RECORDING_PROBLEMS][PROBLEM_BYTES];
    size_t count; /* may exceed those stored */
};

void problems_add(struct problems *problems, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
