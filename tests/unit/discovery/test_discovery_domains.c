/*
 * test_discovery_domains.c - from the replies of two JetStream domains to their configuration.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "discovery/discovery_decode.h"
#include "discovery/discovery_domains.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/discovery/discovery_edges.h"

#define LEAF "`leaf`:{`port`:7422}"
#define ORIGIN "{`name`:`A`}"
#define MIRROR_OF(domain)                                                                          \
    "{`name`:`A`,`config`:{`mirror`:{`name`:`A`,`external`:{`api`:`$JS." domain ".API`}}}}"

static struct discovery *found;
static struct strbuf out;
static struct config config;

static int begin(void **state)
{
    (void)state;
    found = calloc(1, sizeof(*found));
    strbuf_init(&out, alloc_heap());
    config = (struct config){0};
    return found != NULL ? 0 : -1;
}

static int end(void **state)
{
    (void)state;
    config_destroy(&config);
    strbuf_destroy(&out);
    discovery_free(found);
    return 0;
}

/* The server's id is its domain. JSON is written with ` for ". */
static const char *reply(const char *domain, const char *cluster, const char *data)
{
    static char text[1024];
    (void)snprintf(text, sizeof(text),
                   "{`server`:{`id`:`%s`,`name`:`n1`,`domain`:`%s`,`cluster`:`%s`},`data`:{%s}}",
                   domain, domain, cluster, data);
    for (char *at = strchr(text, '`'); at != NULL; at = strchr(at, '`')) {
        *at = '"';
    }
    return text;
}

static struct discovery_login *add_login(const char *context, const char *domain, const char *key)
{
    struct discovery_login *login = &found->logins[found->login_count++];
    login->source.context = context;
    text_copy(login->label, sizeof(login->label), context);
    text_copy(login->server_id, sizeof(login->server_id), domain);
    text_copy(login->domain, sizeof(login->domain), domain);
    text_copy(login->account.key, sizeof(login->account.key), key);
    assert_true(discovery_add_url(&login->urls, "nats://192.0.2.9:4222"));
    return login;
}

static void add_system(const char *context, const char *domain, const char *cluster,
                       const char *data)
{
    struct jsz_reply varz;
    struct discovery_login *login = add_login(context, domain, context);
    login->can_monitor = true;
    text_copy(login->cluster, sizeof(login->cluster), cluster);
    text_copy(login->system_account, sizeof(login->system_account), context);
    assert_true(jsz_decode_reply(json_span_text(reply(domain, cluster, data)), &varz));
    discovery_take_own_varz(found, &varz);
}

static void add_streams(const char *domain, const char *key, const char *name, const char *streams)
{
    char data[512];
    (void)snprintf(data, sizeof(data),
                   "`account_details`:[{`id`:`%s`,`name`:`%s`,`stream_detail`:[%s]}]", key, name,
                   streams);
    const char *text = reply(domain, "", data);
    config_ask_take_jsz(found, text, strlen(text));
}

/* Leaves the warnings in `out`. Returns the configuration's regions. */
static const struct config_region *finish(size_t count)
{
    assert_int_equal(discovery_place_logins(found, NULL), ST_OK);
    discovery_assign_roles(found);
    assert_int_equal(discovery_choose_primary(found, NULL), ST_OK);
    discovery_assign_logins(found);
    for (size_t i = 0; i < found->region_count; i++) {
        assert_true(discovery_add_url(&found->regions[i].urls, "nats://192.0.2.9:4222"));
    }
    discovery_put_yaml(found, &out);
    assert_int_equal(discovery_parse(&out, &config), ST_OK);
    assert_int_equal(config.regions.count, count);
    strbuf_reset(&out);
    discovery_put_region_warnings(found, &out);
    discovery_put_account_warnings(found, &out);
    return config.regions.rows;
}

static const char *first_app(const struct config_region *region)
{
    const struct config_login *logins = region->nats.operator_login.app.rows;
    return logins[0].context;
}

/* The cluster "rg2" in the domain Z has the origins, and the single server of B the mirrors. */
static void add_pair(void)
{
    add_system("sys-b", "B", "n1", LEAF);
    add_system("sys-z", "Z", "rg2", LEAF);
    discovery_choose_topology(found);
    add_streams("B", "KEY_B", "SHOP", MIRROR_OF("Z"));
    add_streams("Z", "KEY_Z", "SHOP", ORIGIN);
    add_login("app-b", "B", "KEY_B");
    add_login("app-z", "Z", "KEY_Z");
}

