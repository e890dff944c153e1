/*
 * test_dns.c - where names lead, who says so, and for how long old answers live.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/health/judge.h"
#include "core/model/model_impl.h"
#include "farshore/core/advice/advice.h"
#include "support/core/answers_world.h"

static void agrees(uint32_t auth_agree, uint32_t auth_of, uint32_t cache_agree, uint32_t cache_of)
{
    struct dns_record_view view = record();
    assert_int_equal(view.auth_agree, auth_agree);
    assert_int_equal(view.auth_of, auth_of);
    assert_int_equal(view.cache_agree, cache_agree);
    assert_int_equal(view.cache_of, cache_of);
}

static void a_record_that_nobody_told_is_unknown(void **state)
{
    (void)state;
    ask(DNS_ROLE_AUTH, NS1, true);
    leads(DNS_UNKNOWN, "none", SEV_UNKNOWN);
    agrees(0, 1, 0, 0);
    assert_string_equal(record().values, "");
    assert_true(record().ttl_s == -1 && record().age_ns == -1 && record().old_gone_ns == -1);
    cache(ONE, 20); /* a cache alone proves nothing */
    leads(DNS_UNKNOWN, "none", SEV_UNKNOWN);
}

static void a_record_leads_where_all_say_so(void **state)
{
    (void)state;
    zone(NS1, "192.0.2.10 192.0.2.11");
    zone(NS2, "192.0.2.10 192.0.2.11");
    cache("192.0.2.10 192.0.2.11", 12);
    leads(DNS_PRIMARY, "rg1", SEV_OK);
    agrees(2, 2, 1, 1);
    assert_int_equal(record().ttl_s, 30);
    assert_int_equal(record().old_gone_ns, 0);
    assert_int_equal(record().trust, TRUST_OK);
    assert_string_equal(record().note, "");
}

static void a_set_of_several_regions_is_mixed_and_an_unknown_address_foreign(void **state)
{
    (void)state;
    zone(NS1, ONE " " TWO);
    leads(DNS_MIXED, "none", SEV_WARN);
    zone(NS1, "203.0.113.1");
    leads(DNS_FOREIGN, "none", SEV_WARN);
    struct next_view step;
    view_next(world.model, &step);
    assert_string_equal(
        step.text,
        "flip DNS to rg1: api.example.org points to 203.0.113.1, which belongs to no region");
    zone(NS1, ONE " 203.0.113.1");
    leads(DNS_MIXED, "none", SEV_WARN);
}

static void report_flip(const char *step, const char *to, enum act_state state)
{
    struct event run = {.type = EVT_RUN,
                        .u.run = {.run = "20261123T031244Z-flip-9f3a",
                                  .verb = "flip",
                                  .to = to,
                                  .state = state,
                                  .is_here = true}};
    struct event flip = {.type = EVT_STEP,
                         .u.step = {.run = run.u.run.run,
                                    .id = step,
                                    .state = state == ACT_DONE ? ACT_STEP_DONE : ACT_STEP_RUNNING}};
    world_post(&world, &run);
    world_post(&world, &flip);
}

static void expect_mixed(bool is_intended)
{
    struct change_view change = {.text = ""};
    for (size_t i = 0;
         i < view_changes(world.model) && strstr(change.text, "PRIMARY -> MIXED") == NULL; i++) {
        view_change(world.model, i, &change);
    }
    assert_non_null(strstr(change.text, "PRIMARY -> MIXED"));
    assert_int_equal(change.is_intended, is_intended);
    assert_int_equal(change.severity == SEV_INFO, is_intended);
}

static void change_one_server_during(const char *step, const char *to)
{
    zone(NS1, ONE);
    zone(NS2, ONE);
    report_flip(step, to, ACT_RUNNING);
    zone(NS1, TWO);
    leads(DNS_MIXED, "none", SEV_WARN);
}

static void name_servers_that_differ_during_a_flip_are_logged_without_an_alarm(void **state)
{
    (void)state;
    change_one_server_during("flip.main", "rg2");
    report_flip("flip.main", "rg2", ACT_DONE);
    for (int second = 0; second < 50; second++) {
        world_second(&world);
        zone(NS1, TWO);
        zone(NS2, ONE);
        if (second == 30) { /* the TTL */
            expect_mixed(true);
        }
    }
    expect_mixed(false);
}

