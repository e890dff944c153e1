/*
 * test_step_erase.c - an origin is deleted only while its region is known to be silent, and counts
 * as deleted only when it is gone.
 *
 * The linker gives us the servers and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "actions/steps/step.h"
#include "farshore/actions/run.h"
#include "farshore/core/formats/js_errors.h"

static struct servers {
    int64_t now_ns;
    bool is_region_up, exists, is_fenced, is_in_standby;
    bool is_only_listed; /* as after a restore that got no data */
    const char *leader;  /* of the origin, as rg1-n1 reports it in a sick region; else NULL */
    unsigned pings, deletes;
} servers;

static _Atomic int64_t silent_ns;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err);

int64_t __wrap_clock_mono_ns(void)
{
    return servers.now_ns;
}

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api, (void)err;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_OK;
    if (servers.leader != NULL && request->is_system) {
        strbuf_printf(
            &reply->body,
            "{\"server\":{\"name\":\"rg1-n1\",\"cluster\":\"rg1\"},\"data\":{"
            "\"meta_cluster\":{\"cluster_size\":1},\"account_details\":[{\"name\":\"APP\","
            "\"stream_detail\":[{\"name\":\"A\",\"cluster\":{\"leader\":\"%s\"},"
            "\"config\":{\"subjects\":[\"_FENCED.A.>\"]}}]}]}}\n",
            servers.leader);
    } else if (strstr(request->subject, "JSZ") != NULL) {
        servers.pings++;
        strbuf_put(&reply->body,
                   servers.is_region_up ? "{\"server\":{\"cluster\":\"rg1\"}}\n" : "");
    } else if (strstr(request->subject, "NAMES") != NULL) {
        bool is_listed =
            servers.exists && (servers.is_fenced || strstr(request->body, "subject") == NULL);
        strbuf_printf(&reply->body, "{\"total\":1,\"limit\":1024,\"streams\":[\"%s\"]}",
                      is_listed ? "A" : "B");
    } else if (servers.is_in_standby) {
        strbuf_put(&reply->body, "{\"config\":{},\"cluster\":{\"name\":\"rg2\"}}");
    } else { /* a dead stream does not respond */
        bool is_silent = servers.exists && !servers.is_only_listed;
        reply->outcome = is_silent ? OUTCOME_UNKNOWN : OUTCOME_REFUSED;
        reply->code = is_silent ? 0 : JS_ERR_NO_STREAM;
    }
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    (void)api, (void)right, (void)request, (void)reply, (void)err;
    servers.deletes++;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static const struct plan_step step = {.kind = DO_ERASE,
                                      .id = "erase.A",
                                      .account = "APP",
                                      .stream = "A",
                                      .subject = "delete",
                                      .values = {{"home", "\"rg1\""}},
                                      .value_count = 1};
static struct step_ctx ctx;

static int begin(void **state)
{
    static const struct run_options options = {.steps = &step};
    (void)state;
    servers = (struct servers){.now_ns = NS_PER_S, .exists = true, .is_fenced = true};
    silent_ns = 0;
    ctx =
        (struct step_ctx){.step = &step, .options = &options, .silent_ns = &silent_ns, .body = ""};
    return step_begin(&ctx, NULL) == ST_OK ? 0 : 1;
}

static int end(void **state)
{
    (void)state;
    step_end(&ctx);
    return 0;
}

static enum fs_status erase(void)
{
    struct api_reply reply = {0};
    enum fs_status status = step_ops_erase.execute(&ctx, &reply, NULL);
    api_reply_end(&reply);
    return status;
}

static void one_unanswered_ping_serves_for_half_a_second(void **state)
{
    (void)state;
    assert_int_equal(erase(), ST_OK);
    servers.now_ns += 400 * NS_PER_MS;
    assert_int_equal(erase(), ST_OK);
    assert_int_equal(servers.pings, 1);
    servers.is_region_up = true;
    servers.now_ns += 100 * NS_PER_MS;
    assert_int_equal(erase(), ST_REFUSED);
    assert_int_equal(erase(), ST_REFUSED);
    assert_int_equal(servers.deletes, 2);
}

