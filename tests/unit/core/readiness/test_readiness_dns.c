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

/* What the survey learned of the record from a provider. */
static struct ready_record *survey(enum ready_flip flip, const char *why)
{
    struct ready_record *row = ready_add_record(&facts);
    assert_non_null(row);
    *row = (struct ready_record){.name = NAME,
                                 .type = "A",
                                 .provider = DNS_API,
                                 .flip = flip,
                                 .why = why,
                                 .values = DNS_OF_RG1,
                                 .region = "rg1"};
    return row;
}

static void a_short_ttl_and_equal_answers_are_go(void **state)
{
    (void)state;
    expect_text("dns", READY_UNKNOWN, "no authoritative server has answered");
    dns_agree(&teller, NAME, DNS_OF_RG1, 60);
    survey(READY_FLIP_PROVEN, "an empty change was accepted");
    expect_text("dns", READY_GO, "1 of 1 records can be flipped within 60 s");
    expect_text("dns", READY_GO, "write permission verified: an empty change was accepted");
    assert_false(judge("dns")->is_unchecked);
}

static void expect_not_checked(const char *reason)
{
    expect_text("dns", READY_GO, reason);
    assert_string_equal(ready_check_word(judge("dns")), "NOT CHECKED");
    assert_null(strstr(judge("dns")->evidence.text, "can be flipped"));
}

static void without_proof_no_record_can_be_flipped(void **state)
{
    (void)state;
    dns_agree(&teller, NAME, DNS_OF_RG1, 60);
    expect_not_checked("write permission NOT CHECKED: the provider was not queried");
    survey(READY_FLIP_PROVEN, "accepted")->provider = "first";
    survey(READY_FLIP_UNVERIFIED, "no harmless way");
    expect_not_checked("write permission at main NOT CHECKED: no harmless way");
}

static void the_api_stands_in_for_answers_that_hide_the_target(void **state)
{
    (void)state;
    const char *const servers[] = {DNS_NS1, DNS_NS2};
    for (size_t i = 0; i < 2; i++) {
        dns_answer(&teller, NAME, DNS_ROLE_AUTH, servers[i], DNS_FLATTENED, 300);
    }
    dns_answer(&teller, NAME, DNS_ROLE_RESOLVER, DNS_SYSTEM, DNS_FLATTENED, 300);
    dns_answer(&teller, NAME, DNS_ROLE_RESOLVER, DNS_PUBLIC, DNS_FLATTENED, 300);
    expect_text("dns", READY_UNKNOWN, "only the provider's API can show the target");
    struct ready_record *row = survey(READY_FLIP_PROVEN, "accepted");
    row->is_indirect = true;
    expect_text("dns", READY_WARN, "TTL 300 s");
    row->is_proxied = true;
    expect_text("dns", READY_GO, "points to rg1 by the provider's API, DNS answers NOT CHECKED");
    row->region = "rg2";
    expect_text("dns", READY_WARN, "points to rg2");
}

static void a_failover_by_health_checks_is_not_blamed_on_the_zone(void **state)
{
    (void)state;
    dns_agree(&teller, NAME, DNS_OF_RG2, 60);
    survey(READY_FLIP_PROVEN, "accepted")->pair =
        (struct dns_pair){DNS_OF_RG1, DNS_OF_RG2, "c1 fails", DNS_PAIR_SECONDARY};
    expect_text("dns", READY_STOP,
                "health checks send clients to rg2, which accepts no writes; the SECONDARY "
                "failover record answers: c1 fails");
    assert_null(strstr(judge("dns")->remedy.text, "`zone`"));
}

static void a_private_zone_must_be_declared(void **state)
{
    (void)state;
    dns_agree(&teller, NAME, "", 60); /* a public zone of the same name */
    survey(READY_FLIP_PROVEN, "accepted")->is_private = true;
    expect_text("dns", READY_WARN, "the zone is private");
}

