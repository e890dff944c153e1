/*
 * recording_choice.c - choose the recording that a command reads or writes.
 *
 * Why:   users usually want the newest recording, and do not know its name. But a wallboard may
 *        not see runs, and a run sees only a part of an incident.
 * Rules: no configuration is needed, but one that the command line names must be valid.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "commands.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/config/state_folder.h"
#include "farshore/record/recording.h"

#define EARLIER_MOST 64 /* recordings that are considered in place of the newest */

constexpr int OTHERS_MOST = 1000; /* recordings of other deployments that are passed over */

static const struct option_spec deployment_table[] = {
    {"--all-deployments", NULL, "also use the recordings of deployments with another name",
     SHARED(all_deployments)},
    {0},
};
const struct option_group deployment_options = {.table = deployment_table};

/* The configured recording folder, or the default one if there is no configuration. */
static bool find_folder(const struct options *options, struct recording_scope *out, int *code)
{
    char path[4096];
    AUTO(config_destroy) struct config config = {0};
    AUTO_FREE struct config_problems *problems = calloc(1, sizeof(*problems));
    bool has_config = false;
    if (options->config != NULL) {
        *code = load_config(options, &config);
        has_config = *code == 0;
    } else if (problems != NULL && config_find(NULL, path, sizeof(path))) {
        has_config = config_load(path, &config, problems) == ST_OK;
    }
    if (has_config && config.has_name && !options->all_deployments) {
        text_copy(out->deployment, sizeof(out->deployment), config.name);
    }
    return has_config ? recording_folder(&config, out->folder, sizeof(out->folder))
                      : state_folder("recordings", out->folder, sizeof(out->folder));
}

bool recording_is_in_scope(struct recording_scope *scope, const char *path)
{
    AUTO(recording_close_at) struct recording *recording = NULL;
    if (scope->deployment[0] == '\0' || recording_open(path, &recording, NULL) != ST_OK) {
        return true; /* its reader reports a failure */
    }
    /* A recording from before the deployment had a name may be of any. */
    const char *name = recording_head(recording)->context;
    bool is_unnamed = name == NULL || name[0] == '\0' || text_equal(name, "farshore");
    bool is_in_scope = is_unnamed || text_equal(name, scope->deployment);
    scope->others += is_in_scope ? 0 : 1;
    return is_in_scope;
}

void recording_report_others(const struct recording_scope *scope)
{
    if (scope->others > 0) {
        fprintf(stderr,
                "farshore: recordings that are not of %s are left out; --all-deployments "
                "includes them\n",
                scope->deployment);
    }
}

/* As recording_newest(), among the recordings of the scope. */
static enum fs_status find_newest(struct recording_scope *scope, const char *after, char *out,
                                  size_t out_bytes, struct err *err)
{
    char before[256];
    TRY(recording_newest(scope->folder, after, out, out_bytes, err));
    for (int i = 0; !recording_is_in_scope(scope, out); i++) {
        if (i == OTHERS_MOST) {
            return err_set(err, ST_NOT_FOUND, "%.300s: no recent recording is of %.100s",
                           scope->folder, scope->deployment);
        }
        text_copy(before, sizeof(before), path_name(out));
        TRY(recording_newest(scope->folder, before, out, out_bytes, err));
    }
    return ST_OK;
}

/* The mode is taken from the name, 20261124T001910Z-live-3fa2.frec, so that no file is read for it. */
static bool has_mode(const char *path, const char *mode)
{
    const char *dash = strchr(path_name(path), '-');
    size_t length = strlen(mode);
    return dash != NULL && strncmp(dash + 1, mode, length) == 0 && dash[1 + length] == '-';
}

/* The UTC times of a recording's first and last event. */
static bool read_span(const char *path, int64_t *first_ns, int64_t *last_ns)
{
    struct recording *recording = NULL;
    struct err err = {.status = ST_OK};
    if (recording_open(path, &recording, &err) != ST_OK) {
        return false;
    }
    *first_ns = recording_first_at_ns(recording);
    *last_ns = recording_frame(recording, recording_frame_count(recording) - 1)->last_at_ns;
    recording_close(recording);
    return true;
}

/* The newest console's or observer's recording that overlaps a wallboard's, or lasts to the end of a run's. */
static bool find_fuller(struct recording_scope *scope, const char *newest, char *out,
                        size_t out_bytes)
{
    char before[256];
    struct err err = {.status = ST_OK};
    int64_t first_ns = 0;
    int64_t last_ns = 0;
    bool is_run = has_mode(newest, "run");
    if ((!is_run && !has_mode(newest, "wall")) || !read_span(newest, &first_ns, &last_ns)) {
        return false;
    }
    int64_t needed_ns = is_run ? last_ns : first_ns;
    text_copy(before, sizeof(before), path_name(newest));
    for (int i = 0; i < EARLIER_MOST && find_newest(scope, before, out, out_bytes, &err) == ST_OK;
         i++) {
        if ((has_mode(out, "live") || has_mode(out, "lab") || has_mode(out, "observe")) &&
            read_span(out, &first_ns, &last_ns) && last_ns >= needed_ns) {
            return true;
        }
        text_copy(before, sizeof(before), path_name(out));
    }
    return false;
}

int recording_choose_scope(const struct options *options, const char *named,
                           struct recording_scope *out)
{
    struct stat info;
    int code = 0;
    *out = (struct recording_scope){0};
    if (named != NULL) {
        text_copy(out->folder, sizeof(out->folder),
                  stat(named, &info) == 0 && S_ISDIR(info.st_mode) ? named : "");
    } else if (!find_folder(options, out, &code) && code == 0) {
        code = usage_error("cannot find the recordings, because neither "
                           "$XDG_STATE_HOME nor $HOME is set: pass a FILE");
    }
    return code;
}

int recording_choose(const struct options *options, const char *named, char *path,
                     size_t path_bytes, bool *is_newest)
{
    char fuller[4096];
    struct recording_scope scope;
    struct err err = {.status = ST_OK};
    int code = recording_choose_scope(options, named, &scope);
    *is_newest = false;
    if (code == 0 && scope.folder[0] == '\0') {
        int length = snprintf(path, path_bytes, "%s", named);
        return (size_t)length < path_bytes ? 0 : usage_error("the path is too long");
    }
    if (code == 0 && find_newest(&scope, NULL, path, path_bytes, &err) != ST_OK) {
        code = command_fail(1, "%s", err.text);
    }
    recording_report_others(&scope);
    if (code == 0 && find_fuller(&scope, path, fuller, sizeof(fuller))) {
        fprintf(stderr, "farshore: using %s, which knows more than the newest recording, %s\n",
                fuller, path_name(path));
        text_copy(path, path_bytes, fuller);
        return 0;
    }
    *is_newest = code == 0 && scope.others == 0;
    return code;
}

int check_recording(const struct options *options)
{
    char folder[4096];
    const char *file = options->record;
    if (file == NULL) {
        return 0;
    }
    if (options->no_record) {
        return usage_error("use --record or --no-record, not both");
    }
    if (access(file, F_OK) == 0) {
        return usage_error("--record: %s already exists", file);
    }
    const char *slash = strrchr(file, '/');
    (void)snprintf(folder, sizeof(folder), "%.*s", slash != NULL ? (int)(slash - file) + 1 : 1,
                   slash != NULL ? file : ".");
    return access(folder, W_OK | X_OK) == 0
               ? 0
               : usage_error("--record: %s: %s", folder, strerror(errno));
}
