/*
 * test_config_reach.c - what a configuration names and nobody can read is told before it is needed.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "farshore/config/config.h"
#include "support/net/sample_login.h"

static struct config_problems problems;

/* The region's `nats`, on line 4. */
static void reach(const char *nats)
{
    char text[512];
    struct config config;
    int length =
        snprintf(text, sizeof(text),
                 "version: 1\nregions:\n  - {name: rg1, role: primary,\n     nats: {%s}}\n", nats);
    assert_int_equal(config_parse(text, (size_t)length, &config, &problems), ST_OK);
    problems.count = 0;
    config_reach(&config, &problems);
    config_destroy(&config);
}

static void says(enum config_severity severity, const char *part)
{
    assert_int_equal(problems.count, 1);
    assert_int_equal(problems.rows[0].severity, severity);
    assert_int_equal(problems.errors, severity == CONFIG_ERROR ? 1 : 0);
    assert_int_equal(problems.rows[0].place.line, 4);
    if (strstr(problems.rows[0].text, part) == NULL) {
        fail_msg("%s", problems.rows[0].text);
    }
}

static void a_context_that_is_not_there_is_an_error(void **state)
{
    (void)state;
    reach("context: nixda");
    says(CONFIG_ERROR, "/nats/context/nixda.json: No such file or directory");
}

static void a_secret_s_file_is_read_as_it_will_be(void **state)
{
    (void)state;
    reach("urls: [nats://h], view: {user: a, password_file: /nix/da}");
    says(CONFIG_ERROR, "/nix/da: No such file or directory");
    sample_write("secret", "hush\n");
    assert_int_equal(chmod("secret", 0440), 0);
    reach("urls: [nats://h], view: {user: a, password_file: secret}");
    assert_int_equal(problems.count, 0);
    assert_int_equal(chmod("secret", 0644), 0);
    reach("urls: [nats://h], view: {user: a, password_file: secret}");
    says(CONFIG_WARNING, "every user can read");
    sample_write("secret", "hush \n");
    reach("urls: [nats://h], view: {user: a, password_file: secret}");
    says(CONFIG_WARNING, "white space");
}

/* A service may have the variable, and another machine the operator's keys. */
static void what_another_machine_may_have_is_a_warning(void **state)
{
    (void)state;
    reach("urls: [nats://h], view: {user: a, password_env: FARSHORE_TEST_UNSET}");
    says(CONFIG_WARNING, "$FARSHORE_TEST_UNSET is not set here");
    reach("urls: [nats://h], operator: {sys: {creds_file: /nix/da}}");
    says(CONFIG_WARNING, "/nix/da: No such file or directory");
}

static void every_login_of_a_list_is_validated(void **state)
{
    (void)state;
    sample_write("good", CREDS(JWT, "\r\n"));
    sample_write("old", CREDS(JWT_EXPIRED, "\n"));
    reach("urls: [nats://h], observe: [{creds_file: good}, {anonymous: true}, {nkey_file: good}]");
    assert_int_equal(problems.count, 0);
    reach("urls: [nats://h], observe: [{creds_file: good}, {context: none}]");
    says(CONFIG_ERROR, "there is no nats context none");
    reach("urls: [nats://h], operator: {app: [{creds_file: good}, {creds_file: old}]}");
    says(CONFIG_ERROR, "creds file old: the user JWT has expired");
    reach("urls: [nats://h], tls: {ca: good}, observe: {anonymous: true}");
    says(CONFIG_ERROR, "TLS CA file good: expected certificates");
}

static void what_a_context_refers_to_is_checked(void **state)
{
    (void)state;
    sample_write("nats/context/c.json", "{\"creds\": \"/none.creds\"}");
    reach("context: c");
    says(CONFIG_ERROR, "context c: creds file /none.creds: No such file");
    reach("urls: [nats://h], operator: {sys: {context: c}}");
    says(CONFIG_WARNING, "context c: creds file /none.creds: No such file");
    reach("context: c, view: {anonymous: true}"); /* its creds are not used */
    assert_int_equal(problems.count, 0);
    sample_write("nats/context/c.json", "{\"token\": \"env://FARSHORE_TEST_UNSET\"}");
    reach("context: c");
    says(CONFIG_WARNING, "$FARSHORE_TEST_UNSET is not set here");
}

static void a_websocket_url_in_a_context_is_named(void **state)
{
    (void)state;
    sample_write("nats/context/ws.json", "{\"url\": \"wss://h:443\"}");
    reach("context: ws");
    says(CONFIG_ERROR, "does not support WebSocket");
    reach("urls: [nats://h], operator: {app: {context: ws}}");
    says(CONFIG_ERROR, "does not support WebSocket");
}

static void a_fault_of_the_shared_settings_is_reported_once(void **state)
{
    static const char text[] =
        "version: 1\nregions: [{name: a, role: primary, nats: {urls: [nats://a]}},\n"
        "  {name: b, role: standby, nats: {urls: [nats://b]}}]\n"
        "nats: {tls: {ca: /none.pem}, operator: {sys: {anonymous: true}}}\n";
    struct config config;
    (void)state;
    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    config_reach(&config, &problems);
    config_destroy(&config);
    says(CONFIG_ERROR, "/none.pem");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_context_that_is_not_there_is_an_error),
        cmocka_unit_test(a_secret_s_file_is_read_as_it_will_be),
        cmocka_unit_test(what_another_machine_may_have_is_a_warning),
        cmocka_unit_test(every_login_of_a_list_is_validated),
        cmocka_unit_test(what_a_context_refers_to_is_checked),
        cmocka_unit_test(a_websocket_url_in_a_context_is_named),
        cmocka_unit_test(a_fault_of_the_shared_settings_is_reported_once),
    };
    return cmocka_run_group_tests(tests, sample_begin, sample_end);
}
