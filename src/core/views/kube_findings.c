/*
 * kube_findings.c - what a cluster's numbers mean: one finding for each part, and the region's summary.
 *
 * A part whose list is not current is UNKNOWN, whatever its last numbers were. Of findings with the same
 * severity the first one counts, so causes come before their effects.
 *
 * See: docs/tasks/kubernetes.md; tests/unit/core/views/test_kube_view.c
 */
#include "core/util/line.h"
#include "farshore/base/duration.h"
#include "kube_impl.h"

struct number_text {
    char text[DURATION_TEXT_BYTES > NUMBER_TEXT_BYTES ? DURATION_TEXT_BYTES : NUMBER_TEXT_BYTES];
};

static const char *print_with(struct number_text *buffer, size_t (*print)(char *, int64_t),
                              int64_t number)
{
    (void)print(buffer->text, number);
    return buffer->text;
}

/* Texts that are valid until the end of the enclosing block. */
#define COUNT(number) print_with(&(struct number_text){{0}}, number_print_grouped, (number))
#define AGE(age_ns) print_with(&(struct number_text){{0}}, duration_print_age, (age_ns))
#define LENGTH(length_ns) print_with(&(struct number_text){{0}}, duration_print_lag, (length_ns))
#define SOME(number, of) COUNT(number), "/", COUNT(of)
#define PLURAL(number, one, many) COUNT(number), (number) == 1 ? (one) : (many)

/* Text that does not fit is cut after a whole word, and ends in an ellipsis. */
static void put_parts(char *out, size_t out_bytes, const char *const *parts)
{
    static const char ellipsis[] = " ...";
    size_t length = strlen(out);
    for (; *parts != NULL; parts++) {
        length += strlen(*parts);
        line_add(out, out_bytes, *parts);
    }
    if (length >= out_bytes) {
        size_t end = out_bytes - sizeof(ellipsis);
        while (end > 0 && out[end] != ' ') {
            end--;
        }
        memcpy(out + end, ellipsis, sizeof(ellipsis));
    }
}

static void raise_finding(struct kube_finding *out, enum severity severity,
                          const char *const *parts)
{
    if (severity > out->severity) {
        *out = (struct kube_finding){.severity = severity};
        put_parts(out->text, sizeof(out->text), parts);
    }
}

/* A NULL among the texts ends them. */
#define PUT(out, ...) put_parts((out), sizeof(out), TEXT_PARTS(__VA_ARGS__))
#define FIND(out, severity, ...) raise_finding((out), (severity), TEXT_PARTS(__VA_ARGS__))
#define DETAIL(text) (text) != NULL ? ": " : NULL, (text)

/* False if the part's numbers cannot be judged. */
static bool judge_list(const struct kube_list_view *list, const char *what,
                       struct kube_finding *out)
{
    if (list->trust == TRUST_OK) {
        if (list->skipped > 0) {
            FIND(out, SEV_UNKNOWN, what, ": ", COUNT(list->skipped),
                 " could not be read or stored");
        }
        return true;
    }
    if (list->state == KUBE_LIST_FORBIDDEN) {
        FIND(out, SEV_UNKNOWN, "listing ", what, " is forbidden; see \"farshore config rbac\"");
    } else if (list->age_ns >= 0) {
        FIND(out, SEV_UNKNOWN, what, " were last listed ", AGE(list->age_ns), " ago",
             DETAIL(list->detail));
    } else if (list->state == KUBE_LIST_FAILED) {
        FIND(out, SEV_UNKNOWN, "cannot list ", what, DETAIL(list->detail));
    } else {
        FIND(out, SEV_UNKNOWN, what, " have not been listed yet");
    }
    return false;
}

static void judge_api(const struct kube_api_view *api, struct kube_finding *out)
{
    if (api->is_shared) {
        FIND(out, SEV_CRIT, api->detail);
    } else if (api->trust == TRUST_STALE) {
        FIND(out, SEV_UNKNOWN, "API server was last checked ", AGE(api->age_ns), " ago");
    } else if (api->state != KUBE_API_OK) {
        bool is_down = api->state == KUBE_API_NOT_READY || api->state == KUBE_API_UNREACHABLE;
        FIND(out, is_down ? SEV_WARN : SEV_UNKNOWN, kube_api_text(api->state), DETAIL(api->detail));
    }
}

static void judge_nodes(const struct kube_nodes_view *nodes, struct kube_finding *out)
{
    if (!judge_list(&nodes->list, "nodes", out)) {
        return;
    }
    if (nodes->of == 0) {
        FIND(out, SEV_WARN, "no nodes: pods start only if an autoscaler adds some");
    } else if (nodes->ready < nodes->of) {
        FIND(out, nodes->ready == 0 ? SEV_CRIT : SEV_WARN,
             SOME(nodes->of - nodes->ready, nodes->of), " nodes not ready");
    } else if (nodes->unschedulable > 0) {
        FIND(out, nodes->unschedulable == nodes->of ? SEV_WARN : SEV_INFO,
             SOME(nodes->unschedulable, nodes->of), " nodes cordoned");
    }
}

