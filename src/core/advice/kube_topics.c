/*
 * kube_topics.c - one line of text on each topic of a cluster: its API server, nodes, workloads and operators.
 *
 * See: tests/unit/ui/kube/test_kube.c
 */
#include "farshore/core/advice/kube_overview.h"

#include "farshore/base/array.h"
#include "kube_clause.h"

static const char *const topic_words[KUBE_TOPICS] = {
    [KUBE_TOPIC_API] = "API server",
    [KUBE_TOPIC_NODES] = "Nodes",
    [KUBE_TOPIC_WORKLOADS] = "Workloads",
    [KUBE_TOPIC_VELERO] = "Velero",
    [KUBE_TOPIC_ARGOCD] = "Argo CD",
    [KUBE_TOPIC_SECRETS] = "External Secrets",
    [KUBE_TOPIC_GATEWAYS] = "Ingress gateways",
    [KUBE_TOPIC_CONTROLLERS] = "May undo a step",
};
const struct name_table names_kube_topic = {topic_words, KUBE_TOPICS};

static struct clauses text_of(struct kube_topic_view *topic)
{
    return (struct clauses){topic->text, sizeof(topic->text)};
}

void kube_topic_read_api(const struct kube_api_view *api, struct kube_topic_view *topic)
{
    static const char *const words[] = {
        [KUBE_API_UNKNOWN] = "not checked yet", [KUBE_API_OK] = "OK",
        [KUBE_API_NOT_READY] = "not ready",     [KUBE_API_UNAUTHORIZED] = "access denied",
        [KUBE_API_UNREACHABLE] = "unreachable", [KUBE_API_ERROR] = "cannot connect",
    };
    struct clauses out = text_of(topic);
    char rtt[DURATION_TEXT_BYTES];

    *topic = (struct kube_topic_view){
        .severity = api->severity, .is_stale = api->trust == TRUST_STALE, .age_ns = api->age_ns};
    if (!api->is_shared) {
        clause_add(out, words[api->state]);
    }
    if (api->state == KUBE_API_UNREACHABLE && api->response_age_ns >= 0) {
        clause_append(out, " for ");
        clause_append_age(out, api->response_age_ns);
    }
    if (api->detail != NULL) {
        clause_add(out, api->detail);
    }
    if (api->state == KUBE_API_OK && api->version != NULL) {
        clause_add(out, api->version);
    }
    if (api->state == KUBE_API_OK && api->rtt_ns >= 0) {
        (void)duration_print_rtt(rtt, api->rtt_ns);
        clause_add(out, rtt);
    }
}

/* Start a topic that is read from a list. False: the list has no objects to count, and the text says why. */
static bool begin_topic(const struct kube_list_view *list, enum severity severity,
                        struct kube_topic_view *topic)
{
    bool is_absent = list->state == KUBE_LIST_NOT_INSTALLED;
    bool is_known = list->trust != TRUST_UNKNOWN;

    *topic = (struct kube_topic_view){.severity = is_absent ? SEV_OK : severity,
                                      .is_stale = is_known && list->trust != TRUST_OK,
                                      .is_absent = is_absent,
                                      .age_ns = list->age_ns};
    if (is_absent) {
        clause_add(text_of(topic), "not installed");
    } else if (!is_known) {
        topic->severity = SEV_UNKNOWN;
        clause_add(text_of(topic), list->state == KUBE_LIST_FORBIDDEN ? "unknown: list forbidden"
                                   : list->state == KUBE_LIST_FAILED  ? "unknown: list failed"
                                                                      : "not listed yet");
    } else {
        clause_count(text_of(topic), list->skipped, "", "not shown");
    }
    return is_known && !is_absent;
}

static void read_nodes(const struct kube_nodes_view *nodes, struct kube_topic_view *topic)
{
    if (begin_topic(&nodes->list, nodes->severity, topic)) {
        clause_ratio(text_of(topic), nodes->ready, nodes->of, "ready");
        clause_count(text_of(topic), nodes->unschedulable, "", "cordoned");
    }
}

static void read_workloads(const struct kube_workloads_view *workloads, enum kube_side side,
                           struct kube_topic_view *topic)
{
    struct clauses out = text_of(topic);

    if (!begin_topic(&workloads->list, workloads->severity, topic)) {
        return;
    }
    if (side == KUBE_STANDBY) {
        clause_count(out, workloads->missing_in_standby, "", "missing");
    }
    clause_count(out, workloads->absent, "", "missing");
    clause_count(out, workloads->stopped, "", "scaled to 0");
    clause_count(out, workloads->of - workloads->ready - workloads->stopped, "", "not ready");
    clause_count(out, workloads->unmatched, "configured name", "not found");
    if (side == KUBE_STANDBY) {
        clause_count(out, workloads->other_image, "", "on another image");
        clause_count(out, workloads->scaled_down, "", "scaled down");
    }
    clause_ratio(out, workloads->pods_ready, workloads->pods, "pods ready");
    clause_count(out, workloads->of, "workload", "");
}

static void read_velero(const struct kube_velero_view *velero, enum kube_side side,
                        struct kube_topic_view *topic)
{
    struct clauses out = text_of(topic);

