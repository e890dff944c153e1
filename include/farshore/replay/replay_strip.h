/*
 * replay_strip.h - the verdicts and marks of a recording, from its index alone.
 */
#ifndef FARSHORE_REPLAY_REPLAY_STRIP_H
#define FARSHORE_REPLAY_REPLAY_STRIP_H

#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/core/util/json.h"
#include "farshore/record/recording.h"

struct chart;

/* Replace the chart's outline. It takes one pass over the index; nothing of the file is read. */
void replay_strip_outline(const struct recording *recording, struct chart *chart);

#define REPLAY_REGION_BYTES 64

/* "rg1 OK -> SUSPECT", as incident_of() writes it for the index; false when it is no such text. */
bool replay_parse_verdict(const char *text, char region[REPLAY_REGION_BYTES], enum verdict *before,
                          enum verdict *after);

/* One member of "verdicts" in a frame's summary, for a JSON_AS_MAP() function. */
bool replay_read_verdict(struct json_reader *in, char region[REPLAY_REGION_BYTES],
                         enum verdict *verdict);

#endif
