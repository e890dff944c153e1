/*
 * verb_help.h - the help about the verbs of `plan` and `run`.
 */
#ifndef FARSHORE_CLI_VERB_HELP_H
#define FARSHORE_CLI_VERB_HELP_H

#include "commands.h"

#define RETURN_SUMMARY "show how to restart the old region after a failover"

/* Is this a verb of `plan` and `run`, including `return`? word may be NULL. */
bool verb_is_known(const char *word);

/* Print all verbs, in groups and in the order of need. */
void verb_print_list(void);

/* Print the help of one known verb of the command. */
void verb_print_help(const struct command *command, const char *verb);

#endif
