/*
 * test_stream_quorum.c - what the alarms, NEXT and the plan do about streams without a quorum.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/plan/plan.h"
#include "farshore/core/problems/problem_list.h"
#include "support/core/names_world.h"

#define IN_BOTH                                                                                    \
    "silent:rg1-n1 silent:rg1-n2 silent:rg1-n3 current:rg2-n1 current:rg2-n2 current:rg2-n3"
#define RUN "20261123T031244Z-failover-9f3a"

static struct plan *plan;

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    return names_end(state);
}

static void assert_has(const char *text, const char *part)
{
    if (text == NULL || strstr(text, part) == NULL) {
        fail_msg("\"%s\" is not in: %s", part, text != NULL ? text : "(null)");
    }
}

static const char *command(void)
{
    static char text[ADVICE_BYTES];
    const struct next_view next = step();
    next_command(&next, text);
    return text;
}

static void plan_failover(void)
{
    static const struct plan_facts facts;
    const struct plan_request request = {.verb = VERB_FAILOVER, .from = "rg1", .to = "rg2"};
    plan_destroy(plan);
    plan = plan_make(world.model, &facts, &request, alloc_heap());
}

static bool has_step(const char *id)
{
    return plan_find_step(plan, id) != SIZE_MAX;
}

/* After a failover, an application sets the placement of ORDERS to the dead region. */
static void send_to_dead_region(const char *version, int leader)
{
    world.version = version;
    kill_rg1();
    promote_mirror(2);
    reclaim_name(2);
    streams[RECLAIMED].more = ",\"placement\":{\"cluster\":\"rg1\"}";
    streams[RECLAIMED].raft = IN_BOTH;
    streams[RECLAIMED].leader = leader;
    pass(12);
    plan_failover();
    assert_has(command(), "plan failover");
}

static void a_failover_cancels_a_move_to_the_dead_region(void **state)
{
    (void)state;
    send_to_dead_region("2.15.3", 4);
    assert_null(plan->lack);
    assert_true(has_step("cancel-move.APP/ORDERS"));
    assert_int_equal(plan->stream_count, 0);
}

static void before_2_15_a_cancel_also_helps_a_stream_without_a_leader(void **state)
{
    (void)state;
    send_to_dead_region("2.12.15", -1);
    assert_true(has_step("cancel-move.APP/ORDERS"));
    assert_int_equal(plan->stream_count, 0);
}

static void from_2_15_a_moving_stream_without_a_leader_is_replaced_by_its_mirror(void **state)
{
    (void)state;
    send_to_dead_region("2.15.3", -1);
    assert_false(has_step("cancel-move.APP/ORDERS"));
    assert_int_equal(plan->stream_count, 1);
    assert_string_equal(plan->streams[0].mirror, "ORDERS_MIRROR");
}

static void only_a_stream_without_a_majority_in_the_live_region_is_replaced(void **state)
{
    (void)state;
    send_to_dead_region("2.15.3", -1);
    streams[RECLAIMED].more = NULL;
    streams[RECLAIMED].raft = "unknown:rg2-n3 unknown:rg1-n1 unknown:rg1-n2";
    pass(12);
    plan_failover();
    assert_string_equal(plan->streams[0].mirror, "ORDERS_MIRROR");
    streams[RECLAIMED].raft = "unknown:rg2-n1 unknown:rg2-n2 unknown:rg2-n3 unknown:rg1-n1";
    pass(12);
    assert_int_equal(alarms().counts[ALARM_MISPLACED], 0);
}

/* rg1 falls silent, and probes of its stream are still accepted through rg2, whose mirror is still in contact. */
static enum verdict verdict_while_writes_are_taken(const char *raft)
{
    const struct evt_write write = {.via = "rg2",
                                    .subject = "orders.farshore-probe",
                                    .result = WRITE_TAKEN,
                                    .stream = "ORDERS"};
    struct region_view region;
    streams[ORIGIN].raft = raft;
    pass(12);
    memset(world.is_alive, 0, 3 * sizeof(world.is_alive[0]));
    world_conn(&world, "rg1", CONN_LOST);
    for (int second = 0; second < 90; second++) {
        world_post(&world, &(struct event){.type = EVT_WRITE, .u.write = write});
        struct event contact = world_mirror("APP", "ORDERS_MIRROR", "ORDERS", 0);
        world_post(&world, &contact);
        pass(1);
    }
    view_region(world.model, 0, &region);
    return region.verdict;
}

