/*
 * source_problems.c - the table of problems, and the event that shares one.
 *
 * See: core/problems/memory.c
 */
#include "core/problems/memory.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "source.h"

#define TAKE_TEXT(member)                                                                          \
    text_copy(problem.member, sizeof(problem.member), event->member != NULL ? event->member : "")

/* A newer observer may know more kinds. */
static void apply_problem(struct model *model, const struct event *any)
{
    const struct evt_problem *event = &any->u.problem;
    struct problem problem = {.kind = problem_kind_of(event->kind),
                              .severity = event->severity,
                              .moving_helps = event->moving_helps,
                              .harms = (uint32_t)event->harms & HARMS_ALL,
                              .returns = (uint32_t)wide_clamp(event->returns, 0, INT32_MAX),
                              .for_ns = event->for_ns,
                              .is_total = event->is_total,
                              .spares_pager = event->spares_pager};
    if (problem.kind == NULL || problem.severity < SEV_UNKNOWN) {
        return;
    }
    TAKE_TEXT(subject);
    TAKE_TEXT(state);
    TAKE_TEXT(text);
    TAKE_TEXT(title);
    TAKE_TEXT(brief);
    TAKE_TEXT(cause);
    TAKE_TEXT(hurts);
    TAKE_TEXT(remedy);
    TAKE_TEXT(region);
    TAKE_TEXT(account);
    problems_take_report(model, &problem);
}

static const struct event_field problem_fields[] = {
    KEY_TEXT("kind", problem.kind),
    KEY_TEXT("subject", problem.subject),
    TEXT("state", problem.state),
    TEXT("text", problem.text),
    TEXT("title", problem.title),
    TEXT("brief", problem.brief),
    TEXT("cause", problem.cause),
    TEXT("hurts", problem.hurts),
    TEXT("remedy", problem.remedy),
    TEXT("region", problem.region),
    TEXT("account_name", problem.account),
    ENUM("severity", problem.severity, names_severity),
    ENUM("moving_helps", problem.moving_helps, names_tri),
    I64("harms", problem.harms, UNIT_COUNT),
    I64("returns", problem.returns, UNIT_COUNT),
    I64("for_ns", problem.for_ns, UNIT_NS),
    BOOL("is_total", problem.is_total),
    BOOL("spares_pager", problem.spares_pager),
};

static const struct event_info events[] = {
    {.type = EVT_PROBLEM,
     .name = "problem",
     BODY(problem),
     FIELDS(problem_fields),
     .apply = apply_problem,
     .is_apart = true},
};

#define ROW struct problem_row
#define COLUMN_CHARS(key, member)                                                                  \
    COLUMN_ARRAY(key, member, STATE_CHARS, sizeof(((ROW *)NULL)->member) - 1)
static const struct state_field problem_columns[] = {
    COLUMN_CHARS("kind", id),
    COLUMN_CHARS("subject", last.subject),
    COLUMN_CHARS("state", last.state),
    COLUMN_CHARS("text", last.text),
    COLUMN_CHARS("title", last.title),
    COLUMN_CHARS("brief", last.brief),
    COLUMN_CHARS("cause", last.cause),
    COLUMN_CHARS("hurts", last.hurts),
    COLUMN_CHARS("remedy", last.remedy),
    COLUMN_CHARS("region", last.region),
    COLUMN_CHARS("account", last.account),
    COLUMN_ENUM("severity", last.severity, names_severity),
    COLUMN_ENUM("moving_helps", last.moving_helps, names_tri),
    COLUMN_BELOW("harms", last.harms, STATE_NUMBER, HARMS_ALL + 1),
    COLUMN("returns", last.returns, STATE_NUMBER),
    COLUMN("more", last.more, STATE_NUMBER),
    COLUMN("is_total", last.is_total, STATE_BOOL),
    COLUMN("is_outage", last.is_outage, STATE_BOOL),
    COLUMN("spares_pager", last.spares_pager, STATE_BOOL),
    COLUMN_SINCE("since", since),
    COLUMN("seen_mono_ns", seen_mono_ns, STATE_TIME),
    COLUMN("was_there", was_there, STATE_BOOL),
    COLUMN("is_found", is_found, STATE_BOOL),
    COLUMN("is_logged", is_logged, STATE_BOOL),
    COLUMN("heartbeat_mono_ns", heartbeat_mono_ns, STATE_TIME),
};
#undef ROW

static bool adopt_problem(struct model *model, uint32_t index)
{
    struct problem_row *row = &model->problems[index];
    row->last.kind = problem_kind_of(row->id);
    return row->since.mono_ns != NEVER && row->seen_mono_ns != NEVER;
}

static const struct state_table problem_table = {
    .id = 53,
    .name = "problem",
    FIELDS(problem_columns),
    ARRAY(struct model, problems, problem_count, problem_capacity),
    .most = PROBLEM_ROWS_MOST,
    .adopt = adopt_problem,
};

const struct source source_problems = {
    EVENTS(events),
    TABLES(&problem_table),
    .sweep = problems_sweep,
};
