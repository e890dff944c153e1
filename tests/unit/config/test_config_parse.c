/*
 * test_config_parse.c - what a configuration may say, and what is answered when it is wrong.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/config/config.h"
#include "farshore/config/config_schema.h"

static struct config_problems problems;

static enum fs_status parse(const char *text, struct config *config)
{
    return config_parse(text, strlen(text), config, &problems);
}

#define HEAD "version: 1\nregions:\n"
#define RG1 "  - {name: rg1, role: primary, nats: {urls: [\"nats://127.0.0.1:4222\"]}}\n"
#define RG2 "  - {name: rg2, role: standby, nats: {urls: [\"nats://127.0.0.1:4223\"]}}\n"
#define MINIMAL HEAD RG1 RG2

/* All keys, as documented. */
static const char full[] =
    "version: 1\n"
    "name: prod/payments\n"
    "interval: 2s\n"
    "regions:\n"
    "  - name: rg1\n"
    "    role: primary\n"
    "    nats:\n"
    "      urls: [\"nats://192.0.2.1:4222\", \"tls://[2001:db8::1]:4222\", nats://host]\n"
    "      tls: {ca: ca.pem, cert: c.pem, key: k.pem}\n"
    "      view: {user: view, password_env: VIEW_PASSWORD}\n"
    "      observe: {creds_file: ~/observe.creds}\n"
    "      operator: {sys: {nkey_file: sys.nk}, app: {token_command: pass show app}}\n"
    "    probes:\n"
    "      - {name: api, url: \"https://api.example.org/healthz\", expect: 204,\n"
    "         pin: 192.0.2.1, expect_text: ready, interval: 2s, timeout: 3s, slow: 500ms}\n"
    "      - {name: ssh, tcp: \"192.0.2.1:22\"}\n"
    "      - {name: status, url: \"https://status.example.com/\", third_party: true}\n"
    "  - name: rg2\n"
    "    role: standby\n"
    "    nats: {context: rg2-view}\n"
    "controls: [{name: dns1, tcp: \"192.0.2.53:53\", interval: 500ms},\n"
    "           {name: web, url: \"https://example.net/\"}]\n"
    "verdict: {hold: 60s, clear: 2m}\n"
    "objectives: {api_rto: 5m, stream_rto: 15m, rpo: 5m, lag_warn: 3m,\n"
    "             accept_loss: [APP/SCRATCH, \"APP/KV_*\"]}\n"
    "lock: {region: rg2}\n"
    "verify: {publish_subject: null}\n"
    "recording: {folder: rec, keep: 7d, size: 512MiB}\n"
    "dns:\n"
    "  resolvers: [system, 192.0.2.53, \"192.0.2.54:5353\", \"[2001:db8::53]:53\"]\n"
    "  providers: [{name: main, type: powerdns, url: \"http://192.0.2.5:8081\", zone: "
    "example.org.,\n"
    "    peers: [\"http://192.0.2.6:8081\"], key_env: KEY}]\n"
    "  records:\n"
    "    - {name: api.example.org., type: A, provider: main,\n"
    "       targets: {rg1: [192.0.2.10], rg2: [198.51.100.10]}}\n";

static void assert_problem(const char *text, unsigned line, unsigned column, const char *message)
{
    struct config config;
    assert_int_equal(parse(text, &config), ST_INVALID);
    config_destroy(&config);
    for (size_t i = 0; i < problems.count; i++) {
        const struct config_problem *row = &problems.rows[i];
        if (strstr(row->text, message) != NULL && row->place.line == line &&
            row->place.column == column) {
            return;
        }
    }
    for (size_t i = 0; i < problems.count; i++) {
        print_error("have %u:%u: %s\n", problems.rows[i].place.line, problems.rows[i].place.column,
                    problems.rows[i].text);
    }
    fail_msg("no problem at %u:%u with \"%s\"", line, column, message);
}

