/*
 * kube_log.c - the event log's lines about Kubernetes objects: "kubernetes rg2: Node n1 is not ready".
 *
 * The first list of a kind logs nothing, and neither does a rollout that keeps a pod ready. Lines are
 * limited per cluster, because one failure can change thousands of objects and push the verdicts out of the log.
 *
 * See: tests/unit/ui/kube/test_kube.c
 */
#include "kube_log.h"

#include <string.h>

#include "core/util/line.h"
#include "farshore/base/duration.h"
#include "farshore/core/views/view.h"

#define LINES_PER_MINUTE 10 /* of warnings, and as many of the others */

struct finding {
    enum severity severity;
    const char *text;   /* NULL: nothing that matters changed */
    const char *reason; /* NULL none */
};

static struct finding node_change(const struct evt_kube_node *before,
                                  const struct evt_kube_node *after)
{
    if (before->is_ready == after->is_ready) {
        return (struct finding){0};
    }
    return after->is_ready ? (struct finding){SEV_OK, "is ready", NULL}
                           : (struct finding){SEV_WARN, "is not ready", after->reason};
}

static struct finding workload_change(const struct evt_kube_workload *before,
                                      const struct evt_kube_workload *after)
{
    if (after->problem != NULL && before->problem == NULL) {
        return (struct finding){SEV_WARN, "is failing", after->problem};
    }
    if (before->replicas > 0 && after->replicas == 0) {
        return (struct finding){SEV_INFO, "was scaled to 0", NULL};
    }
    if (before->ready > 0 && after->ready == 0 && after->replicas > 0) {
        return (struct finding){SEV_WARN, "has no ready pod", NULL};
    }
    if (before->ready == 0 && after->ready > 0) {
        return (struct finding){SEV_OK, "has ready pods", NULL};
    }
    return (struct finding){
        SEV_INFO, before->replicas == 0 && after->replicas > 0 ? "was scaled up from 0" : NULL,
        NULL};
}

/* Velero's phase of a backup or restore; NULL for no object. */
static const char *phase_of(enum kube_store store, const void *object)
{
    return object == NULL          ? NULL
           : store == KUBE_BACKUPS ? ((const struct evt_kube_backup *)object)->phase
                                   : ((const struct evt_kube_restore *)object)->phase;
}

/* A backup or restore may be finished by the time it is first seen. */
static struct finding phase_change(const char *before, const char *after)
{
    if (text_equal(before, after)) {
        return (struct finding){0};
    }
    if (text_equal(after, "Failed") || text_equal(after, "PartiallyFailed") ||
        text_equal(after, "FailedValidation")) {
        return (struct finding){SEV_WARN, "did not complete", after};
    }
    return (struct finding){SEV_OK, text_equal(after, "Completed") ? "is complete" : NULL, NULL};
}

static struct finding location_change(const struct evt_kube_location *before,
                                      const struct evt_kube_location *after)
{
    bool is_down = text_equal(after->phase, "Unavailable");

    if (is_down == text_equal(before->phase, "Unavailable")) {
        return (struct finding){0};
    }
    return is_down ? (struct finding){SEV_WARN, "is unavailable", after->message}
                   : (struct finding){SEV_OK, "is no longer unavailable", NULL};
}

static struct finding app_change(const struct evt_kube_app *before,
                                 const struct evt_kube_app *after)
{
    bool is_degraded = text_equal(after->health, "Degraded");

    if (before->is_paused != after->is_paused) {
        return (struct finding){
            SEV_INFO, after->is_paused ? "has its automated sync paused" : "is no longer paused",
            NULL};
    }
    if (is_degraded == text_equal(before->health, "Degraded")) {
        return (struct finding){0};
    }
    return is_degraded ? (struct finding){SEV_WARN, "is Degraded", NULL}
                       : (struct finding){SEV_OK, "is no longer Degraded", after->health};
}

static struct finding secret_change(const struct evt_kube_secret *before,
                                    const struct evt_kube_secret *after)
{
    if (before->is_ready == after->is_ready) {
        return (struct finding){0};
    }
    return after->is_ready ? (struct finding){SEV_OK, "is ready", NULL}
                           : (struct finding){SEV_WARN, "is not ready", after->reason};
}

static struct finding find_change(enum kube_store store, const void *before, const void *after)
{
    if (after == NULL) { /* nodes, backups and restores come and go routinely */
        bool matters = store != KUBE_NODES && store != KUBE_BACKUPS && store != KUBE_RESTORES;
        return (struct finding){SEV_INFO, matters ? "was deleted" : NULL, NULL};
    }
    if (store == KUBE_BACKUPS || store == KUBE_RESTORES) {
        return phase_change(phase_of(store, before), phase_of(store, after));
    }
    return before == NULL            ? (struct finding){0}
           : store == KUBE_NODES     ? node_change(before, after)
           : store == KUBE_WORKLOADS ? workload_change(before, after)
           : store == KUBE_LOCATIONS ? location_change(before, after)
           : store == KUBE_APPS      ? app_change(before, after)
           : store == KUBE_SECRETS   ? secret_change(before, after)
                                     : (struct finding){0};
}

/* The lines of the last minute that begin with prefix, and are warnings or are not. */
static size_t recent_lines(const struct model *model, const char *prefix, bool is_warning)
{
    struct change_view change;
    size_t count = 0;

    for (size_t i = 0; i < view_changes(model) && count <= LINES_PER_MINUTE; i++) {
        view_change(model, i, &change);
        if (change.at_ns > model->at_ns || change.at_ns < model->at_ns - NS_PER_MINUTE) {
            break;
        }
        if ((change.severity == SEV_WARN) == is_warning &&
            strncmp(change.text, prefix, strlen(prefix)) == 0) {
            count++;
        }
    }
    return count;
}

void kube_log_change(struct model *model, const struct kube_list_row *list,
                     const struct kube_ref *before, const struct kube_ref *after)
{
    const struct kube_ref *ref = after != NULL ? after : before;
    char prefix[CHANGE_TEXT_BYTES] = "kubernetes ";

    if (ref == NULL || list->complete_mono_ns == NEVER || list->is_inherited) {
        return;
    }
    struct finding finding = find_change(kube_store_of(ref->kind), before, after);
    if (finding.text == NULL) {
        return;
    }
    line_add(prefix, sizeof(prefix), ref->region);
    line_add(prefix, sizeof(prefix), ": ");
    size_t count = recent_lines(model, prefix, finding.severity == SEV_WARN);
    if (count == LINES_PER_MINUTE) {
        CHANGE_OF(model, TOPIC_KUBERNETES, finding.severity == SEV_WARN ? SEV_WARN : SEV_INFO,
                  prefix, "more objects changed; the Kubernetes page lists them all");
    } else if (count < LINES_PER_MINUTE) {
        CHANGE_OF(
            model, TOPIC_KUBERNETES, finding.severity, prefix, name_of(&names_kube_kind, ref->kind),
            " ", ref->namespace != NULL ? ref->namespace : "", ref->namespace != NULL ? "/" : "",
            ref->name, " ", finding.text, finding.reason != NULL ? ": " : NULL, finding.reason);
    }
}
