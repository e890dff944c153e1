/*
 * test_rescue.c - two regions of three after a failover: the end of a rescue, and the next one.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/alloc.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/views/view_rescue.h"
#include "support/core/names_world.h"

#define CONTAINS(text, part) assert_non_null(strstr((text), (part)))

static const char *const rescue_step[] = {"rescue", NULL};
static const struct plan_facts facts = {.is_dry = true,
                                        .lock = {.state = LOCK_FREE, .age_ns = -1},
                                        .journal = {.is_writable = TRI_YES, .free_bytes = -1},
                                        .last_run = {.age_ns = -1}};

static void begin_process(bool is_rescued)
{
    world_end(&world);
    world_begin(&world, 6);
    world.leader = 3;
    world.is_rescued = is_rescued;
}

/* The failover has just ended, 4 s after its rescue. */
static int fail_over(void **state)
{
    (void)names_begin(state);
    begin_process(false);
    pass(5);
    world.leader = -1;
    kill_rg1();
    world.leader = 3;
    world.is_rescued = true;
    promote_mirror(1);
    reclaim_name(1);
    streams[ORIGIN].name = NULL;
    return 0;
}

static void end_rescue(void)
{
    world.is_rescued = false;
    world.leader = -1;
    pass(5);
}

static void return_two(bool is_second_empty)
{
    start_rg1();
    world.is_alive[2] = false;
    world.has_empty_log[0] = true;
    world.has_empty_log[1] = is_second_empty;
    pass(10);
}

static struct rescue_view rescue(void)
{
    struct rescue_view view;
    view_rescue(world.model, &view);
    return view;
}

/* Why a rescue from this region cannot run: the plan's lack, or a guard's id. "" if it can. */
static const char *obstacle(const char *from)
{
    static char text[256];
    const struct plan_request request = {.verb = VERB_RESCUE, .from = from};
    struct plan *plan = plan_make(world.model, &facts, &request, alloc_heap());
    (void)snprintf(text, sizeof(text), "%s", plan->lack != NULL ? plan->lack : "");
    if (plan->lack == NULL) {
        struct guard_report report;
        assert_string_equal(plan->to, "rg2");
        assert_string_equal(plan->steps[0].values[0].json, "3");
        guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
        for (uint32_t i = 0; i < report.count && text[0] == '\0'; i++) {
            if (report.rows[i].state == GUARD_STOP) {
                (void)snprintf(text, sizeof(text), "%.40s", report.rows[i].id);
            }
        }
        guard_report_end(&report);
    }
    plan_destroy(plan);
    return text;
}

static void the_end_of_a_rescue_is_a_critical_countdown(void **state)
{
    (void)state;
    pass(56);
    assert_true(rescue().is_alarm);
    assert_int_equal(step().severity, SEV_CRIT);
    assert_string_equal(step().setup, "--extra-server");
    CONTAINS(step().text, "start one more JetStream server in rg2");
    CONTAINS(step().text, "the quorum ends in 04:00");
    CONTAINS(obstacle(NULL), "a rescue is active");
}

static void a_renewal_between_two_polls_starts_the_countdown_again(void **state)
{
    (void)state;
    pass(310);
    assert_in_range(rescue().left_ns, 280 * NS_PER_S, RESCUE_NS);
}

static void end_rescue_step(const char *counts)
{
    post_run("failover", ACT_DONE, rescue_step);
    world_post(&world, &(struct event){.type = EVT_STEP,
                                       .u.step = {.run = "20261123T031244Z-failover-9f3a",
                                                  .id = "rescue",
                                                  .state = ACT_STEP_DONE,
                                                  .counts = counts,
                                                  .age_ns = 100 * NS_PER_S}});
}

static void a_later_process_shows_a_bound_until_it_reads_the_run(void **state)
{
    (void)state;
    char end[RESCUE_TIME_BYTES];
    begin_process(true);
    memset(world.is_alive, 0, 3 * sizeof(world.is_alive[0]));
    world.unheard_ns[0] = world.unheard_ns[1] = world.unheard_ns[2] = 60 * NS_PER_S;
    pass(6);
    struct rescue_view view = rescue();
    assert_string_equal(rescue_print_end(end, &view), "within 04:55");
    end_rescue_step(NULL); /* it has found the quorum of an earlier rescue */
    view = rescue();
    assert_string_equal(rescue_print_end(end, &view), "within 03:20");
    end_rescue_step("{\"sent_rescue\":true}");
    view = rescue();
    assert_string_equal(rescue_print_end(end, &view), "in 03:20");
}

static void a_running_failover_raises_no_alarm(void **state)
{
    (void)state;
    post_run("failover", ACT_RUNNING, rescue_step);
    assert_true(rescue().is_needed);
    assert_false(rescue().is_alarm);
    post_run("failover", ACT_STOPPED, rescue_step);
    assert_true(rescue().is_alarm);
}