static void each_domain_gets_its_own_logins_and_the_mirrors_give_the_roles(void **state)
{
    (void)state;
    add_pair();
    const struct config_region *regions = finish(2);
    assert_string_equal(regions[0].name, "rg2");
    assert_string_equal(regions[0].domain, "Z");
    assert_int_equal(regions[0].role, ROLE_PRIMARY);
    assert_string_equal(regions[0].nats.view.context, "sys-z");
    assert_string_equal(first_app(&regions[0]), "app-z");
    assert_string_equal(regions[1].name, "B");
    assert_string_equal(regions[1].nats.operator_login.sys.context, "sys-b");
    assert_string_equal(first_app(&regions[1]), "app-b");
    assert_string_equal(out.text, "");
}

static void the_option_overrules_the_mirrors(void **state)
{
    (void)state;
    add_pair();
    found->wanted_primary = "B";
    const struct config_region *regions = finish(2);
    assert_string_equal(regions[0].domain, "B");
    assert_int_equal(regions[1].role, ROLE_STANDBY);
    found->wanted_primary = "C";
    assert_int_equal(discovery_choose_primary(found, NULL), ST_INVALID);
}

static void a_third_hub_is_left_out_and_an_account_without_a_twin_is_named(void **state)
{
    (void)state;
    add_system("sys-hub", "A", "hub", LEAF);
    add_pair();
    add_streams("A", "KEY_HUB", "HUB", "");
    add_login("logs-z", "Z", "LOGS");
    assert_string_equal(finish(2)[0].domain, "Z");
    assert_int_equal(found->logins[0].use, DISCOVERY_OUTSIDE);
    assert_non_null(strstr(out.text, "account LOGS has a context in rg2, but B has none"));
}

static void one_region_alone_gets_no_domain_and_names_the_other(void **state)
{
    (void)state;
    add_system("sys-b", "B", "", LEAF);
    discovery_choose_topology(found);
    add_streams("B", "SHOP", "SHOP", MIRROR_OF("Z"));
    assert_null(finish(1)[0].domain);
    assert_non_null(strstr(out.text, "add contexts of the JetStream domain Z"));
}

static void contexts_that_do_not_connect_are_of_the_domain_that_the_mirrors_name(void **state)
{
    (void)state;
    add_system("sys-b", "B", "", LEAF);
    discovery_choose_topology(found);
    add_streams("B", "SHOP", "SHOP", MIRROR_OF("Z"));
    add_login("app-b", "B", "SHOP");
    add_login("sys-z", "", "")->is_rerouted = true;
    const struct config_region *regions = finish(2);
    assert_string_equal(regions[0].domain, "Z");
    assert_int_equal(regions[0].role, ROLE_PRIMARY);
    assert_non_null(strstr(out.text, "Z does not answer"));
}

static void a_domain_without_a_system_login_is_an_error(void **state)
{
    (void)state;
    add_system("sys-b", "B", "", LEAF);
    discovery_choose_topology(found);
    add_login("app-z", "Z", "SHOP");
    assert_int_equal(discovery_place_logins(found, NULL), ST_NOT_FOUND);
}

static void a_gateway_or_no_leaf_node_means_one_jetstream(void **state)
{
    (void)state;
    add_system("plain", "A", "rg1", "`leaf`:{}");
    assert_int_equal(found->region_count, 0);
    add_system("edge", "B", "", LEAF);
    add_system("core", "C", "rg2", LEAF ",`gateway`:{`name`:`rg2`}");
    discovery_choose_topology(found);
    assert_false(found->is_by_domain);
    assert_int_equal(found->region_count, 0);
}

/* ---- edges ---- */

#define GATEWAY ",`gateway`:{`name`:`x`}"
#define REMOTES ",`leaf`:{`remotes`:[{}]}"