static void a_flip_of_other_records_explains_nothing(void **state)
{
    (void)state;
    change_one_server_during("flip.main.www.example.orgCNAME", "rg2");
    expect_mixed(false);
}

static void a_flip_to_another_region_explains_nothing(void **state)
{
    (void)state;
    change_one_server_during("flip.main", "rg1");
    expect_mixed(false);
}

static void an_empty_answer_of_one_server_is_the_worst(void **state)
{
    (void)state;
    zone(NS1, ONE);
    answer_with(DNS_ROLE_AUTH, NS2, DNS_ANSWER_NXDOMAIN, NULL, 60, 0);
    leads(DNS_EMPTY, "none", SEV_CRIT);
    assert_true(world_has_change(&world, "PRIMARY -> EMPTY"));
}

static void a_flip_is_followed_from_server_to_server_and_cache(void **state)
{
    (void)state;
    zone(NS1, ONE);
    zone(NS2, ONE);
    cache(ONE, 25);
    world_seconds(&world, 2);
    zone(NS1, TWO);
    leads(DNS_MIXED, "none", SEV_WARN);
    agrees(1, 2, 0, 1);
    assert_string_equal(record().values, TWO);
    assert_int_equal(record().old_gone_ns, -1); /* the other one still gives it away */

    world_seconds(&world, 1);
    zone(NS2, TWO);
    agrees(2, 2, 0, 1);
    assert_int_equal(record().old_gone_ns, 30 * NS_PER_S); /* who asked it just before */
    leads(DNS_MIXED, "none", SEV_WARN);

    world_seconds(&world, 22);
    cache(TWO, 30);
    agrees(2, 2, 0, 1); /* one answer of a pool */
    cache(TWO, 30);
    cache(TWO, 30);
    agrees(2, 2, 1, 1);
    leads(DNS_STANDBY, "rg2", SEV_WARN); /* the streams live in the other one */
    assert_int_equal(record().old_gone_ns, 8 * NS_PER_S);
    world_seconds(&world, 8);
    assert_int_equal(record().old_gone_ns, 0);
    assert_true(world_has_change(&world, ONE " -> " TWO));
    assert_true(world_has_change(&world, "MIXED -> STANDBY: rg2"));
}

static void of_a_pool_of_caches_the_longest_old_answer_counts(void **state)
{
    (void)state;
    zone(NS1, TWO);
    cache(ONE, 200);
    cache(TWO, 30);
    cache(ONE, 4);
    cache(TWO, 30);
    cache(TWO, 30);
    agrees(1, 1, 0, 1);
    assert_int_equal(record().old_gone_ns, 200 * NS_PER_S);
    cache(TWO, 30);
    agrees(1, 1, 1, 1);
    assert_int_equal(record().old_gone_ns, 0);
}

static void a_server_that_lags_behind_brings_no_old_set_back(void **state)
{
    (void)state;
    answer_with(DNS_ROLE_AUTH, NS1, DNS_ANSWER_OK, ONE, 30, UINT32_MAX);
    answer_with(DNS_ROLE_AUTH, NS2, DNS_ANSWER_OK, "192.0.2.11", 30, UINT32_MAX - 1);
    answer_with(DNS_ROLE_AUTH, NS1, DNS_ANSWER_OK, TWO, 30, 1); /* serials go round */
    assert_string_equal(record().values, TWO);
    answer_with(DNS_ROLE_AUTH, NS2, DNS_ANSWER_OK, ONE, 30, UINT32_MAX);
    assert_string_equal(record().values, TWO);
    answer_with(DNS_ROLE_AUTH, NS2, DNS_ANSWER_OK, TWO, 30, 1);
    agrees(2, 2, 0, 0);
}

static void a_zone_that_was_made_anew_with_a_low_serial_is_believed(void **state)
{
    (void)state;
    answer_with(DNS_ROLE_AUTH, NS1, DNS_ANSWER_OK, ONE, 30, 2026122301);
    answer_with(DNS_ROLE_AUTH, NS1, DNS_ANSWER_OK, TWO, 30, 1);
    assert_string_equal(record().values, TWO);
}

