/*
 * test_stream_alarms.c - unprotected streams, moves without a run, and clients of fenced streams.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/events/handover.h"
#include "farshore/core/health/view_coverage.h"
#include "support/core/names_world.h"

static const char *const moves_orders[] = {"move.APP/ORDERS", NULL};
static const char *const moves_other[] = {"move.APP/OTHER", NULL};

static void move(unsigned slot, unsigned servers, int leader)
{
    streams[slot].servers |= servers;
    pass(2);
    streams[slot].leader = leader;
    pass(1);
    streams[slot].servers = servers;
    pass(8);
}

static void an_origin_beside_all_its_mirrors_is_unprotected(void **state)
{
    struct total_loss_view loss;
    (void)state;
    assert_int_equal(alarms().all, 0);
    post_run("switchover", ACT_RUNNING, moves_orders);
    move(ORIGIN, RG2, 4);
    assert_int_equal(alarms().worst, ALARM_UNPROTECTED);
    assert_true(
        world_has_change(&world, "stream ORDERS is unprotected: all its copies are in rg2"));
    assert_true(world_mirror_view(&world, "APP", "ORDERS_MIRROR").is_unprotected);
    view_total_loss(world.model, SIZE_MAX, &loss);
    assert_int_equal(loss.mirrors, 0);
    move(MIRROR, RG1, 1);
    post_run("switchover", ACT_DONE, moves_orders);
    pass(10);
    assert_int_equal(alarms().all, 0);
    assert_int_equal(world_region(&world, "rg2").role, ROLE_PRIMARY);
    assert_false(world_has_change(&world, "without a farshore run"));
}

static void the_step_of_a_consumer_is_a_step_of_its_stream(void **state)
{
    static const char *const steps[] = {"consumer.ORDERS.worker", "consumer.APP/ORDERS.worker",
                                        "consumer.OTHER.ORDERS"};
    for (size_t i = 0; i < 3; i++) {
        names_end(state);
        names_begin(state);
        post_run("switchover", ACT_RUNNING, (const char *const[]){steps[i], NULL});
        move(ORIGIN, RG2, 4);
        assert_int_equal(alarms().counts[ALARM_MOVED], i == 2 ? 1 : 0);
    }
}

static void a_local_mirror_beside_a_remote_one_is_no_alarm(void **state)
{
    (void)state;
    streams[EXTRA] = streams[MIRROR];
    streams[EXTRA].name = "ORDERS_LOCAL";
    streams[EXTRA].servers = RG1;
    streams[EXTRA].leader = 1;
    start_later();
    pass(5);
    assert_int_equal(alarms().all, 0);
    assert_false(world_has_change(&world, "unprotected"));
}

static void a_tail_mirror_is_no_protection(void **state)
{
    struct coverage_view coverage;
    (void)state;
    streams[MIRROR] = (struct replicas){.name = "FARSHORE_TAIL_ORDERS",
                                        .servers = RG2,
                                        .leader = 3,
                                        .created_ns = 1,
                                        .sources = "ORDERS"};
    start_later();
    pass(15);
    view_coverage(world.model, &coverage);
    assert_int_equal(coverage.bare, 1);
    assert_string_equal(coverage.stream, "ORDERS");
    assert_int_equal(view_mirrors(world.model), 0);
}

static void a_move_without_a_run_is_an_alarm_until_it_is_undone(void **state)
{
    (void)state;
    move(ORIGIN, RG2, 4);
    assert_int_equal(alarms().worst, ALARM_MOVED);
    assert_string_equal(step().text, "check placement: stream ORDERS moved from rg1 to rg2 without "
                                     "a farshore run");
    world.at_ns += 2 * 60 * NS_PER_MINUTE;
    pass(2);
    assert_int_equal(alarms().worst, ALARM_MOVED); /* it is still unprotected */
    move(ORIGIN, RG1, 0);
    assert_int_equal(alarms().all, 0);
}

static void a_move_of_a_stream_without_mirrors_is_shown_for_an_hour(void **state)
{
    (void)state;
    streams[EXTRA] = (struct replicas){
        .name = "LOGS", .servers = RG1, .leader = 0, .created_ns = 1, .subjects = "logs.>"};
    pass(2);
    move(EXTRA, RG2, 4);
    assert_string_equal(alarms().first[ALARM_MOVED].stream, "LOGS");
    world.at_ns += 61 * NS_PER_MINUTE;
    pass(2);
    assert_int_equal(alarms().all, 0);
}

