/*
 * test_advice.c - the fence window, advice about the quorum, the total loss, and a step from a
 * model.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/advice/advice.h"
#include "support/core/world.h"

static struct world world;
static uint64_t seq;

static void world_of(unsigned servers, int leader)
{
    world_begin(&world, servers);
    world.leader = leader;
    seq = 1000;
    world_seconds(&world, 8);
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static void stream_is_at(const char *origin, const char *mirror, uint64_t last, int64_t active_ns)
{
    struct event event = world_stream("APP", origin, 0, last);
    if (world.is_alive[0]) {
        world_post(&world, &event);
    }
    event = world_stream("APP", mirror, 3, seq);
    world_post(&world, &event);
    event = world_mirror("APP", mirror, origin, active_ns);
    world_post(&world, &event);
}

static void config_of(const char *stream)
{
    struct event event = {.type = EVT_STREAM_CONFIG};
    event.u.stream_config = (struct evt_stream_config){.server = "rg1-n1",
                                                       .cluster = "rg1",
                                                       .account = "APP",
                                                       .stream = stream,
                                                       .retention = "limits",
                                                       .raw = "{}"};
    world_post(&world, &event);
}

static void seconds_of(unsigned seconds, uint64_t rate)
{
    for (unsigned i = 0; i < seconds; i++) {
        world_second(&world);
        seq += rate;
        stream_is_at("AGENTESE", "AGENTESE_MIRROR", seq, 100 * WORLD_MS);
        stream_is_at("EVENTS", "EVENTS_MIRROR", seq, 100 * WORLD_MS);
    }
    config_of("AGENTESE");
    config_of("EVENTS");
}

static int64_t silent_ns; /* since the mirrors had contact */

static void kill_rg1(void)
{
    silent_ns = NS_PER_S;
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    world_conn(&world, "rg1", CONN_LOST);
}

static void dead_seconds(unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        world_second(&world);
        silent_ns += NS_PER_S;
        stream_is_at("AGENTESE", "AGENTESE_MIRROR", seq, silent_ns);
        stream_is_at("EVENTS", "EVENTS_MIRROR", seq, silent_ns);
    }
}

static void bye(unsigned server)
{
    static const char *const ids[] = {"NA1", "NA2", "NA3"};
    struct event event = {.type = EVT_BYE};
    event.u.bye = (struct evt_bye){.server = world_server_name(server),
                                   .id = ids[server],
                                   .cluster = world_region_name(server),
                                   .kind = BYE_SHUTDOWN};
    world_post(&world, &event);
}

static void push_of(unsigned server)
{
    struct event event = {.type = EVT_STATS};
    event.u.stats = (struct evt_stats){.server = world_server_name(server),
                                       .cluster = world_region_name(server),
                                       .is_push = true,
                                       .raw = "{}"};
    world_post(&world, &event);
}

static void version_of(unsigned server, const char *version)
{
    struct event event = {.type = EVT_SERVER};
    event.u.server = (struct evt_server){.server = world_server_name(server),
                                         .id = "N",
                                         .cluster = world_region_name(server),
                                         .version = version,
                                         .via = world_region_name(server),
                                         .kind = ASK_META,
                                         .has_jetstream = true};
    world_post(&world, &event);
}

static void versions_are(unsigned from, unsigned to, const char *version)
{
    for (unsigned i = from; i < to; i++) {
        version_of(i, version);
    }
}

static struct fence_view fence(void)
{
    struct fence_view view;
    view_fence(world.model, 0, &view);
    return view;
}

static struct quorum_advice quorum(void)
{
    struct quorum_advice view;
    view_quorum_advice(world.model, &view);
    return view;
}

static struct total_loss_view total(size_t region)
{
    struct total_loss_view view;
    view_total_loss(world.model, region, &view);
    return view;
}

static struct next_view step(void)
{
    struct next_view view;
    view_next(world.model, &view);
    return view;
}

/* ---- the fence window ---- */

static void a_living_region_needs_no_fence(void **state)
{
    (void)state;
    world_of(7, 6);
    assert_int_equal(fence().window, FENCE_NOT_NEEDED);
}

static void after_a_crash_without_a_push_the_oldest_possible_one_counts(void **state)
{
    (void)state;
    world_of(7, 6);
    kill_rg1();
    world_seconds(&world, 20);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DOWN);
    assert_int_equal(fence().window, FENCE_OPEN);
    assert_true(fence().left_ns == 100 * NS_PER_S);
    world_seconds(&world, 99);
    assert_true(fence().left_ns == NS_PER_S);
    world_second(&world);
    assert_int_equal(fence().window, FENCE_UNCERTAIN);
    assert_true(fence().left_ns < 0);
}

