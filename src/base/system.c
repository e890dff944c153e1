/*
 * system.c - the calls that only Linux has, and the differences between glibc and musl.
 *
 * Why:   one static binary runs on every Linux from 4.18 on, and its fallbacks are in one place.
 * Rules: a call that is newer than 4.18 has a fallback for any error, because seccomp profiles,
 *        gVisor and qemu-user refuse unknown calls with ENOSYS or EPERM.
 * See:   docs/develop/architecture.md; tests/unit/base/test_system.c; proc(5)
 */
#include "farshore/base/system.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/eventfd.h>
#include <sys/fsuid.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/mount_table.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"

#define OWN_PROGRAM "/proc/self/exe"
#define PROC_PATH_BYTES 64
#define PROC_TEXT_BYTES ((size_t)1 << 20)
#define DESCRIPTORS_MAX (1 << 20) /* Linux's default ceiling; containers may allow a billion */
#define EXIT_POLL_NS (10 * NS_PER_MS)

/* ---- the C library ---- */

const char *system_error_text(int number)
{
    /* musl has other texts for these. People search for glibc's, and probes report them. */
    static const struct {
        int number;
        const char *text;
    } usual[] = {
        {EADDRINUSE, "Address already in use"},
        {EADDRNOTAVAIL, "Cannot assign requested address"},
        {EDQUOT, "Disk quota exceeded"},
        {EHOSTUNREACH, "No route to host"},
        {EIO, "Input/output error"},
        {ELOOP, "Too many levels of symbolic links"},
        {EMFILE, "Too many open files"},
        {ENAMETOOLONG, "File name too long"},
        {ENETUNREACH, "Network is unreachable"},
        {ENOMEM, "Cannot allocate memory"},
        {ETIMEDOUT, "Connection timed out"},
        {EXDEV, "Invalid cross-device link"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(usual); i++) {
        if (usual[i].number == number) {
            return usual[i].text;
        }
    }
#ifdef __GLIBC__
    return strerrordesc_np(number);
#else
    const char *text =
        strerror(number); /* musl returns constants, and one for all unknown values */
    return text != strerror(-1) ? text : NULL;
#endif
}

/* glibc adapts to the largest block, and retains that much. musl returns free memory by itself. */
void system_heap_tune(void)
{
#ifdef __GLIBC__
    (void)mallopt(M_MMAP_THRESHOLD, 128 * 1024);
    (void)mallopt(M_TRIM_THRESHOLD, 512 * 1024); /* retains a poll's memory, to avoid page faults */
    (void)mallopt(M_ARENA_MAX, 2);               /* one for each thread would fragment */
#endif
}

void system_heap_trim(void)
{
#ifdef __GLIBC__
    (void)malloc_trim(0);
#endif
}

size_t system_heap_block_bytes(void *block)
{
    return malloc_usable_size(block);
}

/* ---- time and threads ---- */

int64_t system_boot_clock_ns(void)
{
    struct timespec now = {0};
    return clock_gettime(CLOCK_BOOTTIME, &now) == 0 ? (int64_t)now.tv_sec * NS_PER_S + now.tv_nsec
                                                    : clock_mono_ns();
}

bool system_condition_init(pthread_cond_t *condition)
{
    pthread_condattr_t attributes;
    if (pthread_condattr_init(&attributes) != 0) {
        return false;
    }
    bool is_ready = pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC) == 0 &&
                    pthread_cond_init(condition, &attributes) == 0;
    (void)pthread_condattr_destroy(&attributes);
    return is_ready;
}

bool system_thread_try_join(pthread_t thread)
{
    return pthread_tryjoin_np(thread, NULL) == 0;
}

/* ---- descriptors ---- */

bool system_pipe(int ends[2])
{
    return pipe2(ends, O_CLOEXEC) == 0;
}

int system_socket(int family, int type, int protocol)
{
    return socket(family, type | SOCK_CLOEXEC, protocol);
}

int system_socket_nonblocking(int family, int type, int protocol)
{
    return system_socket(family, type | SOCK_NONBLOCK, protocol);
}

int system_accept(int listener)
{
    return accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
}

int system_event_open(void)
{
    return eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
}

void system_event_raise(int fd)
{
    (void)eventfd_write(fd, 1);
}

