/*
 * output.c - a file that a command writes: whole, or not at all.
 */
#include "output.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "commands.h"

int output_open(struct output *output, const char *option, const char *path, bool force, FILE **out)
{
    struct stat info;
    *out = NULL;
    bool is_there = lstat(path, &info) == 0;
    if (is_there && !S_ISREG(info.st_mode)) {
        return usage_error("%s: %s is not a regular file", option, path);
    }
    if (is_there && !force) {
        return usage_error("%s already exists; use --force to overwrite it", path);
    }
    *out = file_draft_open(&output->draft, path, ".XXXXXX") ? fdopen(output->draft.fd, "w") : NULL;
    if (*out == NULL) {
        file_draft_discard(&output->draft);
        return command_fail(EXIT_OUTPUT, "%s: %s", path, strerror(errno));
    }
    output->is_open = true;
    return 0;
}

int output_close(struct output *output, FILE *out, bool is_done)
{
    if (!output->is_open || out == NULL) {
        return 0;
    }
    int code = 0;
    bool is_good = fclose(out) == 0;
    output->draft.fd = -1;
    if (is_done && (!is_good || !file_draft_commit(&output->draft, FILE_SYNC_NONE))) {
        code = command_fail(EXIT_OUTPUT, "%s: %s", output->draft.path, strerror(errno));
    }
    file_draft_discard(&output->draft);
    return code;
}
