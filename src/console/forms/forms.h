/*
 * forms.h - everything with which the console changes the world: arming, a plan's form, and its run.
 *
 * The wallboard has no forms: the functions that say so accept NULL. Thread: the loop's.
 */
#ifndef FARSHORE_CONSOLE_FORMS_H
#define FARSHORE_CONSOLE_FORMS_H

#include <stdbool.h>

#include "farshore/base/err.h"
#include "farshore/ui/action.h"
#include "farshore/ui/form.h"
#include "farshore/ui/ui.h"

struct bridge;
struct config;
struct ev_loop;
struct forms;
struct session;

/* What the forms use of the console. Everything but the ui must outlive them. */
struct forms_host {
    struct ev_loop *loop;
    struct session *session;
    struct ui *ui;
    struct bridge *bridge; /* brings the results of workers back */
    const struct config *config;
    const char *mode; /* of struct ui_top */
    void *context;
    void (*redraw)(void *context);       /* a form has changed */
    bool (*is_replaying)(void *context); /* no form opens by itself then */
};

/* Also starts to look for an interrupted run of this machine. ST_NO_MEMORY. */
enum fs_status forms_open(struct forms **out, const struct forms_host *host, struct err *err);

/* Waits for the workers, and for the present step of a run. Accepts NULL. */
void forms_close(struct forms *forms);

/* The requests `danger` and `form` of the ui. */
void forms_on_danger(struct forms *forms, enum action action, const char *words);
void forms_on_answer(struct forms *forms, enum ui_form_answer answer, const char *text);

/* Any key keeps the open form from closing. Accepts NULL. */
void forms_on_key(struct forms *forms);

/* Is a run in progress? Accepts NULL. */
bool forms_is_running(const struct forms *forms);

/* May the console exit? During a run, the first call asks the operator instead. Accepts NULL. */
bool forms_may_leave(struct forms *forms);

/* Run the loop without a screen until the run ends. *ended_by is the last signal: INT and TERM stop it. */
void forms_finish_run(struct forms *forms, const int *ended_by);

#endif
