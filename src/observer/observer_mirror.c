/*
 * observer_mirror.c - decide when an observer runs `farshore setup` for copies.auto_mirror.
 *
 * How:   the model shows what lacks a mirror, and a digest says whether a child has seen it in that
 *        state. What setup skips is left until it changes. What fails is tried again with a back-off,
 *        because the model does not show when there is space again. Nor does it show the limits,
 *        so a child also runs to measure the budget: when the copies have changed, and every 5 minutes.
 * Rules: the child is not killed when the observer stops, because it would leave the lock held.
 * See:   observer_mirror.h; tests/unit/observer/test_observer_mirror.c
 */
#include "observer_mirror.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/hash.h"
#include "farshore/base/subprocess.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_unmirrored.h"
#include "farshore/feeds/state_store.h"
#include "farshore/session/session_state.h"
#include "job.h"

#define TIMEOUT_NS (2 * NS_PER_MINUTE)
#define OUTPUT_BYTES ((size_t)16 << 20)
#define LINE_BYTES (OBSERVER_WARNING_BYTES + 32)
/* Between two children. A run that waits for the lock gets it in this time. */
#define PAUSE_NS NS_PER_S
#define IDLE_PAUSE_NS (5 * NS_PER_S) /* after one that created nothing */
#define FIRST_BACKOFF_NS (10 * NS_PER_S)
#define LAST_BACKOFF_NS (5 * NS_PER_MINUTE)
#define MEASURE_PAUSE_NS (10 * NS_PER_S)
#define CHANGED_PART 16 /* of the copies' bytes */
#define LEAST_CHANGED_BYTES (INT64_C(1) << 20)

/* ---- sets; without memory, a digest is missing, and its work or warning is repeated ---- */

static int compare_digests(const void *a, const void *b)
{
    uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;
    return (left > right) - (left < right);
}

static bool set_has(const struct digest_set *set, uint64_t digest)
{
    return set->count > 0 &&
           bsearch(&digest, set->rows, set->count, sizeof(digest), compare_digests) != NULL;
}

static void set_add(struct digest_set *set, uint64_t digest)
{
    if (set->count == set->capacity) {
        uint64_t *rows = reallocarray(set->rows, 2 * set->capacity + 16, sizeof(*rows));
        if (rows == NULL) {
            return;
        }
        set->rows = rows;
        set->capacity = 2 * set->capacity + 16;
    }
    set->rows[set->count++] = digest;
}

/* Takes over `with`, which need not be sorted. */
static void set_replace(struct digest_set *set, struct digest_set with)
{
    if (with.count > 0) {
        qsort(with.rows, with.count, sizeof(*with.rows), compare_digests);
    }
    free(set->rows);
    *set = with;
}

/* ---- deciding ---- */

void observer_mirror_begin(struct observer_mirror *self, const struct config_list *patterns,
                           void (*note)(void *context, enum severity severity, const char *text),
                           void *context)
{
    *self = (struct observer_mirror){.patterns = patterns,
                                     .note = note,
                                     .context = context,
                                     .retry_ns = INT64_MAX,
                                     .measured_ns = INT64_MIN,
                                     .backoff_ns = FIRST_BACKOFF_NS};
    strbuf_init(&self->output, alloc_heap());
}

void observer_mirror_end(struct observer_mirror *self)
{
    free(self->tried.rows);
    free(self->replaced.rows);
    free(self->warned.rows);
    strbuf_destroy(&self->output);
}

/* Such a warning may end without a change of the copies. */
static bool has_warning(const struct observer_mirror *self)
{
    return self->warnings[WARNING_NO_ROOM][0] != '\0' ||
           self->warnings[WARNING_WORK_QUEUE][0] != '\0';
}

void observer_mirror_forget(struct observer_mirror *self)
{
    self->tried.count = 0;
    self->measured.count = has_warning(self) ? -1 : self->measured.count;
    self->backoff_ns = FIRST_BACKOFF_NS;
}

