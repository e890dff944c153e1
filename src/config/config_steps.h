/*
 * config_steps.h - the team's own steps in a parsed configuration.
 */
#ifndef FARSHORE_CONFIG_CONFIG_STEPS_H
#define FARSHORE_CONFIG_CONFIG_STEPS_H

#include "config_types.h"
#include "farshore/core/plan_custom.h"

/* The steps of a verb; never NULL, and empty for a verb that has none. */
const struct config_steps *config_steps_of(const struct config *config, enum plan_verb verb);

/* The same as a plan takes them. They live as long as the configuration. */
struct custom_steps config_custom_steps(const struct config *config, enum plan_verb verb);

/* The configured step that gives exactly this step of a plan or journal; NULL if there is none. */
const struct config_step *config_find_step(const struct config *config, enum plan_verb verb,
                                           const struct plan_step *step);

struct config_problems;

/* Warn about each text of the step that has an unknown placeholder. */
void config_check_placeholders(const struct config *config, const struct config_step *step,
                               struct config_problems *problems);

#endif