static void an_unfenced_origin_is_not_a_deleted_one(void **state)
{
    (void)state;
    assert_int_equal(step_ops_erase.check(&ctx), STEP_CHECK_NO);
    servers.is_fenced = false;
    assert_int_equal(step_ops_erase.check(&ctx), STEP_CHECK_NO);
    assert_int_equal(erase(), ST_REFUSED);
    servers.exists = false;
    assert_int_equal(step_ops_erase.check(&ctx), STEP_CHECK_YES);
}

static void an_evacuation_may_have_created_the_new_stream(void **state)
{
    struct plan_step continued = step;
    (void)state;
    continued.region = "rg2";
    continued.expect = "M";
    continued.values[continued.value_count++] = (struct plan_value){"may_be_recreated", "true"};
    ctx.step = &continued;
    servers.is_fenced = false;
    assert_int_equal(step_ops_erase.check(&ctx), STEP_CHECK_NO_RESPONSE); /* no leader yet */
    servers.is_only_listed = true;
    assert_int_equal(step_ops_erase.check(&ctx), STEP_CHECK_YES);
    servers.is_only_listed = false;
    servers.is_in_standby = true;
    assert_int_equal(step_ops_erase.check(&ctx), STEP_CHECK_YES);
    ctx.step = &step;
}

static enum fs_status erase_in_sick_region(const char *leader, const char *origin)
{
    static struct plan_step evacuating;
    evacuating = step;
    evacuating.values[evacuating.value_count++] = (struct plan_value){PLAN_ORIGIN, origin};
    ctx.step = &evacuating;
    servers.leader = leader;
    return erase();
}

static void a_stream_without_a_mirror_is_not_deleted_once_it_has_a_leader_again(void **state)
{
    (void)state;
    const char *origin = "{\"region\":\"rg1\",\"servers\":[\"rg1-n1\"],\"replicas\":3}";
    assert_int_equal(erase_in_sick_region("rg1-n1", origin), ST_REFUSED);
    assert_int_equal(servers.deletes, 0);
    assert_int_equal(erase_in_sick_region("", origin), ST_OK);
    assert_int_equal(servers.deletes, 1);
}

static void nor_without_the_watcher_that_the_plan_counts_on(void **state)
{
    (void)state;
    const char *origin =
        "{\"region\":\"rg1\",\"servers\":[\"rg1-n1\"],\"replicas\":3,\"needs_watchers\":true}";
    assert_int_equal(erase_in_sick_region("", origin), ST_TIMEOUT);
    assert_int_equal(servers.deletes, 0);
}

static enum fs_status erase_after_return(const char *origin)
{
    static struct plan_step failing_over;
    failing_over = step;
    failing_over.expect = "M";
    failing_over.values[failing_over.value_count++] = (struct plan_value){PLAN_DEAD_ORIGIN, origin};
    ctx.step = &failing_over;
    servers.leader = "";
    return erase();
}

static void a_minority_that_returns_is_not_awaited_unless_it_lacks_its_watcher(void **)
{
    assert_int_equal(erase_after_return("{\"region\":\"rg1\",\"servers\":[\"rg1-n1\"],"
                                        "\"replicas\":3,\"needs_watchers\":true}"),
                     ST_TIMEOUT);
    assert_int_equal(servers.deletes, 0);
    assert_int_equal(
        erase_after_return("{\"region\":\"rg1\",\"servers\":[\"rg1-n1\"],\"replicas\":3}"), ST_OK);
    assert_int_equal(servers.deletes, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(one_unanswered_ping_serves_for_half_a_second, begin, end),
        cmocka_unit_test_setup_teardown(an_unfenced_origin_is_not_a_deleted_one, begin, end),
        cmocka_unit_test_setup_teardown(an_evacuation_may_have_created_the_new_stream, begin, end),
        cmocka_unit_test_setup_teardown(
            a_stream_without_a_mirror_is_not_deleted_once_it_has_a_leader_again, begin, end),
        cmocka_unit_test_setup_teardown(nor_without_the_watcher_that_the_plan_counts_on, begin,
                                        end),
        cmocka_unit_test_setup_teardown(
            a_minority_that_returns_is_not_awaited_unless_it_lacks_its_watcher, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
