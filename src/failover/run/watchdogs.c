/*
 * watchdogs.c - find fence watchdogs among this machine's processes, and end one.
 *
 * Why:   a stored pid may be dead or reused, and 0.1.0 stored none. /proc/locks does not help either:
 *        it names the process that took the journal's lock, which exits after it has forked.
 * How:   a watchdog is a live process with `keep` and a run on its command line that has this run's
 *        watchdog journal open. A process that has read a secret hides its descriptors
 *        (secret_forbid_core); then the program's name and its user must match instead.
 * Rules: signals go through a pidfd, which is opened before the process is checked again.
 * See:   tests/e2e/test_habits.py; tests/integration/failover/watchdog_stop.py
 */
#include "watchdogs.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "config/state_folder.h"
#include "farshore/base/file.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"

#define COMMAND_LINE_BYTES (4 * PATH_MAX)
#define PROC_PATH_BYTES 48
#define TERM_WAIT_MS 15000
#define KILL_WAIT_MS 15000

enum holding {
    HOLDING_NO,
    HOLDING_YES,
    HOLDING_HIDDEN,
};

static bool make_journal_path(const char *run, char out[FILE_PATH_BYTES])
{
    char name[JOURNAL_RUN_BYTES + 16];
    size_t length = strlen(run);
    if (length >= JOURNAL_RUN_BYTES || strchr(run, '/') != NULL || !text_is_clean(run, length)) {
        return false;
    }
    (void)snprintf(name, sizeof(name), "keepers/%s.jsonl", run);
    return state_folder(name, out, FILE_PATH_BYTES);
}

/* Whether the process has that file open for writing. */
static enum holding find_descriptor(pid_t pid, const struct stat *journal)
{
    char path[PROC_PATH_BYTES];
    (void)snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
    DIR *dir = opendir(path);
    if (dir == NULL) {
        return errno == EACCES ? HOLDING_HIDDEN : HOLDING_NO;
    }
    enum holding holding = HOLDING_NO;
    for (const struct dirent *entry; holding == HOLDING_NO && (entry = readdir(dir)) != NULL;) {
        struct stat file;
        if (fstatat(dirfd(dir), entry->d_name, &file, 0) != 0) {
            holding = errno == EACCES ? HOLDING_HIDDEN : HOLDING_NO;
        } else if (file.st_dev == journal->st_dev && file.st_ino == journal->st_ino &&
                   fstatat(dirfd(dir), entry->d_name, &file, AT_SYMLINK_NOFOLLOW) == 0 &&
                   (file.st_mode & S_IWUSR) != 0) {
            holding = HOLDING_YES; /* a link in /proc/PID/fd has the descriptor's access mode */
        }
    }
    (void)closedir(dir);
    return holding;
}

static bool is_watching(pid_t pid, const char *program, const char *run)
{
    char path[FILE_PATH_BYTES];
    struct stat journal;
    struct stat process;
    if (!make_journal_path(run, path) || stat(path, &journal) != 0) {
        return false;
    }
    enum holding holding = find_descriptor(pid, &journal);
    (void)snprintf(path, sizeof(path), "/proc/%d", (int)pid);
    return holding == HOLDING_YES ||
           (holding == HOLDING_HIDDEN && strstr(path_name(program), "farshore") != NULL &&
            stat(path, &process) == 0 && process.st_uid == journal.st_uid);
}

/* Read the NUL-separated arguments. Returns their total length; 0 if the process has exited. */
static size_t read_command_line(pid_t pid, char out[COMMAND_LINE_BYTES])
{
    char path[PROC_PATH_BYTES];
    (void)snprintf(path, sizeof(path), "/proc/%d/cmdline", (int)pid);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t count = fd >= 0 ? file_read_up_to(fd, out, COMMAND_LINE_BYTES - 1) : 0;
    size_t length = count > 0 ? (size_t)count : 0;
    file_close(fd);
    out[length] = '\0';
    return length;
}

