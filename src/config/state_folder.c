/*
 * state_folder.c - the folders for the user's journals, recordings and other state.
 *
 * See:   https://specifications.freedesktop.org/basedir-spec/latest/
 */
#include "farshore/config/state_folder.h"

#include <stdio.h>
#include <stdlib.h>

#include "farshore/config/secret.h"

bool state_folder(const char *name, char *out, size_t out_bytes)
{
    const char *given = getenv("XDG_STATE_HOME");
    const char *home = getenv("HOME");
    int length = -1;
    if (given != NULL && given[0] == '/') {
        length = snprintf(out, out_bytes, "%s/farshore/%s", given, name);
    } else if (home != NULL && home[0] == '/') {
        length = snprintf(out, out_bytes, "%s/.local/state/farshore/%s", home, name);
    }
    return length > 0 && (size_t)length < out_bytes;
}

bool recording_folder(const struct config *config, char *out, size_t out_bytes)
{
    return config->recording.folder != NULL
               ? secret_path(config->recording.folder, config->path, out, out_bytes)
               : state_folder("recordings", out, out_bytes);
}
