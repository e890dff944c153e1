/*
 * test_advice_mirrors.c - NEXT when a mirror or a tail mirror is missing, or a stream's state is unknown.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "support/core/names_world.h"

static const char *command(void)
{
    static char text[ADVICE_BYTES];
    const struct next_view view = step();
    next_command(&view, text);
    return text;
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

static void a_deleted_mirror_leads_to_setup(void **state)
{
    (void)state;
    streams[MIRROR].name = NULL;
    pass(90);
    assert_string_equal(command(), "setup --mirrors");
}

static void a_tail_mirror_is_missing_only_if_another_stream_has_one(void **state)
{
    (void)state;
    keep_names();
    streams[EXTRA] = streams[ORIGIN];
    streams[EXTRA].name = "JOBS";
    streams[EXTRA].subjects = "jobs.>";
    streams[EXTRA].consumer = NULL;
    streams[EXTRA_MIRROR] = streams[MIRROR];
    streams[EXTRA_MIRROR].name = "JOBS_MIRROR";
    streams[EXTRA_MIRROR].origin = "JOBS";
    pass(15);
    assert_string_equal(command(), "");

    streams[EXTRA_STALE] = (struct replicas){
        .name = "FARSHORE_TAIL_ORDERS", .servers = 1, .created_ns = 1, .sources = "ORDERS"};
    pass(15);
    assert_string_equal(command(), "setup --tail-mirrors");
    assert_non_null(strstr(step().text, "no tail mirror of JOBS"));

    world.has_gate[0] = world.has_gate[1] = world.has_gate[2] = TRI_YES;
    pass(15);
    assert_string_equal(command(), "");
    streams[EXTRA].more = ",\"storage\":\"memory\""; /* a gate saves only files */
    pass(15);
    assert_string_equal(command(), "setup --tail-mirrors");

    world.has_gate[0] = TRI_NO;
    streams[EXTRA].more = ",\"retention\":\"workqueue\""; /* without a consumer, setup skips it */
    pass(15);
    assert_string_equal(command(), "");
}

static void an_origin_that_was_never_seen_is_named(void **state)
{
    (void)state;
    streams[ORIGIN].name = NULL;
    start_later();
    pass(30);
    assert_non_null(strstr(step().text, "ORDERS_MIRROR: its origin was never seen"));
}

static void a_fenced_origin_whose_mirror_is_in_a_snapshot_is_unfenced(void **state)
{
    struct event move = {
        .type = EVT_MOVE,
        .u.move = {0, "failover", "rg1", "rg2", "APP", "APP", "ORDERS", "ORDERS_MIRROR"}};
    (void)state;
    streams[ORIGIN].subjects = "_FENCED.ORDERS.>";
    streams[MIRROR].origin = NULL;
    streams[MIRROR].subjects = "orders.>";
    start_later();
    world_post(&world, &move);
    pass(15);
    assert_int_not_equal(step().kind, NEXT_UNFENCE); /* the mirror was promoted */
    streams[MIRROR].name = NULL;
    pass(15);
    assert_string_equal(command(), "plan unfence --from rg1 --streams ORDERS");
}

static void the_mirror_of_a_recreated_origin_is_replaced(void **state)
{
    (void)state;
    streams[ORIGIN].created_ns = model_at_ns(world.model);
    streams[ORIGIN].seq = 1;
    pass(15);
    assert_non_null(strstr(step().text, "its origin was recreated"));
    assert_non_null(strstr(step().cost, "`farshore setup --mirrors --yes`"));
    post_run("switchover", ACT_RUNNING, (const char *const[]){"move.ORDERS", NULL});
    assert_null(strstr(step().cost, "delete"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, names_begin, names_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_deleted_mirror_leads_to_setup),
        TEST(a_tail_mirror_is_missing_only_if_another_stream_has_one),
        TEST(an_origin_that_was_never_seen_is_named),
        TEST(a_fenced_origin_whose_mirror_is_in_a_snapshot_is_unfenced),
        TEST(the_mirror_of_a_recreated_origin_is_replaced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
