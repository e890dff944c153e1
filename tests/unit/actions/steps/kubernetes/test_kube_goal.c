/*
 * test_kube_goal.c - what objects of the API server mean for each kind of step.
 *
 * JSON is written with apostrophes here.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/actions/kube_goal.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_out.h"

static struct kube_history history;
static struct kube_goal goal;
static enum kube_kind kind_of_object;
static int64_t planned;
static bool needs_synced, lifts_pause, restores_pause;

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
    struct kube_step step = {
        .kind = kind, .namespace = "shop", .name = "web", .replicas = planned, .backup = "daily"};
    step.needs_synced = needs_synced;
    step.lifts_pause = lifts_pause;
    step.restores_pause = restores_pause;
    step.delay_ns = restores_pause ? 60 : 0;
    text_copy(step.resource, sizeof(step.resource), kube_api_of(kind_of_object).resource);
    return step;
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
    kind_of_object = KUBE_APPLICATION;
    planned = 3;
    needs_synced = lifts_pause = restores_pause = false;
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
    const char *drifted = "'status':{'sync':{'status':'OutOfSync'}}";
    expect(DO_KUBE_UNFREEZE, SAVED("{}"), drifted, KUBE_GOAL_NEEDS_REQUEST, "");
    needs_synced = true;
    expect(DO_KUBE_UNFREEZE, SAVED("{}"), drifted, KUBE_GOAL_REACHED, "STAYS PAUSED");
    expect(DO_KUBE_UNFREEZE, SAVED("{}"), "'status':{'sync':{'status':'Synced'}}",
           KUBE_GOAL_NEEDS_REQUEST, "");
}

static void a_self_healing_application_gets_time_to_end_its_comparison(void **state)
{
    const char *healed = SAVED("{\\'selfHeal\\':true}");
    (void)state;
    expect(DO_KUBE_FREEZE, healed, "'spec':{}", KUBE_GOAL_REACHED, "is off");
    history.has_sent = true;
    expect(DO_KUBE_FREEZE, SAVED("{}"), "'spec':{}", KUBE_GOAL_REACHED, "is off");
    expect(DO_KUBE_FREEZE, healed, "'spec':{}", KUBE_GOAL_PENDING, "may still be comparing");
    history.waited_ns = 2 * NS_PER_S;
    expect(DO_KUBE_FREEZE, healed, "'spec':{}", KUBE_GOAL_REACHED, "is off");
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

/* ---- each kind of controller, on an object to which the requests are applied ---- */

static char stored[2048];

/* RFC 7386. A member keeps its place, and a new one comes last. */
static void merge(struct json_span old, struct json_span patch, struct strbuf *text)
{
    if (json_type(patch, "") != JSON_OBJECT) {
        strbuf_put_bytes(text, patch.text, patch.length);
        return;
    }
    struct json_out out = json_out_object(text);
    for (int is_patch = 0; is_patch < 2; is_patch++) {
        struct json_reader in = json_reader(is_patch ? patch : old);
        for (bool is_object = json_enter_object(&in); is_object && json_key(&in);) {
            char key[64];
            (void)snprintf(key, sizeof(key), "%.*s", (int)in.token_length, in.token);
            struct json_span before = json_member(old, key), change = json_member(patch, key);
            (void)json_skip(&in);
            if (change.length == 0) {
                json_raw_span(&out, key, before);
            } else if (json_type(change, "") != JSON_NULL && (!is_patch || before.length == 0)) {
                merge(before, change, json_out_key(&out, key));
            }
        }
    }
    json_close(&out, '}');
}

static void change_stored(struct json_span patch)
{
    struct strbuf after;
    strbuf_init(&after, alloc_heap());
    merge(json_span_text(stored), patch, &after);
    text_copy(stored, sizeof(stored), after.text);
    strbuf_destroy(&after);
}

static void store(enum kube_kind kind, const char *spec)
{
    kind_of_object = kind;
    (void)snprintf(stored, sizeof(stored),
                   "{\"metadata\":{\"name\":\"web\",\"resourceVersion\":\"41\"},\"spec\":%s}",
                   json(spec).text);
}

