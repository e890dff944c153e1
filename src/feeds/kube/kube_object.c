/*
 * kube_object.c - decodes each kind of Kubernetes object into its event.
 *
 * A custom resource may contain anything, so a missing or mistyped member is treated as absent.
 */
#include "farshore/feeds/kube_object.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/events/event_table.h"
#include "farshore/core/plan/plan_kube.h"

#define TEXT_BYTES 256 /* of one value */
#define WORD_BYTES 512 /* of one element of a list; an image with its digest fits */
#define WORDS_BYTES 1536
#define CUT_MARK_BYTES 24
#define DEFAULT_REFRESH_NS (60 * NS_PER_MINUTE)

/* ---- texts ---- */

/* A copy that lives as long as the object; NULL for an empty text. */
static const char *store(struct kube_object *out, const char *text)
{
    size_t bytes = strlen(text) + 1;
    if (bytes == 1 || bytes > sizeof(out->texts) - out->text_bytes) {
        return NULL;
    }
    char *copy = memcpy(out->texts + out->text_bytes, text, bytes);
    out->text_bytes += bytes;
    return copy;
}

/* A text that is cut ends in an ellipsis. */
static void read_text(struct json_span from, const char *path, char *out, size_t out_bytes)
{
    struct json_reader in = json_reader(json_get(from, path));
    out[0] = '\0';
    (void)json_read_name(&in, out, out_bytes);
}

static const char *text_at(struct kube_object *out, struct json_span from, const char *path)
{
    char text[TEXT_BYTES];
    read_text(from, path, text, sizeof(text));
    return store(out, text);
}

static int64_t count_at(struct json_span from, const char *path, int64_t fallback)
{
    int64_t count = fallback;
    (void)json_get_i64(from, path, &count);
    return count < 0 ? 0 : count > INT32_MAX ? INT32_MAX : count;
}

static int64_t time_at(struct json_span from, const char *path)
{
    int64_t at_ns = 0;
    (void)json_get_time(from, path, &at_ns);
    return at_ns;
}

/* Words joined by blanks. Those that do not fit are hashed, so that unequal lists stay unequal. */
struct words {
    char text[WORDS_BYTES + CUT_MARK_BYTES];
    size_t length;
    bool is_cut;
    uint64_t cut_hash;
};

static void add_word(struct words *words, const char *word)
{
    size_t length = strlen(word);
    if (length == 0) {
        return;
    }
    if (words->is_cut || words->length + length + 2 > WORDS_BYTES) {
        words->cut_hash = hash_text(words->is_cut ? words->cut_hash : HASH_SEED, word);
        words->is_cut = true;
        return;
    }
    if (words->length > 0) {
        words->text[words->length++] = ' ';
    }
    memcpy(words->text + words->length, word, length + 1);
    words->length += length;
}

/* Add `member` of each element of the array at `path`; "" is the element itself. */
static void add_words(struct words *words, struct json_span from, const char *path,
                      const char *member)
{
    for (struct json_list list = json_list(from, path); json_list_next(&list);) {
        char word[WORD_BYTES];
        read_text(list.item, member, word, sizeof(word));
        add_word(words, word);
    }
}

static const char *store_words(struct kube_object *out, struct words *words)
{
    if (words->is_cut) {
        snprintf(words->text + words->length, CUT_MARK_BYTES, " …%08" PRIx32,
                 (uint32_t)hash_finish(words->cut_hash));
    }
    return store(out, words->text);
}

static const char *words_at(struct kube_object *out, struct json_span from, const char *path,
                            const char *member)
{
    struct words words = {0};
    add_words(&words, from, path, member);
    return store_words(out, &words);
}

static struct json_span find_condition(const struct kube_parts *parts, const char *type)
{
    for (struct json_list list = json_list(parts->status, "conditions"); json_list_object(&list);) {
        if (json_is_text(list.item, "type", type)) {
            return list.item;
        }
    }
    return json_span(NULL, 0);
}

/* ---- built-in kinds ---- */

static void decode_node(struct kube_object *out, const struct kube_parts *parts)
{
    struct evt_kube_node *node = &out->event.u.kube_node;
    struct json_span ready = find_condition(parts, "Ready");
    node->is_ready = json_is_text(ready, "status", "True");
    node->is_unschedulable = json_is_true(parts->spec, "unschedulable");
    node->zone = text_at(out, json_member(parts->labels, "topology.kubernetes.io/zone"), "");
    node->reason = node->is_ready ? NULL : text_at(out, ready, "reason");
}

