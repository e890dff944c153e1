/*
 * test_advice_names.c - NEXT and `plan return` after a failover, with and without its stream names.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/advice/return_text.h"
#include "support/core/names_world.h"

static void add_bucket(void)
{
    streams[EXTRA] = streams[ORIGIN];
    streams[EXTRA].name = "KV_config";
    streams[EXTRA].subjects = "$KV.config.>";
    streams[EXTRA_MIRROR] = streams[MIRROR];
    streams[EXTRA_MIRROR].name = "KV_config_MIRROR";
    streams[EXTRA_MIRROR].origin = "KV_config";
    pass(3);
}

static void fail_over_and_return(void)
{
    pass(1);
    kill_rg1();
    promote_mirror(2);
    streams[ORIGIN].subjects = "_FENCED.ORDERS.>";
    start_rg1();
    pass(40);
}

static void fail_over_keeping_names(void)
{
    kill_rg1();
    promote_mirror(2);
    reclaim_name(0);
    pass(3);
}

static void reclaim_is_next_while_streams_lack_their_names(void **state)
{
    (void)state;
    kill_rg1();
    promote_mirror(2);
    assert_int_equal(step().kind, NEXT_RECLAIM);
    assert_string_equal(step().text, "reclaim ORDERS, and point clients and DNS to rg2: clients "
                                     "that use the original stream name fail until then");
    reclaim_name(0);
    pass(3);
    assert_int_equal(step().kind, NEXT_WATCH);
    assert_non_null(strstr(step().text, "point clients and DNS to rg2; `farshore plan return`"));
    assert_non_null(strstr(step().cost, "until then there is no standby"));
}

static void reclaim_is_not_offered_on_servers_that_cannot_do_it(void **state)
{
    (void)state;
    world.version = "2.9.10";
    kill_rg1();
    promote_mirror(2);
    assert_int_equal(step().kind, NEXT_WATCH);
}

static void reclaim_is_not_offered_for_a_stream_with_sources(void **state)
{
    (void)state;
    streams[ORIGIN].more = ",\"sources\":[{\"name\":\"A\"}]";
    pass(1);
    kill_rg1();
    promote_mirror(2);
    assert_int_equal(step().kind, NEXT_WATCH);
}

static void a_bucket_that_was_left_alone_is_not_to_be_promoted(void **state)
{
    (void)state;
    add_bucket();
    kill_rg1();
    assert_true(step().kind == NEXT_FENCE || step().kind == NEXT_PROMOTE);
    promote_mirror(2);
    assert_int_equal(step().kind, NEXT_RECLAIM);
    assert_non_null(strstr(step().cost, "reclaim also restores KV_config;"));
}

static void a_promoted_work_queue_is_reclaimed_before_a_failback(void **state)
{
    (void)state;
    streams[ORIGIN].more = ",\"retention\":\"workqueue\"";
    fail_over_and_return();
    assert_int_equal(step().kind, NEXT_RECLAIM);
    assert_string_equal(step().text,
                        "reclaim ORDERS: ORDERS cannot fail back before it has its name again");
    world.version = "2.9.10";
    pass(2);
    assert_int_equal(step().kind, NEXT_WATCH);
    assert_non_null(strstr(step().text, "ORDERS cannot fail back"));
}

static void after_the_return_both_reclaim_and_failback_are_offered(void **state)
{
    (void)state;
    fail_over_and_return();
    assert_int_equal(step().kind, NEXT_RECONCILE);
    assert_non_null(strstr(step().text, "reclaim the stream names, or fail back to rg1"));
}

static void a_stream_that_was_deleted_after_its_failover_is_not_reconciled(void **state)
{
    (void)state;
    fail_over_keeping_names();
    streams[ORIGIN] = (struct replicas){.name = "FARSHORE_TAIL_ORDERS",
                                        .servers = RG1,
                                        .created_ns = 1,
                                        .subjects = "_HELD.FARSHORE_TAIL_ORDERS.100"};
    start_rg1();
    pass(40);
    streams[RECLAIMED].servers = 0;
    pass(5);
    assert_non_null(strstr(step().text, "find out why ORDERS was deleted"));
    streams[MIRROR].servers = 0;
    pass(5);
    assert_null(strstr(step().text, "reconcile"));
}

static void the_tail_mirror_of_a_drained_origin_needs_no_reconcile(void **state)
{
    (void)state;
    promote_mirror(2);
    streams[ORIGIN] = (struct replicas){.name = "FARSHORE_TAIL_ORDERS",
                                        .servers = RG1,
                                        .created_ns = 1,
                                        .subjects = "_HELD.FARSHORE_TAIL_ORDERS.100"};
    reclaim_name(2);
    pass(40);
    assert_int_equal(step().kind, NEXT_RECONCILE);
    streams[MIRROR].more =
        ",\"metadata\":{\"farshore.home\":\"{\\\"cluster\\\":\\\"rg1\\\"}\",\"farshore.tail\":"
        "\"{\\\"after_seq\\\":100,\\\"drained\\\":true,\\\"reconciled\\\":true,\\\"imported\\\":"
        "true}\"}";
    pass(2);
    assert_int_equal(step().kind, NEXT_FAILBACK);
}

static void with_names_kept_the_return_leads_to_reconcile_and_failback(void **state)
{
    static const char *const steps[] = {"move.ORDERS", NULL};
    (void)state;
    fail_over_keeping_names();
    streams[ORIGIN] = (struct replicas){.name = "FARSHORE_TAIL_ORDERS",
                                        .servers = RG1,
                                        .leader = 0,
                                        .created_ns = 1,
                                        .subjects = "_HELD.FARSHORE_TAIL_ORDERS.100"};
    start_rg1();
    pass(40);
    assert_int_equal(step().kind, NEXT_RECONCILE);
    assert_string_equal(step().text, "reconcile rg1, then fail back or demote it: ORDERS may lack "
                                     "messages that only rg1 has");
    post_run("reconcile", ACT_DONE, steps);
    assert_int_equal(step().kind, NEXT_FAILBACK);
    streams[ORIGIN].servers = 0;
    pass(4);
    assert_string_equal(step().text,
                        "fail back to rg1, or demote it to standby: it has no mirror of ORDERS");
    post_run("switchover", ACT_DONE, steps);
    pass(10);
    assert_string_equal(step().verb, "demote");
    post_run("demote", ACT_RUNNING, steps);
    assert_int_equal(step().kind, NEXT_WAIT);
    streams[MIRROR].servers = RG1;
    streams[MIRROR].leader = 1;
    pass(2);
    post_run("demote", ACT_DONE, steps);
    pass(10);
    assert_int_equal(step().kind, NEXT_NOTHING);
    assert_int_equal(moved_of(0).displaced, 0);
}

static void the_return_waits_for_deleted_streams_to_be_erased(void **state)
{
    struct return_view view;
    struct strbuf text;
    (void)state;
    fail_over_keeping_names();
    view_return(world.model, 0, &view);
    assert_int_equal(view.moment, RETURN_READY);
    assert_int_equal(view.deleted, 1);
    assert_string_equal(view.successor_region, "rg2");
    strbuf_init(&text, alloc_heap());
    return_text(world.model, 0, &text);
    assert_non_null(strstr(text.text, "Consumer Deleted"));
    strbuf_reset(&text);
    return_commands(world.model, 0, RETURN_SYSTEMD, &text);
    assert_null(strstr(text.text, "_FENCED"));
    assert_non_null(
        strstr(text.text, "/jsz?streams=1&acc=APP\") && ! old=$(streams | grep -Fx -e ORDERS)"));
    strbuf_destroy(&text);
    start_rg1();
    streams[ORIGIN].subjects = "_FENCED.ORDERS.>"; /* a fence does not make a stale copy safe */
    pass(3);
    view_return(world.model, 0, &view);
    assert_int_equal(view.moment, RETURN_LATE);
    streams[ORIGIN].servers = 0;
    pass(2);
    view_return(world.model, 0, &view);
    assert_int_equal(view.moment, RETURN_SHOWN);
}

