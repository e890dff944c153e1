/*
 * test_model_identity.c - a stream's row follows a move and a failover that keeps its name.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/views/view_kept.h"
#include "support/core/names_world.h"

static const char *const no_steps[] = {NULL};

static void assert_reclaimed(void)
{
    struct kept_config config;
    struct kept_consumer consumer;
    assert_int_equal(view_mirrors(world.model), 1);
    struct mirror_view mirror = world_mirror_view(&world, "APP", "ORDERS_MIRROR");
    assert_string_equal(mirror.origin, "ORDERS");
    assert_string_equal(mirror.origin_region, "rg2");
    assert_int_equal(mirror.state, MIRROR_CAUGHT_UP);
    assert_int_equal(mirror.origin_last_seq.number, 200);
    assert_int_equal(mirror.origin_break, ORIGIN_WHOLE);
    assert_true(view_kept_config(world.model, "APP", "ORDERS", &config));
    assert_non_null(strstr(config.raw, "orders.>"));
    assert_null(config.successor);
    assert_int_equal(view_kept_consumers(world.model), 1);
    view_kept_consumer(world.model, 0, &consumer);
    assert_string_equal(consumer.consumer, "new");
    assert_int_equal(moved_of(0).displaced, 1);
    assert_int_equal(moved_of(1).state, MOVED_NOTHING);
}

static void fail_over(void)
{
    kill_rg1();
    streams[ORIGIN].subjects = "_FENCED.ORDERS.>"; /* what rg1 will list, if it takes the fence */
    post_run("failover", ACT_RUNNING, no_steps);
    promote_mirror(2);
    reclaim_name(1);
    post_run("failover", ACT_DONE, no_steps);
    pass(20);
}

static void a_watcher_follows_each_phase_without_a_critical_alarm(void **state)
{
    (void)state;
    kill_rg1();
    int64_t begun_ns = world.at_ns;
    post_run("failover", ACT_RUNNING, no_steps);
    promote_mirror(2);
    reclaim_name(2);
    post_run("failover", ACT_DONE, no_steps);
    pass(20);
    assert_reclaimed();
    assert_int_equal(moved_of(0).state, MOVED_AWAY);
    assert_string_equal(logged(begun_ns, SEV_CRIT), "");
    assert_false(world_has_change(&world, "was reset"));
    assert_false(world_has_change(&world, "shows the fence"));
}

static void phases_between_two_polls_of_configs_leave_no_cycle(void **state)
{
    (void)state;
    kill_rg1();
    is_polling_configs = false;
    promote_mirror(1);
    reclaim_name(1);
    assert_int_equal(view_mirrors(world.model), 1);
    is_polling_configs = true;
    pass(3);
    assert_reclaimed();
    assert_false(world_has_change(&world, "was reset"));
}

static void a_watcher_that_missed_all_phases_sees_the_end(void **state)
{
    (void)state;
    kill_rg1();
    promote_mirror(0);
    reclaim_name(0);
    pass(8);
    assert_reclaimed();
    assert_false(world_has_change(&world, "was reset"));
    assert_true(world_has_change(&world, "ORDERS was deleted in rg1 and created again in rg2"));
}

static void a_later_process_reads_the_former_region_from_the_mirror(void **state)
{
    (void)state;
    fail_over();
    start_later();
    pass(10);
    assert_reclaimed();
    assert_int_equal(moved_of(0).state, MOVED_AWAY);
}

static void the_deleted_stream_is_an_alarm_and_never_reaches_the_row(void **state)
{
    (void)state;
    fail_over();
    streams[ORIGIN].seq = 900; /* it takes writes, and has a leader */
    start_rg1();
    pass(3);
    assert_reclaimed();
    assert_int_equal(moved_of(0).state, MOVED_STALE);
    assert_int_equal(step().severity, SEV_CRIT);
    assert_string_equal(
        step().text, "keep clients away from rg1: rg1-n1 still serves the deleted stream ORDERS");
    streams[ORIGIN].servers = 1u << 2;
    streams[ORIGIN].leader = -1;
    pass(120);
    assert_reclaimed();
    assert_string_equal(moved_of(0).stale_server, "rg1-n3");
    streams[ORIGIN].servers = 0;
    pass(2);
    assert_int_equal(moved_of(0).state, MOVED_NOTHING);
    assert_true(world_has_change(&world, "each server of rg1 has erased the deleted streams"));
}

static void a_later_process_that_meets_the_deleted_stream_first_drops_it(void **state)
{
    (void)state;
    fail_over();
    start_rg1();
    start_later();
    pass(4);
    assert_reclaimed();
    assert_int_equal(moved_of(0).state, MOVED_STALE);
    assert_false(world_has_change(&world, "was reset"));
}

