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

int command_wall(const struct options *options)
{
    struct config config = {0};
    int code = options->operand_count > 0 ? usage_error("wall takes no words") : 0;
    if (code == 0) {
        code = check_assets(options);
    }
    if (code == 0) {
        code = check_recording(options);
    }
    if (code == 0) {
        code = load_config(options, &config);
    }
    struct config_problems *problems = calloc(1, sizeof(*problems));
    if (code == 0 && problems == NULL) {
        fputs("farshore: no memory\n", stderr);
        code = 1;
    }
    if (code == 0 && !wall_config_check(&config, problems)) {
        config_print_problems(problems, false, stderr);
        code = EXIT_CONFIG;
    }
    free(problems);
    wall_config_strip(&config);
    if (code == 0) {
        struct console_options console = {
            .config = &config, .options = options, .mode = "wall", .is_wall = true};
        code = console_or_plain(&console);
    }
    config_destroy(&config);
    return code;
}
