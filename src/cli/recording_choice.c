/*
 * recording_choice.c - choose the recording that a command reads or writes.
 *
 * Why:   users usually want the newest recording, and do not know its name.
 * Rules: no configuration is needed, but one that the command line names must be valid.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "commands.h"
#include "config/config.h"
#include "config/state_folder.h"
#include "farshore/record/recording.h"

/* The configured recording folder, or the default one if there is no configuration. */
static bool find_folder(const struct options *options, char *folder, size_t bytes, int *code)
{
    char path[4096];
    struct config config = {0};
    struct config_problems *problems = calloc(1, sizeof(*problems));
    bool has_config = false;
    if (options->config != NULL) {
        *code = load_config(options, &config);
        has_config = *code == 0;
    } else if (problems != NULL && config_find(NULL, path, sizeof(path))) {
        has_config = config_load(path, &config, problems) == ST_OK;
    }
    bool is_found = has_config ? recording_folder(&config, folder, bytes)
                               : state_folder("recordings", folder, bytes);
    config_destroy(&config);
    free(problems);
    return is_found;
}

int recording_choose(const struct options *options, const char *named, char *path,
                     size_t path_bytes)
{
    char folder[4096];
    struct stat info;
    struct err err = {.status = ST_OK};
    int code = 0;
    if (named != NULL && (stat(named, &info) != 0 || !S_ISDIR(info.st_mode))) {
        int length = snprintf(path, path_bytes, "%s", named);
        return (size_t)length < path_bytes ? 0 : usage_error("the path is too long");
    }
    if (named != NULL) {
        (void)snprintf(folder, sizeof(folder), "%s", named);
    } else if (!find_folder(options, folder, sizeof(folder), &code)) {
        return code != 0 ? code
                         : usage_error("cannot find the recordings, because neither "
                                       "$XDG_STATE_HOME nor $HOME is set: pass a FILE");
    }
    if (code == 0 && recording_newest(folder, NULL, path, path_bytes, &err) != ST_OK) {
        code = command_fail(1, "%s", err.text);
    }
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