static void what_a_silent_server_said_last_is_last_known(void **state)
{
    (void)state;
    zone(NS1, ONE);
    world_seconds(&world, 4);
    fails(DNS_ROLE_AUTH, NS1, DNS_ANSWER_TIMEOUT);
    assert_int_equal(record().trust, TRUST_STALE);
    assert_string_equal(record().note, NS1 ": timeout");
    agrees(0, 1, 0, 0);
    world_seconds(&world, 40);
    fails(DNS_ROLE_AUTH, NS1, DNS_ANSWER_TIMEOUT);
    leads(DNS_PRIMARY, "rg1", SEV_UNKNOWN);
    assert_int_equal(record().trust, TRUST_LAST_KNOWN);
    assert_int_equal(record().age_ns, 44 * NS_PER_S);
}

static void a_dead_server_with_the_old_set_does_not_hold_the_others_back(void **state)
{
    (void)state;
    zone(NS1, ONE);
    zone(NS2, ONE);
    fails(DNS_ROLE_AUTH, NS1, DNS_ANSWER_TIMEOUT);
    world_seconds(&world, 10);
    zone(NS2, TWO);
    assert_int_equal(record().old_gone_ns, 30 * NS_PER_S);
    world_seconds(&world, 30);
    zone(NS2, TWO);
    leads(DNS_STANDBY, "rg2", SEV_WARN);
    agrees(1, 2, 0, 0);
    assert_int_equal(record().old_gone_ns, 0);
}

static void an_api_that_differs_from_its_servers_is_said(void **state)
{
    (void)state;
    zone(NS1, ONE);
    answer_with(DNS_ROLE_PROVIDER, "main", DNS_ANSWER_OK, TWO, 30, 0);
    leads(DNS_PRIMARY, "rg1", SEV_OK);
    agrees(1, 1, 0, 0);
    assert_string_equal(record().note, "the API has 198.51.100.10, the name servers 192.0.2.10");
}

static void a_proxied_name_leads_where_http_says(void **state)
{
    (void)state;
    zone(NS1, "203.0.113.1 203.0.113.2");
    cache("203.0.113.1 203.0.113.2", 300);
    ask(DNS_ROLE_HTTP, "https://api.example.org/healthz", true);
    leads(DNS_UNKNOWN, "none", SEV_UNKNOWN);
    struct event event = {.type = EVT_DNS_ANSWER,
                          .u.dns_answer = {.name = NAME,
                                           .kind = "A",
                                           .role = DNS_ROLE_HTTP,
                                           .server = "https://api.example.org/healthz",
                                           .region = "rg2",
                                           .ttl_s = -1}};
    world_post(&world, &event);
    leads(DNS_STANDBY, "rg2", SEV_WARN);
}

static void page(enum dns_outcome outcome, const char *region)
{
    world_post(&world, &(struct event){.type = EVT_DNS_ANSWER,
                                       .u.dns_answer = {.name = NAME,
                                                        .kind = "A",
                                                        .role = DNS_ROLE_HTTP,
                                                        .server = "https://api.example.org/healthz",
                                                        .outcome = outcome,
                                                        .region = region,
                                                        .ttl_s = -1}});
}

/* Our own resolver may have the old address still: its page says nothing of who is sent where. */
static void a_page_from_an_old_address_does_not_hide_a_foreign_one(void **state)
{
    (void)state;
    zone(NS1, ONE);
    world_seconds(&world, 10);
    zone(NS1, "203.0.113.1");
    ask(DNS_ROLE_HTTP, "https://api.example.org/healthz", true);
    page(DNS_ANSWER_OK, "rg1");
    leads(DNS_UNKNOWN, "none", SEV_UNKNOWN);
    world_seconds(&world, 31);
    zone(NS1, "203.0.113.1");
    page(DNS_ANSWER_ERROR, NULL);
    leads(DNS_FOREIGN, "none", SEV_WARN);
    page(DNS_ANSWER_OK, "rg1"); /* somebody stands before it, and leads there */
    leads(DNS_PRIMARY, "rg1", SEV_OK);
    page(DNS_ANSWER_ERROR, NULL);
    leads(DNS_PRIMARY, "rg1", SEV_OK); /* a region that is dead has no page */
}

