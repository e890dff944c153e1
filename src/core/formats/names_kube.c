/*
 * names_kube.c - the names of the Kubernetes enumerations, as recordings and JSON have them.
 */
#include "farshore/core/views/view_kube.h"

#define TABLE(table, list)                                                                         \
    const struct name_table table = {.words = (list), .count = sizeof(list) / sizeof((list)[0])}

static const char *const kinds[] = {
    [KUBE_NODE] = "Node",
    [KUBE_DEPLOYMENT] = "Deployment",
    [KUBE_STATEFULSET] = "StatefulSet",
    [KUBE_BACKUP] = "Backup",
    [KUBE_BACKUP_LOCATION] = "BackupStorageLocation",
    [KUBE_APPLICATION] = "Application",
    [KUBE_EXTERNAL_SECRET] = "ExternalSecret",
    [KUBE_GATEWAY] = "Gateway",
    [KUBE_NACK_STREAM] = "Stream",
    [KUBE_DNS_ENDPOINT] = "DNSEndpoint",
    [KUBE_SCHEDULE] = "Schedule",
    [KUBE_RESTORE] = "Restore",
    [KUBE_SECRET_STORE] = "SecretStore",
    [KUBE_CLUSTER_SECRET_STORE] = "ClusterSecretStore",
    [KUBE_ROLLOUT] = "Rollout",
    [KUBE_APPLICATION_SET] = "ApplicationSet",
    [KUBE_KUSTOMIZATION] = "Kustomization",
    [KUBE_HELM_RELEASE] = "HelmRelease",
    [KUBE_HPA] = "HPA",
    [KUBE_SCALED_OBJECT] = "ScaledObject",
    [KUBE_NACK_CONSUMER] = "Consumer",
    [KUBE_NACK_KEY_VALUE] = "KeyValue",
    [KUBE_NACK_OBJECT_STORE] = "ObjectStore",
    [KUBE_NACK_DEPLOYMENT] = "NACKDeployment",
    [KUBE_API_GATEWAY] = "APIGateway",
};
TABLE(names_kube_kind, kinds);

static const char *const api_states[] = {
    [KUBE_API_UNKNOWN] = "UNKNOWN",         [KUBE_API_OK] = "OK",
    [KUBE_API_NOT_READY] = "NOT READY",     [KUBE_API_UNAUTHORIZED] = "UNAUTHORIZED",
    [KUBE_API_UNREACHABLE] = "UNREACHABLE", [KUBE_API_ERROR] = "ERROR",
};
TABLE(names_kube_api_state, api_states);

static const char *const list_states[] = {
    [KUBE_LIST_UNKNOWN] = "unknown",
    [KUBE_LIST_OK] = "ok",
    [KUBE_LIST_NOT_INSTALLED] = "not installed",
    [KUBE_LIST_FORBIDDEN] = "forbidden",
    [KUBE_LIST_FAILED] = "failed",
};
TABLE(names_kube_list_state, list_states);

static const char *const workload_states[] = {
    [KUBE_WORKLOAD_UNKNOWN] = "unknown",
    [KUBE_WORKLOAD_MISSING] = "missing",
    [KUBE_WORKLOAD_STANDBY_ONLY] = "standby only",
    [KUBE_WORKLOAD_OTHER_IMAGE] = "other image",
    [KUBE_WORKLOAD_NOT_READY] = "not ready",
    [KUBE_WORKLOAD_SCALED_DOWN] = "scaled down",
    [KUBE_WORKLOAD_READY] = "ready",
};
TABLE(names_kube_workload_state, workload_states);

static const char *const controllers[] = {
    [KUBE_CONTROLLER_ARGOCD] = "Argo CD",
    [KUBE_CONTROLLER_EXTERNAL_DNS] = "external-dns",
    [KUBE_CONTROLLER_NACK] = "NACK",
    [KUBE_CONTROLLER_FLUX] = "Flux",
    [KUBE_CONTROLLER_AUTOSCALER] = "autoscaler",
    [KUBE_CONTROLLER_UNKNOWN] = "unknown controller",
};
TABLE(names_kube_controller, controllers);

static const char *const parts[] = {
    [KUBE_PART_API] = "api",
    [KUBE_PART_NODES] = "nodes",
    [KUBE_PART_WORKLOADS] = "workloads",
    [KUBE_PART_VELERO] = "velero",
    [KUBE_PART_ARGOCD] = "argocd",
    [KUBE_PART_SECRETS] = "external_secrets",
    [KUBE_PART_GATEWAYS] = "gateways",
};
TABLE(names_kube_part, parts);
