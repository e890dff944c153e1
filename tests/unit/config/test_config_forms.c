/*
 * test_config_forms.c - configurations as people and editors write them, ${NAME}, and the limits.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/config/config.h"
#include "farshore/config/secret.h"

#define COUNT(table) (sizeof(table) / sizeof((table)[0]))
#define NATS(keys) "version: 1\nregions: [{name: a, role: primary, nats: {" keys "}}]\n"
#define BASE NATS("urls: [nats://h]")
#define ENV BASE "expand_env: yes\n"
#define VIEW(keys) "nats: {view: {" keys "}}\n"
#define DNS(provider, record)                                                                      \
    "dns: {providers: [{name: p, " provider "}], records: [{provider: p, " record "}]}\n"
#define PDNS(zone) "type: powerdns, url: 'http://h', zone: " zone
#define A(name) "name: " name ", type: A, targets: {a: [192.0.2.1]}"
#define PROBE(keys)                                                                                \
    "version: 1\nregions: [{name: a, role: primary, nats: {urls: h}, probes: " keys "}]\n"
#define EXPECT(value) PROBE("[{name: p, url: 'http://h', expect: " value "}]")
#define KEEP(value) BASE "recording:\n  keep: " value "\n"
#define SIZE(value) BASE "recording:\n  size: " value "\n"

static struct config_problems problems;

static const char *lookup(const char *name)
{
    static const char *const rows[][2] = {{"P", "hunter2"},       {"URLS", "h:1, hunter2:2"},
                                          {"HOLD", "7777s"},      {"EMPTY", ""},
                                          {"AGAIN", "${P}: [x]"}, {"API_TOKEN", "hunter2"}};
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (strcmp(rows[i][0], name) == 0) {
            return rows[i][1];
        }
    }
    return NULL;
}

static void parse_valid(const char *text, size_t length, struct config *config)
{
    if (config_parse_env(text, length, lookup, config, &problems) != ST_OK) {
        fail_msg("%s\n%s", text, problems.rows[0].text);
    }
}

static void show(const char *text, size_t length, struct strbuf *out)
{
    struct config config;
    parse_valid(text, length, &config);
    strbuf_init(out, alloc_heap());
    config_show(&config, out);
    config_destroy(&config);
}

static void assert_same(const char *text, size_t length, const char *plain)
{
    struct strbuf have;
    struct strbuf want;
    show(text, length, &have);
    show(plain, strlen(plain), &want);
    assert_string_equal(have.text, want.text);
    strbuf_destroy(&have);
    strbuf_destroy(&want);
}

/* No message may ever quote the secret. */
static void assert_message(const char *text, enum fs_status status, const char *message)
{
    struct config config;
    bool is_found = false;
    enum fs_status have = config_parse_env(text, strlen(text), lookup, &config, &problems);
    config_destroy(&config);
    for (size_t i = 0; i < problems.count; i++) {
        is_found = is_found || strstr(problems.rows[i].text, message) != NULL;
        assert_null(strstr(problems.rows[i].text, "hunter2"));
    }
    if (have != status || !is_found) {
        fail_msg("%.300s\nwant \"%s\", have \"%s\"", text, message, problems.rows[0].text);
    }
}

