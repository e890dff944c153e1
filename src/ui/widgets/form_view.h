/*
 * form_view.h - the inside of forms: what was typed into one, and its drawing.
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
    bool has_just_typed; /* TAB leads to the button that acts, wherever typing left the focus */
    bool has_scrolled;   /* else the form's own line is kept in view */
    int scroll;          /* rows of the lines above the first one seen; drawing clamps it */
};

/* How close together keys came, whatever was open: faster than anyone types is a paste, or a key that is held. */
struct form_pace {
    int64_t begun_mono_ns, last_mono_ns;
    unsigned count; /* characters since it began */
    bool is_burst;  /* nothing is confirmed until it has been quiet */
    bool is_quick;  /* the present key came right behind the one before */
};

/* In rows of the lines. */
struct form_scroll {
    int at, most;
};

/* Why the button does nothing now, in words; "" when it does. */
void form_locked(const struct ui_form *form, const struct form_view *view, char *out,
                 size_t out_bytes);

/*
 * Draw a form over an area; the lower part, what is to be typed and the buttons, comes first.
 *
 * Returns how far it is scrolled, and the most that makes sense.
 */
struct form_scroll form_draw(const struct ui_form *form, const struct form_view *view,
                             const struct area *body);

/* Can all that is confirmed be read at this size? */
bool form_is_legible(const struct ui_form *form, const struct area *body);

/* Each key, before it means anything. */
void form_pace_key(struct ui *ui, const char *key);

/* A key, or a paste, while a form is open. */
void form_key(struct ui *ui, const char *key);
void form_paste(struct ui *ui, const char *text);

#endif