static void a_write_to_a_settled_stream_shows_that_its_region_is_alive(void **state)
{
    (void)state;
    assert_int_equal(verdict_while_writes_are_taken("leader:rg1-n1 current:rg1-n2 current:rg1-n3"),
                     VERDICT_UNREACHABLE);
}

static void a_write_to_a_moving_stream_may_be_taken_in_the_other_region(void **state)
{
    (void)state;
    assert_int_equal(verdict_while_writes_are_taken(
                         "leader:rg1-n1 current:rg1-n2 current:rg2-n1 current:rg2-n2"),
                     VERDICT_DOWN);
}

static void a_process_that_has_just_started_names_a_mirror_without_a_leader(void **state)
{
    (void)state;
    streams[MIRROR].leader = -1;
    start_later();
    pass(2);
    assert_has(step().text, "mirror ORDERS_MIRROR: it has no leader");
}

static const char *remedy_of(const char *id)
{
    static char remedy[GUARD_REMEDY_BYTES];
    struct guard_report report;
    remedy[0] = '\0';
    guard_evaluate(world.model, &(struct plan_facts){0}, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        if (text_equal(report.rows[i].id, id)) {
            text_copy(remedy, sizeof(remedy), report.rows[i].remedy);
        }
    }
    guard_report_end(&report);
    return remedy;
}

static void break_mirror(void)
{
    streams[MIRROR].stopped = 0x30;
    streams[MIRROR].raft = "leader:rg2-n1 silent:rg2-n2 silent:rg2-n3";
    pass(3);
}

static void one_stopped_replica_leaves_a_mirror_its_quorum(void **state)
{
    (void)state;
    streams[MIRROR].stopped = 0x20;
    streams[MIRROR].raft = "leader:rg2-n1 current:rg2-n2 silent:rg2-n3";
    kill_rg1();
    plan_failover();
    assert_null(plan->streams[0].lack);
    assert_has(command(), "plan failover");
}

static void a_mirror_without_a_quorum_is_left_out_until_it_has_one(void **state)
{
    (void)state;
    break_mirror();
    assert_has(step().text, "delete mirror ORDERS_MIRROR and create it again");
    kill_rg1();
    plan_failover();
    assert_has(plan->streams[0].lack, "has no quorum, and has stopped on rg2-n3");
    assert_has(remedy_of("G7"), "--create-empty STREAM`");
    assert_has(step().text, "check the server log for mirror ORDERS_MIRROR");
    assert_has(step().cost, "--create-empty STREAM`");
    assert_int_equal(step().severity, SEV_CRIT);
    streams[MIRROR].stopped = 0;
    streams[MIRROR].raft = NULL;
    pass(10);
    assert_has(command(), "plan failover");
}

static void an_empty_mirror_without_a_quorum_is_worked_around(void **state)
{
    (void)state;
    world_post(&world, &(struct event){.type = EVT_SETTINGS,
                                       .u.settings = {.interval_ns = NS_PER_S,
                                                      .hold_ns = 10 * NS_PER_S,
                                                      .keeps_names = true}});
    streams[MIRROR].seq = 0;
    break_mirror();
    kill_rg1();
    assert_has(command(), "plan failover --create-empty APP/ORDERS");
}

static void a_region_that_has_disabled_jetstream_is_critical(void **state)
{
    (void)state;
    disabled_servers = 0x04;
    pass(20);
    assert_int_equal(alarms().counts[ALARM_NO_WRITES], 0);
    disabled_servers = RG1;
    pass(20);
    assert_int_equal(alarms().worst, ALARM_NO_WRITES);
    assert_int_equal(severity_of_alarm(alarms().worst), SEV_CRIT);
    assert_has(step().text, "free disk space on rg1-n1 and 2 more");
    assert_has(step().cost, "to fail over instead, stop all servers of rg1");
    disabled_servers = 0;
    pass(3);
    assert_int_equal(alarms().counts[ALARM_NO_WRITES], 0);
}

