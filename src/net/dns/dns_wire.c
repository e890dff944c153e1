/*
 * dns_wire.c - walk a DNS message.
 *
 * Rules: every offset is checked against the length, and a compressed name may only point back, so
 *        no message can cause an overread or an endless loop.
 * See:   include/farshore/net/dns_wire.h; tests/unit/net/dns/test_dns_wire.c,
 *        tests/fuzz/fuzz_net_dns_wire.c
 */
#include "farshore/net/dns_wire.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"

#define NAME_MOST_BYTES 255 /* on the wire */
#define POINTER 0xc0
#define RECORD_BYTES 10 /* type, class, TTL, length */
#define QUESTION_BYTES 4
#define SOA_BYTES 20 /* after its two names */

static uint16_t u16(const uint8_t *at)
{
    return (uint16_t)(at[0] << 8 | at[1]);
}

static uint32_t u32(const uint8_t *at)
{
    return (uint32_t)u16(at) << 16 | u16(at + 2);
}

bool wire_begin(struct wire_reader *in, const void *bytes, size_t length)
{
    *in = (struct wire_reader){.bytes = bytes, .length = length, .at = WIRE_HEADER_BYTES};
    if (length < WIRE_HEADER_BYTES) {
        in->is_damaged = true;
        return false;
    }
    in->id = u16(in->bytes);
    in->is_reply = (in->bytes[2] & 0x80) != 0;
    in->opcode = in->bytes[2] >> 3 & 0xf;
    in->is_authoritative = (in->bytes[2] & 0x04) != 0;
    in->is_cut = (in->bytes[2] & 0x02) != 0;
    in->is_recursive = (in->bytes[3] & 0x80) != 0;
    in->rcode = in->bytes[3] & 0xf;
    for (size_t i = 0; i < WIRE_SECTIONS; i++) {
        in->counts[i] = u16(in->bytes + 4 + 2 * i);
    }
    in->left = in->counts[WIRE_QUESTION];
    return true;
}

/* ---- names ---- */

/* One label as text; returns its length there. */
static size_t put_label(char *out, const uint8_t *label, size_t length)
{
    size_t used = 0;
    for (size_t i = 0; i < length; i++) {
        uint8_t c = label[i];
        if (c == '.' || c == '\\') {
            out[used++] = '\\';
            out[used++] = (char)c;
        } else if (c <= ' ' || c >= 0x7f) {
            out[used++] = '\\';
            out[used++] = (char)('0' + c / 100);
            out[used++] = (char)('0' + c / 10 % 10);
            out[used++] = (char)('0' + c % 10);
        } else {
            out[used++] = (char)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
        }
    }
    out[used++] = '.';
    return used;
}

bool wire_name(const struct wire_reader *in, size_t *at, char out[WIRE_NAME_BYTES])
{
    size_t here = *at;
    size_t before = here; /* a pointer's target must be below this */
    size_t taken = 0;     /* bytes of the name on the wire */
    size_t used = 0;
    bool has_jumped = false;
    for (;;) {
        if (here >= in->length) {
            return false;
        }
        uint8_t length = in->bytes[here];
        if ((length & POINTER) == POINTER) {
            size_t target = here + 1 < in->length ? u16(in->bytes + here) & 0x3fff : before;
            if (target >= before) {
                return false;
            }
            *at = has_jumped ? *at : here + 2;
            has_jumped = true;
            here = before = target;
            continue;
        }
        taken += 1U + length;
        if ((length & POINTER) != 0 || taken > NAME_MOST_BYTES || here + 1 + length > in->length) {
            return false;
        }
        here += 1U + length;
        if (length == 0) {
            break;
        }
        used += put_label(out + used, in->bytes + here - length, length);
    }
    if (used == 0) {
        out[used++] = '.';
    }
    out[used] = '\0';
    *at = has_jumped ? *at : here;
    return true;
}

/* ---- records ---- */