    if (!begin_topic(&velero->list, velero->severity, topic)) {
        return;
    }
    if (velero->location != NULL && text_equal(velero->location->phase, "Unavailable")) {
        clause_add(out, "location unavailable");
    }
    if (side == KUBE_STANDBY && velero->is_seen_by_standby == TRI_NO) {
        clause_add(out, "newest backup not seen");
    }
    if (velero->last_good == NULL) {
        clause_add(out, "no good backup");
    } else {
        clause_backup_age(out, velero->last_good_age_ns);
    }
    if (velero->failed != NULL) {
        clause_add(out, "last attempt failed");
    }
    if (velero->stopped != NULL && side == KUBE_PRIMARY) {
        clause_add(out, "schedule stopped");
    }
    if (velero->objective_ns > 0) {
        clause_add(out, "objective ");
        clause_append_backup_age(out, velero->objective_ns);
    }
}

static void read_argocd(const struct kube_argocd_view *argocd, enum kube_side side,
                        struct kube_topic_view *topic)
{
    struct clauses out = text_of(topic);

    if (!begin_topic(&argocd->list, argocd->severity, topic)) {
        return;
    }
    clause_count(out, argocd->paused, "", "paused");
    clause_count(out, argocd->unmatched, "configured name", "not found");
    if (side == KUBE_STANDBY && argocd->is_same_revision == TRI_NO) {
        clause_add(out, "other revision");
    }
    if (argocd->of == 0) {
        clause_add(out, "no Applications");
        return;
    }
    clause_ratio(out, argocd->synced, argocd->of, "synced");
    clause_ratio(out, argocd->healthy, argocd->of, "healthy");
    if (side == KUBE_STANDBY && argocd->is_same_revision == TRI_YES) {
        clause_add(out, "same revision");
    }
}

static void read_secrets(const struct kube_secrets_view *secrets, struct kube_topic_view *topic)
{
    struct clauses out = text_of(topic);

    if (begin_topic(&secrets->list, secrets->severity, topic)) {
        clause_count(out, secrets->missing, "", "missing");
        clause_count(out, secrets->stores_not_ready, "store", "not ready");
        clause_count(out, secrets->stale, "", "stale");
        clause_count(out, secrets->behind, "", "behind");
        clause_ratio(out, secrets->ready, secrets->of, "ready");
    }
}

static void read_gateways(const struct kube_gateways_view *gateways, struct kube_topic_view *topic)
{
    struct clauses out = text_of(topic);

    if (begin_topic(&gateways->list, gateways->severity, topic)) {
        clause_count(out, gateways->missing, "", "missing");
        clause_count(out, gateways->of, "gateway", "");
        clause_append(out, topic->text[0] == '\0' ? "none" : "");
    }
}

/* Controllers come from several lists, so the topic has the age of the oldest list. */
static void read_controllers(const struct model *model, size_t region,
                             struct kube_topic_view *topic)
{
    enum kube_kind kind = KUBE_KINDS;
    struct kube_list_view list = view_kube_controller_list(model, region, &kind);
    int64_t counts[KUBE_CONTROLLERS] = {0};
    struct kube_controller_view controller;
    struct clauses out = text_of(topic);
    bool is_checked = list.trust != TRUST_UNKNOWN;

    *topic = (struct kube_topic_view){.age_ns = list.age_ns,
                                      .is_stale = list.trust != TRUST_OK && list.age_ns >= 0};
    for (size_t cursor = 0; view_kube_next_controller(model, region, &cursor, &controller);) {
        counts[controller.controller]++;
    }
    if (counts[KUBE_CONTROLLER_EXTERNAL_DNS] > 0) {
        clause_add(out, "external-dns");
    }
    clause_count(out, counts[KUBE_CONTROLLER_NACK], "NACK object", "");
    topic->severity = topic->text[0] != '\0'                               ? SEV_WARN
                      : is_checked && counts[KUBE_CONTROLLER_UNKNOWN] == 0 ? SEV_OK
                                                                           : SEV_UNKNOWN;
    clause_count(out, counts[KUBE_CONTROLLER_UNKNOWN], "unknown controller", "");
    clause_count(out, counts[KUBE_CONTROLLER_ARGOCD], "automated app", "");
    clause_count(out, counts[KUBE_CONTROLLER_FLUX], "Flux object", "");
    clause_count(out, counts[KUBE_CONTROLLER_AUTOSCALER], "autoscaler", "");
    if (!is_checked) {
        clause_add(out, topic->age_ns < 0 ? "not checked" : "not fully checked");
    }
    clause_append(out, topic->text[0] == '\0' ? "none found" : "");
}

void kube_topics_read(const struct model *model, const struct kube_overview *overview,
                      enum kube_side side, struct kube_topic_view out[KUBE_TOPICS])
{
    const struct kube_view *cluster = &overview->cluster[side];

    if (!overview->has_cluster[side]) {
        for (enum kube_topic topic = 0; topic < KUBE_TOPICS; topic++) {
            out[topic] = (struct kube_topic_view){.text = "-", .is_absent = true, .age_ns = -1};
        }
        line_set(out[KUBE_TOPIC_API].text, KUBE_TEXT_BYTES, "no cluster is configured");
        return;
    }
    kube_topic_read_api(&cluster->api, &out[KUBE_TOPIC_API]);
    read_nodes(&cluster->nodes, &out[KUBE_TOPIC_NODES]);
    read_workloads(&cluster->workloads, side, &out[KUBE_TOPIC_WORKLOADS]);
    read_velero(&cluster->velero, side, &out[KUBE_TOPIC_VELERO]);
    read_argocd(&cluster->argocd, side, &out[KUBE_TOPIC_ARGOCD]);
    read_secrets(&cluster->secrets, &out[KUBE_TOPIC_SECRETS]);
    read_gateways(&cluster->gateways, &out[KUBE_TOPIC_GATEWAYS]);
    read_controllers(model, overview->region[side], &out[KUBE_TOPIC_CONTROLLERS]);
}
