/*
 * marked.h - the streams that the operator has marked for a verb's form.
 */
#ifndef FARSHORE_UI_MARKED_H
#define FARSHORE_UI_MARKED_H

struct ui;

/* Unmark all streams, without a message. */
void ui_clear_marks(struct ui *ui);

#endif
