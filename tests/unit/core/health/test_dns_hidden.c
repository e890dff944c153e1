/*
 * test_dns_hidden.c - records whose DNS answers show only a part of their values, or none.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "support/core/answers_world.h"

#define ALSO_ONE "192.0.2.11"
#define BOTH ONE " " ALSO_ONE
#define PROXY "203.0.113.1"
#define PAGE "https://api.example.org/"

static void api(const char *values, struct evt_dns_answer answer)
{
    answer.name = NAME;
    answer.kind = "A";
    answer.role = DNS_ROLE_PROVIDER;
    answer.server = "main";
    answer.outcome = values[0] != '\0' ? DNS_ANSWER_OK : DNS_ANSWER_NODATA;
    answer.values = values;
    answer.ttl_s = 60;
    world_post(&world, &(struct event){.type = EVT_DNS_ANSWER, .u.dns_answer = answer});
}

static void declare(struct evt_dns_record flags)
{
    flags.name = NAME;
    flags.kind = "A";
    flags.region = "rg2";
    flags.values = TWO;
    flags.provider = "main";
    world_post(&world, &(struct event){.type = EVT_DNS_RECORD, .u.dns_record = flags});
}

static struct dns_servers_view servers(const char *values, bool is_weighted)
{
    struct dns_servers_view view;
    view_dns_servers(world.model, &(struct dns_wanted){NAME, "A", values, is_weighted}, 1, &view);
    return view;
}

static void a_flattened_cname_is_unknown_without_the_api(void **state)
{
    (void)state;
    zone(NS1, DNS_FLATTENED);
    cache(DNS_FLATTENED, 20);
    leads(DNS_UNKNOWN, "none", SEV_UNKNOWN);
    assert_string_equal(record().values, "");
    assert_non_null(strstr(record().remark, "only the provider's API"));
    assert_true(servers(TWO, false).reported == 0 && servers(TWO, false).has_flattened);
    api("", (struct evt_dns_answer){0});
    leads(DNS_UNKNOWN, "none", SEV_UNKNOWN);
    assert_non_null(strstr(record().remark, "has no such record"));
}

static void the_api_shows_where_a_flattened_cname_points(void **state)
{
    (void)state;
    struct dns_answer_view answer;
    zone(NS1, DNS_FLATTENED);
    api(ONE, (struct evt_dns_answer){0});
    leads(DNS_PRIMARY, "rg1", SEV_OK);
    assert_string_equal(record().values, ONE);
    assert_string_equal(record().note, "");
    view_dns_answer(world.model, 0, 1, &answer);
    assert_true(answer.role == DNS_ROLE_PROVIDER && !answer.is_old);
    api(TWO, (struct evt_dns_answer){0});
    leads(DNS_STANDBY, "rg2", SEV_WARN);
    assert_true(record().old_gone_ns > 59 * NS_PER_S);
    answer_with(DNS_ROLE_AUTH, NS1, DNS_ANSWER_NXDOMAIN, NULL, 60, 0);
    leads(DNS_EMPTY, "none", SEV_CRIT);
}

static void a_proxied_record_is_judged_by_its_page_and_else_by_the_api(void **state)
{
    (void)state;
    zone(NS1, PROXY);
    api(ONE, (struct evt_dns_answer){.is_proxied = true});
    leads(DNS_PRIMARY, "rg1", SEV_OK);
    world_post(&world, &(struct event){.type = EVT_DNS_ANSWER,
                                       .u.dns_answer = {.name = NAME,
                                                        .kind = "A",
                                                        .role = DNS_ROLE_HTTP,
                                                        .server = PAGE,
                                                        .values = "",
                                                        .region = "rg2"}});
    leads(DNS_STANDBY, "rg2", SEV_WARN);
    fails(DNS_ROLE_HTTP, PAGE, DNS_ANSWER_ERROR); /* the proxy's own error page */
    leads(DNS_PRIMARY, "rg1", SEV_OK);
}

static void any_weighted_record_of_a_region_is_a_right_answer(void **state)
{
    (void)state;
    declare((struct evt_dns_record){.may_be_weighted = true});
    zone(NS1, ONE);
    zone(NS2, ALSO_ONE);
    cache(ALSO_ONE, 20);
    zone(NS1, ALSO_ONE);
    zone(NS2, ONE);
    leads(DNS_PRIMARY, "rg1", SEV_OK);
    assert_true(record().auth_agree == 2 && record().cache_agree == 1);
    assert_int_equal(record().old_gone_ns, 0);
    assert_false(world_has_change(&world, ONE " -> "));
    api(BOTH, (struct evt_dns_answer){.is_weighted = true});
    assert_string_equal(record().note, "");
    assert_int_equal(servers(BOTH, true).agree, 2);
    assert_int_equal(servers(BOTH, false).agree, 0);
    zone(NS2, TWO);
    leads(DNS_MIXED, "none", SEV_WARN);
    assert_int_equal(servers(BOTH, true).agree, 1);
}

static void a_part_of_a_simple_record_differs_from_the_api(void **state)
{
    (void)state;
    declare((struct evt_dns_record){.may_be_weighted = true});
    zone(NS1, ONE);
    api(BOTH, (struct evt_dns_answer){0});
    assert_string_equal(record().note, "the API has " BOTH ", the name servers " ONE);
}

static void a_public_zone_is_not_taken_for_the_private_one(void **state)
{
    (void)state;
    answer_with(DNS_ROLE_AUTH, NS1, DNS_ANSWER_NXDOMAIN, NULL, 60, 0);
    zone(NS2, PROXY);
    cache(PROXY, 20);
    api(ONE, (struct evt_dns_answer){.is_private = true});
    leads(DNS_PRIMARY, "rg1", SEV_OK);
    assert_true(record().auth_of == 0 && record().cache_of == 0 && record().ttl_s == 60);
    assert_int_equal(record().old_gone_ns, 0);
    assert_int_equal(view_dns_answers(world.model, 0), 1);
    assert_non_null(strstr(record().remark, "DNS answers are not checked"));
    assert_non_null(strstr(record().note, "set `private: true`"));
    api("", (struct evt_dns_answer){.is_private = true});
    leads(DNS_EMPTY, "none", SEV_CRIT);
}

static void a_private_zone_is_judged_by_its_servers_while_they_answer(void **state)
{
    (void)state;
    declare((struct evt_dns_record){.is_private = true});
    leads(DNS_UNKNOWN, "none", SEV_UNKNOWN);
    assert_non_null(strstr(record().remark, "private zone"));
    declare((struct evt_dns_record){.is_private = true, .has_servers = true});
    zone(NS1, ONE);
    api(TWO, (struct evt_dns_answer){0});
    leads(DNS_PRIMARY, "rg1", SEV_OK);
    world_seconds(&world, 40);
    leads(DNS_STANDBY, "rg2", SEV_WARN);
    assert_int_equal(record().basis, DNS_BASIS_API);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_flattened_cname_is_unknown_without_the_api),
        TEST(the_api_shows_where_a_flattened_cname_points),
        TEST(a_proxied_record_is_judged_by_its_page_and_else_by_the_api),
        TEST(any_weighted_record_of_a_region_is_a_right_answer),
        TEST(a_part_of_a_simple_record_differs_from_the_api),
        TEST(a_public_zone_is_not_taken_for_the_private_one),
        TEST(a_private_zone_is_judged_by_its_servers_while_they_answer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