static void a_region_in_doubt_is_no_good_place_for_users(void **state)
{
    (void)state;
    zone(NS1, ONE);
    leads(DNS_PRIMARY, "rg1", SEV_OK);
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    world_seconds(&world, 5);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_SUSPECT);
    leads(DNS_PRIMARY, "rg1", SEV_WARN);
}

/* What has no room is not what was told. */
static void a_set_too_long_to_keep_does_not_make_the_last_one_young(void **state)
{
    static char many[40000];
    (void)state;
    for (size_t i = 0; i + 12 < sizeof(many); i += 12) {
        memcpy(many + i, "203.0.113.1 ", 12);
        many[i + 12] = '\0';
    }
    zone(NS1, ONE);
    for (int i = 0; i < 4; i++) {
        world_seconds(&world, 10);
        zone(NS1, many);
    }
    assert_int_equal(record().trust, TRUST_LAST_KNOWN);
    assert_int_equal(record().age_ns, 40 * NS_PER_S);
}

static void a_server_that_is_no_longer_asked_is_forgotten(void **state)
{
    (void)state;
    zone(NS1, ONE);
    zone(NS2, TWO);
    leads(DNS_MIXED, "none", SEV_WARN);
    ask(DNS_ROLE_AUTH, NS2, false);
    leads(DNS_PRIMARY, "rg1", SEV_OK);
    assert_int_equal(view_dns_answers(world.model, 0), 1);
}

static void answers_stand_by_role_and_count_down(void **state)
{
    (void)state;
    cache(ONE, 20);
    answer_with(DNS_ROLE_AUTH, NS1, DNS_ANSWER_OK, ONE, 30, 7);
    world_seconds(&world, 5);
    struct dns_answer_view view;
    view_dns_answer(world.model, 0, 0, &view);
    assert_true(view.role == DNS_ROLE_AUTH && view.ttl_s == 30 && view.serial == 7);
    view_dns_answer(world.model, 0, 1, &view);
    assert_true(view.role == DNS_ROLE_RESOLVER && view.ttl_s == 15 && !view.is_old);
    assert_string_equal(view.region, "rg1");
    assert_int_equal(view.age_ns, 5 * NS_PER_S);
}

static void all_names_together_have_one_line(void **state)
{
    (void)state;
    struct dns_total_view total;
    zone(NS1, ONE);
    view_dns_total(world.model, &total);
    assert_true(total.is_watched && total.verdict == DNS_PRIMARY && total.worst == NULL);
    assert_string_equal(total.region, "rg1");
    configure("www.example.org.");
    view_dns_total(world.model, &total);
    assert_int_equal(total.records, 2);
    assert_true(total.verdict == DNS_UNKNOWN && total.region == NULL && total.old_gone_ns == -1);
    assert_string_equal(total.worst, "www.example.org.");
}

/* Two servers have two records: they are two, and one that lacks a record is behind. */
static void a_server_of_several_records_is_counted_once(void **state)
{
    (void)state;
    static const char *const names[] = {NAME, "www.example.org."};
    static const char *const servers[] = {NS1, NS2};
    const struct dns_wanted wanted[] = {{NAME, "A", ONE, false}};
    struct dns_total_view total;
    struct dns_servers_view view;
    configure(names[1]);
    for (unsigned i = 0; i < 4; i++) {
        struct event event = {.type = EVT_DNS_ANSWER,
                              .u.dns_answer = {.name = names[i / 2],
                                               .kind = "A",
                                               .role = DNS_ROLE_AUTH,
                                               .server = servers[i % 2],
                                               .outcome = DNS_ANSWER_OK,
                                               .values = ONE,
                                               .ttl_s = 30}};
        world_post(&world, &event);
    }
    view_dns_total(world.model, &total);
    assert_int_equal(total.of, 2);
    assert_int_equal(total.agree, 2);
    zone(NS1, TWO); /* of one record alone */
    view_dns_total(world.model, &total);
    assert_int_equal(total.of, 2);
    assert_int_equal(total.agree, 1);
    view_dns_servers(world.model, wanted, 1, &view);
    assert_true(view.all == 2 && view.reported == 2 && view.agree == 1);
    fails(DNS_ROLE_AUTH, NS1, DNS_ANSWER_TIMEOUT);
    view_dns_servers(world.model, wanted, 1, &view);
    assert_true(view.all == 2 && view.reported == 1 && view.agree == 1);
}

