/*
 * command_console.c - `farshore` without a command: the live console.
 */
#include <limits.h>

#include "commands.h"
#include "console/console.h"

static int open_console(const struct options *options, struct config *config)
{
    char lab_dir[PATH_MAX];
    struct console_options console = {.config = config,
                                      .options = options,
                                      .mode = "live",
                                      .lab_dir = lab_of(config, lab_dir, sizeof(lab_dir))};
    return console_or_plain(&console);
}

static int run_console(const struct options *options)
{
    if (check_assets(options) != 0 || check_recording(options) != 0) {
        return EXIT_USAGE;
    }
    return with_config(options, CONFIG_OR_DISCOVERED_VIEW, open_console);
}

const struct command cmd_console = {
    .name = "",
    .summary = "live console; read-only until it is armed",
    .details =
        "Shows the regions, their servers, the gateway links, the JetStream quorum and the\n"
        "mirrors of the configuration, live. It starts with everything down: the first paint\n"
        "waits for nothing, and it reconnects by itself. `?` in the console lists its keys, `:`\n"
        "takes commands. When the output is no terminal it prints a line per change of state,\n"
        "of verdict with who agrees, and of the next step.\n" HELP_WITHOUT_FILE,
    .options = {&record_options, &discovery_options},
    .run = run_console,
};
