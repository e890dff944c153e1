/*
 * output.c - a file that a command writes: whole, or not at all.
 */
#include "output.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "commands.h"

int output_open(struct output *output, const char *option, const char *path, bool force, FILE **out)
{
    struct stat info;
    *out = NULL;
    bool is_there = lstat(path, &info) == 0;
    if (is_there && !S_ISREG(info.st_mode)) {
        return usage_error("%s: %s is no file", option, path);
    }
    if (is_there && !force) {
        return usage_error("%s is there already; --force writes over it", path);
    }
    int length = snprintf(output->part, sizeof(output->part), "%s.XXXXXX", path);
    int fd = length < (int)sizeof(output->part) ? mkstemp(output->part) : -1;
    *out = fd >= 0 ? fdopen(fd, "w") : NULL;
    if (*out == NULL) {
        return command_fail(EXIT_OUTPUT, "%s: %s", path, strerror(errno));
    }
    output->path = path;
    return 0;
}

int output_close(struct output *output, FILE *out, bool is_done)
{
    if (output->path == NULL || out == NULL) {
        return 0;
    }
    int code = 0;
    bool is_good = fclose(out) == 0;
    if (is_done && (!is_good || rename(output->part, output->path) != 0)) {
        code = command_fail(EXIT_OUTPUT, "%s: %s", output->path, strerror(errno));
    }
    if (!is_done || code != 0) {
        (void)unlink(output->part);
    }
    return code;
}
