/*
 * setup_rbac.c - the Kubernetes permissions that farshore uses, and their manifests.
 *
 * How:   one table has every rule. Each identity gets a ClusterRole, and a Role in each namespace that
 *        a rule is limited to.
 * Rules: no Secrets, no delete and no wildcard. A Role cannot be created in a namespace that does not
 *        exist, so the rules for Velero and Argo CD are limited to their namespaces only if the
 *        configuration has a section for them.
 * See:   docs/tasks/kubernetes.md "Kubernetes permissions"; tests/integration/kubernetes/set_up.py
 */
#include "farshore/setup/setup_rbac.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/config/config_kube.h"
#include "farshore/config/config_schema.h"

#define RBAC_GROUP "rbac.authorization.k8s.io"
#define OWN_NAMESPACE "farshore"
#define WATCH "list, watch"

enum identity {
    VIEW,
    OPERATOR
};

static const char *const role_names[] = {[VIEW] = "farshore-view",
                                         [OPERATOR] = "farshore-operator"};

enum scope {
    CLUSTER,
    WORKLOADS,
    VELERO,
    ARGOCD,
    NACK
};

struct rule {
    enum identity identity;
    enum scope scope;
    const char *group, *resources, *verbs;
};

/* The operator's session watches with the read-only context, so it needs none of those rules. */
static const struct rule rules[] = {
    {VIEW, CLUSTER, "", "nodes", WATCH},
    {VIEW, CLUSTER, "external-secrets.io", "clustersecretstores", WATCH},
    {VIEW, CLUSTER, "networking.istio.io", "gateways", WATCH},
    {VIEW, CLUSTER, "jetstream.nats.io", "streams, consumers, keyvalues, objectstores", WATCH},
    {VIEW, CLUSTER, "gateway.networking.k8s.io", "gateways", WATCH},
    {VIEW, CLUSTER, "kustomize.toolkit.fluxcd.io", "kustomizations", WATCH},
    {VIEW, CLUSTER, "helm.toolkit.fluxcd.io", "helmreleases", WATCH},
    {VIEW, CLUSTER, "externaldns.k8s.io", "dnsendpoints", WATCH},
    {VIEW, WORKLOADS, "apps", "deployments, statefulsets", WATCH},
    {VIEW, WORKLOADS, "argoproj.io", "rollouts", WATCH},
    {VIEW, WORKLOADS, "autoscaling", "horizontalpodautoscalers", WATCH},
    {VIEW, WORKLOADS, "keda.sh", "scaledobjects", WATCH},
    {VIEW, WORKLOADS, "external-secrets.io", "externalsecrets, secretstores", WATCH},
    {VIEW, VELERO, "velero.io", "backups, backupstoragelocations, restores, schedules", WATCH},
    {VIEW, ARGOCD, "argoproj.io", "applications, applicationsets", WATCH},
    {VIEW, NACK, "apps", "deployments", WATCH},
    {OPERATOR, CLUSTER, "kustomize.toolkit.fluxcd.io", "kustomizations", "get, patch"},
    {OPERATOR, CLUSTER, "helm.toolkit.fluxcd.io", "helmreleases", "get, patch"},
    {OPERATOR, WORKLOADS, "apps", "deployments, statefulsets", "get"},
    {OPERATOR, WORKLOADS, "apps", "deployments/scale, statefulsets/scale", "patch"},
    {OPERATOR, WORKLOADS, "argoproj.io", "rollouts", "get"},
    {OPERATOR, WORKLOADS, "argoproj.io", "rollouts/scale", "patch"},
    {OPERATOR, WORKLOADS, "autoscaling", "horizontalpodautoscalers", "get, patch"},
    {OPERATOR, WORKLOADS, "keda.sh", "scaledobjects", "get, patch"},
    {OPERATOR, WORKLOADS, "", "pods", "list"}, /* to report why a pod is not Ready */
    {OPERATOR, WORKLOADS, "external-secrets.io", "externalsecrets", "get, patch"},
    {OPERATOR, VELERO, "velero.io", "backupstoragelocations", "get, patch"},
    {OPERATOR, VELERO, "velero.io", "restores", "get, create"},
    {OPERATOR, ARGOCD, "argoproj.io", "applications", "get, patch"},
    {OPERATOR, ARGOCD, "argoproj.io", "applicationsets", "get, patch"},
    {OPERATOR, NACK, "apps", "deployments", "get, patch"},
};