/* A restore may yet create what the standby lacks, but the primary has the users now. */
static void find_missing(const struct model *model, const struct kube_view *view, int64_t count,
                         const char *what, struct kube_finding *out)
{
    bool is_standby = view->role == ROLE_STANDBY;
    if (count > 0) {
        FIND(out, is_standby ? kube_severity_of_missing(model) : SEV_WARN, COUNT(count), " ", what,
             count == 1 ? "" : "s",
             is_standby ? " of the primary missing" : " of the former primary missing");
    }
}

static void judge_workloads(const struct model *model, const struct kube_view *view,
                            struct kube_finding *out)
{
    const struct kube_workloads_view *workloads = &view->workloads;
    bool is_standby = view->role == ROLE_STANDBY;
    if (!judge_list(&workloads->list, "workloads", out)) {
        return;
    }
    find_missing(model, view, is_standby ? workloads->missing_in_standby : workloads->absent,
                 "workload", out);
    if (workloads->stopped > 0) {
        FIND(out, SEV_WARN, PLURAL(workloads->stopped, " workload", " workloads"),
             " scaled to 0 although this region has the users");
    }
    if (workloads->ready < workloads->of) {
        FIND(out, SEV_WARN, SOME(workloads->of - workloads->ready, workloads->of),
             " workloads not ready");
    }
    if (is_standby && workloads->other_image > 0) {
        FIND(out, SEV_WARN, PLURAL(workloads->other_image, " workload has", " workloads have"),
             " another image than in the primary");
    }
    if (workloads->unmatched > 0) {
        const struct kube_unmatched unmatched = kube_unmatched_workloads(model);
        FIND(out, SEV_WARN, unmatched.first);
    }
    if (workloads->suspended > 0) {
        FIND(out, SEV_WARN, PLURAL(workloads->suspended, " Flux object is", " Flux objects are"),
             " suspended; first raise the replicas in Git, then run \"farshore run unfreeze --to ",
             view->region, "\"");
    }
    if (workloads->is_nack_stopped) {
        FIND(out, SEV_WARN,
             "NACK is stopped; fail back, or change its objects' placement and then run \"farshore "
             "run unfreeze --to ",
             view->region, "\"");
    }
    if (workloads->hides_rollouts) {
        FIND(out, SEV_INFO,
             "Rollouts are not checked: listing them is forbidden; see \"farshore config rbac\"");
    }
    if (workloads->held > 0) {
        FIND(out, SEV_INFO, PLURAL(workloads->held, " autoscaler is", " autoscalers are"),
             " held at the planned replicas");
    }
    if (workloads->below_plan > 0) {
        FIND(out, SEV_INFO, PLURAL(workloads->below_plan, " workload has", " workloads have"),
             " fewer replicas than planned");
    }
}

static void judge_velero(const struct model *model, const struct kube_view *view,
                         struct kube_finding *out)
{
    const struct kube_velero_view *velero = &view->velero;
    char lacked[KUBE_TEXT_BYTES];
    bool is_standby = view->role == ROLE_STANDBY;
    if (!judge_list(&velero->list, "backups", out)) {
        return;
    }
    if (velero->location != NULL && text_equal(velero->location->phase, "Unavailable")) {
        FIND(out, SEV_WARN, "backup location ", velero->location->ref.name, " is unavailable",
             DETAIL(velero->location->message));
    }
    if (is_standby && velero->is_seen_by_standby == TRI_NO) {
        bool is_overdue =
            velero->list.state == KUBE_LIST_NOT_INSTALLED || kube_is_backup_sync_overdue(model);
        FIND(out, is_overdue ? SEV_WARN : SEV_INFO,
             "the primary's last good backup is not visible here", is_overdue ? "" : " yet");
        return;
    }
    if (velero->list.state == KUBE_LIST_NOT_INSTALLED) {
        return;
    }
    if (velero->last_good == NULL) {
        FIND(out, SEV_WARN, "Velero has no good backup");
    } else if (model->kube.config->failover_restores &&
               view_kube_backup_lacks(model, velero->last_good, lacked)) {
        FIND(out, SEV_WARN, "the last good backup leaves out the namespace ", lacked);
    } else if (velero->objective_ns > 0 && velero->last_good_age_ns > velero->objective_ns) {
        FIND(out, SEV_WARN, "the last good backup is ", LENGTH(velero->last_good_age_ns),
             " old, over the objective of ", LENGTH(velero->objective_ns));
    }
    if (!is_standby && velero->failed != NULL) {
        FIND(out, SEV_WARN, "backup ", velero->failed->ref.name, " ended as ",
             velero->failed->phase);
    }
    if (view->role == ROLE_PRIMARY && velero->stopped != NULL) {
        FIND(out, SEV_WARN, "backup schedule ", velero->stopped->ref.name,
             velero->stopped->is_paused ? " is paused" : " is invalid");
    }
}

