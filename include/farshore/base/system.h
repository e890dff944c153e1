/*
 * system.h - what only Linux offers, or only one of its C libraries.
 *
 * Every descriptor is close-on-exec, and a failure sets errno. Everything works on Linux 4.18, and
 * where newer system calls are refused. Only the section "other processes" needs /proc.
 * Thread: any.
 */
#ifndef FARSHORE_BASE_SYSTEM_H
#define FARSHORE_BASE_SYSTEM_H

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "farshore/base/file.h"
#include "farshore/base/strbuf.h"

/* ---- the C library ---- */

/* The English text of an errno value, the same with glibc and musl; NULL for an unknown value. */
const char *system_error_text(int number);

/* Make malloc() return large blocks to the system at once. Call it before threads start. */
void system_heap_tune(void);

/* Return free memory to the system. */
void system_heap_trim(void);

/* The usable size of a block from malloc(). */
size_t system_heap_block_bytes(void *block);

/* ---- time and threads ---- */

/* A monotonic clock that also runs while the machine is suspended. */
int64_t system_boot_clock_ns(void);

/* Initialize a condition whose timed waits take a clock_after_ns(). */
bool system_condition_init(pthread_cond_t *condition);

/* Join the thread if it has ended. */
bool system_thread_try_join(pthread_t thread);

/* ---- descriptors ---- */

bool system_pipe(int ends[2]);

/* socket(2); the second form is also non-blocking. */
int system_socket(int family, int type, int protocol);
int system_socket_nonblocking(int family, int type, int protocol);

/* Accept a connection as a non-blocking socket. */
int system_accept(int listener);

/* A descriptor that polls as readable once system_event_raise() has been called on it. */
int system_event_open(void);
void system_event_raise(int fd);

/* An empty file that is never on a disk. The name is only for diagnostics. */
int system_memory_file(const char *name);

/* /dev/null. Without that device, an empty file that refuses writes. flags: O_RDONLY or O_RDWR. */
int system_open_null(int flags);

#define SYSTEM_FD_PATH_BYTES 32

/* A path that opens the descriptor's file, even one without a name. False without /proc. */
bool system_descriptor_path(int fd, char out[SYSTEM_FD_PATH_BYTES]);

/* Open a descriptor's terminal again, so that O_NONBLOCK does not affect other processes. */
int system_reopen_terminal(int fd, int flags);

/* Close this descriptor and all higher ones. Safe after fork(). */
void system_close_from(int first);

/* ---- files ---- */

/* A private file for this process. Only without /proc does a crash leave it behind. */
struct system_scratch {
    int fd;
    char *path; /* opens it again; NULL unless it is open */
    bool is_named;
};

/* dir  NULL: the first that can be written of $TMPDIR, /tmp, $XDG_STATE_HOME and $HOME. */
enum fs_status system_scratch_open(struct system_scratch *scratch, const char *dir,
                                   struct err *err);

/* Close and remove it. A zeroed one is fine. */
void system_scratch_close(struct system_scratch *scratch);

/* Reserve disk space without changing the file's size. False only if there is not enough. */
bool system_reserve_space(int fd, int64_t offset, int64_t bytes);

/* Whether two directories are on different mounts, even of the same file system. */
bool system_mounts_differ(const char *dir, const char *other);

/* Make the calling thread access files as this user and group, without changing its signals. */
void system_access_files_as(uid_t user, gid_t group);

enum system_change {
    SYSTEM_CHANGE_ENTRY,   /* the named entry was created, deleted or renamed */
    SYSTEM_CHANGE_MOVED,   /* the directory itself was renamed */
    SYSTEM_CHANGE_GONE,    /* the directory was deleted or unmounted */
    SYSTEM_CHANGE_DROPPED, /* the id is no longer in use */
    SYSTEM_CHANGE_MISSED,  /* changes of any directory may have been lost */
};

typedef void system_change_fn(void *context, int id, enum system_change change, const char *name);

/* A descriptor that polls as readable when a directory that was added to it has changed. */
int system_changes_open(void);

/* Returns the directory's id, or -1. ENOSPC: the user's limit of directories is reached. */
int system_changes_add(int fd, const char *dir);
void system_changes_remove(int fd, int id);

/* Report all changes that are queued now, without waiting. */
void system_changes_read(int fd, system_change_fn *take, void *context);

/* ---- this process ---- */

/* The absolute path of this program's file; false and "" if unknown. */
bool system_program_path(char out[FILE_PATH_BYTES]);

/* A path that executes this program. With /proc it does so even after an upgrade. Returns out. */
const char *system_program_to_run(char out[FILE_PATH_BYTES]);

/* Whether this program runs without shared libraries. */
bool system_program_is_static(void);

/* Set the name that ps shows: at most 15 bytes. Safe after fork(). */
void system_set_name(const char *name);

/* Receive this signal when the thread that forked this process ends. Safe after fork(). */
bool system_signal_on_parent_exit(int number);

/* Write no core file, and let no debugger attach. */
void system_forbid_core(void);

/* ---- signals to other processes ---- */

/* A process. From Linux 5.3 on, a later process with the same id is never taken for it. */
struct system_process {
    pid_t pid;
    int fd; /* polls as readable after the exit; -1 on older kernels. The caller closes it */
};

/* False if there is no such process. */
bool system_process_open(struct system_process *process, pid_t pid);
bool system_process_signal(const struct system_process *process, int number);

/* Whether it has exited within that time. It need not be a child, and is not reaped. */
bool system_process_wait(const struct system_process *process, int timeout_ms);

/* ---- other processes: without /proc, there are none and nothing is known of them ---- */

/* Call visit for each process but this one, until it returns false. False if there is no /proc. */
bool system_each_process(bool (*visit)(void *context, pid_t pid), void *context);

/* Append the NUL-separated arguments or environment. Both may hold secrets. */
bool system_process_arguments(pid_t pid, struct strbuf *out);
bool system_process_environment(pid_t pid, struct strbuf *out);

/* A path to the file that the process, perhaps in another container, knows by this path. */
bool system_process_path(pid_t pid, const char *path, char out[FILE_PATH_BYTES]);

bool system_process_is_of_user(pid_t pid, uid_t user);

/* Whether a signal has stopped all of its threads. */
bool system_process_is_stopped(pid_t pid);

/* Whether it has a file open below the directory, except below names that begin with a dot. */
bool system_process_uses_dir(pid_t pid, const char *dir);

/* Whether it has this file open for writing. On false, EACCES means that its files are hidden. */
bool system_process_writes(pid_t pid, const struct stat *file);

/* The process that took the flock() on this file; 0 if unknown. */
pid_t system_lock_holder(int fd);

#endif
