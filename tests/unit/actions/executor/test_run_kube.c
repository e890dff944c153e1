/*
 * test_run_kube.c - how Kubernetes steps run beside the streams, and what they do when a request fails.
 *
 * The API server is a function. The stream steps need no servers, and the flip's guard always refuses it.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/client/api_impl.h"
#include "farshore/actions/run.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/plan/step_kind.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/net/kube.h"

#define STEPS 128
#define NO_RESPONSE (-1)
#define LONG_NS (60 * NS_PER_S)

/* Named oN. One object serves as an Application, a workload and an ExternalSecret. */
struct object {
    atomic_bool is_patched;
    atomic_int patches, reads;
    int read_status, patch_status; /* 0: 200 */
    int failures;                  /* so many patches get patch_status; 0: all */
    int undone;                    /* so many patches have no lasting effect */
    bool applies_anyway, is_generated;
    int64_t retry_after_ns, patched_ns[2];
    char force_sync[128]; /* the annotation; a refresh follows only if it changes */
    int refreshes, held;  /* held: the version that the last refresh found in the store */
};

static struct world {
    struct plan_step steps[STEPS];
    struct journal_step known[STEPS];
    char ids[STEPS][32], bodies[STEPS][160];
    size_t count;
    struct object objects[STEPS];
    atomic_int clock, begun[STEPS], ended[STEPS]; /* 0: not yet */
    enum outcome outcomes[STEPS];
    bool (*are_pods_ready)(void); /* NULL: at once */
    void (*before_read)(void);
    void (*at_guard)(size_t step);
    size_t refused; /* a step whose guard refuses it; 0 none */
    atomic_bool is_stopping;
    atomic_int stored; /* the version in the secret store */
    struct run_options options;
    struct run_report report;
} world;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
typeof(journal_outcome) __wrap_journal_outcome;
typeof(journal_end) __wrap_journal_end;
typeof(journal_value) __wrap_journal_value;
typeof(api_pass) __wrap_api_pass;
typeof(kube_call) __wrap_kube_call;
typeof(kube_context) __wrap_kube_context, __wrap_kube_server;

enum fs_status __wrap_journal_outcome(struct journal *journal, const char *step,
                                      const struct journal_answer *outcome, struct err *err)
{
    (void)journal, (void)step, (void)outcome, (void)err;
    return ST_OK;
}

enum fs_status __wrap_journal_end(struct journal *journal, bool is_done, const char *text,
                                  const char *counts, struct err *err)
{
    (void)counts;
    (void)journal, (void)is_done, (void)text, (void)err;
    return ST_OK;
}

enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err)
{
    (void)journal, (void)step, (void)name, (void)json, (void)err;
    return ST_OK;
}

enum fs_status __wrap_api_pass(const struct api_right *right, const struct api_passing *passing,
                               struct api_reply *reply, struct err *err)
{
    (void)right;
    return passing->send(passing->context, reply, err);
}

const char *__wrap_kube_context(const struct kube_client *client)
{
    (void)client;
    return "ops";
}

const char *__wrap_kube_server(const struct kube_client *client)
{
    (void)client;
    return "URL";
}

static void refresh(struct object *object, const char *body)
{
    char token[sizeof(object->force_sync)];
    if (json_get_text(json_span_text(body), "metadata.annotations.force-sync", token,
                      sizeof(token)) &&
        strcmp(token, object->force_sync) != 0) {
        memcpy(object->force_sync, token, sizeof(token));
        object->refreshes++;
        object->held = world.stored;
    }
}

static int patch(struct object *object, const char *body)
{
    int before = object->patches++;
    int status = object->failures == 0 || before < object->failures ? object->patch_status : 0;
    object->patched_ns[before > 0] = clock_mono_ns();
    object->is_patched = (status == 0 || object->applies_anyway) && before >= object->undone;
    if (object->is_patched) {
        refresh(object, body);
    }
    return status;
}

