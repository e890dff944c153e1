/*
 * command_wall.c - `farshore wall`: the wallboard.
 *
 * Why:   a screen that nobody watches over must not be able to do anything.
 * How:   the console's loop and terminal with another drawing; the configuration is relieved of
 *        every credential but `view` before anything is opened.
 * See:   wall_config.h; src/ui/wallboard/wall.c
 */
#include <stdio.h>
#include <stdlib.h>

#include "commands.h"
#include "connect/wall_config.h"
#include "console/console.h"

static int open_wall(const struct options *options, struct config *config)
{
    struct console_options console = {
        .config = config, .options = options, .mode = "wall", .is_wall = true};
    struct config_problems *problems = calloc(1, sizeof(*problems));
    if (problems == NULL) {
        return command_fail(1, "out of memory");
    }
    bool is_read_only = wall_config_check(config, problems);
    if (!is_read_only) {
        config_print_problems(problems, false, stderr);
    }
    free(problems);
    wall_config_strip(config);
    return is_read_only ? console_or_plain(&console) : EXIT_CONFIG;
}

static int run_wall(const struct options *options)
{
    if (options->operand_count > 0) {
        return usage_error("wall takes no words");
    }
    if (check_assets(options) != 0 || check_recording(options) != 0) {
        return EXIT_USAGE;
    }
    return with_config(options, CONFIG_FROM_FILE, open_wall);
}

const struct command cmd_wall = {
    .name = "wall",
    .summary = "wallboard: big, read-only",
    .details =
        "A verdict for each region in big letters, for a screen at the "
        "end of a room: who agrees and\n"
        "for how long, what a promotion now would lose, the worst mirrors, who\n"
        "is on call, and the last changes. The heartbeat moves only "
        "when an answer was taken in; after\n"
        "three intervals without any the headline is NO DATA and every number a question mark.\n"
        "It reconnects for ever and takes no credential but `view`: a "
        "configuration whose `view` is\n"
        "the login of `observe` or `operator` is refused with 78. Its "
        "only keys: q and Ctrl-C leave,\n"
        "`?` says what the words mean, t takes the next theme.\n",
    .options = {&record_options},
    .needs_config_file = true,
    .run = run_wall,
};
