/*
 * session_preview.c - check NEXT's command against its plan, and publish the result when it changes.
 *
 * How:   a new command is checked at once. The same command is checked again after a pause that
 *        grows with the time that its plan took, so that a large deployment's loop stays responsive.
 * See:   core/advice/preview.c
 */
#include "session_preview.h"

#include <string.h>

#include "config/config.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/wide.h"

#define PAUSE_NS NS_PER_S
#define PAUSE_TIMES 50 /* the plan's time */

static bool is_same(const struct preview *a, const struct preview *b)
{
    return strcmp(a->command, b->command) == 0 && strcmp(a->obstacle, b->obstacle) == 0 &&
           strcmp(a->remedy, b->remedy) == 0 && text_equal(a->instead, b->instead);
}

void session_preview_update(struct session_preview *self, struct bus *bus,
                            const struct config *config, bool is_forced)
{
    struct step_view step;
    struct preview found;
    char command[ADVICE_BYTES];
    int64_t now_ns = clock_mono_ns();
    if (!is_forced && now_ns < self->choose_ns && model_changes(bus->model) == self->changes) {
        return;
    }
    self->changes = model_changes(bus->model);
    self->choose_ns = now_ns + PAUSE_NS;
    preview_choose(bus->model, &step);
    step_command(&step, command);
    if (!is_forced && now_ns < self->plan_ns && strcmp(command, self->command) == 0) {
        return;
    }
    text_copy(self->command, sizeof(self->command), command);
    preview_make(bus->model, &step, config_accept_list(config), alloc_heap(), &found);
    self->plan_ns = now_ns + wide_later(PAUSE_NS, PAUSE_TIMES * (clock_mono_ns() - now_ns));
    if (!is_same(&found, &self->published)) {
        self->published = found;
        struct event event = preview_event(&found);
        bus_put(bus, &event);
    }
}
