/*
 * test_readiness_dns.c - would users follow a failover in time?
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "support/core/ready_world.h"
#include "support/dns_names.h"

#define NAME "api.example.org."

static void put(void *to, struct event event)
{
    world_post(to, &event);
}

static const struct dns_teller teller = {put, &world};

static int begin(void **state)
{
    (void)state;
    ready_world_begin(7);
    dns_configure(&teller, NAME);
    return 0;
}

static int end(void **state)
{
    (void)state;
    ready_world_end();
    return 0;
}

static void a_short_ttl_and_equal_answers_are_go(void **state)
{
    (void)state;
    expect_text("dns", READY_UNKNOWN, "no authoritative server has answered");
    dns_agree(&teller, NAME, DNS_OF_RG1, 60);
    expect_text("dns", READY_GO, "1 of 1 records can be flipped within 60 s");
}

static void a_long_ttl_is_a_warning(void **state)
{
    (void)state;
    dns_agree(&teller, NAME, DNS_OF_RG1, 3600);
    expect_text("dns", READY_WARN, "TTL 3,600 s");
    expect_text("dns", READY_WARN, "0 of 1 records");
}

static void an_api_that_disagrees_with_its_servers_is_a_warning(void **state)
{
    (void)state;
    dns_agree(&teller, NAME, DNS_OF_RG1, 60);
    dns_answer(&teller, NAME, DNS_ROLE_PROVIDER, DNS_API, DNS_OF_RG2, 60);
    expect_text("dns", READY_WARN, "the provider's API has " DNS_OF_RG2);
}

static void a_resolver_that_is_silent_is_named_once(void **state)
{
    (void)state;
    dns_configure(&teller, "ws.example.org.");
    dns_agree(&teller, NAME, DNS_OF_RG1, 60);
    dns_agree(&teller, "ws.example.org.", DNS_OF_RG1, 60);
    dns_answer(&teller, NAME, DNS_ROLE_RESOLVER, DNS_PUBLIC, NULL, 0);
    dns_answer(&teller, "ws.example.org.", DNS_ROLE_RESOLVER, DNS_PUBLIC, NULL, 0);
    expect_text("dns", READY_WARN, "does not answer: timeout");
    const struct ready_check *check = judge("dns");
    uint32_t named = 0;
    for (uint32_t i = 0; i < check->item_count; i++) {
        named += strcmp(check->items[i].name, DNS_PUBLIC) == 0 ? 1 : 0;
    }
    assert_int_equal(named, 1);
}

static void a_zone_without_the_record_stops(void **state)
{
    (void)state;
    dns_agree(&teller, NAME, DNS_OF_RG1, 60);
    dns_answer(&teller, NAME, DNS_ROLE_AUTH, DNS_NS2, "", 60);
    expect_text("dns", READY_STOP, "an authoritative server does not have this record");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_short_ttl_and_equal_answers_are_go, begin, end),
        cmocka_unit_test_setup_teardown(a_long_ttl_is_a_warning, begin, end),
        cmocka_unit_test_setup_teardown(an_api_that_disagrees_with_its_servers_is_a_warning, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_resolver_that_is_silent_is_named_once, begin, end),
        cmocka_unit_test_setup_teardown(a_zone_without_the_record_stops, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