static void a_server_with_jetstream_disabled_has_no_streams_to_wait_for(void **state)
{
    struct coverage_view coverage;
    (void)state;
    disabled_servers = 0x20;
    start_later();
    pass(5);
    view_coverage(world.model, &coverage);
    assert_true(coverage.is_known);
    assert_true(world_server(&world, "rg2-n3").has_listed_streams);
}

static bool suggests_switchover(void)
{
    struct guard_report report;
    const struct plan_facts facts = {.is_dry = true};
    bool is_so = false;
    plan_destroy(plan);
    plan =
        plan_make(world.model, &facts, &(struct plan_request){.verb = VERB_FAILOVER}, alloc_heap());
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    assert_string_equal(guard_first_obstacle(&report)->id, "G1");
    for (uint32_t i = 0; i < report.count; i++) {
        is_so = is_so || strstr(report.rows[i].text, "switchover") != NULL ||
                strstr(report.rows[i].remedy, "switchover") != NULL;
    }
    guard_report_end(&report);
    return is_so;
}

static void a_refused_failover_suggests_a_switchover_only_while_the_streams_work(void **state)
{
    (void)state;
    assert_true(suggests_switchover());
    disabled_servers = RG1;
    pass(20);
    assert_false(suggests_switchover());
    disabled_servers = 0;
    world.is_alive[1] = world.is_alive[2] = false;
    pass(20);
    assert_false(suggests_switchover());
}

static void a_region_whose_raft_groups_have_stopped_needs_no_probe_for_the_alarm(void **state)
{
    (void)state;
    world.is_peer_stopped[0] = world.is_peer_stopped[1] = world.is_peer_stopped[2] = true;
    pass(20);
    assert_int_equal(alarms().counts[ALARM_NO_WRITES], 0);
    streams[ORIGIN].leader = -1;
    pass(10);
    assert_int_equal(alarms().counts[ALARM_NO_WRITES], 1);
    assert_has(step().text, "find the cause in the logs of the servers of rg1");
}

static void probe_for(unsigned seconds, enum write_result result)
{
    for (unsigned i = 0; i < seconds; i++) {
        world_post(&world,
                   &(struct event){.type = EVT_WRITE,
                                   .u.write = {.via = "rg1",
                                               .subject = "orders.farshore-probe",
                                               .result = result,
                                               .stream = result == WRITE_TAKEN ? "ORDERS" : NULL,
                                               .detail = result == WRITE_ERROR ? "odd error" : NULL,
                                               .rtt_ns = WORLD_MS}});
        pass(1);
    }
}

static void probes_that_fail_for_longer_than_an_election_are_an_alarm(void **state)
{
    (void)state;
    probe_for(3, WRITE_TAKEN);
    probe_for(10, WRITE_TIMEOUT);
    assert_int_equal(alarms().counts[ALARM_NO_WRITES], 0);
    probe_for(10, WRITE_TIMEOUT);
    assert_int_equal(alarms().counts[ALARM_NO_WRITES], 1);
    assert_has(step().text, "writes to ORDERS are failing");
    probe_for(2, WRITE_TAKEN);
    assert_int_equal(alarms().counts[ALARM_NO_WRITES], 0);
}

static void an_unknown_cause_quotes_the_server(void **state)
{
    static struct problem_list list;
    (void)state;
    probe_for(3, WRITE_TAKEN);
    probe_for(20, WRITE_ERROR);
    view_problems(world.model, &list);
    assert_string_equal(problems_find(&list, &problem_no_writes)->cause,
                        "The cause is unknown; a write probe gets \"odd error\"");
}

