/*
 * tape.c - an array of decoded events, with their texts.
 *
 * Why:   stepping back must not decode the frame again for each step.
 * How:   events are copied whole; recently copied texts are shared.
 */
#include "tape.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/core/events/event_codec.h"
#include "farshore/core/events/event_delta.h"
#include "farshore/core/events/event_table.h"

#define FIELDS_MOST 32
/* Of one event: those that its line spells, and those that it leaves out. */
#define EVENT_MOST_BYTES (EVENT_TEXT_BYTES + FIELDS_MOST * (DELTA_TEXT_BYTES + 1))

bool tape_init(struct tape *tape)
{
    memset(tape, 0, sizeof(*tape));
    tape->events = malloc(TAPE_EVENTS * sizeof(*tape->events));
    tape->texts = malloc(TAPE_TEXT_BYTES);
    tape->seen = calloc(TAPE_SEEN, sizeof(*tape->seen));
    return tape->events != NULL && tape->texts != NULL && tape->seen != NULL;
}

void tape_destroy(struct tape *tape)
{
    free(tape->events);
    free(tape->texts);
    free(tape->seen);
    *tape = (struct tape){.events = NULL};
}

void tape_clear(struct tape *tape)
{
    tape->count = 0;
    tape->text_bytes = 0;
    memset(tape->seen, 0, TAPE_SEEN * sizeof(*tape->seen));
}

static const char *intern_text(struct tape *tape, const char *text)
{
    struct tape_text *seen = &tape->seen[(uintptr_t)text / 16 % TAPE_SEEN];
    if (seen->from == text && strcmp(seen->copy, text) == 0) {
        return seen->copy;
    }
    size_t length = strlen(text);
    FS_ASSERT(tape->text_bytes + length < TAPE_TEXT_BYTES);
    char *copy = tape->texts + tape->text_bytes;
    memcpy(copy, text, length + 1);
    tape->text_bytes += length + 1;
    *seen = (struct tape_text){text, copy};
    return copy;
}

void tape_put(struct tape *tape, const struct event *event)
{
    const struct event_info *info = event_info(event->type);
    struct event *to = &tape->events[tape->count++];
    *to = *event;
    for (size_t i = 0; i < info->field_count; i++) {
        const char *text = NULL;
        char *at = (char *)to + info->fields[i].offset;
        if (info->fields[i].kind != FIELD_TEXT) {
            continue;
        }
        memcpy(&text, at, sizeof(text));
        if (text != NULL) {
            text = intern_text(tape, text);
            memcpy(at, &text, sizeof(text));
        }
    }
}

bool tape_has_room(const struct tape *tape)
{
    return tape->count < TAPE_EVENTS && tape->text_bytes + EVENT_MOST_BYTES <= TAPE_TEXT_BYTES;
}
