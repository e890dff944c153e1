/*
 * run_effects.h - is a change that the servers report the intended effect of a run?
 *
 * Such a change is logged without an alarm. A run that has stopped, or no longer reports, explains nothing.
 */
#ifndef FARSHORE_CORE_RUN_EFFECTS_H
#define FARSHORE_CORE_RUN_EFFECTS_H

#include "core/model/model_impl.h"

/* A recording from before version 0.5.0 keeps the lines and severities of its log, which its exports have. */
bool run_effects_are_as_recorded(const struct model *model);

/* Is a run giving the writes to other streams, or did one a moment ago? */
bool run_is_changing_writers(const struct model *model);

/* The same for moving streams between regions, and for changing DNS records. */
bool run_is_moving_streams(const struct model *model);
bool run_is_changing_dns(const struct model *model);

#endif