struct writer {
    struct strbuf *out;
    const struct config_kubernetes *kube;
    enum identity identity;
    char nack_namespace[CONFIG_NAMESPACE_BYTES]; /* "" none */
    struct strbuf subjects;                      /* the entries of a binding */
};

static bool is_listed(const struct config_list *list, const char *text)
{
    for (size_t i = 0; i < list->count; i++) {
        if (text_equal(((const char *const *)list->rows)[i], text)) {
            return true;
        }
    }
    return false;
}

/* NULL is the whole cluster, here and below. */
static const char *namespace_of(const struct config_kubernetes *kube, enum scope scope)
{
    if (scope == VELERO && kube->velero.place.line != 0) {
        return kube->velero.namespace;
    }
    return scope == ARGOCD && kube->argocd.place.line != 0 ? kube->argocd.namespace : NULL;
}

static void put_rule(const struct writer *writer, const struct rule *rule, struct strbuf *out)
{
    const struct config_list *names = &writer->kube->argocd.applications;
    strbuf_printf(out, "  - apiGroups: [\"%s\"]\n    resources: [%s]\n    verbs: [%s]\n",
                  rule->group, rule->resources, rule->verbs);
    if (rule->identity == OPERATOR && rule->scope == NACK) {
        strbuf_printf(out, "    resourceNames: [\"%s\"]\n", strchr(writer->kube->nack, '/') + 1);
    }
    if (rule->identity == OPERATOR && text_equal(rule->resources, "applications") &&
        names->count > 0) {
        for (size_t i = 0; i < names->count; i++) {
            strbuf_put(out, i == 0 ? "    resourceNames: [" : ", ");
            strbuf_put_json(out, ((const char *const *)names->rows)[i]);
        }
        strbuf_put(out, "]\n");
    }
}

static void put_head(const struct writer *writer, const char *kind, const char *suffix,
                     const char *namespace)
{
    strbuf_printf(writer->out,
                  "---\napiVersion: " RBAC_GROUP "/v1\nkind: %s%s\nmetadata:\n  name: %s\n", kind,
                  suffix, role_names[writer->identity]);
    if (namespace != NULL) {
        strbuf_printf(writer->out, "  namespace: \"%s\"\n", namespace);
    }
}

/* A role and its binding; nothing if no rule belongs there. */
static void put_role(const struct writer *writer, const char *namespace)
{
    const char *kind = namespace != NULL ? "Role" : "ClusterRole";
    TEXT_BUF(lines);
    for (const struct rule *rule = rules; rule < rules + ARRAY_COUNT(rules); rule++) {
        bool belongs = rule->scope == WORKLOADS ? is_listed(&writer->kube->namespaces, namespace)
                       : rule->scope == NACK
                           ? text_equal(writer->nack_namespace, namespace)
                           : text_equal(namespace_of(writer->kube, rule->scope), namespace);
        if (rule->identity == writer->identity && belongs) {
            put_rule(writer, rule, &lines);
        }
    }
    if (namespace == NULL) { /* every user has these by default, but a cluster may remove that */
        strbuf_put(&lines,
                   writer->identity == VIEW
                       ? "  - nonResourceURLs: [/api, /apis, /readyz, /version]\n"
                         "    verbs: [get]\n"
                       : "  - apiGroups: [\"authorization.k8s.io\"]\n"
                         "    resources: [selfsubjectaccessreviews]\n    verbs: [create]\n");
    }
    if (lines.length > 0) {
        put_head(writer, kind, "", namespace);
        strbuf_printf(writer->out, "rules:\n%s", lines.text);
        put_head(writer, kind, "Binding", namespace);
        strbuf_printf(writer->out,
                      "roleRef: {apiGroup: " RBAC_GROUP ", kind: %s, name: %s}\nsubjects:\n%s",
                      kind, role_names[writer->identity], writer->subjects.text);
    }
    writer->out->has_failed = writer->out->has_failed || lines.has_failed;
}

