/*
 * problem_readiness.c - what a failover relies on does not work: the mirrors, the check or the watchers.
 */
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_last_check.h"
#include "farshore/core/views/view_run.h"
#include "farshore/core/views/view_watchers.h"
#include "search.h"

static void find_mirrors(const struct model *model, struct problem_search *search)
{
    enum mirror_state state = MIRROR_CAUGHT_UP;
    size_t count = view_mirror_warning(model, &state);
    if (count == 0) {
        return;
    }
    const char *name = name_of(&names_mirror_state, state);
    struct problem *problem = problem_add(search, severity_of_mirror(state), NULL);
    problem->spares_pager = true;
    PROBLEM_PRINT(problem->state, "%s", name);
    PROBLEM_PRINT(problem->text, "%zu %s %s", count, count == 1 ? "mirror is" : "mirrors are",
                  name);
    PROBLEM_PRINT(problem->brief, "%zu %s %s", count, count == 1 ? "mirror" : "mirrors", name);
}

const struct problem_kind problem_mirrors = {
    .id = "mirrors",
    .state = "STALLED",
    .help = "A mirror has not been CAUGHT UP for 10 s of a minute.",
    .harms = HARMS_PROTECTION,
    .find = find_mirrors,
    .is_instant = true,
    .is_hidden_by_outage = true,
    .has_own_exit_code = true, /* by objectives.lag_warn */
    .webhook = {.after_ns = PROBLEM_PATIENCE_NS},
};

static void find_check(const struct model *model, struct problem_search *search)
{
    struct last_check_view check;
    struct acting_view acting;
    view_last_check(model, &check);
    if (!check.is_stop && !check.is_overdue) {
        return;
    }
    view_acting(model, &acting);
    struct problem *problem = problem_add(search, SEV_WARN, NULL);
    problem->is_blip = acting.is_acting;
    PROBLEM_PRINT(problem->state, "%s", check.is_stop ? "NOT READY" : "PAUSED");
    PROBLEM_PRINT(problem->text, "%s", check.text);
    PROBLEM_PRINT(problem->brief, "%s", check.is_stop ? "failover NOT READY" : "check paused");
    PROBLEM_PRINT(problem->cause, "%s",
                  check.is_stop && check.problem != NULL ? check.problem : "");
}

const struct problem_kind problem_check = {
    .id = "check",
    .state = "NOT READY",
    .help = "The observer's last check says STOP, or has been paused for an hour.",
    .harms = HARMS_PROTECTION,
    .find = find_check,
    .is_instant = true,
    .is_hidden_by_outage = true,
    .ends_at_once = true,
    .has_own_exit_code = true, /* that of `farshore check` */
    .webhook = {.is_posted_elsewhere = true},
};

static void find_watchers(const struct model *model, struct problem_search *search)
{
    char warning[WATCHER_WARNING_BYTES];
    if (view_watcher_warning(model, warning)) {
        struct problem *problem = problem_add(search, SEV_WARN, NULL);
        PROBLEM_PRINT(problem->text, "%s", warning);
        PROBLEM_PRINT(problem->brief, "watcher down");
    }
}

const struct problem_kind problem_watchers = {
    .id = "watchers",
    .state = "WATCHER DOWN",
    .help = "The watcher of a server does not work.",
    .find = find_watchers,
    .is_instant = true,
    .is_hidden_by_outage = true,
    .ends_at_once = true,
    .webhook = {.is_posted_elsewhere = true}, /* by the scheduled check */
};
