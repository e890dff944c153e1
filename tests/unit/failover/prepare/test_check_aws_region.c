/*
 * test_check_aws_region.c - `check` warns when the flip needs a control plane in the primary's AWS region.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "failover/prepare/check_aws_region.h"
#include "support/core/ready_world.h"

#define ROUTE53 "type: route53, zone: Z1"
#define PLAIN "one.example.net."

/* word NULL: the report has no such check. */
static void assert_check(const char *name, const char *keys, const char *provider,
                         const char *target, const char *word, const char *evidence)
{
    static struct config_problems problems;
    char text[1024];
    struct config config = {0};
    problems = (struct config_problems){0};
    (void)snprintf(
        text, sizeof(text),
        "version: 1\nregions:\n"
        "  - {name: %s, role: primary, %s nats: {urls: [\"nats://127.0.0.1:1\"]}}\n"
        "  - {name: dr-us-east-1, role: standby, %s nats: {urls: [\"nats://127.0.0.1:2\"]}}\n"
        "dns:\n  providers: [{name: unused, " ROUTE53 "}, {name: main, %s}]\n"
        "  records: [{name: api.example.org., type: CNAME, provider: main,\n"
        "             targets: {dr-us-east-1: [two.us-east-1.elb.amazonaws.com.], %s: [%s]}}]\n",
        name, keys, strstr(keys, "tag") != NULL ? "tag: dr," : "", provider, name, target);
    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    ready_world_begin(7);
    check_find_control_plane(&config, &facts.control_plane);
    if (word == NULL) {
        (void)judge("dns");
        for (size_t i = 0; i < report.count; i++) {
            assert_string_not_equal(report.checks[i].id, "control_plane");
        }
    } else {
        const struct ready_check *check = judge("control_plane");
        assert_string_equal(ready_check_word(check), word);
        assert_non_null(strstr(check->evidence.text, evidence));
        assert_int_equal(ready_exit_code(&report), strcmp(word, "WARN") == 0 ? 1 : 0);
    }
    ready_world_end();
    config_destroy(&config);
}

static void a_primary_in_us_east_1_is_a_warning(void **state)
{
    (void)state;
    assert_check("rg1", "aws_region: us-east-1,", ROUTE53, PLAIN, "WARN", "its `aws_region`");
    assert_check("prod-us-east-1", "", ROUTE53, PLAIN, "WARN", "its name");
    assert_check("rg1", "tag: \"az:us-east-1a\",", ROUTE53, PLAIN, "WARN", "its tag");
    assert_check("rg1", "", ROUTE53, "one.elb.us-east-1.amazonaws.com.", "WARN", "its DNS targets");
}

static void a_primary_elsewhere_is_go_and_the_key_outranks_names(void **state)
{
    (void)state;
    assert_check("eu-central-1", "", ROUTE53, PLAIN, "GO", "is in eu-central-1");
    assert_check("us-east-12", "", ROUTE53, PLAIN, "GO", "is in us-east-12");
    assert_check("us-east-1", "aws_region: us-east-2,", ROUTE53, PLAIN, "GO", "is in us-east-2");
    assert_check("us-east-1", "aws_region: none,", ROUTE53, PLAIN, "GO", "not in AWS");
}

static void an_unknown_aws_region_is_not_checked(void **state)
{
    (void)state;
    assert_check("rg1", "", ROUTE53, PLAIN, "NOT CHECKED", "AWS region is unknown");
    assert_check("campus-east-1", "", ROUTE53, PLAIN, "NOT CHECKED", "unknown");
    assert_check("rg1", "aws_region: virginia,", ROUTE53, PLAIN, "NOT CHECKED", "unknown");
}

static void each_partition_has_a_control_plane_of_its_own(void **state)
{
    static const char gov[] = ROUTE53 ", url: \"https://route53.us-gov.amazonaws.com\"";
    (void)state;
    assert_check("us-gov-west-1", "", gov, PLAIN, "WARN", "in us-gov-west-1, where");
    assert_check("us-east-1", "", gov, PLAIN, "GO", "is in us-east-1");
    assert_check("eusc-de-east-1", "", ROUTE53 ", aws_region: eusc-de-east-1", PLAIN, "WARN",
                 "in eusc-de-east-1, where");
}

static void other_providers_have_no_such_check(void **state)
{
    (void)state;
    assert_check("us-east-1", "", "type: arc", PLAIN, NULL, NULL);
    assert_check("us-east-1", "", "type: cloudflare", PLAIN, NULL, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_primary_in_us_east_1_is_a_warning),
        cmocka_unit_test(a_primary_elsewhere_is_go_and_the_key_outranks_names),
        cmocka_unit_test(an_unknown_aws_region_is_not_checked),
        cmocka_unit_test(each_partition_has_a_control_plane_of_its_own),
        cmocka_unit_test(other_providers_have_no_such_check),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
