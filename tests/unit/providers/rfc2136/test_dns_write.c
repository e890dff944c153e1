/*
 * test_dns_write.c - what is written reads back the same.
 */
#include "providers/rfc2136/dns_write.h"

#include <stdio.h>
#include <string.h>

#include "support/cmocka_all.h"

static void an_update_reads_back(void **state)
{
    (void)state;
    struct strbuf out;
    struct wire_reader in;
    struct wire_record record;
    char value[WIRE_NAME_BYTES];
    strbuf_init(&out, alloc_heap());
    assert_true(dns_begin(&out, 0xbeef, DNS_UPDATE, "example.org.", WIRE_SOA));
    assert_true(dns_put_record(&out, WIRE_ANSWER, "API.example.org", WIRE_A, DNS_CLASS_IN, 0,
                               "192.0.2.10"));
    assert_true(
        dns_put_record(&out, WIRE_AUTHORITY, "api.example.org.", WIRE_A, DNS_CLASS_ANY, 0, NULL));
    assert_true(dns_put_record(&out, WIRE_AUTHORITY, "www.example.org.", WIRE_CNAME, DNS_CLASS_IN,
                               70000, "a\\.b\\032c.example.org."));
    assert_true(wire_begin(&in, out.text, out.length));
    assert_int_equal(in.id, 0xbeef);
    assert_int_equal(in.opcode, DNS_UPDATE);
    assert_true(wire_next(&in, &record));
    assert_string_equal(record.name, "example.org.");
    assert_int_equal(record.type, WIRE_SOA);
    assert_true(wire_next(&in, &record) && wire_value(&in, &record, value));
    assert_int_equal(record.section, WIRE_ANSWER);
    assert_string_equal(record.name, "api.example.org.");
    assert_string_equal(value, "192.0.2.10");
    assert_true(wire_next(&in, &record));
    assert_int_equal(record.class, DNS_CLASS_ANY);
    assert_int_equal(record.data_bytes, 0);
    assert_true(wire_next(&in, &record) && wire_value(&in, &record, value));
    assert_int_equal(record.ttl_s, 70000);
    assert_string_equal(value, "a\\.b\\032c.example.org.");
    assert_false(wire_next(&in, &record));
    assert_false(in.is_damaged);
    strbuf_destroy(&out);
}

static void what_dns_cannot_hold_is_refused(void **state)
{
    (void)state;
    static const char label[] = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa";
    char name[400];
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    assert_int_equal(strlen(label), 63);
    assert_true(dns_put_name(&out, label));
    assert_true(dns_put_name(&out, "."));
    snprintf(name, sizeof(name), "%sa.org.", label);
    assert_false(dns_put_name(&out, name));
    snprintf(name, sizeof(name), "%s.%s.%s.%.61s.", label, label, label, label);
    assert_true(dns_put_name(&out, name));
    snprintf(name, sizeof(name), "%s.%s.%s.%.62s.", label, label, label, label);
    assert_false(dns_put_name(&out, name));
    assert_false(dns_put_name(&out, "a..b."));
    assert_false(dns_put_name(&out, ".a"));
    assert_false(dns_put_name(&out, "a\\"));
    assert_false(dns_put_name(&out, "a\\25"));
    assert_false(dns_put_name(&out, "a\\256."));
    assert_false(dns_put_record(&out, WIRE_ANSWER, "a.", WIRE_A, DNS_CLASS_IN, 0, "2001:db8::1"));
    strbuf_destroy(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_update_reads_back),
        cmocka_unit_test(what_dns_cannot_hold_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
