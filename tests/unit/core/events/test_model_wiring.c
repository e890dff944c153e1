/*
 * test_model_wiring.c - regions that leaf nodes or routes join: links, verdicts, domains and names.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/events/snapshot.h"
#include "farshore/core/views/view_topology.h"
#include "support/core/wired_world.h"

static int begin(void **state)
{
    static struct wired_world wired;
    wired_leaf_pair(&wired);
    *state = &wired;
    return 0;
}

/* Whatever a test has built must also survive a snapshot. */
static int end(void **state)
{
    struct wired_world *wired = *state;
    struct strbuf lines;
    struct model *copy = model_create(alloc_heap(), NULL);
    strbuf_init(&lines, alloc_heap());
    snapshot_write(wired->world.model, &lines);
    for (const char *line = lines.text; *line != '\0'; line += strcspn(line, "\n") + 1) {
        assert_int_equal(snapshot_read_line(copy, line, strcspn(line, "\n"), NULL), ST_OK);
    }
    assert_int_equal(snapshot_read_end(copy, NULL), ST_OK);
    assert_int_equal(model_digest(copy), model_digest(wired->world.model));
    model_destroy(copy);
    strbuf_destroy(&lines);
    world_end(&wired->world);
    return 0;
}

static struct world *play(struct wired_world *wired, unsigned seconds)
{
    wired_begin(wired);
    wired_seconds(wired, seconds);
    return &wired->world;
}

static void a_hub_needs_a_leaf_connection_on_only_one_server(void **state)
{
    struct world *world = play(*state, 8);
    assert_int_equal(view_topology(world->model), TOPOLOGY_LEAF_NODES);
    assert_int_equal(world_link(world, "harbor", "inland").state, LINK_UP);
    assert_int_equal(world_link(world, "inland", "harbor").state, LINK_UP);
    assert_int_equal(world_link(world, "inland", "harbor").rtt_ns.number, 12 * WORLD_MS);
    assert_int_equal(world_region(world, "harbor").verdict, VERDICT_OK);
    assert_int_equal(world_region(world, "inland").verdict, VERDICT_OK);
    assert_false(world_has_change(world, "DOWN"));
    assert_false(world_has_change(world, "DEGRADED"));
}

static void a_leaf_server_without_its_connection_degrades_the_link(void **state)
{
    struct wired_world *wired = *state;
    wired->servers[3].hub = WIRED_SERVERS;
    struct world *world = play(wired, 4);
    assert_int_equal(world_link(world, "inland", "harbor").state, LINK_DEGRADED);
    assert_int_equal(world_link(world, "harbor", "inland").state, LINK_UP);
}

static void a_cut_leaf_link_is_a_partition_and_no_death(void **state)
{
    struct wired_world *wired = *state;
    struct world *world = play(wired, 4);
    wired->is_cut = true;
    wired_seconds(wired, 30);
    assert_int_equal(world_link(world, "inland", "harbor").state, LINK_DOWN);
    assert_int_equal(world_region(world, "harbor").verdict, VERDICT_PARTITION);
}

static void a_killed_domain_is_down_and_the_other_keeps_its_quorum(void **state)
{
    struct wired_world *wired = *state;
    struct domain_view domain;
    struct world *world = play(wired, 8);
    assert_true(world_server(world, "harbor-1").is_meta_leader);
    assert_true(world_server(world, "inland-2").is_meta_leader);
    wired_kill(wired, "harbor");
    wired_seconds(wired, 15);
    assert_int_equal(world_region(world, "harbor").verdict, VERDICT_DOWN);
    assert_int_equal(world_region(world, "inland").verdict, VERDICT_OK);
    assert_string_equal(world_meta_view(world).leader, "inland-2");
    assert_int_equal(view_domains(world->model), 2);
    view_domain(world->model, 0, &domain);
    assert_string_equal(domain.name, "hub");
    assert_int_equal(domain.has_quorum, TRI_NO);
    view_domain(world->model, 1, &domain);
    assert_int_equal(domain.has_quorum, TRI_YES);
    assert_int_equal(domain.size, 2);
}

static void a_region_that_was_dead_from_the_start_is_down(void **state)
{
    struct wired_world *wired = *state;
    wired->servers[0].is_dead = wired->servers[1].is_dead = true;
    struct world *world = play(wired, 15);
    assert_int_equal(view_topology(world->model), TOPOLOGY_LEAF_NODES);
    assert_int_equal(world_region(world, "harbor").verdict, VERDICT_DOWN);
}

static void a_region_that_we_cannot_reach_is_not_down_while_an_unknown_peer_may_be_it(void **state)
{
    struct wired_world *wired = *state;
    wired->servers[0].is_dead = wired->servers[1].is_dead = true;
    wired->servers[2].strangers = 1;
    struct world *world = play(wired, 30);
    assert_int_equal(world_link(world, "inland", "harbor").state, LINK_UNKNOWN);
    assert_int_equal(world_region(world, "harbor").verdict, VERDICT_UNKNOWN);
}