/*
 * Argo CD marks its objects with an annotation "APP:GROUP/KIND:NAMESPACE/NAME", or before version 3
 * with a label. Returns false if the name is only from the label that Helm charts set too.
 */
static bool read_application(const struct kube_parts *parts, char out[TEXT_BYTES])
{
    read_text(json_member(parts->annotations, "argocd.argoproj.io/tracking-id"), "", out,
              TEXT_BYTES);
    out[strcspn(out, ":")] = '\0';
    if (out[0] == '\0') {
        read_text(json_member(parts->labels, "argocd.argoproj.io/instance"), "", out, TEXT_BYTES);
    }
    if (out[0] != '\0') {
        return true;
    }
    read_text(json_member(parts->labels, "app.kubernetes.io/instance"), "", out, TEXT_BYTES);
    return false;
}

/* Store "PREFIX/NAME"; NULL without a name. */
static const char *store_pair(struct kube_object *out, const char *prefix, const char *name)
{
    char text[3 * TEXT_BYTES];
    snprintf(text, sizeof(text), "%s/%s", prefix, name);
    return name[0] != '\0' ? store(out, text) : NULL;
}

static const char *find_deployer(struct kube_object *out, const struct kube_parts *parts,
                                 bool needs_proof)
{
    static const char *const flux[][3] = {
        {"HelmRelease", "helm.toolkit.fluxcd.io/namespace", "helm.toolkit.fluxcd.io/name"},
        {"Kustomization", "kustomize.toolkit.fluxcd.io/namespace",
         "kustomize.toolkit.fluxcd.io/name"}};
    char name[TEXT_BYTES], namespace[TEXT_BYTES / 2], prefix[TEXT_BYTES];
    for (size_t i = 0; i < ARRAY_COUNT(flux); i++) {
        read_text(json_member(parts->labels, flux[i][1]), "", namespace, sizeof(namespace));
        read_text(json_member(parts->labels, flux[i][2]), "", name, sizeof(name));
        if (name[0] != '\0') {
            snprintf(prefix, sizeof(prefix), "%s/%s", flux[i][0], namespace);
            return store_pair(out, prefix, name);
        }
    }
    bool is_proven = read_application(parts, name);
    return is_proven || !needs_proof ? store_pair(out, "Application", name) : NULL;
}

/* "Kind/name" of the owner of this kind, or without a kind of the controlling one; NULL none. */
static const char *find_owner(struct kube_object *out, const struct kube_parts *parts,
                              const char *kind)
{
    char found[TEXT_BYTES], name[TEXT_BYTES];
    for (struct json_list owners = json_list(parts->owners, ""); json_list_object(&owners);) {
        if (kind != NULL ? json_is_text(owners.item, "kind", kind)
                         : json_is_true(owners.item, "controller")) {
            read_text(owners.item, "kind", found, sizeof(found));
            read_text(owners.item, "name", name, sizeof(name));
            return store_pair(out, found, name);
        }
    }
    return NULL;
}

static bool has_any(const char *text, const char *const *parts)
{
    while (*parts != NULL && strstr(text, *parts) == NULL) {
        parts++;
    }
    return *parts != NULL;
}

/* A field manager of spec.replicas whose name is a controller's, and that farshore cannot pause. */
static const char *find_replicas_manager(struct kube_object *out, const struct kube_parts *parts)
{
    static const char *const controllers[] = {"controller", "operator", "scaler", "manager", NULL};
    static const char *const known[] = {"argocd", "kustomize-controller",    "helm-controller",
                                        "keda",   "kube-controller-manager", "rollouts-controller",
                                        NULL};
    char name[TEXT_BYTES];
    for (struct json_list list = json_list(parts->managers, ""); json_list_object(&list);) {
        read_text(list.item, "manager", name, sizeof(name));
        if (has_any(name, controllers) && !has_any(name, known) &&
            json_has(list.item, "fieldsV1.f:spec.f:replicas")) {
            return store(out, name);
        }
    }
    return NULL;
}

