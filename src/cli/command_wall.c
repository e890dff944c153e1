/*
 * command_wall.c - `farshore wall`: the wallboard.
 *
 * Why:   an unattended screen must not be able to change anything.
 * How:   it uses the console's loop and terminal with a different layout. Every credential except
 *        `view` is removed from the configuration before anything is opened.
 * See:   wall_config.h; src/ui/wallboard/wall.c
 */
#include <stdio.h>
#include <stdlib.h>

#include "commands.h"
#include "farshore/connect/wall_config.h"
#include "farshore/console/console.h"

static int open_wall(const struct options *options, struct config *config)
{
    struct console_options console = {
        .config = config, .options = options, .mode = "wall", .is_wall = true};
    AUTO_FREE struct config_problems *problems = calloc(1, sizeof(*problems));
    if (problems == NULL) {
        return command_fail(1, "out of memory");
    }
    bool is_read_only = wall_config_check(config, problems);
    if (!is_read_only) {
        config_print_problems(problems, false, stderr);
    }
    wall_config_strip(config);
    return is_read_only ? console_or_plain(&console) : EXIT_CONFIG;
}

static int run_wall(const struct options *options)
{
    if (options->operand_count > 0) {
        return usage_error("wall takes no arguments");
    }
    if (check_assets(options) != 0 || check_recording(options) != 0) {
        return EXIT_USAGE;
    }
    return with_config(options, CONFIG_FROM_FILE, open_wall);
}

const struct command cmd_wall = {
    .name = "wall",
    .summary = "show a read-only wallboard in large letters",
    .details = "Shows each region's verdict in large letters for a screen across the room, with "
               "what a failover\n"
               "would lose, the worst streams, who is on call, and the latest events. After three "
               "intervals\n"
               "without a response it shows NO DATA. It reconnects by itself, and uses only the "
               "`view` login;\n"
               "it exits with 78 if that is the same as `observe` or `operator`. Keys: q or Ctrl-C "
               "quits, `?`\n"
               "explains the terms, and t switches the theme.\n",
    .options = {&record_options},
    .needs_config_file = true,
    .run = run_wall,
};
