/*
 * test_preview.c - NEXT names a command only if its real plan can run.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/alloc.h"
#include "farshore/core/advice/preview.h"
#include "support/core/names_world.h"

#define CONTAINS(text, part) assert_non_null(strstr((text), (part)))
#define WORK_QUEUE ",\"retention\":\"workqueue\""

/* As a session does after a tick. */
static struct next_view checked_step(void)
{
    struct next_view chosen;
    struct preview preview;
    preview_choose(world.model, &chosen);
    preview_make(world.model, &chosen, (struct accept_list){0}, alloc_heap(), &preview);
    struct event event = preview_event(&preview);
    world_post(&world, &event);
    return step();
}

static void expect_command(struct next_view view, const char *expected)
{
    char command[ADVICE_BYTES];
    next_command(&view, command);
    if (strcmp(command, expected) != 0) {
        fail_msg("\"%s\" instead of \"%s\": %s; %s", command, expected, view.text, view.cost);
    }
}

static void keep_names(void)
{
    struct event event = {.type = EVT_SETTINGS,
                          .u.settings = {.interval_ns = NS_PER_S,
                                         .hold_ns = 10 * NS_PER_S,
                                         .clear_ns = 10 * NS_PER_S,
                                         .keeps_names = true}};
    world_post(&world, &event);
}

static void fail_over_and_return(void)
{
    kill_rg1();
    promote_mirror(2);
    reclaim_name(2);
    streams[ORIGIN].name = NULL;
    start_rg1();
    pass(120);
}

static void each_command_of_a_plain_incident_is_named(void **state)
{
    (void)state;
    keep_names();
    kill_rg1();
    expect_command(checked_step(), "plan failover");
    promote_mirror(2);
    expect_command(checked_step(), "plan reclaim");
    reclaim_name(2);
    streams[ORIGIN].name = NULL;
    start_rg1();
    pass(120);
    expect_command(checked_step(), "plan failback");
}

static void the_region_to_upgrade_is_named_before_a_failback(void **state)
{
    (void)state;
    keep_names();
    world.versions[0] = world.versions[1] = world.versions[2] = "2.12.15";
    fail_over_and_return();
    struct next_view view = checked_step();
    expect_command(view, "");
    CONTAINS(view.text, "failback cannot run: upgrade rg1 to nats-server 2.15");
    CONTAINS(view.text, "(G70)");
    memset(world.versions, 0, sizeof(world.versions));
    pass(2);
    expect_command(checked_step(), "plan failback");
}

static void a_guard_that_stops_the_failover_is_named_with_its_remedy(void **state)
{
    (void)state;
    world.version = "2.10.27";
    streams[MIRROR].more = ",\"storage\":\"memory\"";
    pass(2);
    kill_rg1();
    expect_command(step(), "plan failover"); /* as in a recording without previews */
    struct next_view view = checked_step();
    expect_command(view, "");
    assert_int_equal(view.kind, NEXT_WATCH);
    assert_int_equal(view.severity, SEV_CRIT);
    CONTAINS(view.text, "failover cannot run: ORDERS");
    CONTAINS(view.text, "use --recipe sources");
    CONTAINS(view.text, "(G7)");
    CONTAINS(view.cost, "--streams");

    start_rg1();
    pass(120);
    assert_null(strstr(step().text, "cannot run")); /* that preview is of another command */
}

static void the_rescue_is_named_if_the_failover_that_begins_with_it_cannot_run(void **state)
{
    (void)state;
    world_end(&world);
    world_begin(&world, 6);
    world.leader = 3;
    streams[MIRROR].name = "ORDERS_\\xff"; /* no request can name it */
    pass(5);
    world.leader = -1;
    kill_rg1();
    expect_command(step(), "plan failover");
    for (int check = 0; check < 2; check++) { /* the advice does not alternate */
        pass(5);
        struct next_view view = checked_step();
        expect_command(view, "plan rescue");
        assert_int_equal(view.kind, NEXT_RESCUE);
        CONTAINS(view.cost, "(G7)");
    }
}

