/*
 * test_model_mirrors.c - mirrors: states in the order of their rules, true lag, loss, identity.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "support/core/mirror_world.h"

static void a_mirror_whose_origin_was_never_sampled_is_unknown(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_round(&world);
    mirror_is_at(500, 0);
    struct mirror_view view = mirror();
    assert_int_equal(view.state, MIRROR_UNKNOWN);
    assert_null(view.origin_region);
    assert_int_equal(view.lag_msgs.trust, TRUST_UNKNOWN);
    assert_int_equal(view.lag_ns.trust, TRUST_UNKNOWN);
    assert_false(view.loss.is_known);
    assert_true(view.loss.high < 0);
    assert_int_equal(view.loss.sample_age_ns, -1);
    origin_is_at(500); /* its origin is seen after it */
    assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
    assert_string_equal(mirror().origin_region, "rg1");
    world_end(&world);
}

static void a_mirror_known_by_config_alone_is_unknown(void **state)
{
    (void)state;
    world_begin(&world, 7);
    struct event event = {.type = EVT_STREAM_CONFIG};
    event.u.stream_config = (struct evt_stream_config){.server = "rg2-n1",
                                                       .cluster = "rg2",
                                                       .account = "APP",
                                                       .stream = "AGENTESE_MIRROR",
                                                       .origin = "AGENTESE"};
    world_post(&world, &event);
    assert_int_equal(mirror().state, MIRROR_UNKNOWN);
    origin_is_at(5);
    event = world_stream("APP", "AGENTESE_MIRROR", 3, 5);
    world_post(&world, &event);
    assert_int_equal(mirror().state, MIRROR_UNKNOWN); /* its contact is not known */
    mirror_is_at(5, 0);
    assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
    world_end(&world);
}

static void lag_is_true_and_not_the_servers_own(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    uint64_t stuck = seq;
    for (unsigned i = 0; i < 3; i++) {
        world_second(&world);
        seq += 100;
        origin_is_at(seq);
        mirror_is_at(stuck, 100 * WORLD_MS);
    }
    struct mirror_view view = mirror();
    assert_int_equal(view.lag_msgs.number, 300);
    assert_true(view.lag_ns.number == 2990 * WORLD_MS); /* the age of the first of them */
    assert_false(view.is_lag_at_least);
    assert_int_equal(view.server_lag.number, 0);
    assert_int_equal(view.state, MIRROR_BEHIND);
    assert_int_equal(view.loss.low, 300);
    assert_true(view.loss.is_growing && view.loss.growing_per_s > 0);
    world_end(&world);
}

/* The mirror has 20 messages. Its origin has `msgs`, and ends at 1020. */
static void pass_with_gap(int64_t msgs, int64_t server_lag, int64_t active_ns)
{
    for (unsigned i = 0; i < 5; i++) {
        struct event event = world_stream("APP", "AGENTESE", 0, 1020);
        event.u.stream.first_seq = 1;
        event.u.stream.msgs = msgs;
        event.u.stream.last_ts_ns = 1;
        world_second(&world);
        world_post(&world, &event);
        event = world_stream("APP", "AGENTESE_MIRROR", 3, 20);
        world_post(&world, &event);
        event = world_mirror("APP", "AGENTESE_MIRROR", "AGENTESE", active_ns);
        event.u.mirror.lag = server_lag;
        world_post(&world, &event);
    }
}

static void a_gap_at_the_end_of_the_origin_is_neither_lag_nor_loss(void **state)
{
    (void)state;
    world_begin(&world, 7);
    pass_with_gap(20, 0, -1); /* no contact yet */
    assert_int_equal(mirror().lag_msgs.number, 1000);
    pass_with_gap(20, 0, 100 * WORLD_MS);
    assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
    assert_int_equal(mirror().lag_msgs.number, 0);
    assert_in_range(mirror().loss.high, 0, 10);
    pass_with_gap(20, 7, 100 * WORLD_MS);
    assert_int_equal(mirror().state, MIRROR_BEHIND);
    pass_with_gap(21, 0, 100 * WORLD_MS);
    assert_int_equal(mirror().state, MIRROR_BEHIND);
    world_end(&world);
}

/* The mirror has 20 messages. Its origin has `msgs`, and ends at 22, which was written at the time 100. */
static enum mirror_state state_with_short_end(int64_t msgs, int64_t mirror_created_ns)
{
    world_begin(&world, 7);
    for (unsigned i = 0; i < 5; i++) {
        struct event event = world_stream("APP", "AGENTESE", 0, 22);
        event.u.stream.msgs = msgs;
        event.u.stream.last_ts_ns = 100;
        world_second(&world);
        world_post(&world, &event);
        event = world_stream("APP", "AGENTESE_MIRROR", 3, 20);
        event.u.stream.created_ns = mirror_created_ns;
        world_post(&world, &event);
        event = world_mirror("APP", "AGENTESE_MIRROR", "AGENTESE", 100 * WORLD_MS);
        world_post(&world, &event);
    }
    enum mirror_state found = mirror().state;
    world_end(&world);
    return found;
}

