/*
 * commands.c - the list of commands, their help, and usage errors.
 *
 * See:   command_line.c; scripts/man.py builds the man page and the reference from the help
 */
#include "commands.h"

#include <stdarg.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/suggest.h"
#include "help_text.h"
#include "verb_help.h"
#include "verb_options.h"

#define NAME_COLUMN 20

/* clang-format off */
#define COMMANDS \
    COMMAND(cmd_console) \
    COMMAND(cmd_status) \
    COMMAND(cmd_plan) \
    COMMAND(cmd_run) \
    COMMAND(cmd_approve) \
    COMMAND(cmd_acknowledge) \
    COMMAND(cmd_lab) \
    COMMAND(cmd_drill) \
    COMMAND(cmd_config) \
    COMMAND(cmd_setup) \
    COMMAND(cmd_check) \
    COMMAND(cmd_orphans) \
    COMMAND(cmd_requeue) \
    COMMAND(cmd_observe) \
    COMMAND(cmd_wall) \
    COMMAND(cmd_notify) \
    COMMAND(cmd_gate) \
    COMMAND(cmd_keep) \
    COMMAND(cmd_incidents) \
    COMMAND(cmd_replay) \
    COMMAND(cmd_export) \
    COMMAND(cmd_verify) \
    COMMAND(cmd_keymap) \
    COMMAND(cmd_theme) \
    COMMAND(cmd_completion) \
    COMMAND(cmd_help)
/* clang-format on */

#define COMMAND(descriptor) extern const struct command descriptor;
COMMANDS
#undef COMMAND

#define COMMAND(descriptor) &(descriptor),
const struct command *const command_list[] = {COMMANDS NULL};
#undef COMMAND

#define COMMAND_COUNT (ARRAY_COUNT(command_list) - 1)

/* The groups of the overview, in the order of need. Each lasts until the next one's first command. */
static const struct {
    const struct command *first;
    const char *heading;
} groups[] = {
    {&cmd_console, "During an incident (docs/on-call/runbook.md)"},
    {&cmd_lab, "Try it, and rehearse"},
    {&cmd_config, "Prepare a deployment (docs/start/setup.md)"},
    {&cmd_observe, "Keep watch"},
    {&cmd_incidents, "After an incident"},
    {&cmd_keymap, "Settings and help"},
};

const struct command *command_find(const char *name)
{
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        if (strcmp(command_list[i]->name, name) == 0) {
            return command_list[i];
        }
    }
    return NULL;
}

/* ---- errors ---- */

int command_unknown(const char *name)
{
    const char *names[COMMAND_COUNT];
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        names[i] = command_list[i]->name;
    }
    const char *near = suggest_nearest(name, names + 1, COMMAND_COUNT - 1);
    if (near != NULL) {
        return usage_error("unknown command %s; did you mean %s?", name, near);
    }
    return usage_error("unknown command %s", name);
}

int unknown_word(const char *what, const char *word, const char *const *words, size_t count)
{
    struct err err = {0};
    (void)option_unknown_word(what, word, words, count, &err);
    return usage_error("%s", err.text);
}

int command_fail(int code, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    fputs("farshore: ", stderr);
    vfprintf(stderr, format, args);
    fputc('\n', stderr);
    va_end(args);
    return code;
}

int usage_error(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    fputs("farshore: ", stderr);
    vfprintf(stderr, format, args);
    fputs("\n"
          "farshore: run `farshore help` for the commands and options\n",
          stderr);
    va_end(args);
    return EXIT_USAGE;
}

/* ---- help ---- */

static void print_computed(void (*put)(struct strbuf *out))
{
    TEXT_BUF(text);
    if (put != NULL) {
        put(&text);
    }
    fputs(text.text, stdout);
}

static void print_table(const struct option_spec *table, bool has_verbs)
{
    for (const struct option_spec *option = table; option->name != NULL; option++) {
        TEXT_BUF(prefix);
        if (has_verbs) {
            verb_put_option_prefix(option->name, &prefix);
        }
        help_print_option(option, prefix.text);
    }
}

static void print_options(const struct command *command, const char *heading)
{
    if (command->options[0] != NULL) {
        printf("\n%s:\n", heading);
    }
    for (size_t i = 0; i < COMMAND_GROUPS && command->options[i] != NULL; i++) {
        print_table(command->options[i]->table, command->has_verbs);
    }
    fputs("\nGlobal options:\n", stdout);
    print_table(global_options.table, false);
}

static void print_overview(void)
{
    fputs("farshore: a terminal console for the failover of a two-region NATS super-cluster\n",
          stdout);
    for (size_t i = 0, group = 0; i < COMMAND_COUNT; i++) {
        char name[64];
        if (group < ARRAY_COUNT(groups) && groups[group].first == command_list[i]) {
            printf("\n%s:\n", groups[group++].heading);
        }
        (void)snprintf(name, sizeof(name), "farshore %s", command_list[i]->name);
        help_print_entry(name, NAME_COLUMN, command_list[i]->summary);
    }
    print_options(&cmd_console, "Options of the console");
    fputs("\n"
          "The exit code is 64 for a usage error, and 78 for an invalid configuration.\n"
          "The pages in docs/ come with the source and the packages.\n"
          "Run `farshore COMMAND --help` for the details of a command.\n"
          "In an incident, run `farshore` or `farshore status`: both name the next step.\n",
          stdout);
}

int command_print_help(const char *name, const char *verb)
{
    if (name == NULL) {
        print_overview();
        return 0;
    }
    const struct command *command = command_find(name);
    if (command == NULL) {
        return command_unknown(name);
    }
    if (command->has_verbs && verb_is_known(verb)) {
        verb_print_help(command, verb);
        return 0;
    }
    printf("farshore%s%s%s%s [OPTIONS]\n  %s\n", name[0] != '\0' ? " " : "", name,
           command->arguments != NULL ? " " : "",
           command->arguments != NULL ? command->arguments : "", command->summary);
    if (command->has_verbs) {
        verb_print_list();
    }
    printf("\n%s", command->details);
    print_computed(command->put_details);
    print_options(command, command->options_heading != NULL ? command->options_heading : "Options");
    print_computed(command->put_epilogue);
    if (command->has_verbs) {
        printf("\nRun `farshore %s VERB --help` for one verb's options and an example.\n", name);
    }
    return 0;
}

static int run_help(const struct options *options)
{
    return command_print_help(options->operands[0], options->operands[1]);
}

const struct command cmd_help = {
    .name = "help",
    .arguments = "[COMMAND [VERB]]",
    .summary = "print the help of farshore, a command or a verb",
    .details = "",
    .run = run_help,
};