static void no_region_is_left_for_a_mirror_that_has_no_leader_either(void **state)
{
    (void)state;
    probe_for(3, WRITE_TAKEN);
    streams[ORIGIN].leader = -1;
    probe_for(25, WRITE_TIMEOUT);
    assert_has(step().cost, "evacuate to rg2");
    streams[MIRROR].leader = -1;
    probe_for(5, WRITE_TIMEOUT);
    assert_has(step().text, "writes to ORDERS are failing");
    assert_null(strstr(step().cost, "stop all servers"));
    assert_null(strstr(step().cost, "evacuate"));
}

static void a_removed_server_is_not_blamed_on_its_disk(void **state)
{
    (void)state;
    disabled_servers = 0x04;
    world.is_removed[2] = true;
    pass(20);
    assert_has(step().text, "restart rg1-n3 to let it join again");
}

static void a_probe_that_never_succeeded_counts_only_beside_a_missing_quorum(void **state)
{
    (void)state;
    probe_for(20, WRITE_TIMEOUT);
    assert_int_equal(alarms().counts[ALARM_NO_WRITES], 0);
    streams[ORIGIN].raft = "leader:rg1-n1 silent:rg1-n2 silent:rg1-n3";
    probe_for(2, WRITE_TIMEOUT);
    assert_string_equal(alarms().first[ALARM_NO_WRITES].why, "its leader has no quorum");
}

static void a_stopped_failback_is_not_resumed_while_a_region_is_dead(void **state)
{
    (void)state;
    post_run("failback", ACT_STOPPED, (const char *const[]){"move.ORDERS", NULL});
    pass(1);
    assert_has(command(), "--resume");
    kill_rg1();
    assert_has(command(), "plan failover");
}

static void a_resume_that_failed_again_is_not_advised_at_once(void **state)
{
    (void)state;
    kill_rg1();
    world_post(&world, &(struct event){.type = EVT_RUN,
                                       .u.run = {.run = RUN,
                                                 .verb = "failover",
                                                 .from = "rg1",
                                                 .to = "rg2",
                                                 .state = ACT_STOPPED,
                                                 .steps = 1,
                                                 .has_failed_again = true}});
    world_post(&world, &(struct event){.type = EVT_STEP,
                                       .u.step = {.run = RUN,
                                                  .id = "fence.ORDERS",
                                                  .state = ACT_STEP_UNSURE,
                                                  .text = "permissions violation"}});
    assert_null(step().run);
    assert_has(step().text, "fence.ORDERS");
    assert_has(step().cost, "permissions violation");
    pass(31);
    assert_string_equal(step().run, RUN);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, names_begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_failover_cancels_a_move_to_the_dead_region),
        TEST(before_2_15_a_cancel_also_helps_a_stream_without_a_leader),
        TEST(from_2_15_a_moving_stream_without_a_leader_is_replaced_by_its_mirror),
        TEST(only_a_stream_without_a_majority_in_the_live_region_is_replaced),
        TEST(a_process_that_has_just_started_names_a_mirror_without_a_leader),
        TEST(a_write_to_a_settled_stream_shows_that_its_region_is_alive),
        TEST(a_write_to_a_moving_stream_may_be_taken_in_the_other_region),
        TEST(one_stopped_replica_leaves_a_mirror_its_quorum),
        TEST(a_mirror_without_a_quorum_is_left_out_until_it_has_one),
        TEST(an_empty_mirror_without_a_quorum_is_worked_around),
        TEST(a_region_that_has_disabled_jetstream_is_critical),
        TEST(a_server_with_jetstream_disabled_has_no_streams_to_wait_for),
        TEST(a_refused_failover_suggests_a_switchover_only_while_the_streams_work),
        TEST(a_region_whose_raft_groups_have_stopped_needs_no_probe_for_the_alarm),
        TEST(probes_that_fail_for_longer_than_an_election_are_an_alarm),
        TEST(an_unknown_cause_quotes_the_server),
        TEST(no_region_is_left_for_a_mirror_that_has_no_leader_either),
        TEST(a_removed_server_is_not_blamed_on_its_disk),
        TEST(a_probe_that_never_succeeded_counts_only_beside_a_missing_quorum),
        TEST(a_stopped_failback_is_not_resumed_while_a_region_is_dead),
        TEST(a_resume_that_failed_again_is_not_advised_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
