/*
 * test_dns_arc.c - a provider of type arc gets its setup from the configuration, and a wrong one is explained before any request.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "connect/dns_records_impl.h"
#include "farshore/config/config.h"

#define ARN(id) "arn:aws:route53-recovery-control::111122223333:controlpanel/p/routingcontrol/" id
#define ENDPOINTS "endpoints: [{url: \"http://127.0.0.1:1/v1\", aws_region: us-west-2}]"
#define CONTROLS(region, arn)                                                                      \
    "routing_controls: [{region: rg1, arn: \"" ARN("a") "\"}, {region: " region ", arn: \"" arn    \
                                                        "\"}]"
#define GOOD "type: arc, " ENDPOINTS ", " CONTROLS("rg2", ARN("b"))
#define TARGETS "rg1: [192.0.2.10], rg2: [198.51.100.10]"

/* Opening sends nothing. Without a problem, the record can be printed as a flip to rg2. */
static void expect(const char *provider, const char *targets, const char *problem)
{
    static struct config_problems problems;
    char text[2048];
    struct config config = {0};
    struct dns_records *records = NULL;
    problems = (struct config_problems){0};
    (void)snprintf(
        text, sizeof(text),
        "version: 1\nregions:\n"
        "  - {name: rg1, role: primary, nats: {urls: [\"nats://127.0.0.1:1\"]}}\n"
        "  - {name: rg2, role: standby, nats: {urls: [\"nats://127.0.0.1:2\"]}}\n"
        "  - {name: rg3, role: arbiter, nats: {urls: [\"nats://127.0.0.1:3\"]}}\n"
        "dns:\n  providers: [{name: main, key_env: K, secret_env: S, %s}]\n"
        "  records: [{name: API.example.org., type: A, provider: main, targets: {%s}}]\n",
        provider, targets);
    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    assert_int_equal(dns_records_open(&records, &config, NULL, NULL), ST_OK);
    const char *why = records->entries[0].why;
    if (problem != NULL ? strstr(why, problem) == NULL : why[0] != '\0') {
        fail_msg("expected \"%s\", got \"%s\"", problem != NULL ? problem : "", why);
    }
    if (problem == NULL) {
        const struct plan_target *rows = records->rows[0].targets;
        struct record_change change = {.before = {.name = "api.example.org.", .type = "A"}};
        struct strbuf request;
        change.before.value_count = 1;
        change.before.values = rows[0].values;
        change.after = change.before;
        change.after.values = rows[1].values;
        strbuf_init(&request, alloc_heap());
        assert_int_equal(
            provider_print(records->providers[0].provider, &change, 1, "", &request, NULL), ST_OK);
        assert_non_null(strstr(request.text, "routingcontrol/b\",\"RoutingControlState\":\"On\""));
        strbuf_destroy(&request);
    }
    dns_records_close(records);
    config_destroy(&config);
}

static void addresses_and_aliases_select_a_control(void **state)
{
    (void)state;
    expect(GOOD, TARGETS, NULL);
    expect(GOOD, "rg1: [alias:Z1/ONE.example.net], rg2: [alias:Z2/two.example.net]", NULL);
}

static void wrong_endpoints_are_named(void **state)
{
    (void)state;
    expect("type: arc", TARGETS, "needs `endpoints`");
    expect(GOOD ", url: \"http://127.0.0.1:1\"", TARGETS, "instead of `url`");
    expect("type: arc, endpoints: [{url: \"http://127.0.0.1:1/?a\", aws_region: "
           "us-west-2}], " CONTROLS("rg2", ARN("b")),
           TARGETS, "the `url` of endpoint 1");
    expect("type: arc, endpoints: [{url: \"http://127.0.0.1:1\", aws_region: Oregon}], " CONTROLS(
               "rg2", ARN("b")),
           TARGETS, "the `aws_region` of endpoint 1");
    expect("type: route53, zone: Z1, " ENDPOINTS, TARGETS, "route53 does not support `endpoints`");
}

static void each_region_needs_one_control_and_its_own_targets(void **state)
{
    (void)state;
    expect("type: arc, " ENDPOINTS, TARGETS, "needs `routing_controls`");
    expect("type: arc, " ENDPOINTS ", " CONTROLS("rg2", "arn:aws:a::1:controlpanel/p"), TARGETS,
           "the `arn` for rg2");
    expect("type: arc, " ENDPOINTS ", " CONTROLS("rg2", ARN("a")), TARGETS, "the same `region` or");
    expect("type: arc, " ENDPOINTS ", " CONTROLS("rg1", ARN("b")), TARGETS, "the same `region` or");
    expect(GOOD, "rg1: [192.0.2.10]", "has no target in rg2");
    expect(GOOD, TARGETS ", rg3: [203.0.113.1]", "rg3, which has no routing control");
    expect(GOOD, "rg1: [192.0.2.10], rg2: [192.0.2.10, 192.0.2.11]", "in both rg1 and rg2");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(addresses_and_aliases_select_a_control),
        cmocka_unit_test(wrong_endpoints_are_named),
        cmocka_unit_test(each_region_needs_one_control_and_its_own_targets),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
