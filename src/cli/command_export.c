/*
 * command_export.c - `farshore export FILE --format F`: a recording for people and other programs.
 *
 * Rules: the file appears only when it is complete. An existing file is kept unless --force is
 *        given, because it may be an edited post-mortem.
 * See:   export.h; docs/reference/formats.md "Exports"
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "commands.h"
#include "farshore/base/duration.h"
#include "farshore/base/moment.h"
#include "farshore/base/number.h"
#include "farshore/core/util/wide.h"
#include "farshore/report/export.h"
#include "farshore/report/incident_list.h"
#include "output.h"

#define EXIT_LOST 1
#define EXIT_NO_RECORDING 3
#define IDLE_NS (5 * NS_PER_S)
#define SIDE_MOST 1000 /* most columns or rows of an asciicast */

/* ---- options ---- */

struct export_args {
    const char *format, *incident, *from, *to, *output, *size, *idle;
    int64_t every_ns;
    struct option_number cast_version;
};

#define OWN(member) OPTION_IN(struct export_args, member)

static const struct option_spec own_table[] = {
    {"--format", "NAME", "required: markdown, json, csv or asciicast", OWN(format)},
    {"--incident", "START", "the incident with this start in `farshore incidents`, or `last`",
     OWN(incident)},
    {"--from", "T",
     "start at 03:12, 2026-11-23T03:12:44Z, +5m after the start or -5m before the end", OWN(from)},
    {"--to", "T", "end at this time, in the same forms", OWN(to)},
    {"--output", "FILE",
     "write to this file, once the export is complete (default: standard output)", OWN(output)},
    {"--every", "TIME", "csv: the interval between samples (default: 1s)", OWN(every_ns)},
    {"--size", "COLSxROWS", "asciicast: the screen size (default: the operator's)", OWN(size)},
    {"--idle", "TIME", "asciicast: shorten idle periods to this (default: 5s); `keep` leaves them",
     OWN(idle)},
    {"--cast-version", "N", "asciicast: 2 (default) or 3, which asciinema reads from 3.0 on",
     OWN(cast_version)},
    {0},
};
static const struct option_group own_options = {.table = own_table,
                                                .own_bytes = sizeof(struct export_args),
                                                .match_rank = 9,
                                                .misplaced_rank = 8};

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

/* Reject options that belong to another format. */
static int check_fit(const struct export_args *args)
{
    bool is_csv = strcmp(args->format, "csv") == 0;
    bool is_cast = strcmp(args->format, "asciicast") == 0;
    const char *misfit = args->every_ns > 0 && !is_csv             ? "--every"
                         : args->size != NULL && !is_cast          ? "--size"
                         : args->idle != NULL && !is_cast          ? "--idle"
                         : args->cast_version.is_given && !is_cast ? "--cast-version"
                                                                   : NULL;
    return misfit != NULL ? usage_error("%s cannot be used with --format %s", misfit, args->format)
                          : 0;
}

static int fill_job(const struct options *options, struct export_job *job)
{
    const struct export_args *args = options->own;
    int code = find_format(args->format, &job->format);
    if (code != 0) {
        return code;
    }
    job->every_ns = args->every_ns > 0 ? args->every_ns : NS_PER_S;
    job->idle_ns = IDLE_NS;
    job->cast_version = args->cast_version.is_given ? args->cast_version.value : 2;
    job->theme = options->theme;
    job->is_mono = options->no_color;
    const char *term = getenv("TERM");
    job->has_progress =
        isatty(STDERR_FILENO) == 1 && term != NULL && term[0] != '\0' && strcmp(term, "dumb") != 0;
    if (args->incident != NULL && (args->from != NULL || args->to != NULL)) {
        return usage_error("use --incident, or --from and --to, not both");
    }
    if (job->cast_version != 2 && job->cast_version != 3) {
        return usage_error("--cast-version needs 2 or 3");
    }
    if (args->size != NULL && !parse_size(args->size, &job->cols, &job->rows)) {
        return usage_error("--size needs columns and rows such as 120x36, at most %d each",
                           SIDE_MOST);
    }
    if (args->idle != NULL && strcmp(args->idle, "keep") == 0) {
        job->idle_ns = 0;
    } else if (args->idle != NULL &&
               (!duration_parse(args->idle, strlen(args->idle), &job->idle_ns) ||
                job->idle_ns < 100 * NS_PER_MS)) {
        return usage_error("--idle needs a duration such as 2s, at least 100ms, or `keep`");
    }
    return check_fit(args);
}

/* ---- the span ---- */

/* An offset counts from the recording's start, or from its end if it is negative. */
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

/* A summary reads the whole file even for one incident, because its failback may be hours later. */
static int find_span(const struct export_args *args, const struct listed_incident *incident,
                     struct export_job *job)
{
    job->incident_at_ns = incident->start_ns;
    if (args->incident != NULL && job->format->print == NULL) {
        job->from_ns = player_mono_of(job->player, incident->start_ns - REVIEW_LEAD_NS);
        job->to_ns = player_mono_of(job->player, wide_add(incident->end_ns, REVIEW_LEAD_NS));
        return 0;
    }
    job->from_ns = player_first(job->player).mono_ns;
    job->to_ns = player_last(job->player).mono_ns;
    TRY_EXIT(find_time(job->player, "--from", args->from, &job->from_ns));
    TRY_EXIT(find_time(job->player, "--to", args->to, &job->to_ns));
    if (job->to_ns < job->from_ns) {
        return usage_error("--to is earlier than --from");
    }
    return 0;
}

