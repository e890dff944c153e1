/*
 * observer_limits.c - give mirrors their origins' raised limits, with a repair that erases nothing.
 *
 * Why:   a mirror with the old limit drops messages that its origin keeps, and never fetches them again.
 * How:   new work starts a repair of those mirrors at once. The same work is tried again with a back-off,
 *        because the model shows a mirror's new config only after some seconds.
 * Rules: only the operator's logins may update a mirror, because `republish` would let that right read it.
 *        Without them, the problem `mirror-limit` names the command.
 * See:   failover/repair_job.h; tests/integration/keep_names/repair.py
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_copies.h"
#include "farshore/failover/repair_job.h"
#include "job.h"

constexpr size_t STREAMS_MOST = 32; /* in one repair */
constexpr size_t STREAMS_BYTES = 8192;
constexpr int64_t PAUSE_NS = 2 * NS_PER_S; /* a run that waits for the lock gets it in this time */
constexpr int64_t FIRST_BACKOFF_NS = 20 * NS_PER_S;
constexpr int64_t LAST_BACKOFF_NS = 5 * NS_PER_MINUTE;

struct observer_limits {
    struct repair_job job;
    char streams[STREAMS_BYTES];
    size_t
        next_at; /* where the next repair's list begins, so that a stuck mirror blocks no other */
    uint64_t tried;                            /* a digest of the work */
    int64_t earliest_ns, retry_ns, backoff_ns; /* monotonic, and a duration */
    char logged[2 * ERR_TEXT_BYTES];           /* the last problem, which is not logged again */
};

static bool has_operator_logins(const struct config *config)
{
    const struct config_region *regions = config->regions.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        if (regions[i].nats.operator_login.app.count > 0) {
            return true;
        }
    }
    return false;
}

static bool next_repairable(const struct job_env *env, size_t *at, struct lower_limit_view *out)
{
    const struct config_list *list = &env->config->copies.archives;
    const struct stream_priority archives = {list->rows, list->count};
    while (view_lower_limit(env->model, at, out)) {
        bool can_be_listed = strpbrk(out->stream, ",\\") == NULL;
        if (out->is_auto && !out->is_of_queue && can_be_listed &&
            !priority_lists(env->model, &archives, out->account, out->stream)) {
            return true;
        }
    }
    return false;
}

/* 0 without any. */
static uint64_t digest_work(const struct job_env *env)
{
    struct lower_limit_view lower;
    uint64_t digest = 0;
    for (size_t at = 0; next_repairable(env, &at, &lower);) {
        digest = hash_u64(digest != 0 ? digest : HASH_SEED, lower.digest);
    }
    return digest;
}

/* Write the value of --streams. False if no mirror is left from next_at on. */
static bool list_streams(struct observer_limits *self, const struct job_env *env)
{
    struct lower_limit_view lower;
    size_t length = 0, at = self->next_at;
    for (size_t count = 0; next_repairable(env, &at, &lower); count++) {
        size_t needed = strlen(lower.account) + strlen(lower.stream) + sizeof(",/");
        if (count == STREAMS_MOST || length + needed > sizeof(self->streams)) {
            return length > 0;
        }
        length += (size_t)snprintf(self->streams + length, sizeof(self->streams) - length,
                                   "%s%s/%s", length > 0 ? "," : "", lower.account, lower.stream);
        self->next_at = at;
    }
    self->next_at = 0;
    return length > 0;
}

static bool are_limits_due(void *state, const struct job_env *env, const struct job_moment *now)
{
    struct observer_limits *self = state;
    if (!now->may_start || now->is_locked || now->has_unfinished_move ||
        !has_operator_logins(env->config)) {
        return false;
    }
    uint64_t work = digest_work(env);
    if (work == 0) {
        self->tried = 0;
        self->next_at = 0;
        return false;
    }
    bool is_repeat = work == self->tried && self->next_at == 0;
    if (clock_mono_ns() < (is_repeat ? self->retry_ns : self->earliest_ns)) {
        return false;
    }
    if (work != self->tried) {
        self->backoff_ns = FIRST_BACKOFF_NS;
    } else if (is_repeat) {
        self->backoff_ns = wide_least(2 * self->backoff_ns, LAST_BACKOFF_NS);
    }
    self->tried = work;
    return list_streams(self, env);
}

static void run_limits(void *state, const struct job_env *env)
{
    struct observer_limits *self = state;
    self->job = (struct repair_job){.config_path = env->config->path,
                                    .reason = "the observer follows a raised limit",
                                    .max_erase = 0,
                                    .streams = self->streams,
                                    .is_stopping = env->is_stopping};
    repair_job_run(&self->job);
}

static void finish_limits(void *state, const struct job_env *env)
{
    struct observer_limits *self = state;
    const struct repair_job *job = &self->job;
    bool is_problem = job->result == REPAIR_INCOMPLETE;
    if (job->result == REPAIR_DONE || (is_problem && strcmp(job->text, self->logged) != 0)) {
        job_note(env->session, &job_limits, is_problem ? SEV_WARN : SEV_INFO, job->text);
    }
    text_copy(self->logged, sizeof(self->logged), is_problem ? job->text : "");
    self->earliest_ns = clock_mono_ns() + PAUSE_NS;
    self->retry_ns = clock_mono_ns() + self->backoff_ns;
}

const struct observer_job job_limits = {
    .name = "limits",
    .state_bytes = sizeof(struct observer_limits),
    .is_due = are_limits_due,
    .run = run_limits,
    .finish = finish_limits,
};
