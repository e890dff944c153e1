/*
 * lab_program.c - find farshore-lab beside the running executable, and execute it.
 */
#include "lab_program.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/assert.h"
#include "farshore/base/system.h"

#define PROGRAM_NAME "farshore-lab"

static char **main_argv;
static const struct lab_program *linked_program;

void lab_program_init(char **argv, const struct lab_program *linked)
{
    main_argv = argv;
    linked_program = linked;
}

const struct lab_program *lab_program_enter(struct err *err)
{
    char path[FILE_PATH_BYTES + sizeof(PROGRAM_NAME)] = "";
    if (linked_program != NULL) {
        return linked_program;
    }
    FS_ASSERT(main_argv != NULL);
    char *slash = system_program_path(path) ? strrchr(path, '/') : NULL;
    if (slash == NULL) {
        (void)err_set(err, ST_IO,
                      "cannot find " PROGRAM_NAME ": the path of farshore is unknown; mount /proc");
        return NULL;
    }
    if (strcmp(slash + 1, PROGRAM_NAME) == 0) { /* the exec would repeat for ever */
        (void)err_set(err, ST_INVALID, "%s is a copy of farshore; install the real " PROGRAM_NAME,
                      path);
        return NULL;
    }
    memcpy(slash + 1, PROGRAM_NAME, sizeof(PROGRAM_NAME));
    (void)execv(path, main_argv);
    (void)err_set_errno(err, ST_IO, errno,
                        "the lab needs " PROGRAM_NAME " in the same directory as farshore; the "
                        "package and the tarball have both. Cannot run %s",
                        path);
    return NULL;
}
