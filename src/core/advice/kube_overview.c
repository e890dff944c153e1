/*
 * kube_overview.c - could the standby's Kubernetes cluster take the users, and why not.
 *
 * READY is shown only if every part was read recently, or is not installed. The guards of a plan
 * decide whether a failover may run; this is the summary for people.
 *
 * See: tests/unit/ui/kube/test_kube.c
 */
#include "farshore/core/advice/kube_overview.h"

#include "farshore/base/array.h"
#include "farshore/core/views/view.h"
#include "kube_clause.h"

static const char *const readiness_words[] = {
    [KUBE_STANDBY_UNKNOWN] = "UNKNOWN",
    [KUBE_STANDBY_NOT_READY] = "NOT READY",
    [KUBE_STANDBY_AT_RISK] = "AT RISK",
    [KUBE_STANDBY_NEEDS_SCALE] = "NEEDS SCALE",
    [KUBE_STANDBY_NEEDS_RESTORE] = "NEEDS RESTORE",
    [KUBE_STANDBY_READY] = "READY",
};
const struct name_table names_kube_readiness = {readiness_words, ARRAY_COUNT(readiness_words)};

bool kube_is_down(const struct evt_kube_workload *workload)
{
    return workload != NULL && workload->replicas > 0 && workload->ready <= 0;
}

/* True if the standby's API server is at fault, and not merely this machine's own link. */
static bool add_api_failure(const struct model *model, const struct kube_api_view *api,
                            struct clauses out)
{
    struct session_view session;

    view_session(model, &session);
    if (api->is_shared) {
        clause_add(out, "same cluster as another region");
        return true;
    }
    if (api->trust != TRUST_OK) {
        return false;
    }
    if (api->state == KUBE_API_NOT_READY) {
        clause_add(out, "API server not ready");
    } else if (api->state == KUBE_API_UNREACHABLE && session.own_link != VERDICT_BLIND) {
        clause_add(out, "API server unreachable");
    }
    return out.text[0] != '\0';
}

static bool add_unknown(const struct kube_view *standby, struct clauses out)
{
    if (standby->api.state == KUBE_API_UNAUTHORIZED) {
        clause_add(out, "API server denies access");
    } else if (standby->api.state == KUBE_API_ERROR) {
        clause_add(out, "cannot connect to the API server");
    } else if (standby->api.state == KUBE_API_UNREACHABLE) {
        clause_add(out, "API server unreachable");
    } else if (standby->nodes.list.state == KUBE_LIST_FORBIDDEN) {
        clause_add(out, "not allowed to list nodes");
    } else if (standby->workloads.list.state == KUBE_LIST_FORBIDDEN) {
        clause_add(out, "not allowed to list workloads");
    } else if (standby->trust == TRUST_UNKNOWN) {
        clause_add(out, "not listed yet");
    } else if (standby->trust != TRUST_OK) {
        int64_t nodes_ns = standby->nodes.list.age_ns;
        int64_t workloads_ns = standby->workloads.list.age_ns;
        clause_add(out, "data is ");
        clause_append_age(out, nodes_ns > workloads_ns ? nodes_ns : workloads_ns);
        clause_append(out, " old");
    }
    return out.text[0] != '\0';
}

/* The standby's workloads that should have pods, and have no ready one. */
static int64_t count_down(const struct model *model, const struct kube_overview *overview)
{
    const struct kube_workloads_view *all = &overview->cluster[KUBE_STANDBY].workloads;
    struct kube_workload_view view;
    int64_t count = 0;

    for (size_t cursor = 0;
         all->ready < all->of && view_kube_next_workload(model, overview->pair, &cursor, &view);) {
        count += kube_is_down(view.standby) ? 1 : 0;
    }
    return count;
}

static void add_blockers(const struct kube_view *standby, int64_t down, struct clauses out)
{
    if (standby->nodes.ready == 0) {
        clause_add(out, "no node is ready");
    } else if (standby->nodes.unschedulable >= standby->nodes.of) {
        clause_add(out, "all nodes are cordoned");
    }
    clause_count(out, down, "workload", "down");
    clause_count(out, standby->secrets.of - standby->secrets.ready, "secret", "not ready");
}

static void add_missing(const struct kube_view *standby, struct clauses out)
{
    clause_count(out, standby->workloads.missing_in_standby, "workload", "missing");
    clause_count(out, standby->secrets.missing, "secret", "missing");
    clause_count(out, standby->gateways.missing, "gateway", "missing");
}

static void add_unchecked(const struct kube_list_view *list, const char *what, struct clauses out)
{
    if (list->trust != TRUST_OK || list->skipped > 0) {
        clause_add(out, what);
        clause_append(out, list->trust == TRUST_OK        ? " incomplete"
                           : list->trust == TRUST_UNKNOWN ? " not checked"
                                                          : " stale");
    }
}

static void add_backup_risk(const struct kube_velero_view *velero, struct clauses out)
{
    if (velero->severity < SEV_WARN) {
        return;
    }
    if (velero->location != NULL && text_equal(velero->location->phase, "Unavailable")) {
        clause_add(out, "backup location unavailable");
    } else if (velero->is_seen_by_standby == TRI_NO) {
        clause_add(out, "newest backup not seen");
    } else if (velero->last_good == NULL) {
        clause_add(out, "no good backup");
    } else {
        clause_backup_age(out, velero->last_good_age_ns);
    }
}

