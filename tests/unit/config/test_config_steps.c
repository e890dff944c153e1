/*
 * test_config_steps.c - the team's own steps in a configuration: descriptions, mistakes and `config show`.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/config/config.h"
#include "farshore/config/config_steps.h"

static struct config_problems problems;

static const char *lookup(const char *name)
{
    (void)name;
    return "hunter2";
}

static enum fs_status parse(const char *steps, struct config *config)
{
    char text[2048];
    (void)snprintf(text, sizeof(text),
                   "version: 1\nexpand_env: true\nregions:\n"
                   "  - {name: a, role: primary, nats: {urls: [nats://a]}}\n"
                   "  - {name: b, role: standby, nats: {urls: [nats://b]}}\n"
                   "failback: {steps: [%s]}\n",
                   steps);
    return config_parse_env(text, strlen(text), lookup, config, &problems);
}

static void expect_bodies(const struct config *config)
{
    static const char *const bodies[] = {
        "{\"phase\":\"before-dns\",\"timeout_ms\":60000,\"command\":[\"p\",\"{to}\",\"a b\"],"
        "\"verify\":[\"v\"],\"env\":[{\"name\":\"PGPASSWORD\",\"secret\":true}]}",
        "{\"phase\":\"after-dns\",\"timeout_ms\":5000,\"method\":\"PUT\","
        "\"url\":\"https://db.{to}.test/${HOOK}\",\"headers\":[{\"name\":\"Authorization\","
        "\"scheme\":\"Bearer\",\"secret\":true},{\"name\":\"X-Token\",\"value\":\"${T}\"}],"
        "\"body\":\"{\\\"a\\\":1}\",\"expect\":202}",
        "{\"phase\":\"before-fence\",\"timeout_ms\":900000,\"prompt\":\"Is it down?\"}"};
    const struct custom_steps steps = config_custom_steps(config, VERB_FAILBACK);
    assert_int_equal(steps.count, 3);
    for (size_t i = 0; i < 3; i++) {
        assert_string_equal(steps.rows[i].body, bodies[i]);
        assert_int_equal(steps.rows[i].kind, DO_COMMAND + i);
        assert_null(strstr(steps.rows[i].request, "hunter2"));
    }
    assert_string_equal(steps.rows[0].title, "run p '{to}' 'a b'");
    assert_int_equal(config_custom_steps(config, VERB_FAILOVER).count, 0);
}

/* A body is hashed and compared with journals, so its text must not change. */
static void bodies_have_no_secrets_and_survive_config_show(void **state)
{
    struct config config;
    struct strbuf shown;
    (void)state;
    strbuf_init(&shown, alloc_heap());
    assert_int_equal(parse("{name: a, command: [p, '{to}', a b], verify: v, env: [{name: "
                           "PGPASSWORD, value_file: f}]},"
                           "{name: b, phase: after-dns, timeout: 5s, http: {method: PUT, url: "
                           "'https://db.{to}.test/${HOOK}',"
                           " headers: [{name: Authorization, scheme: Bearer, value_env: T},"
                           " {name: X-Token, value: '${T}'}], body: '{\"a\":1}', expect: 202}},"
                           "{name: c, phase: before-fence, approval: 'Is it down?'}",
                           &config),
                     ST_OK);
    expect_bodies(&config);
    config_show(&config, &shown);
    config_destroy(&config);
    assert_int_equal(config_parse_env(shown.text, shown.length, lookup, &config, &problems), ST_OK);
    expect_bodies(&config);
    config_destroy(&config);
    strbuf_destroy(&shown);
}