static void warn_of_replaced(const struct observer_mirror *self, const struct unmirrored_view *view)
{
    char text[LINE_BYTES];
    (void)snprintf(
        text, sizeof(text),
        "%s/%s is unprotected: it was deleted and created again, and %s in %s is the old "
        "stream's mirror. Back up that mirror if you need its messages, then delete it "
        "and any tail mirror of the stream; the observer creates new ones",
        view->account, view->stream, view->mirror, view->mirror_region);
    self->note(self->context, SEV_WARN, text);
}

static bool is_measurement_due(const struct observer_mirror *self, const struct copies_view *copies,
                               int64_t now_ns)
{
    const struct copies_view *before = &self->measured;
    bool has_changed = copies->count != before->count ||
                       imaxabs(copies->bytes - before->bytes) >
                           wide_later(before->bytes / CHANGED_PART, LEAST_CHANGED_BYTES);
    int64_t pause_ns = (has_changed ? MEASURE_PAUSE_NS : LAST_BACKOFF_NS) +
                       copies->streams * OBSERVER_STREAM_PAUSE_NS;
    return now_ns >= wide_add(self->measured_ns, pause_ns);
}

bool observer_mirror_is_due(struct observer_mirror *self, const struct model *model, int64_t now_ns,
                            bool may_start)
{
    struct digest_set all = {0}, seen = {0}, replaced = {0};
    struct unmirrored_view view;
    struct copies_view copies;
    for (size_t at = 0;
         view_unmirrored(model, self->patterns->rows, self->patterns->count, &at, &view);) {
        if (view.need == UNMIRRORED_REPLACED) {
            if (!set_has(&self->replaced, view.digest)) {
                warn_of_replaced(self, &view);
            }
            set_add(&replaced, view.digest);
            continue;
        }
        set_add(&all, view.digest);
        if (set_has(&self->tried, view.digest)) {
            set_add(&seen, view.digest);
        }
    }
    if (all.count == 0) {
        self->backoff_ns = FIRST_BACKOFF_NS;
    }
    if (seen.count < self->tried.count && has_warning(self)) {
        self->measured.count = -1; /* a warning may be about a stream that needs nothing now */
    }
    view_copies(model, &copies);
    bool has_work = all.count > 0 && (seen.count < all.count || now_ns >= self->retry_ns);
    bool is_due = may_start && now_ns >= self->earliest_ns &&
                  (has_work || is_measurement_due(self, &copies, now_ns));
    if (is_due) {
        self->measured = copies;
        self->measured_ns = now_ns;
    }
    set_replace(&self->replaced, replaced);
    set_replace(&self->tried, is_due ? all : seen);
    free(is_due ? seen.rows : all.rows);
    return is_due;
}

/* ---- the child ---- */

static void run_mirror(void *state, const struct job_env *env)
{
    struct observer_mirror *self = state;
    char program[FILE_PATH_BYTES];
    AUTO(subprocess_result_end) struct subprocess_result result = {0};
    struct err err = {0};
    (void)system_program_to_run(program);
    const char *const argv[] = {program, "setup",        "--config",  env->config->path,
                                "--yes", "--unattended", "--mirrors", NULL};
    const struct subprocess child = {.name = "farshore setup",
                                     .argv = argv,
                                     .timeout_ns = TIMEOUT_NS,
                                     .max_output_bytes = OUTPUT_BYTES,
                                     .is_job = true};
    (void)subprocess_run(&child, &result, &err);
    self->exit_status = result.exit_status;
    strbuf_reset(&self->output);
    strbuf_put_bytes(&self->output, result.output.text, result.output.length);
    strbuf_put(&self->output, result.exit_status < 0 ? err.text : "");
}

static bool starts_with(const char *line, const char *word)
{
    return strncmp(line, word, strlen(word)) == 0;
}

/* The numbers in a warning change, such as the free space or a run's id; those in its subject do not. */
static uint64_t digest_of_warning(const char *line)
{
    size_t subject = strcspn(line, "(:");
    uint64_t hash = hash_bytes(HASH_SEED, line, subject);
    for (const char *at = line + subject; *at != '\0';) {
        size_t length = strcspn(at, " ");
        bool is_word = strspn(at, "abcdefghijklmnopqrstuvwxyz") == length;
        hash = is_word ? hash_bytes(hash, at, length) : hash;
        at += length + strspn(at + length, " ");
    }
    return hash;
}

