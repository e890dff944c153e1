/*
 * process.h - the lab's processes. They die with their parent, and are identified by pid and start
 * time, so that a reused pid is never mistaken for them.
 */
#ifndef FARSHORE_LAB_PROCESS_H
#define FARSHORE_LAB_PROCESS_H

#include <stdint.h>
#include <sys/types.h>

#include "farshore/base/err.h"
#include "farshore/base/spawn.h"
#include "layout.h"

/* The servers, their watchers, the disk holders, the workers, the supervisor, the provisioner and the observer. */
#define PROCESS_MAX (LAB_SERVERS_MAX + LAB_NODES_MAX + LAB_REGIONS_MAX + LAB_ACCOUNTS_MAX + 3)

/* One process as the kernel knows it; pid 0 is none. */
struct process_id {
    char name[LAB_NAME_BYTES];
    pid_t pid;
    uint64_t start_ticks; /* field 22 of /proc/PID/stat: clock ticks after boot */
};

/* spawn_process(), under the same rules, which also records the child's identity. */
enum fs_status process_spawn(const struct process_spawn *spawn, const char *name,
                             struct process_id *out, struct err *err);

/* The start time of a pid; 0 if there is no such process, or it is a zombie. */
uint64_t process_start_ticks(pid_t pid);

/* True if exactly this process runs and is not a zombie. */
bool process_is_alive(const struct process_id *id);

/* Signal exactly this process through a pidfd. False when it is gone. */
bool process_signal(const struct process_id *id, int signal_number);

/* Wait until it is gone, at most timeout_ms. True when gone. Works for processes of any parent. */
bool process_wait_gone(const struct process_id *id, int timeout_ms);

/* DIR/processes: a line "name pid start_ticks" each, read by `lab down` after a lost supervisor. */
enum fs_status process_save(const char *dir, const struct process_id *ids, int count,
                            struct err *err);
int process_load(const char *dir, struct process_id *ids, int max);

#endif
