/*
 * help_text.h - the layout of --help: paragraphs and two-column entries, wrapped to 80 columns.
 */
#ifndef FARSHORE_CLI_HELP_TEXT_H
#define FARSHORE_CLI_HELP_TEXT_H

#include "farshore/base/option.h"

#define HELP_COLUMNS 80

/* Print ASCII text and a line feed. The cursor is at `column`; further lines start at `indent`. */
void help_print_wrapped(const char *text, int column, int indent);

/* Print a name in a column of that width, and its description beside it. */
void help_print_entry(const char *name, int width, const char *text);

/* Print the entry of an option. `prefix` precedes its help, and may be "". */
void help_print_option(const struct option_spec *option, const char *prefix);

#endif