static void put_roles(const struct writer *writer)
{
    const struct config_list *namespaces = &writer->kube->namespaces;
    const char *velero = namespace_of(writer->kube, VELERO);
    const char *argocd = namespace_of(writer->kube, ARGOCD);
    put_role(writer, NULL);
    for (size_t i = 0; i < namespaces->count; i++) {
        put_role(writer, ((const char *const *)namespaces->rows)[i]);
    }
    if (velero != NULL && !is_listed(namespaces, velero)) {
        put_role(writer, velero);
    }
    if (argocd != NULL && !is_listed(namespaces, argocd) && !text_equal(argocd, velero)) {
        put_role(writer, argocd);
    }
    const char *nack = writer->nack_namespace;
    if (nack[0] != '\0' && !is_listed(namespaces, nack) && !text_equal(nack, velero) &&
        !text_equal(nack, argocd)) {
        put_role(writer, nack);
    }
}

static bool put_subject(struct strbuf *out, const char *text)
{
    const char *colon = strchr(text, ':');
    const char *name = colon != NULL ? colon + 1 : "";
    bool is_user = strncmp(text, "user:", 5) == 0;
    if ((is_user || strncmp(text, "group:", 6) == 0) &&
        config_value_problem(KIND_TEXT, name, strlen(name)) == NULL) {
        strbuf_printf(
            out, "  - {apiGroup: " RBAC_GROUP ", kind: %s, name: ", is_user ? "User" : "Group");
        strbuf_put_json(out, name);
        strbuf_put(out, "}\n");
        return true;
    }
    if (strncmp(text, "serviceaccount:", 15) != 0 ||
        config_value_problem(KIND_WORKLOAD, name, strlen(name)) != NULL) {
        return false;
    }
    size_t slash = strcspn(name, "/");
    strbuf_printf(out, "  - {kind: ServiceAccount, namespace: \"%.*s\", name: \"%s\"}\n",
                  (int)slash, name, name + slash + 1);
    return true;
}

static enum fs_status put_identity(struct strbuf *out, const struct config *config,
                                   enum identity identity, const struct option_list *subjects,
                                   struct err *err)
{
    struct writer writer = {.out = out, .kube = &config->kubernetes, .identity = identity};
    enum fs_status status = ST_OK;
    config_kube_nack_namespace(config, writer.nack_namespace);
    strbuf_init(&writer.subjects, alloc_heap());
    for (size_t i = 0; i < subjects->count; i++) {
        if (!put_subject(&writer.subjects, subjects->rows[i])) {
            status = err_set(err, ST_INVALID,
                             "%s needs user:NAME, group:NAME or serviceaccount:NAMESPACE/NAME",
                             identity == VIEW ? "--view-subject" : "--operate-subject");
        }
    }
    if (subjects->count == 0) {
        strbuf_printf(out,
                      "---\napiVersion: v1\nkind: ServiceAccount\nmetadata:\n  name: %s\n"
                      "  namespace: " OWN_NAMESPACE "\n",
                      role_names[identity]);
        strbuf_printf(&writer.subjects,
                      "  - {kind: ServiceAccount, namespace: " OWN_NAMESPACE ", name: %s}\n",
                      role_names[identity]);
    }
    put_roles(&writer);
    out->has_failed = out->has_failed || writer.subjects.has_failed;
    strbuf_destroy(&writer.subjects);
    return status;
}

enum fs_status setup_rbac_put(struct strbuf *out, const struct config *config,
                              const struct setup_rbac_subjects *subjects, struct err *err)
{
    strbuf_put(
        out,
        "# Apply this to each region's cluster, in which the configured namespaces must exist:\n"
        "#   farshore config rbac | kubectl --context ADMIN apply -f -\n"
        "# farshore-view is for `context`, and farshore-operator for `operate_context`.\n");
    if (subjects->view.count == 0 || subjects->operate.count == 0) {
        strbuf_put(out,
                   "---\napiVersion: v1\nkind: Namespace\nmetadata:\n  name: " OWN_NAMESPACE "\n");
    }
    TRY(put_identity(out, config, VIEW, &subjects->view, err));
    return put_identity(out, config, OPERATOR, &subjects->operate, err);
}
