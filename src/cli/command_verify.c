/*
 * command_verify.c - `farshore verify FILE`: check that a recording is as its recorder wrote it.
 *
 * Rules: the exit code is the worst of all files. A truncated last frame is reported, but is not
 *        damage.
 * See:   farshore/record/verify.h; docs/develop/stored-formats.md "Recording"
 */
#include <stdio.h>
#include <stdlib.h>

#include "commands.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/record/verify.h"
#include "farshore/replay/verify_screens.h"

struct verify_args {
    bool frames;
};

#define OWN(member) OPTION_IN(struct verify_args, member)

static const struct option_spec own_table[] = {
    {"--frames", NULL, "also redraw every recorded screen, and compare it with the recorded hash",
     OWN(frames)},
    {0},
};
static const struct option_group own_options = {.table = own_table,
                                                .own_bytes = sizeof(struct verify_args),
                                                .match_rank = 3,
                                                .misplaced_rank = 6};

static const char *const words[] = {
    [RECORDING_INTACT] = "intact",
    [RECORDING_TORN] =
        "intact, with a truncated last frame: the recorder was killed, or is still writing",
    [RECORDING_BROKEN] = "BROKEN",
    [RECORDING_NONE] = "not a recording",
};

static const int codes[] = {
    [RECORDING_INTACT] = 0, [RECORDING_TORN] = 0, [RECORDING_BROKEN] = 2, [RECORDING_NONE] = 3};

static const char *count_text(char text[NUMBER_TEXT_BYTES], uint64_t count)
{
    number_print_grouped(text, count > INT64_MAX ? INT64_MAX : (int64_t)count);
    return text;
}

static void print_counts(const struct recording_report *report)
{
    char first[NUMBER_TEXT_BYTES];
    char second[NUMBER_TEXT_BYTES];
    char third[NUMBER_TEXT_BYTES];
    char when[DURATION_TEXT_BYTES];
    printf("  frames     %s; %s damaged, %s missing\n", count_text(first, report->frames),
           count_text(second, report->bad_frames), count_text(third, report->missing_frames));
    printf("  chain      %s\n", report->chain_breaks == 0 ? "whole" : "broken");
    printf("  events     %s; %s more were lost during the recording\n",
           count_text(first, report->events), count_text(second, report->lost_events));
    time_print_iso(when, report->first_at_ns);
    printf("  from       %s\n", when);
    time_print_iso(when, report->last_at_ns);
    printf("  to         %s\n", when);
    number_print_bytes(first, (int64_t)report->bytes);
    if (report->torn_bytes > 0) {
        printf("  size       %s; %s bytes in a truncated frame\n", first,
               count_text(second, report->torn_bytes));
    } else {
        printf("  size       %s\n", first);
    }
    if (report->last_sha256[0] != '\0') {
        printf("  last hash  %s\n", report->last_sha256);
    }
}

/* Redraw each recorded screen, and compare it with its recorded hash. */
static int verify_screens(const char *path)
{
    struct err err = {.status = ST_OK};
    struct screens_report report;
    char first[NUMBER_TEXT_BYTES];
    char second[NUMBER_TEXT_BYTES];
    char third[NUMBER_TEXT_BYTES];
    char when[DURATION_TEXT_BYTES];
    if (screens_verify(path, &report, &err) != ST_OK) {
        return command_fail(3, "%s", err.text);
    }
    printf("  screens    %s match when redrawn, %s differ, %s not comparable\n",
           count_text(first, report.same), count_text(second, report.different),
           count_text(third, report.gap_count));
    for (size_t i = 0; i < SCREENS_DIFFERENCES && i < report.different; i++) {
        time_print_iso(when, report.different_at_ns[i]);
        printf("  - the screen differs at %s\n", when);
    }
    for (size_t i = 0; i < SCREENS_GAPS && report.gaps[i].count > 0; i++) {
        printf("  - %s not comparable: %s\n", count_text(first, report.gaps[i].count),
               report.gaps[i].why);
    }
    printf("  snapshots  %s match the events before them, %s differ\n",
           count_text(first, report.states_same), count_text(second, report.states_different));
    return report.different > 0 || report.states_different > 0 ? 2 : 0;
}

static int verify(const char *path, struct recording_report *report)
{
    struct err err = {.status = ST_OK};
    if (recording_verify(path, report, &err) != ST_OK) {
        return command_fail(3, "%s", err.text);
    }
    printf("%s: %s\n", path, words[report->verdict]);
    if (report->verdict != RECORDING_NONE) {
        print_counts(report);
    }
    uint64_t kept = report->problems < RECORDING_PROBLEMS ? report->problems : RECORDING_PROBLEMS;
    for (uint64_t i = 0; i < kept; i++) {
        printf("  - %s\n", report->problem[i]);
    }
    if (report->problems > kept) {
        printf("  - and %llu more\n", (unsigned long long)(report->problems - kept));
    }
    return codes[report->verdict];
}

static int run_verify(const struct options *options)
{
    const struct verify_args *args = options->own;
    int worst = 0;
    if (options->operand_count == 0) {
        return usage_error("verify needs a FILE");
    }
    AUTO_FREE struct recording_report *report = calloc(1, sizeof(*report));
    if (report == NULL) {
        return command_fail(3, "out of memory");
    }
    for (size_t i = 0; i < options->operand_count; i++) {
        int code = verify(options->operands[i], report);
        if (args->frames && code != 3) {
            int screens = verify_screens(options->operands[i]);
            code = screens > code ? screens : code;
        }
        worst = code > worst ? code : worst;
    }
    return worst;
}

const struct command cmd_verify = {
    .name = "verify",
    .arguments = "FILE...",
    .summary = "check that a recording is intact",
    .details = "Reads each recording, recomputes every hash, and prints what is damaged, missing "
               "or truncated.\n"
               "With --frames it also redraws each recorded screen from the events. The exit code "
               "is the worst\n"
               "of all files:\n"
               "  0  intact; a truncated last frame is reported, but does not count as damage\n"
               "  2  the hash chain is broken, frames are damaged or missing, or a screen differs\n"
               "  3  the file is not a recording, or cannot be read\n",
    .options = {&own_options},
    .run = run_verify,
};