static void every_documented_key_is_read(void **state)
{
    (void)state;
    struct config config;
    enum fs_status status = parse(full, &config);
    if (status != ST_OK) {
        config_print_problems(&problems, true, stderr);
    }
    assert_int_equal(status, ST_OK);
    assert_string_equal(config.name, "prod/payments");
    assert_int_equal(config.interval_ns, 2 * NS_PER_S);
    assert_int_equal(config.regions.count, 2);
    const struct config_region *rg1 = config.regions.rows;
    assert_string_equal(rg1->name, "rg1");
    assert_int_equal(rg1->role, ROLE_PRIMARY);
    assert_int_equal(rg1->nats.urls.count, 3);
    assert_string_equal(((const char **)rg1->nats.urls.rows)[1], "tls://[2001:db8::1]:4222");
    assert_int_equal(rg1->nats.view.password.source, SECRET_ENV);
    assert_string_equal(rg1->nats.view.password.text, "VIEW_PASSWORD");
    assert_int_equal(config_first_login(&rg1->nats.operator_login.app)->token.source,
                     SECRET_COMMAND);
    assert_string_equal(rg1->nats.tls.key, "k.pem");
    const struct config_probe *probe = rg1->probes.rows;
    assert_int_equal(rg1->probes.count, 3);
    assert_int_equal(probe->expect, 204);
    assert_string_equal(probe->expect_text, "ready");
    assert_int_equal(probe->timing.interval_ns, 2 * NS_PER_S);
    assert_int_equal(probe->timing.timeout_ns, 3 * NS_PER_S);
    assert_int_equal(probe->timing.slow_ns, 500 * NS_PER_MS);
    assert_false(probe->is_third_party);
    const struct config_provider *provider = config.dns.providers.rows;
    assert_string_equal(provider->zone, "example.org.");
    assert_string_equal(((const char **)provider->peers.rows)[0], "http://192.0.2.6:8081");
    assert_string_equal(probe[1].ways.tcp, "192.0.2.1:22");
    assert_true(probe[2].is_third_party);
    const struct config_control *control = config.controls.rows;
    assert_string_equal(control[1].ways.url, "https://example.net/");
    assert_string_equal((rg1 + 1)->nats.context, "rg2-view");
    assert_int_equal(config.verdict.clear_ns, 120 * NS_PER_S);
    assert_string_equal(config.lock.region, "rg2");
    assert_int_equal(config.objectives.accept_loss.count, 2);
    assert_string_equal(((const char **)config.objectives.accept_loss.rows)[1], "APP/KV_*");
    assert_null(config.verify.publish_subject);
    assert_string_equal(config.recording.folder, "rec");
    assert_true(config.recording.keep_ns == 7 * 24 * 60 * NS_PER_MINUTE);
    assert_int_equal(config.recording.size_bytes, 512 << 20);
    const struct config_record *record = config.dns.records.rows;
    const struct config_target *targets = record->targets.rows;
    assert_string_equal(targets[1].region, "rg2");
    assert_string_equal(((const char **)targets[1].values.rows)[0], "198.51.100.10");
    config_destroy(&config);
}

static void what_is_not_given_has_its_default(void **state)
{
    (void)state;
    struct config config;
    assert_int_equal(parse(MINIMAL, &config), ST_OK);
    assert_int_equal(config.interval_ns, NS_PER_S);
    assert_int_equal(config.verdict.hold_ns, 60 * NS_PER_S);
    assert_int_equal(config.objectives.stream_rto_ns, 15 * NS_PER_MINUTE);
    assert_string_equal(config.name, "farshore");
    assert_int_equal(problems.count, 0);
    config_destroy(&config);
}

static void an_unknown_key_names_the_nearest_valid_one(void **state)
{
    (void)state;
    assert_problem("version: 1\nregoins: []\n", 2, 1,
                   "unknown key \"regoins\" in the file; did you mean \"regions\"?");
    assert_problem("version: 1\nregions:\n  - name: rg1\n    role: primary\n    nats:\n"
                   "      urls: [nats://h:1]\n      view: {user: v, pasword_env: P}\n",
                   7, 23, "unknown key \"pasword_env\" in view; did you mean \"password_env\"?");
}

