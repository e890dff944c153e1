/*
 * watchdogs.c - find fence watchdogs among this machine's processes, and end one.
 *
 * Why:   a stored pid may be dead or reused, and 0.1.0 stored none. The journal's lock does not help
 *        either: it names the process that took it, which exits after it has forked.
 * How:   a watchdog is a live process with `keep` and a run on its command line that has this run's
 *        watchdog journal open. A process that has read a secret hides its descriptors
 *        (secret_forbid_core); then the program's name and its user must match instead.
 *        Where processes cannot be listed, the lock on a detached watchdog's log names its process.
 * Rules: a process is opened for signals before it is checked again.
 * See:   tests/e2e/test_habits.py; tests/integration/failover/watchdog_stop.py
 */
#include "farshore/failover/watchdogs.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "farshore/base/file.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/config/state_folder.h"

#define TERM_WAIT_MS 15000
#define KILL_WAIT_MS 15000

static bool make_path(const char *run, const char *ending, char out[FILE_PATH_BYTES])
{
    char name[JOURNAL_RUN_BYTES + 16];
    size_t length = strlen(run);
    if (length >= JOURNAL_RUN_BYTES || strchr(run, '/') != NULL || !text_is_clean(run, length)) {
        return false;
    }
    (void)snprintf(name, sizeof(name), "keepers/%s.%s", run, ending);
    return state_folder(name, out, FILE_PATH_BYTES);
}

void watchdog_lock_log(int fd)
{
    (void)fcntl(fd, F_SETLK, &(struct flock){.l_type = F_WRLCK, .l_whence = SEEK_SET});
}

/* 0 if there is none, or if it is in another container. */
static pid_t find_log_holder(const char *run)
{
    char path[FILE_PATH_BYTES];
    struct flock lock = {.l_type = F_RDLCK, .l_whence = SEEK_SET};
    AUTO(file_close_at) int fd =
        make_path(run, "log", path) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    bool is_held = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    return is_held && lock.l_pid > 0 ? lock.l_pid : 0;
}

static bool is_watching(pid_t pid, const char *program, const char *run)
{
    char path[FILE_PATH_BYTES];
    struct stat journal;
    if (!make_path(run, "jsonl", path) || stat(path, &journal) != 0) {
        return false;
    }
    return system_process_writes(pid, &journal) ||
           (errno == EACCES && strstr(path_name(program), "farshore") != NULL &&
            system_process_is_of_user(pid, journal.st_uid));
}

/* Whether the process is a watchdog; out then describes it. */
static bool identify(pid_t pid, struct watchdog *out)
{
    bool is_keep = false;
    *out = (struct watchdog){.pid = pid};
    SECRET_BUF(line);
    (void)system_process_arguments(pid, &line);
    for (size_t at = strlen(line.text) + 1; at < line.length; at += strlen(line.text + at) + 1) {
        const char *arg = line.text + at;
        if (strcmp(arg, "--stop") == 0) {
            out->run[0] = '\0';
            break;
        }
        if (is_keep && out->run[0] == '\0' && is_watching(pid, line.text, arg)) {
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

struct search {
    const char *run;
    struct watchdogs *out;
    bool has_failed;
};

static void add(struct search *search, const struct watchdog *found)
{
    struct watchdogs *out = search->out;
    struct watchdog *rows = reallocarray(out->rows, out->count + 1, sizeof(*rows));
    if (rows == NULL) {
        search->has_failed = true;
        return;
    }
    out->rows = rows;
    rows[out->count++] = *found;
}

static bool visit(void *context, pid_t pid)
{
    struct search *search = context;
    struct watchdog found;
    if (identify(pid, &found) && (search->run == NULL || strcmp(search->run, found.run) == 0)) {
        add(search, &found);
    }
    return !search->has_failed;
}

enum fs_status watchdogs_find(const char *run, struct watchdogs *out, struct err *err)
{
    char folder[FILE_PATH_BYTES];
    *out = (struct watchdogs){0};
    if (!state_folder("keepers", folder, sizeof(folder)) || access(folder, F_OK) != 0) {
        return ST_OK;
    }
    struct search search = {.run = run, .out = out};
    if (!system_each_process(visit, &search)) {
        if (run == NULL) {
            return err_set(err, ST_IO, "cannot list the processes: /proc is not mounted");
        }
        struct watchdog found = {.pid = find_log_holder(run)};
        text_copy(found.run, sizeof(found.run), run);
        if (found.pid > 0) {
            add(&search, &found);
        }
    }
    if (out->count > 1) {
        qsort(out->rows, out->count, sizeof(*out->rows), compare_runs);
    }
    return search.has_failed ? err_no_memory(err) : ST_OK;
}

void watchdogs_free(struct watchdogs *watchdogs)
{
    free(watchdogs->rows);
    *watchdogs = (struct watchdogs){0};
}

bool watchdog_journal_is_locked(const char *run)
{
    char path[FILE_PATH_BYTES];
    AUTO(file_close_at) int fd =
        make_path(run, "jsonl", path) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    return fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

/* ST_TIMEOUT: the process is still there after wait_ms. */
static enum fs_status signal_and_wait(const struct system_process *process, int number, int wait_ms,
                                      struct err *err)
{
    if (!system_process_signal(process, number) && errno != ESRCH) {
        return err_set_errno(err, ST_IO, errno, "cannot signal process %d", (int)process->pid);
    }
    /* A suspended process handles no signal until it continues. */
    (void)system_process_signal(process, SIGCONT);
    return system_process_wait(process, wait_ms) ? ST_OK : ST_TIMEOUT;
}

enum fs_status watchdog_stop(const struct watchdog *watchdog, struct err *err)
{
    struct watchdog now;
    pid_t pid = watchdog->pid;
    struct system_process process;
    if (!system_process_open(&process, pid)) {
        return ST_OK;
    }
    enum fs_status status = ST_OK;
    if ((identify(pid, &now) && strcmp(now.run, watchdog->run) == 0) ||
        find_log_holder(watchdog->run) == pid) {
        status = signal_and_wait(&process, SIGTERM, TERM_WAIT_MS, err);
    }
    if (status == ST_TIMEOUT) {
        status = signal_and_wait(&process, SIGKILL, KILL_WAIT_MS, err);
    }
    file_close(process.fd);
    return status == ST_TIMEOUT
               ? err_set(err, status, "process %d has not exited after SIGKILL", (int)pid)
               : status;
}