static void mistakes_are_named(void **state)
{
    static const char *const rows[][2] = {
        {"{name: a}", "exactly one of command, http and approval"},
        {"{name: a, command: p, approval: x}", "exactly one of command, http and approval"},
        {"{command: p}", "\"name\" is missing"},
        {"{name: a, command: []}", "\"command\" is empty"},
        {"{name: a, command: pg_ctl promote}", "without a shell"},
        {"{name: a, command: ['./{to}']}", "not for the program"},
        {"{name: a, command: [p, '${DB_PASSWORD}']}", "named like a secret"},
        {"{name: a, command: p}, {name: a, command: q}", "failback.steps has two steps named a"},
        {"{name: a, command: p, phase: later}", "before-fence"},
        {"{name: a, approval: x, verify: v}", "takes no verify"},
        {"{name: a, approval: true}", "what the second person should check"},
        {"{name: a, approval: No}", "what the second person should check"},
        {"{name: a, http: {}}", "exactly one of url"},
        {"{name: a, http: {url: 'http://h', url_env: U}}", "exactly one of url"},
        {"{name: a, http: {url: 'http://h', method: GET, body: x}}", "has no body"},
        {"{name: a, http: {url: 'http://h', headers: [{name: A}]}}", "exactly one of value"},
        {"{name: a, http: {url: 'http://h', headers: [{name: Authorization, value: x}]}}",
         "named like a secret"},
        {"{name: a, command: p, env: [{name: FARSHORE_TO, value: x}]}", "set by farshore"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct config config;
        if (parse(rows[i][0], &config) != ST_INVALID ||
            strstr(problems.rows[0].text, rows[i][1]) == NULL) {
            fail_msg("%s: %s", rows[i][0], problems.rows[0].text);
        }
        config_destroy(&config);
    }
}

static void unknown_placeholders_get_a_warning(void **state)
{
    static const struct {
        const char *step;
        bool warns;
    } rows[] = {
        {"command: [p, 'db.{region}']", true},
        {"command: [p, '{region}']", true},
        {"command: [sh, -c, 'psql -h db.{region}']", true},
        {"command: p, verify: [v, '{region}']", true},
        {"command: p, env: [{name: A, value: '{region}'}]", true},
        {"command: p, undo: 'demote {region}'", true},
        {"approval: 'Is {region} up?'", true},
        {"http: {url: 'http://h/{region}'}", true},
        {"http: {url: 'http://h', body: '{\"a\": \"to {region}\"}'}", true},
        {"http: {url: 'http://h', headers: [{name: A, value: '{region}'}]}", true},
        {"command: [p, '{run}{verb}{from}{to}{step}']", false},
        {"http: {url: 'http://h', body: '{\"a\": {\"b\": {}}, \"q\": \"{user{name}}\"}'}", false},
        {"command: [sh, -c, \"awk 'NR==1{print}' f | jq '{name}'; echo {a,b} x{2}\"]", false},
        {"command: [curl, -w, '%{http_code}', '{{name}}']", false},
        {"command: [/usr/bin/jq, '{name}']", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct config config;
        char step[256];
        (void)snprintf(step, sizeof(step), "{name: a, %s}", rows[i].step);
        if (parse(step, &config) != ST_OK || problems.count != (rows[i].warns ? 1U : 0U) ||
            (rows[i].warns && !strstr(problems.rows[0].text, "{region} is not a placeholder"))) {
            fail_msg("%s: %s", step, problems.rows[0].text);
        }
        config_destroy(&config);
    }
}

/* Each row has "s3cr" in its secret, and the part of the request that must remain. */
static void literal_secrets_are_hidden(void **state)
{
    static const char *const rows[][2] = {
        {"http: {url: 'http://h/p?token=s3cr&to={to}&k=${K}'}", "/p?token=…&to={to}&k=${K}"},
        {"http: {url: 'http://h/?s3cr#s3cr'}", "http://h/?…#…"},
        {"http: {url: 'http://h/#access_token=s3cr'}", "#access_token=…"},
        {"http: {url: 'http://h/?s3crAAAAAAAAAAAAAA=='}", "http://h/?…"},
        {"http: {url: 'http://h/${K}?sig={run}s3cr'}", "/${K}?sig={run}…"},
        {"http: {url: 'http://h/bot1:s3cr567890ab/send'}", "http://h/…/send"},
        {"http: {url: 'http://h/s3cr-Abcd_efgh-ijkl-mnop'}", "http://h/…"},
        {"http: {url: 'http://hooks.test/services/T01234/s3crAb'}", "/services/…/…"},
        {"http: {url: 'http://h/key/s3crAb/v1'}", "/key/…/v1"},
        {"http: {url: 'http://h', headers: [{name: X-Auth, value: s3cr}]}", "X-Auth: …"},
        {"http: {url: 'http://h', headers: [{name: A, value: Bearer s3cr}]}", "A: Bearer …"},
        {"http: {url: 'http://h', headers: [{name: A, value: s3cr567890ab}]}", "A: …"},
        {"http: {url: 'http://h', body: '{\"token\": \"a s3cr\",\"key\":\"b\"}'}",
         "{\"token\": \"…\",\"key\":\"b\"}"},
        {"http: {url: 'http://h', body: 'routing_key=s3cr567890ab&a=b'}", "routing_key=…&a=b"},
        {"command: [psql, 'postgres://u:s3cr@db.{to}/d']", "postgres://…:…@db.{to}/d"},
        {"command: [curl, -u, 'ada:s3cr', --password, s3cr, x]", "'ada:…' --password '…' x"},
        {"command: [curl, -H, 'Authorization: Bearer s3cr']", "Authorization: Bearer …"},
        {"command: [sh, -c, 'p --token s3cr \"http://h?a=$A\"']", "--token … \"http://h?a=$A\""},
        {"command: p, verify: [curl, 'http://s3cr@h/']", "http://…@h/"},
        {"command: p, env: [{name: DB, value: 'db://u:s3cr@h'}]", "run p"},
        {"command: p, undo: 'open http://h/undo?t=s3cr'", "run p"},
        {"approval: 'See http://h/d?t=s3cr first'", "See http://h/d?t=… first"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct config config;
        struct strbuf all;
        char step[256];
        (void)snprintf(step, sizeof(step), "{name: a, %s}", rows[i][0]);
        assert_int_equal(parse(step, &config), ST_OK);
        const struct custom_step *row = config_custom_steps(&config, VERB_FAILBACK).rows;
        strbuf_init(&all, alloc_heap());
        STRBUF_PUT(&all, row->title, row->body, row->request, row->undo != NULL ? row->undo : "");
        config_show(&config, &all);
        if (strstr(all.text, "s3cr") != NULL || strstr(row->request, rows[i][1]) == NULL) {
            fail_msg("%s: %s", step, all.text);
        }
        strbuf_destroy(&all);
        config_destroy(&config);
    }
}

static void parse_url(const char *url, struct config *config)
{
    char step[256];
    (void)snprintf(step, sizeof(step), "{name: a, http: {url: '%s'}}", url);
    assert_int_equal(parse(step, config), ST_OK);
}

static bool finds(const char *url, const char *body)
{
    struct config config;
    const struct plan_step step = {.kind = DO_HTTP,
                                   .id = "custom.a",
                                   .body = body,
                                   .values = {{CUSTOM_STEP_PHASE, "\"before-dns\""}},
                                   .value_count = 1};
    parse_url(url, &config);
    bool is_found = config_find_step(&config, VERB_FAILBACK, &step) != NULL;
    config_destroy(&config);
    return is_found;
}

#define BODY "{\"phase\":\"before-dns\",\"timeout_ms\":60000,\"method\":\"POST\",\"url\":"

static void a_journal_finds_its_step_by_what_is_hidden(void **state)
{
    /* printf 'up\0\0abcdefghijklmnop\0' | sha256sum */
    static const char today[] = BODY "\"http://h?do=…&pin=…&token=…\",\"hidden\":\"6d25fdb2\"}";
    static const char released[] = BODY "\"http://h?token=1234\"}";
    (void)state;
    assert_true(finds("http://h?do=up&pin=1234&token=abcdefghijklmnop", today));
    assert_false(finds("http://h?do=down&pin=1234&token=abcdefghijklmnop", today));
    assert_false(finds("http://h?do=up&pin=1234&token=abcdefghijklmnoq", today));
    /* The digest does not confirm a guess of a short credential. */
    assert_true(finds("http://h?do=up&pin=9999&token=abcdefghijklmnop", today));
    assert_true(finds("http://h?token=1234", released));
    assert_false(finds("http://h?token=1235", released));
}

static void only_a_literal_credential_gets_advice(void **state)
{
    static const char *const urls[] = {"http://h?token=x", "http://h/T0123456789ab",
                                       "http://h?token=${T}", "http://h?do=up"};
    (void)state;
    for (size_t i = 0; i < 4; i++) {
        struct config config;
        parse_url(urls[i], &config);
        assert_int_equal(problems.count, i < 2);
        assert_true(i >= 2 || (problems.rows[0].severity == CONFIG_NOTE &&
                               strstr(problems.rows[0].text, "url_env") != NULL));
        config_destroy(&config);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bodies_have_no_secrets_and_survive_config_show),
        cmocka_unit_test(unknown_placeholders_get_a_warning),
        cmocka_unit_test(mistakes_are_named),
        cmocka_unit_test(literal_secrets_are_hidden),
        cmocka_unit_test(a_journal_finds_its_step_by_what_is_hidden),
        cmocka_unit_test(only_a_literal_credential_gets_advice),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
