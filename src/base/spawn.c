/*
 * spawn.c - start a process that cannot outlive its parent.
 *
 * Why:   labs and drills are often killed, and leftover processes break the next run.
 * How:   PR_SET_PDEATHSIG in each child; a close-on-exec pipe reports a failed exec.
 * See:   prctl(2)
 */
#include "farshore/base/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "farshore/base/file.h"

static void child_fail(int report_fd)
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
    int null_fd = open("/dev/null", O_RDWR | O_CLOEXEC);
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

static void child_run(const struct process_spawn *spawn, pid_t parent, int report_fd)
{
    sigset_t none;
    struct sigaction standard = {.sa_handler = SIG_DFL};

    for (int number = 1; number < SIGRTMIN; number++) {
        (void)sigaction(number, &standard, NULL);
    }
    sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0) {
        child_fail(report_fd);
    }
    if (getppid() != parent) {
        _exit(127); /* the parent died before prctl() */
    }
    int kept = fcntl(report_fd, F_DUPFD_CLOEXEC, 20);
    if (kept < 0) {
        child_fail(report_fd);
    }
    child_descriptors(spawn, kept);
    for (int fd = 3; fd < kept; fd++) {
        (void)close(fd);
    }
    (void)close_range((unsigned)kept + 1, ~0U, 0);
    char *argv[32] = {NULL};
    size_t count = 0;
    while (count < 31 && spawn->argv[count] != NULL) {
        count++;
    }
    memcpy(argv, spawn->argv, count * sizeof(argv[0]));
    execv(spawn->path, argv);
    child_fail(kept);
}

enum fs_status spawn_process(const struct process_spawn *spawn, const char *name, pid_t *out,
                             struct err *err)
{
    int report[2];
    int cause = 0;
    pid_t parent = getpid();

    *out = 0;
    if (pipe2(report, O_CLOEXEC) != 0) {
        return err_set_errno(err, ST_IO, errno, "cannot start %s", name);
    }
    pid_t pid = fork();
    if (pid == 0) {
        child_run(spawn, parent, report[1]);
    }
    int saved = errno;
    close(report[1]);
    if (pid < 0) {
        close(report[0]);
        return err_set_errno(err, ST_IO, saved, "cannot start %s", name);
    }
    ssize_t count;
    do {
        count = read(report[0], &cause, sizeof(cause));
    } while (count < 0 && errno == EINTR);
    close(report[0]);
    if (count > 0) {
        (void)waitpid(pid, NULL, 0);
        return err_set_errno(err, ST_IO, cause, "cannot run %s", spawn->path);
    }
    *out = pid;
    return ST_OK;
}