static void a_returned_server_that_lists_nothing_yet_is_not_safe(void **state)
{
    (void)state;
    fail_over();
    streams[ORIGIN].servers = 0;
    start_rg1();
    world.is_removed[1] = true; /* the meta leader does not report it as current */
    pass(3);
    assert_int_equal(moved_of(0).state, MOVED_UNREPORTED);
    assert_non_null(strstr(step().text, "not every server has erased the deleted streams"));
    world.is_removed[1] = false;
    pass(2);
    assert_int_equal(moved_of(0).state, MOVED_NOTHING);
}

static void a_stale_copy_is_still_known_after_the_stream_moved_back(void **state)
{
    (void)state;
    fail_over();
    streams[ORIGIN].servers = 1u << 2;
    streams[ORIGIN].leader = -1;
    start_rg1();
    pass(3);
    streams[RECLAIMED].servers = 0x03;
    streams[RECLAIMED].leader = 0;
    pass(3);
    struct kept_config config;
    assert_true(view_kept_config(world.model, "APP", "ORDERS", &config));
    assert_non_null(strstr(config.raw, "orders.>"));
    assert_int_equal(moved_of(0).state, MOVED_STALE);
}

/* As an observer that stopped before the failover stored it. */
static void hand_over_old_origin(int64_t created_ns)
{
    struct event stream = {.type = EVT_PAST_STREAM,
                           .u.past_stream = {.account = "APP",
                                             .stream = "ORDERS",
                                             .cluster = "rg1",
                                             .created_ns = created_ns,
                                             .last_seq = 107,
                                             .raw = "{\"subjects\":[\"_FENCED.ORDERS.>\"]}",
                                             .successor = "ORDERS_MIRROR"}};
    struct event consumer = {
        .type = EVT_CONSUMER,
        .u.consumer = {.cluster = "rg1", .account = "APP", .stream = "ORDERS", .consumer = "old"}};
    world_post(&world, &stream);
    world_post(&world, &consumer);
}

static void an_old_handover_or_journal_loses_in_either_order(void **state)
{
    (void)state;
    fail_over();
    for (unsigned i = 0; i < 4; i++) {
        int64_t created_ns = i < 2 ? streams[ORIGIN].created_ns : 0;
        start_later();
        pass(i % 2 == 0 ? 0 : 2);
        hand_over_old_origin(created_ns);
        pass(2);
        assert_reclaimed();
    }
}

static void an_unrelated_stream_of_that_name_breaks_its_mirror(void **state)
{
    (void)state;
    streams[ORIGIN].servers = RG2;
    streams[ORIGIN].leader = 4;
    streams[ORIGIN].created_ns = world.at_ns;
    streams[ORIGIN].seq = 500;
    pass(8);
    assert_int_equal(world_mirror_view(&world, "APP", "ORDERS_MIRROR").origin_break,
                     ORIGIN_RECREATED);
    assert_int_equal(moved_of(0).displaced, 0);
    assert_int_equal(alarms().counts[ALARM_MOVED], 0);
}

static void a_moving_stream_is_where_its_leader_is(void **state)
{
    (void)state;
    streams[ORIGIN].servers = RG1 | RG2;
    pass(2);
    streams[ORIGIN].leader = -1;
    pass(5);
    assert_string_equal(world_mirror_view(&world, "APP", "ORDERS_MIRROR").origin_region, "rg1");
    streams[ORIGIN].leader = 4;
    pass(2);
    assert_string_equal(world_mirror_view(&world, "APP", "ORDERS_MIRROR").origin_region, "rg2");
    assert_int_equal(view_kept_consumers(world.model), 1);
    assert_int_equal(moved_of(0).state, MOVED_NOTHING);
}

/* Its first leader reports the snapshot's creation time, and new replicas that of the restore. */
static void a_restored_stream_moves_with_two_creation_times(void **state)
{
    (void)state;
    streams[EXTRA] = streams[ORIGIN];
    streams[EXTRA].servers = RG2;
    streams[EXTRA].created_ns = world.at_ns;
    pass(2);
    streams[ORIGIN].leader = streams[EXTRA].leader = 4;
    pass(2);
    streams[ORIGIN].leader = -1;
    pass(2);
    assert_string_equal(world_mirror_view(&world, "APP", "ORDERS_MIRROR").origin_region, "rg2");
    assert_int_equal(moved_of(0).state, MOVED_NOTHING);
    assert_false(world_has_change(&world, "was reset"));
}

