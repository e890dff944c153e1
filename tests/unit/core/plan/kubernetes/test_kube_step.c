/*
 * test_kube_step.c - the bodies of Kubernetes steps, and the requests made from them.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/plan/plan_kube_facts.h"

#define BODY(namespace, name, more)                                                                \
    "{\"api\":\"a.io/v1\",\"resource\":\"applications\",\"namespace\":\"" namespace "\",\"name\":" \
    "\"" name "\"" more "}"
#define PATH "/apis/a.io/v1/namespaces/shop/applications"

static void assert_request(enum plan_kind kind, const char *policy, const char *expected)
{
    const struct plan_step step = {
        .kind = kind,
        .body = BODY("shop", "x", ",\"replicas\":3,\"backup\":\"b\",\"verb\":\"freeze\"")};
    const struct kube_step_input input = {.resource_version = "7", .policy = policy, .token = "r1"};
    struct kube_step decoded;
    struct strbuf path, body, all;
    strbuf_init(&path, alloc_heap());
    strbuf_init(&body, alloc_heap());
    strbuf_init(&all, alloc_heap());
    assert_true(kube_step_read(&step, &decoded));
    const char *method = kube_step_put_request(&decoded, &input, &path, &body);
    strbuf_printf(&all, "%s %s %s", method != NULL ? method : "none", path.text, body.text);
    assert_string_equal(all.text, expected);
    strbuf_destroy(&path);
    strbuf_destroy(&body);
    strbuf_destroy(&all);
}

static void a_freeze_saves_the_policy_in_the_same_request(void **state)
{
    (void)state;
    assert_request(DO_KUBE_FREEZE, "{\"prune\":true}",
                   "PATCH " PATH "/x {\"metadata\":{\"resourceVersion\":\"7\",\"annotations\":{"
                   "\"farshore/paused-automation\":\"{\\\"prune\\\":true}\",\"farshore/paused-by\":"
                   "\"freeze\"}},\"spec\":{\"syncPolicy\":{\"automated\":null}}}");
    assert_request(DO_KUBE_UNFREEZE, "{\"prune\":true}",
                   "PATCH " PATH "/x {\"metadata\":{\"resourceVersion\":\"7\",\"annotations\":{"
                   "\"farshore/paused-automation\":null,\"farshore/paused-by\":null}},\"spec\":{"
                   "\"syncPolicy\":{\"automated\":{\"prune\":true}}}}");
}

static void a_scale_uses_the_subresource_and_a_wait_sends_nothing(void **state)
{
    (void)state;
    assert_request(DO_KUBE_SCALE, NULL,
                   "PATCH " PATH
                   "/x/scale {\"metadata\":{\"resourceVersion\":\"7\"},\"spec\":{\"replicas\":3}}");
    assert_request(DO_KUBE_READY, NULL, "none  ");
    assert_request(DO_KUBE_VERIFY, NULL, "none  ");
}

static void a_restore_imports_no_object_of_nack_or_external_dns(void **state)
{
    (void)state;
    assert_request(DO_KUBE_RESTORE, NULL,
                   "POST " PATH " {\"apiVersion\":\"a.io/v1\",\"kind\":\"Restore\",\"metadata\":{"
                   "\"name\":\"x\",\"namespace\":\"shop\",\"labels\":{"
                   "\"app.kubernetes.io/managed-by\":\"farshore\"}},\"spec\":{\"backupName\":\"b\","
                   "\"excludedResources\":[\"streams.jetstream.nats.io\","
                   "\"consumers.jetstream.nats.io\",\"keyvalues.jetstream.nats.io\","
                   "\"objectstores.jetstream.nats.io\",\"dnsendpoints.externaldns.k8s.io\"],"
                   "\"existingResourcePolicy\":\"none\"}}");
}

#define SYNC(options)                                                                              \
    "PATCH " PATH "/x {\"metadata\":{\"resourceVersion\":\"7\"},\"operation\":{\"initiatedBy\":{"  \
    "\"username\":\"farshore\"},\"info\":[{\"name\":\"farshore-run\",\"value\":\"r1\"}],"          \
    "\"sync\":{\"prune\":false,\"syncStrategy\":{\"hook\":{}}" options "}},"                       \
    "\"status\":{\"operationState\":null}}"

static void a_sync_has_the_options_in_its_operation(void **state)
{
    (void)state;
    assert_request(DO_KUBE_SYNC, NULL, SYNC(""));
    assert_request(DO_KUBE_SYNC, "[\"Replace=true\"]", SYNC(",\"syncOptions\":[\"Replace=true\"]"));
}

static void a_name_cannot_change_the_path(void **state)
{
    (void)state;
    static const char *const bodies[] = {BODY("shop", "../secrets/x", ""),
                                         BODY("shop", "..", ""),
                                         BODY("shop", "x?a=b", ""),
                                         BODY("", "x", ""),
                                         BODY("shop", "x", ",\"replicas\":-1"),
                                         BODY("shop", "x", ",\"replicas\":\"3\""),
                                         "[]",
                                         NULL};
    struct kube_step decoded;
    for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
        assert_false(kube_step_read(&(struct plan_step){.kind = DO_KUBE_SCALE, .body = bodies[i]},
                                    &decoded));
    }
}

static void long_backup_names_give_valid_distinct_restores(void **state)
{
    (void)state;
    char backup[254] = "", first[KUBE_STEP_NAME_BYTES], second[KUBE_STEP_NAME_BYTES];
    memset(backup, 'a', sizeof(backup) - 1);
    kube_restore_name(backup, 19, first);
    backup[sizeof(backup) - 2] = 'b';
    kube_restore_name(backup, 19, second);
    assert_true(kube_step_is_name(first));
    assert_string_not_equal(first, second);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_freeze_saves_the_policy_in_the_same_request),
        cmocka_unit_test(a_scale_uses_the_subresource_and_a_wait_sends_nothing),
        cmocka_unit_test(a_restore_imports_no_object_of_nack_or_external_dns),
        cmocka_unit_test(a_sync_has_the_options_in_its_operation),
        cmocka_unit_test(a_name_cannot_change_the_path),
        cmocka_unit_test(long_backup_names_give_valid_distinct_restores),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
