/*
 * session_preview.c - check NEXT's command against its plan, and publish the result when it changes.
 *
 * How:   a worker plans on a copy of the model, unless the last plan of the command was quicker than that. A new command is checked at once. The same command is checked
 *        again after a pause that grows with the time that its plan took, which limits the cost in CPU.
 * See:   core/advice/preview.c
 */
#include "session_preview.h"

#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/core/events/model_copy.h"
#include "farshore/core/util/wide.h"
#include "farshore/net/worker.h"

#define PAUSE_NS NS_PER_S
#define PAUSE_TIMES 50     /* the plan's CPU time */
#define QUICK_NS NS_PER_MS /* a plan that the loop can make itself */

static bool is_same(const struct preview *a, const struct preview *b)
{
    return strcmp(a->command, b->command) == 0 && strcmp(a->obstacle, b->obstacle) == 0 &&
           strcmp(a->remedy, b->remedy) == 0 && text_equal(a->instead, b->instead) &&
           a->removes_server == b->removes_server;
}

static void make_preview(const struct model *model, const struct config *config,
                         struct preview *out)
{
    struct next_view step;
    preview_choose(model, &step);
    preview_make(model, &step, config_accept_list(config), alloc_heap(), out);
    out->removes_server = preview_removes_server(model, config_accept_list(config), alloc_heap());
}

static void publish(struct session_preview *self, const struct preview *found)
{
    if (!is_same(found, &self->published)) {
        self->published = *found;
        struct event event = preview_event(found);
        bus_put(self->bus, &event);
    }
}

static void find_timed(struct session_preview *self, const struct model *model)
{
    int64_t began_ns = clock_mono_ns(), cpu_ns = clock_cpu_ns();
    make_preview(model, self->config, &self->found);
    self->cost_ns = clock_cpu_ns() - cpu_ns;
    self->is_quick = clock_mono_ns() - began_ns < QUICK_NS;
}

static void run_preview(void *context)
{
    struct session_preview *self = context;
    find_timed(self, self->copy);
    model_copy_free(self->copy);
}

static void on_preview_done(void *context)
{
    struct session_preview *self = context;
    session_preview_end(self);
    self->plan_ns = self->started_ns + wide_later(PAUSE_NS, PAUSE_TIMES * self->cost_ns);
    publish(self, &self->found);
}

void session_preview_update(struct session_preview *self, struct loop_queue *loop_queue)
{
    const struct model *model = self->bus->model;
    const struct worker_job job = {run_preview, on_preview_done, self};
    struct next_view step;
    char command[ADVICE_BYTES];
    int64_t now_ns = clock_mono_ns();
    if (self->worker != NULL ||
        (now_ns < self->choose_ns && model_changes(model) == self->changes)) {
        return;
    }
    self->changes = model_changes(model);
    self->choose_ns = now_ns + PAUSE_NS;
    if (!preview_is_affordable(model)) { /* choosing the step would read every mirror */
        publish(self, &(struct preview){0});
        return;
    }
    preview_choose(model, &step);
    next_command(&step, command);
    bool is_repeated = strcmp(command, self->command) == 0;
    if (is_repeated && now_ns < self->plan_ns) {
        return;
    }
    self->is_quick = self->is_quick && is_repeated;
    text_copy(self->command, sizeof(self->command), command);
    self->plan_ns = now_ns + PAUSE_NS;
    if (!preview_has_plan(model, &step) && !preview_needs_failover(model)) {
        self->is_quick = false; /* the next plan may be a failover's */
        publish(self, &(struct preview){0});
        return;
    }
    if (self->is_quick) {
        find_timed(self, model);
        publish(self, &self->found);
        return;
    }
    self->started_ns = now_ns;
    self->copy = model_copy(model, alloc_heap());
    if (self->copy != NULL && worker_start(&self->worker, loop_queue, &job, NULL) != ST_OK) {
        model_copy_free(self->copy); /* tried again after the pause */
    }
}

void session_preview_check(struct session_preview *self)
{
    struct preview found;
    make_preview(self->bus->model, self->config, &found);
    publish(self, &found);
}

void session_preview_end(struct session_preview *self)
{
    worker_join(self->worker);
    self->worker = NULL;
}