/* Other servers count from the last push, which may be older than the last answer to us. */
static void a_push_that_is_older_than_the_last_answer_shortens_it(void **state)
{
    (void)state;
    world_of(7, 6);
    for (unsigned i = 0; i < 3; i++) {
        push_of(i);
    }
    world_seconds(&world, 20);
    kill_rg1();
    world_seconds(&world, 20);
    assert_true(fence().left_ns == 110 * NS_PER_S);
}

static void a_stopped_region_is_closed_and_half_a_stop_is_not(void **state)
{
    (void)state;
    world_of(7, 6);
    kill_rg1();
    bye(0);
    bye(1);
    world_seconds(&world, 20);
    assert_int_equal(fence().window, FENCE_OPEN); /* one peer that is not flagged is enough */
    bye(2);
    world_second(&world);
    assert_int_equal(fence().window, FENCE_CLOSED);
    assert_true(fence().left_ns < 0);
}

static void old_servers_never_close_the_window(void **state)
{
    (void)state;
    world_of(7, 6);
    kill_rg1();
    world_seconds(&world, 200);
    versions_are(3, 7, "2.11.3");
    assert_int_equal(fence().window, FENCE_ALWAYS);
    version_of(6, "2.11.4");
    assert_int_equal(fence().window, FENCE_UNCERTAIN);
    version_of(6, "2.9.10");
    assert_int_equal(fence().window, FENCE_ALWAYS); /* by number: 9 is before 11 */
    version_of(6, "devel");
    assert_int_equal(fence().window, FENCE_UNKNOWN);
}

static void nothing_is_said_of_a_region_never_seen_or_while_blind(void **state)
{
    (void)state;
    world_begin(&world, 7);
    assert_int_equal(fence().window, FENCE_UNKNOWN);
    world.leader = 6;
    world_seconds(&world, 5);
    world.is_deaf[0] = world.is_deaf[1] = world.is_deaf[2] = true;
    world_seconds(&world, 20);
    assert_int_equal(fence().window, FENCE_UNKNOWN);
    assert_int_equal(step().kind, NEXT_RECONNECT);
}

/* ---- the quorum ---- */

static void with_an_arbiter_the_quorum_survives_any_region(void **state)
{
    (void)state;
    world_of(7, 6);
    assert_int_equal(quorum().severity, SEV_OK);
    assert_string_equal(quorum().text, "quorum survives losing any region");
    assert_int_equal(quorum().has_rescue, TRI_YES);
    world_end(&world);
    world_of(7, 0);
    assert_int_equal(quorum().severity, SEV_INFO);
    assert_string_equal(
        quorum().text, "quorum survives losing any region; the meta leader is in the primary, rg1");
    assert_int_equal(step().kind, NEXT_MOVE_LEADER);
}

static void two_equal_regions_are_advised_of_an_arbiter(void **state)
{
    (void)state;
    world_of(6, 3);
    assert_int_equal(quorum().severity, SEV_WARN);
    assert_string_equal(quorum().text,
                        "quorum would not survive losing rg1, rg2: add an arbiter, keep the leader "
                        "out of the primary; `farshore plan rescue` can restore it");
    versions_are(0, 6, "2.14.9");
    assert_int_equal(quorum().has_rescue, TRI_NO);
    assert_non_null(strstr(quorum().text, "no rescue before 2.15"));
    version_of(0, "2.15.0");
    assert_int_equal(quorum().has_rescue, TRI_NO); /* every server answers for itself */
    versions_are(0, 6, "2.15.0");
    version_of(0, NULL);
    assert_int_equal(quorum().has_rescue, TRI_UNKNOWN); /* one of them does not say */
}

static void a_lost_quorum_counts_who_is_left(void **state)
{
    (void)state;
    world_of(6, 3);
    kill_rg1();
    world_seconds(&world, 30);
    assert_int_equal(quorum().severity, SEV_CRIT);
    assert_string_equal(
        quorum().text,
        "no quorum: 3 of 6 peers up, 4 needed; `farshore plan rescue` can restore it");
}

static void a_leader_that_only_followers_name_is_hearsay(void **state)
{
    (void)state;
    world_of(7, 0);
    kill_rg1(); /* the others still name rg1-n1 */
    world_seconds(&world, 5);
    assert_int_equal(quorum().severity, SEV_UNKNOWN);
    assert_string_equal(quorum().text,
                        "quorum unknown: leader rg1-n1 is reported only by followers");
}

/* ---- all mirrors together ---- */

