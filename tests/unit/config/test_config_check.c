/*
 * test_config_check.c - regions without URLs, and the NATS settings that all regions share.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "config/config.h"

#define REGIONS                                                                                    \
    "regions:\n"                                                                                   \
    "  - {name: rg1, role: primary, nats: {}}\n"                                                   \
    "  - {name: rg2, role: standby, nats: {urls: [nats://h]}}\n"

static struct config_problems problems;

static size_t count_errors(const char *text)
{
    struct config config;
    (void)config_parse(text, strlen(text), &config, &problems);
    config_destroy(&config);
    return problems.errors;
}

static void one_region_with_urls_is_enough(void **state)
{
    (void)state;
    static const char text[] = "version: 1\n" REGIONS;
    struct config config;
    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    const struct config_region *regions = config.regions.rows;
    assert_false(config_region_has_urls(&regions[0]));
    assert_true(config_region_has_urls(&regions[1]));
    config_destroy(&config);
}

static void no_urls_at_all_is_one_error(void **state)
{
    (void)state;
    assert_int_equal(count_errors("version: 1\nregions:\n"
                                  "  - {name: rg1, role: primary, nats: {}}\n"
                                  "  - {name: rg2, role: standby, nats: {}}\n"),
                     1);
    assert_non_null(strstr(problems.rows[0].text, "in at least one region"));
}

static void a_fault_of_the_shared_section_is_reported_once(void **state)
{
    (void)state;
    assert_int_equal(count_errors("version: 1\nnats:\n"
                                  "  view: {user: a}\n"
                                  "  observe: [{context: a}, {}]\n"
                                  "  operator: {sys: {}, app: {context: a, anonymous: true}}\n"
                                  "  tls: {cert: c.pem}\n" REGIONS),
                     5);
}

static void the_shared_section_is_checked_when_no_region_uses_it(void **state)
{
    (void)state;
    assert_int_equal(count_errors("version: 1\nnats: {view: {}}\nregions:\n"
                                  "  - {name: rg1, role: primary,\n"
                                  "     nats: {urls: [nats://h], view: {user: a}}}\n"),
                     2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_region_with_urls_is_enough),
        cmocka_unit_test(no_urls_at_all_is_one_error),
        cmocka_unit_test(a_fault_of_the_shared_section_is_reported_once),
        cmocka_unit_test(the_shared_section_is_checked_when_no_region_uses_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
