/*
 * spawn.h - start a process that cannot outlive its parent.
 */
#ifndef FARSHORE_BASE_SPAWN_H
#define FARSHORE_BASE_SPAWN_H

#include <sys/types.h>

#include "farshore/base/err.h"

/* How to start one. Descriptors of -1 become /dev/null. */
struct process_spawn {
    const char *path;
    const char *const *argv; /* NULL-terminated, argv[0] included; at most 31 words */
    int stdin_fd;
    int stdout_fd;
    int stderr_fd;
    const char *log_path; /* when not NULL: stdout and stderr append to it, mode 0600 */
};

/*
 * Fork and exec. The child is killed when the calling thread ends (PR_SET_PDEATHSIG), so call this
 * from the main thread. The child gets only descriptors 0 to 2, an empty signal mask and default
 * signal actions. name is used in err.
 *
 * Returns ST_IO if fork or exec fails.
 */
enum fs_status spawn_process(const struct process_spawn *spawn, const char *name, pid_t *out,
                             struct err *err);

#endif
