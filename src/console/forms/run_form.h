/*
 * run_form.h - a run as a form: its progress step by step, and what may be done where it stopped.
 */
#ifndef FARSHORE_CONSOLE_RUN_FORM_H
#define FARSHORE_CONSOLE_RUN_FORM_H

#include "farshore/base/strbuf.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/views/view_run.h"
#include "farshore/ui/form.h"

/* The choices in a run's form. Each value is the key that selects the choice. */
enum run_key {
    RUN_KEY_NONE = 0,
    RUN_KEY_CONTINUE = 'c',
    RUN_KEY_SKIP = 's', /* in a stopped run: skip the stream at which it stopped */
    RUN_KEY_STOP = 's', /* in an active run */
    RUN_KEY_REREAD = 'r',
    RUN_KEY_GIVE_UP = 'x',
    RUN_KEY_EXPLAIN = 'o',
    RUN_KEY_TAKE_OVER = 't',
    RUN_KEY_APPROVE = 'a',
    RUN_KEY_REJECT = 'j',
    RUN_KEY_OVERRIDE = 'v',
    RUN_KEY_NEXT = 'n', /* in a run that is done, or that a resume cannot finish */
};

/*
 * Overwrite `out` with the run's progress from the model. run_form_choices() adds the choices.
 *
 * lists_steps  show every step instead of one line for each phase.
 *
 * Returns false if the model has no such run; the form then says so.
 */
bool run_form(const struct model *model, enum run_place place, bool lists_steps,
              struct ui_form *out);

/* The form for a starting run. Until it has the lock, the model may show the previous run. */
void run_form_begin(bool is_reading, bool is_stopping, struct ui_form *out);

/* Write the run as plain text, for a ticket or a colleague: each step with its outcome. */
void run_form_report(const struct model *model, enum run_place place, struct strbuf *out);

/* Write the name of the stream at which the run stopped; "" if there is no stream to skip. */
void run_form_stream(const struct model *model, enum run_place place, char *out, size_t out_bytes);

/* Add the operator's choices. `stream` comes from run_form_stream(); `is_made` means that this
 * process is executing the run; `is_stopping` means that a stop was requested. */
void run_form_choices(const struct run_view *run, const char *stream, bool is_made,
                      bool is_stopping, struct ui_form *out);

/* True if the run has stopped, and NEXT's step is another plan, as after a region's death during a move. */
bool run_form_is_overtaken(const struct run_view *run, const struct next_view *step);

/* Add the choice RUN_KEY_NEXT as the first one, if the run has it. `step` is what NEXT advises. */
void run_form_next(const struct run_view *run, const struct next_view *step, struct ui_form *out);

/* Add the journal's folder after the run's id. `folder` is "" if unknown. */
void run_form_place(const char *folder, struct ui_form *out);

/* Replace the steps with help on a stopped run's states and choices, a summary of docs/on-call/symptoms.md. */
void run_form_explain(struct ui_form *out);

/*
 * Replace the choices with a prompt for a confirmation phrase: the run's original phrase to
 * continue, that phrase plus the stream to skip, or a phrase for giving up. `choice` is its
 * key.
 */
void run_form_confirm(const struct run_view *run, enum run_key choice, const char *stream,
                      struct ui_form *out);

/* True if another machine's run is unfinished and no process is executing it. */
bool run_form_can_take_over(const struct model *model, struct run_view *out);

/* Add approve, reject and override if this run waits for approval. Each key only opens a form. */
void run_form_decisions(const struct model *model, enum run_place place, struct ui_form *out);
bool run_form_is_decision(char key);

#endif