/* Its plan has no rescue, so a resume would stop again. */
static void a_failover_finishes_an_evacuation_whose_region_has_died(void **state)
{
    (void)state;
    end_rescue();
    post_run("evacuate", ACT_STOPPED, (const char *const[]){"erase.ORDERS", NULL});
    world_post(&world, &(struct event){.type = EVT_MOVE,
                                       .u.move = {.verb = "evacuate",
                                                  .from = "rg1",
                                                  .to = "rg2",
                                                  .account = "APP",
                                                  .account_key = "APP",
                                                  .stream = "ORDERS"}});
    pass(15);
    CONTAINS(step().text, "run failover, which plans only what remains");
}

static void the_polls_get_a_moment_to_show_a_removal(void **state)
{
    (void)state;
    post_run("failover", ACT_DONE, (const char *const[]){"remove-peer", NULL});
    world_post(&world, &(struct event){.type = EVT_STEP,
                                       .u.step = {.run = "20261123T031244Z-failover-9f3a",
                                                  .id = "remove-peer",
                                                  .state = ACT_STEP_DONE}});
    assert_false(rescue().is_alarm);
    pass(11);
    assert_true(rescue().is_alarm);
}

static void a_rescue_that_is_no_longer_needed_raises_no_alarm(void **state)
{
    (void)state;
    world.is_alive[0] = true;
    pass(2);
    assert_int_equal(rescue().is_active, TRI_YES);
    assert_false(rescue().is_alarm);
}

static void after_the_rescue_there_is_no_quorum_and_another_can_be_planned(void **state)
{
    (void)state;
    end_rescue();
    assert_int_equal(world_meta_view(&world).has_quorum, TRI_NO);
    assert_string_equal(step().verb, "rescue");
    assert_string_equal(step().text, "rescue the JetStream quorum, then start one more JetStream "
                                     "server in rg2: 3 of 6 peers up, 4 needed");
    assert_string_equal(obstacle(NULL), "");
    CONTAINS(obstacle("rg2"), "rg1 was failed over");
}

static void returned_servers_with_empty_logs_need_and_allow_a_rescue(void **state)
{
    (void)state;
    end_rescue();
    return_two(true);
    assert_int_equal(world_meta_view(&world).has_quorum, TRI_NO);
    assert_string_equal(step().verb, "rescue");
    CONTAINS(step().text, "or start the other servers of rg1");
    assert_string_equal(obstacle(NULL), "");
    world.is_alive[2] = world.has_empty_log[2] = true; /* now all can vote */
    pass(2);
    assert_int_equal(world_meta_view(&world).has_quorum, TRI_UNKNOWN);
}

static void a_returned_server_with_a_log_forbids_a_rescue(void **state)
{
    (void)state;
    end_rescue();
    return_two(false);
    assert_string_equal(obstacle(NULL), "G1");
}

static void a_rescue_needs_no_mirror_but_never_replaces_an_empty_standby(void **state)
{
    (void)state;
    streams[MIRROR].name = streams[RECLAIMED].name = NULL;
    begin_process(false);
    pass(5);
    CONTAINS(obstacle("rg2"), "no stream of rg2 has a mirror");
    world.leader = -1;
    kill_rg1();
    assert_string_equal(obstacle(NULL), "");
}

static void a_paused_standby_server_is_a_reason_to_try_again(void **state)
{
    const struct plan_request request = {.verb = VERB_FENCE};
    struct guard_report report;
    const char *remedy = "";
    (void)names_end(state);
    (void)names_begin(state);
    kill_rg1();
    world.is_alive[4] = false;
    pass(5);
    struct plan *plan = plan_make(world.model, &facts, &request, alloc_heap());
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        remedy = strcmp(report.rows[i].id, "G21") == 0 ? report.rows[i].remedy : remedy;
    }
    CONTAINS(remedy, "Try again in 20 s: rg2-n2 may only be paused");
    guard_report_end(&report);
    plan_destroy(plan);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fail_over, names_end)

int main(void)
{
    static const struct CMUnitTest tests[] = {
        TEST(the_end_of_a_rescue_is_a_critical_countdown),
        TEST(a_renewal_between_two_polls_starts_the_countdown_again),
        TEST(a_later_process_shows_a_bound_until_it_reads_the_run),
        TEST(a_running_failover_raises_no_alarm),
        TEST(a_failover_finishes_an_evacuation_whose_region_has_died),
        TEST(the_polls_get_a_moment_to_show_a_removal),
        TEST(a_paused_standby_server_is_a_reason_to_try_again),
        TEST(a_rescue_that_is_no_longer_needed_raises_no_alarm),
        TEST(after_the_rescue_there_is_no_quorum_and_another_can_be_planned),
        TEST(returned_servers_with_empty_logs_need_and_allow_a_rescue),
        TEST(a_returned_server_with_a_log_forbids_a_rescue),
        TEST(a_rescue_needs_no_mirror_but_never_replaces_an_empty_standby),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
