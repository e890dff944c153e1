/*
 * test_kube_goal.c - what objects of the API server mean for each kind of step.
 *
 * JSON is written with apostrophes here.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/actions/kube_goal.h"

static struct kube_history history;
static struct kube_goal goal;

static struct json_span json(const char *text)
{
    static char buffer[2048];
    (void)snprintf(buffer, sizeof(buffer), "%s", text);
    for (char *at = strchr(buffer, '\''); at != NULL; at = strchr(at, '\'')) {
        *at = '"';
    }
    return json_span_text(buffer);
}

static struct kube_step step_of(enum plan_kind kind)
{
    return (struct kube_step){.kind = kind,
                              .resource = "applications",
                              .namespace = "shop",
                              .name = "web",
                              .replicas = 3,
                              .backup = "daily"};
}

static void expect(enum plan_kind kind, const char *metadata, const char *members,
                   enum kube_goal_state state, const char *part)
{
    char object[2048];
    const struct kube_step step = step_of(kind);
    (void)snprintf(object, sizeof(object),
                   "{'metadata':{'name':'web','resourceVersion':'41'%s},%s}", metadata, members);
    assert_true(kube_goal_read(&step, &history, json(object), &goal));
    if (goal.state != state || strstr(goal.text, part) == NULL) {
        fail_msg("%s: state %d, %s", object, (int)goal.state, goal.text);
    }
    assert_string_equal(goal.resource_version, "41");
}

static int reset(void **state)
{
    (void)state;
    history = (struct kube_history){.token = "run-1"};
    return 0;
}

static void only_the_whole_object_that_was_requested_counts(void **state)
{
    static const char *const texts[] = {
        "",
        "<html>",
        "{}",
        "{'metadata':{'name':'web'}}",
        "{'metadata':{'name':'api','resourceVersion':'1'}}",
        "{'metadata':{'name':'web','resourceVersion':''}}",
        "{'metadata':{'name':'web','resourceVersion':'1'},'spec':{"};
    const struct kube_step step = step_of(DO_KUBE_FREEZE);
    (void)state;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_false(kube_goal_read(&step, &history, json(texts[i]), &goal));
    }
}

static void a_missing_object_is_created_or_ignored_or_a_failure(void **state)
{
    struct kube_step step = step_of(DO_KUBE_RESTORE);
    (void)state;
    kube_goal_of_missing(&step, &goal);
    assert_int_equal(goal.state, KUBE_GOAL_NEEDS_REQUEST);
    step.kind = DO_KUBE_UNFREEZE;
    kube_goal_of_missing(&step, &goal);
    assert_int_equal(goal.state, KUBE_GOAL_REACHED);
    step.kind = DO_KUBE_SCALE;
    kube_goal_of_missing(&step, &goal);
    assert_int_equal(goal.state, KUBE_GOAL_FAILED);
    assert_non_null(strstr(goal.text, "applications/web does not exist in the namespace shop"));
}

#define AUTOMATED(policy) "'spec':{'syncPolicy':{'automated':" policy "}}"
#define SAVED(text) ",'annotations':{'" KUBE_PAUSED_POLICY "':'" text "'}"

static void a_freeze_saves_the_policy_that_an_unfreeze_restores(void **state)
{
    (void)state;
    expect(DO_KUBE_FREEZE, "", AUTOMATED("{'prune':true}"), KUBE_GOAL_NEEDS_REQUEST, "is on");
    assert_string_equal(goal.policy, "{\"prune\":true}");
    expect(DO_KUBE_FREEZE, "", AUTOMATED("{'enabled':false}"), KUBE_GOAL_REACHED, "is off");
    expect(DO_KUBE_FREEZE, "", "'spec':{}", KUBE_GOAL_REACHED, "is off");
    expect(DO_KUBE_UNFREEZE, SAVED("{\\'prune\\':true}"), "'spec':{}", KUBE_GOAL_NEEDS_REQUEST, "");
    assert_string_equal(goal.policy, "{\"prune\":true}");
    expect(DO_KUBE_UNFREEZE, SAVED("{}"), AUTOMATED("{'selfHeal':true}"), KUBE_GOAL_NEEDS_REQUEST,
           "");
    assert_string_equal(goal.policy, "");
    expect(DO_KUBE_UNFREEZE, SAVED("{},1"), "'spec':{}", KUBE_GOAL_FAILED, "holds no settings");
    expect(DO_KUBE_UNFREEZE, "", "'spec':{}", KUBE_GOAL_REACHED, "did not pause it");
}

#define OPERATION(run) "'operation':{'info':[{'name':'" KUBE_SYNC_INFO "','value':'" run "'}]}"
#define STATE(run, phase)                                                                          \
    "'status':{'sync':{'status':'Synced'},'operationState':{" OPERATION(                           \
        run) ",'phase':'" phase "','message':'hook'}}"

static void a_sync_is_done_only_by_its_own_operation(void **state)
{
    (void)state;
    expect(DO_KUBE_SYNC, "", STATE("run-0", "Succeeded"), KUBE_GOAL_NEEDS_REQUEST, "");
    expect(DO_KUBE_SYNC, "", STATE("run-0", "Running"), KUBE_GOAL_PENDING, "another");
    expect(DO_KUBE_SYNC, "", OPERATION("run-0"), KUBE_GOAL_PENDING, "another");
    expect(DO_KUBE_SYNC, "", OPERATION("run-1") "," STATE("run-1", "Failed"), KUBE_GOAL_PENDING,
           "has not started");
    expect(DO_KUBE_SYNC, "", STATE("run-1", "Succeeded"), KUBE_GOAL_REACHED, "succeeded");
    expect(DO_KUBE_SYNC, "", STATE("run-1", "Failed"), KUBE_GOAL_NEEDS_REQUEST, "");
    history.has_sent = true;
    expect(DO_KUBE_SYNC, "", STATE("run-1", "Failed"), KUBE_GOAL_FAILED, "as Failed: hook");
    expect(DO_KUBE_SYNC, "", STATE("run-0", "Succeeded"), KUBE_GOAL_NEEDS_REQUEST, "");
    history.is_accepted = true;
    expect(DO_KUBE_SYNC, "", STATE("run-2", "Succeeded"), KUBE_GOAL_REACHED, "replaced");
}

#define RESTORE(status) "'spec':{'backupName':'daily'},'status':{" status "}"

static void a_restore_must_complete_from_the_planned_backup(void **state)
{
    (void)state;
    expect(DO_KUBE_READ_ONLY, "", "'spec':{}", KUBE_GOAL_NEEDS_REQUEST, "");
    expect(DO_KUBE_READ_ONLY, "", "'spec':{'accessMode':'ReadOnly'}", KUBE_GOAL_REACHED, "");
    expect(DO_KUBE_RESTORE, "", RESTORE(""), KUBE_GOAL_PENDING, "has not started");
    expect(DO_KUBE_RESTORE, "",
           RESTORE("'phase':'InProgress','progress':{'itemsRestored':4,'totalItems':9}"),
           KUBE_GOAL_PENDING, "4 of 9 items");
    assert_int_equal(goal.progress, 4);
    expect(DO_KUBE_RESTORE, "", RESTORE("'phase':'Completed','warnings':2"), KUBE_GOAL_REACHED,
           "2 warnings");
    expect(DO_KUBE_RESTORE, "", RESTORE("'phase':'PartiallyFailed','errors':1"), KUBE_GOAL_FAILED,
           "PartiallyFailed: 1 error.");
    expect(DO_KUBE_RESTORE, "", RESTORE("'phase':'FailedValidation','validationErrors':['gone']"),
           KUBE_GOAL_FAILED, "FailedValidation: gone.");
    expect(DO_KUBE_RESTORE, "", "'spec':{'backupName':'old'},'status':{'phase':'Completed'}",
           KUBE_GOAL_FAILED, "another backup");
}

#define FORCED ",'annotations':{'force-sync':'run-1'}"
#define SECRET(members, ready)                                                                     \
    "'status':{" members ",'conditions':[{'type':'Ready','status':'" ready "','message':'denied'}" \
    "]}"

static void a_refresh_is_done_by_a_change_of_the_status_and_not_by_any_clock(void **state)
{
    (void)state;
    expect(DO_KUBE_REFRESH, "", SECRET("'syncedResourceVersion':'1-a'", "True"),
           KUBE_GOAL_NEEDS_REQUEST, "");
    assert_string_equal(goal.marker, "1-a");
    history.marker = "1-a";
    expect(DO_KUBE_REFRESH, "", SECRET("'syncedResourceVersion':'1-b'", "True"),
           KUBE_GOAL_NEEDS_REQUEST, "");
    expect(DO_KUBE_REFRESH, FORCED,
           SECRET("'syncedResourceVersion':'1-a','refreshTime':'2200-01-01T00:00:00Z'", "True"),
           KUBE_GOAL_PENDING, "has not refreshed");
    expect(DO_KUBE_REFRESH, FORCED, SECRET("'syncedResourceVersion':'1-b'", "False"),
           KUBE_GOAL_PENDING, "not Ready: denied");
    expect(DO_KUBE_REFRESH, FORCED,
           SECRET("'syncedResourceVersion':'1-b','refreshTime':'1999-01-01T00:00:00Z'", "True"),
           KUBE_GOAL_REACHED, "was refreshed");
    history.marker = "1999-01-01T00:00:00Z";
    expect(DO_KUBE_REFRESH, FORCED, SECRET("'refreshTime':'1999-01-01T00:00:00Z'", "True"),
           KUBE_GOAL_PENDING, "");
    expect(DO_KUBE_REFRESH, FORCED, SECRET("'refreshTime':'1999-01-01T00:00:01Z'", "True"),
           KUBE_GOAL_REACHED, "");
}

static void a_secret_that_never_refreshes_only_has_to_be_ready(void **state)
{
    (void)state;
    expect(DO_KUBE_REFRESH, "", "'spec':{'refreshInterval':'0s'}," SECRET("'a':1", "True"),
           KUBE_GOAL_REACHED, "was not refreshed");
    expect(DO_KUBE_REFRESH, "", "'spec':{'refreshPolicy':'CreatedOnce'}", KUBE_GOAL_PENDING, "");
    expect(DO_KUBE_REFRESH, "", "'spec':{'refreshPolicy':'OnChange','refreshInterval':'0'}",
           KUBE_GOAL_NEEDS_REQUEST, "");
}

#define WORKLOAD(replicas, status) "'spec':{'replicas':" #replicas "},'status':{" status "}"

static void a_workload_is_ready_by_the_status_of_its_present_spec(void **state)
{
    (void)state;
    expect(DO_KUBE_SCALE, "", WORKLOAD(2, ""), KUBE_GOAL_NEEDS_REQUEST, "");
    expect(DO_KUBE_SCALE, "", WORKLOAD(5, ""), KUBE_GOAL_REACHED, "is 5");
    expect(DO_KUBE_READY, ",'generation':2",
           WORKLOAD(3, "'observedGeneration':1,'readyReplicas':3"), KUBE_GOAL_PENDING,
           "has not seen");
    expect(DO_KUBE_READY, "",
           WORKLOAD(3, "'readyReplicas':1,'conditions':[{'type':'ReplicaFailure','status':'True',"
                       "'message':'exceeded quota'}]"),
           KUBE_GOAL_PENDING, "1 of 3 pods are Ready: exceeded quota");
    expect(DO_KUBE_READY, "", WORKLOAD(3, "'readyReplicas':3"), KUBE_GOAL_REACHED, "3 of 3");
    expect(DO_KUBE_READY, "", WORKLOAD(0, "'readyReplicas':3"), KUBE_GOAL_FAILED, "scaled back");
}

static void expect_cause(const char *status, const char *expected)
{
    char list[1024], cause[KUBE_CAUSE_BYTES];
    (void)snprintf(
        list, sizeof(list),
        "{'items':[{'status':{'conditions':[{'type':'Ready','status':'True'}]}},"
        "{'metadata':{'deletionTimestamp':'x'}},{'metadata':{'name':'p'},'status':{%s}}]}",
        status);
    kube_pods_explain(json(list), cause);
    assert_string_equal(cause, expected);
}

static void the_first_pod_that_is_not_ready_says_why(void **state)
{
    (void)state;
    expect_cause("'conditions':[{'type':'PodScheduled','status':'False','reason':'Unschedulable',"
                 "'message':'no nodes'}]",
                 "pod p: Unschedulable: no nodes");
    expect_cause("'initContainerStatuses':[{'ready':true}],'containerStatuses':[{'name':'c',"
                 "'state':{'waiting':{'reason':'ImagePullBackOff'}}}]",
                 "pod p: container c is waiting: ImagePullBackOff");
    expect_cause("'containerStatuses':[{'name':'c','state':{'terminated':{'exitCode':2,"
                 "'message':'password'}}}]",
                 "pod p: container c exited with code 2");
    expect_cause("'containerStatuses':[{'name':'c'}]",
                 "pod p: container c is running, but not ready");
    expect_cause("'phase':'Pending'", "pod p: its phase is Pending");
    expect_cause("'phase':'Failed'", "");
}

static void pods_are_listed_by_the_escaped_selector(void **state)
{
    const struct kube_step step = step_of(DO_KUBE_READY);
    struct strbuf path;
    (void)state;
    strbuf_init(&path, alloc_heap());
    assert_true(kube_pods_put_path(
        &step, json("{'spec':{'selector':{'matchLabels':{'a/b':'c&d','e':'f'}}}}"), &path));
    assert_string_equal(
        path.text, "/api/v1/namespaces/shop/pods?limit=100&labelSelector=a%2Fb%3Dc%26d%2Ce%3Df");
    assert_false(kube_pods_put_path(&step, json("{'spec':{'selector':{}}}"), &path));
    strbuf_destroy(&path);
}

#define TEST(name) cmocka_unit_test_setup(name, reset)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_the_whole_object_that_was_requested_counts),
        TEST(a_missing_object_is_created_or_ignored_or_a_failure),
        TEST(a_freeze_saves_the_policy_that_an_unfreeze_restores),
        TEST(a_sync_is_done_only_by_its_own_operation),
        TEST(a_restore_must_complete_from_the_planned_backup),
        TEST(a_refresh_is_done_by_a_change_of_the_status_and_not_by_any_clock),
        TEST(a_secret_that_never_refreshes_only_has_to_be_ready),
        TEST(a_workload_is_ready_by_the_status_of_its_present_spec),
        TEST(the_first_pod_that_is_not_ready_says_why),
        TEST(pods_are_listed_by_the_escaped_selector),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
