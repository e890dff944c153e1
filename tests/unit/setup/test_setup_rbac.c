/*
 * test_setup_rbac.c - the roles of `farshore config rbac` allow what farshore reads and changes, and no more.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/plan/plan_kube.h"
#include "farshore/feeds/kube_object.h"
#include "farshore/setup/setup_rbac.h"

#define VIEW "farshore-view"
#define OPERATOR "farshore-operator"

static struct strbuf yaml;

static void print_roles(const char *keys)
{
    static struct config_problems problems;
    struct config config;
    struct err err = {0};
    char text[512];
    (void)snprintf(text, sizeof(text),
                   "version: 1\nregions:\n"
                   "  - {name: a, role: primary, nats: {urls: [nats://a]}}\n"
                   "  - {name: b, role: standby, nats: {urls: [nats://b]}}\n"
                   "kubernetes: {clusters: [{region: a, context: x}], namespaces: [shop], %s}\n",
                   keys);
    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    strbuf_reset(&yaml);
    assert_int_equal(setup_rbac_put(&yaml, &config, &(struct setup_rbac_subjects){0}, &err), ST_OK);
    config_destroy(&config);
}

/* Is the word in the list that follows the key? */
static bool lists(const char *rule, const char *key, const char *word)
{
    const char *at = strstr(rule, key) + strlen(key);
    while (*at != ']') {
        size_t length = strcspn(at, ",]");
        if (length == strlen(word) && memcmp(at, word, length) == 0) {
            return true;
        }
        at += length + strspn(at + length, ", ");
    }
    return false;
}

/* The text after the verbs of the rule that allows the request; NULL if none does. */
static const char *find_rule(const char *role, const char *namespace, const char *api,
                             const char *resource, const char *verb)
{
    char head[128], group[128];
    (void)snprintf(head, sizeof(head), "Role\nmetadata:\n  name: %s\n%s%s%srules:\n", role,
                   namespace != NULL ? "  namespace: \"" : "", namespace != NULL ? namespace : "",
                   namespace != NULL ? "\"\n" : "");
    (void)snprintf(group, sizeof(group), "apiGroups: [\"%.*s\"]", (int)strcspn(api, "/"), api);
    const char *at = strstr(yaml.text, head), *end = at != NULL ? strstr(at, "---") : NULL;
    assert_true(at == NULL || strstr(at + 1, head) == NULL); /* a second would replace the first */
    while (at != NULL && (at = strstr(at + 1, group)) != NULL && at < end) {
        if (lists(at, "resources: [", resource) && lists(at, "verbs: [", verb)) {
            return strchr(strstr(at, "verbs: ["), '\n') + 1;
        }
    }
    return NULL;
}

/* Where the objects of a kind are; NULL: anywhere. */
static const char *namespace_of(enum kube_kind kind, const char *of_nack)
{
    const struct kube_resource *resource = kube_resource(kind);
    return resource->scope == KUBE_SCOPE_NAMED_NAMESPACES ? "shop"
           : resource->scope == KUBE_SCOPE_VELERO         ? "velero"
           : resource->scope == KUBE_SCOPE_ARGOCD         ? "argocd"
           : resource->scope == KUBE_SCOPE_NACK           ? of_nack
                                                          : NULL;
}

static void assert_allowed(const char *role, const char *namespace, const char *api,
                           const char *resource, const char *verb)
{
    if (find_rule(role, namespace, api, resource, verb) == NULL) {
        fail_msg("%s cannot %s %s in:\n%s", role, verb, resource, yaml.text);
    }
}

static void assert_kind_is_allowed(enum kube_kind kind, const char *namespace)
{
    const struct kube_resource *read = kube_resource(kind);
    const struct kube_api api = kube_api_of(kind);
    char changed[64];
    assert_allowed(VIEW, namespace, read->group, read->plural, "list");
    assert_allowed(VIEW, namespace, read->group, read->plural, "watch");
    if (api.resource == NULL) {
        return;
    }
    (void)snprintf(changed, sizeof(changed), "%s%s", api.resource,
                   read->type == EVT_KUBE_WORKLOAD ? "/scale" : "");
    assert_allowed(OPERATOR, namespace, api.api, api.resource, "get");
    assert_allowed(OPERATOR, namespace, api.api, changed,
                   kind == KUBE_RESTORE ? "create" : "patch");
    assert_null(find_rule(VIEW, namespace, api.api, changed, "patch"));
}

static void every_kind_can_be_read_and_changed_wherever_nack_runs(void **state)
{
    static const char *const namespaces[] = {"nats", "shop", "velero", "argocd"};
    char keys[128];
    (void)state;
    for (size_t i = 0; i < sizeof(namespaces) / sizeof(namespaces[0]); i++) {
        (void)snprintf(keys, sizeof(keys),
                       "nack: %s/nack, velero: {namespace: velero}, argocd: {namespace: argocd}",
                       namespaces[i]);
        print_roles(keys);
        for (enum kube_kind kind = 0; kind < KUBE_KINDS; kind++) {
            assert_kind_is_allowed(kind, namespace_of(kind, namespaces[i]));
        }
    }
}

static bool begins_with(const char *text, const char *start)
{
    return text != NULL && strncmp(text, start, strlen(start)) == 0;
}

static void the_operator_changes_only_the_named_deployment_and_applications(void **state)
{
    (void)state;
    print_roles("nack: shop/nack, argocd: {applications: [web]}");
    assert_true(begins_with(find_rule(OPERATOR, "shop", "apps", "deployments", "patch"),
                            "    resourceNames: [\"nack\"]\n"));
    assert_true(begins_with(find_rule(OPERATOR, "argocd", "argoproj.io", "applications", "patch"),
                            "    resourceNames: [\"web\"]\n"));
    assert_false(
        begins_with(find_rule(OPERATOR, "argocd", "argoproj.io", "applicationsets", "patch"),
                    "    resourceNames"));
    print_roles("");
    assert_null(find_rule(OPERATOR, "shop", "apps", "deployments", "patch"));
    assert_null(strstr(yaml.text, "resourceNames"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_kind_can_be_read_and_changed_wherever_nack_runs),
        cmocka_unit_test(the_operator_changes_only_the_named_deployment_and_applications),
    };
    strbuf_init(&yaml, alloc_heap());
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    strbuf_destroy(&yaml);
    return failed;
}
