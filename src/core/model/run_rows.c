/*
 * run_rows.c - what is derived from the steps of a run: counts by state, and lookups by role and stream.
 *
 * A run has up to RUN_STEPS_MOST steps and an event for each change, so no event may walk all of them.
 *
 * See: rows_run.h; tests/unit/core/model/test_run_parallel.c
 */
#include <string.h>

#include "farshore/base/hash.h"
#include "farshore/core/formats/step_stream.h"
#include "farshore/core/util/wide.h"
#include "model_impl.h"

#define PACE_LEAST_NS                                                                              \
    (2 * NS_PER_S) /* a shorter time, or fewer steps, say nothing about a run's pace */
#define PACE_LEAST_STEPS 5

struct step_key {
    const struct run_row *run;
    enum step_role role;
    const char *name;
    size_t name_bytes; /* a stream's name may be followed by a suffix */
};

static uint64_t hash_key(const struct step_key *key)
{
    return hash_finish(hash_bytes(HASH_SEED + key->role, key->name, key->name_bytes));
}

static bool match_role(const void *context, uint32_t step)
{
    const struct step_key *key = context;
    const struct run_step_row *row = &key->run->steps[step];
    return row->class.role == key->role && strcmp(row->id + row->class.object_at, key->name) == 0;
}

static bool match_stream(const void *context, uint32_t step)
{
    const struct step_key *key = context;
    struct step_stream stream = step_stream_of(key->run->steps[step].id);
    return stream.name != NULL && stream.name_bytes == key->name_bytes &&
           memcmp(stream.name, key->name, key->name_bytes) == 0;
}

uint32_t run_find_step(const struct run_row *run, enum step_role role, const char *object)
{
    const struct step_key key = {run, role, object, strlen(object)};
    return index_find(&run->by_role, hash_key(&key), match_role, &key);
}

uint32_t run_first_step_of(const struct run_row *run, const char *stream)
{
    const struct step_key key = {run, STEP_ROLE_NONE, stream, strlen(stream)};
    return index_find(&run->by_stream, hash_key(&key), match_stream, &key);
}

/* Among steps with one key, the index keeps the lowest, whatever the order of the reports.
 * Returns the one that it had before, or ROW_NONE. */
static uint32_t add_key(struct model *model, struct index *index, index_match *match,
                        const struct step_key *key, uint32_t step)
{
    uint64_t hash = hash_key(key);
    uint32_t found = index_find(index, hash, match, key);
    if (found < step) {
        return found;
    }
    if (found != ROW_NONE) {
        index_remove(index, hash, found);
    }
    if (!index_add(index, model->alloc, hash, step)) {
        model->overflow.memory++;
    }
    return found;
}

static void index_step(struct model *model, struct run_row *run, uint32_t step)
{
    const char *id = run->steps[step].id;
    struct step_class class = run->steps[step].class = step_class_of(id);
    if (id == NULL) {
        return;
    }
    run->named++;
    if (class.role != STEP_ROLE_NONE) {
        (void)add_key(
            model, &run->by_role, match_role,
            &(struct step_key){run, class.role, id + class.object_at, strlen(id + class.object_at)},
            step);
    }
    struct step_stream stream = step_stream_of(id);
    if (stream.name != NULL) {
        const struct step_key key = {run, STEP_ROLE_NONE, stream.name, stream.name_bytes};
        uint32_t first = add_key(model, &run->by_stream, match_stream, &key, step);
        run->steps[step].sibling = first < step ? run->steps[first].sibling : first;
        if (first < step) {
            run->steps[first].sibling = step;
        }
    }
}

static bool is_open(const struct run_step_row *step)
{
    enum act_step_state state = run_step_state(step);
    return state != ACT_STEP_DONE && state != ACT_STEP_NOT_STARTED;
}

/* Count a step that is in none of the counts. */
static void count_step(struct run_row *run, uint32_t step)
{
    uint32_t *counts = run->counts;
    counts[run_step_state(&run->steps[step])]++;
    if (run->steps[step].state != ACT_STEP_NOT_STARTED) {
        run->begun_phases |= UINT64_C(1) << run->steps[step].class.phase;
    }
    uint32_t open = counts[ACT_STEP_RUNNING] + counts[ACT_STEP_UNSURE] + counts[ACT_STEP_REFUSED];
    if (open == 0) {
        return;
    }
    if (is_open(&run->steps[step]) && (open == 1 || step < run->first_open)) {
        run->first_open = step;
    }
    while (!is_open(&run->steps[run->first_open])) {
        run->first_open++;
    }
}

