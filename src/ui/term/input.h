/*
 * input.h - a pure state machine that decodes terminal input into keys, pastes and reports.
 *
 * The caller owns the timer: input_timeout_ms() is how long an incomplete sequence may wait (25 ms
 * after an ESC, 1 s in a paste), and input_expire() ends the wait. Unknown sequences are dropped.
 *
 * A paste ends with ESC[201~. The connection may stall in a paste, especially during an outage, and
 * the rest must not become keys. So silence ends a paste only after a minute. If the end marker is
 * lost, <Esc> cancels the paste: a lone ESC with a second of silence before and after it.
 *
 * A stall can also split a report (background colour, mode, mouse). Its start is remembered, so its
 * rest never becomes keys. Only a split right after the ESC is visible, as an <Esc> key.
 */
#ifndef FARSHORE_UI_PRIVATE_INPUT_H
#define FARSHORE_UI_PRIVATE_INPUT_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/ui/keymap.h"

#define INPUT_SEQUENCE_BYTES 64
#define INPUT_PASTE_BYTES 4096 /* more than any prompt holds; the rest is counted */

enum input_mouse {
    MOUSE_CLICK, /* the left button went down */
    MOUSE_WHEEL_UP,
    MOUSE_WHEEL_DOWN
};

struct input_sink {
    void *context;
    /* A key by its name ("P", "<Ctrl-l>"), as in keymaps. */
    void (*key)(void *context, const char *key);
    /* A whole paste of arbitrary bytes; lost_bytes more did not fit. */
    void (*paste)(void *context, const char *bytes, size_t count, size_t lost_bytes);
    /* A paste has stalled for a second, or was abandoned and discarded. */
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
    unsigned paste_stalls; /* consecutive input_expire() calls without a byte */
    char paste[INPUT_PASTE_BYTES];
};

void input_init(struct input *input);

void input_feed(struct input *input, const struct input_sink *sink, const char *bytes,
                size_t count);

/* How long until input_expire() is due; 0 when nothing waits. */
int input_timeout_ms(const struct input *input);

/* The timeout has passed: a lone ESC becomes <Esc>; a paste keeps waiting, as described above. */
void input_expire(struct input *input, const struct input_sink *sink);

#endif