static const char *const same_meanings[][2] = {
    {NATS("urls: ['nats://a:1,nats://b:2', c, 'd:4, tls://e']"),
     NATS("urls: [nats://a:1, nats://b:2, nats://c, nats://d:4, tls://e]")},
    {NATS("urls: ['a,b,', ',c']"), NATS("urls: [nats://a, nats://b, nats://c]")},
    {"x-l: &l {user: u, password_env: P}\n" BASE "nats: {view: *l, observe: [*l]}\n",
     BASE "nats: {view: {user: u, password_env: P}, observe: {user: u, password_env: P}}\n"},
    {"x-a: &a {hold: 7s}\nx-b: &b {<<: *a, clear: 8s}\n" BASE "verdict: {<<: [*b, {hold: 9s}]}\n",
     BASE "verdict: {hold: 7s, clear: 8s}\n"},
    {BASE "verdict: {hold: 5s, <<: {hold: 7s, clear: 8s}, clear: null}\n",
     BASE "verdict: {hold: 5s}\n"},
    {BASE DNS(PDNS("b"), "name: a.b, type: a, targets: {<<: {a: 192.0.2.1}}"),
     BASE DNS(PDNS("b"), A("a.b."))},
    {BASE DNS(PDNS("B."), "name: a.b, targets: {a: x.y}, type: Cname"),
     BASE DNS(PDNS("B."), "name: a.b., type: CNAME, targets: {a: [x.y.]}")},
    {BASE DNS("type: Route53, zone: Z1, aws_credentials: Instance", A("any.where")),
     BASE DNS("type: route53, zone: Z1, aws_credentials: instance", A("any.where."))},
    {BASE "name: >\n  two\n  words\n", BASE "name: two words\n"},
    {BASE "mouse: Yes\nno_bell: OFF\n", BASE "mouse: true\n"},
    {BASE "name: !!str 7\nmouse: !!bool 'on'\n", BASE "name: '7'\nmouse: true\n"},
    {BASE "name:\ndns: ~\nverdict: NULL\ncontrols: []\nlock: null\n", BASE},
    {BASE "nats: {observe: []}\n", BASE "nats: {}\n"},
    {BASE "dns: {resolvers: System}\n", BASE "dns: {resolvers: [system]}\n"},
    {NATS("urls: 'h:1, TLS://i'"), NATS("urls: ['nats://h:1', 'tls://i']")},
    {NATS("urls: ['[::1]:1']"), NATS("urls: ['nats://[::1]:1']")},
    {PROBE("{name: p, tcp: 'h:1'}"), PROBE("[{name: p, tcp: 'h:1'}]")},
    {EXPECT("'200'"), EXPECT("200")},
    {EXPECT("+2_00.0"), EXPECT("200")},
    {EXPECT("0xC8"), EXPECT("200")},
    {EXPECT("0o310"), EXPECT("200")},
    {KEEP("2 Weeks"), KEEP("14d")},
    {KEEP("1.5 hours 30 min"), KEEP("2h")},
    {KEEP("P1DT90M"), KEEP("25h30m")},
    {SIZE("1.5 gib"), SIZE("1536MiB")},
    {SIZE("2Gi"), SIZE("2GiB")},
    {SIZE("2GB"), SIZE("2000000000B")},
    {SIZE("33_554_432"), SIZE("32MiB")},
    {"%YAML 1.2\n---\n# nothing\n---\n" BASE "...\n---\n", BASE},
    {"\xef\xbb\xbf" BASE "\t\r\n\t# comment\r\nname:\tx\t", BASE "name: x\n"},
};

static void other_spellings_mean_the_same(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT(same_meanings); i++) {
        assert_same(same_meanings[i][0], strlen(same_meanings[i][0]), same_meanings[i][1]);
    }
}

static void utf16_is_read_in_both_byte_orders(void **state)
{
    (void)state;
    static const char text[] = BASE "name: x\r\n";
    for (size_t high = 0; high < 2; high++) {
        char wide[2 * sizeof(text)] = {0};
        wide[high] = '\xfe';
        wide[1 - high] = '\xff';
        for (size_t i = 0; text[i] != '\0'; i++) {
            wide[2 + 2 * i + 1 - high] = text[i];
        }
        assert_same(wide, sizeof(wide), text);
    }
}

