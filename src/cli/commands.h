/*
 * commands.h - the descriptor of a command, the list of commands, and what they share.
 *
 * A command is a `const struct command cmd_NAME` in command_NAME.c, and a line of the list in
 * commands.c. Parsing, dispatch and every --help read the same descriptors.
 */
#ifndef FARSHORE_CLI_COMMANDS_H
#define FARSHORE_CLI_COMMANDS_H

#include <stddef.h>
#include <stdio.h>

#include "farshore/base/status.h"
#include "farshore/config/config.h"
#include "farshore/config/options.h"

#define COMMAND_GROUPS 4

/* TRY() for a step that gives an exit code. */
#define TRY_EXIT(...) RETURN_UNLESS(int, 0, __VA_ARGS__)

#define HELP_WITHOUT_FILE                                                                          \
    "Without a configuration file, --context NAME or -s URL (also $NATS_CONTEXT, $NATS_URL)\n"     \
    "discovers the deployment: docs/guide/configure.md.\n"

/* The member of struct options that an option sets. */
#define SHARED(member) OPTION_IN(struct options, member)

/* Options that a command takes all or none of. Two groups of one command never share a name. */
struct option_group {
    const struct option_spec *table;
    /* 0: the rows fill struct options. Else the size of the struct that they fill, options->own. */
    size_t own_bytes;
    /*
     * Optional tie-breakers for error messages: which of two equally close options is suggested,
     * and which of two misplaced ones is named. The lowest rank wins; a group without one is last.
     */
    int match_rank, misplaced_rank;
};

struct command {
    const char *name;      /* "status"; "" is the console */
    const char *arguments; /* after the name in the usage line; may be NULL */
    const char *summary;   /* one line */
    const char *details;   /* lines of its --help, each ending with a line feed */

    /* In addition to the global options, in the order of --help. At most one has own_bytes. */
    const struct option_group *options[COMMAND_GROUPS];
    const char *options_heading; /* NULL: "Options" */
    bool needs_config_file;      /* explain this if --context or --url is given instead */
    bool has_verbs; /* its operand is a verb, which has a help of its own: verb_help.h */

    /* Returns the exit code. */
    int (*run)(const struct options *options);

    /* Optional. Gets the unparsed line from the command's name on, if an operand follows that. */
    int (*run_subcommand)(int argc, char **argv);

    /* Optional. Is offered the words after `--`, which end with NULL. False: they are operands. */
    bool (*take_program)(struct options *options, char *const *words);

    /* Optional parts of --help that are computed: after the details, and at the very end. */
    void (*put_details)(struct strbuf *out);
    void (*put_epilogue)(struct strbuf *out);
};

/* ---- commands.c ---- */

/* In the order of `farshore help`; NULL ends it. The first is the console. */
extern const struct command *const command_list[];

/* NULL when there is none of that name. */
const struct command *command_find(const char *name);

/*
 * Print the help of a command, or the overview for NULL. If the command has verbs and `verb` is one,
 * print only that verb's help. Returns 0 or EXIT_USAGE.
 */
int command_print_help(const char *name, const char *verb);