int system_memory_file(const char *name)
{
    return memfd_create(name, MFD_CLOEXEC | MFD_ALLOW_SEALING);
}

int system_open_null(int flags)
{
    int fd = open("/dev/null", flags | O_CLOEXEC);
    if (fd < 0 && (fd = system_memory_file("null")) >= 0) {
        (void)fcntl(fd, F_ADD_SEALS, F_SEAL_GROW);
    }
    return fd;
}

bool system_descriptor_path(int fd, char out[SYSTEM_FD_PATH_BYTES])
{
    (void)snprintf(out, SYSTEM_FD_PATH_BYTES, "/proc/self/fd/%d", fd);
    return access(out, F_OK) == 0;
}

int system_reopen_terminal(int fd, int flags)
{
    char path[SYSTEM_FD_PATH_BYTES];
    int again = system_descriptor_path(fd, path) ? open(path, flags | O_NOCTTY | O_CLOEXEC) : -1;
    /* Only the controlling terminal has a foreground process group for us. */
    return again < 0 && tcgetpgrp(fd) >= 0 ? open("/dev/tty", flags | O_CLOEXEC) : again;
}

/* opendir() is not safe after fork(). A closed descriptor does not disturb the listing. */
static bool close_listed(int first)
{
    alignas(struct dirent) char bytes[4096];
    AUTO(file_close_at) int dir = open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    long length = -1;
    while (dir >= 0 && (length = syscall(SYS_getdents64, dir, bytes, sizeof(bytes))) > 0) {
        for (long at = 0; at < length;) {
            const struct dirent *entry = (const void *)(bytes + at);
            int64_t fd = 0;
            if (number_parse_i64(entry->d_name, strlen(entry->d_name), &fd) && fd >= first &&
                fd != dir) {
                (void)close((int)fd);
            }
            at += entry->d_reclen;
        }
    }
    return length == 0;
}

void system_close_from(int first)
{
    struct rlimit limit = {.rlim_max = DESCRIPTORS_MAX};
    if (syscall(SYS_close_range, first, ~0U, 0) == 0 || close_listed(first)) {
        return;
    }
    (void)getrlimit(RLIMIT_NOFILE, &limit);
    for (int fd = first; fd < DESCRIPTORS_MAX && (rlim_t)fd < limit.rlim_max; fd++) {
        (void)close(fd);
    }
}

/* ---- files ---- */

static int create_in(const char *dir, char path[FILE_PATH_BYTES])
{
    errno = ENOENT;
    return dir != NULL && dir[0] != '\0' &&
                   path_join(path, FILE_PATH_BYTES, dir, "farshore.XXXXXX", NULL) == ST_OK
               ? mkostemp(path, O_CLOEXEC)
               : -1;
}

/* Not every file system has O_TMPFILE. */
enum fs_status system_scratch_open(struct system_scratch *scratch, const char *dir, struct err *err)
{
    const char *const usual[] = {getenv("TMPDIR"), "/tmp", getenv("XDG_STATE_HOME"),
                                 getenv("HOME")};
    char name[FILE_PATH_BYTES], unnamed[SYSTEM_FD_PATH_BYTES];
    *scratch = (struct system_scratch){.fd = create_in(dir, name)};
    for (size_t i = 0; dir == NULL && scratch->fd < 0 && i < ARRAY_COUNT(usual); i++) {
        scratch->fd = create_in(usual[i], name);
    }
    if (scratch->fd < 0) {
        return dir != NULL
                   ? err_set_errno(err, ST_IO, errno, "cannot create a file in %.300s", dir)
                   : err_set(err, ST_IO,
                             "cannot create a temporary file: set TMPDIR to a writable directory");
    }
    scratch->is_named = !system_descriptor_path(scratch->fd, unnamed);
    scratch->path = strdup(scratch->is_named ? name : unnamed);
    if (scratch->path == NULL || !scratch->is_named) {
        (void)unlink(name);
    }
    if (scratch->path == NULL) {
        file_close(scratch->fd);
        return err_no_memory(err);
    }
    return ST_OK;
}

void system_scratch_close(struct system_scratch *scratch)
{
    if (scratch->path != NULL) {
        if (scratch->is_named) {
            (void)unlink(scratch->path);
        }
        file_close(scratch->fd);
        free(scratch->path);
    }
    *scratch = (struct system_scratch){0};
}

