/*
 * observer_orphans.c - run `farshore orphans` for the mirrors of deleted and recreated streams.
 *
 * How:   new work starts a child at once. The same work is tried again with a back-off, also after a
 *        success, because the model shows a mirror's new config only after some seconds.
 * See:   tests/unit/observer/test_observer_orphans.c
 */
#include "observer_orphans.h"

#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/hash.h"
#include "farshore/base/subprocess.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_orphans.h"
#include "job.h"

#define TIMEOUT_NS (120 * NS_PER_MINUTE) /* for a large snapshot; a stalled one ends by itself */
#define OUTPUT_BYTES ((size_t)1 << 20)
#define LINE_BYTES 1024
#define PAUSE_NS NS_PER_S /* a run that waits for the lock gets it in this time */
#define FIRST_BACKOFF_NS (4 * NS_PER_S)
#define LAST_BACKOFF_NS (5 * NS_PER_MINUTE)

bool observer_orphans_is_due(struct observer_orphans *self, uint64_t work, int64_t now_ns)
{
    if (work == 0) {
        self->tried = self->warned = 0;
        return false;
    }
    if (now_ns < (work == self->tried ? self->retry_ns : self->earliest_ns)) {
        return false;
    }
    self->backoff_ns = work != self->tried                      ? FIRST_BACKOFF_NS
                       : self->backoff_ns < LAST_BACKOFF_NS / 2 ? 2 * self->backoff_ns
                                                                : LAST_BACKOFF_NS;
    self->tried = work;
    return true;
}

static bool starts_with(const char *line, const char *word)
{
    return strncmp(line, word, strlen(word)) == 0;
}

static bool is_warning(const char *line)
{
    return !starts_with(line, "done ") && !starts_with(line, "due ");
}

/* The next line, cleaned; false after the last. */
static bool next_line(const char **at, char out[LINE_BYTES])
{
    *at += strspn(*at, "\n");
    size_t length = strcspn(*at, "\n");
    (void)text_clean(out, LINE_BYTES, *at, length);
    *at += length;
    return length > 0;
}

void observer_orphans_finish(struct observer_orphans *self, int64_t now_ns)
{
    char line[LINE_BYTES];
    uint64_t warnings = HASH_SEED;
    bool has_more = false;
    for (const char *at = self->output.text; next_line(&at, line);) {
        /* What follows the colon may have numbers that change, such as the free space. */
        warnings = is_warning(line) ? hash_bytes(warnings, line, strcspn(line, ":")) : warnings;
        has_more = has_more || starts_with(line, "due ");
    }
    for (const char *at = self->output.text; next_line(&at, line);) {
        if (is_warning(line) ? warnings != self->warned : starts_with(line, "done ")) {
            const char *text = line + strcspn(line, " ");
            self->note(self->context, is_warning(line) ? SEV_WARN : SEV_INFO,
                       text[0] != '\0' && text[1] == ' ' ? text + strspn(text, " ") : line);
        }
    }
    strbuf_destroy(&self->output);
    self->warned = warnings;
    self->earliest_ns = now_ns + PAUSE_NS;
    self->retry_ns = has_more ? self->earliest_ns : now_ns + self->backoff_ns;
}

/* ---- the job ---- */

static void note_orphans(void *context, enum severity severity, const char *text)
{
    job_note(context, &job_orphans, severity, text);
}

static enum fs_status open_orphans(void *state, const struct job_env *env, struct err *)
{
    struct observer_orphans *self = state;
    *self = (struct observer_orphans){.note = note_orphans, .context = env->session};
    strbuf_init(&self->output, alloc_heap());
    return ST_OK;
}

static bool are_orphans_due(void *state, const struct job_env *env, const struct job_moment *now)
{
    if (!now->may_start) {
        return false;
    }
    uint64_t work = view_orphan_work(env->model, env->config->copies.keep_deleted_ns);
    return observer_orphans_is_due(state, work, clock_mono_ns());
}

static void run_orphans(void *state, const struct job_env *env)
{
    struct observer_orphans *self = state;
    char program[FILE_PATH_BYTES];
    AUTO(subprocess_result_end) struct subprocess_result result = {0};
    struct err err = {0};
    (void)system_program_to_run(program);
    const char *const argv[] = {program, "orphans", "--config", env->config->path, "--yes", NULL};
    const struct subprocess child = {.name = "farshore orphans",
                                     .argv = argv,
                                     .timeout_ns = TIMEOUT_NS,
                                     .max_output_bytes = OUTPUT_BYTES,
                                     .is_job = true,
                                     .is_stopping = env->is_stopping};
    (void)subprocess_run(&child, &result, &err);
    strbuf_init(&self->output, alloc_heap());
    strbuf_put_bytes(&self->output, result.output.text, result.output.length);
    strbuf_put(&self->output, result.exit_status < 0 ? err.text : "");
}

static void finish_orphans(void *state, const struct job_env *)
{
    observer_orphans_finish(state, clock_mono_ns());
}

static void close_orphans(void *state)
{
    struct observer_orphans *self = state;
    strbuf_destroy(&self->output);
}

const struct observer_job job_orphans = {
    .name = "orphans",
    .state_bytes = sizeof(struct observer_orphans),
    .open = open_orphans,
    .is_due = are_orphans_due,
    .run = run_orphans,
    .finish = finish_orphans,
    .close = close_orphans,
};
