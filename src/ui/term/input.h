/*
 * input.h - bytes from the terminal as keys, pastes and answers. A pure state machine.
 *
 * Time belongs to the caller: input_timeout_ms() says how long a half-read sequence may wait
 * (25 ms for an ESC that may be a key of its own, 1 s for the next bytes of a paste), and
 * input_expire() ends the wait. Sequences that mean nothing here are dropped, never shown as keys.
 *
 * A paste has one end, ESC[201~. A way that stands still in the middle of it must not turn the rest
 * into keys, and stands still for long just when a region fails; so silence alone ends it only
 * after a minute, when a connection that still lives would have gone on. Should the end be lost,
 * <Esc> typed alone gives up at once: an ESC by itself after a silent second, and silence after it.
 *
 * A report (background colour, mode, mouse) can be split by such a stall too. Its beginning is
 * remembered, so that its rest is never keys. Only a split right after its first byte shows: that
 * ESC cannot be told from the key.
 */
#ifndef FARSHORE_UI_PRIVATE_INPUT_H
#define FARSHORE_UI_PRIVATE_INPUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/ui/keymap.h"

#define INPUT_SEQUENCE_BYTES 64
#define INPUT_PASTE_BYTES 4096 /* what a prompt could ever use; the rest is counted */

enum input_mouse {
    MOUSE_CLICK, /* the left button went down */
    MOUSE_WHEEL_UP,
    MOUSE_WHEEL_DOWN
};

struct input_sink {
    void *context;
    /* A key by its name ("P", "<Ctrl-l>"), as in keymaps. */
    void (*key)(void *context, const char *key);
    /* A whole paste, any bytes; lost_bytes of it found no room. */
    void (*paste)(void *context, const char *bytes, size_t count, size_t lost_bytes);
    /* A paste stands still for a second, or was given up: nothing of it is taken. */
    void (*stall)(void *context, bool is_given_up);
    /* The terminal's answer to DECRQM: setting is 0 (unknown mode) to 4. */
    void (*mode)(void *context, int mode, int setting);
    /* The terminal's answer to OSC 11: dark or light. */
    void (*background)(void *context, enum theme_background background);
    /* The mouse, at a cell counted from 0. */
    void (*mouse)(void *context, enum input_mouse what, int x, int y);
};

enum input_state {
    INPUT_GROUND,
    INPUT_UTF8,
    INPUT_ESCAPE,  /* after ESC */
    INPUT_CSI,     /* after ESC [ */
    INPUT_LINUX,   /* after ESC [ [ */
    INPUT_SS3,     /* after ESC O */
    INPUT_STRING,  /* OSC, DCS, APC, PM, SOS: until ST or BEL */
    INPUT_X10,     /* after ESC [ M: the three bytes of an old-style mouse report */
    INPUT_BRACKET, /* [ or ] after an ESC that timed out: a key, or the rest of a report */
    INPUT_PASTE
};

struct input {
    enum input_state state;
    char sequence[INPUT_SEQUENCE_BYTES]; /* parameters so far, or a UTF-8 character */
    size_t used;
    size_t wanted;         /* bytes of the UTF-8 character */
    bool has_overflow;     /* the sequence is longer than anything known: drop it */
    bool is_string_escape; /* an ESC was seen inside a string */
    char introducer;       /* the byte after ESC */
    bool is_late;          /* the report stalled, and its rest is awaited */
    char cut;              /* a sequence timed out after ESC, [ or ], or before the end of ST */
    size_t paste_count, paste_lost;
    size_t paste_fresh;    /* bytes since input_expire() */
    unsigned paste_stalls; /* calls of it in a row without one */
    char paste[INPUT_PASTE_BYTES];
};

void input_init(struct input *input);

void input_feed(struct input *input, const struct input_sink *sink, const char *bytes,
                size_t count);

/* How long until input_expire() is due; 0 when nothing waits. */
int input_timeout_ms(const struct input *input);

/* The wait is over: a lone ESC is the key <Esc>; a paste goes on waiting, as above. */
void input_expire(struct input *input, const struct input_sink *sink);

#endif