bool system_reserve_space(int fd, int64_t offset, int64_t bytes)
{
    return fallocate(fd, FALLOC_FL_KEEP_SIZE, offset, bytes) == 0 ||
           (errno != ENOSPC && errno != EDQUOT && errno != EFBIG);
}

/* statx() reports mounts only from Linux 5.8 on. rename() compares them before it refuses a ".". */
bool system_mounts_differ(const char *dir, const char *other)
{
    char from[FILE_PATH_BYTES], to[FILE_PATH_BYTES];
    return path_join(from, sizeof(from), dir, ".", NULL) == ST_OK &&
           path_join(to, sizeof(to), other, ".", NULL) == ST_OK &&
           renameat(AT_FDCWD, from, AT_FDCWD, to) != 0 && errno == EXDEV;
}

void system_access_files_as(uid_t user, gid_t group)
{
    (void)setfsgid(group);
    (void)setfsuid(user);
}

int system_changes_open(void)
{
    return inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
}

int system_changes_add(int fd, const char *dir)
{
    return inotify_add_watch(
        fd, dir, IN_CREATE | IN_DELETE | IN_MOVE | IN_DELETE_SELF | IN_MOVE_SELF | IN_ONLYDIR);
}

void system_changes_remove(int fd, int id)
{
    (void)inotify_rm_watch(fd, id);
}

static enum system_change change_of(const struct inotify_event *event)
{
    if ((event->mask & IN_Q_OVERFLOW) != 0) {
        return SYSTEM_CHANGE_MISSED;
    }
    if (event->len > 0) {
        return SYSTEM_CHANGE_ENTRY;
    }
    if ((event->mask & IN_IGNORED) != 0) {
        return SYSTEM_CHANGE_DROPPED;
    }
    return (event->mask & IN_MOVE_SELF) != 0 ? SYSTEM_CHANGE_MOVED : SYSTEM_CHANGE_GONE;
}

void system_changes_read(int fd, system_change_fn *take, void *context)
{
    alignas(struct inotify_event) char bytes[8192];
    int queued = 0;
    (void)ioctl(fd, FIONREAD, &queued);
    for (ssize_t length = 1; queued > 0 && length > 0; queued -= (int)length) {
        length = read(fd, bytes, sizeof(bytes));
        for (ssize_t at = 0; at < length;) {
            const struct inotify_event *event = (const void *)(bytes + at);
            take(context, event->wd, change_of(event), event->len > 0 ? event->name : "");
            at += (ssize_t)(sizeof(*event) + event->len);
        }
    }
}

/* ---- this process ---- */

static char started_as[PATH_MAX]; /* constant once main() runs */

/* The path that execve() got may be relative, so it is resolved before any chdir(). */
__attribute__((constructor)) static void resolve_program(void)
{
    const char *given = (const char *)getauxval(AT_EXECFN); /* NOLINT(performance-no-int-to-ptr) */
    if (given == NULL || realpath(given, started_as) == NULL) {
        started_as[0] = '\0';
    }
}

bool system_program_path(char out[FILE_PATH_BYTES])
{
    ssize_t length = readlink(OWN_PROGRAM, out, FILE_PATH_BYTES - 1);
    if (length > 0) {
        out[length] = '\0';
    } else {
        text_copy(out, FILE_PATH_BYTES, started_as);
    }
    return out[0] != '\0';
}

const char *system_program_to_run(char out[FILE_PATH_BYTES])
{
    text_copy(out, FILE_PATH_BYTES, access(OWN_PROGRAM, F_OK) == 0 ? OWN_PROGRAM : started_as);
    return out;
}

bool system_program_is_static(void)
{
    return getauxval(AT_BASE) == 0; /* the address of the dynamic loader */
}

void system_set_name(const char *name)
{
    (void)prctl(PR_SET_NAME, name);
}

bool system_signal_on_parent_exit(int number)
{
    return prctl(PR_SET_PDEATHSIG, (unsigned long)number) == 0;
}

void system_forbid_core(void)
{
    if (prctl(PR_SET_DUMPABLE, 0UL) != 0) {
        (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0});
    }
}

/* ---- /proc ---- */

