/*
 * test_write_target.c - what the model tells a write probe about its stream.
 */
#include "support/cmocka_all.h"

#include "farshore/core/health/write_target.h"
#include "support/core/world.h"

static struct world world;

static int begin(void **state)
{
    (void)state;
    world_begin(&world, 6);
    world_seconds(&world, 3);
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static struct write_target target(void)
{
    return write_target_of(world.model, "rg2", "APP", "ORDERS");
}

/* Each server reports its links, and an empty list of streams. */
static void report_servers(bool accepts_leaf_nodes)
{
    for (unsigned i = 0; i < world.servers; i++) {
        const char *server = world_server_name(i), *cluster = world_region_name(i);
        world_post(&world, &(struct event){.type = EVT_WIRING,
                                           .u.wiring = {.server = server,
                                                        .cluster = cluster,
                                                        .has_gateway = true,
                                                        .accepts_leaf_nodes = accepts_leaf_nodes}});
        world_post(&world,
                   &(struct event){
                       .type = EVT_STREAMS,
                       .u.streams = {.server = server, .cluster = cluster, .is_complete = true}});
    }
}

static void add_origin(const char *raw)
{
    struct event origin = world_stream("APP", "ORDERS", 0, 1);
    struct event copy = world_stream("APP", "COPY", 3, 1);
    struct event mirror = world_mirror("APP", "COPY", "ORDERS", WORLD_MS);
    world_post(&world, &origin);
    world_post(&world, &copy);
    world_post(&world, &mirror);
    world_post(&world, &(struct event){.type = EVT_STREAM_CONFIG,
                                       .u.stream_config = {.server = world_server_name(0),
                                                           .cluster = "rg1",
                                                           .account = "APP",
                                                           .stream = "ORDERS",
                                                           .subjects = "orders.>",
                                                           .raw = raw}});
}

static void report_storage(unsigned server, int64_t bytes)
{
    world_post(&world, &(struct event){.type = EVT_STREAMS,
                                       .u.streams = {.server = world_server_name(server),
                                                     .file_bytes = bytes,
                                                     .file_limit_bytes = 100}});
}

static void one_old_server_ends_the_traces(void **state)
{
    (void)state;
    assert_int_equal(target().servers_trace, TRI_YES);
    world.versions[4] = "2.10.29";
    world_second(&world);
    assert_int_equal(target().servers_trace, TRI_NO);
}

static void mqtt_clients_are_assumed_until_the_servers_rule_them_out(void **state)
{
    (void)state;
    assert_true(target().may_reach_mqtt);
    report_servers(true);
    assert_true(target().may_reach_mqtt);
    report_servers(false);
    assert_false(target().may_reach_mqtt);
    struct event sessions = world_stream("APP", "$MQTT_sess", 0, 1);
    world_post(&world, &sessions);
    assert_true(target().may_reach_mqtt);
    assert_false(write_target_of(world.model, "rg2", "OTHER", "ORDERS").may_reach_mqtt);
}

static void only_the_server_of_the_leader_makes_a_stream_full(void **state)
{
    (void)state;
    add_origin("{\"name\":\"ORDERS\",\"num_replicas\":3,\"storage\":\"file\",\"no_ack\":true}");
    assert_true(target().is_silent);
    assert_int_equal(target().replicas, 3);
    report_storage(0, 100);
    report_storage(1, 101);
    assert_false(target().is_server_full);
    report_storage(0, 101);
    assert_true(target().is_server_full);
    world.is_alive[0] = false;
    world_seconds(&world, 11);
    assert_false(target().is_server_full);
}

int main(void)
{
#define ONE(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        ONE(one_old_server_ends_the_traces),
        ONE(mqtt_clients_are_assumed_until_the_servers_rule_them_out),
        ONE(only_the_server_of_the_leader_makes_a_stream_full),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
