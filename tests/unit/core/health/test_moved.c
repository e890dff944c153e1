/*
 * test_moved.c - a region that returns after others took its streams over is told at once, truly.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/views/view_run.h"
#include "support/core/moved_world.h"

static void the_first_sign_of_life_is_the_alarm(void **state)
{
    (void)state;
    lose_rg1();
    promote();
    assert_int_equal(moved().state, MOVED_AWAY);
    assert_non_null(strstr(step().text, "reclaim AGENTESE, and point clients and DNS to rg2"));
    return_rg1();
    assert_int_equal(moved().state, MOVED_UNREPORTED);
    assert_true(world_has_change(&world, "rg1 is back after a failover"));
    assert_int_equal(step().kind, NEXT_WAIT);
    assert_int_equal(step().severity, SEV_CRIT);
    assert_string_equal(step().region, "rg1");
}

static void a_failover_is_remembered_for_three_days(void **state)
{
    struct moved_server_view server;
    (void)state;
    lose_rg1();
    promote();
    for (int hour = 0; hour < 72; hour++) {
        world_pass(&world, 60 * NS_PER_MINUTE);
        world_seconds(&world, 30);
    }
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DOWN);
    assert_int_equal(moved().state, MOVED_AWAY);
    return_rg1();
    assert_true(world_has_change(&world, "rg1 is back after a failover"));
    world_second(&world);
    list_all(PARKED, OWN, NULL);
    assert_int_equal(moved().state, MOVED_SPLIT);
    view_moved_server(world.model, 1, &server);
    assert_int_equal(server.split, 1);
}

static void each_server_speaks_for_itself(void **state)
{
    struct moved_server_view server;
    (void)state;
    lose_rg1();
    promote();
    return_rg1();
    world_second(&world);
    list_all(PARKED, OWN, NULL);
    assert_int_equal(moved().state, MOVED_SPLIT);
    assert_string_equal(moved().server, "rg1-n2");
    assert_int_equal(step().kind, NEXT_FENCE);
    view_moved_server(world.model, 1, &server);
    assert_int_equal(server.split, 1);
    view_moved_server(world.model, 0, &server);
    assert_int_equal(server.fenced, 1);
    list_all(PARKED, PARKED, NULL);
    assert_int_equal(moved().state, MOVED_UNREPORTED); /* the third has not read its streams yet */
    list_all(PARKED, PARKED, PARKED);
    assert_int_equal(moved().state, MOVED_FENCED);
    assert_string_equal(step().text, "wait 9s: rg1 is back, and will be OK if it stays healthy");
}

static void what_it_said_before_its_death_is_no_word(void **state)
{
    (void)state;
    lose_rg1();
    promote();
    return_rg1();
    world_second(&world);
    list(0, PARKED);
    world_tick(&world);
    assert_int_equal(moved().state, MOVED_UNREPORTED);
    assert_int_equal(moved().fenced, 1);
}

static void fenced_and_not_promoted_it_is_to_be_unfenced(void **state)
{
    (void)state;
    lose_rg1();
    return_rg1();
    world_second(&world);
    list_all(PARKED, PARKED, PARKED);
    assert_int_equal(moved().state, MOVED_UNSERVED);
    assert_int_equal(step().kind, NEXT_UNFENCE);
    assert_int_equal(step().severity, SEV_CRIT);
    struct event stopped = {.type = EVT_RUN,
                            .u.run = {.run = "20261123T031244Z-switchover-9f3a",
                                      .verb = "switchover",
                                      .state = ACT_STOPPED}};
    world_post(&world, &stopped);
    assert_string_equal(step().run, "20261123T031244Z-switchover-9f3a");
    stopped.u.run.run = "20261123T041244Z-failback-1c2d";
    stopped.u.run.verb = "failback";
    stopped.u.run.is_here = true;
    world_post(&world, &stopped);
    assert_string_equal(step().run, "20261123T041244Z-failback-1c2d"); /* the newer */
    list_all(OWN, OWN, OWN);
    assert_int_equal(moved().state, MOVED_NOTHING);
}

