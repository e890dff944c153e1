/*
 * test_advice_edge_cases.c - what a step must not leave out: streams that are lost whole, mirrors that
 * are gone or late, a lock that is missing, configs that nobody has.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "support/core/mirror_world.h"
#include "support/core/steps_world.h"

static struct situation situation;

static struct next_view step_of(struct situation *now)
{
    struct next_view step;
    next_step(now, &step);
    return step;
}

static struct situation *rg1_is_down(void)
{
    struct situation *now = &situation;
    steps_make_well(now);
    RG1.verdict = VERDICT_DOWN;
    RG1.fence = (struct fence_view){.window = FENCE_OPEN, .left_ns = 103 * NS_PER_S};
    return now;
}

static void a_stream_without_a_mirror_is_part_of_the_cost(void **state)
{
    (void)state;
    struct situation *now = rg1_is_down();
    RG1.loss.bare = 1;
    RG1.loss.bare_stream = "ORDERS";
    assert_string_equal(step_of(now).cost,
                        "a failover would lose 1,204-1,814 messages, including 1 stream without a "
                        "mirror: ORDERS; a fence only blocks writes to rg1, and can be undone");
    RG1.loss.bare = 3;
    assert_non_null(
        strstr(step_of(now).cost, ", including 3 streams without a mirror: ORDERS, ..."));
}

static void without_the_lock_nothing_is_recommended_that_needs_it(void **state)
{
    (void)state;
    struct situation *now = rg1_is_down();
    now->has_lock = TRI_NO;
    assert_int_equal(step_of(now).kind, NEXT_WATCH);
    assert_string_equal(step_of(now).text, "run `farshore plan failover`: the run creates the "
                                           "missing bucket FARSHORE_LOCK");
    now->has_lock = TRI_UNKNOWN;
    assert_int_equal(step_of(now).kind, NEXT_FENCE);
}

static void a_mirror_far_behind_is_no_calm(void **state)
{
    (void)state;
    struct situation *now = &situation;
    steps_make_well(now);
    RG1.late = 2;
    RG1.late_name = "AGENTESE_MIRROR";
    assert_int_equal(step_of(now).kind, NEXT_WATCH);
    assert_int_equal(step_of(now).severity, SEV_WARN);
    assert_string_equal(step_of(now).text,
                        "watch mirror AGENTESE_MIRROR and 1 more: the lag is over the limit");
    assert_string_equal(step_of(now).cost, "a failover now would lose 1,204-1,814 messages");
}

/* ---- from a model ---- */

static uint64_t seq;