static void a_problem_at_the_provider_has_a_cause_and_a_remedy(void **state)
{
    (void)state;
    static const struct {
        enum ready_flip flip;
        enum ready_result result;
        const char *remedy;
    } rows[] = {
        {READY_FLIP_INCOMPLETE, READY_UNKNOWN, "check again later"},
        {READY_FLIP_UNREACHABLE, READY_STOP, "check again, because the provider may have failed"},
        {READY_FLIP_NO_LOGIN, READY_STOP, "credentials, `zone`"},
        {READY_FLIP_UNPLANNABLE, READY_STOP, "`targets`"},
        {READY_FLIP_READ_ONLY, READY_STOP, "to change the records"},
    };
    dns_agree(&teller, NAME, DNS_OF_RG1, 60);
    survey(READY_FLIP_PROVEN, "accepted")->provider = "first";
    struct ready_record *row = survey(READY_FLIP_PROVEN, "the cause");
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        row->flip = rows[i].flip;
        expect_text("dns", rows[i].result, rows[i].remedy);
        expect_text("dns", rows[i].result, "0 of 1 records");
        assert_non_null(strstr(judge("dns")->evidence.text, "the cause"));
    }
}

static void the_surveyed_values_are_compared_with_the_answers(void **state)
{
    (void)state;
    dns_agree(&teller, NAME, DNS_OF_RG1, 60);
    struct ready_record *row = survey(READY_FLIP_PROVEN, "accepted");
    row->values = "192.0.2.1 192.0.2.11";
    expect_text("dns", READY_WARN, "the provider's API has 192.0.2.1 192.0.2.11, but");
    row->values = DNS_OF_RG1 " 192.0.2.12";
    expect("dns", READY_WARN);
    row->is_weighted = true;
    expect("dns", READY_GO);
    row->values = "alias:Z1/lb.example.org.";
    row->is_indirect = true;
    expect("dns", READY_GO);
    row->region = "rg2";
    expect("dns", READY_WARN);
}

static void a_provider_that_is_too_slow_for_a_failover_is_a_warning(void **state)
{
    (void)state;
    dns_agree(&teller, NAME, DNS_OF_RG1, 60);
    survey(READY_FLIP_PROVEN, "accepted")->is_slow = true;
    expect_text("dns", READY_WARN, "answered later than a failover waits");
}

static void a_record_of_external_dns_is_a_warning(void **state)
{
    (void)state;
    dns_agree(&teller, NAME, DNS_OF_RG1, 60);
    survey(READY_FLIP_PROVEN, "an empty change was accepted");
    teller.put(teller.world, (struct event){.type = EVT_DNS_OWNER,
                                            .u.dns_owner = {NAME, "A", "a-" NAME, "prod", NULL}});
    expect_text("dns", READY_WARN, "external-dns owns this record");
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
        cmocka_unit_test_setup_teardown(the_api_stands_in_for_answers_that_hide_the_target, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_private_zone_must_be_declared, begin, end),
        cmocka_unit_test_setup_teardown(a_failover_by_health_checks_is_not_blamed_on_the_zone,
                                        begin, end),
        cmocka_unit_test_setup_teardown(without_proof_no_record_can_be_flipped, begin, end),
        cmocka_unit_test_setup_teardown(a_problem_at_the_provider_has_a_cause_and_a_remedy, begin,
                                        end),
        cmocka_unit_test_setup_teardown(the_surveyed_values_are_compared_with_the_answers, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_provider_that_is_too_slow_for_a_failover_is_a_warning,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_record_of_external_dns_is_a_warning, begin, end),
        cmocka_unit_test_setup_teardown(a_long_ttl_is_a_warning, begin, end),
        cmocka_unit_test_setup_teardown(an_api_that_disagrees_with_its_servers_is_a_warning, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_resolver_that_is_silent_is_named_once, begin, end),
        cmocka_unit_test_setup_teardown(a_zone_without_the_record_stops, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