static const char *proc_path(char out[PROC_PATH_BYTES], pid_t pid, const char *name)
{
    (void)snprintf(out, PROC_PATH_BYTES, "/proc/%d/%s", (int)pid, name);
    return out;
}

static bool proc_read(pid_t pid, const char *name, struct strbuf *out)
{
    char path[PROC_PATH_BYTES];
    return file_read(proc_path(path, pid, name), FILE_REGULAR, PROC_TEXT_BYTES, out, NULL) == ST_OK;
}

/* Whether no thread of the process is in a state other than these. if_unknown: it is not listed. */
static bool are_threads_in(pid_t pid, const char *states, bool if_unknown)
{
    char path[PROC_PATH_BYTES], text[1024];
    AUTO(closedir_at) DIR *dir = opendir(proc_path(path, pid, "task"));
    if (dir == NULL) {
        return if_unknown;
    }
    bool are_all = true;
    for (const struct dirent *entry; are_all && (entry = readdir(dir)) != NULL;) {
        size_t length = 0;
        (void)snprintf(path, sizeof(path), "/proc/%d/task/%.20s", (int)pid, entry->d_name);
        bool is_read = entry->d_name[0] != '.' &&
                       dir_read(path, "stat", text, sizeof(text), &length, NULL) == ST_OK;
        const char *name_end = is_read ? strrchr(text, ')') : NULL;
        are_all = name_end == NULL || name_end[1] != ' ' || strchr(states, name_end[2]) != NULL;
    }
    return are_all;
}

/* ---- signals to other processes ---- */

static bool is_gone(pid_t pid)
{
    return kill(pid, 0) != 0 && errno == ESRCH;
}

bool system_process_open(struct system_process *process, pid_t pid)
{
    *process = (struct system_process){.pid = pid, .fd = (int)syscall(SYS_pidfd_open, pid, 0)};
    return process->fd >= 0 || (pid > 0 && !is_gone(pid));
}

bool system_process_signal(const struct system_process *process, int number)
{
    if (process->fd >= 0) {
        bool is_sent = syscall(SYS_pidfd_send_signal, process->fd, number, NULL, 0) == 0;
        if (is_sent || errno == ESRCH) {
            return is_sent;
        }
    }
    return kill(process->pid, number) == 0;
}

bool system_process_wait(const struct system_process *process, int timeout_ms)
{
    struct pollfd exit = {.fd = process->fd, .events = POLLIN};
    int64_t end_ns = clock_mono_ns() + timeout_ms * NS_PER_MS;
    for (;;) {
        int64_t left_ms = (end_ns - clock_mono_ns() + NS_PER_MS - 1) / NS_PER_MS;
        if (process->fd >= 0 ? poll(&exit, 1, left_ms > 0 ? (int)left_ms : 0) > 0
                             : is_gone(process->pid) || are_threads_in(process->pid, "ZX", false)) {
            return true;
        }
        if (clock_mono_ns() >= end_ns) {
            return false;
        }
        (void)clock_sleep_ns(EXIT_POLL_NS);
    }
}

/* ---- other processes ---- */

bool system_each_process(bool (*visit)(void *context, pid_t pid), void *context)
{
    AUTO(closedir_at) DIR *dir = access("/proc/self", F_OK) == 0 ? opendir("/proc") : NULL;
    if (dir == NULL) {
        return false;
    }
    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        int64_t pid = 0;
        if (number_parse_i64(entry->d_name, strlen(entry->d_name), &pid) && pid != getpid() &&
            !visit(context, (pid_t)pid)) {
            break;
        }
    }
    return true;
}

bool system_process_arguments(pid_t pid, struct strbuf *out)
{
    return proc_read(pid, "cmdline", out);
}

bool system_process_environment(pid_t pid, struct strbuf *out)
{
    return proc_read(pid, "environ", out);
}

/* If the process has the same file under this path as we have, write our path to it. */
static bool find_shared_file(pid_t pid, const char *path, char out[FILE_PATH_BYTES])
{
    char real[PATH_MAX];
    TEXT_BUF(ours);
    TEXT_BUF(theirs);
    bool is_shared =
        realpath(path, real) != NULL && strlen(real) < FILE_PATH_BYTES &&
        file_read("/proc/self/mountinfo", FILE_REGULAR, PROC_TEXT_BYTES, &ours, NULL) == ST_OK &&
        proc_read(pid, "mountinfo", &theirs) && mount_tables_agree(ours.text, theirs.text, path) &&
        mount_tables_agree(ours.text, theirs.text, real);
    if (is_shared) {
        text_copy(out, FILE_PATH_BYTES, real);
    }
    return is_shared;
}

