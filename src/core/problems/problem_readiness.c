/*
 * problem_readiness.c - what a failover relies on does not work: the mirrors, the observer, its check or the watchers.
 */
#include <string.h>

#include "farshore/core/health/view_coverage.h"
#include "farshore/core/util/name_fit.h"
#include "farshore/core/views/state_trouble.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_kept.h"
#include "farshore/core/views/view_last_check.h"
#include "farshore/core/views/view_run.h"
#include "farshore/core/views/view_watchers.h"
#include "search.h"

#define NAME_CHARS 70 /* in a problem's one line */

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

static void find_unmirrored(const struct model *model, struct problem_search *search)
{
    struct coverage_view coverage;
    struct acting_view acting;
    char name[NAME_FIT_BYTES], qualified[VIEW_QUALIFIED_BYTES];
    view_coverage(model, &coverage);
    if (coverage.bare == 0) {
        return;
    }
    view_acting(model, &acting);
    struct problem *problem = problem_add(search, SEV_WARN, NULL);
    problem->is_blip = acting.is_acting; /* a run replaces mirrors */
    (void)name_fit(view_qualified(coverage.shown_account, coverage.stream, qualified), NULL,
                   NAME_CHARS, "…", name);
    if (coverage.bare == 1) {
        PROBLEM_PRINT(problem->text, "stream %s has no mirror in %s", name, coverage.standby);
        PROBLEM_PRINT(problem->brief, "a stream has no mirror");
    } else {
        PROBLEM_PRINT(problem->text, "%u streams have no mirror in %s: %s, ...", coverage.bare,
                      coverage.standby, name);
        PROBLEM_PRINT(problem->brief, "%u streams have no mirror", coverage.bare);
    }
}

const struct problem_kind problem_no_mirror = {
    .id = "no-mirror",
    .state = "NO MIRROR",
    .help = "A stream of the primary has no copy in the standby, and that loss is not accepted.",
    .harms = HARMS_PROTECTION,
    .find = find_unmirrored,
    .is_instant = true,
    .is_hidden_by_outage = true,
    .ends_at_once = true,
    .webhook = {.is_posted_elsewhere = true}, /* by the scheduled check */
};

static void find_observer(const struct model *model, struct problem_search *search)
{
    struct observer_view observer;
    view_observer(model, &observer);
    bool has_stopped = observer.state == OBSERVER_OLD && observer.host != NULL;
    const char *trouble = view_state_trouble(model), *warning = NULL;
    for (enum observer_warning kind = 0; kind < AUTO_MIRROR_WARNINGS && warning == NULL; kind++) {
        warning = observer.warnings[kind];
    }
    if (trouble == NULL && !has_stopped && warning == NULL) {
        return;
    }
    struct problem *problem = problem_add(search, SEV_WARN, NULL);
    if (trouble != NULL) {
        PROBLEM_PRINT(problem->text, "%s", trouble);
        PROBLEM_PRINT(problem->brief, "state bucket unreadable");
    } else if (has_stopped) {
        PROBLEM_PRINT(problem->text, "the observer on %s has stopped saving the state: restart it",
                      observer.host);
        PROBLEM_PRINT(problem->title, "the observer has stopped");
        PROBLEM_PRINT(problem->brief, "observer stopped");
    } else {
        PROBLEM_PRINT(problem->text, "%.*s", (int)strcspn(warning, ":"), warning);
        PROBLEM_PRINT(problem->brief, "auto_mirror warning");
    }
}

const struct problem_kind problem_observer = {
    .id = "observer",
    .state = "WARNING",
    .help = "The observer has stopped, its state cannot be read, or it warns about "
            "`copies.auto_mirror`.",
    .find = find_observer,
    .is_instant = true,
    .is_hidden_by_outage = true,
    .ends_at_once = true,
    .webhook = {.is_posted_elsewhere = true}, /* by the scheduled check, if it runs at all */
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
