/*
 * test_discovery_decode.c - what discovery reads from the servers' VARZ and JSZ replies.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include "discovery/discovery_decode.h"

#define FROM(id, cluster) "{\"server\":{\"id\":\"" id "\",\"cluster\":\"" cluster "\"},\"data\":"

static struct discovery *found;

static int begin(void **state)
{
    (void)state;
    found = calloc(1, sizeof(*found));
    return found != NULL ? 0 : -1;
}

static int end(void **state)
{
    (void)state;
    discovery_free(found);
    return 0;
}

static void varz(const char *text)
{
    config_ask_take_varz(found, text, strlen(text));
}

static void jsz(const char *text)
{
    config_ask_take_jsz(found, text, strlen(text));
}

static void varz_gives_urls_and_the_clusters_of_the_gateway_settings(void **state)
{
    (void)state;
    varz(
        FROM("A", "rg1") "{\"tls_required\":true,"
                         "\"connect_urls\":[\"192.0.2.2:4222\",\"192.0.2.1:4222\",7,\"[::]:4222\"],"
                         "\"gateway\":{\"gateways\":[{\"name\":\"rg2\",\"urls\":[\"a:1\",\"b:1\"]},"
                         "{\"name\":\"bad/name\"}]}}}");
    assert_int_equal(found->region_count, 2);
    assert_int_equal(found->regions[0].servers, 1);
    assert_int_equal(found->regions[0].advertised.count, 2);
    assert_string_equal(found->regions[0].advertised.rows[0], "tls://192.0.2.1:4222");
    assert_int_equal(found->regions[0].urls.count, 0); /* none is verified yet */
    assert_string_equal(found->regions[1].name, "rg2");
    assert_int_equal(found->regions[1].servers, 0);
    assert_int_equal(found->regions[1].gateway_urls, 2);
    assert_string_equal(found->skipped, "bad/name");
}

static void without_connect_urls_the_listen_address_counts(void **state)
{
    (void)state;
    varz(FROM("A", "rg1") "{\"host\":\"0.0.0.0\",\"port\":4222}}");
    varz(FROM("B", "rg1") "{\"host\":\"::\",\"port\":4222}}");
    varz(FROM("C", "rg1") "{\"host\":\"x y\\\"\",\"port\":4222}}");
    varz(FROM("D", "rg1") "{\"host\":\"2001:db8::1\",\"port\":4222}}");
    assert_int_equal(found->regions[0].advertised.count, 1);
    assert_string_equal(found->regions[0].advertised.rows[0], "nats://[2001:db8::1]:4222");
}

static void what_is_no_reply_of_a_cluster_is_left_out(void **state)
{
    (void)state;
    varz("not json");
    varz(FROM("A", "a\\u001b[2J") "{}}");
    varz(FROM("B", "rg1"));
    assert_false(found->has_standalone_server);
    varz(FROM("C", "") "{}}");
    assert_true(found->has_standalone_server);
    assert_int_equal(found->region_count, 0);
    assert_null(strchr(found->skipped, '\x1b'));
}

static void jsz_gives_accounts_mirrors_and_the_lock(void **state)
{
    (void)state;
    jsz(FROM("A", "rg2") "{\"config\":{\"max_storage\":1},\"account_details\":["
                         "{\"name\":\"R\\u0026D\",\"id\":\"AKEY\",\"stream_detail\":["
                         "{\"name\":\"KV_FARSHORE_LOCK\"},{\"name\":\"X\"},"
                         "{\"name\":\"M\",\"config\":{\"mirror\":{\"name\":\"X\"}}},"
                         "{\"name\":\"E\",\"config\":{\"mirror\":{\"name\":\"X\",\"external\":{}}}}"
                         "]}]}}");
    assert_int_equal(found->account_count, 1);
    assert_string_equal(found->accounts[0].id.name, "R&D");
    assert_true(found->accounts[0].has_lock);
    assert_string_equal(found->lock_region, "rg2");
    assert_true(found->regions[0].has_storage);
    assert_int_equal(found->stream_count, 3);
    assert_int_equal(found->streams[1].origin, found->streams[0].id);
    assert_int_equal(found->streams[2].origin, 0);
}

static void it_is_complete_when_the_whole_meta_group_has_answered(void **state)
{
    (void)state;
    varz(FROM("A", "rg1") "{}}");
    jsz(FROM("A", "rg1") "{\"meta_cluster\":{\"cluster_size\":2}}}");
    assert_int_equal(discovery_missing_servers(found), 1);
    assert_false(config_ask_is_complete(found));
    jsz(FROM("B", "rg2") "{\"meta_cluster\":{\"cluster_size\":2}}}");
    assert_false(config_ask_is_complete(found));
    varz(FROM("B", "rg2") "{}}");
    assert_true(config_ask_is_complete(found));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(varz_gives_urls_and_the_clusters_of_the_gateway_settings),
        TEST(without_connect_urls_the_listen_address_counts),
        TEST(what_is_no_reply_of_a_cluster_is_left_out),
        TEST(jsz_gives_accounts_mirrors_and_the_lock),
        TEST(it_is_complete_when_the_whole_meta_group_has_answered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
