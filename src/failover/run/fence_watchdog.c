/*
 * fence_watchdog.c - start the fence watchdog, a process that outlives the run and its terminal.
 *
 * How:   `farshore keep --detach RUN` forks, prints the background process's id, and exits.
 * Rules: the run's thread blocks all signals, so the child's signal mask and handlers are reset.
 * See:   command_keep.c
 */
#include "farshore/failover/fence_watchdog.h"

#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "farshore/base/number.h"
#include "farshore/base/spawn.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/config/disk_check.h"
#include "farshore/core/plan/step_kind.h"

/* Wait for the child to exit, and return the watchdog's pid that it printed; 0 on failure. */
static int64_t read_watchdog_pid(pid_t child, int in_fd)
{
    char words[NUMBER_TEXT_BYTES + 1] = "";
    int64_t number = 0;
    int status = -1;
    ssize_t length = read(in_fd, words, sizeof(words));
    while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    bool is_reported = status == 0 && length > 1 && words[length - 1] == '\n' &&
                       number_parse_i64(words, (size_t)length - 1, &number);
    return is_reported ? number : 0;
}

long fence_watchdog_start(const struct config *config, const char *run, char *text,
                          size_t text_bytes)
{
    char path[PLACE_BYTES];
    int ends[2] = {-1, -1};
    int64_t number = 0;
    char program[FILE_PATH_BYTES];
    const char *const argv[] = {"farshore", "--config", path, "keep", "--detach", run, NULL};
    if (realpath(config->path, path) != NULL && system_pipe(ends)) {
        const struct process_spawn spawn = {.path = system_program_to_run(program),
                                            .argv = argv,
                                            .stdin_fd = -1,
                                            .stdout_fd = ends[1],
                                            .stderr_fd = -1,
                                            .inherits_descriptors = true,
                                            .outlives_parent = true};
        pid_t child = 0;
        (void)spawn_process(&spawn, "the fence watchdog", &child, NULL);
        (void)close(ends[1]);
        number = child > 0 ? read_watchdog_pid(child, ends[0]) : 0;
        (void)close(ends[0]);
    }
    if (number > 0) {
        (void)snprintf(text, text_bytes, "the fence watchdog is running as process %lld",
                       (long long)number);
    } else {
        (void)snprintf(text, text_bytes, "cannot start the fence watchdog: run `farshore keep %s`",
                       run);
    }
    return (long)number;
}

/* ---- the fences in a journal ---- */

bool fence_watchdog_is_origin_deleted(const struct journal_state *logged,
                                      const struct plan_step *fence, enum step_state least)
{
    for (size_t i = 0; i < logged->step_count; i++) {
        const struct journal_step *step = &logged->steps[i];
        if (step_kind_has(step->plan.kind, STEP_DELETES_ORIGIN) && step->state >= least &&
            (fence == NULL || (text_equal(step->plan.stream, fence->stream) &&
                               text_equal(step->plan.account, fence->account)))) {
            return true;
        }
    }
    return false;
}

static bool is_origin_fence(const struct journal_step *step, enum step_state least)
{
    return step_kind_has(step->plan.kind, STEP_FENCES) && step->state >= least &&
           plan_step_value(&step->plan, PLAN_INTERIM) == NULL;
}

size_t fence_watchdog_count_fences(const struct journal_state *logged, enum step_state least)
{
    size_t count = 0;
    for (size_t i = 0; i < logged->step_count; i++) {
        count += is_origin_fence(&logged->steps[i], least) ? 1 : 0;
    }
    return count;
}

size_t fence_watchdog_copy_fences(const struct journal_state *logged, enum step_state least,
                                  struct plan_step *out)
{
    size_t count = 0;
    for (size_t i = 0; i < logged->step_count; i++) {
        const struct journal_step *step = &logged->steps[i];
        if (is_origin_fence(step, least) &&
            !fence_watchdog_is_origin_deleted(logged, &step->plan, STEP_DONE)) {
            if (out != NULL) {
                out[count] = step->plan;
            }
            count++;
        }
    }
    return count;
}
