/*
 * test_coverage.c - which of the primary's streams nothing in the standby copies.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/health/view_coverage.h"
#include "support/core/mirror_world.h"

static void list_of(unsigned server)
{
    struct event event = {.type = EVT_STREAMS};
    event.u.streams = (struct evt_streams){.server = world_server_name(server),
                                           .cluster = world_region_name(server),
                                           .is_complete = true};
    world_post(&world, &event);
}

static int64_t orders_made_ns;

/* Seconds in which rg1 also has ORDERS, and the standby's servers tell their streams or not. */
static void seconds_with_orders(uint64_t *seq, unsigned seconds, bool is_told)
{
    for (unsigned i = 0; i < seconds; i++) {
        second_of(seq, 10);
        struct event orders = world_stream("APP", "ORDERS", 0, 500);
        orders.u.stream.created_ns = orders_made_ns;
        world_post(&world, &orders);
        for (unsigned server = 3; is_told && server < 6; server++) {
            list_of(server);
        }
    }
}

static void config_of(const char *stream, const char *region, const char *sources)
{
    struct event event = {.type = EVT_STREAM_CONFIG};
    event.u.stream_config = (struct evt_stream_config){.server = "rg2-n1",
                                                       .cluster = region,
                                                       .account = "APP",
                                                       .stream = stream,
                                                       .sources = sources};
    world_post(&world, &event);
}

static void accept(const char *list)
{
    struct event event = {.type = EVT_SETTINGS};
    event.u.settings = (struct evt_settings){.interval_ns = NS_PER_S, .accept_loss = list};
    world_post(&world, &event);
}

static struct coverage_view coverage(void)
{
    struct coverage_view view;
    view_coverage(world.model, &view);
    return view;
}

static int setup(void **state)
{
    static uint64_t seq;
    begin(&seq);
    orders_made_ns = world.at_ns - 3600 * NS_PER_S;
    *state = &seq;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static void a_stream_without_a_mirror_is_named_at_the_second_look(void **state)
{
    seconds_with_orders(*state, 2, true);
    assert_int_equal(coverage().bare, 0);
    seconds_with_orders(*state, 2, true);
    assert_int_equal(coverage().bare, 1);
}

static void a_young_stream_without_a_mirror_is_named_after_ten_seconds(void **state)
{
    orders_made_ns = world.at_ns;
    seconds_with_orders(*state, 9, true);
    assert_int_equal(coverage().bare, 0); /* it is made before its mirror */
    seconds_with_orders(*state, 3, true);
    assert_true(coverage().is_known);
    assert_int_equal(coverage().bare, 1);
    assert_string_equal(coverage().stream, "ORDERS");
    assert_string_equal(coverage().account, "APP");
    assert_string_equal(coverage().standby, "rg2");
}

static void nothing_is_said_before_the_standby_has_told_its_streams(void **state)
{
    seconds_with_orders(*state, 20, false);
    assert_false(coverage().is_known);
    assert_int_equal(coverage().bare, 0);
}

static void a_mirror_elsewhere_than_in_the_standby_is_no_copy(void **state)
{
    for (unsigned i = 0; i < 12; i++) {
        struct event copy = world_stream("APP", "ORDERS_FAR", 6, 500);
        world_post(&world, &copy);
        copy = world_mirror("APP", "ORDERS_FAR", "ORDERS", 100 * WORLD_MS);
        world_post(&world, &copy);
        seconds_with_orders(*state, 1, true);
    }
    assert_int_equal(coverage().bare, 1);
}

static void a_stream_of_the_standby_that_sources_it_is_a_copy(void **state)
{
    seconds_with_orders(*state, 12, true);
    struct event copy = world_stream("APP", "ALL", 3, 900);
    world_post(&world, &copy);
    config_of("ALL", "rg2", "OTHER ORDERS");
    seconds_with_orders(*state, 1, true);
    assert_int_equal(coverage().bare, 0);
    config_of("ALL", "rg2", "OTHER");
    seconds_with_orders(*state, 12, true);
    assert_int_equal(coverage().bare, 1);
}

static void accepted_losses_and_our_own_streams_are_left_out(void **state)
{
    seconds_with_orders(*state, 12, true);
    accept("APP/AUDIT APP/ORD*");
    assert_int_equal(coverage().bare, 0);
    accept("APP/ORDER");
    assert_int_equal(coverage().bare, 1);
    accept(NULL);
    assert_int_equal(coverage().bare, 1);
    for (unsigned i = 0; i < 12; i++) {
        struct event own = world_stream("APP", "FARSHORE_JOURNAL", 0, 5);
        world_post(&world, &own);
        seconds_with_orders(*state, 1, true);
    }
    assert_int_equal(coverage().bare, 1);
}

static void a_stream_that_gets_its_mirror_is_covered_at_the_next_look(void **state)
{
    seconds_with_orders(*state, 12, true);
    struct event copy = world_stream("APP", "ORDERS_MIRROR", 4, 500);
    world_post(&world, &copy);
    copy = world_mirror("APP", "ORDERS_MIRROR", "ORDERS", 100 * WORLD_MS);
    world_post(&world, &copy);
    seconds_with_orders(*state, 1, true);
    assert_int_equal(coverage().bare, 0);
}

static void entries_speak_of_whole_names_or_of_beginnings(void **state)
{
    (void)state;
    static const struct {
        const char *entry, *name;
        bool is_accepted;
    } rows[] = {
        {"APP/ORDERS", "APP/ORDERS", true}, {"APP/ORDER", "APP/ORDERS", false},
        {"APP/ORDERS", "APP/ORDER", false}, {"APP/ORD*", "APP/ORDERS", true},
        {"APP/*", "APP/ORDERS", true},      {"APP/*", "ACME/ORDERS", false},
        {"", "APP/ORDERS", false},          {"APP/ORDERS_LONG*", "APP/ORDERS", false},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        assert_int_equal(coverage_accepts(rows[i].entry, strlen(rows[i].entry), rows[i].name),
                         rows[i].is_accepted);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_stream_without_a_mirror_is_named_at_the_second_look,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_young_stream_without_a_mirror_is_named_after_ten_seconds,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(nothing_is_said_before_the_standby_has_told_its_streams,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_mirror_elsewhere_than_in_the_standby_is_no_copy, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_stream_of_the_standby_that_sources_it_is_a_copy, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(accepted_losses_and_our_own_streams_are_left_out, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_stream_that_gets_its_mirror_is_covered_at_the_next_look,
                                        setup, teardown),
        cmocka_unit_test(entries_speak_of_whole_names_or_of_beginnings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
