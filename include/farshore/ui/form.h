/*
 * form.h - a form over the screen: what the app asks before, while and after the world is changed.
 *
 * The app fills a plain struct and hands it over as often as it knows more; ui draws it, takes every
 * key while it is open, and answers through struct ui_requests. Nothing is decided here: what a form
 * confirms is checked again by whoever acts.
 *
 *   - Cancel has the focus when a form opens; no single key confirms anything.
 *   - A text that is wanted word for word must be typed: a paste is refused, and so is what comes
 *     faster than anyone types.
 *   - There is no form over another time, and none on the wallboard.
 *
 * Thread  loop thread only.
 */
#ifndef FARSHORE_UI_FORM_H
#define FARSHORE_UI_FORM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/names.h"

#define FORM_LINES 160
#define FORM_CHOICES 6
#define FORM_TEXT_BYTES 512

struct ui;

struct ui_form_line {
    enum severity severity;
    char mark[16]; /* first column: "STOP", "You lose"; "" continues the one above */
    char name[40]; /* second column: "G4"; "" none, and the text begins there */
    char title
        [40]; /* a guard's or phase's name: a column where there is room, else before the text */
    char text[256];
    int64_t age_ns;       /* of what it says; -1 none */
    bool is_minor;        /* cut to one row when the form does not fit; blank lines go then, too */
    uint64_t done, total; /* a progress bar before the text; total 0 none */
};

/* A key that answers at once: only for what changes nothing, or goes on with what was confirmed. */
struct ui_form_choice {
    char key; /* 'r' */
    char text[96];
};

struct ui_form {
    char title[96];
    struct ui_form_line lines[FORM_LINES]; /* the most important ones first */
    size_t line_count;
    size_t pinned;  /* so many of the first lines stay where they are while the others scroll */
    size_t follow;  /* this line is kept in view until somebody scrolls; 0 none */
    char label[24]; /* before the text; "" no text is asked for */
    char wanted[FORM_TEXT_BYTES]; /* to be typed word for word; "" any text, pasted too */
    char cancel[24];              /* word of the button that has the focus: "Cancel", "Hide" */
    char act[24];                 /* of the other one; "" there is none */
    char locked[160];             /* why that one does nothing, whatever is typed; "" it does */
    char keys[96]; /* for the key bar: its own control keys, two blanks between them */
    struct ui_form_choice choices[FORM_CHOICES];
    size_t choice_count;
    int64_t left_ns; /* until it closes by itself; -1 never */
};

enum ui_form_answer {
    FORM_CANCEL, /* ESC, or its button */
    FORM_ACT,    /* text: what was typed */
    FORM_CHOICE, /* text: the key of a choice, or one of the following */
};

/* What the control keys answer, in every form. They cannot be part of a typed text. */
#define FORM_KEY_COPY 'y'   /* ^Y */
#define FORM_KEY_NAMES 'n'  /* ^N */
#define FORM_KEY_CHECKS 'G' /* ^G */
#define FORM_KEY_STEPS 'R'  /* ^R */

/* Add a line; beyond FORM_LINES the last one counts them. `mark` and `name` may be "". */
void ui_form_add(struct ui_form *form, enum severity severity, const char *mark, const char *name,
                 int64_t age_ns, const char *text);

/* Add a line like `head` with a text of any length, which continues on further lines. */
void ui_form_add_text(struct ui_form *form, const struct ui_form_line *head, const char *text);

/* Open it anew: nothing typed, Cancel in focus. text: to begin with, "" nothing. Copied. */
void ui_open_form(struct ui *ui, const struct ui_form *form, const char *text);

/* The open form, as things are now; what was typed stays. */
void ui_set_form(struct ui *ui, const struct ui_form *form);

/* What it says, as plain text for a ticket or a colleague. */
void ui_form_report(const struct ui_form *form, struct strbuf *out);

void ui_close_form(struct ui *ui);
bool ui_has_form(const struct ui *ui);

/* Is a line being typed, as behind `:`? A form that opened over it would get the rest of it. */
bool ui_is_typing(const struct ui *ui);

#endif
