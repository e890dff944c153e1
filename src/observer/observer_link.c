/*
 * observer_link.c - run `farshore check` after the observer has created mirrors across domains.
 *
 * Why:   a failover trusts the link between the domains only for the subjects that `check` has tested.
 */
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/subprocess.h"
#include "farshore/base/system.h"
#include "farshore/config/config.h"
#include "job.h"
#include "observer_mirror.h"

constexpr int64_t TIMEOUT_NS = 20 * NS_PER_S; /* the next new stream waits for this */
constexpr size_t OUTPUT_BYTES = 120;

struct observer_link {
    uint64_t tested_turns; /* observer_mirror.creating_turns at the last test */
};

static bool is_link_due(void *state, const struct job_env *env, const struct job_moment *now)
{
    const struct observer_link *self = state;
    const struct observer_mirror *mirror = job_state(env, &job_mirror);
    if (!now->may_start || !config_is_across_domains(env->config)) {
        return false;
    }
    return mirror->creating_turns != self->tested_turns && clock_mono_ns() >= mirror->earliest_ns;
}

static void run_link(void *, const struct job_env *env)
{
    char program[FILE_PATH_BYTES];
    AUTO(subprocess_result_end) struct subprocess_result result = {0};
    struct err err = {0};
    (void)system_program_to_run(program);
    const char *const argv[] = {program, "check", "--config", env->config->path, NULL};
    const struct subprocess child = {.name = "farshore check",
                                     .argv = argv,
                                     .timeout_ns = TIMEOUT_NS,
                                     .max_output_bytes = OUTPUT_BYTES,
                                     .is_job = true,
                                     .is_stopping = env->is_stopping};
    (void)subprocess_run(&child, &result, &err); /* guard G60 reports an open or untested link */
}

static void finish_link(void *state, const struct job_env *env)
{
    struct observer_link *self = state;
    const struct observer_mirror *mirror = job_state(env, &job_mirror);
    self->tested_turns = mirror->creating_turns;
}

const struct observer_job job_link = {
    .name = "auto_mirror",
    .state_bytes = sizeof(struct observer_link),
    .is_due = is_link_due,
    .run = run_link,
    .finish = finish_link,
};