static void a_new_mirror_does_not_lack_the_deleted_last_messages(void **state)
{
    (void)state;
    assert_int_equal(state_with_short_end(20, 200), MIRROR_CAUGHT_UP);
    assert_int_equal(state_with_short_end(21, 200), MIRROR_BEHIND); /* it refuses one */
    assert_int_equal(state_with_short_end(20, 90),
                     MIRROR_BEHIND); /* they may have replaced others */
}

static void behind_begins_beyond_one_second_of_time_lag(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    uint64_t stuck = seq;
    world_pass(&world, NS_PER_S);
    origin_is_at(seq + 10);
    mirror_is_at(stuck, 100 * WORLD_MS);
    world_pass(&world, 100 * WORLD_MS);
    origin_is_at(seq + 10);
    mirror_is_at(stuck, 100 * WORLD_MS);
    assert_true(mirror().lag_ns.number == NS_PER_S);
    assert_int_equal(mirror().state, MIRROR_CAUGHT_UP); /* exactly one second */
    world_pass(&world, 1);
    origin_is_at(seq + 10);
    mirror_is_at(stuck, 100 * WORLD_MS);
    assert_int_equal(mirror().state, MIRROR_BEHIND);
    world_end(&world);
}

static void a_fast_stream_is_not_behind_by_the_time_between_two_answers(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_round(&world);
    uint64_t seq = 0;
    for (unsigned i = 0; i < 10; i++) {
        /* 10,000 a second; the mirror's region answers 300 ms before the origin's. */
        mirror_is_at(seq + 7000, 0);
        world_pass(&world, 300 * WORLD_MS);
        seq += 10000;
        origin_is_at(seq);
        world_pass(&world, 700 * WORLD_MS);
        world_round(&world);
        if (i > 2) {
            assert_true(mirror().lag_msgs.number <= 100);
            assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
        }
    }
    world_end(&world);
}

/* A write in every third round. The mirror gets it at once, or only just after it was sampled. */
static void a_slow_stream_is_not_behind_by_one_message(void **state)
{
    (void)state;
    for (int64_t later_ms = 2; later_ms < 1000; later_ms += 300) {
        for (unsigned is_in_flight = 0; is_in_flight < 2; is_in_flight++) {
            uint64_t seq = 0;
            begin(&seq);
            for (unsigned i = 0; i < 9; i++) {
                world_pass(&world, (1010 - later_ms) * WORLD_MS);
                world_round(&world);
                seq += i % 3 == 2 ? 1 : 0;
                origin_is_at(seq);
                world_pass(&world, later_ms * WORLD_MS);
                mirror_is_at(i % 3 == 2 ? seq - is_in_flight : seq, 0);
                assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
                assert_int_equal(mirror().lag_msgs.number, i % 3 == 2 ? is_in_flight : 0);
            }
            world_end(&world);
        }
    }
}

static void one_message_that_stays_missing_is_behind(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    for (unsigned i = 0; i < 3; i++) {
        world_second(&world);
        origin_is_at(seq + 1);
        mirror_is_at(seq, 0);
    }
    assert_int_equal(mirror().state, MIRROR_BEHIND);
    assert_int_equal(mirror().lag_msgs.number, 1);
    world_end(&world);
}

static void a_mirror_ahead_of_a_late_sample_has_no_lag(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    world_second(&world);
    mirror_is_at(seq + 50, 0);
    assert_int_equal(mirror().lag_msgs.number, 0);
    assert_int_equal(mirror().loss.low, 0);
    assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
    world_end(&world);
}

static void a_dead_origin_is_last_known_whatever_the_servers_lag_says(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = false;
    }
    for (unsigned i = 0; i < 3; i++) {
        world_second(&world);
        mirror_is_at(seq - 5, (i + 1) * NS_PER_S);
        assert_int_not_equal(mirror().state, MIRROR_LAST_KNOWN); /* up to three intervals */
    }
    world_pass(&world, 1);
    mirror_is_at(seq - 5, 3 * NS_PER_S);
    struct mirror_view view = mirror();
    assert_int_equal(view.state, MIRROR_LAST_KNOWN);
    assert_int_equal(view.lag_msgs.trust, TRUST_LAST_KNOWN);
    assert_int_equal(view.server_lag.number, 0);
    assert_int_equal(view.loss.low, 5);
    assert_false(view.loss.is_growing);
    world_end(&world);
}

static void a_mirror_asked_after_its_origin_does_not_look_caught_up(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    for (unsigned i = 0; i < 5; i++) { /* 1,500 behind at 1,000 a second */
        world_second(&world);
        seq += 1000;
        origin_is_at(seq);
        world_pass(&world, 900 * WORLD_MS); /* just before the origin is asked again */
        mirror_is_at(seq + 900 - 1500, 100 * WORLD_MS);
        seq += 900;
    }
    struct mirror_view view = mirror();
    assert_int_equal(view.state, MIRROR_BEHIND);
    assert_true(view.lag_msgs.number >= 1400 && view.lag_msgs.number <= 1600);
    assert_true(view.lag_ns.number > NS_PER_S);
    world_end(&world);
}

