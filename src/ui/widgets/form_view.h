/*
 * form_view.h - form internals: the input state, and drawing.
 */
#ifndef FARSHORE_UI_PRIVATE_FORM_VIEW_H
#define FARSHORE_UI_PRIVATE_FORM_VIEW_H

#include "farshore/ui/form.h"

#include "ui/term/grid.h"

struct ui;

/* What the operator did to the open form. */
struct form_view {
    char typed[FORM_TEXT_BYTES];
    bool has_act_focus;  /* else Cancel has it */
    bool has_just_typed; /* the next TAB selects the action button */
    bool has_scrolled;   /* otherwise ui_form.follow is kept in view */
    int scroll;          /* rows scrolled off the top; drawing clamps it */
};

/* Key timing, tracked even without a form. Input faster than typing is a paste or a held key. */
struct form_pace {
    int64_t begun_mono_ns, last_mono_ns;
    int64_t age_ns, spacing_ns; /* of the keys that are being read; see ui_input_waited() */
    unsigned count;             /* characters since begun_mono_ns */
    bool is_burst;              /* nothing is confirmed until the input pauses */
    bool is_quick;              /* this key came immediately after the previous one */
};

/* In rows of the lines. */
struct form_scroll {
    int at, most;
};

/* Write why the action button is disabled; "" if it is enabled. */
void form_locked(const struct ui_form *form, const struct form_view *view, char *out,
                 size_t out_bytes);

/* Draw a form over an area. Returns the scroll position and its maximum. */
struct form_scroll form_draw(const struct ui_form *form, const struct form_view *view,
                             const struct area *body);

/* True if the phrase, choices and buttons fit at this size. */
bool form_is_legible(const struct ui_form *form, const struct area *body);

/* Call for every key, before handling it. */
void form_pace_key(struct ui *ui, const char *key);

/* A key, or a paste, while a form is open. */
void form_key(struct ui *ui, const char *key);
void form_paste(struct ui *ui, const char *text);

#endif
