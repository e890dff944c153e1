/*
 * model.c - the model's clock, counters, regions and links, which all of core reads.
 */
#include "farshore/core/model/model.h"

#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_run.h"
#include "model_impl.h"

void model_note_gap(struct model *model, int64_t begin_ns, int64_t end_ns)
{
    model->gaps[model->gap_next] = (struct gap){.begin_ns = begin_ns, .end_ns = end_ns};
    model->gap_next = (model->gap_next + 1) % GAPS;
}

int64_t model_age(const struct model *model, int64_t mono_ns)
{
    if (mono_ns == NEVER) {
        return INT64_MAX;
    }
    int64_t age = model->mono_ns - mono_ns;
    for (size_t i = 0; i < GAPS; i++) {
        const struct gap *gap = &model->gaps[i];
        if (mono_ns < gap->end_ns) {
            age -= gap->end_ns - (mono_ns > gap->begin_ns ? mono_ns : gap->begin_ns);
        }
    }
    return age > 0 ? age : 0;
}

void model_begin_since(const struct model *model, struct since *since)
{
    since->mono_ns = model->mono_ns;
    since->at_ns = model->at_ns;
}

int64_t model_time_of_reply(const struct model *model, int64_t rtt_ns, int64_t late_ns)
{
    bool is_late = rtt_ns > late_ns;
    return is_late ? model->mono_ns - wide_clamp(rtt_ns, 0, MONO_MAX_NS) : model->mono_ns;
}

int64_t model_mono_ns(const struct model *model)
{
    return model->mono_ns;
}

int64_t model_age_of_clock(const struct model *model, int64_t clock_mono_ns)
{
    int64_t awake_ns = model->mono_ns - model->slept_ns - clock_mono_ns;
    bool has_slept_since = model->refill_mono_ns != NEVER &&
                           clock_mono_ns < model->refill_mono_ns - DELIVERED_NS - model->slept_ns;
    int64_t age_ns = has_slept_since ? wide_add(awake_ns, model->slept_ns) : awake_ns;
    return age_ns > 0 ? age_ns : 0;
}

int64_t model_at_ns(const struct model *model)
{
    return model->at_ns;
}

uint64_t model_changes(const struct model *model)
{
    return model->changes;
}

uint64_t model_lines(const struct model *model)
{
    return model->lines;
}

uint64_t model_revision(const struct model *model)
{
    return model->revision;
}

uint64_t model_mirrors_revision(const struct model *model)
{
    return model->streams_revision + model->changes + (uint64_t)model->judged_mirrors_ns;
}

struct model_overflow model_overflow(const struct model *model)
{
    return model->overflow;
}

/* ---- regions, links and runs ---- */

uint32_t model_find_region(const struct model *model, const char *name)
{
    for (uint32_t i = 0; name != NULL && i < model->region_count; i++) {
        if (strcmp(model->regions[i].name, name) == 0) {
            return i;
        }
    }
    return ROW_NONE;
}

uint32_t model_region_of_role(const struct model *model, enum region_role role)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (model->regions[i].role == role) {
            return i;
        }
    }
    return ROW_NONE;
}

uint32_t model_region(struct model *model, const char *name)
{
    uint32_t found = model_find_region(model, name);
    if (found != ROW_NONE || name == NULL || name[0] == '\0') {
        return found;
    }
    if (model->region_count >= model->limits.regions || !model_is_name(name)) {
        model->overflow.regions++;
        return ROW_NONE;
    }
    if (!model_make_room(model, (void **)&model->regions, model->region_count,
                         &model->region_capacity, sizeof(*model->regions))) {
        return ROW_NONE;
    }
    struct region_row *row = &model->regions[model->region_count];
    memset(row, 0, sizeof(*row));
    model_set_text(model, &row->name, name);
    if (row->name == NULL) {
        return ROW_NONE;
    }
    row->role = ROLE_NONE;
    row->verdict = VERDICT_UNKNOWN;
    row->via = ROW_NONE;
    row->last_mono_ns = NEVER;
    row->back_mono_ns = NEVER;
    row->life_mono_ns = NEVER;
    row->conn_mono_ns = NEVER;
    row->said.verdict = VERDICT_UNKNOWN;
    row->watch_mono_ns = NEVER;
    row->seen_mono_ns = NEVER;
    row->quiet_mono_ns = NEVER;
    row->quiet_life_ns = NEVER;
    row->unseen_mono_ns = NEVER;
    row->silence_mono_ns = NEVER;
    row->elsewhere_mono_ns = NEVER;
    row->others_mono_ns = NEVER;
    row->watched_mono_ns = NEVER;
    row->past_mono_ns = NEVER;
    row->trouble_mono_ns = NEVER;
    row->cut_mono_ns = NEVER;
    row->alone_mono_ns = NEVER;
    row->edge_mono_ns = NEVER;
    for (size_t i = 0; i < FLAPS; i++) {
        row->flaps[i] = NEVER;
    }
    model_begin_since(model, &row->since);
    model->revision++;
    return model->region_count++;
}

const struct link_row *model_find_link(const struct model *model, uint32_t from, uint32_t to)
{
    for (uint32_t i = 0; i < model->link_count; i++) {
        if (model->links[i].from == from && model->links[i].to == to) {
            return &model->links[i];
        }
    }
    return NULL;
}

struct link_row *model_link(struct model *model, uint32_t from, uint32_t to)
{
    const struct link_row *found = model_find_link(model, from, to);
    if (found != NULL) {
        return &model->links[found - model->links];
    }
    if (!model_make_room(model, (void **)&model->links, model->link_count, &model->link_capacity,
                         sizeof(*model->links))) {
        return NULL;
    }
    struct link_row *row = &model->links[model->link_count++];
    memset(row, 0, sizeof(*row));
    row->from = from;
    row->to = to;
    row->state = LINK_UNKNOWN;
    row->healed_mono_ns = NEVER;
    memset(row->bar, ' ', sizeof(row->bar));
    row->bar_step = model->mono_ns / STEP_NS;
    model_begin_since(model, &row->since);
    return row;
}

bool run_sees_heartbeats(const struct model *model)
{
    enum lock_state state = model->holder_count > 0 ? model->holders[0].state : LOCK_UNASKED;
    return state == LOCK_FREE || state == LOCK_OTHERS || state == LOCK_OURS;
}

bool run_is_overdue(const struct model *model, const struct run_row *run)
{
    return run->state == ACT_RUNNING && !run->is_here && run_sees_heartbeats(model) &&
           run->received_mono_ns != NEVER &&
           model_age(model, run->received_mono_ns) > RUN_OVERDUE_NS;
}

struct run_row *run_at(const struct model *model, bool is_here)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        if (model->runs[i].is_here == is_here) {
            return &model->runs[i];
        }
    }
    return NULL;
}

bool run_has_route(const char *verb)
{
    return !text_equal(verb, name_of(&names_plan_verb, VERB_RELIEVE));
}

void run_switch_route(const char *verb, const char **from, const char **to)
{
    if ((run_traits_of(verb) & RUN_RETURNS_HOME) != 0) {
        const char *home = *from;
        *from = *to;
        *to = home;
    }
}
