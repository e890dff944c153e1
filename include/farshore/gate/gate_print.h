/*
 * gate_print.h - a line of the gate's or the watcher's log.
 */
#ifndef FARSHORE_GATE_GATE_PRINT_H
#define FARSHORE_GATE_GATE_PRINT_H

#include <stdio.h>

/* Cleans the text, adds the time unless out is the systemd journal, and flushes it. Thread: any. */
__attribute__((format(printf, 2, 3))) void gate_print(FILE *out, const char *format, ...);

#endif
