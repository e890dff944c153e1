/*
 * command_console.c - `farshore` without a command: the live console.
 */
#include <limits.h>

#include "commands.h"
#include "farshore/console/console.h"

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
    .summary = "open the live console (read-only until armed)",
    .details =
        "Shows the regions, their gateway links, the JetStream quorum, DNS and every stream's "
        "mirror\n"
        "lag, live. It starts even if every server is down, and reconnects by itself. In the "
        "console,\n"
        "`?` lists the keys and `:` opens the command line. If the output is not a terminal, it "
        "prints\n"
        "one line for each change of state, verdict or recommended next step.\n" HELP_WITHOUT_FILE,
    .options = {&record_options, &discovery_options},
    .run = run_console,
};