static void all_errors_are_told_at_once_in_the_files_order(void **state)
{
    (void)state;
    struct config config;
    assert_int_equal(parse("version: two\n"
                           "verdict: {hold: 60}\n"
                           "regions:\n"
                           "  - {name: rg1, role: primry, nats: {}}\n"
                           "lock: {region: rg9}\n",
                           &config),
                     ST_INVALID);
    config_destroy(&config);
    assert_int_equal(problems.errors, 5);
    for (size_t i = 1; i < problems.count; i++) {
        assert_true(problems.rows[i - 1].place.line <= problems.rows[i].place.line);
    }
    assert_non_null(strstr(problems.rows[0].text, "whole number"));
    assert_non_null(strstr(problems.rows[1].text, "duration"));
    assert_non_null(strstr(problems.rows[2].text, "did you mean \"primary\"?"));
    assert_non_null(strstr(problems.rows[3].text, "give urls, or context"));
    assert_non_null(strstr(problems.rows[4].text, "no region is called \"rg9\""));
}

static void wrong_types_say_what_is_expected(void **state)
{
    (void)state;
    assert_problem("[1, 2]\n", 1, 1, "the file must be a mapping");
    assert_problem("version: 1\nregions: rg1\n", 2, 10, "\"regions\" must be a list");
    assert_problem("version: 1\nregions: []\n", 2, 10, "\"regions\" is empty");
    assert_problem("version: [1]\nregions: []\n", 1, 10, "must be a whole number, not a list");
    assert_problem("version:\nregions: []\n", 1, 9, "\"version\" is empty");
    assert_problem("version: 2\nregions: []\n", 1, 10, "from 1 to 1, not 2");
    assert_problem(MINIMAL "interval: 1ms\n", 5, 11, "at least 250ms");
    assert_problem(MINIMAL "interval: 2m\n", 5, 11, "at most 60.0s");
}

static void duplicates_are_errors(void **state)
{
    (void)state;
    assert_problem("version: 1\n" MINIMAL, 2, 1, "\"version\" is given twice");
    assert_problem(MINIMAL RG1, 5, 5, "region \"rg1\" is already on line 3");
    assert_problem(HEAD RG1 "  - {name: rg3, role: primary, nats: {urls: [nats://h]}}\n", 4, 5,
                   "only one region can be the primary; another one is on line 3");
    assert_problem(HEAD "  - name: rg1\n    role: primary\n    nats:\n      urls: [nats://h]\n"
                        "      view: {user: a, password_env: P, password_file: f}\n",
                   7, 55, "is already on line 7");
}

static void addresses_and_urls_are_checked(void **state)
{
    (void)state;
#define REGION(url) HEAD "  - {name: rg1, role: primary, nats: {urls: [\"" url "\"]}}\n"
    assert_problem(REGION("nats://u:p@h:4222"), 3, 46, "a URL must not contain credentials");
    assert_problem(REGION("http://h:4222"), 3, 46, "the scheme is missing");
    assert_problem(REGION("nats://h:70000"), 3, 46, "from 1 to 65535");
    assert_problem(REGION("nats://2001:db8::1"), 3, 46, "port must be a number");
    assert_problem(REGION("nats://h:1/x"), 3, 46, "nothing may follow the port");
    assert_problem(MINIMAL "controls: [{name: c, tcp: h}]\n", 5, 27, "the port is missing");
    assert_problem(MINIMAL "dns: {resolvers: [9.9.9.999]}\n", 5, 19, "neither \"system\" nor");
    assert_problem(MINIMAL "verify: {publish_subject: a.*}\n", 5, 27, "wildcards");
    assert_problem(MINIMAL "recording: {size: 4GX}\n", 5, 19, "a size such as 512MiB or 4GiB");
    assert_problem(MINIMAL "recording: {size: 1MiB}\n", 5, 19, "at least 16.0 MiB");
    assert_problem(MINIMAL "objectives: {accept_loss: [SCRATCH]}\n", 5, 28, "account/stream");
    assert_problem(MINIMAL "objectives: {accept_loss: [APP/]}\n", 5, 28, "account/stream");
    assert_problem(MINIMAL "objectives: {accept_loss: [\"APP/*X\"]}\n", 5, 28, "at the end");
    assert_problem(MINIMAL "objectives: {accept_loss: [\"*/S\"]}\n", 5, 28, "at the end");
#undef REGION
}

