/*
 * problems.c - a bounded list of messages about a file's damage.
 *
 * Rules: duplicates are dropped; messages beyond RECORDING_PROBLEMS are only counted.
 */
#include "problems.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void problems_add(struct problems *problems, const char *format, ...)
{
    char text[PROBLEM_BYTES];
    size_t kept = problems->count < RECORDING_PROBLEMS ? problems->count : RECORDING_PROBLEMS;
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    for (size_t i = 0; i < kept; i++) {
        if (strcmp(problems->text[i], text) == 0) {
            return;
        }
    }
    if (problems->count < RECORDING_PROBLEMS) {
        memcpy(problems->text[problems->count], text, sizeof(text));
    }
    problems->count++;
}
