/*
 * way_lines.h - the other ways out of a problem, as lines of the form of one way.
 */
#ifndef FARSHORE_CONSOLE_WAY_LINES_H
#define FARSHORE_CONSOLE_WAY_LINES_H

#include "plan_job.h"

/* Adds nothing unless applications fail, and the job's plan is a way out. It builds the plan of each other
 * way that helps, so call it on the job's thread. */
void way_lines_add(const struct plan_job *job, struct ui_form *summary);

#endif