/* The step needs one request, which reaches its goal and leaves this spec. */
static void run_step(enum plan_kind kind, const char *spec)
{
    const struct kube_step step = step_of(kind);
    struct strbuf path, body;
    strbuf_init(&path, alloc_heap());
    strbuf_init(&body, alloc_heap());
    assert_true(kube_goal_read(&step, &history, json_span_text(stored), &goal));
    assert_int_equal(goal.state, KUBE_GOAL_NEEDS_REQUEST);
    assert_string_equal(kube_goal_put_request(&step, &goal, "run-1", NULL, &path, &body), "PATCH");
    assert_true(json_is_valid(json_span_buf(&body)));
    change_stored(json_span_buf(&body));
    assert_true(kube_goal_read(&step, &history, json_span_text(stored), &goal));
    assert_int_equal(goal.state, KUBE_GOAL_REACHED);
    struct json_span now = json_get(json_span_text(stored), "spec");
    strbuf_reset(&body);
    strbuf_put_bytes(&body, now.text, now.length);
    assert_string_equal(body.text, json(spec).text);
    assert_int_equal(strstr(stored, "farshore/paused-by\":") == NULL, kind == DO_KUBE_UNFREEZE);
    strbuf_destroy(&path);
    strbuf_destroy(&body);
}

#define IGNORES "{'jsonPointers':['/spec/syncPolicy']}"
#define IGNORES_ONE "{'name':'x','jsonPointers':['/spec/syncPolicy']}"
#define PRESERVES "'farshore/paused-automation','farshore/paused-by'"