static void a_run_explains_only_its_own_streams_and_its_own_time(void **state)
{
    (void)state;
    post_run("switchover", ACT_RUNNING, moves_other);
    move(ORIGIN, RG2, 4);
    assert_int_equal(alarms().counts[ALARM_MOVED], 1);
    move(ORIGIN, RG1, 0);
    post_run("switchover", ACT_DONE, moves_orders);
    pass(30);
    move(ORIGIN, RG2, 4);
    assert_int_equal(alarms().counts[ALARM_MOVED], 1);
}

static void a_finished_run_does_not_explain_a_move_against_its_direction(void **state)
{
    (void)state;
    post_run("switchover", ACT_RUNNING, moves_orders);
    move(ORIGIN, RG2, 4);
    post_run("switchover", ACT_DONE, moves_orders);
    move(ORIGIN, RG1, 0);
    assert_int_equal(alarms().counts[ALARM_MOVED], 1);
}

static void a_run_that_becomes_known_late_or_stops_explains_the_move(void **state)
{
    (void)state;
    streams[ORIGIN].servers = RG2;
    streams[ORIGIN].leader = 4;
    pass(2);
    post_run("failback", ACT_STOPPED, moves_orders);
    pass(30);
    move(MIRROR, RG1, 1);
    assert_false(world_has_change(&world, "without a farshore run"));
}

/* A failback has the regions of its failover, so it moves the streams to `from`. */
static void a_failbacks_last_move_may_be_seen_after_its_end(void **state)
{
    (void)state;
    post_run("switchover", ACT_RUNNING, moves_orders);
    move(ORIGIN, RG2, 4);
    post_run("switchover", ACT_DONE, moves_orders);
    pass(30);
    post_run("failback", ACT_DONE, moves_orders);
    move(ORIGIN, RG1, 0);
    assert_int_equal(alarms().counts[ALARM_MOVED], 0);
}

static void post_lock(enum lock_state lock)
{
    world_post(&world, &(struct event){.type = EVT_LOCK, .u.lock = {.state = lock, .age_ns = -1}});
}

static void a_process_that_cannot_see_runs_does_not_claim_that_there_was_none(void **state)
{
    static const enum lock_state locks[] = {LOCK_UNASKED, LOCK_SILENT};
    for (size_t i = 0; i < 2; i++) {
        names_end(state);
        names_begin(state);
        post_lock(locks[i]);
        move(ORIGIN, RG2, 4);
        assert_int_equal(alarms().counts[ALARM_MOVED], 0);
        assert_int_equal(alarms().worst, ALARM_UNPROTECTED);
        assert_true(world_has_change(&world, "rg1 to rg2; this process cannot see whether a run"));
        post_lock(LOCK_FREE);
        pass(2);
        assert_int_equal(alarms().worst, ALARM_MOVED);
    }
}

/* The most recent critical line after ORDERS has had no leader for so long. */
static const char *lose_quorum(unsigned seconds)
{
    int64_t before_ns = world.at_ns;
    streams[ORIGIN].leader = -1;
    pass(1);
    world_post(&world, &(struct event){.type = EVT_ADVISORY,
                                       .u.advisory = {.kind = ADVISORY_QUORUM_LOST,
                                                      .account = "APP",
                                                      .stream = "ORDERS"}});
    pass(seconds);
    streams[ORIGIN].leader = 0;
    pass(20);
    for (size_t i = 0; i < view_changes(world.model); i++) {
        struct change_view change;
        view_change(world.model, i, &change);
        if (change.at_ns > before_ns && change.severity == SEV_CRIT &&
            strstr(change.text, "quorum") != NULL) {
            return change.text;
        }
    }
    return "";
}

static void a_moving_stream_s_lost_quorum_is_critical_only_if_it_lasts(void **state)
{
    (void)state;
    post_run("failback", ACT_RUNNING, moves_orders);
    assert_string_equal(lose_quorum(3), "");
    post_run("failback", ACT_RUNNING, moves_orders);
    assert_string_equal(
        lose_quorum(20),
        "stream ORDERS lost its quorum while a run moved it, and still has no leader");
    post_run("failback", ACT_STOPPED, moves_orders);
    assert_string_equal(lose_quorum(3), "stream ORDERS lost its quorum");
}

static void the_lost_quorum_of_a_stream_that_no_run_moves_is_critical(void **state)
{
    (void)state;
    post_run("failback", ACT_RUNNING, moves_other);
    assert_string_equal(lose_quorum(3), "stream ORDERS lost its quorum");
}

