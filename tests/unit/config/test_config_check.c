/*
 * test_config_check.c - regions without URLs, the NATS settings that all regions share, and the keys of DNS providers.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/base/array.h"
#include "farshore/config/config.h"
#include "farshore/providers/provider.h"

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

static void every_region_of_a_stretch_cluster_has_a_tag_of_its_own(void **state)
{
#define TAGGED(second)                                                                             \
    "version: 1\nregions:\n  - {name: a, role: primary, tag: \"az:1\", nats: {urls: "              \
    "[nats://h]}}\n"                                                                               \
    "  - {name: b, role: standby" second "}\n"
    (void)state;
    assert_int_equal(count_errors(TAGGED(", tag: \"az:2\"")), 0);
    assert_int_equal(count_errors(TAGGED(", tag: \"AZ:1\"")), 1);
    assert_int_equal(count_errors(TAGGED("")), 1);
}

static void both_regions_have_a_domain_of_their_own_or_neither(void **state)
{
#define DOMAINS(second)                                                                            \
    "version: 1\nregions:\n  - {name: a, role: primary, domain: A, nats: {urls: [nats://h]}}\n"    \
    "  - {name: b, role: standby, nats: {urls: [nats://i]}" second "}\n"
    (void)state;
    assert_int_equal(count_errors(DOMAINS(", domain: B")), 0);
    assert_int_equal(count_errors(DOMAINS(", domain: A")), 1);
    assert_int_equal(count_errors(DOMAINS(", domain: $JS.B.API")), 1);
    assert_int_equal(count_errors(DOMAINS("")), 1);
    assert_non_null(strstr(problems.rows[0].text, "or neither"));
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

static void creds_go_with_one_password_or_token(void **state)
{
    (void)state;
    assert_int_equal(count_errors("version: 1\nnats:\n"
                                  "  view: {creds_file: s, user: a, password_env: P}\n"
                                  "  observe: {creds_file: s, token_env: T}\n" REGIONS),
                     0);
    assert_int_equal(
        count_errors("version: 1\nnats:\n"
                     "  view: {creds_file: s, user: a, password_env: P, token_env: T}\n"
                     "  observe: [{creds_file: s, user: a}, {creds_file: s, nkey_env: N},\n"
                     "            {nkey_env: N, token_env: T}]\n" REGIONS),
        4);
}

static void a_websocket_url_is_named(void **state)
{
    (void)state;
    assert_int_equal(
        count_errors("version: 1\nregions:\n"
                     "  - {name: rg1, role: primary,\n"
                     "     nats: {urls: [\"ws://h:80\", \"WSS://h/nats\", nats://h]}}\n"),
        2);
    assert_non_null(strstr(problems.rows[0].text, "does not support WebSocket"));
    assert_non_null(strstr(problems.rows[1].text, "does not support WebSocket"));
}

static void no_system_account_excludes_its_login(void **state)
{
    (void)state;
    assert_int_equal(count_errors("version: 1\nno_system_account: true\n"
                                  "nats: {operator: {sys: {context: s}}}\n" REGIONS),
                     1);
    assert_non_null(strstr(problems.rows[0].text, "no_system_account"));
}

static void only_without_the_system_account_does_observe_stand_in_for_view(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "version: 1\nnats: {observe: {context: a}}\n" REGIONS,
        "version: 1\nno_system_account: true\nnats: {observe: {context: a}}\n" REGIONS};
    for (size_t i = 0; i < 2; i++) {
        struct config config;
        assert_int_equal(config_parse(texts[i], strlen(texts[i]), &config, &problems), ST_OK);
        const struct config_region *regions = config.regions.rows;
        assert_int_equal(regions[1].nats.view.context != NULL, i == 1);
        config_destroy(&config);
    }
}

/* The caller destroys `config`. */
static void parse_provider(const char *type, const char *keys, const char *value,
                           struct config *config)
{
    char text[512];
    (void)snprintf(
        text, sizeof(text),
        "version: 1\n" REGIONS "dns:\n  providers: [{name: main, type: %s, %s}]\n"
        "  records: [{name: a.example., type: A, provider: main, targets: {rg1: [%s]}}]\n",
        type, keys, value);
    (void)config_parse(text, strlen(text), config, &problems);
}

static void each_provider_in_the_list_is_configured_by_its_own_name(void **state)
{
    (void)state;
    const struct provider_traits *traits = NULL;
    size_t number = 0;
    for (; (traits = provider_traits_at(number)) != NULL; number++) {
        struct config config;
        const char *keys =
            traits->runs_command ? "command: [x]" : "url: \"http://h\", zone: example.";
        parse_provider(traits->type, keys, "192.0.2.1", &config);
        assert_int_equal(problems.errors, 0);
        const struct config_provider *provider = config.dns.providers.rows;
        assert_int_equal(provider->type, number);
        config_destroy(&config);
    }
    assert_true(number > 0);
}

static void released_providers_keep_their_rules(void **state)
{
    (void)state;
    static const char *const types[] = {"powerdns",   "rfc2136", "route53",
                                        "cloudflare", "arc",     "exec"};
    static const struct {
        const char *keys, *value;
        size_t errors[6]; /* for each of the types */
    } cases[] = {
        {"private: false", "192.0.2.1", {2, 2, 0, 0, 0, 1}},
        {"command: [x]", "192.0.2.1", {3, 3, 1, 1, 1, 0}},
        {"command: [x], url: \"http://h\", zone: example.", "192.0.2.1", {1, 1, 1, 1, 1, 1}},
        {"url: \"http://h\", zone: other", "192.0.2.1", {1, 1, 0, 0, 0, 1}}, /* a name, or an id */
        {"url: \"http://h\", zone: example.", "\"alias:Z1/b.example.\"", {1, 1, 0, 1, 0, 2}},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        for (size_t k = 0; k < ARRAY_COUNT(types); k++) {
            struct config config;
            parse_provider(types[k], cases[i].keys, cases[i].value, &config);
            config_destroy(&config);
            if (problems.errors != cases[i].errors[k]) {
                fail_msg("%s with %s: %zu errors", types[k], cases[i].keys, problems.errors);
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_region_with_urls_is_enough),
        cmocka_unit_test(every_region_of_a_stretch_cluster_has_a_tag_of_its_own),
        cmocka_unit_test(both_regions_have_a_domain_of_their_own_or_neither),
        cmocka_unit_test(no_urls_at_all_is_one_error),
        cmocka_unit_test(creds_go_with_one_password_or_token),
        cmocka_unit_test(a_websocket_url_is_named),
        cmocka_unit_test(no_system_account_excludes_its_login),
        cmocka_unit_test(only_without_the_system_account_does_observe_stand_in_for_view),
        cmocka_unit_test(a_fault_of_the_shared_section_is_reported_once),
        cmocka_unit_test(the_shared_section_is_checked_when_no_region_uses_it),
        cmocka_unit_test(each_provider_in_the_list_is_configured_by_its_own_name),
        cmocka_unit_test(released_providers_keep_their_rules),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
