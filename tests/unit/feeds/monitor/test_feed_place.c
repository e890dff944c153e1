/*
 * test_feed_place.c - which region a server belongs to.
 */
#include "support/cmocka_all.h"

#include "farshore/base/text.h"
#include "feeds/monitor/feed_impl.h"

static void put(void *context, const struct event *event)
{
    (void)context;
    (void)event;
}

/* The regions east and west, without connections. */
static struct nats_feed *open_feed(const char *const *tags)
{
    const struct nats_endpoint regions[] = {{.name = "east"}, {.name = "west"}};
    const struct nats_feed_options options = {.loop = ev_loop_new(EVFLAG_AUTO),
                                              .sink = {.put = put},
                                              .regions = regions,
                                              .tags = tags,
                                              .region_count = 2};
    struct nats_feed *feed = NULL;
    assert_int_equal(nats_feed_open(&feed, &options, NULL), ST_OK);
    return feed;
}

static int end(void **state)
{
    struct nats_feed *feed = *state;
    struct ev_loop *loop = feed->loop;
    (void)nats_feed_close(feed, 0);
    ev_loop_destroy(loop);
    return 0;
}

/* The server's region; "-" when it is left out. */
static const char *place(struct nats_feed *feed, struct jsz_server server, const char *tags)
{
    static char region[JSZ_NAME_BYTES];
    bool is_wanted = feed_place_server(&feed->regions[0], &server, json_span_text(tags));
    text_copy(region, sizeof(region), is_wanted ? server.cluster : "-");
    return region;
}

#define SERVER(...) ((struct jsz_server){__VA_ARGS__})

static void a_tag_decides_in_a_stretch_cluster(void **state)
{
    struct nats_feed *feed = *state = open_feed((const char *const[]){"AZ:1", "az:2"});
    struct jsz_server server = {.name = "n1", .id = "N1", .cluster = "nats"};
    assert_string_equal(place(feed, server, "[\"ssd\",\"az:1\"]"), "east");
    assert_string_equal(place(feed, server, "[\"az:22\"]"), "nats");
    assert_string_equal(place(feed, SERVER(.name = "n2", .id = "N2", .cluster = "west"), NULL),
                        "-");
}

static void single_servers_of_one_name_belong_to_the_regions_that_connect_to_them(void **state)
{
    struct nats_feed *feed = *state = open_feed(NULL);
    feed_place_connected(&feed->regions[0], "N1");
    assert_string_equal(place(feed, SERVER(.name = "nats", .id = "N1", .domain = "a"), NULL),
                        "east");
    struct jsz_server leaf = {.name = "nats", .id = "N2", .cluster = "nats", .domain = "b"};
    assert_string_equal(place(feed, leaf, NULL), "-");
    feed_place_connected(&feed->regions[1], "N2");
    assert_string_equal(place(feed, leaf, NULL), "west");
    assert_string_equal(place(feed, SERVER(.name = "nats", .id = "N3", .domain = "a"), NULL),
                        "east");
}

static void a_cluster_of_no_region_is_left_out_unless_a_url_leads_to_it(void **state)
{
    struct nats_feed *feed = *state = open_feed(NULL);
    struct jsz_server server = {.name = "till-1", .id = "N9", .cluster = "shop"};
    assert_string_equal(place(feed, server, NULL), "-");
    feed_place_connected(&feed->regions[1], "N9");
    assert_string_equal(place(feed, server, NULL), "shop");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_tag_decides_in_a_stretch_cluster, end),
        cmocka_unit_test_teardown(
            single_servers_of_one_name_belong_to_the_regions_that_connect_to_them, end),
        cmocka_unit_test_teardown(a_cluster_of_no_region_is_left_out_unless_a_url_leads_to_it, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
