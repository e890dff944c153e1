/*
 * fuzz_cli_command_line.c - any command line is parsed or refused with a message; nothing is run.
 *
 * Each line of the input is one argument.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "cli/commands.h"
#include "farshore/base/assert.h"

#define ARGS_MAX 128

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char program[] = "farshore";
    char *argv[ARGS_MAX + 1] = {program};
    int argc = 1;
    struct command_line line;
    struct err err = {0};
    char *text = strndup((const char *)data, size);
    for (char *rest = text; rest != NULL && argc < ARGS_MAX;) {
        argv[argc++] = strsep(&rest, "\n");
    }
    if (command_line_parse(argc, argv, &line, &err) != ST_OK) {
        FS_ASSERT(err.text[0] != '\0');
    } else if (line.subcommand_at > 0) {
        FS_ASSERT(line.subcommand_at + 1 < argc && line.command->run_subcommand != NULL);
    } else if (line.command != NULL) {
        bool has_own = false;
        for (size_t i = 0; i < COMMAND_GROUPS && line.command->options[i] != NULL; i++) {
            has_own = has_own || line.command->options[i]->own_bytes > 0;
        }
        FS_ASSERT(has_own == (line.options.own != NULL)); /* run() reads it unchecked */
    }
    command_line_destroy(&line);
    free(text);
    return 0;
}