static bool mark_damaged(struct wire_reader *in)
{
    in->is_damaged = true;
    return false;
}

bool wire_next(struct wire_reader *in, struct wire_record *out)
{
    while (!in->is_damaged && in->left == 0 && in->section < WIRE_MORE) {
        in->section++;
        in->left = in->counts[in->section];
    }
    if (in->is_damaged || in->left == 0) {
        return false;
    }
    in->left--;
    size_t at = in->at;
    out->begin = at;
    out->section = in->section;
    bool is_question = in->section == WIRE_QUESTION;
    size_t fixed = is_question ? QUESTION_BYTES : RECORD_BYTES;
    if (!wire_name(in, &at, out->name) || in->length - at < fixed) {
        return mark_damaged(in);
    }
    const uint8_t *head = in->bytes + at;
    out->type = u16(head);
    out->class = u16(head + 2);
    out->ttl_s = is_question ? 0 : u32(head + 4);
    out->ttl_s = out->ttl_s > INT32_MAX ? 0 : out->ttl_s; /* RFC 2181, 8 */
    out->data = at + fixed;
    out->data_bytes = is_question ? 0 : u16(head + 8);
    out->end = out->data + out->data_bytes;
    if (out->end > in->length) {
        return mark_damaged(in);
    }
    in->at = out->end;
    return true;
}

bool wire_value(const struct wire_reader *in, const struct wire_record *record,
                char out[WIRE_NAME_BYTES])
{
    const uint8_t *data = in->bytes + record->data;
    size_t at = record->data;
    if (record->type == WIRE_A || record->type == WIRE_AAAA) {
        bool is_v6 = record->type == WIRE_AAAA;
        return record->data_bytes == (is_v6 ? 16 : 4) &&
               inet_ntop(is_v6 ? AF_INET6 : AF_INET, data, out, WIRE_NAME_BYTES) != NULL;
    }
    return (record->type == WIRE_CNAME || record->type == WIRE_NS) && record->data_bytes > 0 &&
           wire_name(in, &at, out) && at == record->end;
}

bool wire_soa(const struct wire_reader *in, const struct wire_record *record, uint32_t *serial,
              uint32_t *negative_s)
{
    char name[WIRE_NAME_BYTES];
    size_t at = record->data;
    if (record->type != WIRE_SOA || record->data_bytes == 0 || !wire_name(in, &at, name) ||
        !wire_name(in, &at, name) || at + SOA_BYTES != record->end) {
        return false;
    }
    uint32_t least_s = u32(in->bytes + at + 16);
    *serial = u32(in->bytes + at);
    *negative_s = least_s < record->ttl_s ? least_s : record->ttl_s; /* RFC 2308, 5 */
    return true;
}

/* ---- names of types and codes ---- */

static const struct {
    uint16_t type;
    const char *word;
} types[] = {{WIRE_A, "A"},       {WIRE_AAAA, "AAAA"}, {WIRE_CNAME, "CNAME"},
             {WIRE_NS, "NS"},     {WIRE_SOA, "SOA"},   {WIRE_OPT, "OPT"},
             {WIRE_TSIG, "TSIG"}, {WIRE_AXFR, "AXFR"}, {WIRE_ANY, "ANY"}};

uint16_t wire_type_of(const char *word)
{
    for (size_t i = 0; i < ARRAY_COUNT(types); i++) {
        if (strcmp(types[i].word, word) == 0) {
            return types[i].type;
        }
    }
    return 0;
}

const char *wire_rcode_word(unsigned rcode, char room[16])
{
    static const char *const words[] = {"NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN",
                                        "NOTIMP",  "REFUSED", "YXDOMAIN", "YXRRSET",
                                        "NXRRSET", "NOTAUTH", "NOTZONE"};
    if (rcode < ARRAY_COUNT(words)) {
        return words[rcode];
    }
    snprintf(room, 16, "rcode %u", rcode & 0xffff);
    return room;
}