static bool omits_replicas(const struct kube_parts *parts)
{
    struct json_span applied =
        json_member(parts->annotations, "kubectl.kubernetes.io/last-applied-configuration");
    static const char spec[] = "\\\"spec\\\"", replicas[] = "\\\"replicas\\\"";
    return applied.length > 0 && memmem(applied.text, applied.length, spec, strlen(spec)) != NULL &&
           memmem(applied.text, applied.length, replicas, strlen(replicas)) == NULL;
}

static bool is_paused(const struct kube_parts *parts)
{
    return json_member(parts->annotations, KUBE_PAUSED_POLICY).length > 0;
}

static void decode_workload(struct kube_object *out, const struct kube_parts *parts)
{
    struct evt_kube_workload *workload = &out->event.u.kube_workload;
    struct json_span progress = find_condition(parts, "Progressing");
    struct json_span failure = find_condition(parts, "ReplicaFailure");
    workload->replicas = count_at(parts->spec, "replicas", 1);
    workload->ready = count_at(parts->status, "readyReplicas", 0);
    workload->images = words_at(out, parts->spec, "template.spec.containers", "image");
    char application[TEXT_BYTES];
    (void)read_application(parts, application);
    workload->application = store(out, application);
    workload->deployer = find_deployer(out, parts, true);
    workload->controller = find_owner(out, parts, NULL);
    if (workload->controller == NULL) {
        workload->controller = find_replicas_manager(out, parts);
    }
    workload->omits_replicas = omits_replicas(parts);
    if (json_is_text(failure, "status", "True")) {
        workload->problem = text_at(out, failure, "reason");
    } else if (json_is_text(progress, "status", "False")) {
        workload->problem = text_at(out, progress, "reason");
    }
}

/* ---- Velero ---- */

static void decode_backup(struct kube_object *out, const struct kube_parts *parts)
{
    struct evt_kube_backup *backup = &out->event.u.kube_backup;
    backup->phase = text_at(out, parts->status, "phase");
    backup->schedule = text_at(out, json_member(parts->labels, "velero.io/schedule-name"), "");
    backup->location = text_at(out, parts->spec, "storageLocation");
    backup->started_at_ns = time_at(parts->status, "startTimestamp");
    backup->completed_at_ns = time_at(parts->status, "completionTimestamp");
    backup->expires_at_ns = time_at(parts->status, "expiration");
    backup->errors = count_at(parts->status, "errors", 0);
    backup->included = words_at(out, parts->spec, "includedNamespaces", "");
    backup->excluded = words_at(out, parts->spec, "excludedNamespaces", "");
    struct json_list resources = json_list(parts->spec, "includedResources");
    struct json_list selectors = json_list(parts->spec, "orLabelSelectors");
    backup->is_filtered = json_has(parts->spec, "labelSelector.matchLabels") ||
                          json_has(parts->spec, "labelSelector.matchExpressions") ||
                          json_list_next(&selectors) ||
                          (json_list_next(&resources) && !json_is_text(resources.item, "", "*"));
}

static void decode_location(struct kube_object *out, const struct kube_parts *parts)
{
    struct evt_kube_location *location = &out->event.u.kube_location;
    location->phase = text_at(out, parts->status, "phase");
    location->is_default = json_is_true(parts->spec, "default");
    location->is_read_only = json_is_text(parts->spec, "accessMode", "ReadOnly");
    location->synced_at_ns = time_at(parts->status, "lastSyncedTime");
    location->message = text_at(out, parts->status, "message");
}

static void decode_schedule(struct kube_object *out, const struct kube_parts *parts)
{
    struct evt_kube_schedule *schedule = &out->event.u.kube_schedule;
    schedule->phase = text_at(out, parts->status, "phase");
    schedule->cron = text_at(out, parts->spec, "schedule");
    schedule->is_paused = json_is_true(parts->spec, "paused");
    schedule->last_backup_at_ns = time_at(parts->status, "lastBackup");
}

static void decode_restore(struct kube_object *out, const struct kube_parts *parts)
{
    struct evt_kube_restore *restore = &out->event.u.kube_restore;
    restore->phase = text_at(out, parts->status, "phase");
    restore->backup = text_at(out, parts->spec, "backupName");
    restore->errors = count_at(parts->status, "errors", 0);
    restore->completed_at_ns = time_at(parts->status, "completionTimestamp");
}