static void a_lost_quorum_is_logged_once_until_the_stream_has_a_leader_again(void **state)
{
    struct event lost = {
        .type = EVT_ADVISORY,
        .u.advisory = {.kind = ADVISORY_QUORUM_LOST, .account = "APP", .stream = "ORDERS"}};
    struct event elected = lost;
    size_t lines = 0;
    (void)state;
    elected.u.advisory.kind = ADVISORY_LEADER_ELECTED;
    for (unsigned outage = 0; outage < 2; outage++) {
        streams[ORIGIN].leader = -1;
        for (unsigned i = 0; i < 3; i++) {
            pass(10);
            world_post(&world, &lost);
        }
        streams[ORIGIN].leader = 0;
        world_post(&world, &elected);
        pass(5);
    }
    for (size_t i = 0; i < view_changes(world.model); i++) {
        struct change_view change;
        view_change(world.model, i, &change);
        lines += strcmp(change.text, "stream ORDERS lost its quorum") == 0 ? 1 : 0;
    }
    assert_int_equal(lines, 2);
}

static void a_move_to_the_dead_region_is_an_alarm_while_it_costs_the_leader(void **state)
{
    (void)state;
    kill_rg1();
    promote_mirror(2);
    reclaim_name(2);
    int leader = streams[RECLAIMED].leader;
    streams[RECLAIMED].leader = -1;
    pass(12);
    assert_int_equal(alarms().counts[ALARM_MISPLACED], 0);
    streams[RECLAIMED].more = ",\"placement\":{\"cluster\":\"rg1\"}";
    pass(12);
    assert_int_equal(alarms().counts[ALARM_MISPLACED], 1);
    streams[RECLAIMED].leader = leader;
    pass(2);
    assert_int_equal(alarms().counts[ALARM_MISPLACED], 0);
}

static void copy_event(void *context, const struct event *event)
{
    struct event copy = *event;
    world_post(context, &copy);
}

static void an_observer_hands_the_move_over(void **state)
{
    struct world later;
    struct alarms_view seen;
    (void)state;
    move(ORIGIN, RG2, 4);
    world_begin(&later, 7);
    later.at_ns = world.at_ns;
    hand_over_emit(world.model, HAND_OVER_STREAMS, &(struct event_sink){&later, copy_event});
    world_seconds(&later, 2);
    view_alarms(later.model, &seen);
    assert_int_equal(seen.counts[ALARM_MOVED], 1);
    assert_string_equal(seen.first[ALARM_MOVED].from, "rg1");
    world_end(&later);
}

static void clients_of_a_fenced_stream_are_an_alarm_while_they_wait(void **state)
{
    (void)state;
    kill_rg1();
    promote_mirror(2);
    streams[ORIGIN].subjects = "_FENCED.ORDERS.>";
    start_rg1();
    pass(40);
    assert_int_equal(alarms().all, 0);
    streams[ORIGIN].has_clients = true;
    pass(2);
    assert_true(world_has_change(
        &world, "clients wait on consumer old of the fenced stream ORDERS in rg1"));
    assert_string_equal(alarms().first[ALARM_WAITING].consumer, "old");
    assert_int_equal(step().kind, NEXT_RECLAIM);
    streams[ORIGIN].has_clients = false;
    pass(2);
    assert_int_equal(alarms().all, 0);
    streams[ORIGIN].has_clients = true;
    pass(2);
    kill_rg1();
    assert_int_equal(alarms().all, 0);
}

static void clients_that_wait_through_a_switchover_are_no_alarm(void **state)
{
    (void)state;
    post_run("switchover", ACT_RUNNING, moves_orders);
    streams[ORIGIN].subjects = "_FENCED.ORDERS.>";
    streams[ORIGIN].has_clients = true;
    pass(3);
    assert_int_equal(alarms().all, 0);
    post_run("switchover", ACT_STOPPED, moves_orders);
    pass(2);
    assert_int_equal(alarms().worst, ALARM_WAITING);
}

static void post_move(const char *verb, const char *stream)
{
    struct event move = {.type = EVT_MOVE,
                         .u.move = {0, verb, "rg1", "rg2", "APP", "APP", stream, NULL}};
    world_post(&world, &move);
}

static void expect_command(const char *expected)
{
    char command[ADVICE_BYTES];
    const struct next_view next = step();
    next_command(&next, command);
    assert_string_equal(command, expected);
}

