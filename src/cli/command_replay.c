/*
 * command_replay.c - `farshore replay FILE`: a recording as the console.
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "commands.h"
#include "console/replay_console.h"
#include "recording_choice.h"

/* "4", "0.25", "x16": one of the speeds that the keys reach; 0 for anything else. */
static int speed_of(const char *text)
{
    static const struct {
        const char *text;
        int pct;
    } speeds[] = {{"0.25", 25}, {"0.5", 50},  {"1", 100},   {"2", 200},  {"4", 400},
                  {"8", 800},   {"16", 1600}, {"32", 3200}, {"64", 6400}};

    text += text[0] == 'x' ? 1 : 0;
    for (size_t i = 0; i < sizeof(speeds) / sizeof(speeds[0]); i++) {
        if (strcmp(text, speeds[i].text) == 0) {
            return speeds[i].pct;
        }
    }
    return 0;
}

int command_replay(const struct options *options)
{
    char path[4096];
    const char *named = options->operand_count > 0 ? options->operands[0] : NULL;
    struct replay_options replay = {
        .options = options, .path = path, .at = options->at, .is_followed = options->follow};

    if (options->operand_count > 1) {
        return usage_error("replay takes one file");
    }
    if (options->speed != NULL) {
        replay.speed_pct = speed_of(options->speed);
        if (replay.speed_pct == 0) {
            return usage_error("--speed %s: expected 0.25, 0.5, 1, 2, 4, 8, 16, 32 or 64",
                               options->speed);
        }
    }
    if (check_assets(options) != 0) {
        return EXIT_USAGE;
    }
    int code = recording_choose(options, named, path, sizeof(path));
    if (code != 0) {
        return code;
    }
    replay.is_newest = named == NULL || strcmp(named, path) != 0;
    bool has_screen = isatty(STDOUT_FILENO) && isatty(STDIN_FILENO);
    if (replay.is_newest && (options->plain || !has_screen)) {
        fprintf(stderr, "farshore: the newest recording is %s\n", path);
    }
    if (!options->plain && !has_screen) {
        fputs("farshore: the output is no terminal: printing a line per change (--plain)\n",
              stderr);
    }
    return options->plain || !has_screen ? replay_plain(&replay) : replay_run(&replay);
}
