/*
 * observer_expiry.c - delete the snapshots of deleted streams after copies.keep_deleted.
 *
 * See:   actions/orphan_snapshots.h; tests/integration/setup/orphans.py
 */
#include <stdio.h>

#include "farshore/actions/orphan_snapshots.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/wall_clock.h"
#include "farshore/config/state_folder.h"
#include "job.h"

constexpr int64_t PAUSE_NS = 10 * NS_PER_MINUTE; /* between two checks of the snapshots' ages */

struct observer_expiry {
    int64_t due_mono_ns;
    size_t count; /* of the snapshots that the last turn has deleted */
    struct err err;
};

/* An observer that stands by still has the snapshots of the time when it was active. */
static bool is_expiry_due(void *state, const struct job_env *, const struct job_moment *now)
{
    const struct observer_expiry *self = state;
    return now->is_thread_free && now->are_regions_ok && clock_mono_ns() >= self->due_mono_ns;
}

static void run_expiry(void *state, const struct job_env *env)
{
    struct observer_expiry *self = state;
    char folder[FILE_PATH_BYTES];
    self->count = 0;
    err_reset(&self->err);
    if (state_folder(ORPHAN_SNAPSHOTS_FOLDER, folder, sizeof(folder))) {
        int64_t now_ns = clock_wall_ns() - wall_clock_local_lag_ns();
        (void)orphan_snapshots_expire(folder, now_ns - env->config->copies.keep_deleted_ns,
                                      &self->count, &self->err);
    }
}

static void finish_expiry(void *state, const struct job_env *env)
{
    struct observer_expiry *self = state;
    char text[ERR_TEXT_BYTES];
    int64_t keep_ns = env->config->copies.keep_deleted_ns;
    self->due_mono_ns = clock_mono_ns() + (keep_ns < PAUSE_NS ? keep_ns : PAUSE_NS);
    if (self->count > 0) {
        (void)snprintf(text, sizeof(text), "snapshots deleted after copies.keep_deleted: %zu",
                       self->count);
        job_note(env->session, &job_expiry, SEV_INFO, text);
    }
    job_note(env->session, &job_expiry, SEV_WARN, self->err.text);
}

const struct observer_job job_expiry = {
    .name = "orphans",
    .state_bytes = sizeof(struct observer_expiry),
    .is_due = is_expiry_due,
    .run = run_expiry,
    .finish = finish_expiry,
};