/* text: "ID" or "ID WARNING". The model logs these, in every process. */
static void take_warning(struct observer_mirror *self, const char *text)
{
    size_t length = strcspn(text, " ");
    for (enum observer_warning kind = 0; kind < OBSERVER_WARNINGS; kind++) {
        const char *id = name_of(&names_observer_warning, kind);
        if (strlen(id) == length && starts_with(text, id)) {
            text_copy(self->warnings[kind], sizeof(self->warnings[kind]),
                      text + length + strspn(text + length, " "));
        }
    }
}

/* Returns whether the child has created anything. */
static bool log_output(struct observer_mirror *self)
{
    struct digest_set warned = {0};
    bool has_created = false;
    for (const char *at = self->output.text; *at != '\0';) {
        char line[LINE_BYTES];
        size_t length = strcspn(at, "\n");
        (void)text_clean(line, sizeof(line), at, length);
        at += length + strspn(at + length, "\n");
        if (starts_with(line, "created ")) {
            has_created = true;
            self->note(self->context, SEV_INFO, line);
        } else if (starts_with(line, OBSERVER_WARNING_LINE)) {
            take_warning(self, line + strlen(OBSERVER_WARNING_LINE));
        } else if (length > 0 && !starts_with(line, "missing ")) {
            uint64_t digest = digest_of_warning(line);
            if (!set_has(&self->warned, digest)) {
                self->note(self->context, SEV_WARN, line);
            }
            set_add(&warned, digest);
        }
    }
    set_replace(&self->warned, warned);
    return has_created;
}

bool observer_mirror_finish(struct observer_mirror *self, int64_t now_ns)
{
    bool has_created = log_output(self);
    self->earliest_ns = now_ns + (has_created ? PAUSE_NS : IDLE_PAUSE_NS);
    if (has_created) { /* the model may never show a mirror that is deleted at once */
        self->creating_turns++;
        self->backoff_ns = FIRST_BACKOFF_NS;
        self->retry_ns = self->exit_status == 0 ? now_ns + FIRST_BACKOFF_NS : now_ns;
    } else if (self->exit_status == 0) {
        self->retry_ns = INT64_MAX;
    } else {
        self->retry_ns = now_ns + self->backoff_ns;
        self->backoff_ns =
            2 * self->backoff_ns < LAST_BACKOFF_NS ? 2 * self->backoff_ns : LAST_BACKOFF_NS;
    }
    return has_created;
}

/* ---- the job ---- */

static void note_mirror(void *context, enum severity severity, const char *text)
{
    job_note(context, &job_mirror, severity, text);
}

static enum fs_status open_mirror(void *state, const struct job_env *env, struct err *)
{
    observer_mirror_begin(state, &env->config->copies.auto_mirror, note_mirror, env->session);
    return ST_OK;
}

static bool is_mirror_due(void *state, const struct job_env *env, const struct job_moment *now)
{
    if (env->config->copies.auto_mirror.count == 0) {
        return false;
    }
    if (!now->is_calm || now->has_unfinished_move) {
        observer_mirror_forget(state);
        return false;
    }
    return observer_mirror_is_due(state, env->model, clock_mono_ns(),
                                  now->may_start && !now->is_locked);
}

static void finish_mirror(void *state, const struct job_env *env)
{
    struct observer_mirror *self = state;
    (void)observer_mirror_finish(self, clock_mono_ns());
    for (enum observer_warning kind = 0; kind < AUTO_MIRROR_WARNINGS; kind++) {
        state_store_warn(session_store(env->session), kind, self->warnings[kind]);
    }
}

static void close_mirror(void *state)
{
    observer_mirror_end(state);
}

const struct observer_job job_mirror = {
    .name = "auto_mirror",
    .state_bytes = sizeof(struct observer_mirror),
    .open = open_mirror,
    .is_due = is_mirror_due,
    .run = run_mirror,
    .finish = finish_mirror,
    .close = close_mirror,
};
