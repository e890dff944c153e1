/*
 * disk.c - a region's store, and the fault `disk full`.
 *
 * Why:   the real server must get ENOSPC from the kernel, without root.
 * How:   a holder process mounts a tmpfs in its own user and mount namespace, and the servers reach
 *        it as /proc/HOLDER/root/PATH. To fill the disk, it is remounted with the size now in use.
 *        Where user namespaces are forbidden, the store is a plain directory and the fault is
 *        unsupported.
 * Rules: the holder and its file system die with the supervisor.
 * See:   user_namespaces(7), tmpfs(5).
 */
#include "disk.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "farshore/base/file.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"

#define DISK_BYTES "4g" /* the normal size; tmpfs allocates only what is used */
#define ANSWER_MS 2000

static int holder_respond(const char *text)
{
    return file_write_all(STDOUT_FILENO, text, strlen(text)) ? 0 : 1;
}

static bool write_text(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);

    if (fd < 0) {
        return false;
    }
    bool is_written = file_write_all(fd, text, strlen(text));
    close(fd);
    return is_written;
}

static const char *holder_enter(const char *path)
{
    char map[64];
    uid_t uid = geteuid();
    gid_t gid = getegid();
    pid_t parent = getppid();

    if (unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0) {
        return "unshare";
    }
    /* The change of credentials has cleared the parent-death signal. */
    if (!system_signal_on_parent_exit(SIGKILL) || getppid() != parent) {
        return "parent";
    }
    (void)write_text("/proc/self/setgroups", "deny");
    (void)snprintf(map, sizeof(map), "%u %u 1", (unsigned)uid, (unsigned)uid);
    if (!write_text("/proc/self/uid_map", map)) {
        return "uid_map";
    }
    (void)snprintf(map, sizeof(map), "%u %u 1", (unsigned)gid, (unsigned)gid);
    if (!write_text("/proc/self/gid_map", map)) {
        return "gid_map";
    }
    if (mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0) {
        return "private mounts";
    }
    if (mount("farshore-lab", path, "tmpfs", MS_NOSUID | MS_NODEV, "mode=0700,size=" DISK_BYTES) !=
        0) {
        return "tmpfs";
    }
    return NULL;
}

/* Remount with the size now in use, or with the normal size. */
static bool holder_resize(const char *path, bool is_full)
{
    struct statfs now;
    char options[64] = "size=" DISK_BYTES;

    for (int attempt = 0; attempt < 20; attempt++) {
        if (is_full) {
            if (statfs(path, &now) != 0) {
                return false;
            }
            unsigned long long used =
                (unsigned long long)(now.f_blocks - now.f_bfree) * (unsigned long long)now.f_bsize;
            (void)snprintf(options, sizeof(options), "size=%llu",
                           used > 0 ? used : (unsigned long long)now.f_bsize);
        }
        if (mount("none", path, NULL, MS_REMOUNT | MS_NOSUID | MS_NODEV, options) == 0) {
            return true;
        }
        /* A server wrote between the two calls: measure again. */
    }
    return false;
}

int disk_holder_main(const char *path)
{
    char request = '\0';
    char text[128];
    const char *failed = holder_enter(path);

    if (failed != NULL) {
        (void)snprintf(text, sizeof(text), "no %s: %s\n", failed, strerror(errno));
        (void)holder_respond(text);
        return 1;
    }
    if (holder_respond("ok\n") != 0) {
        return 1;
    }
    while (read(STDIN_FILENO, &request, 1) == 1) {
        if (request == 'f' || request == 'o') {
            bool is_done = holder_resize(path, request == 'f');
            (void)snprintf(text, sizeof(text), is_done ? "ok\n" : "no resize: %s\n",
                           strerror(errno));
            (void)holder_respond(text);
        }
    }
    return 0;
}

/* Read the holder's response, which must be ready. False, with the reason, if it is an error. */
static bool read_answer(struct disk *disk, char *reason, size_t reason_bytes)
{
    char text[128];
    ssize_t count = read(disk->stdout_fd, text, sizeof(text) - 1);

    if (count <= 0) {
        text_copy(reason, reason_bytes, "the process that holds the file system does not respond");
        return false;
    }
    text[count] = '\0';
    text[strcspn(text, "\n")] = '\0';
    if (strcmp(text, "ok") == 0) {
        return true;
    }
    (void)text_clean(reason, reason_bytes, text, strlen(text));
    return false;
}

/* Wait for the holder's first line, before the loop runs. */
static bool await_holder(struct disk *disk, char *reason, size_t reason_bytes)
{
    struct pollfd polled = {.fd = disk->stdout_fd, .events = POLLIN};

    if (poll(&polled, 1, ANSWER_MS) <= 0) {
        text_copy(reason, reason_bytes, "the process that holds the file system does not respond");
        return false;
    }
    return read_answer(disk, reason, reason_bytes);
}

static enum fs_status holder_start(struct disk *disk, const char *name, const char *path,
                                   struct err *err)
{
    int in[2] = {-1, -1};
    int out[2] = {-1, -1};
    const char *argv[] = {"farshore", "lab", "disk", path, NULL};