static void references_between_keys_must_hold(void **state)
{
    (void)state;
#define DNS MINIMAL "dns:\n  providers: [{name: main, type: route53}]\n  records:\n"
    assert_problem(DNS "    - {name: a.b., type: A, provider: man, targets: {rg1: [192.0.2.1]}}\n",
                   8, 39, "no provider is called \"man\"; did you mean \"main\"?");
    assert_problem(DNS "    - {name: a.b., type: A, provider: main, targets: {rg4: [192.0.2.1]}}\n",
                   8, 55, "no region is called \"rg4\"");
    assert_problem(DNS
                   "    - {name: a.b., type: AAAA, provider: main, targets: {rg1: [1.2.3.4]}}\n",
                   8, 58, "an AAAA record needs an IPv6 address");
    assert_problem(DNS "    - {name: api, type: A, provider: main, targets: {rg1: [1.2.3.4]}}\n", 8,
                   14, "write the full name");
    assert_problem(DNS "    - {name: a.b., type: A, provider: main, targets: {rg1: [1.2.3.4]}}\n"
                       "    - {name: A.b., type: A, provider: main, targets: {rg1: [1.2.3.4]}}\n",
                   9, 7, "record \"A.b.\" of type A is already on line 8");
#undef DNS
#define DNS                                                                                        \
    MINIMAL                                                                                        \
    "dns:\n  providers: [{name: main, type: route53, zone: Z12}, {name: own, type: powerdns, "     \
    "url: \"http://h\", zone: b.}]\n  records:\n"
#define ALIAS(type, provider, values)                                                              \
    DNS "    - {name: a.b., type: " type ", provider: " provider ", targets: {rg1: [" values "]}}" \
        "\n"
    assert_problem(ALIAS("A", "main", "alias:Z1"), 8, 55, "as alias:ZONE/NAME");
    assert_problem(ALIAS("A", "main", "alias:Z1/a..b"), 8, 55, "each label must have 1 to 63");
    assert_problem(ALIAS("A", "main", "alias:Z1/a.b, 192.0.2.1"), 8, 55,
                   "an alias must be the only value");
    assert_problem(ALIAS("A", "own", "alias:Z1/a.b"), 8, 54, "does not support aliases");
    assert_problem(ALIAS("CNAME", "main", "alias:Z1/a.b"), 8, 59, "the provider's own zone");
    assert_problem(ALIAS("CNAME", "main", "alias:Z13/a.b"), 8, 59, "the provider's own zone");
    struct config config;
    assert_int_equal(parse(ALIAS("CNAME", "main", "alias:Z12/eu.b"), &config), ST_OK);
    config_destroy(&config);
    assert_int_equal(parse(ALIAS("AAAA", "main", "alias:Z1/a.b"), &config), ST_OK);
    config_destroy(&config);
#undef ALIAS
#undef DNS
    assert_problem(MINIMAL
                   "dns: {providers: [{name: a, type: rfc2136, url: \"dns://192.0.2.5\"}]}\n",
                   5, 19, "rfc2136 needs a zone");
}

static void an_exec_provider_has_a_command_and_no_key(void **state)
{
#define PROVIDER(members) MINIMAL "dns: {providers: [{name: a, " members "}]}\n"
    struct config config;
    (void)state;
    assert_problem(PROVIDER("type: exec"), 5, 19, "type exec needs a command");
    assert_problem(PROVIDER("type: exec, command: [x], key_env: K"), 5, 19, "type exec has no");
    assert_problem(PROVIDER("type: route53, command: [x]"), 5, 19,
                   "route53 does not support `command`");
    assert_int_equal(parse(PROVIDER("type: exec, command: [x, -v, -v, 7], timeout: 9s"), &config),
                     ST_OK);
    const struct config_provider *provider = config.dns.providers.rows;
    assert_int_equal(provider->command.count, 4);
    assert_int_equal(provider->timeout_ns, 9000000000);
    config_destroy(&config);
#undef PROVIDER
}

