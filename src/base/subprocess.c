/*
 * subprocess.c - run a program to its end, with a deadline and bounded output.
 *
 * How:   its input is a file in memory, so a program that never reads can neither block us nor raise
 *        SIGPIPE. One poll() waits for both output pipes, its exit and cancellation.
 * Rules: the process is reaped only after its group was killed; until then the id cannot be reused.
 * See:   tests/unit/base/test_subprocess.c
 */
#include "farshore/base/subprocess.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/spawn.h"
#include "farshore/base/system.h"

#define POLL_MS 50 /* between checks of is_stopping, and of the exit on a kernel without pidfd */
#define READ_BYTES 65536 /* what a pipe holds */
#define ERRORS_BYTES 16384

struct child {
    const struct subprocess *program;
    pid_t pid;
    pid_t watchdog;                   /* of a job: the leader of its process group; 0 none */
    int life_fd;                      /* the watchdog kills the group once this is closed */
    int output_fd, error_fd, exit_fd; /* -1 once ended */
    siginfo_t exit;                   /* si_pid is 0 while it runs */
};

static void close_fd(int *fd)
{
    file_close(*fd);
    *fd = -1;
}

/* ---- starting ---- */

/* Returns -1 with errno set on failure. */
static int open_input(const char *input)
{
    if (input == NULL) {
        return system_open_null(O_RDONLY);
    }
    int fd = system_memory_file("input");
    if (fd >= 0 && !file_write_at(fd, 0, input, strlen(input))) {
        close_fd(&fd);
    }
    return fd;
}

/*
 * A signal on the parent's exit would reach only the program, and not its children. The watchdog has a name of its own, so that
 * it survives a `pkill farshore`. It calls only what is safe after a fork in a process with threads.
 */
[[noreturn]] static void run_watchdog(int fd)
{
    sigset_t all;
    char byte = 0;
    sigfillset(&all);
    (void)sigprocmask(SIG_SETMASK, &all, NULL);
    system_set_name("step-watchdog");
    if (setpgid(0, 0) == 0 && dup2(fd, 0) == 0) {
        system_close_from(1);
        (void)!read(0, &byte, 1);
        (void)kill(0, SIGKILL);
    }
    _exit(1);
}

/* Returns 0 or an errno value. */
static int start_watchdog(struct child *child)
{
    int life[2];
    if (!system_pipe(life)) {
        return errno;
    }
    pid_t pid = fork();
    if (pid == 0) {
        run_watchdog(life[0]);
    }
    int cause = pid < 0 || setpgid(pid, pid) != 0 ? errno : 0;
    child->watchdog = pid > 0 ? pid : 0;
    child->life_fd = life[1];
    close_fd(&life[0]);
    return cause;
}

/* fds become its standard input, output and error. Returns 0 or an errno value. */
static int spawn(const struct subprocess *program, const int fds[3], pid_t group, pid_t *pid)
{
    const struct process_spawn how = {.path = program->argv[0],
                                      .argv = program->argv,
                                      .stdin_fd = fds[0],
                                      .stdout_fd = fds[1],
                                      .stderr_fd = fds[2],
                                      .envp = program->envp,
                                      .directory = program->directory,
                                      .group = &group,
                                      .searches_path = true,
                                      .inherits_descriptors = program->inherits_descriptors,
                                      .outlives_parent = true};
    return spawn_process(&how, program->name, pid, NULL) == ST_OK ? 0 : errno;
}

static enum fs_status start(struct child *child, struct err *err)
{
    int output[2] = {-1, -1};
    int errors[2] = {-1, -1};
    int input = open_input(child->program->input);
    bool is_open = input >= 0 && system_pipe(output) && system_pipe(errors);
    bool is_job = child->program->is_job;
    int cause = !is_open ? errno : is_job ? start_watchdog(child) : 0;
    if (is_open && cause == 0) {
        const int fds[] = {input, output[1], is_job ? output[1] : errors[1]};
        cause = spawn(child->program, fds, child->watchdog, &child->pid);
    }
    close_fd(&input);
    close_fd(&output[1]);
    close_fd(&errors[1]);
    child->output_fd = output[0];
    child->error_fd = errors[0];
    if (!is_open || cause != 0) {
        return err_set_errno(err, cause == ENOENT ? ST_NOT_FOUND : ST_IO, cause,
                             "%s: cannot be started", child->program->name);
    }
    struct system_process process;
    (void)system_process_open(&process, child->pid);
    child->exit_fd = process.fd;
    return ST_OK;
}

/* ---- its output ---- */

/* Read once and append, keeping only the last max_bytes. Returns false if that dropped anything. */
static bool collect(int *fd, struct strbuf *out, size_t max_bytes)
{
    char bytes[READ_BYTES];
    ssize_t count = read(*fd, bytes, sizeof(bytes));
    if (count > 0) {
        strbuf_put_bytes(out, bytes, (size_t)count);
        explicit_bzero(bytes, (size_t)count);
    } else if (count == 0 || errno != EINTR) {
        close_fd(fd);
    }
    if (out->length <= max_bytes) {
        return true;
    }
    memmove(out->text, out->text + out->length - max_bytes, max_bytes + 1);
    out->length = max_bytes;
    return false;
}

