/*
 * test_names_mode.c - whether names are kept where the configuration does not say.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/model/names_mode.h"
#include "support/core/names_world.h"

#define TEST(name) cmocka_unit_test_setup_teardown(name, names_begin, names_end)

static void leave_key_out(void)
{
    struct event event = {.type = EVT_SETTINGS,
                          .u.settings = {.interval_ns = NS_PER_S,
                                         .hold_ns = 10 * NS_PER_S,
                                         .lacks_keep_names = true}};
    world_post(&world, &event);
    pass(2);
}

static void install_gates(unsigned count)
{
    for (unsigned i = 0; i < 3; i++) {
        world.has_gate[i] = i < count ? TRI_YES : TRI_NO;
    }
    leave_key_out();
}

/* NULL: they are kept. */
static void expect_why_not(const char *part)
{
    const struct names_mode mode = names_mode_of(world.model, TRI_UNKNOWN);
    assert_int_equal(mode.are_kept, part == NULL);
    assert_int_equal(view_keeps_names(world.model), part == NULL);
    assert_true(part == NULL || strstr(mode.why_not, part) != NULL);
}

static void every_server_of_the_primary_needs_a_gate_and_all_need_2_10(void **)
{
    install_gates(2);
    expect_why_not("gate");
    install_gates(3);
    expect_why_not(NULL);
    world.versions[4] = "2.9.25";
    pass(2);
    expect_why_not("2.10");
}

static void what_the_team_says_wins(void **)
{
    assert_true(names_mode_of(world.model, TRI_YES).are_kept);
    install_gates(3);
    assert_false(names_mode_of(world.model, TRI_NO).are_kept);
    world_settings(&world, NS_PER_S, 10 * NS_PER_S);
    pass(2);
    assert_false(view_keeps_names(world.model));
}

static void the_gates_of_a_dead_primary_count_only_if_they_are_known(void **)
{
    install_gates(3);
    kill_rg1();
    expect_why_not(NULL);
    start_later();
    leave_key_out();
    expect_why_not("gate");
}

static void a_failover_without_names_keeps_its_mode_although_there_are_gates(void **)
{
    install_gates(3);
    kill_rg1();
    promote_mirror(15);
    expect_why_not("have left");
}

static void a_failover_with_names_keeps_its_mode_in_a_new_process_without_gates(void **)
{
    kill_rg1();
    promote_mirror(5);
    reclaim_name(5);
    start_later();
    leave_key_out();
    pass(15);
    expect_why_not(NULL);
}

static void mirror_into_rg1(const char *origin, const char *mirror)
{
    streams[ORIGIN] = (struct replicas){
        .name = origin, .servers = RG2, .leader = 3, .created_ns = 1, .subjects = "orders.>"};
    streams[MIRROR] = (struct replicas){
        .name = mirror, .servers = RG1, .leader = 0, .created_ns = 2, .origin = origin};
    start_later();
    pass(5);
}

static void after_a_switchover_the_mirrors_names_show_the_mode(void **)
{
    mirror_into_rg1("ORDERS", "ORDERS_MIRROR");
    install_gates(0);
    expect_why_not(NULL);
    mirror_into_rg1("ORDERS_MIRROR", "ORDERS");
    install_gates(3);
    expect_why_not("have left");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_server_of_the_primary_needs_a_gate_and_all_need_2_10),
        TEST(what_the_team_says_wins),
        TEST(the_gates_of_a_dead_primary_count_only_if_they_are_known),
        TEST(a_failover_without_names_keeps_its_mode_although_there_are_gates),
        TEST(a_failover_with_names_keeps_its_mode_in_a_new_process_without_gates),
        TEST(after_a_switchover_the_mirrors_names_show_the_mode),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
