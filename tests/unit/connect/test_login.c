/*
 * test_login.c - how a region's context, its TLS settings and a login combine.
 */
#include "farshore/connect/login.h"

#include <string.h>

#include "farshore/config/config.h"
#include "support/cmocka_all.h"
#include "support/net/sample_login.h"

static struct config config;
static struct login login;

/* Resolves the view of the last region, or its operator.app at this index. */
static enum fs_status resolve(const char *shared, const char *regions, int app)
{
    static struct config_problems problems;
    char text[1024];
    login_forget(&login);
    config_destroy(&config);
    (void)snprintf(text, sizeof(text), "version: 1\nnats: {%s}\nregions: [%s]\n", shared, regions);
    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    const struct config_region *rows = config.regions.rows;
    const struct config_region *region = &rows[config.regions.count - 1];
    const struct config_login *apps = region->nats.operator_login.app.rows;
    login =
        (struct login){.region = region, .which = app >= 0 ? &apps[app] : NULL, .cancel_fd = -1};
    login_resolve(&login, "/etc/farshore/farshore.yaml");
    return login.status;
}

#define REGION(nats) "{name: a, role: primary, nats: {" nats "}}"

static int begin(void **state)
{
    int failed = sample_begin(state);
    sample_write(
        "nats/context/region.json",
        "{\"url\": \"nats://r:1\", \"user\": \"sys\", \"password\": \"env://FARSHORE_UNSET\","
        " \"ca\": \"/r.ca\", \"cert\": \"/r.crt\", \"key\": \"/r.key\", \"tls_first\": true}");
    sample_write("nats/context/bare.json", "{\"url\": \"nats://app:p%24w@elsewhere:2\"}");
    sample_write("nats/context/own@tls.json",
                 "{\"url\": \"tls://elsewhere:2\", \"token\": \"t\", \"ca\": \"/o.ca\","
                 " \"cert\": \"/o.crt\", \"key\": \"/o.key\", \"inbox_prefix\": \"_own\"}");
    return failed;
}

static int end(void **state)
{
    login_forget(&login);
    config_destroy(&config);
    return sample_end(state);
}

static void a_login_context_without_tls_keeps_the_regions(void **state)
{
    (void)state;
    assert_int_equal(resolve("", REGION("context: region, view: {context: bare}"), -1), ST_OK);
    assert_int_equal(login.url_count, 1);
    assert_string_equal(login.urls[0], "nats://r:1");
    assert_string_equal(login.login.user, "app");
    assert_string_equal(login.login.password, "p$w");
    assert_string_equal(login.login.ca_file, "/r.ca");
    assert_string_equal(login.login.key_file, "/r.key");
    assert_true(login.login.tls_first);
}

static void a_login_context_brings_its_own_certificate(void **state)
{
    (void)state;
    assert_int_equal(resolve("", REGION("context: region, view: {context: own@tls}"), -1), ST_OK);
    assert_string_equal(login.login.ca_file, "/o.ca");
    assert_string_equal(login.inbox_prefix, "_own");
    assert_int_equal(resolve("tls: {ca: s.ca, cert: s.crt, key: s.key}",
                             REGION("urls: [nats://h], view: {context: own@tls}"), -1),
                     ST_OK);
    assert_string_equal(login.login.ca_file, "/etc/farshore/s.ca");
    assert_string_equal(login.login.cert_file, "/o.crt");
    assert_string_equal(login.login.key_file, "/o.key");
}

static void an_anonymous_login_drops_the_contexts_credentials(void **state)
{
    (void)state;
    assert_int_equal(resolve("", REGION("context: region"), -1), ST_AGAIN);
    assert_int_equal(resolve("", REGION("context: region, view: {anonymous: true}"), -1), ST_OK);
    assert_null(login.login.user);
    assert_string_equal(login.login.ca_file, "/r.ca");
    assert_int_equal(resolve("", REGION("context: bare, view: {anonymous: true}"), -1), ST_OK);
    assert_null(login.login.user);
    assert_string_equal(login.urls[0], "nats://elsewhere:2");
}

static void shared_settings_apply_unless_the_region_has_its_own(void **state)
{
    static const char shared[] = "tls: {handshake_first: true}, view: {token: shared},"
                                 " operator: {app: [{token: one}, {token: two}]}";
    (void)state;
    assert_int_equal(resolve(shared, REGION("urls: [nats://h]"), 1), ST_OK);
    assert_string_equal(login.login.token, "two");
    assert_true(login.login.tls_first);
    assert_int_equal(resolve(shared, REGION("urls: [nats://h], tls: {}, view: {token: own}"), -1),
                     ST_OK);
    assert_string_equal(login.login.token, "own");
    assert_true(login.login.use_tls);
    assert_false(login.login.tls_first);
}

static void a_region_without_urls_has_none(void **state)
{
    (void)state;
    assert_int_equal(resolve("view: {context: bare}",
                             REGION("urls: [nats://h]") ", {name: b, role: standby}", -1),
                     ST_OK);
    assert_int_equal(login.url_count, 0);
}

static void a_contexts_relative_path_starts_from_the_configuration(void **state)
{
    (void)state;
    assert_int_equal(resolve("", REGION("context: none/x.json"), -1), ST_NOT_FOUND);
    assert_non_null(strstr(login.err.text, "/etc/farshore/none/x.json"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_login_context_without_tls_keeps_the_regions),
        cmocka_unit_test(a_login_context_brings_its_own_certificate),
        cmocka_unit_test(an_anonymous_login_drops_the_contexts_credentials),
        cmocka_unit_test(shared_settings_apply_unless_the_region_has_its_own),
        cmocka_unit_test(a_region_without_urls_has_none),
        cmocka_unit_test(a_contexts_relative_path_starts_from_the_configuration),
    };
    return cmocka_run_group_tests_name("app_login", tests, begin, end);
}
