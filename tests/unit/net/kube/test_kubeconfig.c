/*
 * test_kubeconfig.c - the messages and limits of the kubeconfig reader, NO_PROXY, and ExecCredential.
 *
 * tests/integration/kubernetes/client.py compares valid files with kubectl.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/net/kube.h"
#include "net/kube/kube_credentials.h"
#include "net/kube/kube_endpoint.h"
#include "net/kube/kube_yaml.h"

#define CONTEXT "current-context: c\ncontexts: [{name: c, context: {cluster: k, user: u}}]\n"
#define CLUSTER(keys) CONTEXT "users: [{name: u}]\nclusters: [{name: k, cluster: {" keys "}}]\n"
#define USER(keys)                                                                                 \
    CONTEXT "clusters: [{name: k, cluster: {server: https://k}}]\n"                                \
            "users: [{name: u, user: {" keys "}}]\n"
#define V1 "client.authentication.k8s.io/v1"
#define CREDENTIAL(status)                                                                         \
    "{\"kind\":\"ExecCredential\",\"apiVersion\":\"" V1 "\",\"status\":" status "}"

static struct err open_text(const char *text)
{
    struct kubeconfig_file file = {.path = "dir/config"};
    struct kubeconfig config = {0};
    struct kube_endpoint endpoint;
    struct err err = {0};
    strbuf_init(&file.json, alloc_heap());
    if (kube_yaml_to_json(text, strlen(text), &file.json, &err) == ST_OK &&
        kubeconfig_select(&config, &file, 1, NULL, &err) == ST_OK) {
        (void)kube_endpoint_init(&endpoint, &config, &err);
    }
    kubeconfig_destroy(&config);
    strbuf_destroy(&file.json);
    return err;
}

static void a_mistake_is_named_without_its_value(void **state)
{
    static const char *const cases[][2] = {
        {"", "no current-context"},
        {"hunter2", "not a kubeconfig"},
        {"kind: Secret", "not a kubeconfig"},
        {"a: *hunter2", "line 1: an alias (*name) has no anchor"},
        {"a: &x [*x]", "inside the value"},
        {"a: \"hunter\\0\"", "zero byte"},
        {"? [a]\n: b", "a key must be a string"},
        {"current-context: c\ncontexts: {c: d}", "contexts must be a list"},
        {"current-context: d\ncontexts: [{name: a}, {name: \"b\\e\"}]",
         "context \"d\" is not in dir/config, which has a, b\\x1b"},
        {"current-context: c\ncontexts: [{name: c}, {name: c}]", "defined twice"},
        {"current-context: c\ncontexts: [{name: c}]", "context \"c\": cluster is missing"},
        {CONTEXT, "cluster \"k\" is not in dir/config, which has no clusters"},
        {CLUSTER(""), "server is missing"},
        {CLUSTER("server: k:6443"), "server must be a URL"},
        {CLUSTER("server: \"https://me:hunter2@k\""), "without a login"},
        {CLUSTER("server: https://k, tls-server-name: \"a/b\""), "must be a host name"},
        {CLUSTER("server: https://k, proxy-url: \"ftp://me:hunter2@p\""), "proxy-url must be"},
        {CLUSTER("server: https://k, insecure-skip-tls-verify: maybe"), "true or false"},
        {CLUSTER("server: https://k, certificate-authority-data: DATA+OMITTED"), "as base64"},
        {USER("token: [hunter2]"), "dir/config: user \"u\": token must be a single value"},
        {USER("token: hunter2, username: me"), "remove one"},
        {USER("client-certificate: c.pem"), "needs client-key"},
        {USER("client-key-data: hunter2"), "as base64"},
        {USER("as-groups: [admins]"), "need \"as\""},
        {USER("as: me, as-user-extra: {scope: [view]}"), "as-user-extra is not supported"},
        {USER("exec: {command: aws, apiVersion: " V1 "alpha1}"), "exec.apiVersion must be"},
        {USER("exec: {apiVersion: " V1 "}"), "exec.command is missing"},
        {USER("exec: {command: aws, apiVersion: " V1 ", env: [A=hunter2]}"), "each with a name"},
    };
    (void)state;
    assert_int_equal(open_text(USER("token: hunter2")).status, ST_OK);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct err err = open_text(cases[i][0]);
        if (strstr(err.text, cases[i][1]) == NULL || strstr(err.text, "hunter") != NULL) {
            fail_msg("%s: %s", cases[i][0], err.text);
        }
    }
}

static void aliases_and_nesting_are_bounded(void **state)
{
    struct strbuf text;
    (void)state;
    strbuf_init(&text, alloc_heap());
    strbuf_put(&text, "a0: &a0 [value]\n");
    for (int i = 0; i < 28; i++) {
        strbuf_printf(&text, "a%d: &a%d [*a%d, *a%d]\n", i + 1, i + 1, i, i);
    }
    struct err err = open_text(text.text);
    assert_non_null(strstr(err.text, "more than 16 MiB"));
    strbuf_reset(&text);
    for (int i = 0; i < 100; i++) {
        strbuf_put(&text, "- ");
    }
    err = open_text(text.text);
    assert_non_null(strstr(err.text, "deeper than 32"));
    strbuf_destroy(&text);
}

static void no_proxy_matches_domains_ports_and_networks(void **state)
{
    static const struct {
        const char *host, *no_proxy;
        bool is_skipped;
    } cases[] = {
        {"localhost", NULL, true},
        {"127.8.0.1", "", true},
        {"::1", NULL, true},
        {"api.example.org", NULL, false},
        {"api.example.org", "*", true},
        {"api.example.org", "other.org, EXAMPLE.org", true},
        {"api.example.org", "ample.org,,", false},
        {"api.example.org", "*.example.org", true},
        {"example.org", ".example.org", false},
        {"example.org", "example.org:443", true},
        {"example.org", "example.org:80", false},
        {"192.0.2.130", "192.0.2.128/25", true},
        {"192.0.2.127", "192.0.2.128/25,2.127,192.0.2.0/33", false},
        {"2001:db8::1", "2001:db8::/32", true},
        {"2001:db8::1", "[2001:db8:0::1]:443", true},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        if (kube_endpoint_skips_proxy(cases[i].host, "443", cases[i].no_proxy) !=
            cases[i].is_skipped) {
            fail_msg("case %zu, %s", i, cases[i].host);
        }
    }
}

static void an_exec_credential_is_checked_and_never_quoted(void **state)
{
    static const char *const cases[][2] = {
        {CREDENTIAL("{\"token\":\"hunter2\",\"expirationTimestamp\":\"1970-01-01T00:01:00Z\"}"),
         ""},
        {CREDENTIAL("{\"token\":\"hunter2\",\"expirationTimestamp\":\"9999-12-31T23:59:59Z\"}"),
         ""},
        {"hunter2", "not an ExecCredential"},
        {CREDENTIAL("null"), "no token"},
        {CREDENTIAL("{\"token\":\"hunter2\\r\\nHost: b\"}"), "line break"},
        {CREDENTIAL("{\"token\":\"hunter2\",\"expirationTimestamp\":\"soon\"}"), "RFC 3339"},
        {CREDENTIAL("{\"clientKeyData\":\"hunter2\"}"), "not a PEM certificate"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct kube_credentials credentials;
        struct err err = {0};
        kube_credentials_init(&credentials);
        enum fs_status status =
            kube_credentials_parse(&credentials, cases[i][0], strlen(cases[i][0]), V1, &err);
        assert_int_equal(status, cases[i][1][0] == '\0' ? ST_OK : ST_INVALID);
        assert_non_null(strstr(err.text, cases[i][1]));
        assert_null(strstr(err.text, "hunter"));
        assert_int_equal(credentials.expires_at_ns, i == 0 ? NS_PER_MINUTE : 0);
        kube_credentials_destroy(&credentials);
    }
}

static void query_values_are_escaped(void **state)
{
    struct strbuf out;
    (void)state;
    strbuf_init(&out, alloc_heap());
    kube_put_escaped(&out, "a-1_+/= ä");
    assert_string_equal(out.text, "a-1_%2B%2F%3D%20%C3%A4");
    strbuf_destroy(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mistake_is_named_without_its_value),
        cmocka_unit_test(aliases_and_nesting_are_bounded),
        cmocka_unit_test(no_proxy_matches_domains_ports_and_networks),
        cmocka_unit_test(an_exec_credential_is_checked_and_never_quoted),
        cmocka_unit_test(query_values_are_escaped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
