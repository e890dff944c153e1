/*
 * observer_repair.c - let an observer repair the copies, with the opt-in copies.repair_interval.
 *
 * Rules: the children's guards decide what is safe. The observer adds what only its long view
 *        knows: every region was OK, and no other run was open, for a whole interval.
 * See:   failover/run/repair_job.h; docs/OPERATIONS.md "Repairing copies"
 */
#include "observer_repair.h"

#include <string.h>

#include "config/config_types.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/view.h"
#include "farshore/core/view_run.h"
#include "farshore/feeds/state_store.h"
#include "session/session_state.h"

#define TICK_S 1.

static bool is_calm(const struct observer_repair *self)
{
    const struct model *model = session_model(self->session);
    const struct state_store *store = session_store(self->session);
    struct run_view runs[RUN_PLACES];
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (region.is_configured && region.verdict != VERDICT_OK) {
            return false;
        }
    }
    view_runs(model, runs);
    const struct run_view *run = &runs[RUN_ELSEWHERE];
    bool is_open = run->run != NULL && (run->state == ACT_RUNNING || run->state == ACT_STOPPED);
    return !is_open && (store == NULL || !state_store_role(store).is_standing_by);
}

static void *repair_entry(void *context)
{
    struct observer_repair *self = context;
    repair_job_run(&self->job);
    atomic_store(&self->has_ended, true);
    return NULL;
}

static void log_result(struct observer_repair *self)
{
    const struct repair_job *job = &self->job;
    bool is_problem = job->result == REPAIR_INCOMPLETE;
    if (job->result == REPAIR_DONE || (is_problem && strcmp(job->text, self->logged) != 0)) {
        session_note(self->session, is_problem ? SEV_WARN : SEV_INFO, "repair", job->text);
    }
    text_copy(self->logged, sizeof(self->logged), is_problem ? job->text : "");
}

static void on_timer(struct ev_loop *loop, ev_timer *timer, int events)
{
    struct observer_repair *self = timer->data;
    const struct config_copies *copies = &self->config->copies;
    struct err err = {0};
    (void)loop;
    (void)events;
    if (self->is_running && atomic_load(&self->has_ended)) {
        pthread_join(self->thread, NULL);
        self->is_running = false;
        log_result(self);
    }
    if (self->is_running || !is_calm(self)) { /* a whole interval must be calm */
        self->due_mono_ns = clock_mono_ns() + copies->repair_interval_ns;
    } else if (clock_mono_ns() >= self->due_mono_ns) {
        self->due_mono_ns = clock_mono_ns() + copies->repair_interval_ns;
        self->job = (struct repair_job){.config_path = self->config->path,
                                        .reason = "the observer's copies.repair_interval",
                                        .max_erase = copies->repair_max_erase,
                                        .is_stopping = &self->is_stopping};
        atomic_store(&self->has_ended, false);
        self->is_running = thread_start(&self->thread, repair_entry, self, &err) == ST_OK;
        if (!self->is_running) {
            session_note(self->session, SEV_WARN, "repair", err.text);
        }
    }
}

void observer_repair_open(struct observer_repair *self, struct ev_loop *loop,
                          struct session *session, const struct config *config)
{
    if (config->copies.repair_interval_ns <= 0) {
        return;
    }
    self->loop = loop;
    self->session = session;
    self->config = config;
    self->due_mono_ns = clock_mono_ns() + config->copies.repair_interval_ns;
    ev_timer_init(&self->timer, on_timer, TICK_S, TICK_S);
    self->timer.data = self;
    ev_timer_start(loop, &self->timer);
}

void observer_repair_close(struct observer_repair *self)
{
    if (self->loop != NULL) {
        ev_timer_stop(self->loop, &self->timer);
    }
    if (self->is_running) {
        atomic_store(&self->is_stopping, true);
        pthread_join(self->thread, NULL);
        self->is_running = false;
    }
}
