/*
 * memory.c - see memory.h.
 */
#include "memory.h"

#include "farshore/core/model/log_parts.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_kept.h"
#include "search.h"

struct problem_row *problems_row(const struct model *model, const struct problem *problem)
{
    for (uint32_t i = 0; i < model->problem_count; i++) {
        if (problem_is_same(&model->problems[i].last, problem)) {
            return &model->problems[i];
        }
    }
    return NULL;
}

bool problem_row_is_shared(const struct model *model, const struct problem_row *row)
{
    return row->heartbeat_mono_ns == model->observer.mono_ns && row->last.kind != NULL &&
           row->last.kind->is_shared &&
           model_age(model, model->observer.mono_ns) <= OBSERVER_OLD_NS;
}

/* The problem's row, whose start goes back as far as the problem's own age. NULL without room. */
static struct problem_row *remember(struct model *model, const struct problem *problem)
{
    struct problem_row *row = problems_row(model, problem);
    if (row == NULL) {
        if (model->problem_count == PROBLEM_ROWS_MOST ||
            !model_make_room(model, (void **)&model->problems, model->problem_count,
                             &model->problem_capacity, sizeof(*row))) {
            return NULL;
        }
        row = &model->problems[model->problem_count++];
        *row = (struct problem_row){.last = *problem,
                                    .seen_mono_ns = model->mono_ns,
                                    .heartbeat_mono_ns = NEVER,
                                    .was_there = true};
        text_copy(row->id, sizeof(row->id), problem->kind->id);
        model_begin_since(model, &row->since);
    }
    int64_t for_ns = wide_clamp(problem->for_ns, 0, MONO_MAX_NS);
    if (model->mono_ns - for_ns < row->since.mono_ns) {
        row->since = (struct since){model->mono_ns - for_ns, wide_add(model->at_ns, -for_ns)};
    }
    return row;
}

static void replace_last(struct problem_row *row, const struct problem *problem)
{
    uint32_t returns = row->last.returns > problem->returns ? row->last.returns : problem->returns;
    row->last = *problem;
    row->last.returns = returns;
}

void problems_take_report(struct model *model, const struct problem *problem)
{
    struct problem_row *row = remember(model, problem);
    if (row != NULL) {
        row->heartbeat_mono_ns = model->observer.mono_ns;
        if (!row->is_found) {
            replace_last(row, problem);
        }
    }
}

/* The states that instant kinds read are logged where they change. */
static bool is_due_for_log(const struct model *model, const struct problem_row *row)
{
    const struct problem_kind *kind = row->last.kind;
    return row->was_there && !row->is_logged && !kind->is_instant &&
           model->mono_ns - row->since.mono_ns >= kind->lasting_ns;
}

/* An effect is logged only if it outlasts its cause. `list` is space to work in. */
static void log_starts(struct model *model, struct problem_list *list)
{
    bool is_any_due = false;
    for (uint32_t i = 0; i < model->problem_count; i++) {
        is_any_due = is_any_due || is_due_for_log(model, &model->problems[i]);
    }
    if (!is_any_due) {
        return;
    }
    view_problems(model, list);
    for (const struct problem *one = list->at; one < list->at + list->count; one++) {
        struct problem_row *row = problems_row(model, one);
        if (row != NULL && one->hidden_by == NULL && !one->is_clearing &&
            is_due_for_log(model, row)) {
            row->is_logged = true;
            CHANGE(model, one->severity, one->text);
        }
    }
}

/* False once the problem has ended. One that could only not be seen for a while has not returned. */
static bool follow(struct model *model, const struct problem_list *found, struct problem_row *row)
{
    const struct problem_kind *kind = row->last.kind;
    if (kind == NULL) {
        return false;
    }
    bool is_there = row->is_found || problem_row_is_shared(model, row);
    row->last.returns += is_there && !row->was_there ? 1 : 0;
    row->was_there = is_there || (row->was_there && problems_are_in_doubt(found, kind));
    if (is_there) {
        row->seen_mono_ns = model->mono_ns;
        return true;
    }
    bool was_blip = row->seen_mono_ns - row->since.mono_ns < kind->lasting_ns;
    if (!kind->ends_at_once && !was_blip && model_age(model, row->seen_mono_ns) < model->clear_ns) {
        return true;
    }
    if (row->is_logged) {
        char age[DURATION_TEXT_BYTES];
        (void)duration_print_age(age, model_age(model, row->seen_mono_ns));
        CHANGE(model, SEV_OK, LOG_ENDED, row->last.brief, ", last seen ", age, " ago");
    }
    return false;
}

void problems_sweep(struct model *model)
{
    struct problem_list found;
    problems_search(model, false, &found);
    for (uint32_t i = 0; i < model->problem_count; i++) {
        model->problems[i].is_found = false;
    }
    for (const struct problem *one = found.at; one < found.at + found.count; one++) {
        /* A new process knows nothing at first, which must not become a later problem's start. */
        struct problem_row *row =
            one->is_blip || (one->severity == SEV_UNKNOWN && one->kind->is_instant)
                ? NULL
                : remember(model, one);
        if (row != NULL) {
            replace_last(row, one);
            row->is_found = true;
            row->heartbeat_mono_ns = NEVER; /* it will see the end before the next heartbeat does */
        }
    }
    uint32_t kept = 0;
    for (uint32_t i = 0; i < model->problem_count; i++) {
        if (follow(model, &found, &model->problems[i])) {
            model->problems[kept++] = model->problems[i];
        }
    }
    model->problem_count = kept;
    log_starts(model, &found);
}
