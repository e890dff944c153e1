/*
 * observer.c - open the jobs that job.h lists, tick them, and give them their turns, one at a time.
 *
 * Rules: a turn is a child process, whose own rules decide what is safe. The observer adds what only
 *        its long view knows: every region is OK, and no other run is open.
 * See:   docs/develop/architecture.md "The observer"; docs/reference/configuration.md "Copies"
 */
#include "farshore/observer/observer.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <ev.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/config/config.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_run.h"
#include "farshore/feeds/state_store.h"
#include "farshore/report/status.h"
#include "farshore/session/session_state.h"
#include "job.h"
#include "metrics_server.h"

constexpr double TICK_S = 1.;
constexpr size_t NOTE_BYTES = 120; /* with its source, this fits a line of the model's log */

static const struct observer_job *const jobs[] = {
#define JOB(name) &job_##name,
    OBSERVER_JOBS
#undef JOB
};
constexpr size_t JOBS = ARRAY_COUNT(jobs);
constexpr size_t NO_JOB = JOBS;

struct observer {
    struct observer_options options;
    struct job_env env;
    struct metrics_server metrics;
    ev_timer timer;
    void *states[JOBS];
    size_t opened;  /* so many of the first jobs must be closed */
    size_t running; /* the job that has its turn, and whose state is the thread's; or NO_JOB */
    pthread_t thread;
    atomic_bool is_stopping, has_ended;
};

/* ---- for the jobs ---- */

const void *job_state(const struct job_env *env, const struct observer_job *job)
{
    size_t index = 0;
    while (jobs[index] != job) {
        index++;
    }
    return env->observer->states[index];
}

void job_note(struct session *session, const struct observer_job *job, enum severity severity,
              const char *text)
{
    for (const char *start = ""; *text != '\0'; start = "... ") {
        char part[NOTE_BYTES], line[NOTE_BYTES + 4];
        text_copy(part, sizeof(part), text);
        char *blank = strrchr(part, ' ');
        if (text[strlen(part)] != '\0' && blank != NULL && blank != part) {
            *blank = '\0';
        }
        (void)snprintf(line, sizeof(line), "%s%s", start, part);
        session_note(session, severity, job->name, line);
        text += part[0] != '\0' ? strlen(part) : 1;
        text += strspn(text, " ");
    }
}

/* ---- the moment ---- */

static bool are_regions_ok(const struct model *model)
{
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (region.is_configured && region.verdict != VERDICT_OK) {
            return false;
        }
    }
    return view_regions(model) > 0;
}

static bool has_open_run(const struct model *model, bool has_unfinished_move)
{
    struct run_view runs[RUN_PLACES];
    view_runs(model, runs);
    const struct run_view *run = &runs[RUN_ELSEWHERE];
    bool is_stopped = run->run != NULL && run->state != ACT_DONE && run->state != ACT_GIVEN_UP;
    /* However old a stopped run is, its resume needs the streams as it left them. */
    return run_is_open(run) || (is_stopped && has_unfinished_move);
}

static struct job_moment read_moment(const struct observer *self)
{
    const struct model *model = self->env.model;
    const struct state_store *store = session_store(self->env.session);
    struct alarms_view alarms;
    struct holder_view holder;
    view_alarms(model, &alarms);
    view_holder(model, &holder);
    struct job_moment now = {.are_regions_ok = are_regions_ok(model),
                             .is_thread_free = self->running == NO_JOB,
                             .is_locked = holder.state == LOCK_OTHERS,
                             .has_unfinished_move = alarms.counts[ALARM_UNFINISHED] > 0};
    now.is_standing_by = store != NULL && state_store_role(store).is_standing_by;
    now.is_free = !now.is_standing_by && !has_open_run(model, now.has_unfinished_move);
    now.is_calm = now.is_free && now.are_regions_ok;
    now.may_start = now.is_calm && now.is_thread_free;
    return now;
}

/* ---- the schedule ---- */

static void *turn_entry(void *context)
{
    struct observer *self = context;
    jobs[self->running]->run(self->states[self->running], &self->env);
    atomic_store(&self->has_ended, true);
    return NULL;
}

static bool begin_turn(struct observer *self, size_t index)
{
    struct err err = {0};
    atomic_store(&self->has_ended, false);
    self->running = index;
    if (thread_start(&self->thread, turn_entry, self, &err) != ST_OK) {
        self->running = NO_JOB;
        session_note(self->env.session, SEV_WARN, jobs[index]->name, err.text);
        return false;
    }
    return true;
}