/* In a user namespace that root created, as for systemd's PrivateUsers=, a process hides its root
 * folder even from its own user. Its mount table stays readable. */
bool system_process_path(pid_t pid, const char *path, char out[FILE_PATH_BYTES])
{
    char root[PROC_PATH_BYTES];
    if (path[0] == '/' && access(proc_path(root, pid, "root"), F_OK) != 0 && errno == EACCES) {
        return find_shared_file(pid, path, out);
    }
    return snprintf(out, FILE_PATH_BYTES, "/proc/%d/%s%s", (int)pid,
                    path[0] == '/' ? "root" : "cwd/", path) < FILE_PATH_BYTES;
}

bool system_process_is_of_user(pid_t pid, uid_t user)
{
    char path[PROC_PATH_BYTES];
    struct stat process;
    return stat(proc_path(path, pid, ""), &process) == 0 && process.st_uid == user;
}

/* A thread stops only after its present system call. */
bool system_process_is_stopped(pid_t pid)
{
    return are_threads_in(pid, "T", true);
}

bool system_process_uses_dir(pid_t pid, const char *dir)
{
    char path[PROC_PATH_BYTES], target[FILE_PATH_BYTES];
    size_t length = strlen(dir);
    bool is_found = false;
    AUTO(closedir_at) DIR *fds = opendir(proc_path(path, pid, "fd"));
    for (const struct dirent *entry; fds != NULL && !is_found && (entry = readdir(fds)) != NULL;) {
        ssize_t count = readlinkat(dirfd(fds), entry->d_name, target, sizeof(target));
        is_found = count > (ssize_t)length + 1 && memcmp(target, dir, length) == 0 &&
                   target[length] == '/' && target[length + 1] != '.';
    }
    return is_found;
}

bool system_process_writes(pid_t pid, const struct stat *file)
{
    char path[PROC_PATH_BYTES];
    bool is_found = false, is_hidden = false;
    AUTO(closedir_at) DIR *fds = opendir(proc_path(path, pid, "fd"));
    if (fds == NULL) {
        return false;
    }
    for (const struct dirent *entry; !is_found && !is_hidden && (entry = readdir(fds)) != NULL;) {
        struct stat info;
        if (fstatat(dirfd(fds), entry->d_name, &info, 0) != 0) {
            is_hidden = errno == EACCES;
        } else { /* the link itself has the descriptor's access mode */
            is_found = info.st_dev == file->st_dev && info.st_ino == file->st_ino &&
                       fstatat(dirfd(fds), entry->d_name, &info, AT_SYMLINK_NOFOLLOW) == 0 &&
                       (info.st_mode & S_IWUSR) != 0;
        }
    }
    errno = is_hidden ? EACCES : 0;
    return is_found;
}

/* A line of /proc/locks reads "3: FLOCK ADVISORY WRITE 10647 fe:00:10404140 0 EOF". */
pid_t system_lock_holder(int fd)
{
    struct stat file;
    char line[128];
    AUTO(fclose_at) FILE *locks = fstat(fd, &file) == 0 ? fopen("/proc/locks", "re") : NULL;
    uint64_t holder = 0;
    while (locks != NULL && holder == 0 && fgets(line, sizeof(line), locks) != NULL) {
        const char *inode = strrchr(line, ':');
        const char *pid = line;
        uint64_t number = 0;
        for (int i = 0; i < 4; i++) { /* skip four fields */
            pid += strcspn(pid, " ");
            pid += strspn(pid, " ");
        }
        bool is_match = strstr(line, " FLOCK ") != NULL && inode != NULL &&
                        number_parse_u64(inode + 1, strcspn(inode + 1, " "), &number) &&
                        number == file.st_ino;
        if (is_match && !number_parse_u64(pid, strcspn(pid, " "), &holder)) {
            break;
        }
    }
    return holder <= INT_MAX ? (pid_t)holder : 0;
}