static void add_risks(const struct kube_view *standby, int64_t down, struct clauses out)
{
    clause_count(out, standby->workloads.of - standby->workloads.ready - down, "workload",
                 "short of pods");
    clause_count(out, standby->workloads.other_image, "workload", "on another image");
    clause_count(out, standby->nodes.ready > 0 ? standby->nodes.of - standby->nodes.ready : 0,
                 "node", "not ready");
    clause_count(out, standby->secrets.stores_not_ready, "secret store", "not ready");
    clause_count(out, standby->secrets.stale, "stale secret", "");
    clause_count(out, standby->secrets.behind, "secret", "behind");
    clause_count(out, standby->argocd.of - standby->argocd.healthy, "app", "not healthy");
    clause_count(out, standby->argocd.of - standby->argocd.synced, "app", "out of sync");
    if (standby->argocd.is_same_revision == TRI_NO) {
        clause_add(out, "Git revisions differ");
    }
    add_backup_risk(&standby->velero, out);
    clause_count(out, standby->argocd.paused, "app", "paused");
    clause_count(out, standby->workloads.unmatched + standby->argocd.unmatched, "configured name",
                 "not found");
    add_unchecked(&standby->nodes.list, "nodes", out);
    add_unchecked(&standby->workloads.list, "workloads", out);
    add_unchecked(&standby->secrets.list, "secrets", out);
    add_unchecked(&standby->argocd.list, "Argo CD", out);
    add_unchecked(&standby->velero.list, "Velero", out);
    add_unchecked(&standby->gateways.list, "gateways", out);
}

static void add_counts(const struct kube_view *standby, struct clauses out)
{
    clause_ratio(out, standby->nodes.ready, standby->nodes.of, "nodes");
    clause_ratio(out, standby->workloads.pods_ready, standby->workloads.pods, "pods");
    if (standby->velero.last_good != NULL) {
        clause_backup_age(out, standby->velero.last_good_age_ns);
    }
}

static enum kube_readiness evaluate(const struct model *model, const struct kube_overview *overview,
                                    struct clauses out)
{
    const struct kube_view *standby = &overview->cluster[KUBE_STANDBY];
    enum kube_readiness readiness = KUBE_STANDBY_NOT_READY;

    if (!overview->has_cluster[KUBE_STANDBY]) {
        clause_add(out, "no cluster is configured");
        return KUBE_STANDBY_UNKNOWN;
    }
    if (add_api_failure(model, &standby->api, out)) {
        return KUBE_STANDBY_NOT_READY;
    }
    if (add_unknown(standby, out)) {
        return KUBE_STANDBY_UNKNOWN;
    }
    int64_t down = count_down(model, overview);
    bool will_restore =
        view_kube_config(model)->failover_restores && standby->velero.last_good != NULL;

    /* Each group of reasons is added in turn, and the first one that has any decides. */
    if (!will_restore) {
        add_missing(standby, out);
    }
    add_blockers(standby, down, out);
    if (out.text[0] == '\0') {
        readiness = KUBE_STANDBY_UNKNOWN;
        if (standby->workloads.missing_in_standby < 0) {
            clause_add(out, "primary's workloads never seen");
        } else if (standby->workloads.of + standby->workloads.missing_in_standby == 0) {
            clause_add(out, "no workloads in the configured namespaces");
        }
    }
    readiness = out.text[0] == '\0' ? KUBE_STANDBY_AT_RISK : readiness;
    add_risks(standby, down, out);
    readiness = out.text[0] == '\0' ? KUBE_STANDBY_NEEDS_RESTORE : readiness;
    if (will_restore) {
        add_missing(standby, out);
    }
    readiness = out.text[0] == '\0' ? KUBE_STANDBY_NEEDS_SCALE : readiness;
    clause_count(out, standby->workloads.to_start, "pod", "to start");
    readiness = out.text[0] == '\0' ? KUBE_STANDBY_READY : readiness;
    if (readiness >= KUBE_STANDBY_NEEDS_SCALE) {
        add_counts(standby, out);
    }
    return readiness;
}

bool kube_overview_read(const struct model *model, struct kube_overview *out)
{
    static const enum severity severities[] = {
        [KUBE_STANDBY_UNKNOWN] = SEV_UNKNOWN,  [KUBE_STANDBY_NOT_READY] = SEV_CRIT,
        [KUBE_STANDBY_AT_RISK] = SEV_WARN,     [KUBE_STANDBY_NEEDS_SCALE] = SEV_OK,
        [KUBE_STANDBY_NEEDS_RESTORE] = SEV_OK, [KUBE_STANDBY_READY] = SEV_OK,
    };

    if (view_kube_config(model) == NULL) {
        return false;
    }
    *out = (struct kube_overview){.pair = view_kube_roles(model)};
    out->region[KUBE_PRIMARY] = out->pair.primary;
    out->region[KUBE_STANDBY] = out->pair.standby;
    for (enum kube_side side = 0; side < KUBE_SIDES; side++) {
        if (out->region[side] == KUBE_NO_REGION) {
            continue;
        }
        struct region_view region;
        struct kube_view cluster;
        view_region(model, out->region[side], &region);
        out->name[side] = region.name;
        out->has_cluster[side] = view_kube(model, out->region[side], &cluster);
        if (out->has_cluster[side]) {
            out->cluster[side] = cluster;
        }
    }
    out->readiness = evaluate(model, out, (struct clauses){out->reasons, sizeof(out->reasons)});
    out->severity = severities[out->readiness];
    return true;
}
