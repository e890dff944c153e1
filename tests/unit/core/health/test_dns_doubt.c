/*
 * test_dns_doubt.c - names that look well to those who do not ask everybody.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "support/core/answers_world.h"

/* Expired signatures: the zone's servers answer on, and every resolver that checks them finds nothing. */
static void a_name_that_no_resolver_finds_is_not_well(void **state)
{
    (void)state;
    zone(NS1, ONE);
    cache(ONE, 20);
    leads(DNS_PRIMARY, "rg1", SEV_OK);
    fails(DNS_ROLE_RESOLVER, "9.9.9.9", DNS_ANSWER_SERVFAIL);
    leads(DNS_PRIMARY, "rg1", SEV_OK); /* its caches have the last answer yet */
    for (int i = 0; i < 4; i++) {
        world_seconds(&world, 10);
        zone(NS1, ONE);
        fails(DNS_ROLE_RESOLVER, "9.9.9.9", DNS_ANSWER_SERVFAIL);
    }
    leads(DNS_PRIMARY, "rg1", SEV_WARN);
    assert_true(record().is_unresolved);
    fails(DNS_ROLE_RESOLVER, "9.9.9.9", DNS_ANSWER_TIMEOUT); /* silence says nothing of the name */
    leads(DNS_PRIMARY, "rg1", SEV_OK);
}

/* A resolver that never follows, a split horizon's: the zone's own servers say where users go. */
static void who_always_differs_hides_no_dead_region(void **state)
{
    (void)state;
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    for (int i = 0; i < 8; i++) {
        world_seconds(&world, 10);
        zone(NS1, ONE);
        cache("10.0.0.1", 20);
    }
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DOWN);
    leads(DNS_MIXED, "none", SEV_CRIT);
    assert_string_equal(record().to, "rg1");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_name_that_no_resolver_finds_is_not_well),
        TEST(who_always_differs_hides_no_dead_region),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