/* ---- Argo CD ---- */

/* Add "KIND/NAMESPACE/NAME" if the rule of ignoreDifferences is about a workload's replicas. */
static void add_ignored(struct words *words, struct json_span rule)
{
    char kind[32], namespace[TEXT_BYTES / 2], name[TEXT_BYTES], word[WORD_BYTES];
    read_text(rule, "kind", kind, sizeof(kind));
    read_text(rule, "namespace", namespace, sizeof(namespace));
    read_text(rule, "name", name, sizeof(name));
    if (!json_lists_text(rule, "jsonPointers", "/spec/replicas") &&
        !json_lists_text(rule, "jqPathExpressions", ".spec.replicas")) {
        return;
    }
    if (strchr(namespace, '*') != NULL || strchr(name, '*') != NULL) {
        return; /* Argo CD compares these literally, so the rule matches nothing */
    }
    static const char *const kinds[][2] = {
        {"apps", "Deployment"}, {"apps", "StatefulSet"}, {"argoproj.io", "Rollout"}};
    for (size_t i = 0; i < ARRAY_COUNT(kinds); i++) {
        if ((json_is_text(rule, "group", kinds[i][0]) || json_is_text(rule, "group", "*")) &&
            (text_equal(kind, kinds[i][1]) || text_equal(kind, "*"))) {
            snprintf(word, sizeof(word), "%s/%s/%s", kinds[i][1],
                     namespace[0] != '\0' ? namespace : "*", name[0] != '\0' ? name : "*");
            add_word(words, word);
        }
    }
}

/* Without RespectIgnoreDifferences the rules only hide a difference, and a sync still resets it. */
static const char *find_ignored(struct kube_object *out, struct json_span spec)
{
    struct words words = {0};
    if (!json_lists_text(spec, "syncPolicy.syncOptions", "RespectIgnoreDifferences=true")) {
        return NULL;
    }
    for (struct json_list rules = json_list(spec, "ignoreDifferences"); json_list_object(&rules);) {
        add_ignored(&words, rules.item);
    }
    return store_words(out, &words);
}

static const char *find_destination(struct kube_object *out, struct json_span spec)
{
    char text[TEXT_BYTES];
    read_text(spec, "destination.name", text, sizeof(text));
    if (text[0] == '\0') {
        read_text(spec, "destination.server", text, sizeof(text));
    }
    return text_equal(text, "in-cluster") || text_equal(text, "https://kubernetes.default.svc")
               ? NULL
               : store(out, text);
}

static void decode_application(struct kube_object *out, const struct kube_parts *parts)
{
    struct evt_kube_app *app = &out->event.u.kube_app;
    struct json_span automated = json_get(parts->spec, "syncPolicy.automated");
    struct json_span sync = json_get(parts->status, "sync");
    app->sync = text_at(out, sync, "status");
    app->health = text_at(out, parts->status, "health.status");
    app->revision = words_at(out, sync, "revisions", "");
    app->revision = app->revision != NULL ? app->revision : text_at(out, sync, "revision");
    app->operation = text_at(out, parts->status, "operationState.phase");
    app->target_namespace = text_at(out, parts->spec, "destination.namespace");
    app->destination = find_destination(out, parts->spec);
    app->owner = find_owner(out, parts, "ApplicationSet");
    app->owner = app->owner != NULL ? app->owner : find_deployer(out, parts, false);
    app->is_automated =
        json_type(automated, "") == JSON_OBJECT && json_type(automated, "enabled") != JSON_FALSE;
    app->self_heals = app->is_automated && json_is_true(automated, "selfHeal");
    app->prunes = app->is_automated && json_is_true(automated, "prune");
    app->ignored = find_ignored(out, parts->spec);
    app->ignores_replicas = app->ignored != NULL;
    app->rewrites = json_lists_text(parts->spec, "syncPolicy.syncOptions", "Replace=true") ||
                    json_lists_text(parts->spec, "syncPolicy.syncOptions", "ServerSideApply=true");
    app->is_paused = is_paused(parts);
}

static void decode_application_set(struct kube_object *out, const struct kube_parts *parts)
{
    struct evt_kube_app *app = &out->event.u.kube_app;
    app->owner = find_deployer(out, parts, false);
    app->is_automated = !kube_set_allows_pause(parts->spec);
    app->is_paused = is_paused(parts);
}

