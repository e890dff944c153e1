/*
 * stream_progress.c - how far the current run has come with each stream.
 *
 * A step's id names its stream, and the account only if the plan has several. A name without an account
 * that several accounts use therefore counts for none of them.
 *
 * See: tests/unit/core/health/test_stream_states.c
 */
#include <string.h>

#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/step_stream.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "stream_states.h"

const char *stream_progress_action(enum phase phase)
{
    static const char *const actions[PHASES] = {
        [PHASE_COMPARE] = "compare", [PHASE_SNAPSHOT] = "snapshot",    [PHASE_FENCE] = "fence",
        [PHASE_UNFENCE] = "unfence", [PHASE_EMPTY] = "create",         [PHASE_IMPORT] = "import",
        [PHASE_COPY] = "reconcile",  [PHASE_PROMOTE] = "promote",      [PHASE_MOVE] = "move",
        [PHASE_CANCEL] = "cancel",   [PHASE_CONSUMERS] = "consumers",  [PHASE_VERIFY] = "verify",
        [PHASE_NAMES] = "reclaim",   [PHASE_MIRRORS] = "mirror",       [PHASE_NUDGE] = "reconnect",
        [PHASE_DISCARD] = "delete",  [PHASE_REPAIR] = "repair",        [PHASE_BRIDGE] = "bridge",
        [PHASE_LISTEN] = "clients",  [PHASE_WAKE_CLIENTS] = "clients",
    };
    return phase < PHASES ? actions[phase] : NULL;
}

struct lookup {
    const struct model *model;
    struct step_stream id;
    const char *not_account; /* NULL: any */
};

static uint64_t hash_name(const char *name, size_t bytes)
{
    return hash_finish(hash_bytes(HASH_SEED, name, bytes));
}

static bool equals(const char *text, const char *part, size_t bytes)
{
    return text != NULL && strncmp(text, part, bytes) == 0 && text[bytes] == '\0';
}

static bool is_named(const void *context, uint32_t stream)
{
    const struct lookup *lookup = context;
    const struct stream_row *row = &lookup->model->streams[stream];
    const struct step_stream *id = &lookup->id;
    size_t account_bytes = id->label_bytes - id->name_bytes; /* with its slash */

    return equals(row->stream, id->name, id->name_bytes) &&
           !text_equal(row->account, lookup->not_account) &&
           (account_bytes == 0 || equals(row->account, id->label, account_bytes - 1) ||
            equals(view_account_key(lookup->model, row->account), id->label, account_bytes - 1));
}

/* Some steps name a stream's mirror, also after its promotion. They count for the stream. */
static uint32_t find_stream(const struct model *model, const struct index *names, const char *id)
{
    struct lookup lookup = {model, step_stream_of(id), NULL};
    if (lookup.id.name == NULL) {
        return ROW_NONE;
    }
    uint64_t hash = hash_name(lookup.id.name, lookup.id.name_bytes);
    uint32_t found = index_find(names, hash, is_named, &lookup);
    if (found == ROW_NONE) {
        return ROW_NONE;
    }
    const struct stream_row *row = &model->streams[found];
    lookup.not_account = row->account;
    if (lookup.id.label == lookup.id.name &&
        index_find(names, hash, is_named, &lookup) != ROW_NONE) {
        return ROW_NONE;
    }
    if (!stream_has_state(model, row)) {
        return model->mirrors[row->mirror].origin;
    }
    const struct stream_state_row *state = &model->stream_states[found];
    bool stands_in = row->is_interim || (state->is_successor && row->first_mirror == ROW_NONE);
    return stands_in && state->stands_for != 0 ? state->stands_for - 1 : found;
}

static void index_names(struct model *model, struct index *names)
{
    for (uint32_t i = 0; i < model->stream_state_count; i++) {
        const struct stream_row *row = &model->streams[i];
        bool is_wanted =
            row->account != NULL && (row->mirror != ROW_NONE || stream_has_state(model, row));
        if (is_wanted &&
            !index_add(names, model->alloc, hash_name(row->stream, strlen(row->stream)), i)) {
            model->overflow.memory++;
        }
    }
}

static bool has_failed(enum act_step_state state)
{
    return state == ACT_STEP_UNSURE || state == ACT_STEP_REFUSED;
}

/* A failed step is shown before a running one, and that before one that has not started. */
static void count_step(struct stream_state_row *state, const struct run_step_row *step)
{
    bool is_first = state->done == state->steps;

    state->steps++;
    if (step->state == ACT_STEP_DONE) {
        state->done++;
    } else if (is_first || (step->state != ACT_STEP_NOT_STARTED && !has_failed(state->step_state) &&
                            step->state != state->step_state)) {
        state->phase = step->class.phase;
        state->step_state = step->state;
    }
}

static const struct run_row *current_run(const struct model *model)
{
    const struct run_row *newest = NULL;

    for (uint32_t i = 0; i < model->run_count; i++) {
        const struct run_row *run = &model->runs[i];
        if (run->state != ACT_REFUSED &&
            (newest == NULL || run->since.at_ns > newest->since.at_ns)) {
            newest = run;
        }
    }
    return newest != NULL && (newest->state == ACT_RUNNING || newest->state == ACT_STOPPED) ? newest
                                                                                            : NULL;
}

bool stream_progress_is_partial(const struct model *model)
{
    const struct run_row *run = current_run(model);
    return run != NULL && run->state == ACT_RUNNING && !run_is_overdue(model, run) &&
           run_has_unknown_steps(run);
}

void view_run_streams(const struct model *model, size_t *streams, size_t *done)
{
    const struct run_row *run = current_run(model);
    *streams = *done = 0;
    if (run != NULL && stream_progress_is_partial(model)) {
        *streams = (size_t)wide_clamp(run->totals.streams, 0, RUN_STEPS_MOST);
        *done = (size_t)wide_clamp(run->totals.streams_done, 0, (int64_t)*streams);
        return;
    }
    for (uint32_t i = 0; run != NULL && i < model->stream_state_count; i++) {
        const struct stream_state_row *state = &model->stream_states[i];
        *streams += state->steps > 0 ? 1 : 0;
        *done += state->steps > 0 && state->done == state->steps ? 1 : 0;
    }
}

static void clear_progress(struct stream_state_row *state)
{
    state->steps = state->done = 0;
    state->phase = PHASE_OTHER;
    state->step_state = ACT_STEP_NOT_STARTED;
}

void stream_progress_evaluate(struct model *model)
{
    const struct run_row *run = current_run(model);
    struct index names = {0};

    for (uint32_t i = 0; i < model->stream_state_count; i++) {
        clear_progress(&model->stream_states[i]);
    }
    if (run == NULL) {
        return;
    }
    index_names(model, &names);
    for (uint32_t i = 0; i < run->step_count; i++) {
        const struct run_step_row *step = &run->steps[i];
        uint32_t stream = stream_progress_action(step->class.phase) != NULL
                              ? find_stream(model, &names, step->id)
                              : ROW_NONE;
        if (stream < model->stream_state_count) {
            count_step(&model->stream_states[stream], step);
        }
    }
    index_destroy(&names, model->alloc);
    /* Nothing progresses in a run that has stopped or is lost. Only its failed steps are still news. */
    bool is_halted = run->state == ACT_STOPPED || run_is_overdue(model, run);
    for (uint32_t i = 0; is_halted && i < model->stream_state_count; i++) {
        if (!has_failed(model->stream_states[i].step_state)) {
            clear_progress(&model->stream_states[i]);
        }
    }
}
