/*
 * state_text.h - a frame's snapshot as it stands in the frame.
 */
#ifndef FARSHORE_RECORD_STATE_TEXT_H
#define FARSHORE_RECORD_STATE_TEXT_H

#include "farshore/base/strbuf.h"
#include "farshore/record/recorder.h"

/* Append the state's lines and the one that closes them. Check out->has_failed. */
void state_text_put(const struct recorder_source *source, struct strbuf *out);

#endif
