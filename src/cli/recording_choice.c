/*
 * recording_choice.c - which recording a command means.
 *
 * Why:   nobody knows the name of last night's recording, and most want that one.
 * Rules: no configuration is needed; one that was named on the command line must be good.
 */
#include "recording_choice.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "commands.h"
#include "config/config.h"
#include "config/state_folder.h"
#include "farshore/record/recording.h"

/* The configuration's folder, if there is a configuration. */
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
        return code != 0 ? code : usage_error("which FILE? neither XDG_STATE_HOME nor HOME is set");
    }
    if (code == 0 && recording_newest(folder, NULL, path, path_bytes, &err) != ST_OK) {
        fprintf(stderr, "farshore: %s\n", err.text);
        code = 1;
    }
    return code;
}
