/*
 * saved_form.h - an open form in a saved state: see saved.c.
 */
#ifndef FARSHORE_UI_PRIVATE_SAVED_FORM_H
#define FARSHORE_UI_PRIVATE_SAVED_FORM_H

#include "farshore/base/strbuf.h"
#include "farshore/core/json.h"

#include "ui/widgets/form_view.h"

/* Append the form and what was done to it as one JSON object. */
void saved_form_put(const struct ui_form *form, const struct form_view *view, struct strbuf *out);

/* Read one; false: it is none. Both are filled anew, as far as it could be read. */
bool saved_form_take(struct json_reader *in, struct ui_form *form, struct form_view *view);

#endif
