/*
 * test_plan_bridge.c - which streams and consumers a failover bridges, and where those steps are.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/formats/bucket_watch.h"
#include "farshore/core/formats/scaling.h"
#include "farshore/core/plan/estimate.h"
#include "farshore/core/plan/plan_permissions.h"
#include "support/core/plan_world.h"
#include "support/core/stores.h"

#define ORIGIN(more) "{\"name\":\"X\",\"subjects\":[\"s.X\"],\"allow_direct\":true" more "}"
#define MIRROR "{\"name\":\"X_M\",\"mirror\":{\"name\":\"X\"},\"allow_direct\":true}"
#define ACKS "\"ack_policy\":\"explicit\""
#define LARGE 300000

static struct plan *plan;
static struct plan_facts facts;

static void put_stream(const char *name, unsigned server, int64_t messages)
{
    struct event event = world_stream("APP", name, server, (uint64_t)messages);
    event.u.stream.first_seq = 1;
    event.u.stream.msgs = messages;
    event.u.stream.bytes = 10 * messages;
    event.u.stream.created_ns = 1;
    world_post(&world, &event);
}

static void put_named_pair(const char *version, const char *origin, const char *mirror,
                           int64_t messages)
{
    world_begin(&world, 7);
    world.version = version;
    world.leader = 6;
    world_seconds(&world, 5);
    for (int second = 0; second < 3; second++) {
        struct event event = world_mirror("APP", mirror, origin, WORLD_MS);
        world_second(&world);
        put_stream(mirror, 3, messages);
        world_post(&world, &event);
        put_stream(origin, 0, messages);
    }
    facts = (struct plan_facts){.is_dry = true};
}

static void put_pair(const char *version, const char *config, int64_t messages)
{
    put_named_pair(version, "X", "X_M", messages);
    plan_world_config("X_M", "rg2-n1", "X", NULL, MIRROR);
    plan_world_config("X", "rg1-n1", NULL, "s.X", config);
}

static void put_consumer(const char *name, const char *config)
{
    struct event event = {.type = EVT_CONSUMER,
                          .u.consumer = {.server = "rg1-n1",
                                         .cluster = "rg1",
                                         .account = "APP",
                                         .stream = "X",
                                         .consumer = name,
                                         .is_leader = true,
                                         .raw = config}};
    world_post(&world, &event);
}

static void fail_over(void)
{
    const struct plan_request request = {.verb = VERB_FAILOVER, .keeps_names = true};
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    world_conn(&world, "rg1", CONN_LOST);
    world_seconds(&world, 20);
    plan_destroy(plan);
    plan = plan_make(world.model, &facts, &request, alloc_heap());
    assert_false(plan->has_failed);
}

static bool has(const char *id)
{
    return plan_find_step(plan, id) != SIZE_MAX;
}

static bool mentions(const char *id, const char *value, const char *text)
{
    const char *json = plan_step_value(plan_world_step(plan, id), value);
    return json != NULL && strstr(json, text) != NULL;
}

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    return plan_world_end(state);
}

static void the_bridge_spans_the_time_without_the_name(void **state)
{
    (void)state;
    static const char *const order[] = {
        "bridge-gets.X", "promote.X", "bridge.X",    "wake-bridged.X",  "erase.X",   "mirror.X",
        "unbridge.X",    "fence.X_M", "promote.X_M", "unbridge-gets.X", "remove.X_M"};
    put_pair("2.15.3", ORIGIN(""), LARGE);
    put_consumer("w", "{\"durable_name\":\"w\"," ACKS "}");
    fail_over();
    for (size_t i = 1; i < sizeof(order) / sizeof(order[0]); i++) {
        assert_true(has(order[i]));
        assert_true(plan_find_step(plan, order[i - 1]) < plan_find_step(plan, order[i]));
    }
    assert_true(mentions("mirror.X", PLAN_PRESETS, "\"name\":\"w\""));
}

static void a_quiet_mirror_comes_back_quiet_and_the_copy_needs_no_import(void **state)
{
    (void)state;
    put_pair("2.15.3", ORIGIN(""), LARGE);
    plan_world_config(
        "X_M", "rg2-n1", "X", NULL,
        "{\"name\":\"X_M\",\"mirror\":{\"name\":\"X\",\"external\":{\"api\":\"$NRG.FARSHORE\"}}}");
    fail_over();
    assert_true(has("bridge-gets.X"));
    assert_null(strstr(plan_world_step(plan, "mirror.X")->body, "$NRG"));
    assert_non_null(strstr(plan_world_step(plan, "mirror.X_M")->body, "$NRG.FARSHORE"));
}

static void a_small_stream_has_no_bridge(void **state)
{
    (void)state;
    put_pair("2.15.3", ORIGIN(""), 1000);
    put_consumer("w", "{\"durable_name\":\"w\"," ACKS "}");
    fail_over();
    assert_null(strstr(plan_world_ids(plan), "bridge"));
}

static void an_untested_server_has_no_bridge(void **state)
{
    (void)state;
    put_pair("2.16.0", ORIGIN(""), LARGE);
    put_consumer("w", "{\"durable_name\":\"w\"," ACKS "}");
    fail_over();
    assert_null(strstr(plan_world_ids(plan), "bridge"));
    assert_true(has("remove.X_M"));
    assert_non_null(strstr(plan->streams[0].waiting, "newer than 2.15"));
}

static void a_consumer_that_could_skip_messages_waits(void **state)
{
    (void)state;
    put_pair("2.15.3", ORIGIN(""), LARGE);
    put_consumer("w", "{\"durable_name\":\"w\"," ACKS "}");
    put_consumer("a", "{\"durable_name\":\"a\",\"ack_policy\":\"none\"}");
    put_consumer("b", "{\"durable_name\":\"b\",\"deliver_policy\":\"new\"," ACKS "}");
    put_consumer("c", "{\"durable_name\":\"c\",\"max_waiting\":1," ACKS "}");
    put_consumer("d", "{\"durable_name\":\"d\",\"pause_until\":\"2100-01-01T00:00:00Z\"," ACKS "}");
    fail_over();
    struct json_list rows = json_list(
        json_span_text(plan_step_value(plan_world_step(plan, "bridge.X"), PLAN_BRIDGED)), "");
    assert_true(json_list_object(&rows) && json_is_text(rows.item, "name", "w"));
    assert_false(json_list_object(&rows));
}

static void an_older_server_bridges_only_gets_and_work_queues(void **state)
{
    put_pair("2.12.15", ORIGIN(""), LARGE);
    put_consumer("w", "{\"durable_name\":\"w\"," ACKS "}");
    fail_over();
    assert_true(has("bridge-gets.X") && !has("bridge.X") && !has("unbridge.X"));
    (void)end(state);
    put_pair("2.12.15", ORIGIN(",\"retention\":\"workqueue\""), LARGE);
    put_consumer("w", "{\"durable_name\":\"w\"," ACKS "}");
    fail_over();
    assert_true(!has("bridge-gets.X") && has("bridge.X"));
    assert_false(mentions("unbridge.X", PLAN_CAN_RESET, "true"));
}

static void a_job_that_can_run_out_of_deliveries_is_not_bridged(void **state)
{
    (void)state;
    put_pair("2.15.3", ORIGIN(",\"retention\":\"workqueue\""), LARGE);
    put_consumer("w", "{\"durable_name\":\"w\",\"max_deliver\":5," ACKS "}");
    fail_over();
    assert_true(has("mirror.X") && !has("bridge.X"));
}

static void a_login_that_may_not_subscribe_gets_no_bridge(void **state)
{
    (void)state;
    put_pair("2.15.3", ORIGIN(""), LARGE);
    put_consumer("w", "{\"durable_name\":\"w\"," ACKS "}");
    fail_over();
    const struct login_permissions login = {.region = "rg2",
                                            .account_key = "APP",
                                            .publish = "{}",
                                            .subscribe = "{\"allow\":[\"_INBOX.>\"]}"};
    facts.logins.permissions = &login;
    facts.logins.permission_count = 1;
    fail_over();
    assert_null(strstr(plan_world_ids(plan), "bridge"));
}

static int64_t estimate_with(const char *server_config)
{
    struct estimate estimate;
    facts.room.servers = stores_of(server_config);
    fail_over();
    estimate_plan(plan, &estimate_default_limits, alloc_heap(), &estimate);
    return estimate.total.ns;
}

static void the_plan_knows_that_the_standby_syncs_each_write(void **state)
{
    (void)state;
    put_pair("2.15.3", ORIGIN(",\"num_replicas\":3"), LARGE);
    int64_t usual_ns = estimate_with("[{\"cluster\":\"rg2\",\"config\":{}}]");
    assert_false(mentions("mirror.X", PLAN_SYNCED, "true"));
    int64_t synced_ns = estimate_with("[{\"cluster\":\"rg2\",\"config\":{\"sync_always\":true}}]");
    assert_true(mentions("mirror.X", PLAN_SYNCED, "true"));
    assert_true(synced_ns > 2 * usual_ns);
}

/* The bucket KV_A, of which an observer has counted so many watchers; below 0 there was no observer. */
static void put_bucket(const char *version, int64_t watchers)
{
    put_named_pair(version, "KV_A", "KV_A_M", 10);
    plan_world_config("KV_A_M", "rg2-n1", "KV_A", NULL,
                      "{\"name\":\"KV_A_M\",\"mirror\":{\"name\":\"KV_A\"}}");
    plan_world_config("KV_A", "rg1-n1", NULL, "$KV.A.>",
                      "{\"name\":\"KV_A\",\"subjects\":[\"$KV.A.>\"]}");
    if (watchers < 0) {
        return;
    }
    world_post(&world, &(struct event){.type = EVT_APPLICATIONS});
    world_post(&world, &(struct event){.type = EVT_APPLICATION_LIST,
                                       .u.application_list = {.cluster = "rg1",
                                                              .is_consumers = true,
                                                              .listed_at_ns = 2,
                                                              .first_at_ns = 1}});
    world_post(&world, &(struct event){.type = EVT_READERS,
                                       .u.readers = {.server = "rg1-n1",
                                                     .account = "APP",
                                                     .stream = "KV_A",
                                                     .count = watchers,
                                                     .settled = watchers}});
}

