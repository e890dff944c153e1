/*
 * zone_text.c - DNS records as text.
 *
 * A table has the layout of each type that is common or may hold a compressed name (RFC 3597, 4).
 * Other types, and malformed data, are written in hex.
 *
 * See:   tests/unit/providers/test_zone_text.c
 */
#include "zone_text.h"

#include <string.h>

#include "farshore/base/array.h"

/*
 * In a form, n is a name, 2 and 4 are numbers of that many bytes, and t is strings until the end.
 */
static const struct {
    uint16_t type;
    const char *word, *form;
} forms[] = {
    {2, "NS", "n"},      {5, "CNAME", "n"},         {6, "SOA", "nn44444"}, {12, "PTR", "n"},
    {15, "MX", "2n"},    {16, "TXT", "t"},          {33, "SRV", "222n"},   {39, "DNAME", "n"},
    {WIRE_A, "A", NULL}, {WIRE_AAAA, "AAAA", NULL},
};

static void put_hex(struct strbuf *out, const struct wire_reader *in,
                    const struct wire_record *record)
{
    strbuf_printf(out, "\\# %zu", record->data_bytes);
    for (size_t i = 0; i < record->data_bytes; i++) {
        strbuf_printf(out, "%s%02x", i == 0 ? " " : "", in->bytes[record->data + i]);
    }
}

static bool put_texts(struct strbuf *out, const struct wire_reader *in, size_t at, size_t end)
{
    while (at < end) {
        size_t length = in->bytes[at++];
        if (at + length > end) {
            return false;
        }
        strbuf_put_char(out, '"');
        for (size_t i = 0; i < length; i++) {
            uint8_t c = in->bytes[at + i];
            bool is_plain = c >= ' ' && c < 0x7f;
            if (!is_plain) {
                strbuf_printf(out, "\\%03u", c);
            } else {
                strbuf_put(out, c == '"' || c == '\\' ? "\\" : "");
                strbuf_put_char(out, (char)c);
            }
        }
        at += length;
        strbuf_put(out, at < end ? "\" " : "\"");
    }
    return true;
}

static bool put_number(struct strbuf *out, const struct wire_reader *in, size_t *at, size_t end,
                       size_t bytes)
{
    uint32_t number = 0;
    if (*at + bytes > end) {
        return false;
    }
    for (size_t i = 0; i < bytes; i++) {
        number = number << 8 | in->bytes[(*at)++];
    }
    strbuf_put_u64(out, number);
    return true;
}

static bool put_form(struct strbuf *out, const struct wire_reader *in,
                     const struct wire_record *record, const char *form)
{
    char name[WIRE_NAME_BYTES];
    size_t at = record->data;
    bool is_fine = true;
    for (const char *each = form; *each != '\0' && is_fine; each++) {
        strbuf_put(out, each == form ? "" : " ");
        if (*each == 't') {
            return put_texts(out, in, at, record->end);
        }
        if (*each == 'n') {
            is_fine = wire_name(in, &at, name);
            strbuf_put(out, is_fine ? name : "");
        } else {
            is_fine = put_number(out, in, &at, record->end, (size_t)(*each - '0'));
        }
    }
    return is_fine && at == record->end;
}

static bool put_words(struct strbuf *out, const struct wire_reader *in,
                      const struct wire_record *record, size_t row)
{
    char value[WIRE_NAME_BYTES];
    if (forms[row].form != NULL) {
        return put_form(out, in, record, forms[row].form);
    }
    bool is_fine = wire_value(in, record, value);
    strbuf_put(out, is_fine ? value : "");
    return is_fine;
}

void zone_text_put(struct strbuf *out, const struct wire_reader *in,
                   const struct wire_record *record)
{
    size_t row = 0;
    while (row < ARRAY_COUNT(forms) && forms[row].type != record->type) {
        row++;
    }
    bool is_known = row < ARRAY_COUNT(forms);
    strbuf_printf(out, "%s %u IN ", record->name, record->ttl_s);
    if (is_known) {
        strbuf_put(out, forms[row].word);
    } else {
        strbuf_printf(out, "TYPE%u", record->type);
    }
    strbuf_put(out, " ");
    size_t begin = out->length;
    if (!is_known || !put_words(out, in, record, row)) {
        out->length = begin;
        put_hex(out, in, record);
    }
    strbuf_put(out, "\n");
}
