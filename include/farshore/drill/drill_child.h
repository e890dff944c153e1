/*
 * drill_child.h - run farshore's own commands as child processes, as an operator would type them.
 */
#ifndef FARSHORE_DRILL_DRILL_CHILD_H
#define FARSHORE_DRILL_DRILL_CHILD_H

#include <stdint.h>
#include <sys/types.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/util/json_decode.h"

#define DRILL_WORDS 120 /* a run takes two for each waiver */

struct drill_child {
    pid_t pid;
    int out_fd; /* its standard output; -1 after EOF */
    struct strbuf out;
};

struct drill_runner {
    int log_fd;               /* receives the commands' standard error */
    struct drill_child watch; /* `status --watch --json`, which runs throughout */
    struct strbuf seen;       /* the watch's newest line; empty before the first */
    uint64_t lines;           /* the number of lines that the watch printed */
    struct strbuf output;     /* of the last command */

    /* Optional hooks, which a phase may set and clear. Neither may wait or run a command, except
     * on_wait after it has cleared itself. */
    void (*on_line)(void *context, struct json_span status); /* for every line of the watch */
    void (*on_wait)(void *context); /* at least every 100 ms while anything here waits */
    void *context;
};

/* Set log_fd afterwards. */
void drill_runner_begin(struct drill_runner *runner);

/* The INT, TERM or HUP that was received, or 0. A signal ends every wait in this file. */
int drill_signal(void);
void drill_catch_signals(void);

/* While signals are masked, drill_signal() returns 0, so that a cleanup can finish. */
void drill_mask_signals(bool is_masked);

/*
 * Run farshore with these arguments (NULL-terminated, without "farshore"), and set its exit code.
 *
 * Returns ST_OK if it exited by itself. After the limit (ST_TIMEOUT) or a signal (ST_END), the
 * command is terminated.
 */
enum fs_status drill_command(struct drill_runner *runner, const char *const *words,
                             int64_t limit_ns, int *code, struct err *err);

/* drill_command() for a command that prints lines of JSON. *json is the last line, and is valid
 * until the next command; after a failure it is a missing value. */
enum fs_status drill_command_json(struct drill_runner *runner, const char *const *words,
                                  int64_t limit_ns, struct json_span *json, int *code,
                                  struct err *err);

/* Start `status --watch --json` with this configuration. */
enum fs_status drill_watch(struct drill_runner *runner, const char *config, struct err *err);

/* Wait until is_met, which is called for the newest line of the watch, returns true. `what`
 * describes the unmet condition for err; is_met may rewrite that buffer. */
enum fs_status drill_await(struct drill_runner *runner, const char *what,
                           bool (*is_met)(void *context, struct json_span seen), void *context,
                           int64_t limit_ns, struct err *err);

/* Sleep while reading the watch. Returns early on a signal. */
void drill_pause(struct drill_runner *runner, int64_t ns);

/* Stop the watch and free everything. */
void drill_runner_end(struct drill_runner *runner);

/* The last line that any command wrote to standard error, or "". */
void drill_last_error_line(const struct drill_runner *runner, char *out, size_t out_bytes);

#endif
