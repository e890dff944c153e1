/*
 * problem_failover.c - a run's step has failed, a failover has left streams down, or Kubernetes is not ready for one.
 */
#include "core/problems/search.h"
#include "farshore/core/advice/kube_overview.h"
#include "farshore/core/advice/view_service.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_run.h"

#define CONFIG_POLLED_NS (15 * NS_PER_S) /* by then a stream's new config is known */

static void find_failed_step(const struct model *model, struct problem_search *search)
{
    struct acting_view acting;
    view_acting(model, &acting);
    if (acting.failed_step != NULL) {
        struct problem *problem = problem_add(search, SEV_CRIT, NULL);
        problem->spares_pager = true; /* the run's own notice pages */
        PROBLEM_PRINT(problem->text, "step %s FAILED", acting.failed_step);
        PROBLEM_PRINT(problem->brief, "a step FAILED");
    }
}

const struct problem_kind problem_step_failed = {
    .id = "step-failed",
    .state = "STEP FAILED",
    .help = "A step of the active run has failed.",
    .find = find_failed_step,
    .is_instant = true,
    .ends_at_once = true,
    .webhook = {.is_posted_elsewhere = true},
};

static bool is_failing_over(const struct model *model)
{
    struct run_view runs[RUN_PLACES];
    view_runs(model, runs);
    for (const struct run_view *run = runs; run < runs + RUN_PLACES; run++) {
        if (run->run != NULL && run->state == ACT_RUNNING && !run->is_lost && !run->is_overdue &&
            (run->traits & RUN_FAILS_OVER) != 0) {
            return true;
        }
    }
    return false;
}

/* A region that is neither DOWN nor up says nothing about its streams. */
static bool are_regions_settled(const struct model *model)
{
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (region.is_configured && region.verdict > VERDICT_DEGRADED &&
            region.verdict != VERDICT_DOWN && region.verdict != VERDICT_RETIRED) {
            return false;
        }
    }
    return true;
}

static void find_streams_down(const struct model *model, struct problem_search *search)
{
    struct service_view service;
    view_service(model, problem_alarms(search), &service);
    if (service.down > 0 || !are_regions_settled(model)) {
        problem_doubt(search);
    }
    if (service.left_behind == 0) {
        return;
    }
    struct problem *problem = problem_add(search, SEV_CRIT, NULL);
    problem->is_blip = is_failing_over(model);
    PROBLEM_PRINT(problem->text, "still down after the failover: %s", service.names);
    PROBLEM_PRINT(problem->title, "still down: %s", service.names);
    PROBLEM_PRINT(problem->brief, "%u stream%s down", service.down, service.down == 1 ? "" : "s");
}

const struct problem_kind problem_streams_down = {
    .id = "streams-down",
    .state = "DOWN",
    .help = "A failover has left streams that accept no writes.",
    .harms = HARMS_SERVICE,
    .find = find_streams_down,
    .is_instant = true,
    .ends_at_once = true,
    .webhook = {.event = "streams", .subject = "down", .after_ns = CONFIG_POLLED_NS},
};

static void find_kubernetes(const struct model *model, struct problem_search *search)
{
    struct kube_overview kube;
    if (!kube_overview_read(model, &kube) || kube.name[KUBE_STANDBY] == NULL ||
        (kube.readiness != KUBE_STANDBY_NOT_READY && kube.readiness != KUBE_STANDBY_AT_RISK)) {
        return;
    }
    const char *state = name_of(&names_kube_readiness, kube.readiness);
    struct problem *problem = problem_add(search, SEV_WARN, kube.name[KUBE_STANDBY]);
    bool is_blocking = kube.has_cluster[KUBE_STANDBY] && kube.readiness == KUBE_STANDBY_NOT_READY;
    problem->harms = is_blocking ? HARMS_PROTECTION : 0;
    PROBLEM_PRINT(problem->state, "%s", state);
    PROBLEM_PRINT(problem->text, "Kubernetes in %s is %s", kube.name[KUBE_STANDBY], state);
    PROBLEM_PRINT(problem->brief, "standby %s", state);
    PROBLEM_PRINT(problem->cause, "%s", kube.reasons);
}

const struct problem_kind problem_kubernetes = {
    .id = "kubernetes",
    .state = "NOT READY",
    .help = "Kubernetes in the standby is NOT READY or AT RISK.",
    .harms = HARMS_PROTECTION,
    .find = find_kubernetes,
    .is_hidden_by_outage = true,
    .ends_at_once = true,
    .has_own_exit_code = true,                /* by each cluster's state */
    .webhook = {.is_posted_elsewhere = true}, /* by the scheduled check */
};