/* The old leader's last report arrives after the new one's first, which has another creation time. */
static bool has_stale_copy_in_quick_move(const char *new_group)
{
    streams[ORIGIN].group = "S-R3F-old";
    pass(10);
    struct replicas old = streams[ORIGIN];
    streams[ORIGIN].servers = RG2;
    streams[ORIGIN].leader = 4;
    streams[ORIGIN].created_ns = world.at_ns;
    streams[ORIGIN].group = new_group;
    streams[EXTRA_STALE] = old;
    streams[EXTRA_STALE].seq += 2;
    streams[ORIGIN].seq += 2;
    pass(1);
    streams[EXTRA_STALE].seq += 2;
    streams[ORIGIN].seq += 2;
    pass(1);
    bool is_stale = moved_of(0).state == MOVED_STALE;
    streams[EXTRA_STALE] = (struct replicas){0};
    pass(8);
    return is_stale;
}

static void a_repeated_create_before_a_move_raises_no_alarm(void **state)
{
    (void)state;
    assert_false(has_stale_copy_in_quick_move("S-R3F-old"));
    struct mirror_view mirror = world_mirror_view(&world, "APP", "ORDERS_MIRROR");
    assert_string_equal(mirror.origin_region, "rg2");
    assert_int_equal(mirror.origin_break, ORIGIN_WHOLE);
    assert_false(world_has_change(&world, "was reset"));
}

static void another_raft_group_is_another_stream(void **state)
{
    (void)state;
    assert_true(has_stale_copy_in_quick_move("S-R3F-new"));
    assert_true(world_has_change(&world, "was reset"));
}

static void a_mirror_that_reconnects_after_a_move_is_asleep(void **state)
{
    struct event silent = world_mirror("APP", "ORDERS_MIRROR", "ORDERS", 3 * NS_PER_S);
    (void)state;
    pass(100);
    streams[ORIGIN].servers = RG2;
    streams[ORIGIN].leader = 4;
    pass(1);
    world_post(&world, &silent);
    assert_int_equal(world_mirror_view(&world, "APP", "ORDERS_MIRROR").state, MIRROR_ASLEEP);
}

static void the_new_copy_is_not_stalled_before_its_first_contact(void **state)
{
    struct event copy = world_stream("APP", "ORDERS", 4, 0);
    struct event mirror = world_mirror("APP", "ORDERS", "ORDERS_MIRROR", -1);
    (void)state;
    kill_rg1();
    promote_mirror(2);
    copy.u.stream.created_ns = world.at_ns;
    world_post(&world, &copy);
    world_post(&world, &mirror);
    assert_int_equal(world_mirror_view(&world, "APP", "ORDERS").state, MIRROR_UNKNOWN);
    for (unsigned i = 0; i < 5; i++) {
        pass(1);
        world_post(&world, &copy);
        world_post(&world, &mirror);
    }
    assert_int_equal(world_mirror_view(&world, "APP", "ORDERS").state, MIRROR_STALLED);
}

static void an_ack_of_the_unlisted_new_stream_does_not_revive_the_dead_region(void **state)
{
    struct event ack = {.type = EVT_WRITE,
                        .u.write = {.via = "rg2",
                                    .subject = "orders.farshore-probe",
                                    .result = WRITE_TAKEN,
                                    .stream = "ORDERS",
                                    .rtt_ns = WORLD_MS}};
    struct region_view region;
    (void)state;
    kill_rg1();
    world_post(&world, &ack);
    pass(1);
    view_region(world.model, 0, &region);
    assert_int_equal(region.verdict, VERDICT_DOWN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_watcher_follows_each_phase_without_a_critical_alarm,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(phases_between_two_polls_of_configs_leave_no_cycle,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(a_watcher_that_missed_all_phases_sees_the_end, names_begin,
                                        names_end),
        cmocka_unit_test_setup_teardown(a_later_process_reads_the_former_region_from_the_mirror,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(the_deleted_stream_is_an_alarm_and_never_reaches_the_row,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(
            a_later_process_that_meets_the_deleted_stream_first_drops_it, names_begin, names_end),
        cmocka_unit_test_setup_teardown(a_returned_server_that_lists_nothing_yet_is_not_safe,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(a_stale_copy_is_still_known_after_the_stream_moved_back,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(an_old_handover_or_journal_loses_in_either_order,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(an_unrelated_stream_of_that_name_breaks_its_mirror,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(a_moving_stream_is_where_its_leader_is, names_begin,
                                        names_end),
        cmocka_unit_test_setup_teardown(a_restored_stream_moves_with_two_creation_times,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(a_repeated_create_before_a_move_raises_no_alarm,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(another_raft_group_is_another_stream, names_begin,
                                        names_end),
        cmocka_unit_test_setup_teardown(a_mirror_that_reconnects_after_a_move_is_asleep,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(the_new_copy_is_not_stalled_before_its_first_contact,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(
            an_ack_of_the_unlisted_new_stream_does_not_revive_the_dead_region, names_begin,
            names_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