static void a_resume_gives_each_kind_its_spec_back(void **state)
{
    static const struct {
        enum kube_kind kind;
        const char *running, *paused;
    } rows[] = {
        {KUBE_APPLICATION, "{'syncPolicy':{'retry':{},'automated':{'prune':true}}}",
         "{'syncPolicy':{'retry':{}}}"},
        {KUBE_APPLICATION_SET, "{'generators':[]}",
         "{'generators':[],'ignoreApplicationDifferences':[" IGNORES "],"
         "'preservedFields':{'annotations':[" PRESERVES "]}}"},
        {KUBE_APPLICATION_SET,
         "{'ignoreApplicationDifferences':[" IGNORES_ONE "],"
         "'preservedFields':{'annotations':['a']}}",
         "{'ignoreApplicationDifferences':[" IGNORES_ONE "," IGNORES "],"
         "'preservedFields':{'annotations':['a'," PRESERVES "]}}"},
        {KUBE_APPLICATION_SET, "{'preservedFields':{'labels':['a']}}",
         "{'preservedFields':{'labels':['a'],'annotations':[" PRESERVES "]},"
         "'ignoreApplicationDifferences':[" IGNORES "]}"},
        {KUBE_KUSTOMIZATION, "{'path':'a'}", "{'path':'a','suspend':true}"},
        {KUBE_HELM_RELEASE, "{'suspend':false}", "{'suspend':true}"},
        {KUBE_NACK_DEPLOYMENT, "{'replicas':2}", "{'replicas':0}"},
        {KUBE_HPA, "{'maxReplicas':9}", "{'maxReplicas':9,'minReplicas':3}"},
        {KUBE_HPA, "{'minReplicas':1,'maxReplicas':2}", "{'minReplicas':3,'maxReplicas':3}"},
        {KUBE_SCALED_OBJECT, "{'triggers':[]}", "{'triggers':[],'minReplicaCount':3}"},
        {KUBE_SCALED_OBJECT, "{'minReplicaCount':4,'idleReplicaCount':0}", "{'minReplicaCount':4}"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        bool is_scaler = rows[i].kind == KUBE_HPA || rows[i].kind == KUBE_SCALED_OBJECT;
        store(rows[i].kind, rows[i].running);
        run_step(is_scaler ? DO_KUBE_HOLD : DO_KUBE_FREEZE, rows[i].paused);
        run_step(DO_KUBE_UNFREEZE, rows[i].running);
    }
}

static void a_second_hold_keeps_the_limits_that_the_first_saved(void **state)
{
    (void)state;
    store(KUBE_HPA, "{'minReplicas':1,'maxReplicas':9}");
    run_step(DO_KUBE_HOLD, "{'minReplicas':3,'maxReplicas':9}");
    planned = 5;
    run_step(DO_KUBE_HOLD, "{'minReplicas':5,'maxReplicas':9}");
    planned = 12;
    run_step(DO_KUBE_HOLD, "{'minReplicas':12,'maxReplicas':12}");
    run_step(DO_KUBE_UNFREEZE, "{'minReplicas':1,'maxReplicas':9}");
}

/* The API server gives a field to the manager that has changed it last. */
#define MANAGES(manager, fields) "{'manager':'" manager "','fieldsV1':{'f:spec':{" fields "}}}"
#define EDITS(spec, ...) "{'spec':{" spec "},'metadata':{'managedFields':[" __VA_ARGS__ "]}}"

static void hold_and_edit(const char *edit)
{
    planned = 3;
    store(KUBE_HPA, "{'minReplicas':1,'maxReplicas':2}");
    run_step(DO_KUBE_HOLD, "{'minReplicas':3,'maxReplicas':3}");
    change_stored(json(edit));
}

static void a_limit_that_was_changed_during_the_hold_stays(void **state)
{
    (void)state;
    hold_and_edit(EDITS("'maxReplicas':20", MANAGES("farshore", "'f:minReplicas':{}") "," MANAGES(
                                                "kubectl", "'f:maxReplicas':{}")));
    run_step(DO_KUBE_UNFREEZE, "{'minReplicas':1,'maxReplicas':20}");

    /* The old maximum could be below the new minimum. */
    hold_and_edit(EDITS("'minReplicas':2", MANAGES("farshore", "'f:maxReplicas':{}") "," MANAGES(
                                               "kubectl", "'f:minReplicas':{}")));
    planned = 5;
    run_step(DO_KUBE_HOLD, "{'minReplicas':5,'maxReplicas':5}");
    change_stored(json(EDITS("", MANAGES("farshore", "'f:minReplicas':{},'f:maxReplicas':{}"))));
    run_step(DO_KUBE_UNFREEZE, "{'minReplicas':2,'maxReplicas':3}");

    /* A restore from a backup makes its tool the manager of everything. */
    hold_and_edit(EDITS("", MANAGES("velero", "'f:minReplicas':{},'f:maxReplicas':{}")));
    run_step(DO_KUBE_UNFREEZE, "{'minReplicas':1,'maxReplicas':2}");
}

static void what_someone_else_paused_or_resumed_is_left_as_it_is(void **state)
{
    (void)state;
    store(KUBE_NACK_DEPLOYMENT, "{'replicas':1}");
    run_step(DO_KUBE_FREEZE, "{'replicas':0}");
    change_stored(json("{'spec':{'replicas':2}}"));
    run_step(DO_KUBE_UNFREEZE, "{'replicas':2}");
    kind_of_object = KUBE_KUSTOMIZATION;
    expect(DO_KUBE_FREEZE, "", "'spec':{'suspend':true}", KUBE_GOAL_REACHED, "suspended");
    expect(DO_KUBE_UNFREEZE, "", "'spec':{'suspend':true}", KUBE_GOAL_REACHED, "did not pause it");
    kind_of_object = KUBE_HPA;
    expect(DO_KUBE_HOLD, "", "'spec':{'minReplicas':4,'maxReplicas':9}", KUBE_GOAL_REACHED, "");
}

#define KEDA "'autoscaling.keda.sh/"
#define ANNOTATIONS(members) "{'metadata':{'annotations':{" members "}}}"

static void assert_annotations(const char *expected)
{
    char text[512];
    struct json_span now = json_get(json_span_text(stored), "metadata.annotations");
    (void)snprintf(text, sizeof(text), "%.*s", (int)now.length, now.text);
    assert_string_equal(text, json(expected).text);
}

static void store_lifted(const char *annotations)
{
    store(KUBE_SCALED_OBJECT, "{'minReplicaCount':5}");
    change_stored(json(annotations));
    lifts_pause = true;
    restores_pause = false;
    run_step(DO_KUBE_HOLD, "{'minReplicaCount':5}");
}

static void kedas_pause_outlasts_the_hold_and_is_restored_after_the_delay(void **state)
{
    (void)state;
    store_lifted(ANNOTATIONS(KEDA "paused-replicas':'0'," KEDA "paused':'yes'," KEDA
                                  "paused-scale-out':'false'"));
    assert_false(kube_has_keda_pause(json_get(json_span_text(stored), "metadata.annotations")));
    run_step(DO_KUBE_UNFREEZE, "{'minReplicaCount':5}");
    assert_false(kube_has_keda_pause(json_get(json_span_text(stored), "metadata.annotations")));
    restores_pause = true;
    const struct kube_step step = step_of(DO_KUBE_UNFREEZE);
    assert_true(kube_goal_read(&step, &history, json_span_text(stored), &goal));
    assert_int_equal(goal.state, KUBE_GOAL_PENDING);
    history.waited_ns = step.delay_ns;
    run_step(DO_KUBE_UNFREEZE, "{'minReplicaCount':5}");
    assert_annotations("{" KEDA "paused-scale-out':'false'," KEDA "paused-replicas':'0'," KEDA
                       "paused':'yes'}");
}

static void a_restore_keeps_a_newer_pause_and_sets_no_other_annotation(void **state)
{
    (void)state;
    store_lifted(ANNOTATIONS(KEDA "paused-replicas':'0'"));
    change_stored(json(ANNOTATIONS(KEDA "paused-replicas':'1'")));
    restores_pause = true;
    run_step(DO_KUBE_UNFREEZE, "{'minReplicaCount':5}");
    assert_annotations("{" KEDA "paused-replicas':'1'}");
    expect(DO_KUBE_UNFREEZE, ",'annotations':{'farshore/saved-keda-pause':'{\\'a\\':\\'b\\'}'}",
           "'spec':{}", KUBE_GOAL_FAILED, "holds no pause");
}

static void nack_is_stopped_only_once_its_pods_are_gone(void **state)
{
    (void)state;
    kind_of_object = KUBE_NACK_DEPLOYMENT;
    expect(DO_KUBE_FREEZE, "", WORKLOAD(0, "'replicas':1"), KUBE_GOAL_PENDING, "have not stopped");
    expect(DO_KUBE_FREEZE, "", WORKLOAD(0, ""), KUBE_GOAL_REACHED, "NACK is stopped");
}

#define OWNED_BY(kind) ",'ownerReferences':[{'kind':'" kind "','name':'all'}]"

static void only_a_generated_application_may_need_a_second_freeze(void **state)
{
    (void)state;
    expect(DO_KUBE_FREEZE, OWNED_BY("ApplicationSet"), AUTOMATED("{}"), KUBE_GOAL_NEEDS_REQUEST,
           "");
    assert_true(goal.may_repeat);
    expect(DO_KUBE_FREEZE, "", AUTOMATED("{}"), KUBE_GOAL_NEEDS_REQUEST, "");
    assert_false(goal.may_repeat);
}

/* ---- ordinary clusters ---- */

static void a_sync_takes_the_applications_options_and_does_not_wait_for_a_window(void **state)
{
    (void)state;
    expect(DO_KUBE_SYNC, "", "'spec':{'syncPolicy':{'syncOptions':['CreateNamespace=true']}}",
           KUBE_GOAL_NEEDS_REQUEST, "");
    assert_string_equal(goal.policy, "[\"CreateNamespace=true\"]");
    expect(DO_KUBE_SYNC, "", AUTOMATED("{}"), KUBE_GOAL_NEEDS_REQUEST, "");
    assert_string_equal(goal.policy, "");
    expect(DO_KUBE_SYNC, "", STATE("run-1", "Running"), KUBE_GOAL_PENDING, "is Running");
    expect(DO_KUBE_SYNC, "",
           "'status':{'operationState':{" OPERATION(
               "run-1") ",'phase':'Running',"
                        "'message':'Sync operation blocked by sync window'}}",
           KUBE_GOAL_FAILED, "Allow manual syncs");
}

/* Its parent removes the annotation at once. */
static void a_child_of_a_cluster_external_secret_gets_a_new_generation(void **state)
{
    static const char owner[] = OWNED_BY("ClusterExternalSecret");
    (void)state;
    expect(DO_KUBE_REFRESH, owner, "'spec':{'refreshInterval':'15m'}", KUBE_GOAL_NEEDS_REQUEST, "");
    assert_string_equal(goal.spec, "{\"refreshInterval\":\"15m0s\"}");
    history = (struct kube_history){"run-1", "1-a", .has_sent = true, .is_accepted = true};
    expect(DO_KUBE_REFRESH, owner, SECRET("'syncedResourceVersion':'1-a'", "True"),
           KUBE_GOAL_PENDING, "has not refreshed");
    expect(DO_KUBE_REFRESH, owner, SECRET("'syncedResourceVersion':'3-a'", "True"),
           KUBE_GOAL_REACHED, "was refreshed");
}

static void a_store_that_keeps_failing_ends_the_wait(void **state)
{
    (void)state;
    history = (struct kube_history){"run-1", "1-a", .has_sent = true, .waited_ns = NS_PER_S};
    expect(DO_KUBE_REFRESH, FORCED, SECRET("'syncedResourceVersion':'1-a'", "False"),
           KUBE_GOAL_PENDING, "denied");
    history.waited_ns = NS_PER_MINUTE;
    expect(DO_KUBE_REFRESH, FORCED, SECRET("'syncedResourceVersion':'1-a'", "False"),
           KUBE_GOAL_FAILED, "denied. Repair its store");
    expect(DO_KUBE_REFRESH, FORCED, SECRET("'syncedResourceVersion':'1-a'", "True"),
           KUBE_GOAL_PENDING, "has not refreshed");
}

/* Velero leaves out a count of 0. */
static void a_restore_of_nothing_fails(void **state)
{
    (void)state;
    expect(DO_KUBE_RESTORE, "", RESTORE("'phase':'Completed','warnings':1,'progress':{}"),
           KUBE_GOAL_FAILED, "has nothing of kubernetes.namespaces");
    expect(DO_KUBE_RESTORE, "", RESTORE("'phase':'InProgress','progress':{}"), KUBE_GOAL_PENDING,
           "");
    expect(DO_KUBE_RESTORE, "",
           RESTORE("'phase':'Completed','progress':{'itemsRestored':1,'totalItems':1}"),
           KUBE_GOAL_REACHED, "1 item,");
}

static void a_verify_watches_the_replicas_for_a_moment(void **state)
{
    (void)state;
    expect(DO_KUBE_VERIFY, "", WORKLOAD(3, ""), KUBE_GOAL_PENDING, "still 3");
    expect(DO_KUBE_VERIFY, "", WORKLOAD(2, "'readyReplicas':3"), KUBE_GOAL_FAILED,
           "back to 2 of 3");
    history.waited_ns = NS_PER_MINUTE;
    expect(DO_KUBE_VERIFY, "", WORKLOAD(4, ""), KUBE_GOAL_REACHED, "still 4");
    expect(DO_KUBE_VERIFY, "", WORKLOAD(0, ""), KUBE_GOAL_FAILED, "back to 0 of 3");
}

static void a_rollout_has_its_observed_generation_as_a_string(void **state)
{
    (void)state;
    kind_of_object = KUBE_ROLLOUT;
    expect(DO_KUBE_READY, ",'generation':12",
           WORKLOAD(3, "'observedGeneration':'9','readyReplicas':3"), KUBE_GOAL_PENDING,
           "has not seen");
    expect(DO_KUBE_READY, ",'generation':12",
           WORKLOAD(3, "'observedGeneration':'12','readyReplicas':3"), KUBE_GOAL_REACHED, "3 of 3");
}

/* ---- pods ---- */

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
        TEST(a_self_healing_application_gets_time_to_end_its_comparison),
        TEST(a_sync_is_done_only_by_its_own_operation),
        TEST(a_restore_must_complete_from_the_planned_backup),
        TEST(a_refresh_is_done_by_a_change_of_the_status_and_not_by_any_clock),
        TEST(a_secret_that_never_refreshes_only_has_to_be_ready),
        TEST(a_workload_is_ready_by_the_status_of_its_present_spec),
        TEST(a_resume_gives_each_kind_its_spec_back),
        TEST(a_limit_that_was_changed_during_the_hold_stays),
        TEST(a_second_hold_keeps_the_limits_that_the_first_saved),
        TEST(kedas_pause_outlasts_the_hold_and_is_restored_after_the_delay),
        TEST(a_restore_keeps_a_newer_pause_and_sets_no_other_annotation),
        TEST(what_someone_else_paused_or_resumed_is_left_as_it_is),
        TEST(nack_is_stopped_only_once_its_pods_are_gone),
        TEST(only_a_generated_application_may_need_a_second_freeze),
        TEST(a_sync_takes_the_applications_options_and_does_not_wait_for_a_window),
        TEST(a_child_of_a_cluster_external_secret_gets_a_new_generation),
        TEST(a_store_that_keeps_failing_ends_the_wait),
        TEST(a_restore_of_nothing_fails),
        TEST(a_verify_watches_the_replicas_for_a_moment),
        TEST(a_rollout_has_its_observed_generation_as_a_string),
        TEST(the_first_pod_that_is_not_ready_says_why),
        TEST(pods_are_listed_by_the_escaped_selector),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