void run_drop_derived(struct model *model, struct run_row *run)
{
    index_destroy(&run->by_role, model->alloc);
    index_destroy(&run->by_stream, model->alloc);
    run->by_role = run->by_stream = (struct index){0};
    memset(run->counts, 0, sizeof(run->counts));
    run->named = 0;
    run->begun_phases = 0;
    run->first_open = 0;
}

void run_derive(struct model *model, struct run_row *run)
{
    run_drop_derived(model, run);
    run_totals_read(run->raw_totals, &run->totals);
    for (uint32_t i = 0; i < run->step_count; i++) {
        index_step(model, run, i);
        count_step(run, i);
    }
}

bool run_reach_step(struct model *model, struct run_row *run, int64_t step)
{
    if (step < 0 || step >= RUN_STEPS_MOST) {
        return false;
    }
    while (run->step_count <= step) {
        if (!model_make_room(model, (void **)&run->steps, run->step_count, &run->step_capacity,
                             sizeof(*run->steps))) {
            return false;
        }
        run->steps[run->step_count++] = (struct run_step_row){.since = {NEVER, 0}};
        count_step(run, run->step_count - 1);
    }
    return true;
}

void run_set_step(struct model *model, struct run_row *run, uint32_t step, const char *id,
                  enum act_step_state state)
{
    struct run_step_row *row = &run->steps[step];
    bool was_named = row->id != NULL;
    bool is_renamed = was_named && (id == NULL || strcmp(row->id, id) != 0);
    run->counts[run_step_state(row)]--;
    model_set_text(model, &row->id, id);
    row->state = state;
    row->has_state = false;
    if (is_renamed) { /* no run does that, but events come from outside */
        run_derive(model, run);
        return;
    }
    if (!was_named) {
        index_step(model, run, step);
    }
    count_step(run, step);
}

void run_set_step_state(struct run_row *run, uint32_t step, enum act_step_state state)
{
    struct run_step_row *row = &run->steps[step];
    run->counts[run_step_state(row)]--;
    row->state = state;
    row->has_state = row->id == NULL;
    count_step(run, step);
}

/* The pace of the last seconds swings too much, so the whole time counts, since the start or the resume. */
int64_t run_extrapolate_end(const struct run_row *run)
{
    if (run->link_ns != 0) { /* a few steps take nearly all the time, so their count says nothing */
        return run->link_ns > 0 ? wide_add(run->since.at_ns, run->link_ns) : 0;
    }
    struct since first = run->since, last = run->since;
    int64_t done = 0, left = run->step_count - run->counts[ACT_STEP_DONE];
    for (uint32_t i = 0; i < run->step_count; i++) {
        const struct run_step_row *step = &run->steps[i];
        if (step->state == ACT_STEP_DONE && step->since.mono_ns >= run->since.mono_ns) {
            last = step->since.mono_ns > last.mono_ns ? step->since : last;
            done++;
            if (step->class.phase == PHASE_REJOIN) { /* that wait says nothing of the pace */
                first = step->since;
                done = 0;
            }
        }
    }
    int64_t taken_ns = wide_count(last.mono_ns) - wide_count(first.mono_ns);
    return taken_ns >= PACE_LEAST_NS && done >= PACE_LEAST_STEPS
               ? wide_add(last.at_ns, wide_scale(taken_ns, left, done))
               : 0;
}

const struct incident_row *incident_shown(const struct model *model)
{
    const struct incident_row *row = model->incident_count > 0 ? &model->incidents[0] : NULL;
    bool is_old = row != NULL && row->ended.mono_ns != NEVER &&
                  model->mono_ns - row->ended.mono_ns > INCIDENT_SHOWN_NS;
    return row != NULL && row->region != NULL && !is_old ? row : NULL;
}

int64_t incident_after_ns(const struct incident_row *row, int64_t at_ns)
{
    return row->began_at_ns > 0 && at_ns > 0 ? wide_count(at_ns - row->began_at_ns) : -1;
}