/* A load balancer's addresses are told as the alias that has them: another one's say that the flip is not there yet. */
static void a_server_of_an_alias_is_asked_where_it_leads(void **state)
{
    (void)state;
    static const char shop[] = "shop.example.org.";
    static const struct dns_wanted wanted[] = {{shop, "A", "alias:Z2/us.elb.", false}};
    static const struct {
        const char *values;
        uint32_t told, agree;
    } rows[] = {{"alias:Z1/eu.elb.", 1, 0}, {"alias:Z2/us.elb.", 1, 1}, {"203.0.113.9", 0, 0}};
    configure_to(shop, "alias:Z1/eu.elb.", "alias:Z2/us.elb.");
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct dns_servers_view view;
        world_post(&world, &(struct event){.type = EVT_DNS_ANSWER,
                                           .u.dns_answer = {.name = shop,
                                                            .kind = "A",
                                                            .role = DNS_ROLE_AUTH,
                                                            .server = NS1,
                                                            .outcome = DNS_ANSWER_OK,
                                                            .values = rows[i].values,
                                                            .ttl_s = 60}});
        view_dns_servers(world.model, wanted, 1, &view);
        assert_int_equal(view.reported, rows[i].told);
        assert_int_equal(view.agree, rows[i].agree);
    }
}

static void records_beyond_the_limit_are_counted(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 200; i++) {
        char name[] = "a000.example.org.";
        name[1] = (char)('0' + i / 100);
        name[2] = (char)('0' + i / 10 % 10);
        name[3] = (char)('0' + i % 10);
        configure(name);
    }
    assert_int_equal(view_dns_count(world.model), 128);
    assert_int_equal(model_overflow(world.model).dns, 2 * (201 - 128));
}

/* A snapshot reads no time beyond MONO_MAX_NS back. */
static void an_answer_expires_within_the_times_that_a_snapshot_holds(void **state)
{
    (void)state;
    assert_true(dns_end(MONO_MAX_NS - 61 * NS_PER_S, 60) == MONO_MAX_NS - NS_PER_S);
    assert_true(dns_end(MONO_MAX_NS - NS_PER_S, 60) == MONO_MAX_NS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
        TEST(a_record_that_nobody_told_is_unknown),
        TEST(an_answer_expires_within_the_times_that_a_snapshot_holds),
        TEST(a_record_leads_where_all_say_so),
        TEST(a_set_of_several_regions_is_mixed_and_an_unknown_address_foreign),
        TEST(an_empty_answer_of_one_server_is_the_worst),
        TEST(name_servers_that_differ_during_a_flip_are_logged_without_an_alarm),
        TEST(a_flip_of_other_records_explains_nothing),
        TEST(a_flip_to_another_region_explains_nothing),
        TEST(a_flip_is_followed_from_server_to_server_and_cache),
        TEST(of_a_pool_of_caches_the_longest_old_answer_counts),
        TEST(a_server_that_lags_behind_brings_no_old_set_back),
        TEST(a_zone_that_was_made_anew_with_a_low_serial_is_believed),
        TEST(what_a_silent_server_said_last_is_last_known),
        TEST(a_dead_server_with_the_old_set_does_not_hold_the_others_back),
        TEST(an_api_that_differs_from_its_servers_is_said),
        TEST(a_proxied_name_leads_where_http_says),
        TEST(a_page_from_an_old_address_does_not_hide_a_foreign_one),
        TEST(a_region_in_doubt_is_no_good_place_for_users),
        TEST(a_set_too_long_to_keep_does_not_make_the_last_one_young),
        TEST(a_server_that_is_no_longer_asked_is_forgotten),
        TEST(answers_stand_by_role_and_count_down),
        TEST(all_names_together_have_one_line),
        TEST(a_server_of_several_records_is_counted_once),
        TEST(a_server_of_an_alias_is_asked_where_it_leads),
        TEST(records_beyond_the_limit_are_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