static const char *const errors[][2] = {
    {BASE VIEW("user: u, password: !env NAME"), "the YAML tag !env is not supported"},
    {BASE VIEW("user: u, password: !!binary aGk="), "tag !!binary"},
    {BASE "verdict: !include {}\n", "tag !include"},
    {BASE "nats:\n  view:\n    token: !hunter2\n", "begins with !"},
    {BASE "nats:\n  view:\n    token: *hunter2\n", "begins with *"},
    {BASE "verdict: &v {<<: *v}\n", "inside the value that it refers to"},
    {BASE "verdict: {<<: 7}\n", "needs a mapping"},
    {BASE "verdict: {<<: {hold: 7s, hold: 8s}}\n", "given twice"},
    {KEEP("60"), "needs its unit"},
    {KEEP("5M"), "minutes or months"},
    {KEEP("1y"), "vary in length"},
    {KEEP("1,5h"), "decimal point"},
    {KEEP("99999999999 weeks"), "must be a duration"},
    {SIZE("1,5GiB"), "decimal point"},
    {EXPECT("200.5"), "whole number"},
    {NATS("urls: h, tls: "), "may mean on or off"},
    {NATS("urls: h, observe: []"), "no login or the shared login"},
    {NATS("urls: [null]"), "not null"},
    {NATS("urls: 'h,u:hunter2@i'"), "must not contain credentials"},
    {BASE "failover:\n  priority: A/B,A/C\n", "one value or several"},
    {BASE "failover:\n  accept: [{stream: A/B, risk: loss, reason: r}]\n", "needs a limit"},
    {BASE "failover:\n  accept: [{stream: A/B, risk: renamed, limit: 1, reason: r}]\n",
     "remove its limit"},
    {BASE "failover:\n  accept: [{stream: A/B, risk: loss, limit: 1}]\n", "reason"},
    {BASE "failover:\n  accept_two_regions: False\n", "takes your reason"},
    {BASE "failover:\n  accept_two_regions: WHY\n", "takes your reason"},
    {BASE "failover:\n  accept_two_regions: ' '\n", "takes your reason"},
    {BASE "name: |\n  a\n  b\n", "line break"},
    {BASE DNS("type: exec, command: ./x --y", A("a.b")), "without a shell"},
    {BASE DNS(PDNS("b.c"), A("a.bb.c")), "is not in the zone \"b.c\""},
    {BASE DNS(PDNS("b.c."), A("c.")), "is not in the zone"},
    {BASE DNS("type: cloudflare, zone: b.c", A("a.d")), "is not in the zone"},
    {BASE DNS(PDNS("b"), "name: a.b, type: CNAME, targets: {a: 192.0.2.1}"), "not a name"},
    {BASE "verdict:\n\thold: 7s\n", "indented with a tab"},
    {BASE "verdict:\n\u00a0\u00a0hold: 7s\n", "no-break space"},
    {"name:\u00a0x\n" BASE, "no-break space"},
    {"```yaml\n" BASE "```\n", "code fence"},
    {BASE "# caf\xe9\n", "save the file as UTF-8"},
    {ENV VIEW("token: ${P}"), "in quotes"},
    {ENV "name: ${UNSET}\n", "\"name\": the variable UNSET is not set"},
    {ENV "name: ${EMPTY}\n", "it is empty"},
    {ENV "name: ${P:-hunter2}\n", "without defaults"},
    {ENV "interval: ${P}\n", "not \"${P}\""},
    {ENV "lock: {region: '${P}'}\n", "no region is called \"${P}\""},
    {ENV VIEW("token_env: '${P}'"), "write token_env: P"},
    {ENV DNS(PDNS("'${P}'"), A("'${P}.b'")), "\"${P}.b\" is not in the zone \"${P}\""},
    {ENV DNS(PDNS("b"), "name: a.b, type: A, targets: {a: '${P}'}"), "\"${P}\" does not fit"},
    {ENV DNS("type: exec, command: [x, '--t=${API_TOKEN}']", A("a.b")), "named like a secret"},
};

static void an_error_names_its_cause(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT(errors); i++) {
        assert_message(errors[i][0], ST_INVALID, errors[i][1]);
    }
    assert_message("x-a: &a {oops: 1}\n" BASE "nats: {observe: [{<<: *a, token_env: A}, "
                   "{<<: *a, token_env: B}]}\n",
                   ST_INVALID, "unknown key \"oops\"");
    assert_int_equal(problems.errors, 1);
    assert_message(BASE VIEW("user: u, password:hunter2"), ST_INVALID,
                   "unknown key \"password...\"");
    for (size_t i = 0; i < problems.count; i++) {
        assert_null(strstr(problems.rows[i].text, "hunter2"));
    }
}

