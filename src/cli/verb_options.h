/*
 * verb_options.h - which options of `plan` and `run` belong to which verb.
 *
 * Usage errors, --help and completion all read the one table in verb_options.c. Verbs are given by
 * name, because `return` is none of enum plan_verb.
 */
#ifndef FARSHORE_CLI_VERB_OPTIONS_H
#define FARSHORE_CLI_VERB_OPTIONS_H

#include "farshore/base/strbuf.h"
#include "farshore/config/options.h"

/* Does this option of `plan` or `run` have an effect on the verb? False for an unknown verb. */
bool verb_uses_option(const char *verb, const char *option);

/* If only a few verbs use the option, append them as in "failover and failback: ". */
void verb_put_option_prefix(const char *option, struct strbuf *out);

/*
 * Refuse an option that belongs to other verbs than the first operand. An unknown verb passes.
 *
 * Returns  0, or EXIT_USAGE after printing the error.
 */
int verb_check_options(const struct options *options);

#endif
