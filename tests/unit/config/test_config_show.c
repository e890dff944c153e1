/*
 * test_config_show.c - the effective configuration reads back as the same, without its secrets.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/config/config.h"

static struct config_problems problems;

static const char given[] =
    "version: 1\n"
    "regions:\n"
    "  - name: rg1\n"
    "    role: primary\n"
    "    nats:\n"
    "      urls: [\"nats://192.0.2.1:4222\"]\n"
    "      view: {user: view, password: hunter2}\n"
    "      observe: {creds_command: \"vault read hunter3\"}\n"
    "  - {name: rg2, role: standby, nats: {context: rg2},\n"
    "     probes: [{name: web, tcp: \"h:1\", third_party: true}]}\n"
    "controls: [{name: dns, tcp: \"192.0.2.53:53\", interval: 500ms}]\n"
    "dns:\n"
    "  providers: [{name: main, type: route53, key_env: KEY}]\n"
    "  records: [{name: a.b., type: A, provider: main, targets: {rg1: [192.0.2.1]}}]\n";

static const char shown[] = "version: 1\n"
                            "name: farshore\n"
                            "interval: 1s\n"
                            "write_probes: auto\n"
                            "regions:\n"
                            "  - name: rg1\n"
                            "    role: primary\n"
                            "    nats:\n"
                            "      urls: [\"nats://192.0.2.1:4222\"]\n"
                            "      view:\n"
                            "        user: view\n"
                            "        password: \"***\"\n"
                            "      observe:\n"
                            "        creds_command: \"***\"\n"
                            "  - name: rg2\n"
                            "    role: standby\n"
                            "    nats:\n"
                            "      context: rg2\n"
                            "    probes:\n"
                            "      - name: web\n"
                            "        tcp: \"h:1\"\n"
                            "        interval: 1s\n"
                            "        timeout: 1500ms\n"
                            "        slow: 1s\n"
                            "        third_party: true\n"
                            "controls:\n"
                            "  - name: dns\n"
                            "    tcp: \"192.0.2.53:53\"\n"
                            "    interval: 500ms\n"
                            "    timeout: 1s\n"
                            "    slow: 1s\n"
                            "verdict:\n"
                            "  hold: 1m\n"
                            "  clear: 2m\n"
                            "objectives:\n"
                            "  api_rto: 5m\n"
                            "  stream_rto: 15m\n"
                            "  rpo: 5m\n"
                            "  lag_warn: 3m\n"
                            "failover:\n"
                            "  max_sequence_gap: 100000\n"
                            "copies:\n"
                            "  auto_mirror_share: 50\n"
                            "  keep_deleted: 1d\n"
                            "recording:\n"
                            "  keep: 30d\n"
                            "  size: 4GiB\n"
                            "dns:\n"
                            "  providers:\n"
                            "    - name: main\n"
                            "      type: route53\n"
                            "      key_env: KEY\n"
                            "  records:\n"
                            "    - name: a.b.\n"
                            "      type: A\n"
                            "      provider: main\n"
                            "      targets:\n"
                            "        rg1: [\"192.0.2.1\"]\n";

static void defaults_are_filled_in_and_secrets_are_masked(void **state)
{
    (void)state;
    struct config config;
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    assert_int_equal(config_parse(given, sizeof(given) - 1, &config, &problems), ST_OK);
    config_show(&config, &out);
    assert_string_equal(out.text, shown);
    config_destroy(&config);
    strbuf_destroy(&out);
}

static void what_is_shown_reads_back_and_shows_the_same(void **state)
{
    (void)state;
    struct config config;
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    assert_int_equal(config_parse(shown, sizeof(shown) - 1, &config, &problems), ST_OK);
    config_show(&config, &out);
    assert_string_equal(out.text, shown);
    config_destroy(&config);
    strbuf_destroy(&out);
}

static void the_keys_are_listed_with_their_help(void **state)
{
    (void)state;
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    config_print_keys(&out);
    assert_non_null(strstr(out.text, "password_env"));
    assert_non_null(strstr(out.text, "lag_warn"));
    assert_non_null(strstr(out.text, "operate_context"));
    strbuf_destroy(&out);
}

static void lists_shared_settings_and_empty_sections_read_back(void **state)
{
    static const char text[] =
        "version: 1\n"
        "nats: {tls: {handshake_first: true},\n"
        "       operator: {app: [{context: a@b}, {anonymous: true},\n"
        "         {nkey_file: SUACSSL3UAHUDXKFSNVUZRF5UHPMWZ6BFDTJ7M6USDXIEDNPPQYYYCU3VY}]}}\n"
        "regions: [{name: a, role: primary, nats: {urls: [nats://a], tls: {}}},\n"
        "          {name: b, role: standby}]\n";
    struct config config;
    struct strbuf out;
    (void)state;
    strbuf_init(&out, alloc_heap());
    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    config_show(&config, &out);
    config_destroy(&config);
    assert_null(strstr(out.text, "SUACSS"));
    assert_int_equal(config_parse(out.text, out.length, &config, &problems), ST_OK);
    const struct config_region *regions = config.regions.rows;
    const struct config_login *apps = regions[0].nats.operator_login.app.rows;
    assert_int_equal(regions[0].nats.operator_login.app.count, 3);
    assert_string_equal(apps[0].context, "a@b");
    assert_true(apps[1].is_anonymous);
    assert_int_not_equal(regions[0].nats.tls.place.line, 0);
    assert_false(regions[0].nats.tls.is_first);
    assert_true(regions[1].nats.tls.is_first);
    config_destroy(&config);
    strbuf_destroy(&out);
}

static void keep_names_is_read_in_any_case_and_shown_if_given(void **state)
{
    static const char *const values[][2] = {{"TRUE", "true"}, {"False", "false"}};
    char text[160];
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct config config;
        struct strbuf out;
        strbuf_init(&out, alloc_heap());
        (void)snprintf(text, sizeof(text),
                       "version: 1\nfailover: {keep_names: %s, max_sequence_gap: 0}\nregions: "
                       "[{name: a, role: primary, "
                       "nats: {urls: [nats://a]}}]\n",
                       values[i][0]);
        assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
        config_show(&config, &out);
        (void)snprintf(text, sizeof(text), "failover:\n  keep_names: %s\n  max_sequence_gap: 0\n",
                       values[i][1]);
        assert_non_null(strstr(out.text, text));
        config_destroy(&config);
        strbuf_destroy(&out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(defaults_are_filled_in_and_secrets_are_masked),
        cmocka_unit_test(what_is_shown_reads_back_and_shows_the_same),
        cmocka_unit_test(keep_names_is_read_in_any_case_and_shown_if_given),
        cmocka_unit_test(the_keys_are_listed_with_their_help),
        cmocka_unit_test(lists_shared_settings_and_empty_sections_read_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