/* Both replies of a server with one stream, in a meta group of meta_size. */
static void answer(const char *id, const char *cluster, const char *domain, const char *varz,
                   int meta_size)
{
    char text[1024];
    (void)snprintf(text, sizeof(text),
                   "{`server`:{`id`:`%s`,`name`:`%s`,`domain`:`%s`,`cluster`:`%s`},`data`:{"
                   "`server_id`:`%s`,`meta_cluster`:{`cluster_size`:%d},`account_details`:[{`id`:"
                   "`SHOP`,`stream_detail`:[{`name`:`%s`}]}]%s}}",
                   id, id, domain, cluster, id, meta_size, id, varz);
    for (char *at = strchr(text, '`'); at != NULL; at = strchr(at, '`')) {
        *at = '"';
    }
    config_ask_take_varz(found, text, strlen(text));
    config_ask_take_jsz(found, text, strlen(text));
}

static const char *summary(void)
{
    strbuf_reset(&out);
    discovery_put_summary(found, &out);
    discovery_put_region_warnings(found, &out);
    return out.text;
}

static void add_super_cluster(const char *other_domain, int meta_size)
{
    add_system("sys", "hub", "rg1", LEAF GATEWAY);
    discovery_choose_topology(found);
    answer("a", "rg1", "hub", GATEWAY, meta_size);
    answer("b", "rg2", other_domain, GATEWAY, meta_size);
}

static void edges_of_a_super_cluster_are_named_and_count_for_nothing(void **state)
{
    (void)state;
    add_super_cluster("hub", 2);
    add_login("app", "till", "SHOP");
    answer("till", "", "till", REMOTES, 0);
    answer("s1", "shop", "shop", REMOTES, 9);
    answer("s2", "shop", "shop", "", 9);
    answer("p1", "plant", "plant", REMOTES GATEWAY, 9);
    assert_int_equal(found->region_count, 2);
    assert_int_equal(found->stream_count, 2);
    assert_true(config_ask_is_complete(found));
    assert_true(!found->logins[0].is_at_edge && found->logins[1].is_at_edge);
    discovery_assign_roles(found);
    assert_non_null(strstr(summary(), "left out: plant, shop, till\nLogins"));
    assert_null(strstr(out.text, "different JetStream domains"));
}

static void more_edges_than_regions_displace_no_region(void **state)
{
    (void)state;
    add_super_cluster("hub", 3);
    for (int i = 2 * CONFIG_MAX_REGIONS; i >= 0; i--) {
        char name[16];
        (void)snprintf(name, sizeof(name), "e%02d", i);
        answer(name, name, name, REMOTES, 0);
    }
    answer("z", "z", "z", REMOTES, 0);
    answer("c", "rg3", "hub", GATEWAY, 3);
    assert_int_equal(found->region_count, 3);
    discovery_assign_roles(found);
    assert_non_null(strstr(summary(), ": e00, e01, "));
    assert_non_null(strstr(out.text, "e09, and more\n"));
}

static void an_edge_in_the_meta_group_is_no_missing_server(void **state)
{
    (void)state;
    add_super_cluster("hub", 3);
    answer("other", "other", "other", REMOTES, 1);
    assert_int_equal(discovery_missing_servers(found), 1);
    answer("edge", "edge", "hub", REMOTES, 3);
    assert_int_equal(found->region_count, 2);
    assert_int_equal(discovery_missing_servers(found), 0);
}

static void an_edge_of_a_single_cluster_is_no_standby(void **state)
{
    (void)state;
    add_system("sys", "", "rg1", LEAF);
    discovery_choose_topology(found);
    answer("edge", "edge", "edge", REMOTES, 0);
    answer("a", "rg1", "", "", 1);
    assert_int_equal(found->region_count, 1);
    discovery_assign_roles(found);
    assert_non_null(strstr(summary(), ": edge\nIf one of them is your other region"));
}

static void an_edge_beside_a_pair_of_domains_is_named(void **state)
{
    (void)state;
    add_pair();
    answer("B", "B", "B", REMOTES, 0);
    answer("edge", "edge", "edge", REMOTES, 0);
    assert_string_equal(finish(2)[1].domain, "B");
    assert_non_null(strstr(summary(), "left out: edge\nLogins"));
}

#define LISTENER "," LEAF
#define DIALS "`leaf`:{`remotes`:[{}]}"

/* A domain that a login reaches, with these streams. */
static void add_domain(const char *domain, const char *varz, size_t servers, const char *streams)
{
    char data[128];
    add_system(domain, domain, servers > 1 ? domain : "n1", varz + 1);
    discovery_choose_topology(found);
    (void)snprintf(data, sizeof(data), "`server_id`:`%s`%s", domain, varz);
    const char *text = reply(domain, domain, data);
    config_ask_take_varz(found, text, strlen(text));
    add_streams(domain, "SHOP", "SHOP", streams);
    discovery_find_domain(found, domain)->servers = servers;
}

