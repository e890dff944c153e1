/*
 * test_model_contact.c - mirrors: when contact to the origin is stalled, asleep, or last known.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/health/witness.h"
#include "support/core/mirror_world.h"

static void contact_beyond_a_second_and_a_half_is_stalled(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    mirror_is_at(seq, 1500 * WORLD_MS);
    assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
    mirror_is_at(seq, 1500 * WORLD_MS + 1);
    assert_int_equal(mirror().state, MIRROR_STALLED);
    mirror_is_at(seq, 0);
    assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
    mirror_is_at(seq, -1); /* its new leader has yet to hear the origin, which the old one heard */
    assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
    for (unsigned i = 0; i < 2; i++) {
        world_second(&world);
        seq += 10;
        origin_is_at(seq);
        mirror_is_at(seq, -1);
    }
    assert_int_equal(mirror().state, MIRROR_STALLED);
    assert_int_equal(mirror().contact_ns.trust, TRUST_UNKNOWN);
    world_end(&world);
}

static enum witness_says mirrors_say_of_rg1(void)
{
    struct witness_view witnesses[WITNESSES_MOST];
    size_t count = view_witnesses(world.model, 0, witnesses);
    for (size_t i = 0; i < count; i++) {
        if (strcmp(witnesses[i].name, "mirrors rg2<-rg1") == 0) {
            return witnesses[i].says;
        }
    }
    fail_msg("the mirrors of rg2 are no witness of rg1");
    return SAYS_NOTHING;
}

/* A leader that was elected in a black hole reports active -1 for as long as the hole lasts. */
static void a_new_leader_that_never_hears_the_origin_is_a_silent_witness(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    mirror_is_at(seq, -1);
    assert_int_equal(mirrors_say_of_rg1(), SAYS_UP);
    for (unsigned i = 0; i < 5; i++) {
        idle_second(seq, -1);
    }
    assert_int_equal(mirrors_say_of_rg1(), SAYS_SILENT);
    second_of(&seq, 10);
    assert_int_equal(mirrors_say_of_rg1(), SAYS_UP);
    world_end(&world);
}

static void a_mirror_whose_leader_is_silent_is_stalled_though_replicas_report(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    for (unsigned i = 0; i < 4; i++) {
        world_second(&world);
        seq += 10;
        origin_is_at(seq);
        struct event event = world_stream("APP", "AGENTESE_MIRROR", 4, seq);
        event.u.stream.is_leader = false;
        world_post(&world, &event);
    }
    assert_int_equal(mirror().state, MIRROR_STALLED);
    world_end(&world);
}

static void a_stand_still_of_our_own_makes_no_mirror_green(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = false;
    }
    for (unsigned i = 0; i < 6; i++) {
        world_second(&world);
        mirror_is_at(seq, 0);
    }
    assert_int_equal(mirror().state, MIRROR_LAST_KNOWN);
    world_pass(&world, 60 * NS_PER_S);
    world_tick(&world);
    mirror_is_at(seq, 0);
    assert_int_equal(mirror().state, MIRROR_LAST_KNOWN);
    world_end(&world);
}

/* The machine slept: its monotonic clock did not move, and nothing looks old by it. */
static void after_a_suspend_a_mirror_is_what_it_was_and_no_more(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    struct event event = {.type = EVT_TICK};
    event.u.tick.suspended_ns = 8 * 3600 * NS_PER_S;
    world_post(&world, &event);
    assert_int_equal(mirror().state, MIRROR_LAST_KNOWN);
    assert_int_equal(mirror().lag_msgs.trust, TRUST_LAST_KNOWN);
    second_of(&seq, 10);
    assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
    world_end(&world);
}

static void after_the_origins_return_a_mirror_sleeps_before_it_stalls(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = false;
    }
    for (unsigned i = 0; i < 20; i++) {
        world_second(&world);
        mirror_is_at(seq, (i + 1) * NS_PER_S);
    }
    assert_int_equal(mirror().state, MIRROR_LAST_KNOWN);
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = true;
    }
    world_seconds(&world, 2); /* gateways first, then the stream */
    for (unsigned i = 0; i < 80; i++) {
        world_second(&world);
        origin_is_at(seq);
        mirror_is_at(seq, (i + 21) * NS_PER_S);
        assert_int_equal(mirror().state, MIRROR_ASLEEP);
    }
    for (unsigned i = 80; i < 95; i++) {
        world_second(&world);
        origin_is_at(seq);
        mirror_is_at(seq, (i + 21) * NS_PER_S);
    }
    assert_int_equal(mirror().state, MIRROR_STALLED); /* longer than any retry */
    world_end(&world);
}

/* A black hole: gateways go on looking connected, and what came over them comes no more. */
static void a_way_is_quiet_only_after_something_came_over_it(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    for (unsigned i = 0; i < 3; i++) {
        world.inbound_msgs[0][1] += 10;
        second_of(&seq, 10);
    }
    world.is_cut[0][1] = world.is_cut[1][0] = true;
    for (unsigned i = 0; i < 6; i++) {
        idle_second(seq, (i + 1) * NS_PER_S);
    }
    world.is_cut[0][1] = world.is_cut[1][0] = false;
    for (unsigned i = 6; i < 12; i++) {
        idle_second(seq, (i + 1) * NS_PER_S);
        assert_int_equal(mirror().state, MIRROR_ASLEEP); /* nothing came yet: no proof */
    }
    world.inbound_msgs[0][1] += 10;
    idle_second(seq, 13 * NS_PER_S);
    assert_int_equal(mirror().state, MIRROR_ASLEEP);
    for (unsigned i = 13; i < 18; i++) {
        idle_second(seq, (i + 1) * NS_PER_S);
    }
    assert_int_equal(mirror().state, MIRROR_STALLED); /* what came since then comes no more */
    world_end(&world);
}

