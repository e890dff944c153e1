/*
 * test_advice_dns.c - the step where DNS leads users to the wrong place, or nowhere.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/base/duration.h"
#include "support/core/steps_world.h"

static struct situation situation;

static struct next_view step_of(struct situation *now)
{
    struct next_view step;
    next_step(now, &step);
    assert_true(strlen(step.text) < ADVICE_BYTES - 1 && strlen(step.cost) < ADVICE_BYTES - 1);
    return step;
}

/* The streams of rg1 were promoted in rg2, and two names still lead to rg1. */
static struct situation *streams_have_moved(void)
{
    struct situation *now = &situation;
    steps_make_well(now);
    RG1.has_origins = false;
    RG1.target = NULL;
    RG1.verdict = VERDICT_DOWN;
    RG1.moved = (struct moved_view){.state = MOVED_AWAY, .streams = 2, .servers = 3};
    RG1.successor = &RG2;
    RG2.is_target = false;
    now->has_dns = true;
    now->dns_home = &RG2;
    RG1.dns_names = 2;
    RG1.dns_name = "api.example.org.";
    RG1.dns_ttl_s = 60;
    return now;
}

static void users_of_a_dead_region_are_led_to_its_streams(void **state)
{
    (void)state;
    struct situation *now = streams_have_moved();
    struct next_view step = step_of(now);
    assert_int_equal(step.kind, NEXT_FLIP);
    assert_int_equal(step.severity, SEV_CRIT);
    assert_string_equal(step.region, "rg1");
    assert_string_equal(step.text, "flip DNS to rg2: 2 records still point to rg1, which is DOWN");
    assert_string_equal(step.cost, "clients may use the old address for up to 60s (the TTL)");
    RG1.dns_names = 1;
    RG1.dns_ttl_s = -1;
    assert_string_equal(step_of(now).text,
                        "flip DNS to rg2: api.example.org still points to rg1, which is DOWN");
    assert_string_equal(step_of(now).cost, "");
}

static void no_flip_is_advised_to_a_region_that_is_not_well(void **state)
{
    (void)state;
    struct situation *now = streams_have_moved();
    RG2.verdict = VERDICT_SUSPECT;
    assert_int_not_equal(step_of(now).kind, NEXT_FLIP);
    RG2.verdict = VERDICT_OK;
    now->dns_home = NULL; /* a part of the streams writes elsewhere */
    assert_string_equal(step_of(now).text,
                        "point clients to rg2; `farshore plan return` shows how to start rg1");
}

static void behind_a_flip_old_answers_are_waited_for(void **state)
{
    (void)state;
    struct situation *now = streams_have_moved();
    RG1.dns_names = 0;
    now->dns_left_ns = 41 * NS_PER_S;
    struct next_view step = step_of(now);
    assert_int_equal(step.kind, NEXT_WAIT);
    assert_true(step.left_ns == 41 * NS_PER_S && step.region == NULL);
    assert_string_equal(step.text, "wait 41s: resolvers may still have the old DNS answer cached");
    now->dns_left_ns = 0;
    assert_string_equal(step_of(now).text,
                        "point clients to rg2; `farshore plan return` shows how to start rg1");
}

static void who_is_led_home_need_not_be(void **state)
{
    (void)state;
    struct situation *now = streams_have_moved();
    RG1.dns_names = 0;
    RG1.successor_at_ns = 13 * 3600 * NS_PER_S;
    now->are_users_home = true;
    assert_string_equal(step_of(now).text,
                        "repair rg1; `farshore plan return` shows how to start its servers");
    assert_string_equal(step_of(now).cost,
                        "rg2 serves the streams since 13:00Z, and DNS points there; stop frozen or "
                        "cut-off servers that have no watcher");
}

/* After a switchover rg1 is well, and stands by. */
static void users_follow_streams_that_moved_while_all_live(void **state)
{
    (void)state;
    struct situation *now = &situation;
    steps_make_well(now);
    now->dns_home = &RG2;
    RG1.dns_names = 1;
    RG1.dns_name = "api.example.org.";
    RG1.dns_ttl_s = 60;
    assert_int_equal(step_of(now).severity, SEV_WARN);
    assert_string_equal(
        step_of(now).text,
        "flip DNS to rg2: api.example.org still points to rg1, which does not accept writes");
}

/* Nobody waits for the old answers of a wrong change, and nothing is well. */
static void a_name_that_leads_to_a_stranger_is_led_home(void **state)
{
    (void)state;
    struct situation *now = &situation;
    steps_make_well(now);
    now->dns_home = &RG1;
    now->dns_foreign = "api.example.org.";
    now->dns_foreign_values = "203.0.113.9";
    now->dns_left_ns = 41 * NS_PER_S;
    struct next_view step = step_of(now);
    assert_int_equal(step.kind, NEXT_FLIP);
    assert_int_equal(step.severity, SEV_WARN);
    assert_string_equal(
        step.text,
        "flip DNS to rg1: api.example.org points to 203.0.113.9, which belongs to no region");
    assert_string_equal(
        step.cost, "first find out who changed the record, and why: the change may be repeated");
    RG1.verdict = VERDICT_SUSPECT; /* nobody is led there now */
    assert_int_not_equal(step_of(now).kind, NEXT_FLIP);
}

static void a_name_that_is_gone_is_put_back(void **state)
{
    (void)state;
    struct situation *now = &situation;
    steps_make_well(now);
    now->dns_empty = "api.example.org.";
    struct next_view step = step_of(now);
    assert_int_equal(step.severity, SEV_CRIT);
    assert_string_equal(
        step.text,
        "restore the DNS record api.example.org: an authoritative server does not have it");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(users_of_a_dead_region_are_led_to_its_streams),
        cmocka_unit_test(no_flip_is_advised_to_a_region_that_is_not_well),
        cmocka_unit_test(behind_a_flip_old_answers_are_waited_for),
        cmocka_unit_test(who_is_led_home_need_not_be),
        cmocka_unit_test(users_follow_streams_that_moved_while_all_live),
        cmocka_unit_test(a_name_that_leads_to_a_stranger_is_led_home),
        cmocka_unit_test(a_name_that_is_gone_is_put_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
