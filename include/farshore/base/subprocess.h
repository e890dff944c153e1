/*
 * subprocess.h - run a program to its end, with a deadline and bounded output.
 *
 * For a process that runs beside farshore, see spawn.h.
 */
#ifndef FARSHORE_BASE_SUBPROCESS_H
#define FARSHORE_BASE_SUBPROCESS_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

struct subprocess {
    const char *name;        /* what error messages call it */
    const char *const *argv; /* NULL-terminated; argv[0] without a slash is searched in PATH */
    const char *const *envp; /* NULL: our environment */
    const char *directory;   /* its working directory; NULL: ours */
    const char *input;       /* its standard input; NULL: /dev/null */
    int64_t timeout_ns;
    size_t max_output_bytes;
    bool inherits_descriptors; /* otherwise it gets only 0, 1 and 2 */
    /*
     * It is run for its effect. Both of its streams go to `output`, which keeps the last max_output_bytes; it is over
     * when it exits; and its process group is killed if this process dies first, even by SIGKILL.
     */
    bool is_job;
    const int *cancel_fd;           /* cancels it once readable; NULL or -1: none */
    const atomic_bool *is_stopping; /* cancels it once true; NULL: none */
};

/* Both texts are raw. subprocess_result_end() wipes them, so they may hold secrets. */
struct subprocess_result {
    struct strbuf output;
    struct strbuf errors; /* the last 16 KiB of its standard error */
    bool has_started;     /* false: the program has not run, so it has done nothing */
    int exit_status;      /* -1: it did not exit by itself, or its status is unknown */
};

/*
 * Run a program without a shell, in a process group of its own. Unless it succeeds, the whole group
 * is killed before this returns. Call subprocess_result_end() whatever it returns.
 *
 * Returns  ST_OK: it exited with status 0 and its output has ended. ST_REFUSED: another status or a
 *          signal. ST_NOT_FOUND: no such program; ST_TIMEOUT; ST_AGAIN: cancelled; ST_INVALID: too
 *          much output; ST_IO; ST_NO_MEMORY. err holds nothing that the program printed.
 * Thread   any but the loop's, because it waits.
 */
enum fs_status subprocess_run(const struct subprocess *program, struct subprocess_result *result,
                              struct err *err);
void subprocess_result_end(struct subprocess_result *result);

#endif
