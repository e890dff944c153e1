/*
 * spawn.h - start a process.
 */
#ifndef FARSHORE_BASE_SPAWN_H
#define FARSHORE_BASE_SPAWN_H

#include <sys/types.h>

#include "farshore/base/err.h"

/* How to start one. Descriptors of -1 become /dev/null. */
struct process_spawn {
    const char *path;
    const char *const *argv; /* NULL-terminated, argv[0] included */
    int stdin_fd;
    int stdout_fd;
    int stderr_fd;
    const char *log_path;    /* when not NULL: stdout and stderr append to it, mode 0600 */
    const char *const *envp; /* NULL: this process's environment */
    const char *directory;   /* NULL: this process's directory */
    const pid_t *group;      /* the process group to join, 0 for a new one; NULL: this process's */
    bool searches_path;      /* for a path without a slash, in this process's PATH */
    bool inherits_descriptors; /* those that are not close-on-exec */
    bool outlives_parent;
};

/*
 * Fork and exec. Unless it outlives_parent, the child is killed when the calling thread ends, so call
 * this from the main thread. The child gets descriptors 0 to 2, an empty signal mask and default
 * signal actions. name is used in err.
 *
 * Returns ST_IO, with errno set, if fork or exec fails.
 */
enum fs_status spawn_process(const struct process_spawn *spawn, const char *name, pid_t *out,
                             struct err *err);

#endif
