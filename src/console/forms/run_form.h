/*
 * run_form.h - a run as a form: its progress step by step, and what may be done where it stopped.
 */
#ifndef FARSHORE_CONSOLE_RUN_FORM_H
#define FARSHORE_CONSOLE_RUN_FORM_H

#include "farshore/base/strbuf.h"
#include "farshore/core/view_run.h"
#include "farshore/ui/form.h"

/*
 * Fill a form anew from what the model knows of a run; without choices and buttons that act, which
 * only its owner has.
 *
 * lists_steps  every step instead of one line for each phase.
 *
 * Returns  false when the model knows of none: the form then says so.
 */
bool run_form(const struct model *model, enum run_place place, bool lists_steps,
              struct ui_form *out);

/* Before the model knows it: until the lock is ours it may still show the run before. */
void run_form_begin(bool is_reading, bool is_stopping, struct ui_form *out);

/* The same as plain text, for a ticket or a colleague: each step with what came of it. */
void run_form_report(const struct model *model, enum run_place place, struct strbuf *out);

/* The stream at whose step it stopped, by its name; "" none: there is nothing to skip. */
void run_form_stream(const struct model *model, enum run_place place, char *out, size_t out_bytes);

/* What its owner may do now. stream: of run_form_stream(). is_made: by this process; is_stopping: it was told to. */
void run_form_choices(const struct run_view *run, const char *stream, bool is_made,
                      bool is_stopping, struct ui_form *out);

/* Where its journal lies, behind its name. folder: "" is not known. */
void run_form_place(const char *folder, struct ui_form *out);

/* Instead of the steps, what the states and choices of a run that stopped mean: RUNBOOK.md in brief. */
void run_form_explain(struct ui_form *out);

/*
 * Ask for the sentence of what was chosen instead: 'c' what confirmed the run, 's' the same with the
 * stream that is skipped, 'x' that it is given up.
 */
void run_form_ask(const struct run_view *run, char how, const char *stream, struct ui_form *out);

#define RUN_KEY_TAKE_OVER 't'
/* Is there another machine's run that nobody continues? */
bool run_form_can_take_over(const struct model *model, struct run_view *out);

#define RUN_KEY_APPROVE 'a'
#define RUN_KEY_REJECT 'j'
#define RUN_KEY_OVERRIDE 'v'

/* Add those choices, if the run at this place waits for approval. Each only opens a form. */
void run_form_decisions(const struct model *model, enum run_place place, struct ui_form *out);
bool run_form_is_decision(char key);

#endif
