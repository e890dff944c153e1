/*
 * state_lines.h - the lines of a snapshot, and the one that closes them.
 */
#ifndef FARSHORE_RECORD_STATE_LINES_H
#define FARSHORE_RECORD_STATE_LINES_H

#include "farshore/record/recorder.h"

/* Fill an empty buffer. False without memory. Thread: one that may read the state. */
bool state_lines_make(const struct recorder_snapshot *state, struct strbuf *out);

#endif
