/*
 * watchdogs.h - the fence watchdogs (`farshore keep RUN`) that run on this machine for this user.
 *
 * Thread  any.
 */
#ifndef FARSHORE_FAILOVER_WATCHDOGS_H
#define FARSHORE_FAILOVER_WATCHDOGS_H

#include <stddef.h>
#include <sys/types.h>

#include "farshore/actions/journal.h"
#include "farshore/base/err.h"

struct watchdog {
    char run[JOURNAL_RUN_BYTES];
    pid_t pid;
};

struct watchdogs {
    struct watchdog *rows; /* sorted by run, so oldest first */
    size_t count;
};

/*
 * Find the live watchdogs whose journals are in the user's state folder, other than this process.
 *
 * run      only those of this run; NULL: all.
 * out      give it to watchdogs_free() in any case.
 * Returns  ST_OK; ST_IO when all are wanted and the processes cannot be listed; ST_NO_MEMORY.
 */
enum fs_status watchdogs_find(const char *run, struct watchdogs *out, struct err *err);
void watchdogs_free(struct watchdogs *watchdogs);

/*
 * End a watchdog with SIGTERM, or with SIGKILL after 15 s, and wait until it has exited. A process
 * that has taken over its pid meanwhile gets no signal.
 *
 * Returns  ST_OK, also if it had exited already; ST_IO; ST_TIMEOUT if it outlives SIGKILL.
 */
enum fs_status watchdog_stop(const struct watchdog *watchdog, struct err *err);

/* For a detached watchdog: lock its log, which it must then neither open nor close again. */
void watchdog_lock_log(int fd);

/*
 * Whether any process has the lock of the run's watchdog journal, even one that is not visible here.
 * This takes the lock for an instant, which would refuse a watchdog that starts then: do not poll.
 */
bool watchdog_journal_is_locked(const char *run);

#endif
