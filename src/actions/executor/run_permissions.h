/*
 * run_permissions.h - test the logins' permissions before a run sends its first step.
 */
#ifndef FARSHORE_ACTIONS_RUN_PERMISSIONS_H
#define FARSHORE_ACTIONS_RUN_PERMISSIONS_H

#include "farshore/actions/run.h"

/* False, and the report names the subject, if a step that is still to be run is certain to be
 * denied. report->step is the first of those steps. */
bool run_is_permitted(const struct run_options *options, struct run_report *report);

#endif
