/*
 * own_process.c - wait for a child and for signals, then execute a program or start the child again.
 *
 * See: own_process.h; tests/unit/cli/test_own_process.c
 */
#include "own_process.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "commands.h"
#include "farshore/base/array.h"
#include "farshore/base/file.h"
#include "farshore/base/number.h"
#include "farshore/base/system.h"
#include "farshore/gate/gate_print.h"

#define RESTART_S 5
#define EXIT_BY_SIGNAL 128 /* plus its number, as in a shell */

static mode_t inherited_umask;
static struct sigaction inherited_sigpipe;

void own_process_init(void)
{
    inherited_umask = umask(077);
    (void)sigaction(SIGPIPE, &(struct sigaction){.sa_handler = SIG_IGN}, &inherited_sigpipe);
}

/* ---- signals ---- */

static const struct {
    int number;
    bool is_awaited; /* else it is ignored */
} handled[] = {{SIGTERM, true}, {SIGINT, true},   {SIGCHLD, true}, {SIGALRM, true},
               {SIGHUP, false}, {SIGUSR1, false}, {SIGUSR2, false}};

struct signals {
    sigset_t awaited, inherited_mask;
    struct sigaction inherited[ARRAY_COUNT(handled)];
};

static void take_signals(struct signals *signals)
{
    (void)sigemptyset(&signals->awaited);
    for (size_t i = 0; i < ARRAY_COUNT(handled); i++) {
        if (handled[i].is_awaited) {
            (void)sigaddset(&signals->awaited, handled[i].number);
        }
    }
    (void)sigprocmask(SIG_BLOCK, &signals->awaited, &signals->inherited_mask);
    for (size_t i = 0; i < ARRAY_COUNT(handled); i++) {
        const struct sigaction action = {.sa_handler = handled[i].is_awaited ? SIG_DFL : SIG_IGN};
        (void)sigaction(handled[i].number, &action, &signals->inherited[i]);
    }
}

static void restore_signals(const struct signals *signals)
{
    for (size_t i = 0; i < ARRAY_COUNT(handled); i++) {
        (void)sigaction(handled[i].number, &signals->inherited[i], NULL);
    }
    (void)sigprocmask(SIG_SETMASK, &signals->inherited_mask, NULL);
}

/* Wait for the given signal, and return 0; or return SIGTERM or SIGINT, if that comes first. */
static int await_signal(const struct signals *signals, int wanted)
{
    int number = 0;
    while (number != wanted && number != SIGTERM && number != SIGINT) {
        (void)sigwait(&signals->awaited, &number);
    }
    return number == wanted ? 0 : number;
}

/* ---- the child ---- */

struct outcome {
    int code;        /* the child's exit code, or EXIT_BY_SIGNAL and more */
    int stop_signal; /* that this process got meanwhile; 0 if none */
};

static struct outcome run_child(int (*work)(const struct options *), const struct options *options,
                                const struct signals *signals, int signal_to_stop)
{
    struct outcome outcome = {0};
    int status = 0;
    pid_t parent = getpid();
    (void)fflush(NULL);
    pid_t child = fork();
    if (child < 0) {
        outcome.code = command_fail(EXIT_CANNOT_EXECUTE, "cannot fork: %s", strerror(errno));
        return outcome;
    }
    if (child == 0) {
        (void)system_signal_on_parent_exit(SIGKILL);
        (void)sigprocmask(SIG_UNBLOCK, &signals->awaited, NULL);
        int code = getppid() == parent ? work(options) : EXIT_CANNOT_EXECUTE;
        (void)fflush(NULL);
        _exit(code);
    }
    while (waitpid(child, &status, WNOHANG) == 0) {
        int number = await_signal(signals, SIGCHLD);
        if (number != 0) {
            outcome.stop_signal = number;
            (void)kill(child, signal_to_stop);
        }
    }
    outcome.code = WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_BY_SIGNAL + WTERMSIG(status);
    return outcome;
}

/* ---- a program after the work ---- */