/* Print `farshore: text` with a hint at --help. Returns EXIT_USAGE. */
int usage_error(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* usage_error() for an unknown word; suggests the nearest of words, or lists them all. */
int unknown_word(const char *what, const char *word, const char *const *words, size_t count);

/* usage_error() for an unknown command. */
int command_unknown(const char *name);

/* Print `farshore: text`. Returns code. */
int command_fail(int code, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* ---- command_line.c ---- */

/* Groups that several commands take. */
extern const struct option_group global_options, record_options, report_options, discovery_options,
    force_options, deployment_options;

struct command_line {
    const struct command *command; /* NULL if options.command is unknown */
    struct options options;
    int subcommand_at;            /* above 0: argv from this index on is for run_subcommand */
    const char *misplaced;        /* an option that only other commands take; NULL: none */
    bool has_misplaced_discovery; /* one of discovery_options is among those */
};

/*
 * Parse main()'s arguments. Options may come before and after the command's name.
 *
 * out      points into argv. Give it to command_line_destroy() in any case.
 * Returns  ST_OK; ST_INVALID with the message for the user; ST_NO_MEMORY.
 */
enum fs_status command_line_parse(int argc, char **argv, struct command_line *out, struct err *err);
void command_line_destroy(struct command_line *line);

/* ---- config_source.c ---- */

/*
 * Find and load the configuration that the options name; problems go to standard error.
 *
 * Returns 0, or EXIT_CONFIG. Give config to config_destroy() in any case.
 */
int load_config(const struct options *options, struct config *config);

/*
 * The last two discover the deployment when --context or --url is given, or when there is no file
 * and $NATS_CONTEXT or $NATS_URL is set. A discovered configuration has no path.
 */
enum config_source {
    CONFIG_FROM_FILE,
    CONFIG_OR_DISCOVERED_VIEW, /* only the system login, as `view`: nothing can be armed or written */
    CONFIG_OR_DISCOVERED_ALL, /* also the logins that `check` tests by reads */
};

/*
 * Get the configuration, call run with it, and free it.
 *
 * Returns  what run returns; without a configuration EXIT_USAGE, EXIT_CONFIG, or STATUS_UNKNOWN when
 *          the servers do not answer discovery.
 */
int with_config(const struct options *options, enum config_source source,
                int (*run)(const struct options *options, struct config *config));

/* discovery_read_options(), with its error printed. Returns 0, EXIT_USAGE or EXIT_CONFIG. */
struct discovery;
int read_discovery_options(struct discovery *found, const struct options *options, bool uses_env);

/* After the errors about a missing default configuration, print how to create one. */
void hint_at_init(enum fs_status status, bool is_named);

/*
 * The directory of the running lab that wrote this configuration, found by its socket; else NULL.
 */
const char *lab_of(const struct config *config, char *out, size_t out_bytes);

/* ---- recording_choice.c ---- */

/* Check that the requested recording can be created. Returns 0 or EXIT_USAGE. */
int check_recording(const struct options *options);

/*
 * Choose the named file, or the newest recording in the named folder. Without a name, use the
 * configuration's folder if there is one, else the user's state folder.
 * A console's or an observer's recording is preferred to a wallboard's or a run's of the same time,
 * with a line on standard error. `is_newest` is set if a folder's newest recording was chosen.
 *
 * Returns 0, or the exit code after printing the error.
 */
int recording_choose(const struct options *options, const char *named, char *path,
                     size_t path_bytes, bool *is_newest);

/* The recordings among which a command chooses. */
struct recording_scope {
    char folder[4096];    /* "" if the operand is a file */
    char deployment[256]; /* only this one's count; "" all do */
    size_t others;        /* how many were left out so far */
};

/* The folder that `named` is, or without it the configured deployment's recordings. Returns the exit code. */
int recording_choose_scope(const struct options *options, const char *named,
                           struct recording_scope *out);
bool recording_is_in_scope(struct recording_scope *scope, const char *path);

/* Say on standard error that recordings were left out, if any were. */
void recording_report_others(const struct recording_scope *scope);

/* ---- command_incidents.c ---- */

struct listed_incident;

/* The incident that --incident names, among the recordings that the operand names. Returns the exit code. */
int incident_choose(const struct options *options, const char *which, struct listed_incident *out);

/* ---- command_assets.c ---- */

/*
 * Check that the requested theme and keymap exist; bad lines are allowed. Returns 0 or EXIT_USAGE.
 */
int check_assets(const struct options *options);

/* ---- command_plan.c, command_run.c, command_return.c, command_keep.c ---- */

extern const struct option_group plan_options;
extern const struct option_range max_erase_range;

int command_plan(const struct options *options);
int command_run_export(const struct options *options); /* run reconcile --export */

/* `plan return` and `run return` do not use the plan engine; see command_return.c. */
bool is_return(const struct options *options);
int command_return(const struct options *options, bool is_run);

#endif
