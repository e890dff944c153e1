/*
 * test_status_kube.c - Kubernetes in the JSON, text, metrics and exit code of `status`.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "report/status/section.h"
#include "support/core/clusters_world.h"

static struct strbuf out;
static struct world world;

static int begin(void **state)
{
    (void)state;
    world_begin(&world, 7);
    strbuf_init(&out, alloc_heap());
    return 0;
}

static int end(void **state)
{
    (void)state;
    strbuf_destroy(&out);
    world_end(&world);
    return 0;
}

static const char *json(void)
{
    struct json_out writer = {.buf = &out};
    strbuf_reset(&out);
    json_open(&writer, NULL, '{');
    section_kube.json(&(struct status_input){.model = world.model}, &writer);
    json_close(&writer, '}');
    return out.text;
}

static const char *print(void (*hook)(const struct status_input *in, struct strbuf *to))
{
    strbuf_reset(&out);
    hook(&(struct status_input){.model = world.model}, &out);
    return out.text;
}

static void expect_part(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) {
        fail_msg("\"%s\" is not in:\n%s", part, text);
    }
}

static struct judgement judge(void)
{
    struct judgement result = {0};
    section_kube.judge(world.model, &result);
    return result;
}

static void without_clusters_nothing_is_printed(void **state)
{
    (void)state;
    assert_string_equal(json(), "{}");
    assert_string_equal(print(section_kube.text), "");
    assert_string_equal(print(section_kube.metrics), "");
    assert_int_equal(judge().code, STATUS_OK);
}

static void a_healthy_pair_has_every_number(void **state)
{
    (void)state;
    clusters_begin(&world);
    expect_part(
        json(),
        "{\"kubernetes\":[{\"region\":\"rg1\",\"api\":\"OK\",\"nodes\":{\"ready\":2,\"of\":2},"
        "\"workloads\":{\"ready\":2,\"of\":2,\"missing_in_standby\":0},"
        "\"velero\":{\"last_good_age_ms\":1200000,\"location\":\"Available\"},"
        "\"argocd\":{\"synced\":1,\"healthy\":1,\"of\":1,\"same_revision\":true},"
        "\"external_secrets\":{\"ready\":1,\"stale\":0,\"of\":1},\"age_ms\":0},{");
    assert_string_equal(print(section_kube.text),
                        "\n"
                        "KUBERNETES  ROLE     API  NODES  WORKLOADS  PODS  LAST BACKUP  APPS "
                        "SYNCED  SECRETS  AGE\n"
                        "rg1         primary  OK   2/2    2/2        5/5   20m          1/1        "
                        "  1/1       0s\n"
                        "rg2         standby  OK   2/2    2/2        1/1   20m          1/1        "
                        "  1/1       0s\n"
                        "rg2: a failover would start 4 replicas of 2 workloads\n");
    assert_int_equal(judge().code, STATUS_OK);
}

static void what_was_never_listed_is_null_and_has_no_sample(void **state)
{
    (void)state;
    clusters_configure(&world, clusters_config());
    expect_part(
        json(),
        "{\"region\":\"rg1\",\"api\":\"UNKNOWN\",\"nodes\":{\"ready\":null,\"of\":null},"
        "\"workloads\":{\"ready\":null,\"of\":null,\"missing_in_standby\":null},"
        "\"velero\":{\"last_good_age_ms\":null,\"location\":null},"
        "\"argocd\":{\"synced\":null,\"healthy\":null,\"of\":null,\"same_revision\":null},"
        "\"external_secrets\":{\"ready\":null,\"stale\":null,\"of\":null},\"age_ms\":null}");
    assert_null(strstr(print(section_kube.metrics), "farshore_kubernetes_nodes{"));
    assert_int_equal(judge().code, STATUS_UNKNOWN);
}

static void a_dead_api_server_leaves_its_last_numbers_marked(void **state)
{
    (void)state;
    clusters_begin(&world);
    world_pass(&world, 8 * NS_PER_S);
    clusters_fail(&world, "rg1", KUBE_API_UNREACHABLE);
    clusters_poll(&world, "rg2", false);
    expect_part(json(), "\"api\":\"UNREACHABLE\",\"nodes\":{\"ready\":2,\"of\":2}");
    expect_part(json(), "\"age_ms\":8000}");
    expect_part(print(section_kube.text), "UNREACHABLE  2/2~   2/2~");
    expect_part(out.text, "not installed");
    assert_null(strstr(out.text, "were last listed"));
    assert_int_equal(judge().code, STATUS_WARNING);
    assert_string_equal(judge().why, "Kubernetes in rg1: API server does not respond");
}

static void each_metric_has_its_own_number(void **state)
{
    (void)state;
    static const char *const samples[] = {
#define STANDBY(name, value)                                                                       \
    "\nfarshore_kubernetes_" name "{region=\"rg2\",role=\"standby\"} " value "\n"
        STANDBY("api", "1"),
        STANDBY("nodes_ready", "2"),
        STANDBY("nodes", "3"),
        STANDBY("workloads_ready", "1"),
        STANDBY("workloads", "2"),
        STANDBY("workloads_missing", "1"),
        STANDBY("workloads_other_image", "0"),
        STANDBY("replicas_to_start", "4"),
        STANDBY("backup_age_seconds", "1200.000000000"),
        STANDBY("backup_objective_seconds", "3600.000000000"),
        STANDBY("backup_visible", "1"),
        STANDBY("applications_synced", "0"),
        STANDBY("applications_healthy", "1"),
        STANDBY("applications_paused", "0"),
        STANDBY("applications", "1"),
        STANDBY("same_revision", "0"),
        STANDBY("external_secrets_ready", "1"),
        STANDBY("external_secrets_stale", "0"),
        STANDBY("external_secrets_behind", "1"),
        STANDBY("external_secrets", "1"),
        "_status{region=\"rg2\",role=\"standby\",part=\"nodes\"} 1\n",
        "_status{region=\"rg2\",role=\"standby\",part=\"velero\"} 0\n"};
    struct evt_kube_app app = clusters_app("rg2", "old");
    app.sync = "OutOfSync";
    clusters_begin(&world);
    POST(&world, EVT_KUBE_NODE, kube_node, .ref = {"rg2", KUBE_NODE, NULL, "n3"});
    clusters_deploy(&world, "rg1", "x", 1, 1, "x:1");
    clusters_deploy(&world, "rg2", "api", 1, 0, "api:1");
    world_post(&world, &(struct event){.type = EVT_KUBE_APP, .u.kube_app = app});
    world_post(&world, &(struct event){.type = EVT_KUBE_SECRET,
                                       .u.kube_secret =
                                           clusters_secret(&world, "rg2", 90 * NS_PER_MINUTE)});
    for (size_t i = 0; i < sizeof(samples) / sizeof(samples[0]); i++) {
        expect_part(print(section_kube.metrics), samples[i]);
    }
    assert_null(strstr(out.text, "workloads_missing{region=\"rg1\""));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(without_clusters_nothing_is_printed, begin, end),
        cmocka_unit_test_setup_teardown(a_healthy_pair_has_every_number, begin, end),
        cmocka_unit_test_setup_teardown(what_was_never_listed_is_null_and_has_no_sample, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_dead_api_server_leaves_its_last_numbers_marked, begin,
                                        end),
        cmocka_unit_test_setup_teardown(each_metric_has_its_own_number, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