static void losses_add_up_and_unknown_ones_are_counted(void **state)
{
    (void)state;
    world_of(7, 6);
    seconds_of(8, 10);
    struct event event = world_stream("APP", "AGENTESE", 0, seq + 100);
    world_post(&world, &event);
    event = world_stream("APP", "EVENTS", 0, seq + 30);
    world_post(&world, &event);
    kill_rg1();
    dead_seconds(20);
    struct total_loss_view all = total(SIZE_MAX);
    assert_int_equal(all.mirrors, 2);
    assert_int_equal(all.unknown, 0);
    assert_true(all.low == 129 || all.low == 130); /* one may not have been acknowledged */
    assert_true(all.high > 130);
    assert_true(all.rpo_ns > 0 && all.sample_age_ns >= 20 * NS_PER_S);
    event = world_stream("APP", "LEDGER_MIRROR", 3, 5);
    world_post(&world, &event);
    event = world_mirror("APP", "LEDGER_MIRROR", "LEDGER", -1);
    world_post(&world, &event);
    all = total(0);
    assert_int_equal(all.mirrors, 3);
    assert_int_equal(all.unknown, 1);
    assert_true(all.low == 129 || all.low == 130); /* one may not have been acknowledged */
    assert_int_equal(total(1).unknown, 1); /* of the second region only what may be its own */
    assert_true(total(1).high < 0);
}

static void two_copies_of_one_origin_count_once(void **state)
{
    (void)state;
    world_of(7, 6);
    seconds_of(5, 10);
    struct event event =
        world_stream("APP", "AGENTESE_COPY", 6, seq - 40); /* in rg3, further behind */
    world_post(&world, &event);
    event = world_mirror("APP", "AGENTESE_COPY", "AGENTESE", 100 * WORLD_MS);
    world_post(&world, &event);
    assert_int_equal(total(0).mirrors, 2);
    assert_int_equal(total(0).low, 0);
}

/* rg2 is the standby, and its copy is the worse one. */
static void a_better_copy_outside_the_standby_is_not_the_one_that_is_promoted(void **state)
{
    (void)state;
    static const char *const copies[][2] = {
        {"AGENTESE_MIRROR", "AGENTESE"}, {"AGENTESE_COPY", "AGENTESE"}, {"ONLY_COPY", "ONLY"}};
    world_of(7, 6);
    for (unsigned i = 0; i < 6; i++) {
        world_second(&world);
        seq += 100;
        for (unsigned c = 0; c < 3; c++) {
            struct event event = world_stream("APP", copies[c][1], 0, seq);
            world_post(&world, &event);
            event = world_stream("APP", copies[c][0], c == 0 ? 3 : 6, c == 0 ? 20 : seq);
            world_post(&world, &event);
            event = world_mirror("APP", copies[c][0], copies[c][1], c == 0 ? 4 * NS_PER_S : 0);
            world_post(&world, &event);
        }
    }
    assert_int_equal(total(0).mirrors, 1);
    assert_true(total(0).low >= 1000);
}

/* ---- from a model to a step ---- */

static void a_killed_region_leads_from_waiting_to_the_fence(void **state)
{
    (void)state;
    world_of(7, 6);
    seconds_of(130, 10);
    assert_int_equal(step().kind, NEXT_NOTHING);
    kill_rg1();
    dead_seconds(5);
    assert_int_equal(step().kind, NEXT_WAIT);
    assert_string_equal(step().region, "rg1");
    dead_seconds(10);
    assert_int_equal(step().kind, NEXT_FENCE);
    assert_non_null(strstr(step().text, "fail over to rg2, or fence only"));
    assert_in_range(step().left_ns, 60 * NS_PER_S, 120 * NS_PER_S);
    assert_non_null(strstr(step().cost, "lose 0-"));
    dead_seconds(140);
    assert_int_equal(step().kind, NEXT_PROMOTE);
    assert_non_null(strstr(step().text, "then promotes 2 mirrors"));
}

static void three_and_three_lead_to_the_rescue(void **state)
{
    (void)state;
    world_of(6, 3);
    seconds_of(130, 10);
    kill_rg1();
    dead_seconds(30);
    assert_int_equal(step().kind, NEXT_RESCUE);
    versions_are(3, 6, "2.14.9");
    assert_int_equal(step().kind, NEXT_WATCH);
    assert_non_null(strstr(step().cost, "a rescue needs nats-server 2.15"));
}

#define TEST(name) cmocka_unit_test_teardown(name, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_living_region_needs_no_fence),
        TEST(after_a_crash_without_a_push_the_oldest_possible_one_counts),
        TEST(a_push_that_is_older_than_the_last_answer_shortens_it),
        TEST(a_stopped_region_is_closed_and_half_a_stop_is_not),
        TEST(old_servers_never_close_the_window),
        TEST(nothing_is_said_of_a_region_never_seen_or_while_blind),
        TEST(with_an_arbiter_the_quorum_survives_any_region),
        TEST(two_equal_regions_are_advised_of_an_arbiter),
        TEST(a_lost_quorum_counts_who_is_left),
        TEST(a_leader_that_only_followers_name_is_hearsay),
        TEST(losses_add_up_and_unknown_ones_are_counted),
        TEST(two_copies_of_one_origin_count_once),
        TEST(a_better_copy_outside_the_standby_is_not_the_one_that_is_promoted),
        TEST(a_killed_region_leads_from_waiting_to_the_fence),
        TEST(three_and_three_lead_to_the_rescue),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
