/*
 * test_decode_peers.c - what LEAFZ, ROUTEZ, GATEWAYZ and VARZ say about a server's connections to others.
 */
#include "feeds/decode/decode.h"

#include <string.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/events/event_codec.h"

#include "support/cmocka_all.h"

#define REPLY(data)                                                                                \
    "{\"server\":{\"name\":\"n1\",\"id\":\"N1\",\"cluster\":\"rg1\",\"domain\":\"hub\","           \
    "\"jetstream\":true},\"data\":" data "}"

static void put_line(void *context, const struct event *event)
{
    event_encode(event, context);
}

static bool is_server(void *context, const char *name)
{
    (void)context;
    return strcmp(name, "known") == 0 || strcmp(name, "N2") == 0;
}

static bool decodes_to(enum ask_kind kind, const char *reply, const char *part)
{
    struct strbuf lines;
    struct decode_result result;
    const struct decode_context context = {
        .kind = kind, .is_server = is_server, .lists_peers = true};
    strbuf_init(&lines, alloc_heap());
    decode_reply(reply, strlen(reply), &context, &(struct event_sink){&lines, put_line}, &result);
    bool has_part = strstr(lines.text, part) != NULL;
    strbuf_destroy(&lines);
    return has_part;
}

static void leaf_connections_are_summed_by_server_and_strangers_are_counted(void **state)
{
    static const char reply[] =
        REPLY("{\"leafs\":[{\"name\":\"known\",\"is_spoke\":true,\"rtt\":\"2ms\",\"in_msgs\":3},"
              "{\"name\":\"till-7\"},{\"name\":\"known\",\"in_msgs\":4,\"out_msgs\":1}]}");
    (void)state;
    assert_true(decodes_to(ASK_LEAF_NODES, reply,
                           "\"is_spoke\":true,\"rtt_ns\":2000000,\"in_msgs\":7,\"out_msgs\":1,"));
    assert_true(decodes_to(ASK_LEAF_NODES, reply, "\"links\":1,\"unknown\":1}"));
    assert_true(
        decodes_to(ASK_LEAF_NODES, REPLY("{\"leafs\":null}"), "\"links\":0,\"unknown\":0}"));
}

static void a_route_without_a_name_is_known_by_its_id(void **state)
{
    (void)state;
    assert_true(decodes_to(ASK_ROUTES, REPLY("{\"routes\":[{\"remote_id\":\"N2\"}]}"),
                           "\"peer_id\":\"N2\",\"is_route\":true"));
}

static void a_reply_that_breaks_off_takes_no_link_down(void **state)
{
    (void)state;
    assert_false(decodes_to(ASK_LEAF_NODES, REPLY("{\"leafs\":[{\"name\":"), "peer_links"));
}

static void varz_says_what_a_server_is_configured_to_join(void **state)
{
    (void)state;
    assert_true(decodes_to(
        ASK_VARS, REPLY("{\"cluster\":{},\"gateway\":{},\"leaf\":{\"remotes\":[{},{}]}}"),
        "\"domain\":\"hub\",\"has_jetstream\":true,\"is_clustered\":false,"
        "\"has_gateway\":false,\"accepts_leaf_nodes\":false,\"leaf_remotes\":2}"));
    assert_true(
        decodes_to(ASK_VARS,
                   REPLY("{\"cluster\":{\"cluster_port\":6222},\"gateway\":{\"port\":7222},"
                         "\"leaf\":{\"port\":7422}}"),
                   "\"is_clustered\":true,\"has_gateway\":true,\"accepts_leaf_nodes\":true"));
}

static void a_leader_names_its_region_and_its_replicas(void **state)
{
    static const char reply[] = REPLY(
        "{\"meta_cluster\":{\"leader\":\"n1\",\"replicas\":[{\"name\":\"n2\",\"lag\":9}]},"
        "\"account_details\":[{\"name\":\"APP\",\"stream_detail\":[{\"name\":\"S\",\"cluster\":{"
        "\"leader\":\"n1\",\"replicas\":[{\"name\":\"n2\"},{\"name\":\"Server name "
        "unknown\"}]}}]}]}");
    (void)state;
    assert_true(decodes_to(ASK_STREAMS, reply, "\"lag\":9,\"cluster\":\"rg1\""));
    assert_true(decodes_to(ASK_STREAMS, reply, "\"peers\":\"n1 n2 ?\""));
}

static void a_server_without_a_leader_reports_its_rescue_and_an_empty_log(void **state)
{
    static const char meta[] = REPLY(
        "{\"meta_cluster\":{\"cluster_size\":2,\"rescue\":true,\"replicas\":[{\"name\":\"n2\"}]}}");
#define RAFTZ(members) REPLY("{\"SYS\":{\"_meta_\":{" members "}}}")
    (void)state;
    assert_true(decodes_to(ASK_META, meta, "\"is_rescued\":true"));
    assert_true(decodes_to(ASK_META, meta, "\"peer\":\"n2\""));
    assert_true(decodes_to(ASK_META_LOG, RAFTZ("\"pindex\":0"), "\"is_empty\":true"));
    assert_true(decodes_to(ASK_META_LOG, RAFTZ("\"pindex\":43"), "\"is_empty\":false"));
    assert_false(decodes_to(ASK_META_LOG, RAFTZ("\"size\":6"), "is_empty"));
}

static void only_an_outbound_gateway_with_tls_reports_its_version(void **state)
{
    static const char secure[] =
        REPLY("{\"outbound_gateways\":{\"rg2\":{\"connection\":{\"tls_version\":\"1.3\"}}}}");
    static const char plain[] =
        REPLY("{\"outbound_gateways\":{\"rg2\":{\"connection\":{\"out_msgs\":1}}},"
              "\"inbound_gateways\":{\"rg3\":[{\"connection\":{\"tls_version\":\"1.3\"}}]}}");
    (void)state;
    assert_true(decodes_to(ASK_GATEWAYS, secure, "\"remote\":\"rg2\",\"version\":\"1.3\""));
    assert_false(decodes_to(ASK_GATEWAYS, plain, "gateway_tls"));
}

static void a_gateway_has_no_round_trip_time_before_its_first_pong(void **state)
{
#define GATEWAY(rtt)                                                                               \
    REPLY("{\"outbound_gateways\":{\"rg2\":{\"connection\":{\"rtt\":\"" rtt "\"}}}}")
    (void)state;
    assert_true(decodes_to(ASK_GATEWAYS, GATEWAY("0s"), "\"rtt_ns\":-1"));
    assert_true(decodes_to(ASK_GATEWAYS, GATEWAY("2ms"), "\"rtt_ns\":2000000"));
#undef GATEWAY
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_gateway_has_no_round_trip_time_before_its_first_pong),
        cmocka_unit_test(leaf_connections_are_summed_by_server_and_strangers_are_counted),
        cmocka_unit_test(a_route_without_a_name_is_known_by_its_id),
        cmocka_unit_test(a_reply_that_breaks_off_takes_no_link_down),
        cmocka_unit_test(varz_says_what_a_server_is_configured_to_join),
        cmocka_unit_test(a_leader_names_its_region_and_its_replicas),
        cmocka_unit_test(a_server_without_a_leader_reports_its_rescue_and_an_empty_log),
        cmocka_unit_test(only_an_outbound_gateway_with_tls_reports_its_version),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