static void two_leaves_of_one_hub_have_no_link_that_is_down(void **state)
{
    struct wired_world *wired = *state;
    wired->servers[4] =
        (struct wired_server){"far-1", "far", "far", .is_standalone = true, .hub = 2};
    struct world *world = play(wired, 15);
    size_t indirect = 0;
    for (size_t i = 0; i < view_links(world->model); i++) {
        indirect += view_link_is_indirect(world->model, i) ? 1 : 0;
    }
    assert_int_equal(indirect, 2);
    assert_false(world_has_change(world, "DOWN"));
    assert_int_equal(world_region(world, "far").verdict, VERDICT_OK);
}

static void names_of_servers_and_streams_may_repeat_in_another_domain(void **state)
{
    struct wired_world *wired = *state;
    wired->servers[2].name = "harbor-1";
    wired->servers[3].name = "harbor-2";
    wired->streams[0] = (struct wired_stream){"APP", "ORDERS", 0, .last_seq = 50};
    wired->streams[1] =
        (struct wired_stream){"APP", "ORDERS", 2, "ORDERS", "$JS.hub.API", .last_seq = 20};
    struct world *world = play(wired, 8);
    assert_int_equal(view_servers(world->model), 4);
    assert_int_equal(world_region(world, "harbor").servers_up, 2);
    assert_int_equal(world_link(world, "inland", "harbor").state, LINK_UP);
    struct mirror_view mirror = world_mirror_view(world, "APP", "ORDERS");
    assert_string_equal(mirror.region, "inland");
    assert_string_equal(mirror.origin_region, "harbor");
    assert_int_equal(mirror.lag_msgs.number, 30);
    assert_false(world_has_change(world, "no longer a mirror"));
}

static void an_origin_in_an_account_of_another_name_is_found_unless_it_is_ambiguous(void **state)
{
    struct wired_world *wired = *state;
    wired->streams[0] = (struct wired_stream){"HQ", "ORDERS", 0, .last_seq = 50};
    wired->streams[1] = (struct wired_stream){"HQ", "BILLS", 0, .last_seq = 7};
    wired->streams[2] = (struct wired_stream){"HR", "BILLS", 0, .last_seq = 9};
    wired->streams[3] =
        (struct wired_stream){"APP", "O", 2, "ORDERS", "$JS.hub.API", .last_seq = 49};
    wired->streams[4] = (struct wired_stream){"APP", "B", 2, "BILLS", "$JS.hub.API", .last_seq = 7};
    wired->streams[5] =
        (struct wired_stream){"APP", "X", 2, "ORDERS", "$JS.hub2.API", .last_seq = 7};
    struct world *world = play(wired, 4);
    assert_int_equal(world_mirror_view(world, "APP", "O").lag_msgs.number, 1);
    assert_int_equal(world_mirror_view(world, "APP", "B").state, MIRROR_UNKNOWN);
    assert_int_equal(world_mirror_view(world, "APP", "X").state, MIRROR_UNKNOWN);
}

static void single_servers_have_no_meta_group(void **state)
{
    struct wired_world *wired = *state;
    *wired =
        (struct wired_world){.servers = {{"a", "harbor", "hub", .is_standalone = true},
                                         {"b", "inland", "edge", .is_standalone = true, .hub = 1}}};
    struct world *world = play(wired, 8);
    assert_true(world_meta_view(world).is_absent);
    assert_int_equal(world_region(world, "harbor").verdict, VERDICT_OK);
}

static void a_stretch_cluster_loses_a_region_and_no_stream_is_replaced(void **state)
{
    struct wired_world *wired = *state;
    wired_stretch(wired);
    wired->streams[0] =
        (struct wired_stream){"APP", "ORDERS", 0, .peers = "e1 w1 n1", .last_seq = 5};
    struct world *world = play(wired, 8);
    assert_int_equal(view_topology(world->model), TOPOLOGY_STRETCH_CLUSTER);
    assert_int_equal(world_link(world, "west", "east").state, LINK_UP);
    assert_int_equal(world_survives(world, "east"), TRI_YES);
    wired_kill(wired, "east");
    wired->streams[0].leader = 1;
    wired_seconds(wired, 15);
    assert_int_equal(world_region(world, "east").verdict, VERDICT_DOWN);
    assert_int_equal(world_region(world, "west").verdict, VERDICT_OK);
    assert_int_equal(world_survives(world, "west"), TRI_NO);
    assert_false(world_has_change(world, "ORDERS"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(a_hub_needs_a_leaf_connection_on_only_one_server),
        TEST(a_leaf_server_without_its_connection_degrades_the_link),
        TEST(a_cut_leaf_link_is_a_partition_and_no_death),
        TEST(a_killed_domain_is_down_and_the_other_keeps_its_quorum),
        TEST(a_region_that_was_dead_from_the_start_is_down),
        TEST(a_region_that_we_cannot_reach_is_not_down_while_an_unknown_peer_may_be_it),
        TEST(two_leaves_of_one_hub_have_no_link_that_is_down),
        TEST(names_of_servers_and_streams_may_repeat_in_another_domain),
        TEST(an_origin_in_an_account_of_another_name_is_found_unless_it_is_ambiguous),
        TEST(single_servers_have_no_meta_group),
        TEST(a_stretch_cluster_loses_a_region_and_no_stream_is_replaced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