/* Of what a run makes so nobody is told to do something else, neither while it goes on nor when it stopped. */
static void what_a_run_is_about_is_no_other_advice(void **state)
{
    struct event run = {.type = EVT_RUN,
                        .u.run = {.run = "20261123T031244Z-failback-1c2d",
                                  .verb = "failback",
                                  .operator_name = "ana",
                                  .steps = 31,
                                  .state = ACT_RUNNING}};
    (void)state;
    world_post(&world, &run);
    list_all(PARKED, PARKED, PARKED);
    assert_int_equal(moved().state, MOVED_NOTHING); /* its steps tell of it */
    world_seconds(&world, 13);
    list_all(PARKED, PARKED, PARKED);
    assert_int_equal(moved().state, MOVED_UNSERVED); /* nobody hears of it any more */
    assert_int_equal(step().kind, NEXT_WAIT);
    assert_int_equal(step().severity, SEV_INFO);
    assert_string_equal(step().text, "wait: a run is in progress, ana: failback 0/31");
    promote();
    list_all(PARKED, PARKED, PARKED);
    assert_int_equal(moved().state, MOVED_FENCED);
    assert_int_equal(step().kind, NEXT_WAIT);
    run.u.run.state = ACT_STOPPED;
    world_post(&world, &run);
    assert_string_equal(step().run, "20261123T031244Z-failback-1c2d");
}

/* Its lock has a heartbeat every 3 s, and expires after 15 s. */
static void a_killed_failback_hides_its_fence_for_two_heartbeats_only(void **state)
{
    static const char id[] = "20261123T031244Z-failback-1c2d";
    struct acting_view acting;
    (void)state;
    world_post(&world, &(struct event){.type = EVT_RUN,
                                       .u.run = {.run = id,
                                                 .verb = "failback",
                                                 .operator_name = "ana",
                                                 .host = "bastion-2",
                                                 .steps = 31,
                                                 .state = ACT_RUNNING}});
    world_post(&world,
               &(struct event){.type = EVT_LOCK, .u.lock = {.state = LOCK_OTHERS, .run = id}});
    list_all(PARKED, PARKED, PARKED);
    world_seconds(&world, 5);
    assert_int_equal(moved().state, MOVED_NOTHING);
    world_seconds(&world, 3);
    assert_int_equal(moved().state, MOVED_UNSERVED);
    view_acting(world.model, &acting);
    assert_string_equal(acting.text, "ana on bastion-2: failback, stopped reporting 8s ago");
    assert_int_equal(acting.severity, SEV_WARN);
    assert_int_equal(step().severity, SEV_CRIT);
    assert_string_equal(
        step().text,
        "wait 7s: the failback has stopped reporting, and no run can start until its lock expires");
    world_seconds(&world, 8);
    assert_string_equal(step().run, "20261123T031244Z-failback-1c2d");
}

static void a_split_brain_names_the_fence_watchdog(void **state)
{
    (void)state;
    lose_rg1();
    promote();
    return_rg1();
    world_second(&world);
    list_all(OWN, OWN, OWN);
    assert_int_equal(moved().state, MOVED_SPLIT);
    assert_non_null(strstr(step().cost, "`farshore keep RUN`"));
    world_post(&world, &(struct event){.type = EVT_RUN,
                                       .u.run = {.run = "20261123T031244Z-failover-9f3a",
                                                 .verb = "failover",
                                                 .from = "rg1",
                                                 .to = "rg2",
                                                 .state = ACT_DONE}});
    assert_non_null(strstr(step().cost, "`farshore keep 20261123T031244Z-failover-9f3a`"));
}

/* The one that status, console and wallboard judge by. */
static void what_weighs_most_is_told_beside_any_verdict(void **state)
{
    struct moved_problem trouble;
    (void)state;
    view_moved_problem(world.model, &trouble);
    assert_null(trouble.region);
    assert_int_equal(trouble.severity, SEV_OK);
    list_all(PARKED, PARKED, PARKED);
    world_seconds(&world, 3);
    view_moved_problem(world.model, &trouble);
    assert_string_equal(trouble.region, "rg1");
    assert_int_equal(trouble.state, MOVED_UNSERVED);
    assert_int_equal(trouble.severity, SEV_CRIT);
    assert_int_equal(trouble.for_ns, 3 * NS_PER_S);
    promote();
    list_all(PARKED, PARKED, PARKED);
    view_moved_problem(world.model, &trouble);
    assert_int_equal(trouble.state, MOVED_FENCED);
    assert_int_equal(trouble.severity, SEV_WARN);
}

static void a_return_without_a_failover_is_none(void **state)
{
    (void)state;
    lose_rg1();
    assert_int_equal(moved().state, MOVED_NOTHING);
    return_rg1();
    world_second(&world);
    list_all(OWN, OWN, OWN);
    assert_int_equal(moved().state, MOVED_NOTHING);
}