static void a_stop_whose_waiver_the_plan_prints_is_no_obstacle(void **state)
{
    (void)state;
    streams[ORIGIN].more = WORK_QUEUE;
    pass(2);
    kill_rg1();
    expect_command(checked_step(), "plan failover");
}

static void a_config_that_the_plan_would_query_is_no_obstacle(void **state)
{
    (void)state;
    keep_names();
    is_polling_configs = false;
    start_later();
    keep_names();
    pass(5);
    kill_rg1();
    expect_command(checked_step(), "plan failover");
}

static void a_failback_that_cannot_run_gives_way_to_a_demote(void **state)
{
    (void)state;
    world.version = "2.14.3"; /* later servers give a queue a copy */
    world_round(&world);
    keep_names();
    fail_over_and_return();
    streams[RECLAIMED].more = WORK_QUEUE;
    streams[EXTRA] = (struct replicas){.name = "AUDIT",
                                       .servers = RG2,
                                       .leader = 3,
                                       .created_ns = world.at_ns,
                                       .seq = 200,
                                       .origin = "ORDERS"};
    pass(5);
    struct next_view view = checked_step();
    expect_command(view, "plan demote");
    CONTAINS(view.text, "failback cannot run");
    CONTAINS(view.cost, "AUDIT");

    streams[EXTRA].name = NULL;
    pass(15);
    expect_command(checked_step(), "plan failback");
}

static void return_to_a_mirror_in_back_off(void)
{
    kill_rg1();
    streams[MIRROR].is_backing_off = true;
    start_rg1();
    pass(20);
    expect_command(checked_step(), "plan nudge");
}

/* Followers list a deleted stream a little longer than its leader. `farshore plan` starts later,
 * and would find no origin. */
static void no_nudge_is_named_for_an_origin_that_its_leader_does_not_report(void **state)
{
    (void)state;
    return_to_a_mirror_in_back_off();
    streams[ORIGIN].servers = 0x06;
    pass(5);
    expect_command(checked_step(), "");
    streams[ORIGIN].name = NULL;
    for (int second = 0; second < 20; second++) {
        pass(1);
        expect_command(step(), "");
    }
    CONTAINS(step().text, "ORDERS was deleted");
}

/* Large deployments have no preview. */
static void no_nudge_is_named_for_a_mirror_with_one_replica(void **state)
{
    (void)state;
    return_to_a_mirror_in_back_off();
    struct event event = {.type = EVT_STREAM_CONFIG,
                          .u.stream_config = {.server = world_server_name(3),
                                              .cluster = "rg2",
                                              .account = "APP",
                                              .stream = "ORDERS_MIRROR",
                                              .origin = "ORDERS",
                                              .retention = "limits",
                                              .replicas = 1,
                                              .raw = "{\"num_replicas\":1}"}};
    world_post(&world, &event);
    struct next_view view = step();
    expect_command(view, "");
    assert_int_equal(view.kind, NEXT_WAIT);
    CONTAINS(view.text, "wait for mirror ORDERS_MIRROR to reconnect");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, names_begin, names_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_command_of_a_plain_incident_is_named),
        TEST(the_region_to_upgrade_is_named_before_a_failback),
        TEST(a_guard_that_stops_the_failover_is_named_with_its_remedy),
        TEST(the_rescue_is_named_if_the_failover_that_begins_with_it_cannot_run),
        TEST(a_stop_whose_waiver_the_plan_prints_is_no_obstacle),
        TEST(a_config_that_the_plan_would_query_is_no_obstacle),
        TEST(a_failback_that_cannot_run_gives_way_to_a_demote),
        TEST(no_nudge_is_named_for_an_origin_that_its_leader_does_not_report),
        TEST(no_nudge_is_named_for_a_mirror_with_one_replica),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
