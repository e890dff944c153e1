/*
 * replayed.h - detect messages that a stream stored twice because its servers replayed their log.
 */
#ifndef FARSHORE_ACTIONS_REPLAYED_H
#define FARSHORE_ACTIONS_REPLAYED_H

#include "actions/streams/stream_reader.h"

#define REPLAYED_MOST 10000 /* messages that are remembered */

struct replayed;

/* NULL without memory. free: NULL is fine. */
struct replayed *replayed_new(void);
void replayed_free(struct replayed *replayed);

/* Pass messages in order, with or without payloads. True if this one repeats an earlier one. */
bool replayed_take(struct replayed *replayed, const struct stream_message *message);

#endif