/* ---- the output ---- */

static int open_output(const struct options *options, struct output *output, FILE **out)
{
    const struct export_args *args = options->own;
    *out = stdout;
    if (args->output == NULL || strcmp(args->output, "-") == 0) {
        return 0;
    }
    return output_open(output, "--output", args->output, options->force, out);
}

/* ---- the command ---- */

static int run(struct export_job *job)
{
    struct err err = {.status = ST_OK};
    char lost[NUMBER_TEXT_BYTES];
    enum fs_status status = export_run(job, &err);
    if (status != ST_OK && job->out == stdout && ferror(stdout) != 0) {
        return 0; /* main() decides whether a closed pipe is an error */
    }
    if (status != ST_OK) {
        fprintf(stderr, "farshore: %s\n", err.text);
        return ferror(job->out) != 0 ? EXIT_OUTPUT : EXIT_NO_RECORDING;
    }
    if (job->lost > 0) {
        (void)number_print_grouped(lost, job->lost > INT64_MAX ? INT64_MAX : (int64_t)job->lost);
        fprintf(
            stderr,
            "farshore: %s events of that period are missing; `farshore verify` has the details\n",
            lost);
        return EXIT_LOST;
    }
    if (job->report->verdict == RECORDING_BROKEN) {
        return command_fail(EXIT_LOST,
                            "the recording is damaged; `farshore verify` has the details");
    }
    return 0;
}

/* Runs for every format: it reports damage, and supplies the last hash for signed exports. */
static int verify(const char *path, struct export_job *job, struct recording_report **report)
{
    struct err err = {.status = ST_OK};
    *report = calloc(1, sizeof(**report));
    if (*report == NULL || recording_verify_hashes(path, *report, &err) != ST_OK) {
        return command_fail(EXIT_NO_RECORDING, "%s", *report == NULL ? "out of memory" : err.text);
    }
    job->report = *report;
    return 0;
}

static int export_file(const struct options *options, const struct listed_incident *source,
                       struct export_job *job)
{
    AUTO_FREE struct recording_report *report = NULL;
    struct output output = {.is_open = false};
    TRY_EXIT(find_span(options->own, source, job));
    TRY_EXIT(open_output(options, &output, &job->out));
    int code = verify(source->path, job, &report);
    if (code == 0) {
        code = run(job);
    }
    int closed = output_close(&output, job->out, code == 0 || code == EXIT_LOST);
    return closed != 0 ? closed : code;
}

/* Without --incident, `source` has only its path. */
static int open_and_export(const struct options *options, const struct listed_incident *source,
                           struct export_job *job)
{
    const char *path = source->path;
    struct err err = {.status = ST_OK};
    job->file = path_name(path);
    if (player_open(path, &job->player, &err) != ST_OK) {
        return command_fail(EXIT_NO_RECORDING, "%s", err.text);
    }
    struct marks *marks = NULL;
    if (marks_open(path, &marks, &err) != ST_OK) {
        fprintf(stderr, "farshore: exporting without the recording's marks: %s\n", err.text);
    }
    job->marks = marks;
    int code = export_file(options, source, job);
    marks_close(marks);
    player_close(job->player);
    return code;
}

static int run_export(const struct options *options)
{
    const struct export_args *args = options->own;
    struct listed_incident source = {0};
    struct export_job job = {.out = NULL};
    const char *named = options->operand_count > 0 ? options->operands[0] : NULL;
    if (options->operand_count > 1) {
        return usage_error("export takes one file");
    }
    TRY_EXIT(fill_job(options, &job));
    TRY_EXIT(check_assets(options));
    bool is_newest = false;
    int code = args->incident != NULL
                   ? incident_choose(options, args->incident, &source)
                   : recording_choose(options, named, source.path, sizeof(source.path), &is_newest);
    if (code != 0) {
        return code == 1 ? EXIT_NO_RECORDING : code; /* 1 means that no recording exists */
    }
    if (is_newest) {
        fprintf(stderr, "farshore: the newest recording is %s\n", source.path);
    }
    return open_and_export(options, &source, &job);
}

const struct command cmd_export = {
    .name = "export",
    .arguments = "[FILE|FOLDER]",
    .summary = "export a recording as a post-mortem, data or a cast",
    .details = "markdown   a post-mortem: times against the objectives, loss, timeline, and "
               "sections to fill in\n"
               "json       the same facts as one JSON object\n"
               "csv        time series for spreadsheets: time, subject, field, value, trust\n"
               "asciicast  the console as its operator saw it, with markers, for asciinema\n"
               "With a folder, or without a FILE, it exports the newest recording. It prefers a "
               "console's\n"
               "or an observer's to a wallboard's or a run's of the same time. Exit codes:\n"
               "  0  the export was written; a truncated last frame does not count as damage\n"
               "  1  it was written, but events are missing or the hash chain is broken\n"
               "  3  the file is not a recording, cannot be read, or lacks the incident\n",
    .options = {&force_options, &own_options, &deployment_options},
    .run = run_export,
};
