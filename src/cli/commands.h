/*
 * commands.h - what farshore can be told to do: one table of names, help and functions.
 */
#ifndef FARSHORE_CLI_COMMANDS_H
#define FARSHORE_CLI_COMMANDS_H

#include <stddef.h>
#include <stdio.h>

#include "config/config.h"
#include "config/options.h"

struct command {
    const char *name;      /* "status"; "" is the console */
    const char *arguments; /* after the name in a usage line */
    const char *summary;   /* one line */
    unsigned scope;        /* of options, beside the global ones */
    const char *details;   /* lines for its --help, each ending with a line feed */
    int (*run)(const struct options *options);
};

extern const struct command command_table[];
extern const size_t command_count;

/* NULL when there is none of that name. */
const struct command *command_find(const char *name);

/* Say that a command is not known. Returns EXIT_USAGE. */
int command_unknown(const char *name);

void command_print_help(const struct command *command, FILE *stream);
void command_print_overview(FILE *stream);

int command_console(const struct options *options);
int command_wall(const struct options *options);
int command_observe(const struct options *options);
int command_setup(const struct options *options);
int command_status(const struct options *options);
int command_check(const struct options *options);
int command_plan(const struct options *options);
int command_run(const struct options *options);
int command_run_export(const struct options *options); /* run reconcile --export */

/* `plan return` and `run return`: no verb of the plans; see command_return.c. */
bool is_return(const struct options *options);
int command_return(const struct options *options, bool is_run);

int command_keep(const struct options *options);
int command_config(const struct options *options);
int command_keymap(const struct options *options);
int command_theme(const struct options *options);
int command_lab(const struct options *options);
int command_replay(const struct options *options);
int command_verify(const struct options *options);
int command_export(const struct options *options);
int command_drill(const struct options *options);
int command_help(const struct options *options);

/* `config init`: see config_init.c. */
int command_config_init(const struct options *options);

/* Print `farshore: text` with a hint at --help. Returns EXIT_USAGE. */
int usage_error(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* The same for a word that is none of those, with the nearest of them, or all. */
int unknown_word(const char *what, const char *word, const char *const *words, size_t count);

/*
 * A theme or keymap that was asked for is there, or no screen begins; bad lines do not hinder it.
 * Returns 0 or EXIT_USAGE.
 */
int check_assets(const struct options *options);

/* The folder of a configuration that a living lab wrote, or NULL: its control socket is beside. */
const char *lab_of(const struct config *config, char *out, size_t out_bytes);

/* Can the recording that was asked for be made? Returns 0 or EXIT_USAGE. */
int check_recording(const struct options *options);

/*
 * Find and load the configuration that the options name; problems go to standard error.
 *
 * Returns 0, or EXIT_CONFIG. Give config to config_destroy() in any case.
 */
int load_config(const struct options *options, struct config *config);

/* Behind the problems of a file that nobody named and that is not there: what writes one. */
void hint_at_init(enum fs_status status, bool is_named);

#endif
