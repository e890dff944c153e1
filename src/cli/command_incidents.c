/*
 * command_incidents.c - `farshore incidents`, and the option --incident of `replay` and `export`.
 *
 * See:   farshore/report/incident_list.h; docs/tasks/review.md
 */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "commands.h"
#include "farshore/base/duration.h"
#include "farshore/record/recorder.h"
#include "farshore/report/incident_list.h"

#define EXIT_UNREAD 1
#define EXIT_NO_RECORDING 3

static const struct option_spec own_table[] = {
    {"--json", NULL, "print one JSON object; see docs/reference/formats.md", SHARED(json)},
    {0},
};
static const struct option_group own_options = {.table = own_table};

static bool is_recording_name(const char *name)
{
    const char *suffix = strrchr(name, '.');
    return suffix != NULL && strcmp(suffix, RECORDER_SUFFIX) == 0;
}

/* A recording that has just started has no incident yet. */
static bool read_file(struct incident_list *list, const char *path, int64_t since_ns)
{
    struct err err = {.status = ST_OK};
    enum fs_status status = incident_list_read(list, path, since_ns, &err);
    if (status != ST_OK && status != ST_AGAIN) {
        fprintf(stderr, "farshore: %s\n", err.text);
    }
    return status == ST_OK || status == ST_AGAIN;
}

static int read_folder(struct incident_list *list, struct recording_scope *scope, int64_t since_ns)
{
    const char *folder = scope->folder;
    char path[FILE_PATH_BYTES];
    size_t files = 0, unread = 0;
    DIR *rows = opendir(folder);
    if (rows == NULL && errno != ENOENT) {
        return command_fail(EXIT_NO_RECORDING, "%s: %s", folder, strerror(errno));
    }
    for (const struct dirent *row = NULL; rows != NULL && (row = readdir(rows)) != NULL;) {
        if (is_recording_name(row->d_name)) {
            bool is_read = path_join(path, sizeof(path), folder, row->d_name, NULL) == ST_OK &&
                           (!recording_is_in_scope(scope, path) || read_file(list, path, since_ns));
            files++;
            unread += is_read ? 0 : 1;
        }
    }
    if (rows != NULL) {
        closedir(rows);
    }
    recording_report_others(scope);
    if (files == unread) {
        return command_fail(EXIT_NO_RECORDING, "%s: no recording found", folder);
    }
    return unread > 0 ? EXIT_UNREAD : 0;
}

static int read_list(const struct options *options, int64_t since_ns, struct incident_list *list)
{
    struct recording_scope scope;
    const char *named = options->operand_count > 0 ? options->operands[0] : NULL;
    int code = recording_choose_scope(options, named, &scope);
    if (code == 0 && scope.folder[0] != '\0') {
        code = read_folder(list, &scope, since_ns);
    } else if (code == 0 && !read_file(list, named, since_ns)) {
        code = EXIT_NO_RECORDING;
    }
    incident_list_finish(list);
    return code;
}

int incident_choose(const struct options *options, const char *which, struct listed_incident *out)
{
    struct incident_list list = {0};
    int64_t at_ns = 0;
    bool is_last = strcmp(which, "last") == 0;
    if (!is_last && !time_parse_rfc3339(which, strlen(which), &at_ns)) {
        return usage_error("--incident needs `last`, or a time such as 2026-11-23T03:12:44Z");
    }
    int code = read_list(options, at_ns, &list);
    if (code == 0 || code == EXIT_UNREAD) {
        const struct listed_incident *found = !is_last ? incident_list_find(&list, at_ns)
                                              : list.tally.count > 0
                                                  ? &list.rows[list.tally.count - 1]
                                                  : NULL;
        code = found != NULL ? 0
                             : command_fail(EXIT_NO_RECORDING,
                                            "--incident %s: the recordings have no such incident; "
                                            "`farshore incidents` lists them",
                                            which);
        *out = found != NULL ? *found : (struct listed_incident){0};
    }
    free(list.rows);
    return code;
}

static int run_incidents(const struct options *options)
{
    struct incident_list list = {0};
    if (options->operand_count > 1) {
        return usage_error("incidents takes one file or folder");
    }
    int code = read_list(options, 0, &list);
    TEXT_BUF(text);
    if (code == 0 || code == EXIT_UNREAD) {
        (options->json ? incident_list_json : incident_list_text)(&list, &text);
        (void)fputs(text.text, stdout);
    }
    code = text.has_failed ? command_fail(EXIT_NO_RECORDING, "out of memory") : code;
    free(list.rows);
    return code;
}

const struct command cmd_incidents = {
    .name = "incidents",
    .arguments = "[FILE|FOLDER]",
    .summary = "list the incidents of the recordings",
    .details = "Lists each outage and each lasting problem once, the oldest first. Pass its start\n"
               "to `replay --incident` or `export --incident`. Without a FILE or FOLDER, it reads\n"
               "this machine's recordings of the configured deployment. Exit codes:\n"
               "  0  the list is complete, even if it is empty\n"
               "  1  some recordings could not be read\n"
               "  3  no recording could be read\n",
    .options = {&own_options, &deployment_options},
    .run = run_incidents,
};