    if (!system_pipe(in)) {
        return err_set_errno(err, ST_IO, errno, "pipe");
    }
    if (!system_pipe(out)) {
        close(in[0]);
        close(in[1]);
        return err_set_errno(err, ST_IO, errno, "pipe");
    }
    struct process_spawn spawn = {.path = "/proc/self/exe",
                                  .argv = argv,
                                  .stdin_fd = in[0],
                                  .stdout_fd = out[1],
                                  .stderr_fd = -1};
    enum fs_status status = process_spawn(&spawn, name, &disk->holder, err);
    close(in[0]);
    close(out[1]);
    disk->stdin_fd = in[1];
    disk->stdout_fd = out[0];
    return status;
}

enum fs_status disk_open(struct disk *disk, const struct lab_layout *layout, int region,
                         struct err *err)
{
    char store[LAB_PATH_BYTES + 16];
    char path[LAB_PATH_BYTES + 32];
    char name[LAB_NAME_BYTES];

    (void)snprintf(store, sizeof(store), "%s/store", layout->dir);
    (void)snprintf(path, sizeof(path), "%s/%s", store, layout->regions[region].name);
    TRY(dir_make_private(store, err));
    TRY(dir_make_private(path, err));
    (void)snprintf(name, sizeof(name), "disk-%.8s", layout->regions[region].name);
    struct err cause = {.status = ST_OK};
    if (holder_start(disk, name, path, &cause) != ST_OK) {
        text_copy(disk->reason, sizeof(disk->reason), cause.text);
        disk_close(disk);
    } else if (!await_holder(disk, disk->reason, sizeof(disk->reason))) {
        disk_close(disk);
    }
    int length = disk->holder.pid > 0 ? snprintf(disk->store, sizeof(disk->store),
                                                 "/proc/%d/root%s", (int)disk->holder.pid, path)
                                      : snprintf(disk->store, sizeof(disk->store), "%s", path);
    return (size_t)length < sizeof(disk->store)
               ? ST_OK
               : err_set(err, ST_INVALID, "%.64s…: path is too long", layout->dir);
}

/* Call the waiter, at most once. */
static void notify_waiter(struct disk *disk, enum fs_status status, const char *text)
{
    struct disk_waiter waiter = disk->waiter;

    disk->waiter.done = NULL;
    if (waiter.done != NULL) {
        waiter.done(waiter.context, disk, status, text);
    }
}

static void stop_waiting(struct disk *disk)
{
    if (disk->is_changing) {
        ev_io_stop(disk->waiter.loop, &disk->readable);
        ev_timer_stop(disk->waiter.loop, &disk->limit);
        disk->is_changing = false;
    }
}

static void on_answer(struct ev_loop *, ev_io *readable, int)
{
    struct disk *disk = readable->data;
    char reason[128] = "";
    struct err err = {.status = ST_OK};

    stop_waiting(disk);
    if (read_answer(disk, reason, sizeof(reason))) {
        disk->is_full = disk->is_full_wanted;
    } else {
        (void)err_set(&err, ST_IO, "the disk cannot be made %s: %s",
                      disk->is_full_wanted ? "full" : "empty", reason);
    }
    notify_waiter(disk, err.status, err.text);
}

/* The watcher stays active: the late response must arrive before another change begins. */
static void on_limit(struct ev_loop *, ev_timer *limit, int)
{
    notify_waiter(limit->data, ST_TIMEOUT,
                  "the process that holds the file system has not responded yet");
}

enum fs_status disk_set_full(struct disk *disk, bool is_full, const struct disk_waiter *waiter,
                             struct err *err)
{
    if (disk->holder.pid <= 0) {
        return err_set(err, ST_UNSUPPORTED,
                       "unsupported: the lab could not create its own file system (%s)",
                       disk->reason);
    }
    if (disk->is_changing) {
        return err_set(err, ST_REFUSED, "an earlier change of this disk is still in progress");
    }
    if (write(disk->stdin_fd, is_full ? "f" : "o", 1) != 1) {
        return err_set_errno(err, ST_IO, errno, "the process that holds the file system");
    }
    disk->is_changing = true;
    disk->is_full_wanted = is_full;
    disk->waiter = *waiter;
    ev_io_init(&disk->readable, on_answer, disk->stdout_fd, EV_READ);
    ev_timer_init(&disk->limit, on_limit, ANSWER_MS / 1000., 0.);
    disk->readable.data = disk;
    disk->limit.data = disk;
    ev_io_start(waiter->loop, &disk->readable);
    ev_timer_start(waiter->loop, &disk->limit);
    return ST_AGAIN;
}

void disk_close(struct disk *disk)
{
    stop_waiting(disk);
    if (disk->holder.pid > 0) {
        (void)process_signal(&disk->holder, SIGKILL);
        (void)waitpid(disk->holder.pid, NULL, 0);
    }
    if (disk->stdin_fd > 0) {
        close(disk->stdin_fd);
        close(disk->stdout_fd);
    }
    memset(&disk->holder, 0, sizeof(disk->holder));
    disk->stdin_fd = disk->stdout_fd = 0;
}
