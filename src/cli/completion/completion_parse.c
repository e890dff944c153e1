/*
 * completion_parse.c - find the command and the option at the cursor of an unfinished line.
 *
 * Rules: unlike command_line.c it tolerates every mistake, since the line is still being typed.
 * See:   tests/e2e/test_completion.py; tests/fuzz/fuzz_cli_completion.c
 */
#include <string.h>

#include "cli/lab/lab_program.h"
#include "completion.h"

static const struct option_spec *find_in_table(const struct option_spec *table, const char *word)
{
    size_t length = strcspn(word, "=");
    for (const struct option_spec *option = table; option->name != NULL; option++) {
        if ((length == 2 && word[1] == option->letter) ||
            (strlen(option->name) == length && memcmp(option->name, word, length) == 0)) {
            return option;
        }
    }
    return NULL;
}

/* An option may come before the name of its command, so those of other commands count too. */
static const struct option_spec *find_option(const struct completion_line *line, const char *word)
{
    const struct option_spec *found = NULL;
    for (size_t i = 0; found == NULL && line->tables[i] != NULL; i++) {
        found = find_in_table(line->tables[i], word);
    }
    for (const struct command *const *other = command_list; *other != NULL; other++) {
        for (size_t i = 0; found == NULL && i < COMMAND_GROUPS && (*other)->options[i] != NULL;
             i++) {
            found = find_in_table((*other)->options[i]->table, word);
        }
    }
    return found;
}

static void set_command(struct completion_line *line, const struct command *command)
{
    size_t count = 0;
    line->command = command;
    for (; command != NULL && count < COMMAND_GROUPS && command->options[count] != NULL; count++) {
        line->tables[count] = command->options[count]->table;
    }
    line->tables[count] = global_options.table;
    line->tables[count + 1] = NULL;
}

static void add_operand(struct completion_line *line, const char *word)
{
    static const struct option_spec help_table[] = {{.name = "--help", .help = "print this help"},
                                                    {0}};
    if (line->command == command_find("")) {
        set_command(line, command_find(word));
        return;
    }
    if (line->operand_count++ > 0) {
        return;
    }
    line->first_operand = word;
    const struct lab_program *lab =
        line->command == command_find("lab") ? lab_program_enter(NULL) : NULL;
    if (lab != NULL && lab->subcommand_syntax(word, &line->tables[0], &line->lab_operands)) {
        line->is_lab_subcommand = true;
        line->tables[1] = help_table;
        line->tables[2] = NULL;
    } else if (line->command == command_find("config") && strcmp(word, "init") != 0) {
        line->tables[0] = global_options.table; /* the others are only for init */
        line->tables[1] = NULL;
    }
}

static void note_value(struct completion_line *line, const char *value)
{
    if (strcmp(line->option->name, "--config") == 0) {
        line->config = value;
    }
    line->option = NULL;
}

/* Set line->option if the word is an option with a value. Returns what follows its "=", or NULL. */
static const char *begin_value(struct completion_line *line, const char *word)
{
    const struct option_spec *option = find_option(line, word);
    const char *equals = strchr(word, '=');
    line->option = option != NULL && option->value != NULL ? option : NULL;
    return line->option != NULL && equals != NULL ? equals + 1 : NULL;
}

void completion_parse(const char *const *words, size_t count, struct completion_line *out)
{
    *out = (struct completion_line){.typed = words[count - 1]};
    set_command(out, command_find(""));
    for (size_t i = 0; i + 1 < count; i++) {
        if (out->option != NULL) {
            note_value(out, words[i]);
        } else if (out->has_only_operands || words[i][0] != '-' || words[i][1] == '\0') {
            add_operand(out, words[i]);
        } else if (strcmp(words[i], "--") == 0) {
            out->has_only_operands = true;
        } else {
            const char *value = begin_value(out, words[i]);
            if (value != NULL) {
                note_value(out, value);
            }
        }
    }
    if (out->option == NULL && !out->has_only_operands && out->typed[0] == '-' &&
        strchr(out->typed, '=') != NULL) {
        const char *value = begin_value(out, out->typed);
        out->typed = value != NULL ? value : out->typed;
    }
}
