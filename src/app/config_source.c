/*
 * config_source.c - choose and load the configuration that a command works with.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "commands.h"

void hint_at_init(enum fs_status status, bool is_named)
{
    if (status == ST_NOT_FOUND && !is_named) {
        fputs(
            "farshore: `farshore config init` writes a configuration; `farshore lab` needs none\n",
            stderr);
    }
}

int load_config(const struct options *options, struct config *config)
{
    char path[4096];
    memset(config, 0, sizeof(*config));
    if (!config_find(options->config, path, sizeof(path))) {
        fputs("farshore: no configuration: give --config FILE, or set $HOME\n", stderr);
        return EXIT_CONFIG;
    }
    struct config_problems *problems = calloc(1, sizeof(*problems));
    if (problems == NULL) {
        fputs("farshore: no memory\n", stderr);
        return EXIT_CONFIG;
    }
    enum fs_status status = config_load(path, config, problems);
    config_print_problems(problems, false, stderr);
    free(problems);
    hint_at_init(status, options->config != NULL);
    return status == ST_OK ? 0 : EXIT_CONFIG;
}