static void the_successor_that_dies_is_the_first_thing_to_repair(void **state)
{
    (void)state;
    lose_rg1();
    promote();
    return_rg1();
    world_second(&world);
    list_all(PARKED, PARKED, PARKED);
    world_seconds(&world, 30);
    assert_int_equal(step().kind, NEXT_RECONCILE);
    for (unsigned i = 3; i < 6; i++) {
        world.is_alive[i] = false;
    }
    world_conn(&world, "rg2", CONN_LOST);
    world_seconds(&world, 90);
    assert_string_equal(step().text,
                        "repair rg2: the region is DOWN, and has the only copy of AGENTESE");
    assert_int_equal(step().severity, SEV_CRIT);
}

/* As after a lab was made anew under an open console. */
static void a_successor_that_mirrors_it_again_took_nothing(void **state)
{
    (void)state;
    lose_rg1();
    promote();
    return_rg1();
    world_second(&world);
    put_config("AGENTESE_MIRROR", 4, "AGENTESE", NULL); /* one replica lags behind */
    world_second(&world);
    list_all(OWN, OWN, OWN);
    assert_int_equal(moved().state, MOVED_SPLIT);
    put_config("AGENTESE_MIRROR", 3, "AGENTESE", NULL);
    mirror_is_at(1050, 100 * WORLD_MS);
    world_second(&world);
    list_all(OWN, OWN, OWN);
    assert_int_equal(moved().state, MOVED_NOTHING);
    assert_int_equal(moved().streams, 0);
}

/* The streams have changed places and come back; of the first move rg1's new mirror was told before rg2's promotion. */
static void who_took_the_writes_back_has_no_successor(void **state)
{
    struct moved_view view;
    (void)state;
    put_config("AGENTESE", 0, "AGENTESE_MIRROR", NULL);
    put_config("AGENTESE_MIRROR", 3, NULL, OWN);
    world_seconds(&world, 2);
    for (unsigned i = 3; i < 6; i++) {
        world.is_alive[i] = false;
    }
    world_conn(&world, "rg2", CONN_LOST);
    world_seconds(&world, 15);
    list_all(OWN, OWN, OWN); /* it was promoted */
    world_seconds(&world, 2);
    view_moved(world.model, 0, &view);
    assert_int_equal(view.state, MOVED_NOTHING);
    view_moved(world.model, 1, &view);
    assert_int_equal(view.state, MOVED_AWAY);
}

/* How fast it was copied says nothing of how fast it is written to. */
static void what_a_copy_caught_up_is_no_rate_of_its_writers(void **state)
{
    uint64_t seq = 2000;
    (void)state;
    put_config("COPY", 0, "AGENTESE_MIRROR", NULL);
    for (unsigned i = 0; i < 12; i++) {
        seq += i < 4 ? 20000 : 10;
        if (i == 4) {
            promote();
        }
        struct event stream = world_stream("APP", "AGENTESE_MIRROR", 3, seq);
        struct event copy = world_stream("APP", "COPY", 0, seq);
        struct event mirror = world_mirror("APP", "COPY", "AGENTESE_MIRROR", 100 * WORLD_MS);
        world_second(&world);
        world_post(&world, &stream);
        world_post(&world, &copy);
        world_post(&world, &mirror);
    }
    struct loss_view loss = world_mirror_view(&world, "APP", "COPY").loss;
    assert_true(loss.is_known);
    assert_true(loss.high < 1000);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, moved_begin, moved_over)
    const struct CMUnitTest tests[] = {
        TEST(the_first_sign_of_life_is_the_alarm),
        TEST(a_failover_is_remembered_for_three_days),
        TEST(each_server_speaks_for_itself),
        TEST(what_it_said_before_its_death_is_no_word),
        TEST(fenced_and_not_promoted_it_is_to_be_unfenced),
        TEST(what_a_run_is_about_is_no_other_advice),
        TEST(a_killed_failback_hides_its_fence_for_two_heartbeats_only),
        TEST(a_split_brain_names_the_fence_watchdog),
        TEST(what_weighs_most_is_told_beside_any_verdict),
        TEST(a_return_without_a_failover_is_none),
        TEST(the_successor_that_dies_is_the_first_thing_to_repair),
        TEST(a_successor_that_mirrors_it_again_took_nothing),
        TEST(who_took_the_writes_back_has_no_successor),
        TEST(what_a_copy_caught_up_is_no_rate_of_its_writers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
