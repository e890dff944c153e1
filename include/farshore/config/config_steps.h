/*
 * config_steps.h - the team's own steps in a parsed configuration.
 */
#ifndef FARSHORE_CONFIG_CONFIG_STEPS_H
#define FARSHORE_CONFIG_CONFIG_STEPS_H

#include "farshore/base/strbuf.h"
#include "farshore/config/config_types.h"
#include "farshore/core/plan/plan_custom.h"

/* The key "value" of a struct config_step_value. */
extern const struct config_key *const config_step_value_key;

/* The steps of a verb; never NULL, and empty for a verb that has none. */
const struct config_steps *config_steps_of(const struct config *config, enum plan_verb verb);

/* The same as a plan takes them. They live as long as the configuration. */
struct custom_steps config_custom_steps(const struct config *config, enum plan_verb verb);

/* The configured step that gives exactly this step of a plan or journal; NULL if there is none. */
const struct config_step *config_find_step(const struct config *config, enum plan_verb verb,
                                           const struct plan_step *step);

/* Append the literals that plans hide, each with a zero byte after it. False without memory. */
bool config_step_secrets(const struct config *config, const struct config_step *step,
                         struct strbuf *out);

struct config_problems;

/* Add a note if the step seems to have a credential written into the file. */
void config_check_literals(const struct config *config, const struct config_step *step,
                           struct config_problems *problems);

/* Warn about each text of the step that has an unknown placeholder. */
void config_check_placeholders(const struct config *config, const struct config_step *step,
                               struct config_problems *problems);

#endif
