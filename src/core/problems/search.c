/*
 * search.c - ask each kind of problem what is wrong now.
 */
#include "search.h"

#include <stdarg.h>

#include "core/health/stream_alarms.h"
#include "farshore/base/array.h"

const struct problem_kind *const problem_kinds[] = {
#define PROBLEM(name) &problem_##name,
    PROBLEM_LIST
#undef PROBLEM
        NULL};

static_assert(ARRAY_COUNT(problem_kinds) <= 64, "a set of kinds has 64 bits");

uint64_t problem_kind_bit(const struct problem_kind *kind)
{
    unsigned position = 0;
    while (problem_kinds[position] != kind) {
        position++;
    }
    return UINT64_C(1) << position;
}

const struct problem_kind *problem_kind_of(const char *id)
{
    const struct problem_kind *const *kind = problem_kinds;
    while (*kind != NULL && !text_equal((*kind)->id, id)) {
        kind++;
    }
    return *kind;
}

bool problem_is_same(const struct problem *a, const struct problem *b)
{
    return a->kind == b->kind && text_equal(a->subject, b->subject);
}

/* The last of the least severe problems of a kind, or of all if kind is NULL. */
static struct problem *find_least(struct problem_list *list, const struct problem_kind *kind,
                                  size_t *count)
{
    struct problem *least = NULL;
    *count = 0;
    for (struct problem *one = list->at; one < list->at + list->count; one++) {
        if (kind == NULL || one->kind == kind) {
            least = least == NULL || one->severity <= least->severity ? one : least;
            ++*count;
        }
    }
    return least;
}

struct problem *problems_append(struct problem_list *list, const struct problem *problem,
                                struct problem *spare)
{
    size_t count = 0;
    struct problem *least = find_least(list, problem->kind, &count);
    if (count < PROBLEMS_OF_KIND_MOST) {
        least = list->count == PROBLEMS_MOST ? find_least(list, NULL, &count) : NULL;
    }
    struct problem *slot = least == NULL                         ? &list->at[list->count++]
                           : least->severity < problem->severity ? least
                                                                 : spare;
    uint32_t left_out = least != NULL ? least->more + 1 : 0;
    *slot = *problem;
    if (least != NULL) {
        least->more = left_out;
    }
    return slot;
}

struct problem *problem_add(struct problem_search *search, enum severity severity,
                            const char *subject)
{
    const struct problem_kind *kind = search->kind;
    struct problem problem = {.kind = kind,
                              .severity = severity,
                              .harms = kind->harms,
                              .moving_helps = kind->moving_helps};
    text_copy(problem.subject, sizeof(problem.subject), subject != NULL ? subject : "");
    text_copy(problem.state, sizeof(problem.state), kind->state);
    PROBLEM_PRINT(problem.brief, "%s%s%s", kind->state, subject != NULL ? " " : "",
                  problem.subject);
    return problems_append(search->list, &problem, &search->spare);
}

void problem_doubt(struct problem_search *search)
{
    search->list->in_doubt |= problem_kind_bit(search->kind);
}

bool problem_waits_for_run(struct problem_search *search)
{
    bool is_active = alarms_is_run_active(search->model);
    if (is_active) {
        problem_doubt(search);
    }
    return is_active;
}

const struct alarms_view *problem_alarms(struct problem_search *search)
{
    if (!search->has_alarms) {
        view_alarms(search->model, &search->alarms);
        search->has_alarms = true;
    }
    return &search->alarms;
}

void problem_print(char *out, size_t out_bytes, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(out, out_bytes, format, arguments);
    va_end(arguments);
    (void)text_drop_partial(out);
}

void problems_search(const struct model *model, bool is_instant_only, struct problem_list *out)
{
    struct problem_search search = {.model = model, .list = out};
    out->shown = out->count = 0;
    out->in_doubt = 0;
    for (const struct problem_kind *const *kind = problem_kinds; *kind != NULL; kind++) {
        if ((*kind)->is_instant || !is_instant_only) {
            search.kind = *kind;
            (*kind)->find(model, &search);
        }
    }
}