static void probes_and_controls_have_times_that_notice_silence_early(void **state)
{
    (void)state;
    struct config config;
    assert_int_equal(parse(full, &config), ST_OK);
    const struct config_region *rg1 = config.regions.rows;
    const struct config_probe *probe = rg1->probes.rows;
    const struct config_control *control = config.controls.rows;
    assert_int_equal(probe[1].timing.interval_ns, NS_PER_S);
    assert_int_equal(probe[1].timing.timeout_ns, 1500 * NS_PER_MS);
    assert_int_equal(probe[1].timing.slow_ns, NS_PER_S);
    assert_int_equal(probe[1].expect, 0);
    assert_int_equal(control[0].timing.interval_ns, 500 * NS_PER_MS);
    assert_int_equal(control[0].timing.timeout_ns, NS_PER_S);
    config_destroy(&config);
}

static void a_probe_that_could_never_speak_is_an_error(void **state)
{
    (void)state;
#define PROBE(keys)                                                                                \
    HEAD "  - {name: rg1, role: primary, nats: {urls: [nats://h]},\n     probes: [{" keys "}]}\n"
#define CONTROL(keys) MINIMAL "controls: [{" keys "}]\n"
    assert_problem(PROBE("name: a"), 4, 15, "probes: give url or tcp");
    assert_problem(PROBE("name: a, url: \"http://h/\", tcp: \"h:1\""), 4, 48,
                   "probes: give either url or tcp, not both");
    assert_problem(PROBE("name: a, tcp: \"h:1\", expect: 200"), 4, 15, "expect and expect_text");
    assert_problem(PROBE("name: a, tcp: \"h:1\", third_party: maybe"), 4, 50,
                   "\"third_party\" must be true or false, not \"maybe\"");
    assert_problem(PROBE("name: a, tcp: \"h:1\", timeout: 3s"), 4, 15,
                   "timeout must be at most two intervals");
    assert_problem(PROBE("name: a, tcp: \"h:1\", slow: 2s"), 4, 15,
                   "slow must not be above timeout");
    assert_problem(PROBE("name: a, tcp: \"h:1\", interval: 10ms"), 4, 47, "at least 250ms");
    assert_problem(PROBE("name: a, tcp: \"h:1\", interval: 30s"), 4, 15, "every 2 s");
    assert_problem(PROBE("name: a, tcp: \"h:1\", expct: 200"), 4, 37,
                   "unknown key \"expct\" in probes; did you mean \"expect\"?");
    assert_problem(PROBE("name: a, tcp: \"h:1\"}, {name: a, tcp: \"h:2\""), 4, 38,
                   "probe \"a\" is already on line 4");
    assert_problem(CONTROL("name: a"), 5, 12, "controls: give url or tcp");
    assert_problem(CONTROL("name: a, tcp: \"h:1\"}, {name: a, tcp: \"h:2\""), 5, 35,
                   "control \"a\" is already on line 5");
    assert_problem(CONTROL("name: a, tcp: \"h:1\", timout: 1s"), 5, 34, "\"timeout\"?");
    /* One mistake, one message. */
    assert_problem(PROBE("name: a, url: h"), 4, 30, "the scheme is missing");
    assert_int_equal(problems.errors, 1);
}

static void more_probes_than_a_verdict_can_list_are_an_error(void **state)
{
    (void)state;
    char text[4000];
    size_t length = (size_t)snprintf(text, sizeof(text), MINIMAL "controls:\n");
    for (int i = 0; i < CONFIG_MAX_PROBES + 1; i++) {
        length += (size_t)snprintf(text + length, sizeof(text) - length,
                                   "  - {name: c%d, tcp: \"h:1\"}\n", i);
    }
    assert_problem(text, 22, 5, "17 controls; the limit is 16");
}

