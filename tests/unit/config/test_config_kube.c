/*
 * test_config_kube.c - the `kubernetes` section: defaults, mistakes and `config show`.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/config/config.h"
#include "farshore/config/config_kube.h"

#define REGIONS                                                                                    \
    "version: 1\nregions:\n"                                                                       \
    "  - {name: a, role: primary, nats: {urls: [nats://a]}}\n"                                     \
    "  - {name: b, role: standby, nats: {urls: [nats://b]}}\n"
#define ONE "clusters: [{region: a, context: x}], "

static struct config_problems problems;

static enum fs_status parse(const char *keys, struct config *config)
{
    char text[1024];
    (void)snprintf(text, sizeof(text), REGIONS "kubernetes: {%s}\n", keys);
    return config_parse(text, strlen(text), config, &problems);
}

static void defaults_are_filled_in(void **state)
{
    struct config config;
    (void)state;
    assert_int_equal(parse("<<: [{" ONE "}], namespaces: shop", &config), ST_OK);
    assert_int_equal(problems.count, 0);
    assert_string_equal(config_kube_cluster(&config, "a")->context, "x");
    assert_null(config_kube_cluster(&config, "b"));
    assert_int_equal(config.kubernetes.interval_ns, 10 * NS_PER_S);
    assert_int_equal(config.kubernetes.timeout_ns, 5 * NS_PER_S);
    assert_string_equal(config.kubernetes.velero.namespace, "velero");
    assert_int_equal(config.kubernetes.autoscaler_hold_ns, 5 * NS_PER_MINUTE);
    assert_null(config.kubernetes.nack);
    assert_null(config_kube_cluster(&config, "argocd"));
    assert_null(config_kube_cluster_at(&config, 1));
    assert_true(config_kube_has_step(&config, "scale"));
    assert_false(config_kube_has_step(&config, "restore"));
    config_destroy(&config);
}

static void no_steps_and_zero_replicas_survive_config_show(void **state)
{
    struct config config;
    struct strbuf shown;
    (void)state;
    strbuf_init(&shown, alloc_heap());
    assert_int_equal(
        parse(ONE "namespaces: [shop], steps: [], replicas: [{workload: shop/web, count: 0}]",
              &config),
        ST_OK);
    config_show(&config, &shown);
    config_destroy(&config);
    assert_int_equal(config_parse(shown.text, shown.length, &config, &problems), ST_OK);
    assert_false(config_kube_has_step(&config, "scale"));
    assert_int_equal(config_kube_replicas(&config, "shop", "web"), 0);
    assert_int_equal(config_kube_replicas(&config, "sho", "web"), -1);
    config_destroy(&config);
    strbuf_destroy(&shown);
}

static void the_keys_about_controllers_survive_config_show(void **state)
{
    struct config config;
    struct strbuf shown;
    char namespace[CONFIG_NAMESPACE_BYTES];
    (void)state;
    strbuf_init(&shown, alloc_heap());
    assert_int_equal(parse(ONE "namespaces: [shop], nack: nats/nack, autoscaler_hold: 90s, argocd: "
                               "{context: h, operate_context: o, kubeconfig: /k, destinations: "
                               "[{cluster: \"https://west:6443\", region: a}]}",
                           &config),
                     ST_OK);
    config_show(&config, &shown);
    config_destroy(&config);
    assert_int_equal(config_parse(shown.text, shown.length, &config, &problems), ST_OK);
    assert_int_equal(problems.count, 0);
    const struct config_kube_cluster *hub = config_kube_cluster(&config, "argocd");
    const struct config_argocd_destination *row = config.kubernetes.argocd.destinations.rows;
    assert_ptr_equal(config_kube_cluster_at(&config, 1), hub);
    assert_null(config_kube_cluster_at(&config, 2));
    assert_string_equal(hub->context, "h");
    assert_string_equal(hub->operate_context, "o");
    assert_string_equal(config_kube_kubeconfig(&config, hub), "/k");
    assert_string_equal(row->cluster, "https://west:6443");
    assert_string_equal(row->region, "a");
    assert_int_equal(config.kubernetes.autoscaler_hold_ns, 90 * NS_PER_S);
    assert_string_equal(config.kubernetes.nack, "nats/nack");
    config_kube_nack_namespace(&config, namespace);
    assert_string_equal(namespace, "nats");
    config_destroy(&config);
    strbuf_destroy(&shown);
}

static void a_section_without_clusters_is_not_used_or_shown(void **state)
{
    struct config config;
    struct strbuf shown;
    (void)state;
    strbuf_init(&shown, alloc_heap());
    assert_int_equal(parse("namespaces: [Not/Valid], steps: !tag [scale]", &config), ST_OK);
    assert_false(config_kube_is_used(&config));
    assert_false(config_kube_has_step(&config, "scale"));
    config_show(&config, &shown);
    assert_null(strstr(shown.text, "kubernetes"));
    config_destroy(&config);
    strbuf_destroy(&shown);
}

static void each_mistake_is_one_error_with_its_place(void **state)
{
    static const char *const cases[][2] = {
        {"clusters: []", "\"clusters\" is empty"},
        {"clusters: [{region: c, context: x}]", "no region is named \"c\""},
        {"clusters: [{context: x}]", "\"region\" is missing"},
        {"clusters: [{region: a}]", "\"context\" is missing"},
        {"clusters: [{region: a, context: x}, {region: a, context: y}]", "two clusters"},
        {"clusters: [{region: a, context: x}, {region: b, context: x}]", "same context"},
        {"clusters: [{region: a, context: x, operate_context: o}, "
         "{region: b, context: y, operate_context: o}]",
         "same context"},
        {"kubeconfig: k, clusters: [{region: a, context: x, kubeconfig: k}, {region: b, context: "
         "x}]",
         "same context"},
        {ONE "namespaces: [Shop]", "lower-case"},
        {ONE "namespaces: [a/../b]", "lower-case"},
        {ONE "namespaces: [shop, shop]", "listed twice"},
        {ONE "namespace: shop", "did you mean \"namespaces\""},
        {ONE "steps: [scal]", "the steps are"},
        {ONE "replicas: [{workload: web, count: 1}]", "NAMESPACE/NAME"},
        {ONE "replicas: [{workload: shop/web, count: 1}]", "not in kubernetes.namespaces"},
        {ONE "argocd: {applications: [\"a?b\"]}", "lower-case"},
        {ONE "argocd: {operate_context: o}", "need \"context\""},
        {ONE "argocd: {kubeconfig: k}", "need \"context\""},
        {ONE "argocd: {destinations: [{cluster: x, region: c}]}", "no region is named \"c\""},
        {ONE "argocd: {destinations: [{cluster: x y, region: a}]}", "a blank"},
        {ONE "argocd: {destinations: [{cluster: x}]}", "\"region\" is missing"},
        {ONE "argocd: {destinations: [{region: a}]}", "\"cluster\" is missing"},
        {ONE "nack: nack", "NAMESPACE/NAME"},
        {ONE "autoscaler_hold: 1ms", "autoscaler_hold"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct config config;
        assert_int_equal(parse(cases[i][0], &config), ST_INVALID);
        if (problems.count != 1 || strstr(problems.rows[0].text, cases[i][1]) == NULL) {
            fail_msg("%s: %zu problems: %s", cases[i][0], problems.count, problems.rows[0].text);
        }
        assert_int_equal(problems.rows[0].place.line, 5);
        config_destroy(&config);
    }
}

static void regions_may_use_one_context_name_from_different_files(void **state)
{
    struct config config;
    (void)state;
    assert_int_equal(parse("clusters: [{region: a, context: x, kubeconfig: a}, "
                           "{region: b, context: x, kubeconfig: b}]",
                           &config),
                     ST_OK);
    assert_non_null(strstr(problems.rows[0].text, "namespaces is empty"));
    config_destroy(&config);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(defaults_are_filled_in),
        cmocka_unit_test(no_steps_and_zero_replicas_survive_config_show),
        cmocka_unit_test(the_keys_about_controllers_survive_config_show),
        cmocka_unit_test(a_section_without_clusters_is_not_used_or_shown),
        cmocka_unit_test(each_mistake_is_one_error_with_its_place),
        cmocka_unit_test(regions_may_use_one_context_name_from_different_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
