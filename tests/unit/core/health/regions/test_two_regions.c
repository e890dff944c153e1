/*
 * test_two_regions.c - failover.accept_two_regions applies only while a failover would leave a quorum that lasts.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/advice/preview.h"
#include "farshore/core/formats/meta_members.h"
#include "farshore/core/health/view_two_regions.h"
#include "support/core/plan_world.h"

static void list_durables(void)
{
    for (unsigned i = 0; i < 3; i++) {
        struct event event = {.type = EVT_STREAMS,
                              .u.streams = {.server = world_server_name(i),
                                            .cluster = "rg1",
                                            .is_complete = true,
                                            .is_leaders_only = true,
                                            .has_consumers = true,
                                            .sole_durables = SOLE_DURABLES_NONE}};
        world_post(&world, &event);
    }
}

static void begin(const char *version, unsigned servers, const char *reason)
{
    plan_world_begin(version, servers);
    struct event settings = {.type = EVT_SETTINGS,
                             .u.settings = {.interval_ns = NS_PER_S,
                                            .hold_ns = 10 * NS_PER_S,
                                            .accept_two_regions = reason}};
    world_post(&world, &settings);
}

static void post_preview(void)
{
    const struct preview preview = {.removes_server = preview_removes_server(
                                        world.model, (struct accept_list){0}, alloc_heap())};
    struct event event = preview_event(&preview);
    world_post(&world, &event);
}

static void expect_accepted(bool is_accepted)
{
    struct quorum_advice advice;
    view_quorum_advice(world.model, &advice);
    assert_int_equal(two_regions_are_accepted(world.model), is_accepted);
    assert_int_equal(advice.severity, is_accepted ? SEV_INFO : SEV_WARN);
    assert_int_equal(strstr(advice.text, "accepted: no third site") != NULL, is_accepted);
}

static void begin_accepted(void)
{
    begin("2.15.2", 6, "no third site");
    list_durables();
    expect_accepted(false); /* no plan has been made yet */
    post_preview();
    expect_accepted(true);
}

static void a_server_that_is_down_ends_it_without_a_new_plan(void **state)
{
    (void)state;
    begin_accepted();
    world.is_alive[5] = false;
    world_seconds(&world, 25);
    expect_accepted(false);
}

static void it_ends_when_no_server_can_be_removed(void **state)
{
    (void)state;
    static const char *const names[] = {"A", "B", "C"};
    begin_accepted();
    for (unsigned i = 0; i < 3; i++) {
        struct event event = world_stream("APP", names[i], i, 10);
        event.u.stream.is_sole = true;
        world_post(&world, &event);
        post_preview();
        expect_accepted(i < 2);
    }
}

static void an_unknown_placement_is_not_accepted(void **state)
{
    (void)state;
    begin("2.15.2", 6, "no third site");
    post_preview();
    expect_accepted(false);
}

static void servers_without_a_rescue_are_not_accepted(void **state)
{
    (void)state;
    begin("2.14.0", 6, "no third site");
    list_durables();
    post_preview();
    expect_accepted(false);
}

static void nothing_is_planned_or_accepted_without_the_key(void **state)
{
    (void)state;
    begin("2.15.2", 6, NULL);
    list_durables();
    assert_false(preview_needs_failover(world.model));
    post_preview();
    expect_accepted(false);
}

static void a_standby_with_the_majority_needs_no_removal(void **state)
{
    (void)state;
    begin("2.15.2", 6, "no third site");
    world.is_removed[2] = true;
    world_seconds(&world, 8);
    assert_false(preview_needs_failover(world.model));
    expect_accepted(true);
}

static void the_key_does_not_apply_to_three_regions(void **state)
{
    (void)state;
    begin("2.15.2", 7, "no third site");
    assert_false(two_regions_are_accepted(world.model));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_server_that_is_down_ends_it_without_a_new_plan, plan_world_end),
        cmocka_unit_test_teardown(it_ends_when_no_server_can_be_removed, plan_world_end),
        cmocka_unit_test_teardown(an_unknown_placement_is_not_accepted, plan_world_end),
        cmocka_unit_test_teardown(servers_without_a_rescue_are_not_accepted, plan_world_end),
        cmocka_unit_test_teardown(nothing_is_planned_or_accepted_without_the_key, plan_world_end),
        cmocka_unit_test_teardown(a_standby_with_the_majority_needs_no_removal, plan_world_end),
        cmocka_unit_test_teardown(the_key_does_not_apply_to_three_regions, plan_world_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
