/*
 * command_replay.c - `farshore replay FILE`: a recording as the console.
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "commands.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/console/replay_console.h"
#include "farshore/report/incident_list.h"

#define LEAD_NS (5 * NS_PER_S) /* a replay of an incident begins so long before it */

struct replay_args {
    const char *incident, *at, *speed;
    bool follow;
};

#define OWN(member) OPTION_IN(struct replay_args, member)

static const struct option_spec own_table[] = {
    {"--incident", "START", "the incident with this start in `farshore incidents`, or `last`",
     OWN(incident)},
    {"--at", "TIME",
     "start at 03:12, 03:12:44, an ISO time, +5m after the start or -5m before the end", OWN(at)},
    {"--speed", "N", "the playback speed, from 0.25 to 64 (default: 1)", OWN(speed)},
    {"--follow", NULL, "follow a recording that is still being written", OWN(follow)},
    {0},
};
static const struct option_group own_options = {.table = own_table,
                                                .own_bytes = sizeof(struct replay_args),
                                                .match_rank = 4,
                                                .misplaced_rank = 7};

/* "4", "0.25", "x16": one of the speeds that the keys reach; 0 for anything else. */
static int speed_of(const char *text)
{
    static const struct {
        const char *text;
        int pct;
    } speeds[] = {{"0.25", 25}, {"0.5", 50},  {"1", 100},   {"2", 200},  {"4", 400},
                  {"8", 800},   {"16", 1600}, {"32", 3200}, {"64", 6400}};

    text += text[0] == 'x' ? 1 : 0;
    for (size_t i = 0; i < ARRAY_COUNT(speeds); i++) {
        if (strcmp(text, speeds[i].text) == 0) {
            return speeds[i].pct;
        }
    }
    return 0;
}

static int run_replay(const struct options *options)
{
    const struct replay_args *args = options->own;
    struct listed_incident source = {0};
    char start[DURATION_TEXT_BYTES];
    char *path = source.path;
    const char *named = options->operand_count > 0 ? options->operands[0] : NULL;
    struct replay_options replay = {
        .options = options, .path = path, .at = args->at, .is_followed = args->follow};

    if (options->operand_count > 1) {
        return usage_error("replay takes one file");
    }
    if (args->speed != NULL) {
        replay.speed_pct = speed_of(args->speed);
        if (replay.speed_pct == 0) {
            return usage_error("--speed %s: expected 0.25, 0.5, 1, 2, 4, 8, 16, 32 or 64",
                               args->speed);
        }
    }
    if (check_assets(options) != 0) {
        return EXIT_USAGE;
    }
    int code = args->incident != NULL
                   ? incident_choose(options, args->incident, &source)
                   : recording_choose(options, named, path, sizeof(source.path), &replay.is_newest);
    if (code != 0) {
        return code;
    }
    if (args->at == NULL && source.start_ns - LEAD_NS - NS_PER_S > source.recording_start_ns) {
        (void)time_print_iso(start, source.start_ns - LEAD_NS);
        replay.at = start;
    }
    bool has_screen = isatty(STDOUT_FILENO) && isatty(STDIN_FILENO);
    if (replay.is_newest && (options->plain || !has_screen)) {
        fprintf(stderr, "farshore: the newest recording is %s\n", path);
    }
    if (!options->plain && !has_screen) {
        fputs(
            "farshore: the output is not a terminal: printing one line for each change (--plain)\n",
            stderr);
    }
    return options->plain || !has_screen ? replay_plain(&replay) : replay_run(&replay);
}

const struct command cmd_replay = {
    .name = "replay",
    .arguments = "[FILE|FOLDER]",
    .summary = "replay a recording in the console",
    .details =
        "Shows the console as it was, drawn from the recorded events. SPACE plays and pauses, `[` "
        "and `]`\n"
        "jump between key events, g goes to a time, and `?` lists all keys. A replay cannot "
        "change\n"
        "anything, and needs no configuration. With a folder, or without a FILE, it opens the "
        "newest\n"
        "recording. It prefers a console's or an observer's to a wallboard's or a run's of the "
        "same time.\n"
        "Without a terminal, or with --plain, it prints one line for each change.\n",
    .options = {&own_options, &deployment_options},
    .run = run_replay,
};
