/*
 * replayed.h - messages that a stream has once more, for its servers went through their log again.
 */
#ifndef FARSHORE_ACTIONS_REPLAYED_H
#define FARSHORE_ACTIONS_REPLAYED_H

#include <stdbool.h>

#include "actions/stream/stream_reader.h"

#define REPLAYED_MOST 10000 /* so far back it looks */

struct replayed;

/* NULL without memory. free: NULL is fine. */
struct replayed *replayed_new(void);
void replayed_free(struct replayed *replayed);

/* The stream's next message, in its order: did it have the same before? One without payload counts as well. */
bool replayed_take(struct replayed *replayed, const struct stream_message *message);

#endif