static int begin_well(void **state)
{
    begin(&seq);
    struct event event = {.type = EVT_SETTINGS};
    event.u.settings = (struct evt_settings){.interval_ns = NS_PER_S,
                                             .hold_ns = 60 * NS_PER_S,
                                             .clear_ns = 5 * NS_PER_S,
                                             .lag_warn_ns = 5 * NS_PER_S};
    world_post(&world, &event);
    *state = &seq;
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static struct situation *read_situation(void)
{
    situation_read(world.model, &situation);
    return &situation;
}

static void a_mirror_beyond_the_objective_is_late(void **state)
{
    (void)state;
    uint64_t stuck = seq;
    for (unsigned i = 0; i < 4; i++) {
        world_second(&world);
        seq += 10;
        origin_is_at(seq);
        mirror_is_at(stuck, 100 * WORLD_MS);
    }
    assert_int_equal(read_situation()->regions[0].late, 0);
    for (unsigned i = 0; i < 4; i++) {
        world_second(&world);
        seq += 10;
        origin_is_at(seq);
        mirror_is_at(stuck, 100 * WORLD_MS);
    }
    struct situation *now = read_situation();
    assert_int_equal(RG1.late, 1);
    assert_string_equal(RG1.late_name, "AGENTESE_MIRROR");
}

static void an_origin_made_anew_is_something_to_look_at(void **state)
{
    (void)state;
    struct event event = world_stream("APP", "AGENTESE", 0, 3);
    event.u.stream.created_ns = 78;
    world_post(&world, &event);
    struct situation *now = read_situation();
    assert_string_equal(now->sick, "AGENTESE_MIRROR");
    assert_non_null(strstr(now->sickness, "its origin was recreated"));
    struct mirror_view view = mirror();
    assert_int_equal(view_mirror_limit(&view, 180 * NS_PER_S), LIMIT_BREAK);
}

/* The second mirror of the origin lies in the origin's own region and is never promoted. */
static void a_config_that_nobody_has_counts_whichever_mirror_came_last(void **state)
{
    (void)state;
    assert_int_equal(read_situation()->regions[0].unconfigured, 1);
    struct event event = world_stream("APP", "AGENTESE_NEAR", 1, seq);
    world_post(&world, &event);
    event = world_mirror("APP", "AGENTESE_NEAR", "AGENTESE", 100 * WORLD_MS);
    world_post(&world, &event);
    assert_int_equal(read_situation()->regions[0].unconfigured, 1);
}

static void the_lock_is_missing_only_when_all_have_told_their_streams(void **state)
{
    (void)state;
    assert_int_equal(read_situation()->has_lock, TRI_UNKNOWN);
    for (unsigned server = 0; server < 7; server++) {
        struct event event = {.type = EVT_STREAMS};
        event.u.streams = (struct evt_streams){.server = world_server_name(server),
                                               .cluster = world_region_name(server),
                                               .is_complete = true};
        world_post(&world, &event);
    }
    assert_int_equal(read_situation()->has_lock, TRI_NO);
    struct event lock = world_stream("APP", "KV_FARSHORE_LOCK", 3, 1);
    world_post(&world, &lock);
    assert_int_equal(read_situation()->has_lock, TRI_YES);
}

/* Between the last tick of the clear time and the next there is nothing to repair either. */
static void a_region_that_is_back_is_waited_for_to_the_end(void **state)
{
    struct next_view step = {0};
    unsigned waits = 0;
    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = false;
    }
    world_conn(&world, "rg1", CONN_LOST);
    world_seconds(&world, 8);
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = true;
        world.run[i]++;
    }
    world_conn(&world, "rg1", CONN_UP);
    for (unsigned i = 0; i < 20 && waits == 0; i++) {
        struct verdict_view verdict;
        world_second(&world);
        mirror_is_at(seq, 100 * WORLD_MS);
        view_verdict(world.model, 0, &verdict);
        bool is_last = verdict.clear_left_ns >= 0 && verdict.clear_left_ns <= NS_PER_S;
        world_pass(&world, is_last ? verdict.clear_left_ns : 0);
        origin_is_at(seq);
        view_next(world.model, &step);
        assert_null(strstr(step.text, "repair rg1"));
        waits += is_last ? 1 : 0;
    }
    assert_string_equal(step.text, "wait 1s: rg1 is back, and will be OK if it stays healthy");
}

#define LIVE(test) cmocka_unit_test_setup_teardown(test, begin_well, end)

/* No wait brings a file that is not there. */
static void a_login_that_cannot_be_read_is_named_in_whole_words(void **state)
{
    (void)state;
    struct situation *now = &situation;
    steps_make_well(now);
    RG2.verdict = VERDICT_UNKNOWN;
    RG2.conn_fault = "login: there is no nats context nixda";
    assert_int_equal(step_of(now).kind, NEXT_RECONNECT);
    assert_string_equal(step_of(now).text,
                        "fix the credentials of rg2: there is no nats context nixda");
    RG2.conn_fault = "login: /srv/secrets/of/this/place/and/of/that/other/one/farshore/view/login/"
                     "and/of/yet/another/folder/that/has/a/very/long/name/indeed/"
                     "password.txt: No such file or directory";
    assert_non_null(strstr(step_of(now).text, "/password.txt: No such file or ..."));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stream_without_a_mirror_is_part_of_the_cost),
        cmocka_unit_test(without_the_lock_nothing_is_recommended_that_needs_it),
        cmocka_unit_test(a_mirror_far_behind_is_no_calm),
        cmocka_unit_test(a_login_that_cannot_be_read_is_named_in_whole_words),
        LIVE(a_mirror_beyond_the_objective_is_late),
        LIVE(an_origin_made_anew_is_something_to_look_at),
        LIVE(a_config_that_nobody_has_counts_whichever_mirror_came_last),
        LIVE(a_region_that_is_back_is_waited_for_to_the_end),
        LIVE(the_lock_is_missing_only_when_all_have_told_their_streams),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