static void judge_argocd(const struct model *model, const struct kube_view *view,
                         struct kube_finding *out)
{
    const struct kube_argocd_view *argocd = &view->argocd;
    if (!judge_list(&argocd->list, "Applications", out)) {
        return;
    }
    if (argocd->paused > 0) {
        FIND(out, SEV_WARN, "Argo CD automation of ",
             PLURAL(argocd->paused, " Application", " Applications"), " is paused; ",
             argocd->synced < argocd->of && view->role != ROLE_STANDBY
                 ? "first raise the replicas in Git, then "
                 : "",
             "run \"farshore run unfreeze --to ", view->region, "\"");
    }
    if (argocd->synced < argocd->of) {
        FIND(out, SEV_WARN, SOME(argocd->of - argocd->synced, argocd->of),
             " Applications not synced");
    }
    if (argocd->healthy < argocd->of) {
        FIND(out, SEV_WARN, SOME(argocd->of - argocd->healthy, argocd->of),
             " Applications not healthy");
    }
    if (view->role == ROLE_STANDBY && argocd->is_same_revision == TRI_NO) {
        FIND(out, SEV_WARN, "Argo CD is at another revision than in the primary");
    }
    if (argocd->unmatched > 0) {
        const struct kube_unmatched unmatched = kube_unmatched_apps(model);
        FIND(out, SEV_WARN, unmatched.first);
    }
}

static void judge_secrets(const struct model *model, const struct kube_view *view,
                          struct kube_finding *out)
{
    const struct kube_secrets_view *secrets = &view->secrets;
    if (!judge_list(&secrets->list, "ExternalSecrets", out)) {
        return;
    }
    if (secrets->ready < secrets->of) {
        FIND(out, SEV_WARN, SOME(secrets->of - secrets->ready, secrets->of),
             " ExternalSecrets not ready");
    }
    if (secrets->stale > 0) {
        FIND(out, SEV_WARN, SOME(secrets->stale, secrets->of), " ExternalSecrets stale");
    }
    if (secrets->behind > 0) {
        FIND(out, SEV_WARN, SOME(secrets->behind, secrets->of),
             " ExternalSecrets behind the other region");
    }
    find_missing(model, view, secrets->missing, "ExternalSecret", out);
    if (secrets->stores_not_ready > 0) {
        FIND(out, SEV_WARN, PLURAL(secrets->stores_not_ready, " secret store", " secret stores"),
             " not ready");
    }
}

static void judge_gateways(const struct model *model, const struct kube_view *view,
                           struct kube_finding *out)
{
    if (judge_list(&view->gateways.list, "gateways", out)) {
        find_missing(model, view, view->gateways.missing, "gateway", out);
    }
}

static void summarize(struct kube_view *view)
{
    const struct kube_finding *worst = &view->findings[0];
    int64_t problems = 0;
    for (size_t i = 0; i < KUBE_PARTS; i++) {
        worst = view->findings[i].severity > worst->severity ? &view->findings[i] : worst;
        problems += view->findings[i].severity >= SEV_WARN ? 1 : 0;
    }
    view->severity = worst->severity;
    if (worst->severity > SEV_INFO) {
        PUT(view->summary, worst->text, problems > 1 ? " (and " : NULL, COUNT(problems - 1),
            " more)");
        return;
    }
    PUT(view->summary, SOME(view->nodes.ready, view->nodes.of), " nodes, ",
        SOME(view->workloads.ready, view->workloads.of), " workloads ready");
    if (view->role == ROLE_STANDBY && view->workloads.to_start > 0) {
        PUT(view->summary, "; a failover would start ",
            PLURAL(view->workloads.to_start, " replica", " replicas"));
    }
    if (worst->severity == SEV_INFO) {
        PUT(view->summary, "; ", worst->text);
    }
}

void kube_evaluate(const struct model *model, struct kube_view *view)
{
    struct kube_finding *findings = view->findings;
    judge_api(&view->api, &findings[KUBE_PART_API]);
    judge_nodes(&view->nodes, &findings[KUBE_PART_NODES]);
    judge_workloads(model, view, &findings[KUBE_PART_WORKLOADS]);
    judge_velero(model, view, &findings[KUBE_PART_VELERO]);
    judge_argocd(model, view, &findings[KUBE_PART_ARGOCD]);
    judge_secrets(model, view, &findings[KUBE_PART_SECRETS]);
    judge_gateways(model, view, &findings[KUBE_PART_GATEWAYS]);
    view->api.severity = findings[KUBE_PART_API].severity;
    view->nodes.severity = findings[KUBE_PART_NODES].severity;
    view->workloads.severity = findings[KUBE_PART_WORKLOADS].severity;
    view->velero.severity = findings[KUBE_PART_VELERO].severity;
    view->argocd.severity = findings[KUBE_PART_ARGOCD].severity;
    view->secrets.severity = findings[KUBE_PART_SECRETS].severity;
    view->gateways.severity = findings[KUBE_PART_GATEWAYS].severity;
    summarize(view);
}
