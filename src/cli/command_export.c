/*
 * command_export.c - `farshore export FILE --format F`: a recording for people and other programs.
 *
 * Rules: a file appears only when all of it is written, and one that is there is left alone: a
 *        post-mortem that somebody has worked on must not vanish under a second export.
 * See:   export.h; docs/EXPORT.md
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "commands.h"
#include "farshore/base/duration.h"
#include "farshore/base/moment.h"
#include "farshore/base/number.h"
#include "output.h"
#include "recording_choice.h"
#include "report/incident/export.h"

#define EXIT_LOST 1
#define EXIT_NO_RECORDING 3
#define IDLE_NS (5 * NS_PER_S)
#define SIDE_MOST 1000 /* of a film */

/* ---- what is asked for ---- */

static int find_format(const char *name, const struct export_format **out)
{
    const char *names[8];
    if (name == NULL) {
        return usage_error("export needs --format markdown, json, csv or asciicast");
    }
    for (size_t i = 0; i < export_format_count; i++) {
        names[i] = export_formats[i].name;
        if (strcmp(name, names[i]) == 0) {
            *out = &export_formats[i];
            return 0;
        }
    }
    return unknown_word("format", name, names, export_format_count);
}

static bool parse_size(const char *text, int *cols, int *rows)
{
    int64_t sides[2] = {0, 0};
    const char *cross = strchr(text, 'x');
    if (cross == NULL || !number_parse_i64(text, (size_t)(cross - text), &sides[0]) ||
        !number_parse_i64(cross + 1, strlen(cross + 1), &sides[1])) {
        return false;
    }
    *cols = (int)(sides[0] < SIDE_MOST ? sides[0] : SIDE_MOST + 1);
    *rows = (int)(sides[1] < SIDE_MOST ? sides[1] : SIDE_MOST + 1);
    return sides[0] >= 1 && sides[1] >= 1 && sides[0] <= SIDE_MOST && sides[1] <= SIDE_MOST;
}

/* What only one format knows is a mistake with the others. */
static int check_fit(const struct options *options)
{
    bool is_csv = strcmp(options->format, "csv") == 0;
    bool is_cast = strcmp(options->format, "asciicast") == 0;
    const char *misfit = options->every_ns > 0 && !is_csv         ? "--every"
                         : options->size != NULL && !is_cast      ? "--size"
                         : options->idle != NULL && !is_cast      ? "--idle"
                         : options->cast_version >= 0 && !is_cast ? "--cast-version"
                                                                  : NULL;
    return misfit != NULL ? usage_error("%s does not go with --format %s", misfit, options->format)
                          : 0;
}

static int fill_job(const struct options *options, struct export_job *job)
{
    int code = find_format(options->format, &job->format);
    if (code != 0) {
        return code;
    }
    job->every_ns = options->every_ns > 0 ? options->every_ns : NS_PER_S;
    job->idle_ns = IDLE_NS;
    job->cast_version = options->cast_version >= 0 ? (int)options->cast_version : 2;
    job->theme = options->theme;
    job->is_mono = options->no_color;
    job->has_progress = isatty(STDERR_FILENO) == 1;
    if (job->cast_version != 2 && job->cast_version != 3) {
        return usage_error("--cast-version needs 2 or 3");
    }
    if (options->size != NULL && !parse_size(options->size, &job->cols, &job->rows)) {
        return usage_error("--size needs columns and rows such as 120x36, at most %d each",
                           SIDE_MOST);
    }
    if (options->idle != NULL && strcmp(options->idle, "keep") == 0) {
        job->idle_ns = 0;
    } else if (options->idle != NULL &&
               (!duration_parse(options->idle, strlen(options->idle), &job->idle_ns) ||
                job->idle_ns < 100 * NS_PER_MS)) {
        return usage_error("--idle needs a duration such as 2s, at least 100ms, or `keep`");
    }
    return check_fit(options);
}

/* ---- the span ---- */

/* A length counts from the begin, or back from the end. */
static int find_time(struct player *player, const char *option, const char *text, int64_t *mono_ns)
{
    struct player_place first = player_first(player);
    struct player_place last = player_last(player);
    struct moment_range range = {
        .first_at_ns = first.at_ns, .last_at_ns = last.at_ns, .here_at_ns = first.at_ns};
    struct moment moment;
    struct err err = {.status = ST_OK};
    if (text == NULL) {
        return 0;
    }
    if (moment_parse(text, &range, &moment, &err) != ST_OK) {
        return usage_error("%s: %s", option, err.text);
    }
    if (!moment.is_offset) {
        *mono_ns = player_mono_of(player, moment.ns);
        return 0;
    }
    int64_t length_ns = last.mono_ns - first.mono_ns;
    if (moment.ns > length_ns || moment.ns < -length_ns) {
        char length[DURATION_TEXT_BYTES];
        (void)duration_print_lag(length, length_ns);
        return usage_error("%s: the recording is only %s long", option, length);
    }
    *mono_ns = text[0] == '-' ? last.mono_ns + moment.ns : first.mono_ns + moment.ns;
    return 0;
}

