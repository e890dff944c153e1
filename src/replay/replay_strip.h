/*
 * replay_strip.h - the columns of a recording's timeline, from its index alone.
 */
#ifndef FARSHORE_REPLAY_REPLAY_STRIP_H
#define FARSHORE_REPLAY_REPLAY_STRIP_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/core/json.h"
#include "farshore/record/recording.h"
#include "farshore/ui/replay_view.h"

/*
 * Fill window->columns columns.
 *
 * first_mono_ns  of the recording's first event: window->from_ns counts from there.
 * Cost           one pass over the index; nothing of the file is read.
 */
void replay_strip_fill(const struct recording *recording, int64_t first_mono_ns,
                       const struct ui_replay_window *window, struct ui_replay_column *columns);

#define REPLAY_REGION_BYTES 64

/* "rg1 OK -> SUSPECT", as incident_of() writes it for the index; false when it is no such text. */
bool replay_parse_verdict(const char *text, char region[REPLAY_REGION_BYTES], enum verdict *before,
                          enum verdict *after);

/* One member of "verdicts" in a frame's summary, for a JSON_AS_MAP() function. */
bool replay_read_verdict(struct json_reader *in, char region[REPLAY_REGION_BYTES],
                         enum verdict *verdict);

#endif