static void a_login_in_a_url_is_refused_and_never_shown(void **state)
{
    (void)state;
    assert_problem(PROBE("name: a, url: \"https://u:hunter2@h/\""), 4, 30,
                   "a URL must not contain credentials");
    for (size_t i = 0; i < problems.count; i++) {
        assert_null(strstr(problems.rows[i].text, "hunter2"));
    }
    assert_problem(CONTROL("name: a, url: \"https://hunter2@h/\""), 5, 27,
                   "a URL must not contain credentials");
    assert_null(strstr(problems.rows[0].text, "hunter2"));
#undef PROBE
#undef CONTROL
}

static void logins_are_complete_and_of_one_kind(void **state)
{
    (void)state;
#define VIEW(login)                                                                                \
    HEAD "  - {name: rg1, role: primary, nats: {urls: [nats://h], view: {" login "}}}\n"
    assert_problem(VIEW("user: a"), 3, 63, "needs both user and password");
    assert_problem(VIEW("user: a, password_env: P, token_env: T"), 3, 63, "several kinds of login");
    assert_problem(VIEW(""), 3, 63, "a login needs");
#undef VIEW
}

static void a_secret_never_enters_a_message(void **state)
{
    (void)state;
    static const char *const texts[] = {
        HEAD "  - {name: rg1, role: primary, nats: {urls: [nats://h], view: {user: a, "
             "password: \"hunter2\\x01\"}}}\n",
        HEAD "  - {name: rg1, role: primary, nats: {urls: [nats://h], view: {user: a, "
             "passwort: hunter2}}}\n",
        HEAD "  - {name: rg1, role: primary, nats: {urls: [nats://h], view: {user: a, "
             "password: [hunter2]}}}\n",
        HEAD "  - {name: rg1, role: primary, nats: {urls: [nats://h], view: {user: a, "
             "password: hunter2, password_env: P}}}\n",
        HEAD "  - {name: rg1, role: primary, nats: {urls: [\"nats://ops:hunter2@h:4222\"]}}\n",
        HEAD "  - {name: rg1, role: primary, nats: {urls: [\"nats://ops:a/hunter2@h:4222\"]}}\n",
        HEAD "  - {name: rg1, role: primary, nats: {urls: [\"nats://ops:hunter2@x@h\"]}}\n",
        HEAD "  - {name: rg1, role: primary, nats: {urls: [\"ops:hunter2@h:4222\"]}}\n",
        HEAD "  - {name: rg1, role: primary, nats: {urls: [nats://h]},\n"
             "     probes: [{name: p, url: \"htps://h/?key=hunter2\"}]}\n",
        HEAD "  - {name: rg1, role: primary, nats: {urls: [nats://h]}}\n"
             "controls: [{name: c, tcp: \"ops:hunter2@192.0.2.1:53\"}]\n",
    };
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct config config;
        assert_int_equal(parse(texts[i], &config), ST_INVALID);
        config_destroy(&config);
        assert_true(problems.count > 0);
        for (size_t k = 0; k < problems.count; k++) {
            assert_null(strstr(problems.rows[k].text, "hunter2"));
        }
    }
}

static void a_wrong_url_is_shown_without_its_login(void **state)
{
    (void)state;
    assert_problem(HEAD
                   "  - {name: rg1, role: primary, nats: {urls: [\"nats://ops:p/w@h:4222\"]}}\n",
                   3, 46, "not \"nats://…@h:4222\": a URL must not contain credentials");
    assert_problem(HEAD "  - {name: rg1, role: primary, nats: {urls: [\"http://h/@\"]}}\n", 3, 46,
                   "not \"http://…@\"");
    assert_problem(HEAD "  - {name: rg1, role: primary, nats: {urls: [\"http://h:4222\"]}}\n", 3,
                   46, "not \"http://h:4222\"");
}

