/*
 * test_discovery.c - roles, the order of the logins, and the configuration that discovery writes.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "discovery/discovery_decode.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/discovery/discovery.h"

#define ORIGIN(name) "{\"name\":\"" name "\"}"
#define MIRROR(of) "{\"name\":\"" of "_DR\",\"config\":{\"mirror\":{\"name\":\"" of "\"}}}"
#define ACCOUNT(name, streams)                                                                     \
    "{\"name\":\"" name "\",\"id\":\"KEY_" name "\",\"stream_detail\":[" streams "]}"
#define SHOP(streams) ACCOUNT("SHOP", streams)

static struct discovery *found;
static struct config config;
static struct strbuf text;
static unsigned meta_size;

static void add_login(const char *context, const char *key)
{
    struct discovery_login *login = &found->logins[found->login_count++];
    login->source.context = context;
    login->can_monitor = strcmp(key, "KEY_SYS") == 0;
    snprintf(login->label, sizeof(login->label), "context %s", context);
    text_copy(login->account.key, sizeof(login->account.key), key);
}

static int begin(void **state)
{
    (void)state;
    found = calloc(1, sizeof(*found));
    if (found == NULL) {
        return -1;
    }
    meta_size = 7;
    text_copy(found->system_account, sizeof(found->system_account), "KEY_SYS");
    add_login("sys", "KEY_SYS");
    strbuf_init(&text, alloc_heap());
    return 0;
}

static int end(void **state)
{
    (void)state;
    discovery_free(found);
    config_destroy(&config);
    strbuf_destroy(&text);
    return 0;
}

/* A region that answers. Each of its servers has a replica of every stream. */
static void add_region(const char *name, unsigned servers, const char *accounts)
{
    char reply[2048];
    for (unsigned i = 0; i < servers; i++) {
        int length =
            snprintf(reply, sizeof(reply),
                     "{\"server\":{\"id\":\"%s%u\",\"cluster\":\"%s\"},\"data\":{"
                     "\"meta_cluster\":{\"cluster_size\":%u},\"config\":{\"max_storage\":1},"
                     "\"account_details\":[%s]}}",
                     name, i, name, meta_size, accounts);
        config_ask_take_jsz(found, reply, (size_t)length);
    }
    assert_true(discovery_add_url(&found->regions[found->region_count - 1].urls, "nats://h:1"));
}

static void add_dead_region(const char *name, size_t gateway_urls)
{
    struct discovery_region *region = &found->regions[found->region_count++];
    text_copy(region->name, sizeof(region->name), name);
    region->gateway_urls = gateway_urls;
}

/* The roles as the written file has them, with a "?" after each guess. */
static void assert_roles(const char *expected)
{
    discovery_assign_roles(found);
    discovery_assign_logins(found);
    discovery_put_yaml(found, &text);
    assert_int_equal(discovery_parse(&text, &config), ST_OK);
    strbuf_reset(&text);
    const struct config_region *rows = config.regions.rows;
    const struct discovery_region *region = NULL;
    for (size_t i = 0; i < config.regions.count; i++) {
        region = discovery_next_region(found, region);
        strbuf_printf(&text, "%s%s=%s%s", i > 0 ? " " : "", rows[i].name,
                      name_of(&names_region_role, rows[i].role), region->is_guess ? "?" : "");
    }
    assert_string_equal(text.text, expected);
    strbuf_reset(&text);
    discovery_put_region_warnings(found, &text);
    discovery_put_account_warnings(found, &text);
}

static void the_buckets_go_to_an_account_with_space_unless_they_exist(void **state)
{
    (void)state;
    add_login("a", "KEY_A");
    add_login("b", "KEY_B");
    add_region("east", 3, ACCOUNT("A", ORIGIN("X")) "," ACCOUNT("B", ORIGIN("Y")));
    add_region("west", 3, ACCOUNT("A", MIRROR("X")));
    discovery_assign_roles(found);
    static const struct {
        const char *info;
        size_t first;
    } cases[] = {{"{\"limits\":{\"max_storage\":1000000000}}", 1},
                 {"{\"limits\":{\"max_storage\":1000000000},\"reserved_storage\":300000000}", 2},
                 {"{\"limits\":{\"max_storage\":1000000000},\"storage\":990000000}", 2},
                 {"{\"limits\":{\"max_streams\":4},\"streams\":2}", 2},
                 {"{\"tiers\":{\"R1\":{\"limits\":{\"max_storage\":-1}}}}", 2}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        discovery_take_limits(&found->logins[1], json_span_text(cases[i].info));
        discovery_assign_logins(found);
        assert_int_equal(found->order[1], cases[i].first);
    }
    found->accounts[0].has_lock = true;
    discovery_assign_logins(found);
    assert_int_equal(found->order[1], 1);
}

