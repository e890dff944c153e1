/*
 * test_account_api.c - verdicts, the quorum and the fence window without the system account.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/base/alloc.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/views/view_topology.h"

#include "support/core/world.h"

#define HOLD_S 10

static struct world world;

/* What happens to rg1 in each second; rg2 and rg3 are always healthy. */
static struct {
    bool is_connected;       /* it responds on our own connection */
    bool is_linked;          /* the gateways to it work */
    bool has_stream_leader;  /* of its only stream */
    bool is_flagged_offline; /* by the meta leader */
    struct evt_account_api api;
} rg1;

static void post_endpoint(const char *endpoint, const char *region, const char *via)
{
    world_post(&world, &(struct event){.type = EVT_SERVER,
                                       .u.server = {.server = endpoint,
                                                    .cluster = region,
                                                    .version = "2.12.15",
                                                    .via = via,
                                                    .kind = ASK_STREAMS,
                                                    .rtt_ns = WORLD_MS,
                                                    .has_jetstream = true}});
}

static void post_reach(const char *via, bool has_response)
{
    world_post(&world, &(struct event){.type = EVT_REACH,
                                       .u.reach = {.region = "rg1",
                                                   .via = via,
                                                   .requests = 1,
                                                   .responses = has_response,
                                                   .offline = rg1.is_flagged_offline}});
}

static void pass(unsigned seconds)
{
    for (unsigned second = 0; second < seconds; second++) {
        bool is_relayed = rg1.is_linked && rg1.has_stream_leader;
        world_post(&world, &(struct event){.type = EVT_ACCOUNT_API, .u.account_api = rg1.api});
        post_endpoint("rg2" ACCOUNT_API_SUFFIX, "rg2", "rg2");
        post_endpoint("rg3" ACCOUNT_API_SUFFIX, "rg3", "rg3");
        if (rg1.is_connected || is_relayed) {
            post_endpoint("rg1" ACCOUNT_API_SUFFIX, "rg1", rg1.is_connected ? "rg1" : "rg2");
        }
        post_reach("rg2", is_relayed);
        post_reach("rg3", is_relayed);
        post_reach(NULL, rg1.has_stream_leader && (rg1.is_connected || rg1.is_linked));
        for (int quarter = 0; quarter < 4; quarter++) {
            world_pass(&world, 250 * WORLD_MS);
            world_tick(&world);
        }
    }
}

static int begin(void **state)
{
    (void)state;
    world_begin(&world, 7);
    model_destroy(world.model);
    world.model = model_create(alloc_heap(), NULL);
    world_settings(&world, NS_PER_S, HOLD_S * NS_PER_S);
    for (unsigned i = 0; i < 3; i++) {
        const struct evt_region region = {.region = world_region_name(i * 3),
                                          .role = (enum region_role)i};
        world_post(&world, &(struct event){.type = EVT_REGION, .u.region = region});
    }
    memset(&rg1, 0, sizeof(rg1));
    world_post(&world, &(struct event){.type = EVT_ACCOUNT_API});
    for (unsigned i = 0; i < 3; i++) {
        world_conn(&world, world_region_name(i * 3), CONN_UP);
    }
    rg1.is_connected = rg1.is_linked = rg1.has_stream_leader = rg1.api.has_leader = true;
    pass(5);
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static enum verdict verdict_of_rg1(void)
{
    return world_region(&world, "rg1").verdict;
}

static void disconnect(void)
{
    rg1.is_connected = false;
    world_conn(&world, "rg1", CONN_LOST);
}

static void kill_rg1(void)
{
    rg1.is_linked = rg1.has_stream_leader = false;
    disconnect();
}

static void a_healthy_region_is_ok_without_servers_or_links(void **state)
{
    (void)state;
    assert_int_equal(verdict_of_rg1(), VERDICT_OK);
    assert_int_equal(view_topology(world.model), TOPOLOGY_ACCOUNT_ONLY);
    assert_int_equal(view_servers(world.model) + view_links(world.model), 0);
    assert_int_equal(world_region(&world, "rg1").servers, 0);
}

static void a_killed_region_is_down_after_the_hold(void **state)
{
    (void)state;
    kill_rg1();
    pass(HOLD_S - 2);
    assert_int_equal(verdict_of_rg1(), VERDICT_SUSPECT);
    pass(4);
    assert_int_equal(verdict_of_rg1(), VERDICT_DOWN);
    assert_false(world_has_change(&world, "server rg1"));
}

static void a_region_that_others_reach_is_never_down(void **state)
{
    (void)state;
    disconnect();
    pass(3 * HOLD_S);
    assert_int_equal(verdict_of_rg1(), VERDICT_UNREACHABLE);
}

static void a_region_that_was_cut_off_first_is_never_down(void **state)
{
    (void)state;
    rg1.is_linked = false;
    pass(HOLD_S);
    assert_int_equal(verdict_of_rg1(), VERDICT_PARTITION);
    disconnect();
    pass(3 * HOLD_S);
    assert_int_equal(verdict_of_rg1(), VERDICT_SUSPECT);
}

static void a_dead_stream_in_a_living_region_is_no_partition(void **state)
{
    (void)state;
    rg1.has_stream_leader = false;
    pass(HOLD_S);
    assert_int_equal(verdict_of_rg1(), VERDICT_DEGRADED);
    assert_non_null(strstr(world_region(&world, "rg1").reason, "0/1 have a leader"));
}

static void the_quorum_is_lost_only_after_an_election_could_have_ended(void **state)
{
    (void)state;
    assert_int_equal(world_meta_view(&world).has_quorum, TRI_YES);
    rg1.api = (struct evt_account_api){.is_leaderless = true};
    pass(10);
    assert_int_equal(world_meta_view(&world).has_quorum, TRI_UNKNOWN);
    pass(10);
    assert_int_equal(world_meta_view(&world).has_quorum, TRI_NO);
    rg1.api = (struct evt_account_api){.has_leader = true};
    pass(1);
    assert_int_equal(world_meta_view(&world).has_quorum, TRI_YES);
    rg1.api.has_leader = false;
    pass(4);
    assert_int_equal(world_meta_view(&world).has_quorum, TRI_UNKNOWN);
}

static void the_fence_window_closes_with_the_offline_flag(void **state)
{
    struct fence_view fence;
    (void)state;
    kill_rg1();
    pass(HOLD_S);
    view_fence(world.model, 0, &fence);
    assert_int_equal(fence.window, FENCE_OPEN);
    rg1.is_flagged_offline = true;
    pass(1);
    view_fence(world.model, 0, &fence);
    assert_int_equal(fence.window, FENCE_CLOSED);
}

static void servers_that_an_observer_hands_over_are_ignored(void **state)
{
    (void)state;
    const struct evt_past_server server = {
        .server = "rg1-n1", .cluster = "rg1", .has_jetstream = true};
    world_post(&world, &(struct event){.type = EVT_PAST_SERVER, .u.past_server = server});
    pass(5);
    assert_int_equal(verdict_of_rg1(), VERDICT_OK);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_healthy_region_is_ok_without_servers_or_links),
        TEST(a_killed_region_is_down_after_the_hold),
        TEST(a_region_that_others_reach_is_never_down),
        TEST(a_region_that_was_cut_off_first_is_never_down),
        TEST(a_dead_stream_in_a_living_region_is_no_partition),
        TEST(the_quorum_is_lost_only_after_an_election_could_have_ended),
        TEST(the_fence_window_closes_with_the_offline_flag),
        TEST(servers_that_an_observer_hands_over_are_ignored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