static void second_documents_and_invalid_yaml_are_refused(void **state)
{
    (void)state;
    assert_problem(MINIMAL "---\nversion: 1\n", 6, 1, "a second YAML document");
    assert_problem("version: 1\n  regions: x\n", 2, 10, "invalid YAML");
    assert_problem("", 1, 1, "the file is empty");
    assert_problem("version: \"\\0\"\nregions: []\n", 1, 10, "whole number");
}

static void kubernetes_without_clusters_is_ignored_with_a_warning(void **state)
{
    (void)state;
    struct config config;
    assert_int_equal(parse(MINIMAL "kubernetes: {anything: [1, {a: b}]}\n", &config), ST_OK);
    assert_int_equal(problems.count, 1);
    assert_int_equal(problems.rows[0].severity, CONFIG_WARNING);
    assert_non_null(strstr(problems.rows[0].text, "neither validates nor uses"));
    config_destroy(&config);
}

static void hostile_texts_are_bounded_and_shown_escaped(void **state)
{
    (void)state;
    char text[8000];
    size_t length = (size_t)snprintf(text, sizeof(text), "version: 1\n");
    for (int i = 0; i < 300; i++) {
        length += (size_t)snprintf(text + length, sizeof(text) - length, "\"k\\x1b%d\": 1\n", i);
    }
    struct config config;
    assert_int_equal(config_parse(text, length, &config, &problems), ST_INVALID);
    config_destroy(&config);
    assert_int_equal(problems.count, CONFIG_MAX_PROBLEMS);
    assert_true(problems.dropped > 0);
    for (size_t i = 0; i < problems.count; i++) {
        assert_null(strchr(problems.rows[i].text, '\x1b'));
    }
}

static void check_table(const struct config_map *map)
{
    assert_true(map->count <= 64);
    for (size_t i = 0; i < map->count; i++) {
        const struct config_key *key = &map->keys[i];
        assert_non_null(key->name);
        assert_non_null(key->help);
        assert_true(key->offset < map->bytes);
        assert_int_equal(key->kind == KIND_MAP || key->kind == KIND_ROWS ||
                             key->kind == KIND_ONE_OR_ROWS,
                         key->map != NULL);
        assert_int_equal(key->kind == KIND_WORD, key->words != NULL);
        assert_int_equal(key->kind == KIND_SECRET, key->source != SECRET_NONE);
        if (key->map != NULL) {
            check_table(key->map);
        }
    }
}

static void every_key_of_the_tables_is_complete(void **state)
{
    (void)state;
    check_table(&config_schema);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_documented_key_is_read),
        cmocka_unit_test(what_is_not_given_has_its_default),
        cmocka_unit_test(an_unknown_key_names_the_nearest_valid_one),
        cmocka_unit_test(all_errors_are_told_at_once_in_the_files_order),
        cmocka_unit_test(wrong_types_say_what_is_expected),
        cmocka_unit_test(duplicates_are_errors),
        cmocka_unit_test(addresses_and_urls_are_checked),
        cmocka_unit_test(references_between_keys_must_hold),
        cmocka_unit_test(an_exec_provider_has_a_command_and_no_key),
        cmocka_unit_test(probes_and_controls_have_times_that_notice_silence_early),
        cmocka_unit_test(a_probe_that_could_never_speak_is_an_error),
        cmocka_unit_test(more_probes_than_a_verdict_can_list_are_an_error),
        cmocka_unit_test(a_login_in_a_url_is_refused_and_never_shown),
        cmocka_unit_test(logins_are_complete_and_of_one_kind),
        cmocka_unit_test(a_secret_never_enters_a_message),
        cmocka_unit_test(a_wrong_url_is_shown_without_its_login),
        cmocka_unit_test(second_documents_and_invalid_yaml_are_refused),
        cmocka_unit_test(kubernetes_without_clusters_is_ignored_with_a_warning),
        cmocka_unit_test(hostile_texts_are_bounded_and_shown_escaped),
        cmocka_unit_test(every_key_of_the_tables_is_complete),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