static void the_account_farshore_gets_the_buckets_unless_they_exist(void **state)
{
    (void)state;
    add_login("a", "KEY_A");
    add_login("own", "FARSHORE");
    add_region("east", 3, ACCOUNT("A", ORIGIN("X")));
    add_region("west", 3, ACCOUNT("A", MIRROR("X")));
    discovery_assign_roles(found);
    discovery_assign_logins(found);
    assert_int_equal(found->order[1], 2);
    found->accounts[0].has_lock = true;
    discovery_assign_logins(found);
    assert_int_equal(found->order[1], 1);
}

static void roles_follow_origins_and_mirrors(void **state)
{
    (void)state;
    add_region("a", 1, "");
    add_region("b", 3, SHOP(MIRROR("X") "," ORIGIN("LOCAL1") "," ORIGIN("LOCAL2")));
    add_region("c", 3, SHOP(ORIGIN("X") "," ORIGIN("Y")));
    assert_roles("c=primary b=standby a=arbiter");
    assert_null(config.lock.region);
    assert_non_null(strstr(text.text, "account SHOP has 5 streams but no context"));
}

static void tail_mirrors_are_no_application_streams(void **state)
{
    (void)state;
    add_region("a", 1, SHOP(ORIGIN("X") "," ORIGIN("FARSHORE_TAIL_X")));
    add_region("b", 1, SHOP(MIRROR("X")));
    assert_roles("a=primary b=standby");
    assert_int_equal(found->regions[0].origins, 1);
    assert_true(config.failover.keeps_names);
}

static void one_server_before_2_10_turns_keep_names_off(void **state)
{
    const char *old =
        "{\"server\":{\"id\":\"old\",\"cluster\":\"a\",\"ver\":\"2.9.25\"},\"data\":{}}";
    (void)state;
    add_region("a", 1, SHOP(ORIGIN("X")));
    add_region("b", 1, SHOP(MIRROR("X")));
    config_ask_take_jsz(found, old, strlen(old));
    assert_roles("a=primary b=standby");
    assert_false(config.failover.keeps_names);
    discovery_put_yaml(found, &text);
    assert_non_null(strstr(text.text, "needs nats-server 2.10; a server runs \"2.9.25\"\n"));
}

static void a_dead_region_has_the_origins_that_are_nowhere_else(void **state)
{
    (void)state;
    add_region("a", 1, ACCOUNT("OTHER", ""));
    add_region("b", 3, SHOP(MIRROR("X")) "," ACCOUNT("OTHER", ORIGIN("X")));
    add_dead_region("c", 1);
    assert_roles("c=primary b=standby a=arbiter");
    assert_false(config_region_has_urls(config.regions.rows));
}

static void of_two_dead_regions_the_larger_is_the_primary(void **state)
{
    (void)state;
    add_dead_region("a", 1);
    add_region("b", 3, SHOP(MIRROR("X")));
    add_dead_region("c", 3);
    assert_roles("c=primary b=standby a=arbiter?");
}

static void of_two_dead_regions_of_one_size_it_is_a_guess(void **state)
{
    (void)state;
    add_dead_region("c", 1);
    add_region("b", 3, SHOP(MIRROR("X")));
    add_dead_region("a", 1);
    assert_roles("a=primary? b=standby c=arbiter?");
}

static void a_dead_standby_is_not_taken_for_the_arbiter(void **state)
{
    (void)state;
    add_region("a", 1, "");
    add_dead_region("b", 1); /* one load balancer; the meta group misses three servers */
    add_region("c", 3, SHOP(ORIGIN("X")));
    assert_roles("c=primary? b=standby? a=arbiter");
}

static void without_mirrors_the_standby_is_a_guess(void **state)
{
    (void)state;
    add_region("a", 1, "");
    add_region("b", 3, "");
    add_region("c", 3, SHOP(ORIGIN("X")));
    assert_roles("c=primary b=standby? a=arbiter");
    assert_non_null(strstr(text.text, "the role standby of b is a guess"));
}

static void without_streams_the_lock_marks_the_standby(void **state)
{
    (void)state;
    add_region("a", 1, "");
    add_region("b", 3, SHOP(ORIGIN("KV_FARSHORE_LOCK")));
    add_region("c", 3, "");
    assert_roles("c=primary? b=standby? a=arbiter");
    assert_non_null(strstr(text.text, "account SHOP has farshore's lock bucket but no context"));
}