static void what_was_literal_stays_literal_with_a_warning(void **state)
{
    (void)state;
    static const char *const rows[][2] = {{"${P}", "set expand_env: true"},
                                          {"$${P}", "taken literally"},
                                          {"$HOME/rec", "\"folder\" contains $NAME"},
                                          {"NULL", "taken as text"},
                                          {"“rec”", "typographic quote"}};
    for (size_t i = 0; i < COUNT(rows); i++) {
        char text[256];
        struct config config;
        (void)snprintf(text, sizeof(text), BASE "recording:\n  folder: %s\n", rows[i][0]);
        assert_message(text, ST_OK, rows[i][1]);
        parse_valid(text, strlen(text), &config);
        assert_string_equal(config.recording.folder, rows[i][0]);
        config_destroy(&config);
    }
}

static const char expanded[] =
    NATS("urls: '${URLS}'") "name: $${P} ${AGAIN}\n"
                            "verdict: {hold: '${HOLD}'}\n"
                            "nats:\n"
                            "  view: {user: '${P}', password: '${P}'}\n"
                            "  observe: {token_file: '/nowhere/${P}'}\n"
                            "  operator:\n"
                            "    sys:\n"
                            "      token_command: |\n"
                            "        cd ${UNSET}\n"
                            "        cat $${x}\n"
                            "dns: {providers: {name: p, type: exec, command: [x, '--a=${P}']}}\n"
                            "expand_env: true\n";

static void variables_are_expanded_once_and_not_in_commands(void **state)
{
    (void)state;
    struct config config;
    parse_valid(expanded, strlen(expanded), &config);
    const struct config_nats *nats = &((struct config_region *)config.regions.rows)->nats;
    const struct config_provider *provider = config.dns.providers.rows;
    assert_int_equal(problems.count, 0);
    assert_string_equal(config.name, "${P} ${P}: [x]");
    assert_true(config.verdict.hold_ns == INT64_C(7777000000000));
    assert_string_equal(((const char **)nats->urls.rows)[1], "nats://hunter2:2");
    assert_string_equal(nats->view.password.text, "hunter2");
    assert_string_equal(nats->operator_login.sys.token.text, "cd ${UNSET}\ncat $${x}");
    assert_string_equal(((const char **)provider->command.rows)[1], "--a=hunter2");
    assert_int_equal(config.inline_secret.line, 0);
    config_destroy(&config);

    static const char partly[] = ENV VIEW("token: 'abc${P}'");
    parse_valid(partly, strlen(partly), &config);
    assert_int_equal(config.inline_secret.line, 4);
    config_destroy(&config);
}

static void an_expanded_value_is_printed_as_it_was_written(void **state)
{
    (void)state;
    struct strbuf shown;
    show(expanded, strlen(expanded), &shown);
    assert_null(strstr(shown.text, "hunter2"));
    assert_non_null(strstr(shown.text, "hold: \"${HOLD}\""));
    assert_non_null(strstr(shown.text, "urls: \"${URLS}\""));
    assert_same(shown.text, shown.length, expanded);
    strbuf_destroy(&shown);

    struct config config;
    struct err err = {0};
    char *text = NULL;
    parse_valid(expanded, strlen(expanded), &config);
    const struct config_secret *token = &config_first_login(&config.nats.observe)->token;
    assert_int_equal(secret_fetch(token, NULL, -1, &text, &err), ST_NOT_FOUND);
    assert_string_equal(err.text, "the file /nowhere/${P} does not exist");
    problems = (struct config_problems){.count = 1, .rows = {{.text = "/nowhere/hunter2: bad"}}};
    config_mask_problems(&config, &problems, 0);
    assert_string_equal(problems.rows[0].text, "/nowhere/${P}: bad");
    config_destroy(&config);
}

/* In `line`, @ stands for its number and # for that of the line before. */
static void assert_limit(const char *line, int count, const char *message)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    strbuf_put(&text, ENV "x-0: &a0 x\n");
    for (int i = 1; i <= count; i++) {
        for (const char *at = line; *at != '\0'; at++) {
            if (*at == '@' || *at == '#') {
                strbuf_put_i64(&text, *at == '@' ? i : i - 1);
            } else {
                strbuf_put_char(&text, *at);
            }
        }
    }
    assert_message(text.text, ST_INVALID, message);
    strbuf_destroy(&text);
}