static void a_single_leaf_node_beside_a_cluster_is_an_edge(void **state)
{
    (void)state;
    add_domain("hub", LISTENER, 3, ORIGIN);
    add_domain("shop", REMOTES, 1, MIRROR_OF("hub"));
    assert_string_equal(finish(1)[0].name, "hub");
    assert_non_null(strstr(summary(), "left out: shop\nIf one of them is your standby"));
    assert_non_null(strstr(out.text, "shop: left out, because it reaches an edge"));
}

static void the_option_makes_it_the_standby(void **state)
{
    (void)state;
    found->wanted_primary = "hub";
    add_domain("hub", LISTENER, 3, ORIGIN);
    add_domain("dr", REMOTES, 1, MIRROR_OF("hub"));
    assert_string_equal(finish(2)[1].name, "dr");
}

static void so_do_the_buckets(void **state)
{
    (void)state;
    add_domain("hub", LISTENER, 3, ORIGIN);
    add_domain("dr", REMOTES, 1, "{`name`:`KV_FARSHORE_STATE`}");
    assert_string_equal(finish(2)[1].name, "dr");
}

static void a_leaf_cluster_is_a_region_and_an_edge_with_mirrors_does_not_displace_it(void **state)
{
    (void)state;
    add_domain("a-shop", REMOTES, 1, MIRROR_OF("hub"));
    add_domain("hub", LISTENER, 3, ORIGIN);
    add_domain("west", REMOTES, 3, "");
    assert_string_equal(finish(2)[1].name, "west");
    assert_non_null(strstr(summary(), "left out: a-shop\n"));
}

static void an_edge_alone_is_refused(void **state)
{
    (void)state;
    add_domain("shop", REMOTES, 3, ORIGIN);
    assert_int_equal(discovery_refuse_lone_edge(found, NULL), ST_OK);
    answer("a", "rg1", "hub", GATEWAY, 0);
    assert_int_equal(discovery_refuse_lone_edge(found, NULL), ST_INVALID);
}

static void an_edge_that_shares_no_system_account_is_known_by_its_own_reply(void **state)
{
    (void)state;
    add_system("sys", "hub", "rg1", "`gateway`:{`name`:`rg1`}");
    add_system("sys-shop", "shop", "n1", DIALS);
    discovery_choose_topology(found);
    assert_true(!found->logins[0].is_at_edge && found->logins[1].is_at_edge);
}

static void a_domain_for_each_cluster_behind_gateways_is_a_warning(void **state)
{
    (void)state;
    add_super_cluster("rg2", 2);
    assert_int_equal(found->region_count, 2);
    discovery_assign_roles(found);
    assert_non_null(strstr(summary(), "different JetStream domains: set the same"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_domain_gets_its_own_logins_and_the_mirrors_give_the_roles),
        TEST(the_option_overrules_the_mirrors),
        TEST(a_third_hub_is_left_out_and_an_account_without_a_twin_is_named),
        TEST(one_region_alone_gets_no_domain_and_names_the_other),
        TEST(contexts_that_do_not_connect_are_of_the_domain_that_the_mirrors_name),
        TEST(a_domain_without_a_system_login_is_an_error),
        TEST(a_gateway_or_no_leaf_node_means_one_jetstream),
        TEST(edges_of_a_super_cluster_are_named_and_count_for_nothing),
        TEST(more_edges_than_regions_displace_no_region),
        TEST(an_edge_in_the_meta_group_is_no_missing_server),
        TEST(an_edge_of_a_single_cluster_is_no_standby),
        TEST(an_edge_beside_a_pair_of_domains_is_named),
        TEST(a_single_leaf_node_beside_a_cluster_is_an_edge),
        TEST(the_option_makes_it_the_standby),
        TEST(so_do_the_buckets),
        TEST(a_leaf_cluster_is_a_region_and_an_edge_with_mirrors_does_not_displace_it),
        TEST(an_edge_alone_is_refused),
        TEST(an_edge_that_shares_no_system_account_is_known_by_its_own_reply),
        TEST(a_domain_for_each_cluster_behind_gateways_is_a_warning),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
