/*
 * spawn.c - start a process.
 *
 * Why:   posix_spawn() cannot tie a child to its parent, and with musl it cannot close the
 *        descriptors that libraries have opened.
 * How:   fork and exec; a close-on-exec pipe reports a failed exec.
 * Rules: the child calls only what is safe after a fork in a process with threads.
 */
#include "farshore/base/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "farshore/base/file.h"
#include "farshore/base/system.h"
#include "farshore/base/thread.h"

[[noreturn]] static void child_fail(int report_fd)
{
    int cause = errno;

    (void)!write(report_fd, &cause, sizeof(cause));
    _exit(127);
}

static int child_log(const char *path)
{
    return file_create(path, O_WRONLY | O_APPEND | O_NOFOLLOW);
}

static void child_descriptors(const struct process_spawn *spawn, int report_fd)
{
    int null_fd = system_open_null(O_RDWR);
    int log_fd = spawn->log_path != NULL ? child_log(spawn->log_path) : -1;
    int wanted[3] = {spawn->stdin_fd, log_fd >= 0 ? log_fd : spawn->stdout_fd,
                     log_fd >= 0 ? log_fd : spawn->stderr_fd};

    if (null_fd < 0 || (spawn->log_path != NULL && log_fd < 0)) {
        child_fail(report_fd);
    }
    for (int i = 0; i < 3; i++) {
        /* Move above 0 to 2 first, so that dup2() cannot overwrite a source. */
        wanted[i] = fcntl(wanted[i] >= 0 ? wanted[i] : null_fd, F_DUPFD_CLOEXEC, 10);
        if (wanted[i] < 0) {
            child_fail(report_fd);
        }
    }
    for (int i = 0; i < 3; i++) {
        if (dup2(wanted[i], i) < 0) {
            child_fail(report_fd);
        }
    }
}

/* Returns only on failure. Unlike glibc's execvp(), it never passes a file to a shell. */
static void child_exec(const struct process_spawn *spawn, const char *dirs)
{
    char *const *argv = (char *const *)(uintptr_t)spawn->argv;
    char *const *envp = spawn->envp != NULL ? (char *const *)(uintptr_t)spawn->envp : environ;
    size_t name_bytes = strlen(spawn->path) + 1;
    int cause = ENOENT;

    if (!spawn->searches_path || name_bytes == 1 || strchr(spawn->path, '/') != NULL) {
        (void)execve(spawn->path, argv, envp);
        return;
    }
    for (const char *dir = dirs; dir != NULL && (cause == ENOENT || cause == EACCES);) {
        char path[FILE_PATH_BYTES];
        size_t length = strcspn(dir, ":");
        if (length + 1 + name_bytes <= sizeof(path)) {
            memcpy(path, dir, length);
            path[length] = '/';
            memcpy(path + length + (length > 0 ? 1 : 0), spawn->path, name_bytes);
            (void)execve(path, argv, envp);
            cause = errno == ENOENT || errno == ENOTDIR ? cause : errno;
        }
        dir = dir[length] == ':' ? dir + length + 1 : NULL;
    }
    errno = cause;
}

[[noreturn]] static void child_run(const struct process_spawn *spawn, const char *dirs,
                                   pid_t parent, int report_fd)
{
    sigset_t none;
    struct sigaction standard = {.sa_handler = SIG_DFL};

    for (int number = 1; number < SIGRTMIN; number++) {
        (void)sigaction(number, &standard, NULL);
    }
    sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    if ((!spawn->outlives_parent && !system_signal_on_parent_exit(SIGKILL)) ||
        (spawn->group != NULL && setpgid(0, *spawn->group) != 0) ||
        (spawn->directory != NULL && chdir(spawn->directory) != 0)) {
        child_fail(report_fd);
    }
    if (getppid() != parent) {
        _exit(127); /* the parent has already died */
    }
    int kept = fcntl(report_fd, F_DUPFD_CLOEXEC, 20);
    if (kept < 0) {
        child_fail(report_fd);
    }
    child_descriptors(spawn, kept);
    if (!spawn->inherits_descriptors) {
        for (int fd = 3; fd < kept; fd++) {
            (void)close(fd);
        }
        system_close_from(kept + 1);
    }
    child_exec(spawn, dirs);
    child_fail(kept);
}

static enum fs_status fail(int cause, const char *verb, const char *what, struct err *err)
{
    (void)err_set_errno(err, ST_IO, cause, "cannot %s %s", verb, what);
    errno = cause;
    return ST_IO;
}

enum fs_status spawn_process(const struct process_spawn *spawn, const char *name, pid_t *out,
                             struct err *err)
{
    int report[2];
    int cause = 0;
    sigset_t before;
    pid_t parent = getpid();
    const char *dirs = getenv("PATH");

    *out = 0;
    if (!system_pipe(report)) {
        return fail(errno, "start", name, err);
    }
    thread_block_signals(&before); /* our handlers must not run in the child */
    pid_t pid = fork();
    if (pid == 0) {
        child_run(spawn, dirs != NULL ? dirs : "/bin:/usr/bin", parent, report[1]);
    }
    int saved = errno;
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    close(report[1]);
    ssize_t count = pid > 0 ? file_read_up_to(report[0], &cause, sizeof(cause)) : 0;
    close(report[0]);
    if (pid < 0) {
        return fail(saved, "start", name, err);
    }
    if (count > 0) {
        (void)waitpid(pid, NULL, 0);
        return fail(cause, "run", spawn->path, err);
    }
    *out = pid;
    return ST_OK;
}
