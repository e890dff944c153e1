/*
 * form.h - the modal form that the app shows before, during and after an operation.
 *
 * The app fills a struct and passes it in again on each update. ui draws it, takes every key while
 * it is open, and responds through struct ui_requests. The code that runs the operation checks the
 * confirmation again.
 *
 *  - Cancel has the focus when a form opens; no single key confirms anything.
 *  - A confirmation phrase must be typed: pasted or implausibly fast input is rejected.
 *  - Forms do not open in replay or on the wallboard.
 *
 * Thread: loop thread only.
 */
#ifndef FARSHORE_UI_FORM_H
#define FARSHORE_UI_FORM_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/names.h"

#define FORM_LINES 160
#define FORM_CHOICES 8
#define FORM_TEXT_BYTES 512

struct ui;

struct ui_form_line {
    enum severity severity;
    char mark[16];  /* first column: "STOP", "You lose"; "" continues the one above */
    char name[40];  /* second column: a step's number; "" none, and the text begins there */
    char title[40]; /* of a guard or phase; a column if there is space */
    char text[256];
    int64_t age_ns;       /* of the data, shown as "4s old"; -1 none */
    bool is_minor;        /* cut to one row (if blank, dropped) when space is short */
    bool is_optional;     /* dropped when space is short, before any line is cut */
    uint64_t done, total; /* a progress bar before the text; total 0 none */
};

/* A single-key choice: only for something that changes nothing or was already confirmed. */
struct ui_form_choice {
    char key; /* 'r' */
    char text[96];
};

struct ui_form {
    char title[96];
    struct ui_form_line lines[FORM_LINES]; /* the most important ones first */
    size_t line_count;
    size_t pinned;                /* number of leading lines that do not scroll */
    size_t footer;                /* number of last lines that stay beside the phrase */
    size_t follow;                /* line kept in view until the user scrolls; 0 none */
    char label[24];               /* of the text field; "" for no field */
    char wanted[FORM_TEXT_BYTES]; /* phrase to type exactly; "" accepts any text, even pasted */
    char cancel[24];              /* label of the default button: "Cancel", "Hide" */
    char act[24];                 /* label of the other button; "" for none */
    char locked[192];             /* why that button is disabled; "" if enabled */
    char keys[96];                /* control keys for the key bar, separated by two spaces */
    struct ui_form_choice choices[FORM_CHOICES];
    size_t choice_count;
    int64_t left_ns; /* until it closes by itself; -1 never */
};

enum ui_form_answer {
    FORM_CANCEL, /* ESC, or its button */
    FORM_ACT,    /* text: what was typed */
    FORM_CHOICE, /* text: the key of a choice, or one of the following */
};

/* FORM_CHOICE keys for the control keys, which work in every form and cannot be typed as text. */
#define FORM_KEY_COPY 'y'   /* ^Y */
#define FORM_KEY_NAMES 'n'  /* ^N */
#define FORM_KEY_OTHERS 'O' /* ^O */
#define FORM_KEY_CHECKS 'G' /* ^G */
#define FORM_KEY_STEPS 'R'  /* ^R */

/* Add a line; beyond FORM_LINES the last one counts them. `mark` and `name` may be "". */
void ui_form_add(struct ui_form *form, enum severity severity, const char *mark, const char *name,
                 int64_t age_ns, const char *text);

/* Add a line like `head` with a text of any length, which continues on further lines. */
void ui_form_add_text(struct ui_form *form, const struct ui_form_line *head, const char *text);

/* Open a copy of the form with Cancel in focus. `text` is the field's initial content, or "". */
void ui_open_form(struct ui *ui, const struct ui_form *form, const char *text);

/* Update the open form, keeping the typed text. */
void ui_set_form(struct ui *ui, const struct ui_form *form);

/* The form's content as plain text, for a ticket or a colleague. */
void ui_form_report(const struct ui_form *form, struct strbuf *out);

void ui_close_form(struct ui *ui);
bool ui_has_form(const struct ui *ui);

/* True while a prompt is open. A form that opened now would receive the rest of the typed line. */
bool ui_is_typing(const struct ui *ui);

#endif