static void watchers_are_held_from_before_the_delete_until_after_the_swap(void **state)
{
    static const char *const order[] = {"trial.KV_A",     "hold-watches.KV_A",    "erase.KV_A",
                                        "promote.KV_A_M", "release-watches.KV_A", "remove.KV_A_M"};
    put_bucket("2.15.3", 2);
    fail_over();
    for (size_t i = 1; i < sizeof(order) / sizeof(order[0]); i++) {
        assert_true(has(order[i]));
        assert_true(plan_find_step(plan, order[i - 1]) < plan_find_step(plan, order[i]));
    }
    assert_true(mentions("hold-watches.KV_A", WATCH_COUNT, "2"));
    assert_true(mentions("hold-watches.KV_A", WATCH_AWAITS, "true"));
    end(state);
    put_bucket("2.15.3", 0);
    fail_over();
    assert_false(mentions("hold-watches.KV_A", WATCH_AWAITS, "true"));
}

static void
a_bucket_is_closed_also_without_a_count_of_its_watchers_but_not_on_old_servers(void **state)
{
    put_bucket("2.15.3", -1);
    fail_over();
    assert_true(has("erase.KV_A") && has("hold-watches.KV_A") && has("release-watches.KV_A"));
    end(state);
    put_bucket("2.12.15", 0);
    fail_over();
    assert_true(has("erase.KV_A") && !has("hold-watches.KV_A"));
}

#define TEST(name) cmocka_unit_test_teardown(name, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_bridge_spans_the_time_without_the_name),
        TEST(a_quiet_mirror_comes_back_quiet_and_the_copy_needs_no_import),
        TEST(the_plan_knows_that_the_standby_syncs_each_write),
        TEST(watchers_are_held_from_before_the_delete_until_after_the_swap),
        TEST(a_bucket_is_closed_also_without_a_count_of_its_watchers_but_not_on_old_servers),
        TEST(a_small_stream_has_no_bridge),
        TEST(an_untested_server_has_no_bridge),
        TEST(a_consumer_that_could_skip_messages_waits),
        TEST(an_older_server_bridges_only_gets_and_work_queues),
        TEST(a_job_that_can_run_out_of_deliveries_is_not_bridged),
        TEST(a_login_that_may_not_subscribe_gets_no_bridge),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
