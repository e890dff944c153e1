/*
 * completion.h - what can be typed next on a command line, from the tables of commands and options.
 *
 * The scripts that `farshore completion SHELL` prints know no command or option: they pass the line
 * to `farshore completion __complete`, so they always match the program that is being completed.
 */
#ifndef FARSHORE_CLI_COMPLETION_COMPLETION_H
#define FARSHORE_CLI_COMPLETION_COMPLETION_H

#include <stddef.h>

#include "cli/commands.h"
#include "farshore/base/strbuf.h"

/* An unfinished command line. Its texts point into the words. */
struct completion_line {
    const struct command *command; /* the console until a command is named; NULL: an unknown one */
    /* The options that are valid here; NULL ends the list. */
    const struct option_spec *tables[COMMAND_GROUPS + 2];
    const char *first_operand; /* after the command's name; may be NULL */
    size_t operand_count;
    bool is_lab_subcommand;
    const char *const *lab_operands; /* of that subcommand, ending with NULL; may be NULL */
    bool has_only_operands;          /* `--` was seen */
    const char *config;              /* the value of --config; may be NULL */

    const struct option_spec *option; /* the option whose value is being typed; may be NULL */
    const char *typed;                /* the word at the cursor, without "--option=" */
};

/*
 * Parse the words after the program's name. The last one is at the cursor and may be empty, so
 * count is at least 1. Reads no file.
 */
void completion_parse(const char *const *words, size_t count, struct completion_line *out);

/*
 * Append the response to the shell. Its first line is "files" or "dirs" when the shell is to
 * complete a path. Otherwise it is "words", and each further line is a candidate, followed by a tab
 * and a description if there is one.
 *
 * May read the configuration and list local folders; never fetches a secret or contacts a server.
 */
void completion_respond(const struct completion_line *line, struct strbuf *out);

#endif
