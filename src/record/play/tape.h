/*
 * tape.h - decoded events in a row, with their texts: a part of a frame that can be walked both ways.
 */
#ifndef FARSHORE_RECORD_TAPE_H
#define FARSHORE_RECORD_TAPE_H

#include <stddef.h>

#include "farshore/core/events/event.h"

#define TAPE_EVENTS 16384
#define TAPE_TEXT_BYTES ((size_t)2 << 20)
#define TAPE_SEEN 4096 /* slots in the cache of copied texts */

/* A text's address and its copy. The decoder returns the same pointers repeatedly. */
struct tape_text {
    const char *from, *copy;
};

struct tape {
    struct event *events;
    size_t count;
    char *texts;
    size_t text_bytes;
    struct tape_text *seen;
};

/* The memory is taken at once and touched as it fills. */
bool tape_init(struct tape *tape);
void tape_destroy(struct tape *tape);

void tape_clear(struct tape *tape);

/* There must be room. */
void tape_put(struct tape *tape, const struct event *event);

/* Would another event of any size fit? */
bool tape_has_room(const struct tape *tape);

#endif
