/*
 * observer_repair.c - repair the copies after each calm copies.repair_interval.
 *
 * See:   failover/repair_job.h; tests/integration/keep_names/repair.py
 */
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/failover/repair_job.h"
#include "job.h"

struct observer_repair {
    struct repair_job job;
    int64_t due_mono_ns;
    char logged[2 * ERR_TEXT_BYTES]; /* the last problem, which is not logged again */
};

static void postpone(struct observer_repair *self, const struct job_env *env)
{
    self->due_mono_ns = clock_mono_ns() + env->config->copies.repair_interval_ns;
}

static enum fs_status open_repair(void *state, const struct job_env *env, struct err *)
{
    postpone(state, env);
    return ST_OK;
}

static bool is_repair_due(void *state, const struct job_env *env, const struct job_moment *now)
{
    struct observer_repair *self = state;
    bool is_due = now->may_start && env->config->copies.repair_interval_ns > 0 &&
                  clock_mono_ns() >= self->due_mono_ns;
    /* A whole interval must be calm. A turn whose thread cannot start waits for one too. */
    if (!now->is_calm || is_due) {
        postpone(self, env);
    }
    return is_due;
}

static void run_repair(void *state, const struct job_env *env)
{
    struct observer_repair *self = state;
    self->job = (struct repair_job){.config_path = env->config->path,
                                    .reason = "the observer's copies.repair_interval",
                                    .max_erase = env->config->copies.repair_max_erase,
                                    .is_stopping = env->is_stopping};
    repair_job_run(&self->job);
}

static void finish_repair(void *state, const struct job_env *env)
{
    struct observer_repair *self = state;
    const struct repair_job *job = &self->job;
    bool is_problem = job->result == REPAIR_INCOMPLETE;
    if (job->result == REPAIR_DONE || (is_problem && strcmp(job->text, self->logged) != 0)) {
        session_note(env->session, is_problem ? SEV_WARN : SEV_INFO, job_repair.name, job->text);
    }
    text_copy(self->logged, sizeof(self->logged), is_problem ? job->text : "");
    postpone(self, env);
}

const struct observer_job job_repair = {
    .name = "repair",
    .state_bytes = sizeof(struct observer_repair),
    .open = open_repair,
    .is_due = is_repair_due,
    .run = run_repair,
    .finish = finish_repair,
};