static void an_unfinished_move_is_an_alarm_while_no_run_is_at_work(void **state)
{
    (void)state;
    post_move("switchover", "ORDERS");
    assert_int_equal(alarms().counts[ALARM_UNFINISHED], 1);
    expect_command("plan switchover");
    post_run("switchover", ACT_RUNNING, moves_orders);
    assert_int_equal(alarms().all, 0);
    pass(8); /* its process was killed */
    assert_int_equal(alarms().counts[ALARM_UNFINISHED], 1);
    expect_command("");
    post_run("switchover", ACT_STOPPED, moves_orders);
    expect_command("run --resume 20261123T031244Z-switchover-9f3a --reason TEXT");
    post_move(NULL, NULL);
    assert_int_equal(alarms().all, 0);
}

static void the_list_of_moves_may_lag_behind_the_end_of_their_run(void **state)
{
    (void)state;
    post_move("switchover", "ORDERS");
    post_run("switchover", ACT_DONE, moves_orders);
    pass(2);
    assert_int_equal(alarms().counts[ALARM_UNFINISHED], 0);
    pass(4);
    assert_int_equal(alarms().counts[ALARM_UNFINISHED], 1);
}

static void a_stopped_switchover_is_not_resumed_once_its_source_is_dead(void **state)
{
    (void)state;
    char command[ADVICE_BYTES];
    post_move("switchover", "ORDERS");
    post_run("switchover", ACT_STOPPED, moves_orders);
    kill_rg1();
    const struct next_view next = step();
    next_command(&next, command);
    assert_null(next.run);
    assert_string_equal(command, "plan failover");
}

static void an_unfinished_failover_is_finished_by_what_works_now(void **state)
{
    (void)state;
    post_move("failover", "ORDERS");
    assert_int_equal(alarms().all, 0); /* its region is back, and nothing was changed */
    kill_rg1();
    promote_mirror(2);
    assert_int_equal(alarms().worst, ALARM_UNFINISHED);
    expect_command("plan failover");
}

static void during_its_copy_an_unprotected_stream_has_its_own_name(void **state)
{
    (void)state;
    kill_rg1();
    promote_mirror(2);
    streams[RECLAIMED] = (struct replicas){.name = "ORDERS",
                                           .servers = RG2,
                                           .leader = 4,
                                           .created_ns = world.at_ns,
                                           .seq = 200,
                                           .origin = "ORDERS_MIRROR"};
    streams[ORIGIN].name = NULL;
    start_rg1();
    pass(8);
    assert_int_equal(alarms().counts[ALARM_UNPROTECTED], 1);
    assert_string_equal(alarms().first[ALARM_UNPROTECTED].stream, "ORDERS");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_failbacks_last_move_may_be_seen_after_its_end,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(
            a_process_that_cannot_see_runs_does_not_claim_that_there_was_none, names_begin,
            names_end),
        cmocka_unit_test_setup_teardown(during_its_copy_an_unprotected_stream_has_its_own_name,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(a_moving_stream_s_lost_quorum_is_critical_only_if_it_lasts,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(
            a_lost_quorum_is_logged_once_until_the_stream_has_a_leader_again, names_begin,
            names_end),
        cmocka_unit_test_setup_teardown(the_lost_quorum_of_a_stream_that_no_run_moves_is_critical,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(an_origin_beside_all_its_mirrors_is_unprotected,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(the_step_of_a_consumer_is_a_step_of_its_stream, names_begin,
                                        names_end),
        cmocka_unit_test_setup_teardown(a_local_mirror_beside_a_remote_one_is_no_alarm, names_begin,
                                        names_end),
        cmocka_unit_test_setup_teardown(the_list_of_moves_may_lag_behind_the_end_of_their_run,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(a_tail_mirror_is_no_protection, names_begin, names_end),
        cmocka_unit_test_setup_teardown(a_move_without_a_run_is_an_alarm_until_it_is_undone,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(a_move_of_a_stream_without_mirrors_is_shown_for_an_hour,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(
            a_finished_run_does_not_explain_a_move_against_its_direction, names_begin, names_end),
        cmocka_unit_test_setup_teardown(a_run_explains_only_its_own_streams_and_its_own_time,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(a_run_that_becomes_known_late_or_stops_explains_the_move,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(
            a_move_to_the_dead_region_is_an_alarm_while_it_costs_the_leader, names_begin,
            names_end),
        cmocka_unit_test_setup_teardown(an_unfinished_move_is_an_alarm_while_no_run_is_at_work,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(a_stopped_switchover_is_not_resumed_once_its_source_is_dead,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(an_unfinished_failover_is_finished_by_what_works_now,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(an_observer_hands_the_move_over, names_begin, names_end),
        cmocka_unit_test_setup_teardown(clients_of_a_fenced_stream_are_an_alarm_while_they_wait,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(clients_that_wait_through_a_switchover_are_no_alarm,
                                        names_begin, names_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