/* Whether the process is a watchdog; out then describes it. */
static bool identify(pid_t pid, struct watchdog *out)
{
    char line[COMMAND_LINE_BYTES];
    size_t length = read_command_line(pid, line);
    bool is_keep = false;
    *out = (struct watchdog){.pid = pid};
    for (size_t at = strlen(line) + 1; at < length; at += strlen(line + at) + 1) {
        const char *arg = line + at;
        if (strcmp(arg, "--stop") == 0) {
            return false;
        }
        if (is_keep && out->run[0] == '\0' && is_watching(pid, line, arg)) {
            text_copy(out->run, sizeof(out->run), arg);
        }
        is_keep = is_keep || strcmp(arg, "keep") == 0;
    }
    return out->run[0] != '\0';
}

static int compare_runs(const void *a, const void *b)
{
    return strcmp(((const struct watchdog *)a)->run, ((const struct watchdog *)b)->run);
}

enum fs_status watchdogs_find(const char *run, struct watchdogs *out, struct err *err)
{
    char folder[FILE_PATH_BYTES];
    *out = (struct watchdogs){0};
    if (!state_folder("keepers", folder, sizeof(folder)) || access(folder, F_OK) != 0) {
        return ST_OK;
    }
    DIR *dir = access("/proc/self", F_OK) == 0 ? opendir("/proc") : NULL;
    if (dir == NULL) {
        return err_set_errno(err, ST_IO, errno, "cannot list the processes in /proc");
    }
    enum fs_status status = ST_OK;
    for (const struct dirent *entry; status == ST_OK && (entry = readdir(dir)) != NULL;) {
        struct watchdog found;
        int64_t pid = 0;
        if (!number_parse_i64(entry->d_name, strlen(entry->d_name), &pid) || pid == getpid() ||
            !identify((pid_t)pid, &found) || (run != NULL && strcmp(run, found.run) != 0)) {
            continue;
        }
        struct watchdog *rows = reallocarray(out->rows, out->count + 1, sizeof(*rows));
        if (rows == NULL) {
            status = err_set(err, ST_NO_MEMORY, "out of memory");
        } else {
            out->rows = rows;
            rows[out->count++] = found;
        }
    }
    (void)closedir(dir);
    if (out->count > 1) {
        qsort(out->rows, out->count, sizeof(*out->rows), compare_runs);
    }
    return status;
}

void watchdogs_free(struct watchdogs *watchdogs)
{
    free(watchdogs->rows);
    *watchdogs = (struct watchdogs){0};
}

bool watchdog_journal_is_locked(const char *run)
{
    char path[FILE_PATH_BYTES];
    int fd = make_journal_path(run, path) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    bool is_locked = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    file_close(fd);
    return is_locked;
}

/* ST_TIMEOUT: the process is still there after wait_ms. */
static enum fs_status signal_and_wait(int pidfd, pid_t pid, int number, int wait_ms,
                                      struct err *err)
{
    struct pollfd exited = {.fd = pidfd, .events = POLLIN};
    if (syscall(SYS_pidfd_send_signal, pidfd, number, NULL, 0) != 0 && errno != ESRCH) {
        return err_set_errno(err, ST_IO, errno, "cannot signal process %d", (int)pid);
    }
    /* A suspended process handles no signal until it continues. */
    (void)syscall(SYS_pidfd_send_signal, pidfd, SIGCONT, NULL, 0);
    return poll(&exited, 1, wait_ms) > 0 ? ST_OK : ST_TIMEOUT;
}

enum fs_status watchdog_stop(const struct watchdog *watchdog, struct err *err)
{
    struct watchdog now;
    pid_t pid = watchdog->pid;
    int pidfd = (int)syscall(SYS_pidfd_open, pid, 0);
    if (pidfd < 0) {
        return errno == ESRCH
                   ? ST_OK
                   : err_set_errno(err, ST_IO, errno, "cannot open process %d", (int)pid);
    }
    enum fs_status status = ST_OK;
    if (identify(pid, &now) && strcmp(now.run, watchdog->run) == 0) {
        status = signal_and_wait(pidfd, pid, SIGTERM, TERM_WAIT_MS, err);
    }
    if (status == ST_TIMEOUT) {
        status = signal_and_wait(pidfd, pid, SIGKILL, KILL_WAIT_MS, err);
    }
    file_close(pidfd);
    return status == ST_TIMEOUT
               ? err_set(err, status, "process %d has not exited after SIGKILL", (int)pid)
               : status;
}