static void a_placement_that_names_the_dead_region_is_a_warning(void **state)
{
    struct strbuf text;
    (void)state;
    fail_over_keeping_names();
    assert_null(strstr(step().text, "cancel"));
    streams[RECLAIMED].more = ",\"placement\":{\"cluster\":\"rg1\"}";
    pass(12);
    assert_string_equal(step().text,
                        "cancel the move of ORDERS to rg1 with a failover: that region is DOWN");
    strbuf_init(&text, alloc_heap());
    return_text(world.model, 0, &text);
    assert_non_null(
        strstr(text.text, "NOT READY\nstart no server yet: the placement of ORDERS names rg1"));
    assert_non_null(strstr(text.text, "$ farshore plan failover --from rg1\n"));
    strbuf_destroy(&text);
    streams[RECLAIMED].more = ",\"placement\":{\"cluster\":\"rg2\"}";
    pass(12);
    assert_null(strstr(step().text, "cancel"));
}

static void the_streams_that_a_failover_left_out_are_named(void **state)
{
    (void)state;
    streams[EXTRA] = streams[ORIGIN];
    streams[EXTRA].name = "MAIL";
    streams[EXTRA].subjects = "mail.>";
    streams[EXTRA_MIRROR] = streams[MIRROR];
    streams[EXTRA_MIRROR].name = "MAIL_MIRROR";
    streams[EXTRA_MIRROR].origin = "MAIL";
    pass(5);
    kill_rg1();
    assert_null(strstr(step().text, "still down"));
    streams[EXTRA_MIRROR].is_backing_off = true;
    promote_mirror(2);
    reclaim_name(2);
    pass(30);
    assert_non_null(strstr(step().text, "fail over to rg2 (still down: MAIL)"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_placement_that_names_the_dead_region_is_a_warning,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(the_streams_that_a_failover_left_out_are_named, names_begin,
                                        names_end),
        cmocka_unit_test_setup_teardown(reclaim_is_next_while_streams_lack_their_names, names_begin,
                                        names_end),
        cmocka_unit_test_setup_teardown(reclaim_is_not_offered_on_servers_that_cannot_do_it,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(reclaim_is_not_offered_for_a_stream_with_sources,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(a_bucket_that_was_left_alone_is_not_to_be_promoted,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(a_promoted_work_queue_is_reclaimed_before_a_failback,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(after_the_return_both_reclaim_and_failback_are_offered,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(
            a_stream_that_was_deleted_after_its_failover_is_not_reconciled, names_begin, names_end),
        cmocka_unit_test_setup_teardown(the_tail_mirror_of_a_drained_origin_needs_no_reconcile,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(with_names_kept_the_return_leads_to_reconcile_and_failback,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(the_return_waits_for_deleted_streams_to_be_erased,
                                        names_begin, names_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