enum kube_outcome __wrap_kube_call(struct kube_client *client, const struct kube_request *request,
                                   struct kube_response *response)
{
    long number = strtol(strstr(request->path, "s/o") + 3, NULL, 10);
    struct object *object = &world.objects[number];
    (void)client;
    if (request->method == KUBE_GET && world.before_read != NULL) {
        world.before_read();
    }
    object->reads += request->method == KUBE_GET ? 1 : 0;
    int status = request->method == KUBE_GET ? object->read_status : patch(object, request->body);
    *response = (struct kube_response){.outcome = status == 0             ? KUBE_OK
                                                  : status == NO_RESPONSE ? KUBE_NO_RESPONSE
                                                                          : KUBE_REJECTED,
                                       .status = status > 0 ? status : 0,
                                       .message = "no",
                                       .retry_after_ns = object->retry_after_ns};
    strbuf_init(&response->body, alloc_heap());
    strbuf_printf(&response->body,
                  "{\"metadata\":{\"name\":\"o%ld\",\"resourceVersion\":\"7\","
                  "\"ownerReferences\":[{\"kind\":\"%s\"}],"
                  "\"annotations\":{\"force-sync\":\"%s\"}},\"spec\":%s,"
                  "\"status\":{\"readyReplicas\":%d,\"syncedResourceVersion\":\"1-%d\","
                  "\"conditions\":[{\"type\":\"Ready\",\"status\":\"True\"}]}}",
                  number, object->is_generated ? "ApplicationSet" : "Other", object->force_sync,
                  object->is_patched ? "{\"replicas\":1}" : "{\"syncPolicy\":{\"automated\":{}}}",
                  world.are_pods_ready == NULL || world.are_pods_ready(), object->refreshes);
    return response->outcome;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static enum fs_status judge(void *context, size_t step, bool *is_of_stream, struct err *err)
{
    (void)context;
    if (world.at_guard != NULL) {
        world.at_guard(step);
    }
    *is_of_stream = true;
    return world.steps[step].kind == DO_FLIP || (step != 0 && step == world.refused)
               ? err_set(err, ST_REFUSED, "a guard")
               : ST_OK;
}

static void note_step(void *context, const struct run_news *news)
{
    (void)context;
    if (news->has_ended) {
        world.outcomes[news->step] = news->outcome;
        world.ended[news->step] = ++world.clock;
    } else if (news->text == NULL) {
        world.begun[news->step] = ++world.clock;
    }
}

static void await_end_of(size_t step)
{
    int64_t until_ns = clock_mono_ns() + LONG_NS;
    while (world.ended[step] == 0 && clock_mono_ns() < until_ns) {
        (void)nanosleep(&(struct timespec){0, NS_PER_MS}, NULL);
    }
}

static size_t add(enum plan_kind kind, const char *id)
{
    world.steps[world.count] = (struct plan_step){.kind = kind, .id = id, .account = "APP"};
    return world.count++;
}

static size_t add_kube(enum plan_kind kind, size_t object, bool is_optional)
{
    size_t at = world.count++;
    (void)snprintf(world.ids[at], sizeof(world.ids[at]), "kube-%zu", at);
    (void)snprintf(
        world.bodies[at], sizeof(world.bodies[at]),
        "{\"api\":\"a/v1\",\"resource\":\"applications\",\"namespace\":\"n\",\"name\":\"o%zu\","
        "\"replicas\":1,\"optional\":%s}",
        object, is_optional ? "true" : "false");
    world.steps[at] = (struct plan_step){
        .kind = kind, .id = world.ids[at], .region = "west", .body = world.bodies[at]};
    return at;
}

static int reset(void **state)
{
    (void)state;
    memset(&world, 0, sizeof(world));
    world.options.kubernetes.timeout_ns = world.options.max_wait_ns = LONG_NS;
    return 0;
}

static void run(enum run_result result, const char *text)
{
    struct run_cluster cluster = {.region = "west", .client = (struct kube_client *)&world};
    const struct journal_state story = {.steps = world.known, .step_count = world.count};
    struct run_options options = world.options;
    options.steps = world.steps;
    options.step_count = world.count;
    options.logged = &story;
    options.parallel = 4;
    options.is_stopping = &world.is_stopping;
    options.kubernetes.clusters = &cluster;
    options.kubernetes.cluster_count = 1;
    options.kubernetes.run = "run";
    options.hooks = (struct run_hooks){.judge = judge, .on_progress = note_step};
    run_steps(&options, &world.report);
    assert_string_equal(world.report.text, text);
    assert_int_equal(world.report.result, result);
}

static void assert_before(size_t first, size_t second)
{
    assert_true(world.ended[first] != 0 && world.ended[first] < world.begun[second]);
}

/* ---- order ---- */

#define WORKLOADS 40 /* more than there are workers */

static bool have_all_begun_and_streams_ended(void)
{
    bool is_all = world.ended[2] != 0;
    for (size_t i = 0; i < WORKLOADS; i++) {
        is_all = is_all && world.begun[3 + WORKLOADS + i] != 0;
    }
    return is_all;
}

static void hold_first_stream_step(size_t step)
{
    if (step == 0) {
        await_end_of(3);
    }
}

static void workloads_wait_side_by_side_across_the_stages_of_the_streams(void **state)
{
    (void)state;
    add(DO_KEEP, "one.A");
    add(DO_KEEP, "keep");
    add(DO_KEEP, "two.A");
    for (size_t i = 0; i < (size_t)2 * WORKLOADS; i++) {
        add_kube(i < WORKLOADS ? DO_KUBE_SCALE : DO_KUBE_READY, i % WORKLOADS, false);
    }
    size_t flip = add(DO_FLIP, "flip.dns");
    world.at_guard = hold_first_stream_step;
    world.are_pods_ready = have_all_begun_and_streams_ended;
    run(RESULT_STOPPED, "flip.dns: a guard");
    assert_true(world.ended[3] < world.ended[0]);
    for (size_t i = 0; i < WORKLOADS; i++) {
        assert_before(3 + i, 3 + WORKLOADS);
        assert_before(3 + WORKLOADS + i, flip);
    }
}

static void the_streams_wait_for_the_freeze_and_the_unfreeze_for_the_streams(void **state)
{
    (void)state;
    add_kube(DO_KUBE_FREEZE, 0, false);
    add(DO_KEEP, "one.A");
    add_kube(DO_KUBE_UNFREEZE, 0, false);
    run(RESULT_DONE, "every step is done");
    assert_before(0, 1);
    assert_before(1, 2);
}

static void hang_until_the_stream_is_done(void)
{
    await_end_of(1);
}

static void a_freeze_that_hangs_delays_the_streams_by_the_timeout_only(void **state)
{
    (void)state;
    add_kube(DO_KUBE_FREEZE, 0, false);
    add(DO_KEEP, "one.A");
    world.before_read = hang_until_the_stream_is_done;
    world.options.kubernetes.timeout_ns = 10 * NS_PER_MS;
    run(RESULT_DONE, "every step is done; automation stays paused in west until `farshore run "
                     "unfreeze --to west`");
    assert_true(world.ended[1] < world.ended[0]);
}

static bool has_reclaim_ended(void)
{
    return world.ended[4] != 0;
}

static void pods_that_need_the_reclaim_get_it_before_the_flip(void **state)
{
    (void)state;
    add_kube(DO_KUBE_SCALE, 0, false);
    add_kube(DO_KUBE_READY, 0, false);
    add(DO_FLIP, "flip.dns");
    world.known[add(DO_ERASE, "erase.A")].state = STEP_DONE;
    add(DO_KEEP, "reclaim.A");
    world.are_pods_ready = has_reclaim_ended;
    run(RESULT_STOPPED, "flip.dns: a guard");
    assert_before(4, 2);
    assert_before(1, 2);
}

/* These runs have no configuration, so a custom step is refused as soon as it begins. */
#define NO_CUSTOM "custom.db: this run has no configuration of custom steps"

static size_t add_custom(const char *phase)
{
    size_t at = add(DO_COMMAND, "custom.db");
    world.steps[at].values[world.steps[at].value_count++] = (struct plan_value){"phase", phase};
    return at;
}

static void kubernetes_waits_for_a_custom_step_before_the_fence(void **state)
{
    (void)state;
    add_custom("\"before-fence\"");
    add_kube(DO_KUBE_FREEZE, 0, false);
    add(DO_KEEP, "one.A");
    run(RESULT_REFUSED, NO_CUSTOM);
    assert_int_equal(world.begun[1] + world.begun[2], 0);
}

static void a_custom_step_waits_for_the_pods_and_dns_for_it(void **state)
{
    (void)state;
    add_kube(DO_KUBE_SCALE, 0, false);
    add_kube(DO_KUBE_READY, 0, false);
    add_custom("\"before-dns\"");
    world.known[add(DO_ERASE, "erase.A")].state = STEP_DONE;
    add(DO_KEEP, "reclaim.A");
    size_t flip = add(DO_FLIP, "flip.dns");
    world.are_pods_ready = has_reclaim_ended;
    run(RESULT_STOPPED, NO_CUSTOM);
    assert_before(1, 2);
    assert_int_equal(world.begun[flip], 0);
}

static void a_failed_stream_or_workload_holds_a_custom_step(void **state)
{
    for (size_t refused = 1; refused <= 2; refused++) {
        reset(state);
        add(DO_KEEP, "one.A");
        add(DO_KEEP, "one.B");
        add_kube(DO_KUBE_READY, 0, false);
        size_t custom = add_custom("\"after-dns\"");
        world.objects[0].is_patched = true;
        world.refused = refused;
        run(RESULT_REFUSED,
            refused == 1 ? "one.B: a guard; 1 other stream is done" : "kube-2: a guard");
        assert_int_equal(world.begun[custom], 0);
    }
}

/* ---- failures ---- */

static void add_failover(void)
{
    add_kube(DO_KUBE_FREEZE, 9, false);
    add(DO_KEEP, "one.A");
    add_kube(DO_KUBE_SCALE, 0, false);
    add_kube(DO_KUBE_SCALE, 1, false);
    add_kube(DO_KUBE_READY, 1, false);
    add(DO_FLIP, "flip.dns");
    add_kube(DO_KUBE_UNFREEZE, 9, false);
    add(DO_KEEP, "two.A");
}

#define PAUSED "; automation stays paused in west until `farshore run unfreeze --to west`"

static void a_failed_step_holds_later_phases_and_dns_but_no_stream(void **state)
{
    (void)state;
    add_failover();
    world.objects[0].patch_status = 403;
    run(RESULT_STOPPED,
        "kube-2: the context ops is not allowed to do this: grant it the roles that `farshore "
        "config rbac` prints (no); the DNS flip waits for --resume (add --without-kubernetes to "
        "flip regardless)" PAUSED);
    for (size_t i = 0; i < world.count; i++) {
        assert_int_equal(world.ended[i] != 0, i < 4 || i == 7);
    }
    assert_int_equal(world.objects[0].patches, 1);
}

static void a_failed_stream_holds_dns_and_the_unfreeze_but_no_workload(void **state)
{
    (void)state;
    add_failover();
    world.refused = 1;
    run(RESULT_STOPPED, "one.A: a guard; the DNS flip waits for --resume" PAUSED);
    for (size_t i = 0; i < world.count; i++) {
        assert_int_equal(world.ended[i] != 0, i < 5);
    }
}

static void a_guard_that_refuses_a_step_keeps_its_request_from_leaving(void **state)
{
    (void)state;
    add(DO_KEEP, "one.A");
    world.refused = add_kube(DO_KUBE_SCALE, 0, false);
    run(RESULT_REFUSED, "kube-1: a guard");
    assert_int_equal(world.objects[0].patches, 0);
}

static void a_failure_in_the_region_that_is_left_holds_nothing(void **state)
{
    (void)state;
    add_kube(DO_KUBE_FREEZE, 0, true);
    add_kube(DO_KUBE_SCALE, 1, false);
    world.objects[0].read_status = 401;
    run(RESULT_DONE, "every required step is done; 1 optional Kubernetes step in west failed");
    assert_true(world.objects[1].is_patched);
}

static void leaving_kubernetes_out_lets_dns_go_on(void **state)
{
    (void)state;
    add_failover();
    world.known[0] = (struct journal_step){.state = STEP_DONE, .sent = 1};
    world.options.kubernetes.is_left_out = true;
    run(RESULT_STOPPED, "flip.dns: a guard; 4 Kubernetes steps were left out on request" PAUSED);
    assert_int_equal(world.objects[0].reads + world.objects[1].reads, 0);
}

static void an_abort_says_what_stays(void **state)
{
    (void)state;
    add_failover();
    world.known[0] = world.known[2] = (struct journal_step){.state = STEP_DONE, .sent = 1};
    world.options.is_aborting = true;
    run(RESULT_STOPPED, "aborted: stopped before one.A; 1 workload stays scaled up" PAUSED);
    assert_int_equal(world.clock, 0);
}

static bool interrupt_the_wait(void)
{
    world.is_stopping = world.begun[1] != 0;
    return false;
}

static void an_interruption_ends_the_wait_for_pods(void **state)
{
    (void)state;
    add_kube(DO_KUBE_SCALE, 0, false);
    add_kube(DO_KUBE_READY, 0, false);
    world.are_pods_ready = interrupt_the_wait;
    run(RESULT_STOPPED, "interrupted: stopped during kube-1");
}

static void a_resumed_run_scales_again_before_it_flips(void **state)
{
    (void)state;
    add_kube(DO_KUBE_SCALE, 0, false);
    add_kube(DO_KUBE_READY, 0, false);
    add(DO_FLIP, "flip.dns");
    world.known[0] = world.known[1] = (struct journal_step){.state = STEP_DONE};
    run(RESULT_STOPPED, "flip.dns: a guard");
    assert_int_equal(world.objects[0].patches, 1);
    assert_before(1, 2);
}

/* ---- secrets ---- */

static void add_secret_failover(void)
{
    add_kube(DO_KUBE_REFRESH, 0, false);
    add_kube(DO_KUBE_SCALE, 1, false);
    add_kube(DO_KUBE_READY, 1, false);
    add(DO_FLIP, "flip.dns");
    world.stored = 1;
}

static void rotate_before_the_pods(size_t step)
{
    world.stored += step == 2 ? 1 : 0;
}

static void a_secret_that_rotates_while_pods_start_is_refreshed_before_the_flip(void **state)
{
    (void)state;
    add_secret_failover();
    world.at_guard = rotate_before_the_pods;
    run(RESULT_STOPPED, "flip.dns: a guard");
    assert_int_equal(world.objects[0].held, 2);
    assert_int_equal(world.objects[0].patches, 2);
    assert_before(2, 0);
    assert_before(0, 3);
}

static void a_resumed_run_refreshes_again_before_it_flips(void **state)
{
    (void)state;
    add_secret_failover();
    world.known[0] = world.known[1] = world.known[2] = (struct journal_step){.state = STEP_DONE};
    world.objects[0] = (struct object){.force_sync = "run"};
    run(RESULT_STOPPED, "flip.dns: a guard");
    assert_int_equal(world.objects[0].held, 1);
    assert_before(0, 3);
}

static void forbid_the_secret_before_the_pods(size_t step)
{
    if (step == 2) {
        world.objects[0].patch_status = 403;
    }
}

static void a_last_refresh_that_fails_holds_dns(void **state)
{
    (void)state;
    add_secret_failover();
    world.at_guard = forbid_the_secret_before_the_pods;
    run(RESULT_STOPPED,
        "kube-0: the context ops is not allowed to do this: grant it the roles that `farshore "
        "config rbac` prints (no); the DNS flip waits for --resume (add --without-kubernetes to "
        "flip regardless)");
    assert_int_equal(world.begun[3], 0);
}

static void secrets_are_refreshed_once_if_dns_does_not_move(void **state)
{
    (void)state;
    add_secret_failover();
    world.refused = 2;
    run(RESULT_STOPPED, "kube-2: a guard; the DNS flip waits for --resume (add "
                        "--without-kubernetes to flip regardless)");
    assert_int_equal(world.objects[0].patches, 1);
}

static void leaving_kubernetes_out_also_leaves_the_last_refresh_out(void **state)
{
    (void)state;
    add_secret_failover();
    world.known[0] = world.known[1] = world.known[2] =
        (struct journal_step){.state = STEP_DONE, .sent = 1};
    world.options.kubernetes.is_left_out = true;
    run(RESULT_STOPPED, "flip.dns: a guard");
    assert_int_equal(world.objects[0].reads, 0);
}

/* ---- requests ---- */

static void conflicts_are_retried_after_a_new_read_but_not_for_ever(void **state)
{
    (void)state;
    add_kube(DO_KUBE_SCALE, 0, false);
    add_kube(DO_KUBE_SCALE, 1, false);
    world.objects[0] = (struct object){.patch_status = 409, .failures = 2};
    world.objects[1] = (struct object){.patch_status = 409};
    run(RESULT_STOPPED,
        "kube-1: another writer changed the object before each attempt: the API server URL: no");
    assert_int_equal(world.outcomes[0], OUTCOME_OK);
    assert_int_equal(world.objects[0].reads, 4);
    assert_int_equal(world.objects[1].patches, 8);
}

static void retry_after_is_honoured_unless_it_outlasts_the_patience(void **state)
{
    struct object *object = &world.objects[0];
    (void)state;
    add_kube(DO_KUBE_SCALE, 0, false);
    add_kube(DO_KUBE_SCALE, 1, false);
    *object = (struct object){.patch_status = 429, .failures = 1, .retry_after_ns = NS_PER_S / 2};
    world.objects[1] = (struct object){.patch_status = 429, .retry_after_ns = 2 * LONG_NS};
    run(RESULT_STOPPED, "kube-1: the API server URL: no");
    assert_true(object->patched_ns[1] - object->patched_ns[0] >= object->retry_after_ns);
    assert_int_equal(world.objects[1].patches, 1);
}

static void a_lost_response_is_settled_by_reading_back(void **state)
{
    (void)state;
    add_kube(DO_KUBE_SCALE, 0, false);
    add_kube(DO_KUBE_SCALE, 1, false);
    world.objects[0] = (struct object){.patch_status = NO_RESPONSE, .applies_anyway = true};
    world.objects[1] = (struct object){.patch_status = NO_RESPONSE, .failures = 1};
    run(RESULT_DONE, "every step is done");
    assert_int_equal(world.objects[0].patches, 1);
    assert_int_equal(world.objects[1].patches, 2);
}

static void a_request_that_never_gets_a_response_stays_unknown(void **state)
{
    (void)state;
    add_kube(DO_KUBE_SCALE, 0, false);
    world.objects[0].patch_status = NO_RESPONSE;
    world.options.max_wait_ns = 0;
    run(RESULT_STOPPED, "kube-0: outcome unknown, may still take effect: the API server URL: no");
}

static void a_change_that_is_undone_is_not_sent_again(void **state)
{
    (void)state;
    add_kube(DO_KUBE_SCALE, 0, false);
    world.objects[0].undone = 1;
    run(RESULT_STOPPED, "kube-0: the change was accepted, and then undone by a controller or a "
                        "user: spec.replicas is 0");
    assert_int_equal(world.objects[0].patches, 1);
}

/* ---- controllers ---- */

static void add_to_body(size_t step, const char *member)
{
    size_t at = strlen(world.bodies[step]) - 1;
    (void)snprintf(world.bodies[step] + at, sizeof(world.bodies[step]) - at, ",%s}", member);
}

static void an_owner_is_paused_before_what_it_owns(void **state)
{
    (void)state;
    add_kube(DO_KUBE_FREEZE, 0, false);
    add_to_body(add_kube(DO_KUBE_FREEZE, 1, false), "\"wave\":1");
    add(DO_KEEP, "one.A");
    world.objects[0] = (struct object){.patch_status = 409, .failures = 2};
    run(RESULT_DONE, "every step is done" PAUSED);
    assert_before(0, 1);
    assert_before(1, 2);
}

static void the_report_names_the_region_that_a_paused_application_serves(void **state)
{
    (void)state;
    add_to_body(add_kube(DO_KUBE_FREEZE, 0, false), "\"serves\":\"east\"");
    run(RESULT_DONE, "every step is done; automation stays paused in east until `farshore run "
                     "unfreeze --to east`");
}

static void a_freeze_that_an_application_set_undoes_is_repeated_but_not_for_ever(void **state)
{
    (void)state;
    add_kube(DO_KUBE_FREEZE, 0, false);
    add_kube(DO_KUBE_FREEZE, 1, false);
    world.objects[0] = (struct object){.is_generated = true, .undone = 1};
    /* Conflicts use up the same attempts, with shorter pauses. */
    world.objects[1] =
        (struct object){.is_generated = true, .undone = 99, .patch_status = 409, .failures = 6};
    run(RESULT_STOPPED, "kube-1: the change was accepted, and then undone by a controller or a "
                        "user: automated sync is on" PAUSED);
    assert_int_equal(world.outcomes[0], OUTCOME_OK);
    assert_int_equal(world.objects[0].patches, 2);
    assert_int_equal(world.objects[1].patches, 8);
}

static void add_verified_move(void)
{
    add_kube(DO_KUBE_HOLD, 1, false);
    add_kube(DO_KUBE_SCALE, 0, false);
    add_kube(DO_KUBE_READY, 0, false);
    add(DO_KEEP, "one.A");
    add_kube(DO_KUBE_VERIFY, 0, false);
}

static void scale_back_after_the_first_look(void)
{
    if (world.begun[4] != 0 && ++world.stored > 1) {
        world.objects[0].is_patched = false;
    }
}

static void replicas_that_are_lost_at_the_end_fail_the_run(void **state)
{
    (void)state;
    add_verified_move();
    world.before_read = scale_back_after_the_first_look;
    run(RESULT_STOPPED, "kube-4: the workload has the users, but was scaled back to 0 of 1 "
                        "replicas. Pause what manages it, and resume the run to scale it again");
    assert_before(3, 4);
    assert_int_equal(world.objects[0].patches, 1);
}

static void a_resume_after_a_failed_verify_holds_and_scales_again(void **state)
{
    (void)state;
    add_verified_move();
    for (size_t i = 0; i < 4; i++) {
        world.known[i].state = STEP_DONE;
    }
    run(RESULT_DONE, "every step is done");
    assert_int_equal(world.objects[1].patches, 1);
    assert_int_equal(world.objects[0].patches, 1);
    assert_before(2, 4);
}

#define TEST(name) cmocka_unit_test_setup(name, reset)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(workloads_wait_side_by_side_across_the_stages_of_the_streams),
        TEST(the_streams_wait_for_the_freeze_and_the_unfreeze_for_the_streams),
        TEST(a_freeze_that_hangs_delays_the_streams_by_the_timeout_only),
        TEST(pods_that_need_the_reclaim_get_it_before_the_flip),
        TEST(kubernetes_waits_for_a_custom_step_before_the_fence),
        TEST(a_custom_step_waits_for_the_pods_and_dns_for_it),
        TEST(a_failed_stream_or_workload_holds_a_custom_step),
        TEST(a_failed_step_holds_later_phases_and_dns_but_no_stream),
        TEST(a_failed_stream_holds_dns_and_the_unfreeze_but_no_workload),
        TEST(a_guard_that_refuses_a_step_keeps_its_request_from_leaving),
        TEST(a_failure_in_the_region_that_is_left_holds_nothing),
        TEST(leaving_kubernetes_out_lets_dns_go_on),
        TEST(an_abort_says_what_stays),
        TEST(an_interruption_ends_the_wait_for_pods),
        TEST(a_resumed_run_scales_again_before_it_flips),
        TEST(a_secret_that_rotates_while_pods_start_is_refreshed_before_the_flip),
        TEST(a_resumed_run_refreshes_again_before_it_flips),
        TEST(a_last_refresh_that_fails_holds_dns),
        TEST(secrets_are_refreshed_once_if_dns_does_not_move),
        TEST(leaving_kubernetes_out_also_leaves_the_last_refresh_out),
        TEST(conflicts_are_retried_after_a_new_read_but_not_for_ever),
        TEST(retry_after_is_honoured_unless_it_outlasts_the_patience),
        TEST(a_lost_response_is_settled_by_reading_back),
        TEST(a_request_that_never_gets_a_response_stays_unknown),
        TEST(a_change_that_is_undone_is_not_sent_again),
        TEST(an_owner_is_paused_before_what_it_owns),
        TEST(the_report_names_the_region_that_a_paused_application_serves),
        TEST(a_freeze_that_an_application_set_undoes_is_repeated_but_not_for_ever),
        TEST(replicas_that_are_lost_at_the_end_fail_the_run),
        TEST(a_resume_after_a_failed_verify_holds_and_scales_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