/* The jobs after the one that begins are asked too, because they follow the model in is_due(). */
static void offer_turn(struct observer *self, struct job_moment now)
{
    for (size_t i = 0; i < JOBS; i++) {
        bool is_due = i != self->running && jobs[i]->is_due != NULL &&
                      jobs[i]->is_due(self->states[i], &self->env, &now);
        if (is_due && begin_turn(self, i)) {
            now.is_thread_free = now.may_start = false;
        }
    }
}

static void on_timer(struct ev_loop *, ev_timer *timer, int)
{
    struct observer *self = timer->data;
    if (self->running != NO_JOB && atomic_load(&self->has_ended)) {
        pthread_join(self->thread, NULL);
        jobs[self->running]->finish(self->states[self->running], &self->env);
        self->running = NO_JOB;
    }
    const struct job_moment now = read_moment(self);
    for (size_t i = 0; i < JOBS; i++) {
        if (jobs[i]->tick != NULL) {
            jobs[i]->tick(self->states[i], &self->env, &now);
        }
    }
    if (config_has_operator_login(self->env.config)) {
        offer_turn(self, now);
    }
}

/* ---- begin and end ---- */

static void render_metrics(void *context, struct strbuf *out)
{
    const struct observer *self = context;
    status_prometheus(self->env.model, self->env.config->objectives.lag_warn_ns, out);
    for (size_t i = 0; i < JOBS; i++) {
        if (jobs[i]->metrics != NULL) {
            jobs[i]->metrics(self->states[i], out);
        }
    }
}

static bool allocate_states(struct observer *self)
{
    for (size_t i = 0; i < JOBS; i++) {
        if (jobs[i]->state_bytes == 0) {
            continue;
        }
        self->states[i] = calloc(1, jobs[i]->state_bytes);
        if (self->states[i] == NULL) {
            return false;
        }
    }
    return true;
}

enum fs_status observer_open(const struct observer_options *options, struct observer **out,
                             struct err *err)
{
    struct observer *self = calloc(1, sizeof(*self));
    if (self == NULL || !allocate_states(self)) {
        observer_close(self);
        return err_no_memory(err);
    }
    self->options = *options;
    self->running = NO_JOB;
    self->metrics = (struct metrics_server){.render = render_metrics, .context = self};
    ev_timer_init(&self->timer, on_timer, TICK_S, TICK_S);
    self->timer.data = self;
    if (options->listen != NULL) {
        enum fs_status status =
            metrics_server_open(&self->metrics, options->loop, options->listen, err);
        if (status != ST_OK) {
            observer_close(self);
            return status;
        }
    }
    *out = self;
    return ST_OK;
}

enum fs_status observer_start_jobs(struct observer *self, struct session *session, struct err *err)
{
    self->env = (struct job_env){.observer = self,
                                 .options = &self->options,
                                 .config = self->options.config,
                                 .loop = self->options.loop,
                                 .session = session,
                                 .model = session_model(session),
                                 .is_stopping = &self->is_stopping};
    for (size_t i = 0; i < JOBS; i++) {
        self->opened++;
        if (jobs[i]->feed != NULL) {
            session_add_feed(session, jobs[i]->feed);
        }
        if (jobs[i]->open == NULL) {
            continue;
        }
        TRY(jobs[i]->open(self->states[i], &self->env, err));
    }
    ev_timer_start(self->options.loop, &self->timer);
    return ST_OK;
}

const struct listen_address *observer_address(const struct observer *self)
{
    if (self == NULL || self->metrics.http == NULL) {
        return NULL;
    }
    return http_server_address(self->metrics.http);
}

void observer_stop_jobs(struct observer *self)
{
    if (self == NULL) {
        return;
    }
    metrics_server_close(&self->metrics);
    ev_timer_stop(self->options.loop, &self->timer);
    if (self->running != NO_JOB) {
        atomic_store(&self->is_stopping, true);
        pthread_join(self->thread, NULL);
        self->running = NO_JOB;
    }
    for (size_t i = 0; i < self->opened; i++) {
        if (jobs[i]->close != NULL) {
            jobs[i]->close(self->states[i]);
        }
    }
    self->opened = 0;
}

void observer_close(struct observer *self)
{
    if (self == NULL) {
        return;
    }
    for (size_t i = 0; i < JOBS; i++) {
        free(self->states[i]);
    }
    free(self);
}