static void a_cut_link_is_a_stall_and_no_sleep(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    world.is_cut[0][1] = world.is_cut[1][0] = true;
    world_second(&world);
    origin_is_at(seq);
    mirror_is_at(seq, 2 * NS_PER_S);
    assert_int_equal(mirror().state, MIRROR_STALLED);
    world.is_cut[0][1] = world.is_cut[1][0] = false;
    world_second(&world);
    origin_is_at(seq);
    mirror_is_at(seq, 3 * NS_PER_S);
    assert_int_equal(mirror().state, MIRROR_ASLEEP);
    world_end(&world);
}

static void a_mirror_that_had_contact_since_the_return_stalls_and_does_not_sleep(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    world.is_cut[0][1] = world.is_cut[1][0] = true;
    world_second(&world);
    origin_is_at(seq);
    mirror_is_at(seq, 2 * NS_PER_S);
    world.is_cut[0][1] = world.is_cut[1][0] = false;
    for (unsigned i = 0; i < 3; i++) {
        second_of(&seq, 10);
    }
    assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
    world_second(&world);
    origin_is_at(seq);
    mirror_is_at(seq, 1600 * WORLD_MS);
    assert_int_equal(mirror().state, MIRROR_STALLED);
    world_end(&world);
}

static void a_mirror_that_had_contact_since_the_heal_is_stalled(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    world.is_cut[0][1] = world.is_cut[1][0] = true;
    for (unsigned i = 0; i < 20; i++) {
        world_second(&world);
        origin_is_at(seq);
        mirror_is_at(seq, (i + 1) * NS_PER_S);
    }
    world.is_cut[0][1] = world.is_cut[1][0] = false;
    for (unsigned i = 20; i < 25; i++) {
        world_second(&world);
        origin_is_at(seq);
        mirror_is_at(seq, (i + 1) * NS_PER_S);
        assert_int_equal(mirror().state, MIRROR_ASLEEP);
    }
    for (unsigned i = 0; i < 3; i++) {
        second_of(&seq, 10); /* awake */
    }
    assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
    for (unsigned i = 0; i < 4; i++) {
        world_second(&world);
        origin_is_at(seq);
        mirror_is_at(seq, (i + 2) * NS_PER_S);
        assert_int_equal(mirror().state, MIRROR_STALLED);
    }
    world_end(&world);
}

/* A console that has just started: a mirror without contact for 40 s, gateways of some age. */
static enum mirror_state fresh_look(int64_t gateways_up_ns, int64_t active_ns)
{
    world_begin(&world, 7);
    world.gateways_up_ns = gateways_up_ns;
    for (unsigned i = 0; i < 3; i++) {
        world_second(&world);
        origin_is_at(500);
        mirror_is_at(500, active_ns);
    }
    enum mirror_state found = mirror().state;
    world_end(&world);
    return found;
}

static void a_fresh_look_calls_a_mirror_asleep_only_on_the_servers_own_word(void **state)
{
    (void)state;
    /* No gateway is younger than the silence: nothing returned, so nothing will wake by itself. */
    assert_int_equal(fresh_look(3600 * NS_PER_S, 40 * NS_PER_S), MIRROR_STALLED);
    /* All gateways were made since the last contact. */
    assert_int_equal(fresh_look(10 * NS_PER_S, 40 * NS_PER_S), MIRROR_ASLEEP);
    /* It had contact since. */
    assert_int_equal(fresh_look(60 * NS_PER_S, 40 * NS_PER_S), MIRROR_STALLED);
    /* Longer ago than any retry. */
    assert_int_equal(fresh_look(200 * NS_PER_S, 300 * NS_PER_S), MIRROR_STALLED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(contact_beyond_a_second_and_a_half_is_stalled),
        cmocka_unit_test(a_new_leader_that_never_hears_the_origin_is_a_silent_witness),
        cmocka_unit_test(a_mirror_whose_leader_is_silent_is_stalled_though_replicas_report),
        cmocka_unit_test(a_stand_still_of_our_own_makes_no_mirror_green),
        cmocka_unit_test(after_a_suspend_a_mirror_is_what_it_was_and_no_more),
        cmocka_unit_test(after_the_origins_return_a_mirror_sleeps_before_it_stalls),
        cmocka_unit_test(a_way_is_quiet_only_after_something_came_over_it),
        cmocka_unit_test(a_cut_link_is_a_stall_and_no_sleep),
        cmocka_unit_test(a_mirror_that_had_contact_since_the_return_stalls_and_does_not_sleep),
        cmocka_unit_test(a_mirror_that_had_contact_since_the_heal_is_stalled),
        cmocka_unit_test(a_fresh_look_calls_a_mirror_asleep_only_on_the_servers_own_word),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
