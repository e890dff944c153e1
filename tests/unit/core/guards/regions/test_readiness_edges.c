/*
 * test_readiness_edges.c - the check `edges` in a super-cluster.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "support/core/ready_world.h"

static void set_listeners(const char *region, bool has_varz, bool is_open)
{
    for (uint32_t i = 0; i < facts.server_count; i++) {
        if (strcmp(facts.servers[i].region, region) == 0) {
            facts.servers[i].has_varz = has_varz;
            facts.servers[i].accepts_leaf_nodes = is_open;
        }
    }
}

static int begin(void **state)
{
    (void)state;
    ready_world_begin(7);
    facts.keeps_names = true;
    set_listeners("rg2", true, true);
    world_post(&world, &(struct event){.type = EVT_APPLICATIONS});
    world_post(&world, &(struct event){.type = EVT_EDGE, .u.edge = {"rg1", "APP", NULL, 1}});
    world_post(&world, &(struct event){.type = EVT_EDGE_LIST, .u.edge_list.list.cluster = "rg1"});
    return 0;
}

static int end(void **state)
{
    (void)state;
    ready_world_end();
    return 0;
}

static void post_copies(const char *mirrors, const char *sources)
{
    for (unsigned i = 0; i < 7; i++) {
        world_post(&world, &(struct event){.type = EVT_STREAMS,
                                           .u.streams = {.server = world_server_name(i),
                                                         .cluster = world_region_name(i),
                                                         .is_disabled = i == 6,
                                                         .is_leaders_only = true,
                                                         .is_complete = true}});
    }
    world_post(&world, &(struct event){.type = EVT_EDGE_COPIES,
                                       .u.edge_copies = {.cluster = "rg1",
                                                         .account = "APP",
                                                         .stream = "AGENTESE",
                                                         .count = 2,
                                                         .mirrors = mirrors,
                                                         .sources = sources}});
}

static void prepared_edges_are_not_checked_and_never_a_warning(void **state)
{
    (void)state;
    expect_text("edges", READY_GO, "may copy any stream");
    assert_string_equal(ready_check_word(judge("edges")), "NOT CHECKED");
    post_copies("shop/PRICES", NULL);
    expect_text("edges", READY_GO, "copy 1 stream of rg1");
    expect_text("edges", READY_GO, "up to 2.5 minutes");
    expect_text("edges", READY_GO, "on edges (shop/PRICES) keep the unreplicated messages");
}

static void a_source_on_an_edge_is_a_warning_that_names_it(void **state)
{
    (void)state;
    post_copies("shop/PRICES", "shop/FEED kiosk/FEED");
    expect_text("edges", READY_WARN, "stores all its messages again: shop/FEED kiosk/FEED");
    expect_text("edges", READY_WARN, "mirror the stream on the edge");
}

static void the_standby_needs_a_listener(void **state)
{
    (void)state;
    set_listeners("rg2", true, false);
    expect_text("edges", READY_WARN, "no server accepts leaf nodes");
    set_listeners("rg2", false, false);
    expect("edges", READY_UNKNOWN);
}

static void a_copied_stream_needs_its_name(void **state)
{
    (void)state;
    facts.keeps_names = false;
    expect("edges", READY_GO);
    post_copies("shop/PRICES", NULL);
    expect_text("edges", READY_WARN, "renames the stream to AGENTESE_MIRROR");
}

static void a_source_of_an_edges_stream_is_a_note(void **state)
{
    (void)state;
    world_post(&world, &(struct event){.type = EVT_SOURCE,
                                       .u.source = {.server = world_server_name(0),
                                                    .account = "APP",
                                                    .stream = "AGENTESE",
                                                    .origin = "SALES",
                                                    .external = "$JS.shop.API"}});
    expect_text("edges", READY_GO, "it sources SALES from $JS.shop.API");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(prepared_edges_are_not_checked_and_never_a_warning),
        TEST(a_source_on_an_edge_is_a_warning_that_names_it),
        TEST(the_standby_needs_a_listener),
        TEST(a_copied_stream_needs_its_name),
        TEST(a_source_of_an_edges_stream_is_a_note),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
