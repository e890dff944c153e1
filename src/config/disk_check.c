/*
 * disk_check.c - check whether one of farshore's folders is writable, and its free space.
 */
#include "farshore/config/disk_check.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/file.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"

/* Find the nearest existing ancestor; if that is writable, the folder can be created. */
static void climb_to_existing(char *path)
{
    while (access(path, F_OK) != 0 && errno == ENOENT && strcmp(path, "/") != 0) {
        char *slash = strrchr(path, '/');
        if (slash == NULL || slash == path) {
            path[1] = '\0';
        } else {
            *slash = '\0';
        }
    }
}

void place_look(const char *folder, struct place *out)
{
    char path[PLACE_BYTES];
    char why[160];
    *out = (struct place){.path = "-", .free_bytes = -1};
    if (folder[0] == '\0') {
        text_copy(out->why, sizeof(out->why), "neither XDG_STATE_HOME nor HOME is set");
        return;
    }
    text_copy(path, sizeof(path), folder);
    text_clean(out->path, sizeof(out->path), path, strlen(path));
    climb_to_existing(path);
    if (access(path, W_OK | X_OK) != 0) {
        const char *text = system_error_text(errno);
        (void)snprintf(why, sizeof(why), "%.80s: %s", path, text != NULL ? text : "not writable");
        text_clean(out->why, sizeof(out->why), why, strlen(why));
    } else {
        out->free_bytes = dir_free_bytes(path);
    }
}
