/*
 * test_dns_txt.c - the names and contents of external-dns's ownership records.
 */
#include "feeds/dns/dns_txt.h"

#include <string.h>

#include "support/cmocka_all.h"

static void assert_name(struct dns_txt_naming naming, const char *name, const char *type,
                        const char *expected)
{
    char out[DNS_TXT_NAME_BYTES];
    assert_string_equal(dns_txt_name(&naming, name, type, out) ? out : "none", expected);
}

static void names_follow_the_registry_formats(void **state)
{
    (void)state;
    const struct dns_txt_naming plain = {0};
    assert_name(plain, "api.ex.com.", "", "api.ex.com.");
    assert_name(plain, "api.ex.com.", "AAAA", "aaaa-api.ex.com.");
    assert_name((struct dns_txt_naming){.prefix = "TXT."}, "api.ex.com.", "A", "txt.a-api.ex.com.");
    assert_name((struct dns_txt_naming){.suffix = "-own"}, "api.ex.com.", "A", "a-api-own.ex.com.");
    assert_name((struct dns_txt_naming){.prefix = "%{record_type}-abc-."}, "ex.com.", "CNAME",
                "cname-abc-.ex.com.");
    assert_name((struct dns_txt_naming){.suffix = "-.%{record_type}"}, "www.ex.com.", "CNAME",
                "www-.cname.ex.com.");
    assert_name((struct dns_txt_naming){.wildcard = "any"}, "*.ex.com.", "A", "a-any.ex.com.");
    assert_name((struct dns_txt_naming){.prefix = "%{record_type}."}, "api.ex.com.", "", "none");
    assert_name(plain, "a123456789b123456789c123456789d123456789e123456789f123456789g1.ex.com.",
                "A", "none");
}

/* An answer for the name "a." with one TXT record, whose content is split into two strings. */
static struct dns_txt_claim read_txt(const char *content, const char *name, uint8_t rcode)
{
    uint8_t bytes[512] = {0, 1, 0x84, rcode, 0, 0, 0, 1, 0, 0, 0, 0, 1, 'a', 0, 0, 16, 0, 1};
    size_t length = strlen(content);
    bytes[24] = (uint8_t)(length + 2);
    bytes[25] = 4;
    memcpy(bytes + 26, content, 4);
    bytes[30] = (uint8_t)(length - 4);
    memcpy(bytes + 31, content + 4, length - 4);
    struct dns_txt_claim claim;
    dns_txt_read(&(struct resolver_answer){RESOLVER_ANSWERED, bytes, 27 + length, 0}, name, &claim);
    return claim;
}

static void a_claim_names_its_owner_and_resource(void **state)
{
    (void)state;
    struct dns_txt_claim claim = read_txt(
        "\"heritage=external-dns,external-dns/owner=rg1\x1b,external-dns/resource=crd/a/b\"", "a.",
        0);
    assert_true(claim.is_answered && claim.is_found);
    assert_string_equal(claim.owner, "rg1\\x1b");
    assert_string_equal(claim.resource, "crd/a/b");
}

static void other_records_and_failures_are_no_claim(void **state)
{
    (void)state;
    struct dns_txt_claim claim = read_txt("heritage=other,external-dns/owner=rg1", "a.", 0);
    assert_true(claim.is_answered && !claim.is_found);
    claim = read_txt("heritage=external-dns", "b.", 0); /* of a CNAME's target */
    assert_true(claim.is_answered && !claim.is_found);
    claim = read_txt("heritage=external-dns", "a.", 2); /* SERVFAIL */
    assert_true(!claim.is_answered && !claim.is_found);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_follow_the_registry_formats),
        cmocka_unit_test(a_claim_names_its_owner_and_resource),
        cmocka_unit_test(other_records_and_failures_are_no_claim),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