/* ---- Flux and autoscalers ---- */

static void decode_flux(struct kube_object *out, const struct kube_parts *parts)
{
    struct evt_kube_app *app = &out->event.u.kube_app;
    struct json_span ready = find_condition(parts, "Ready");
    bool is_ready = json_is_text(ready, "status", "True");
    bool has_failed = json_is_text(ready, "status", "False");
    app->sync = is_ready ? "Synced" : has_failed ? "OutOfSync" : "Unknown";
    app->health = is_ready ? "Healthy" : has_failed ? "Degraded" : "Progressing";
    app->revision = text_at(out, parts->status, "lastAttemptedRevision");
    app->target_namespace = text_at(out, parts->spec, "targetNamespace");
    app->destination = json_has(parts->spec, "kubeConfig") ? "(kubeConfig)" : NULL;
    app->is_automated = app->self_heals = !json_is_true(parts->spec, "suspend");
    app->prunes = app->is_automated && json_is_true(parts->spec, "prune");
    app->rewrites = true;
    app->is_paused = is_paused(parts);
    /* A parent puts back only the fields that its manifest declares. */
    char saved[TEXT_BYTES];
    read_text(json_member(parts->annotations, KUBE_PAUSED_POLICY), "", saved, sizeof(saved));
    if (json_type(parts->spec, "suspend") == JSON_FALSE ||
        json_type(json_span_text(saved), "suspend") == JSON_FALSE) {
        app->owner = find_deployer(out, parts, true);
    }
}

static struct evt_kube_managed *decode_autoscaler(struct kube_object *out,
                                                  const struct kube_parts *parts)
{
    struct evt_kube_managed *managed = &out->event.u.kube_managed;
    char kind[TEXT_BYTES], name[TEXT_BYTES];
    read_text(parts->spec, "scaleTargetRef.kind", kind, sizeof(kind));
    read_text(parts->spec, "scaleTargetRef.name", name, sizeof(name));
    managed->targets = store_pair(out, kind[0] != '\0' ? kind : "Deployment", name);
    managed->deployer = find_deployer(out, parts, false);
    managed->is_paused = is_paused(parts);
    return managed;
}

static void decode_hpa(struct kube_object *out, const struct kube_parts *parts)
{
    struct evt_kube_managed *managed = decode_autoscaler(out, parts);
    managed->least = count_at(parts->spec, "minReplicas", 1);
    managed->most = count_at(parts->spec, "maxReplicas", 0);
    managed->is_passive = find_owner(out, parts, "ScaledObject") != NULL;
}

static void decode_scaled_object(struct kube_object *out, const struct kube_parts *parts)
{
    struct evt_kube_managed *managed = decode_autoscaler(out, parts);
    char pinned[24];
    read_text(json_member(parts->annotations, KEDA_PAUSED_REPLICAS), "", pinned, sizeof(pinned));
    managed->is_pinned = pinned[0] != '\0';
    managed->least =
        count_at(parts->spec, "idleReplicaCount", count_at(parts->spec, "minReplicaCount", 0));
    managed->unpinned_most = count_at(parts->spec, "maxReplicaCount", KEDA_DEFAULT_MOST);
    managed->most =
        managed->is_pinned ? count_at(json_span_text(pinned), "", 0) : managed->unpinned_most;
    managed->has_keda_pause = kube_has_keda_pause(parts->annotations);
    managed->has_saved_pause = json_member(parts->annotations, KUBE_SAVED_PAUSE).length > 0;
}

/* ---- External Secrets ---- */

static void decode_external_secret(struct kube_object *out, const struct kube_parts *parts)
{
    struct evt_kube_secret *secret = &out->event.u.kube_secret;
    struct json_span ready = find_condition(parts, "Ready");
    struct json_reader interval = json_reader(json_get(parts->spec, "refreshInterval"));
    secret->is_ready = json_is_text(ready, "status", "True");
    secret->reason = text_at(out, ready, "reason");
    secret->store = text_at(out, parts->spec, "secretStoreRef.name");
    secret->refreshed_at_ns = time_at(parts->status, "refreshTime");
    secret->refresh_interval_ns = DEFAULT_REFRESH_NS;
    (void)json_read_duration(&interval, &secret->refresh_interval_ns);
    if (json_is_text(parts->spec, "refreshPolicy", "CreatedOnce") ||
        json_is_text(parts->spec, "refreshPolicy", "OnChange")) {
        secret->refresh_interval_ns = 0;
    }
}

