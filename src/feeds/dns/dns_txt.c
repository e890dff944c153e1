/*
 * dns_txt.c - the names and contents of external-dns's ownership records.
 *
 * How:   the name is PREFIX TYPE- FIRST-LABEL SUFFIX . REST. If the prefix or suffix has %{record_type}, the type goes
 *        there instead. The content is a list of KEY=VALUE, separated by commas.
 * See:   dns_txt.h; tests/unit/feeds/dns/test_dns_txt.c, tests/fuzz/fuzz_feeds_dns.c
 */
#include "dns_txt.h"

#include <ctype.h>
#include <string.h>

#include "farshore/base/strbuf.h"
#include "farshore/base/text.h"
#include "farshore/net/dns_wire.h"

#define TYPE_MARK "%{record_type}"
#define LABEL_MOST 63
#define NAME_MOST 254 /* with the last dot */
#define CONTENT_BYTES 2048

/* ---- names ---- */

static bool has_mark(const char *affix)
{
    return affix != NULL && strstr(affix, TYPE_MARK) != NULL;
}

static void put_affix(struct strbuf *out, const char *affix, const char *type)
{
    while (has_mark(affix)) {
        const char *mark = strstr(affix, TYPE_MARK);
        strbuf_put_bytes(out, affix, (size_t)(mark - affix));
        strbuf_put(out, type);
        affix = mark + strlen(TYPE_MARK);
    }
    strbuf_put(out, affix != NULL ? affix : "");
}

static bool is_valid(const char *name)
{
    for (const char *at = name; *at != '\0'; at += strcspn(at, ".") + 1) {
        size_t length = strcspn(at, ".");
        if (length == 0 || length > LABEL_MOST || at[length] != '.') {
            return false;
        }
    }
    return strlen(name) <= NAME_MOST;
}

bool dns_txt_name(const struct dns_txt_naming *naming, const char *name, const char *type,
                  char out[DNS_TXT_NAME_BYTES])
{
    size_t first = strcspn(name, ".");
    TEXT_BUF(text);
    put_affix(&text, naming->prefix, type);
    if (type[0] != '\0' && !has_mark(naming->prefix) && !has_mark(naming->suffix)) {
        strbuf_printf(&text, "%s-", type);
    }
    if (naming->wildcard != NULL && first == 1 && name[0] == '*') {
        strbuf_put(&text, naming->wildcard);
    } else {
        strbuf_put_bytes(&text, name, first);
    }
    put_affix(&text, naming->suffix, type);
    strbuf_put(&text, name + first);
    bool is_good = !text.has_failed && is_valid(text.text);
    for (size_t i = 0; is_good && i <= text.length; i++) {
        out[i] = (char)tolower((unsigned char)text.text[i]);
    }
    return is_good;
}

/* ---- contents ---- */

/* Join the strings of a TXT record; what does not fit is left out. Returns the length. */
static size_t join_strings(const uint8_t *data, size_t bytes, char out[CONTENT_BYTES])
{
    size_t length = 0;
    for (size_t at = 0; at < bytes && data[at] < bytes - at && data[at] <= CONTENT_BYTES - length;
         at += 1 + (size_t)data[at]) {
        memcpy(out + length, data + at + 1, data[at]);
        length += data[at];
    }
    return length;
}

/* Copy the cleaned value of a field that begins with `key`. */
static void take_field(const char *field, size_t length, const char *key,
                       char out[DNS_TXT_VALUE_BYTES])
{
    size_t skip = strlen(key);
    if (length >= skip && memcmp(field, key, skip) == 0) {
        (void)text_clean(out, DNS_TXT_VALUE_BYTES, field + skip, length - skip);
    }
}

static void read_content(const char *content, size_t length, struct dns_txt_claim *out)
{
    struct dns_txt_claim claim = {.is_answered = true, .is_found = true};
    char heritage[DNS_TXT_VALUE_BYTES] = "";
    /* Some providers store the quotes that external-dns puts around the content. */
    bool is_quoted = length >= 2 && content[0] == '"' && content[length - 1] == '"';
    size_t end = is_quoted ? length - 1 : length;
    for (size_t at = is_quoted ? 1 : 0; at < end;) {
        const char *comma = memchr(content + at, ',', end - at);
        size_t bytes = comma != NULL ? (size_t)(comma - content) - at : end - at;
        take_field(content + at, bytes, "heritage=", heritage);
        take_field(content + at, bytes, "external-dns/owner=", claim.owner);
        take_field(content + at, bytes, "external-dns/resource=", claim.resource);
        at += bytes + 1;
    }
    if (strcmp(heritage, "external-dns") == 0) {
        *out = claim;
    }
}

void dns_txt_read(const struct resolver_answer *answer, const char *name, struct dns_txt_claim *out)
{
    struct wire_reader in;
    struct wire_record record;
    char content[CONTENT_BYTES];
    *out = (struct dns_txt_claim){0};
    if (answer->outcome != RESOLVER_ANSWERED || !wire_begin(&in, answer->bytes, answer->length) ||
        !in.is_reply || in.is_cut || (in.rcode != WIRE_NOERROR && in.rcode != WIRE_NXDOMAIN)) {
        return;
    }
    while (!out->is_found && wire_next(&in, &record)) {
        if (record.section == WIRE_ANSWER && record.type == WIRE_TXT &&
            strcmp(record.name, name) == 0) {
            size_t length = join_strings(in.bytes + record.data, record.data_bytes, content);
            read_content(content, length, out);
        }
    }
    out->is_answered = !in.is_damaged;
}
