/*
 * test_link_pace.c - which copies get the link, and what the gateways' replies say of its load.
 */
#include "support/cmocka_all.h"

#include <stdio.h>

#include "actions/client/link_pace_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"

#define MB INT64_C(1000000)
#define RATE (12 * MB)
#define MOVE(region, size) {.to = (region), .bytes = (size), .is_move = true}

static struct link_pace *pace;
static int64_t now_ns;

static int begin(void **state)
{
    (void)state;
    pace = link_pace_open(NULL, "east", "west");
    now_ns = clock_mono_ns();
    return 0;
}

static int end(void **state)
{
    (void)state;
    link_pace_close(pace);
    return 0;
}

static bool enters(struct link_ticket *ticket)
{
    return link_pace_enter(pace, ticket, 0);
}

/* So many seconds of this load towards west. */
static void load_west(int seconds, int64_t bytes_per_s, int64_t backlog_ms, bool has_both)
{
    const struct link_load loads[2] = {
        {0}, {.bytes_per_s = bytes_per_s, .backlog_ns = backlog_ms * NS_PER_MS}};
    for (int i = 0; i < seconds; i++) {
        now_ns += NS_PER_S;
        link_pace_observe(pace, loads, has_both, now_ns);
    }
}

static void small_copies_share_the_first_window_whatever_their_number(void **state)
{
    (void)state;
    struct link_ticket small[200], more = MOVE("west", MB);
    for (size_t i = 0; i < 200; i++) {
        small[i] = (struct link_ticket)MOVE("west", 40000);
        assert_true(enters(&small[i]));
    }
    assert_false(enters(&more));
    load_west(1, 100 * MB, 0, true);
    assert_true(enters(&more));
}

static void one_copy_is_admitted_to_an_idle_pace_despite_any_backlog(void **state)
{
    (void)state;
    struct link_ticket unknown = MOVE("west", -1), tiny = MOVE("east", 1);
    load_west(1, RATE, 30000, true);
    assert_true(enters(&unknown));
    assert_false(enters(&tiny));
}

static void a_large_copy_has_its_direction_to_itself_and_the_smallest_is_next(void **state)
{
    (void)state;
    struct link_ticket first = MOVE("west", 900 * MB), large = MOVE("west", 300 * MB);
    struct link_ticket medium = MOVE("west", 100 * MB), tiny = MOVE("west", 1000);
    struct link_ticket new_mirror = {.to = "west", .bytes = 1000};
    assert_true(enters(&first));
    load_west(10, RATE, 600, true);
    assert_false(enters(&large) || enters(&medium) || enters(&tiny));
    assert_true(enters(&new_mirror));
    link_pace_leave(pace, &first);
    assert_true(enters(&tiny));
    assert_false(enters(&large) || enters(&medium));
    link_pace_leave(pace, &tiny);
    assert_true(enters(&medium));
    assert_false(enters(&large));
}

static void a_stream_of_higher_priority_goes_before_a_smaller_one(void **state)
{
    (void)state;
    struct link_ticket first = MOVE("west", 900 * MB), urgent = MOVE("west", 300 * MB);
    struct link_ticket other = {.to = "west", .bytes = 100 * MB, .rank = 1};
    assert_true(enters(&first));
    assert_false(enters(&other) || enters(&urgent));
    link_pace_leave(pace, &first);
    assert_true(enters(&urgent));
    assert_false(enters(&other));
}

static void both_directions_are_used_once_the_backlog_has_stayed_short(void **state)
{
    (void)state;
    struct link_ticket there = MOVE("west", 300 * MB), back = MOVE("east", 300 * MB);
    struct link_ticket next = MOVE("west", 400 * MB);
    assert_true(enters(&there));
    load_west(5, 0, 0, true); /* the servers have not begun to send */
    assert_false(enters(&back) || enters(&next));
    load_west(5, RATE, 600, true);
    assert_true(enters(&back));
    link_pace_leave(pace, &back);
    link_pace_note_copied(pace, &there); /* only its old replicas are left */
    assert_true(enters(&next));
}

