/*
 * forms.h - the console's only means of changing a deployment: arming, a plan's form, and its run.
 *
 * The wallboard has no forms, so some functions accept NULL, as noted. Call all of them on the
 * event loop's thread.
 */
#ifndef FARSHORE_CONSOLE_FORMS_H
#define FARSHORE_CONSOLE_FORMS_H

#include "farshore/base/err.h"
#include "farshore/ui/action.h"
#include "farshore/ui/form.h"
#include "farshore/ui/ui.h"

struct loop_queue;
struct config;
struct ev_loop;
struct forms;
struct session;

/* The parts of the console that the forms use. All except `ui` must outlive the forms. */
struct forms_host {
    struct ev_loop *loop;
    struct session *session;
    struct ui *ui;
    struct loop_queue *loop_queue; /* delivers workers' results to the loop */
    const struct config *config;
    const char *mode; /* the top bar's mode, for struct ui_top */
    void *context;
    void (*redraw)(void *context);       /* called when a form has changed */
    bool (*is_replaying)(void *context); /* if true, no form opens unprompted */
};

/* Create the forms, and start searching for an interrupted local run. Can return ST_NO_MEMORY. */
enum fs_status forms_open(struct forms **out, const struct forms_host *host, struct err *err);

/* Waits for the workers, and for the current steps of a run. Accepts NULL. */
void forms_close(struct forms *forms);

/* Handlers for the UI's `danger` request (a key or command that may change the deployment) and its
 * `form` request (the operator answered the open form). */
void forms_on_danger(struct forms *forms, enum action action, const char *words);
void forms_on_answer(struct forms *forms, enum ui_form_answer answer, const char *text);

/* True if this console is executing a run. Accepts NULL. */
bool forms_is_running(const struct forms *forms);

/* True if the console may exit. During a run, the first call only warns and returns false; a second
 * call within 10 s returns true. Accepts NULL. */
bool forms_may_leave(struct forms *forms);

/* Run the loop without a screen until the run ends. *ended_by holds the last signal received;
 * SIGINT or SIGTERM stops the run after its current steps. */
void forms_finish_run(struct forms *forms, const int *ended_by);

#endif
