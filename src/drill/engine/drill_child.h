/*
 * drill_child.h - a drill's hands and eyes: the program's own commands, as people type them.
 */
#ifndef FARSHORE_DRILL_DRILL_CHILD_H
#define FARSHORE_DRILL_DRILL_CHILD_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/json_decode.h"

#define DRILL_WORDS 120 /* a run takes two for each waiver */

struct drill_child {
    pid_t pid;
    int out_fd; /* its standard output; -1: at its end */
    struct strbuf out;
};

struct drill_hands {
    int log_fd;               /* what commands say on standard error */
    struct drill_child watch; /* `status --watch --json`, all the time */
    struct strbuf seen;       /* its newest line; empty before the first */
    uint64_t lines;           /* how many it printed */
    struct strbuf output;     /* of the last command */

    /*
     * Optional hooks, which a phase may set and clear. Neither may wait or run a command, except on_wait
     * once it has cleared itself.
     */
    void (*on_line)(void *context, struct json_span status); /* for every line of the watch */
    void (*on_wait)(void *context); /* at least every 100 ms while anything here waits */
    void *context;
};

/* Set log_fd afterwards. */
void drill_hands_begin(struct drill_hands *hands);

/* INT, TERM and HUP end what waits here; 0: none came. */
int drill_signal(void);
void drill_take_signals(void);

/* While signals are masked, drill_signal() returns 0, so that a cleanup can finish. */
void drill_mask_signals(bool is_masked);

/*
 * Run farshore with these words (NULL-terminated, without "farshore") until it ends.
 *
 * code  its exit code.
 *
 * Returns  ST_OK when it ended by itself; ST_TIMEOUT behind the limit, ST_END on a signal: it was ended then.
 */
enum fs_status drill_command(struct drill_hands *hands, const char *const *words, int64_t limit_ns,
                             int *code, struct err *err);

/*
 * The same, for a command that prints one JSON object, or lines of them.
 *
 * json  the last one, valid until the next command; a missing value after a failure.
 */
enum fs_status drill_ask(struct drill_hands *hands, const char *const *words, int64_t limit_ns,
                         struct json_span *json, int *code, struct err *err);

/* Begin to watch the regions of a configuration. */
enum fs_status drill_watch(struct drill_hands *hands, const char *config, struct err *err);

/*
 * Wait until a line of the watch is as it should be. is_so is asked once for each new line.
 *
 * what  is not so yet, for err; is_so may write it anew.
 */
enum fs_status drill_await(struct drill_hands *hands, const char *what,
                           bool (*is_so)(void *context, struct json_span seen), void *context,
                           int64_t limit_ns, struct err *err);

/* Let this much time pass, or return on a signal; the watch is read meanwhile. */
void drill_pause(struct drill_hands *hands, int64_t ns);

/* End the watch and give everything back. */
void drill_hands_end(struct drill_hands *hands);

/* The last line that a command said on standard error; "" none. */
void drill_last_words(const struct drill_hands *hands, char *out, size_t out_bytes);

#endif