static void after_a_long_backlog_the_next_copy_waits_for_the_end_of_the_move(void **state)
{
    (void)state;
    struct link_ticket there = MOVE("west", 300 * MB), back = MOVE("east", 300 * MB);
    assert_true(enters(&there));
    load_west(10, RATE, 5000, true);
    load_west(5, RATE, 0, true);
    link_pace_note_copied(pace, &there);
    assert_false(enters(&back));
    link_pace_leave(pace, &there);
    assert_true(enters(&back));
}

static void a_stream_finishes_its_moves_before_another_begins(void **state)
{
    (void)state;
    struct link_ticket first = MOVE("west", 300 * MB), second = MOVE("west", 200 * MB);
    assert_true(enters(&first));
    assert_false(enters(&second));
    link_pace_renew(pace, &first, (struct link_ticket)MOVE("east", 300 * MB));
    assert_true(enters(&first));
    assert_false(enters(&second));
}

static void a_copy_that_is_under_way_holds_back_new_ones(void **state)
{
    (void)state;
    struct link_ticket found = MOVE("west", 300 * MB), other = MOVE("west", 200 * MB);
    struct link_ticket fresh = MOVE("west", MB);
    link_pace_adopt(pace, &found);
    link_pace_adopt(pace, &other);
    link_pace_leave(pace, &found);
    assert_true(enters(&other));
    assert_false(enters(&fresh));
}

static void only_a_link_that_delivers_between_live_regions_is_slow(void **state)
{
    (void)state;
    struct link_ticket move = MOVE("west", 300 * MB);
    load_west(1, RATE, 15000, true);
    assert_false(link_pace_is_slow(pace)); /* the backlog is not this pace's */
    assert_true(enters(&move));
    load_west(1, 0, 15000, true);
    assert_false(link_pace_is_slow(pace)); /* the link is cut */
    load_west(1, RATE, 15000, true);
    assert_true(link_pace_is_slow(pace));
    load_west(1, RATE, 15000, false);
    assert_false(link_pace_is_slow(pace));
}

static void a_backlog_explains_a_minute_of_elections_unless_the_link_is_cut(void **state)
{
    (void)state;
    struct link_ticket move = MOVE("west", 300 * MB);
    assert_true(enters(&move));
    load_west(1, RATE, 15000, true);
    load_west(50, 1000, 0, true);
    assert_true(link_pace_is_slow(pace));
    load_west(15, 1000, 0, true);
    assert_false(link_pace_is_slow(pace));
    load_west(1, RATE, 15000, true);
    load_west(20, 0, 15000, true);
    assert_false(link_pace_is_slow(pace));
    load_west(240, RATE, 15000, true); /* no replica has advanced for 5 minutes */
    assert_false(link_pace_is_slow(pace));
}

static void the_bandwidth_is_what_arrives_behind_a_backlog(void **state)
{
    (void)state;
    load_west(5, MB, 0, true);
    assert_int_equal(link_pace_bandwidth(pace), 0);
    load_west(5, RATE, 600, true);
    load_west(5, MB, 0, true);
    assert_int_equal(link_pace_bandwidth(pace), RATE);
}

/* ---- the gauge ---- */

/* A reply of the server `id`, which has one connection to the other region, and one from `peer`. */
static void reply(struct link_gauge *gauge, size_t region, const char *id, const char *peer,
                  int second, long long pending_bytes, long long in_bytes)
{
    char text[1024];
    const char *other = gauge->regions[1 - region];
    (void)snprintf(text, sizeof(text),
                   "{\"server\":{\"cluster\":\"%s\"},\"data\":{\"server_id\":\"%s\","
                   "\"now\":\"2027-01-01T00:00:%02dZ\","
                   "\"outbound_gateways\":{\"%s\":{\"connection\":{\"pending_bytes\":%lld}},"
                   "\"third\":{\"connection\":{\"pending_bytes\":999999999}}},"
                   "\"inbound_gateways\":{\"%s\":[{\"connection\":{\"name\":\"%s\","
                   "\"in_bytes\":%lld}}]}}}\n",
                   gauge->regions[region], id, second, other, pending_bytes, other, peer, in_bytes);
    link_gauge_take(gauge, region, json_span_text(text), second * NS_PER_S);
}