static int find_span(const struct options *options, struct export_job *job)
{
    job->from_ns = player_first(job->player).mono_ns;
    job->to_ns = player_last(job->player).mono_ns;
    int code = find_time(job->player, "--from", options->from, &job->from_ns);
    code = code == 0 ? find_time(job->player, "--to", options->to, &job->to_ns) : code;
    if (code == 0 && job->to_ns < job->from_ns) {
        return usage_error("--to lies before --from");
    }
    return code;
}

/* ---- the output ---- */

static int open_output(const struct options *options, struct output *output, FILE **out)
{
    *out = stdout;
    if (options->output == NULL || strcmp(options->output, "-") == 0) {
        return 0;
    }
    return output_open(output, "--output", options->output, options->force, out);
}

/* ---- the command ---- */

static int run(struct export_job *job)
{
    struct err err = {.status = ST_OK};
    char lost[NUMBER_TEXT_BYTES];
    enum fs_status status = export_run(job, &err);
    if (status != ST_OK && job->out == stdout && ferror(stdout) != 0) {
        return 0; /* main.c knows whether that is an error: its reader may have enough */
    }
    if (status != ST_OK) {
        fprintf(stderr, "farshore: %s\n", err.text);
        return ferror(job->out) != 0 ? EXIT_OUTPUT : EXIT_NO_RECORDING;
    }
    if (job->lost > 0) {
        (void)number_print_grouped(lost, job->lost > INT64_MAX ? INT64_MAX : (int64_t)job->lost);
        fprintf(stderr,
                "farshore: %s events of that span are missing; `farshore verify` says more\n",
                lost);
        return EXIT_LOST;
    }
    if (job->report->verdict == RECORDING_BROKEN) {
        fputs("farshore: the recording is damaged; `farshore verify` says more\n", stderr);
        return EXIT_LOST;
    }
    return 0;
}

/* Whatever the format: damage is said, and exports that people sign have the last hash. */
static int verify(const char *path, struct export_job *job, struct recording_report **report)
{
    struct err err = {.status = ST_OK};
    *report = calloc(1, sizeof(**report));
    if (*report == NULL || recording_verify_hashes(path, *report, &err) != ST_OK) {
        fprintf(stderr, "farshore: %s\n", *report == NULL ? "no memory" : err.text);
        return EXIT_NO_RECORDING;
    }
    job->report = *report;
    return 0;
}

static int export_file(const struct options *options, const char *path, struct export_job *job)
{
    struct recording_report *report = NULL;
    struct output output = {.path = NULL};
    int code = find_span(options, job);
    code = code == 0 ? open_output(options, &output, &job->out) : code;
    if (code == 0) {
        code = verify(path, job, &report);
        code = code == 0 ? run(job) : code;
        int closed = output_close(&output, job->out, code == 0 || code == EXIT_LOST);
        code = closed != 0 ? closed : code;
    }
    free(report);
    return code;
}

static int open_and_export(const struct options *options, const char *path, struct export_job *job)
{
    struct err err = {.status = ST_OK};
    const char *slash = strrchr(path, '/');
    job->file = slash != NULL ? slash + 1 : path;
    if (player_open(path, &job->player, &err) != ST_OK) {
        fprintf(stderr, "farshore: %s\n", err.text);
        return EXIT_NO_RECORDING;
    }
    struct marks *marks = NULL;
    if (marks_open(path, &marks, &err) != ST_OK) {
        fprintf(stderr, "farshore: without its marks: %s\n", err.text);
    }
    job->marks = marks;
    int code = export_file(options, path, job);
    marks_close(marks);
    player_close(job->player);
    return code;
}

int command_export(const struct options *options)
{
    char path[4096];
    struct export_job job = {.out = NULL};
    const char *named = options->operand_count > 0 ? options->operands[0] : NULL;
    if (options->operand_count > 1) {
        return usage_error("export takes one file");
    }
    int code = fill_job(options, &job);
    code = code == 0 ? check_assets(options) : code;
    if (code != 0) {
        return code;
    }
    code = recording_choose(options, named, path, sizeof(path));
    if (code != 0) {
        return code == 1 ? EXIT_NO_RECORDING : code; /* 1: there is none */
    }
    if (named == NULL || strcmp(named, path) != 0) {
        fprintf(stderr, "farshore: the newest recording is %s\n", path);
    }
    return open_and_export(options, path, &job);
}
