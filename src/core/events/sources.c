/*
 * sources.c - a model's life cycle and the fold, both driven by the list of sources.
 *
 * Why:   live, replay and wallboard show the same because they fold the same events.
 * How:   each event type changes its rows and has the touched states evaluated at once (core/health);
 *        a tick evaluates everything, because silence is what changes then.
 * Rules: nothing here knows a clock, a socket or a screen; time is the event's.
 * See:   source.h; docs/develop/architecture.md "Events"; tests/unit/core/sources/test_sources.c
 */
#include <string.h>

#include "farshore/core/util/wide.h"
#include "forget.h"
#include "source.h"

const struct source *const sources[] = {
#define SOURCE(name) &source_##name,
    MODEL_SOURCES
#undef SOURCE
        NULL};

const struct event_info *event_info(enum event_type type)
{
    static const struct source *const owners[EVENT_TYPES] = {
#define EVENT(type, body, source) [type] = &source_##source,
        EVENT_LIST
#undef EVENT
    };
    const struct event_info *events = owners[type]->events;
    return &events[type - events[0].type];
}

static void round_field(struct event *event, const struct event_field *field)
{
    char *at = (char *)event + field->offset;
    int64_t number = 0;
    memcpy(&number, at, sizeof(number));
    if (number <= 0) {
        return;
    }
    int64_t rest = number % field->step;
    number -= rest;
    bool is_up = field->unit != UNIT_UTC_NS && (rest > (field->step - 1) / 2 || number == 0);
    if (is_up && number <= INT64_MAX - field->step) {
        number += field->step;
    }
    memcpy(at, &number, sizeof(number));
}

void event_round(struct event *event)
{
    const struct event_info *info = event_info(event->type);
    for (size_t i = 0; i < info->field_count; i++) {
        if (info->fields[i].step > 1) {
            round_field(event, &info->fields[i]);
        }
    }
}

const struct state_table *sources_table(uint32_t id)
{
    for (const struct source *const *source = sources; *source != NULL; source++) {
        const struct state_table *const *table = (*source)->tables;
        for (; table != NULL && *table != NULL; table++) {
            if ((*table)->id == id) {
                return *table;
            }
        }
    }
    return NULL;
}

struct model *model_create(const struct fs_alloc *alloc, const struct model_limits *limits)
{
    struct model *model = alloc_zeroed(alloc, 1, sizeof(*model));
    if (model == NULL) {
        return NULL;
    }
    model->alloc = alloc;
    model->limits = limits != NULL ? *limits : MODEL_LIMITS_DEFAULT;
    for (const struct source *const *source = sources; *source != NULL; source++) {
        if ((*source)->init != NULL) {
            (*source)->init(model);
        }
    }
    return model;
}

void model_destroy(struct model *model)
{
    if (model == NULL) {
        return;
    }
    for (const struct source *const *source = sources; *source != NULL; source++) {
        if ((*source)->destroy != NULL) {
            (*source)->destroy(model);
        }
    }
    uint32_t count = 0;
    while (sources_table(count) != NULL) {
        count++;
    }
    while (count-- > 0) { /* a table has a higher id than its parent */
        state_free(model, sources_table(count));
    }
    alloc_release(model->alloc, model, sizeof(*model));
}

void sources_tick(struct model *model)
{
    for (const struct source *const *source = sources; *source != NULL; source++) {
        if ((*source)->tick != NULL) {
            (*source)->tick(model);
        }
    }
    if (model->judged_mirrors_ns != NEVER &&
        model->mono_ns - model->judged_mirrors_ns < model->interval_ns) {
        return;
    }
    model->judged_mirrors_ns = model->mono_ns;
    for (const struct source *const *source = sources; *source != NULL; source++) {
        if ((*source)->sweep != NULL) {
            (*source)->sweep(model);
        }
    }
    forget_sweep(model);
}

void model_apply(struct model *model, const struct event *event)
{
    const struct event_info *info = event_info(event->type);
    /*
     * Screen events do not advance the time, so the state after a frame is the one that was drawn.
     */
    if (!info->is_of_screen) {
        /* Monotonic time orders; an event that claims to be older cannot turn time back. */
        int64_t mono_ns = wide_add(event->mono_ns, model->slept_ns);
        model->mono_ns = wide_later(model->mono_ns, mono_ns < MONO_MAX_NS ? mono_ns : MONO_MAX_NS);
        model->at_ns = event->at_ns;
        session_find_stall(model, event);
    }
    if (info->apply == NULL) {
        return;
    }
    struct event renamed;
    model->event_region = wiring_event_region(model, event);
    info->apply(model, accounts_take(model, event, &renamed));
    model->event_region = ROW_NONE;
    if (!info->is_of_screen && event->type != EVT_TICK) {
        model->revision++;
        model->streams_revision += info->affects_mirrors ? 1 : 0;
    }
}