static void each_limit_is_named(void **state)
{
    (void)state;
    assert_limit("x-@: &a@ [*a#, *a#, *a#, *a#, *a#, *a#, *a#, *a#]\n", 20,
                 "aliases expand to more than the limit of 1048576 bytes");
    assert_limit("x-@: &a@ [*a#]\n", 32, "nested deeper than 32 levels");
    assert_limit("x-@: &a@ x\n", 256, "anchors (&name) than the limit of 256");
    assert_limit("%TAG !t@! t\n", 257, "%TAG directives than the limit of 256");
    assert_limit("x-@: 0123456789\n", 60000, "larger than the limit of 1048576 bytes");

    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    strbuf_put(&text, ENV "x-c: &c [");
    for (int i = 0; i < 256; i++) {
        strbuf_put(&text, "'${P}', ");
    }
    strbuf_put(&text, "]\nx-p: &p {name: p, type: exec, command: *c}\n"
                      "dns: {providers: [*p, *p, *p, *p, *p]}\n");
    assert_message(text.text, ST_INVALID, "${NAME} than the limit of 1024");
    strbuf_reset(&text);
    strbuf_put(&text, ENV "name: ");
    for (int i = 0; i < 700; i++) {
        strbuf_put(&text, "${P}");
    }
    assert_message(text.text, ST_INVALID, "longer than the limit of 1024 bytes");
    strbuf_destroy(&text);
}

static void a_price_is_an_exact_decimal_number(void **state)
{
    static const char *const wrong[] = {"-1", "'0,02'", "$0.02", "1e-2", "0.0000001", ".", "1.2.3"};
    static const char text[] = BASE "cost: {per_gb: 0.085, currency: EUR}\n";
    struct config config;
    char line[256];
    (void)state;
    parse_valid(text, strlen(text), &config);
    assert_int_equal(config_price_micros(config.cost.per_gb), 85000);
    assert_string_equal(config.cost.currency, "EUR");
    config_destroy(&config);
    assert_int_equal(config_price_micros("0"), 0);
    assert_int_equal(config_price_micros(NULL), -1);
    for (size_t i = 0; i < COUNT(wrong); i++) {
        snprintf(line, sizeof(line), BASE "cost: {per_gb: %s}\n", wrong[i]);
        assert_message(line, ST_INVALID, "\"per_gb\" must be a price such as 0.02");
    }
}

static void an_entry_with_several_urls_is_shown_as_written(void **state)
{
    static const char text[] = NATS("urls: [a, '${URLS}', b]") "expand_env: true\n";
    struct strbuf shown;
    struct config config;
    (void)state;
    parse_valid(text, strlen(text), &config);
    assert_int_equal(((const struct config_region *)config.regions.rows)->nats.urls.count, 4);
    config_destroy(&config);
    show(text, strlen(text), &shown);
    assert_non_null(strstr(shown.text, "urls: [\"nats://a\", \"${URLS}\", \"nats://b\"]"));
    strbuf_reset(&shown);
    strbuf_put(&shown, "version: 1\nregions: [{name: a, role: primary, nats: {urls: [a, '");
    for (size_t i = 0; i < CONFIG_MAX_ROWS; i++) {
        strbuf_put(&shown, "h,");
    }
    strbuf_put(&shown, "']}}]\n");
    assert_message(shown.text, ST_INVALID, "more entries than the limit");
    strbuf_destroy(&shown);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_entry_with_several_urls_is_shown_as_written),
        cmocka_unit_test(other_spellings_mean_the_same),
        cmocka_unit_test(utf16_is_read_in_both_byte_orders),
        cmocka_unit_test(an_error_names_its_cause),
        cmocka_unit_test(what_was_literal_stays_literal_with_a_warning),
        cmocka_unit_test(variables_are_expanded_once_and_not_in_commands),
        cmocka_unit_test(an_expanded_value_is_printed_as_it_was_written),
        cmocka_unit_test(each_limit_is_named),
        cmocka_unit_test(a_price_is_an_exact_decimal_number),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