static void mirrors_in_both_directions_make_a_guess(void **state)
{
    (void)state;
    add_region("a", 3, SHOP(MIRROR("X") "," MIRROR("Y") "," ORIGIN("Z")));
    add_region("b", 3, SHOP(ORIGIN("X") "," ORIGIN("Y") "," MIRROR("Z")));
    add_region("c", 1, SHOP(ORIGIN("W")));
    assert_roles("b=primary? a=standby? c=standby?");
    assert_string_equal(config.lock.region, "a");
}

static void a_dead_cluster_without_a_name_is_reported(void **state)
{
    (void)state;
    add_region("a", 1, "");
    add_region("b", 3, SHOP(MIRROR("X")));
    assert_roles("b=standby? a=arbiter");
    assert_non_null(strstr(text.text, "no answer from 3 of the 7 servers"));
}

static void the_account_of_the_lock_is_first_and_each_account_is_listed_once(void **state)
{
    (void)state;
    add_login("sys2", "KEY_SYS");
    add_login("empty", "KEY_A");
    add_login("shop1", "KEY_SHOP");
    add_login("shop2", "KEY_SHOP");
    add_login("bills", "KEY_BILLS");
    add_login("zoo", "KEY_ZOO");
    add_region("a", 3,
               SHOP(ORIGIN("X")) "," ACCOUNT("BILLS", ORIGIN("X")) "," ACCOUNT(
                   "ZOO", ORIGIN("KV_FARSHORE_LOCK")));
    assert_roles("a=primary");
    static const char *const expected[] = {"zoo", "bills", "shop1", "empty"};
    const struct config_login *apps = config.nats.operator_login.app.rows;
    const struct config_login *observe = config.nats.observe.rows;
    assert_int_equal(config.nats.operator_login.app.count, 4);
    for (size_t i = 0; i < 4; i++) {
        assert_string_equal(apps[i].context, expected[i]);
        assert_string_equal(observe[i].context, expected[i]);
    }
    assert_string_equal(config.nats.view.context, "sys");
    assert_string_equal(config.nats.operator_login.sys.context, "sys");
    assert_string_equal(config.lock.region, "a");
}

static void names_from_outside_stay_text(void **state)
{
    (void)state;
    static const char context[] = "a\"}, {b: #c";
    add_login(context, "KEY_x\xe2\x80\xa8version: 2\xef\xbf\xbf");
    add_region("null", 1, "");
    assert_roles("null=primary");
    assert_int_equal(config.nats.operator_login.app.count, 1);
    assert_string_equal(config_first_login(&config.nats.operator_login.app)->context, context);
}

static void advertised_urls_keep_the_tls_of_the_given_ones(void **state)
{
    (void)state;
    struct discovery_urls *given = &found->logins[0].urls;
    struct discovery_urls *advertised = &found->regions[0].advertised;
    assert_true(discovery_add_url(advertised, "nats://b:1"));
    assert_true(discovery_add_url(given, "nats://a:1"));
    discovery_keep_tls(advertised, given);
    assert_string_equal(advertised->rows[0], "nats://b:1");
    assert_true(discovery_add_url(given, "tls://a:2"));
    discovery_keep_tls(advertised, given);
    assert_string_equal(advertised->rows[0], "tls://b:1");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(roles_follow_origins_and_mirrors),
        TEST(the_account_farshore_gets_the_buckets_unless_they_exist),
        TEST(the_buckets_go_to_an_account_with_space_unless_they_exist),
        TEST(tail_mirrors_are_no_application_streams),
        TEST(one_server_before_2_10_turns_keep_names_off),
        TEST(a_dead_region_has_the_origins_that_are_nowhere_else),
        TEST(of_two_dead_regions_the_larger_is_the_primary),
        TEST(of_two_dead_regions_of_one_size_it_is_a_guess),
        TEST(a_dead_standby_is_not_taken_for_the_arbiter),
        TEST(without_mirrors_the_standby_is_a_guess),
        TEST(without_streams_the_lock_marks_the_standby),
        TEST(mirrors_in_both_directions_make_a_guess),
        TEST(a_dead_cluster_without_a_name_is_reported),
        TEST(the_account_of_the_lock_is_first_and_each_account_is_listed_once),
        TEST(names_from_outside_stay_text),
        TEST(advertised_urls_keep_the_tls_of_the_given_ones),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