/* ---- its end ---- */

/* ST_OK while it runs, and after it exited with status 0. */
static enum fs_status check_exit(struct child *child, struct err *err)
{
    const char *name = child->program->name;
    siginfo_t *info = &child->exit;
    if (info->si_pid == 0 &&
        waitid(P_PID, (id_t)child->pid, info, WEXITED | WNOHANG | WNOWAIT) != 0) {
        /* SIGCHLD is ignored, so the kernel has discarded the status. Only the output is left. */
        if (child->program->is_job) {
            return err_set(err, ST_IO, "%s: its exit status is unknown", name);
        }
        *info = (siginfo_t){.si_code = CLD_EXITED};
        info->si_pid = child->pid;
    }
    if (info->si_pid == 0) {
        return ST_OK;
    }
    close_fd(&child->exit_fd);
    if (info->si_code != CLD_EXITED) {
        return err_set(err, ST_REFUSED, "%s: killed by signal %d", name, info->si_status);
    }
    return info->si_status == 0
               ? ST_OK
               : err_set(err, ST_REFUSED, "%s: failed with status %d", name, info->si_status);
}

static enum fs_status wait_for_end(struct child *child, struct subprocess_result *result,
                                   struct err *err)
{
    const struct subprocess *program = child->program;
    int64_t deadline_ns = clock_mono_ns() + program->timeout_ns;
    for (;;) {
        struct pollfd ready[] = {
            {.fd = child->output_fd, .events = POLLIN},
            {.fd = child->error_fd, .events = POLLIN},
            {.fd = program->cancel_fd != NULL ? *program->cancel_fd : -1, .events = POLLIN},
            {.fd = child->exit_fd, .events = POLLIN}};
        int64_t left_ms = (deadline_ns - clock_mono_ns() + NS_PER_MS - 1) / NS_PER_MS;
        if (left_ms <= 0) {
            return err_set(err, ST_TIMEOUT, "%s: timed out after %.3g s", program->name,
                           (double)program->timeout_ns / (double)NS_PER_S);
        }
        /* The exit is checked first, so that this round still reads what it wrote last. */
        enum fs_status exit_status = check_exit(child, err);
        bool is_over = exit_status != ST_OK ||
                       (child->exit.si_pid != 0 && (child->output_fd < 0 || program->is_job));
        (void)poll(ready, 4, is_over ? 0 : left_ms < POLL_MS ? (int)left_ms : POLL_MS);
        if (ready[1].revents != 0) {
            (void)collect(&child->error_fd, &result->errors, ERRORS_BYTES);
        }
        if (ready[0].revents != 0 &&
            !collect(&child->output_fd, &result->output, program->max_output_bytes) &&
            !program->is_job) {
            return err_set(err, ST_INVALID, "%s: its output is larger than %zu bytes",
                           program->name, program->max_output_bytes);
        }
        if (result->output.has_failed) {
            return err_no_memory(err);
        }
        if (is_over) {
            return exit_status;
        }
        if (ready[2].revents != 0 ||
            (program->is_stopping != NULL && atomic_load(program->is_stopping))) {
            return err_set(err, ST_AGAIN, "%s: cancelled", program->name);
        }
    }
}

static void reap(pid_t pid)
{
    while (waitpid(pid, NULL, 0) < 0 && errno == EINTR) {
    }
}

enum fs_status subprocess_run(const struct subprocess *program, struct subprocess_result *result,
                              struct err *err)
{
    struct child child = {
        .program = program, .life_fd = -1, .output_fd = -1, .error_fd = -1, .exit_fd = -1};
    enum fs_status status = start(&child, err);
    *result = (struct subprocess_result){.has_started = status == ST_OK, .exit_status = -1};
    strbuf_init(&result->output, alloc_wiped());
    strbuf_init(&result->errors, alloc_wiped());
    if (result->has_started) {
        status = wait_for_end(&child, result, err);
        if (status != ST_OK) {
            (void)kill(program->is_job ? -child.watchdog : -child.pid, SIGKILL);
            (void)kill(child.pid, SIGKILL); /* it may have left its group */
        }
        reap(child.pid);
        result->exit_status = child.exit.si_code == CLD_EXITED ? child.exit.si_status : -1;
    }
    if (child.watchdog > 0) {
        (void)kill(child.watchdog, SIGKILL); /* not its group: a job may leave a daemon */
        reap(child.watchdog);
    }
    close_fd(&child.life_fd);
    close_fd(&child.output_fd);
    close_fd(&child.error_fd);
    close_fd(&child.exit_fd);
    return status;
}

void subprocess_result_end(struct subprocess_result *result)
{
    strbuf_destroy(&result->output);
    strbuf_destroy(&result->errors);
}