static void decode_secret_store(struct kube_object *out, const struct kube_parts *parts)
{
    struct json_span ready = find_condition(parts, "Ready");
    out->event.u.kube_secret_store.is_ready = json_is_text(ready, "status", "True");
    out->event.u.kube_secret_store.reason = text_at(out, ready, "reason");
}

/* ---- gateways, NACK and external-dns ---- */

static void add_port(struct words *ports, struct json_span from, const char *number_path,
                     const char *protocol_path)
{
    char protocol[16];
    char port[48];
    read_text(from, protocol_path, protocol, sizeof(protocol));
    snprintf(port, sizeof(port), "%" PRId64 "/%s", count_at(from, number_path, 0), protocol);
    add_word(ports, port);
}

static void decode_gateway(struct kube_object *out, const struct kube_parts *parts)
{
    struct words hosts = {0};
    struct words ports = {0};
    for (struct json_list servers = json_list(parts->spec, "servers");
         json_list_object(&servers);) {
        add_port(&ports, servers.item, "port.number", "port.protocol");
        add_words(&hosts, servers.item, "hosts", "");
    }
    out->event.u.kube_gateway.hosts = store_words(out, &hosts);
    out->event.u.kube_gateway.ports = store_words(out, &ports);
}

static void decode_api_gateway(struct kube_object *out, const struct kube_parts *parts)
{
    struct words ports = {0};
    for (struct json_list list = json_list(parts->spec, "listeners"); json_list_object(&list);) {
        add_port(&ports, list.item, "port", "protocol");
    }
    out->event.u.kube_gateway.hosts = words_at(out, parts->spec, "listeners", "hostname");
    out->event.u.kube_gateway.ports = store_words(out, &ports);
}

static void decode_nack_stream(struct kube_object *out, const struct kube_parts *parts)
{
    out->event.u.kube_managed.targets = text_at(out, parts->spec, "name");
    out->event.u.kube_managed.is_passive = json_is_true(parts->spec, "preventUpdate");
}

static void decode_nack_consumer(struct kube_object *out, const struct kube_parts *parts)
{
    out->event.u.kube_managed.targets = text_at(out, parts->spec, "streamName");
}

static void decode_nack_bucket(struct kube_object *out, const struct kube_parts *parts)
{
    char stream[TEXT_BYTES + 4], bucket[TEXT_BYTES];
    read_text(parts->spec, "bucket", bucket, sizeof(bucket));
    snprintf(stream, sizeof(stream), "%s_%s",
             kube_object_ref(out)->kind == KUBE_NACK_KEY_VALUE ? "KV" : "OBJ", bucket);
    out->event.u.kube_managed.targets = store(out, stream);
}

static void decode_nack_deployment(struct kube_object *out, const struct kube_parts *parts)
{
    struct evt_kube_managed *managed = &out->event.u.kube_managed;
    managed->least = managed->most = count_at(parts->spec, "replicas", 1);
    managed->targets = words_at(out, parts->spec, "template.spec.containers", "image");
    managed->deployer = find_deployer(out, parts, false);
    managed->is_paused = is_paused(parts);
}

static void decode_dns_endpoint(struct kube_object *out, const struct kube_parts *parts)
{
    out->event.u.kube_managed.targets = words_at(out, parts->spec, "endpoints", "dnsName");
}

/* ---- any kind ---- */

