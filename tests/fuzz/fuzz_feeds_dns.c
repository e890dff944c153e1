/*
 * fuzz_feeds_dns.c - answers of DNS servers: what they say of a record, and which zone a name is in.
 */
#include <string.h>

#include "farshore/base/alloc.h"
#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/net/dns_wire.h"
#include "feeds/dns/dns_txt.h"
#include "feeds/dns/dns_word.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(const struct resolver_answer *answer, uint16_t type, bool is_of_zone)
{
    struct dns_word word;
    struct strbuf values;
    strbuf_init(&values, alloc_heap());
    dns_word(answer, "api.corp.test.", type, is_of_zone, &word, &values);
    FS_ASSERT(text_is_clean(values.text, values.length));
    FS_ASSERT(text_is_clean(word.detail, strlen(word.detail)));
    FS_ASSERT(word.is_reported || values.length == 0);
    FS_ASSERT((word.outcome == DNS_ANSWER_OK) == (values.length > 0));
    FS_ASSERT(word.ttl_s >= -1);
    strbuf_destroy(&values);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct resolver_answer answer = {RESOLVER_ANSWERED, data, size, 0};
    char zone[WIRE_NAME_BYTES];
    check(&answer, WIRE_A, true);
    check(&answer, WIRE_A, false);
    check(&answer, WIRE_AAAA, false);
    check(&answer, WIRE_CNAME, true);
    check(&answer, WIRE_NS, false);
    check(&answer, WIRE_SOA, true);
    if (dns_word_zone(&answer, zone, sizeof(zone))) {
        FS_ASSERT(text_is_clean(zone, strlen(zone)) && zone[0] != '\0');
    }
    struct dns_txt_claim claim;
    dns_txt_read(&answer, "api.corp.test.", &claim);
    FS_ASSERT(text_is_clean(claim.owner, strlen(claim.owner)));
    FS_ASSERT(text_is_clean(claim.resource, strlen(claim.resource)));
    FS_ASSERT(claim.is_found || claim.owner[0] == '\0');
    return 0;
}
