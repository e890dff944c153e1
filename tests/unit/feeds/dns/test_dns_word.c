/*
 * test_dns_word.c - what answers of real servers say of a record.
 */
#include "feeds/dns/dns_word.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/alloc.h"
#include "farshore/net/dns_wire.h"

#include "support/cmocka_all.h"

#define BOTH "192.0.2.10 192.0.2.11"

static struct resolver_answer load(const char *name)
{
    static char bytes[4096];
    char path[512];
    snprintf(path, sizeof(path), "%s/%s", FS_CORPUS, name);
    FILE *file = fopen(path, "rb");
    assert_non_null(file);
    size_t length = fread(bytes, 1, sizeof(bytes), file);
    fclose(file);
    return (struct resolver_answer){RESOLVER_ANSWERED, bytes, length, 0};
}

static void each_server_is_understood(void **state)
{
    (void)state;
    static const struct {
        const char *file, *name;
        enum dns_outcome outcome;
        const char *values;
    } cases[] = {
        {"a", "api.corp.test.", DNS_ANSWER_OK, BOTH},
        {"cname", "www.corp.test.", DNS_ANSWER_OK, BOTH},
        {"nodata", "api.corp.test.", DNS_ANSWER_NODATA, ""},
        {"nxdomain", "none.corp.test.", DNS_ANSWER_NXDOMAIN, ""},
    };
    static const char *const servers[] = {"powerdns", "bind", "unbound"};
    struct strbuf values;
    strbuf_init(&values, alloc_heap());
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]) * 3; i++) {
        struct dns_word word;
        char file[64];
        uint16_t type = strcmp(cases[i / 3].file, "nodata") == 0 ? WIRE_AAAA : WIRE_A;
        snprintf(file, sizeof(file), "%s_%s", servers[i % 3], cases[i / 3].file);
        struct resolver_answer answer = load(file);
        dns_word(&answer, cases[i / 3].name, type, i % 3 != 2, &word, &values);
        assert_int_equal(word.outcome, cases[i / 3].outcome);
        assert_string_equal(values.text, cases[i / 3].values);
        assert_true(word.is_reported && word.ttl_s >= 0);
        dns_word(&answer, cases[i / 3].name, type, true, &word, &values);
        assert_int_equal(word.outcome == DNS_ANSWER_NOT_AUTH, i % 3 == 2); /* a cache has no say */
    }
    strbuf_destroy(&values);
}

static void a_name_that_leads_out_of_the_zone_leads_to_a_name(void **state)
{
    (void)state;
    struct dns_word word;
    struct strbuf values;
    strbuf_init(&values, alloc_heap());
    struct resolver_answer answer = load("powerdns_away");
    dns_word(&answer, "out.corp.test.", WIRE_A, true, &word, &values);
    assert_int_equal(word.outcome, DNS_ANSWER_OK);
    assert_string_equal(values.text, "lb.example.net.");
    strbuf_destroy(&values);
}

static void what_is_cut_refused_or_garbled_tells_no_set(void **state)
{
    (void)state;
    static const struct {
        const char *file;
        enum dns_outcome outcome;
    } cases[] = {{"powerdns_cut", DNS_ANSWER_GARBLED}, {"bind_refused", DNS_ANSWER_REFUSED}};
    struct dns_word word;
    struct strbuf values;
    strbuf_init(&values, alloc_heap());
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct resolver_answer answer = load(cases[i].file);
        dns_word(&answer, "api.corp.test.", WIRE_A, true, &word, &values);
        assert_int_equal(word.outcome, cases[i].outcome);
        assert_true(!word.is_reported && word.ttl_s == -1 && values.length == 0);
    }
    struct resolver_answer answer = load("bind_a");
    answer.length /= 2;
    dns_word(&answer, "api.corp.test.", WIRE_A, true, &word, &values);
    assert_int_equal(word.outcome, DNS_ANSWER_GARBLED);
    strbuf_destroy(&values);
}

static void the_zone_of_a_name_is_told(void **state)
{
    (void)state;
    char zone[WIRE_NAME_BYTES];
    struct resolver_answer answer = load("unbound_soa");
    assert_true(dns_word_zone(&answer, zone, sizeof(zone)));
    assert_string_equal(zone, "corp.test.");
    answer = load("unbound_a");
    assert_false(dns_word_zone(&answer, zone, sizeof(zone)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_server_is_understood),
        cmocka_unit_test(a_name_that_leads_out_of_the_zone_leads_to_a_name),
        cmocka_unit_test(what_is_cut_refused_or_garbled_tells_no_set),
        cmocka_unit_test(the_zone_of_a_name_is_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