/* clang-format off */
static const struct kube_resource resources[KUBE_KINDS] = {
    [KUBE_NODE] = {"", "nodes", {"v1"},
        KUBE_SCOPE_CLUSTER, false, EVT_KUBE_NODE, decode_node},
    [KUBE_DEPLOYMENT] = {"apps", "deployments", {"v1"},
        KUBE_SCOPE_NAMED_NAMESPACES, false, EVT_KUBE_WORKLOAD, decode_workload},
    [KUBE_STATEFULSET] = {"apps", "statefulsets", {"v1"},
        KUBE_SCOPE_NAMED_NAMESPACES, false, EVT_KUBE_WORKLOAD, decode_workload},
    [KUBE_BACKUP] = {"velero.io", "backups", {"v1"},
        KUBE_SCOPE_VELERO, true, EVT_KUBE_BACKUP, decode_backup},
    [KUBE_BACKUP_LOCATION] = {"velero.io", "backupstoragelocations", {"v1"},
        KUBE_SCOPE_VELERO, true, EVT_KUBE_LOCATION, decode_location},
    [KUBE_APPLICATION] = {"argoproj.io", "applications", {"v1alpha1"},
        KUBE_SCOPE_ARGOCD, true, EVT_KUBE_APP, decode_application},
    [KUBE_EXTERNAL_SECRET] = {"external-secrets.io", "externalsecrets", {"v1", "v1beta1"},
        KUBE_SCOPE_NAMED_NAMESPACES, true, EVT_KUBE_SECRET, decode_external_secret},
    [KUBE_GATEWAY] = {"networking.istio.io", "gateways", {"v1", "v1beta1", "v1alpha3"},
        KUBE_SCOPE_ALL_NAMESPACES, true, EVT_KUBE_GATEWAY, decode_gateway},
    [KUBE_NACK_STREAM] = {"jetstream.nats.io", "streams", {"v1beta2", "v1beta1"},
        KUBE_SCOPE_ALL_NAMESPACES, true, EVT_KUBE_MANAGED, decode_nack_stream},
    [KUBE_DNS_ENDPOINT] = {"externaldns.k8s.io", "dnsendpoints", {"v1alpha1"},
        KUBE_SCOPE_ALL_NAMESPACES, true, EVT_KUBE_MANAGED, decode_dns_endpoint},
    [KUBE_SCHEDULE] = {"velero.io", "schedules", {"v1"},
        KUBE_SCOPE_VELERO, true, EVT_KUBE_SCHEDULE, decode_schedule},
    [KUBE_RESTORE] = {"velero.io", "restores", {"v1"},
        KUBE_SCOPE_VELERO, true, EVT_KUBE_RESTORE, decode_restore},
    [KUBE_SECRET_STORE] = {"external-secrets.io", "secretstores", {"v1", "v1beta1"},
        KUBE_SCOPE_NAMED_NAMESPACES, true, EVT_KUBE_SECRET_STORE, decode_secret_store},
    [KUBE_CLUSTER_SECRET_STORE] = {"external-secrets.io", "clustersecretstores", {"v1", "v1beta1"},
        KUBE_SCOPE_CLUSTER, true, EVT_KUBE_SECRET_STORE, decode_secret_store},
    [KUBE_ROLLOUT] = {"argoproj.io", "rollouts", {"v1alpha1"},
        KUBE_SCOPE_NAMED_NAMESPACES, true, EVT_KUBE_WORKLOAD, decode_workload},
    [KUBE_APPLICATION_SET] = {"argoproj.io", "applicationsets", {"v1alpha1"},
        KUBE_SCOPE_ARGOCD, true, EVT_KUBE_APP, decode_application_set},
    [KUBE_KUSTOMIZATION] = {"kustomize.toolkit.fluxcd.io", "kustomizations", {"v1"},
        KUBE_SCOPE_ALL_NAMESPACES, true, EVT_KUBE_APP, decode_flux},
    [KUBE_HELM_RELEASE] = {"helm.toolkit.fluxcd.io", "helmreleases", {"v2"},
        KUBE_SCOPE_ALL_NAMESPACES, true, EVT_KUBE_APP, decode_flux},
    [KUBE_HPA] = {"autoscaling", "horizontalpodautoscalers", {"v2"},
        KUBE_SCOPE_NAMED_NAMESPACES, false, EVT_KUBE_MANAGED, decode_hpa},
    [KUBE_SCALED_OBJECT] = {"keda.sh", "scaledobjects", {"v1alpha1"},
        KUBE_SCOPE_NAMED_NAMESPACES, true, EVT_KUBE_MANAGED, decode_scaled_object},
    [KUBE_NACK_CONSUMER] = {"jetstream.nats.io", "consumers", {"v1beta2", "v1beta1"},
        KUBE_SCOPE_ALL_NAMESPACES, true, EVT_KUBE_MANAGED, decode_nack_consumer},
    [KUBE_NACK_KEY_VALUE] = {"jetstream.nats.io", "keyvalues", {"v1beta2"},
        KUBE_SCOPE_ALL_NAMESPACES, true, EVT_KUBE_MANAGED, decode_nack_bucket},
    [KUBE_NACK_OBJECT_STORE] = {"jetstream.nats.io", "objectstores", {"v1beta2"},
        KUBE_SCOPE_ALL_NAMESPACES, true, EVT_KUBE_MANAGED, decode_nack_bucket},
    [KUBE_NACK_DEPLOYMENT] = {"apps", "deployments", {"v1"},
        KUBE_SCOPE_NACK, false, EVT_KUBE_MANAGED, decode_nack_deployment},
    [KUBE_API_GATEWAY] = {"gateway.networking.k8s.io", "gateways", {"v1", "v1beta1"},
        KUBE_SCOPE_ALL_NAMESPACES, true, EVT_KUBE_GATEWAY, decode_api_gateway},
};
/* clang-format on */