static void answers_that_come_together_make_no_rate(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    world_pass(&world, 2 * WORLD_MS); /* a reply that was held up, right before the next */
    origin_is_at(seq + 20);
    struct mirror_view view = mirror();
    assert_true(view.loss.low <= 20); /* they may have arrived since */
    assert_true(view.loss.high <= 100);
    world_end(&world);
}

static void a_follower_of_a_dead_leader_shows_the_lag(void **)
{
    uint64_t seq = 0;
    begin(&seq);
    for (unsigned i = 0; i < 8; i++) {
        struct event event = world_stream("APP", "AGENTESE", 1, seq + 484);
        event.u.stream.is_leader = false;
        world_second(&world);
        mirror_is_at(seq, (i + 1) * NS_PER_S);
        world_pass(&world, WORLD_MS);
        world_post(&world, &event);
    }
    assert_int_equal(mirror().lag_msgs.number, 484);
    assert_true(mirror().lag_ns.number > 0);
    world_end(&world);
}

static void the_step_from_a_replica_to_its_leader_is_no_rate(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_round(&world);
    mirror_is_at(90000, 0);
    struct event event = world_stream("APP", "AGENTESE", 1, 10);
    event.u.stream.is_leader = false;
    world_post(&world, &event); /* it catches up after its start */
    world_pass(&world, NS_PER_S);
    origin_is_at(90000);
    mirror_is_at(90000, 0);
    world_pass(&world, NS_PER_S);
    origin_is_at(90010);
    mirror_is_at(90010, 0);
    assert_true(mirror().loss.high <= 30);
    assert_int_equal(mirror().rate_per_s.number, 10);
    world_end(&world);
}

static void a_mirror_behind_since_before_we_looked_is_not_called_caught_up(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_round(&world);
    origin_is_at(5000);
    mirror_is_at(100, 0);
    assert_int_equal(mirror().state, MIRROR_UNKNOWN);
    assert_true(mirror().is_lag_at_least);
    assert_int_equal(mirror().lag_msgs.number, 4900);
    world_second(&world);
    world_pass(&world, WORLD_MS);
    origin_is_at(5000);
    mirror_is_at(200, 0);
    assert_int_equal(mirror().state, MIRROR_BEHIND);
    world_end(&world);
}

static void a_recreated_origin_drops_its_past(void **state)
{
    (void)state;
    uint64_t seq = 0;
    begin(&seq);
    struct event event = world_stream("APP", "AGENTESE", 0, 3);
    event.u.stream.created_ns = 78;
    world_post(&world, &event);
    assert_true(world_has_change(&world, "was reset"));
    assert_int_equal(mirror().origin_last_seq.number, 3);
    assert_int_equal(mirror().lag_msgs.number, 0);
    world_second(&world);
    event.u.stream.last_seq = 8;
    world_post(&world, &event);
    assert_int_equal(mirror().rate_per_s.number, 5);
    world_end(&world);
}

static void a_mirror_that_has_just_jumped_a_gap_is_caught_up(void **state)
{
    (void)state;
    world_begin(&world, 7);
    for (unsigned i = 0; i < 5; i++) {
        world_second(&world);
        origin_is_at(i < 4 ? 1005 : 1006);
        world_pass(&world, 6 * WORLD_MS);
        mirror_is_at(i < 4 ? 5 : 1006, 100 * WORLD_MS);
    }
    assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
    world_end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mirror_whose_origin_was_never_sampled_is_unknown),
        cmocka_unit_test(a_mirror_known_by_config_alone_is_unknown),
        cmocka_unit_test(lag_is_true_and_not_the_servers_own),
        cmocka_unit_test(a_gap_at_the_end_of_the_origin_is_neither_lag_nor_loss),
        cmocka_unit_test(a_new_mirror_does_not_lack_the_deleted_last_messages),
        cmocka_unit_test(behind_begins_beyond_one_second_of_time_lag),
        cmocka_unit_test(a_fast_stream_is_not_behind_by_the_time_between_two_answers),
        cmocka_unit_test(a_slow_stream_is_not_behind_by_one_message),
        cmocka_unit_test(one_message_that_stays_missing_is_behind),
        cmocka_unit_test(a_mirror_ahead_of_a_late_sample_has_no_lag),
        cmocka_unit_test(a_dead_origin_is_last_known_whatever_the_servers_lag_says),
        cmocka_unit_test(a_mirror_asked_after_its_origin_does_not_look_caught_up),
        cmocka_unit_test(answers_that_come_together_make_no_rate),
        cmocka_unit_test(a_follower_of_a_dead_leader_shows_the_lag),
        cmocka_unit_test(the_step_from_a_replica_to_its_leader_is_no_rate),
        cmocka_unit_test(a_mirror_behind_since_before_we_looked_is_not_called_caught_up),
        cmocka_unit_test(a_recreated_origin_drops_its_past),
        cmocka_unit_test(a_mirror_that_has_just_jumped_a_gap_is_caught_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