/* In the server's format. Without the file, the chart's reloader exits while the gate waits. */
static void write_pid_file(const char *path)
{
    char pid[NUMBER_TEXT_BYTES];
    (void)snprintf(pid, sizeof(pid), "%ld", (long)getpid());
    AUTO(file_close_at) int fd = file_create(path, O_WRONLY | O_TRUNC);
    if (fd < 0 || !file_write_all(fd, pid, strlen(pid))) {
        gate_print(stdout, "WARNING: cannot write %s: %s", path, strerror(errno));
    }
}

/* PID 1 would lose such a signal when it is unblocked. */
static int find_pending_stop(void)
{
    sigset_t pending;
    (void)sigpending(&pending);
    return sigismember(&pending, SIGTERM) == 1  ? SIGTERM
           : sigismember(&pending, SIGINT) == 1 ? SIGINT
                                                : 0;
}

int own_process_exec_after(int (*work)(const struct options *), const struct options *options,
                           const char *pid_file, char *const *program)
{
    struct signals signals;
    take_signals(&signals);
    if (pid_file != NULL) {
        write_pid_file(pid_file);
    }
    struct outcome outcome = run_child(work, options, &signals, SIGKILL);
    int stop_signal = outcome.stop_signal != 0 ? outcome.stop_signal : find_pending_stop();
    if (stop_signal != 0) {
        gate_print(stdout, "stopped by %s; %s was not started",
                   stop_signal == SIGTERM ? "SIGTERM" : "SIGINT", program[0]);
        restore_signals(&signals);
        (void)raise(stop_signal); /* systemd counts only this as a clean stop */
        return EXIT_BY_SIGNAL + stop_signal;
    }
    if (outcome.code != 0) {
        return command_fail(outcome.code, "gate: %s was not started", program[0]);
    }
    restore_signals(&signals);
    (void)sigaction(SIGPIPE, &inherited_sigpipe, NULL);
    (void)umask(inherited_umask);
    (void)execvp(program[0], program);
    return command_fail(EXIT_CANNOT_EXECUTE,
                        "gate: cannot execute %s: %s. Give the server's full path after --",
                        program[0], strerror(errno));
}

/* ---- supervising ---- */

int own_process_supervise(int (*work)(const struct options *), const struct options *options)
{
    struct signals signals;
    take_signals(&signals);
    for (;;) {
        struct outcome outcome = run_child(work, options, &signals, SIGTERM);
        if (outcome.stop_signal != 0) {
            return 0;
        }
        gate_print(stdout, "WARNING: the watcher exited with %d, and starts again in %d s",
                   outcome.code, RESTART_S);
        (void)alarm(RESTART_S);
        if (await_signal(&signals, SIGALRM) != 0) {
            return 0;
        }
    }
}

/* ---- the program's file ---- */

static bool copy_bytes(int from, int to)
{
    char bytes[1 << 16];
    ssize_t count = file_read_up_to(from, bytes, sizeof(bytes));
    while (count > 0 && file_write_all(to, bytes, (size_t)count)) {
        count = file_read_up_to(from, bytes, sizeof(bytes));
    }
    return count == 0;
}

enum fs_status own_process_copy_program(const char *dir, struct err *err)
{
    char path[FILE_PATH_BYTES], own[FILE_PATH_BYTES];
    struct file_draft draft;
    if (!system_program_is_static()) {
        return err_set(err, ST_UNSUPPORTED,
                       "this farshore needs shared libraries, so a copy would not run in another "
                       "image. Use the static program, or the image of packaging/Containerfile");
    }
    TRY(path_join(path, sizeof(path), dir, "farshore", err));
    AUTO(file_close_at) int from = open(system_program_to_run(own), O_RDONLY | O_CLOEXEC);
    if (from < 0) {
        return err_set_errno(err, ST_IO, errno, "cannot read its own program");
    }
    if (!file_draft_open(&draft, path, ".part") || !copy_bytes(from, draft.fd) ||
        fchmod(draft.fd, 0755) != 0 || !file_draft_commit(&draft, FILE_SYNC_CONTENT)) {
        file_draft_discard(&draft);
        return err_set_errno(err, ST_IO, errno, "cannot write %.400s", path);
    }
    return ST_OK;
}