static const struct json_field metadata_fields[] = {
    {"name", JSON_AS_SPAN(struct kube_parts, name)},
    {"namespace", JSON_AS_SPAN(struct kube_parts, namespace)},
    {"resourceVersion", JSON_AS_SPAN(struct kube_parts, version)},
    {"labels", JSON_AS_SPAN(struct kube_parts, labels)},
    {"annotations", JSON_AS_SPAN(struct kube_parts, annotations)},
    {"ownerReferences", JSON_AS_SPAN(struct kube_parts, owners)},
    {"managedFields", JSON_AS_SPAN(struct kube_parts, managers)},
    {0},
};

static const struct json_field object_fields[] = {
    {"metadata", JSON_AS_OBJECT(metadata_fields)},
    {"spec", JSON_AS_SPAN(struct kube_parts, spec)},
    {"status", JSON_AS_SPAN(struct kube_parts, status)},
    {0},
};

const struct kube_resource *kube_resource(enum kube_kind kind)
{
    return &resources[kind];
}

struct kube_ref *kube_object_ref(struct kube_object *object)
{
    return &object->event.u.kube_gone.ref;
}

/* An identifier that is truncated could name another object, so it counts as missing. */
static bool read_identifier(struct json_span value, char *out, size_t out_bytes)
{
    if (!json_get_text(value, "", out, out_bytes)) {
        out[0] = '\0';
    }
    return out[0] != '\0';
}

bool kube_object_read(struct json_reader *in, enum kube_kind kind, struct kube_object *out)
{
    const struct kube_resource *resource = kube_resource(kind);
    struct kube_parts parts = {0};
    bool is_valid = json_read_object(in, object_fields, &parts);
    (void)read_identifier(parts.version, out->version, sizeof(out->version));
    is_valid = read_identifier(parts.name, out->name, sizeof(out->name)) && is_valid;
    out->namespace[0] = '\0';
    if (resource->scope != KUBE_SCOPE_CLUSTER) {
        is_valid =
            read_identifier(parts.namespace, out->namespace, sizeof(out->namespace)) && is_valid;
    }
    if (!is_valid) {
        return false;
    }
    memset(&out->event, 0, sizeof(out->event));
    out->text_bytes = 0;
    out->event.type = resource->type;
    *kube_object_ref(out) =
        (struct kube_ref){.kind = kind,
                          .namespace = out->namespace[0] != '\0' ? out->namespace : NULL,
                          .name = out->name};
    resource->decode(out, &parts);
    return true;
}

uint64_t kube_object_digest(const struct kube_object *object)
{
    const struct event_info *info = event_info(object->event.type);
    uint64_t hash = HASH_SEED;
    for (size_t i = 0; i < info->field_count; i++) {
        const char *value = (const char *)&object->event + info->fields[i].offset;
        const char *text = NULL;
        switch (info->fields[i].kind) {
        case FIELD_BOOL:
            hash = hash_bytes(hash, value, sizeof(bool));
            break;
        case FIELD_ENUM:
            hash = hash_bytes(hash, value, sizeof(int));
            break;
        case FIELD_I64:
        case FIELD_U64:
            hash = hash_bytes(hash, value, sizeof(int64_t));
            break;
        case FIELD_TEXT:
            memcpy(&text, value, sizeof(text));
            hash = hash_text(hash, text);
            break;
        }
    }
    return hash;
}