/* At 2 MB/s, E2's batch of 10 MB has 3 s to go after 2 s. */
static void the_backlog_is_the_worst_connections_by_what_its_receiver_counts(void **state)
{
    (void)state;
    struct link_gauge gauge = {.regions = {"east", "west"}};
    for (int second = 1; second <= 3; second++) {
        reply(&gauge, 0, "E1", "W1", second, 30 * MB, 0);
        reply(&gauge, 0, "E2", "W2", second, 10 * MB, 0);
        assert_int_equal(link_gauge_has_both(&gauge, second * NS_PER_S), second > 1);
        reply(&gauge, 1, "W1", "E1", second, 0, 10 * MB * second);
        reply(&gauge, 1, "W2", "E2", second, 0, 2 * MB * second);
    }
    const struct link_load load = link_gauge_load(&gauge, 1, 3 * NS_PER_S);
    assert_int_equal(load.bytes_per_s, 12 * MB);
    assert_int_equal(load.backlog_ns, 3 * NS_PER_S);
    assert_int_equal(link_gauge_load(&gauge, 0, 3 * NS_PER_S).backlog_ns, 0);
    assert_int_equal(link_gauge_load(&gauge, 1, 10 * NS_PER_S).backlog_ns, 0);
    assert_false(link_gauge_has_both(&gauge, 10 * NS_PER_S));
}

static void a_post_quantum_server_id_is_measured(void **state)
{
    (void)state;
    struct link_gauge gauge = {.regions = {"east", "west"}};
    char east[112], west[112];
    (void)snprintf(east, sizeof(east), "E%0110d", 1);
    (void)snprintf(west, sizeof(west), "W%0110d", 1);
    for (int second = 1; second <= 2; second++) {
        reply(&gauge, 0, east, west, second, 0, 0);
        reply(&gauge, 1, west, east, second, 0, 10 * MB * second);
    }
    assert_int_equal(link_gauge_load(&gauge, 1, 2 * NS_PER_S).bytes_per_s, 10 * MB);
}

static void a_burst_that_has_just_begun_is_no_backlog(void **state)
{
    (void)state;
    struct link_gauge gauge = {.regions = {"east", "west"}};
    reply(&gauge, 0, "E1", "W1", 1, 0, 0);
    reply(&gauge, 1, "W1", "E1", 1, 0, 1000);
    reply(&gauge, 0, "E1", "W1", 2, 8 * MB, 0);
    reply(&gauge, 1, "W1", "E1", 2, 0, 2000);
    assert_int_equal(link_gauge_load(&gauge, 1, 2 * NS_PER_S).backlog_ns, 0);
}

#define PACE_TEST(test) cmocka_unit_test_setup_teardown(test, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        PACE_TEST(small_copies_share_the_first_window_whatever_their_number),
        PACE_TEST(one_copy_is_admitted_to_an_idle_pace_despite_any_backlog),
        PACE_TEST(a_large_copy_has_its_direction_to_itself_and_the_smallest_is_next),
        PACE_TEST(a_stream_of_higher_priority_goes_before_a_smaller_one),
        PACE_TEST(both_directions_are_used_once_the_backlog_has_stayed_short),
        PACE_TEST(after_a_long_backlog_the_next_copy_waits_for_the_end_of_the_move),
        PACE_TEST(a_stream_finishes_its_moves_before_another_begins),
        PACE_TEST(a_copy_that_is_under_way_holds_back_new_ones),
        PACE_TEST(only_a_link_that_delivers_between_live_regions_is_slow),
        PACE_TEST(a_backlog_explains_a_minute_of_elections_unless_the_link_is_cut),
        PACE_TEST(the_bandwidth_is_what_arrives_behind_a_backlog),
        cmocka_unit_test(the_backlog_is_the_worst_connections_by_what_its_receiver_counts),
        cmocka_unit_test(a_post_quantum_server_id_is_measured),
        cmocka_unit_test(a_burst_that_has_just_begun_is_no_backlog),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
