/*
 * test_discovery_domains.c - from the replies of two JetStream domains to their configuration.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/config.h"
#include "discovery/discovery_decode.h"
#include "discovery/discovery_domains.h"
#include "farshore/base/text.h"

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
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
