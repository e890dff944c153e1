/*
 * marked_form.h - what a plan's form does differently if its streams are the marked ones.
 */
#ifndef FARSHORE_CONSOLE_MARKED_FORM_H
#define FARSHORE_CONSOLE_MARKED_FORM_H

struct ask;
struct forms;
struct ui_form;

/* If the marked streams have no plan, add a line that says how to clear the marks. */
void marked_form_explain(const struct ask *ask, struct ui_form *form);

/* Call after a confirmation: if a run has started from the marks, clear them. */
void marked_form_release(struct forms *forms);

#endif
