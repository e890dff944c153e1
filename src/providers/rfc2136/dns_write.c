/*
 * dns_write.c - names, records and counts in wire format, without compression.
 *
 * See:   dns_write.h; tests/unit/providers/rfc2136/test_dns_write.c
 */
#include "dns_write.h"

#include <arpa/inet.h>
#include <string.h>

#define LABEL_MOST_BYTES 63
#define NAME_MOST_BYTES 255

void dns_put_u16(struct strbuf *out, unsigned value)
{
    const char bytes[2] = {(char)(value >> 8), (char)value};
    strbuf_put_bytes(out, bytes, 2);
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* Decode one byte of a label. Returns the characters consumed; 0 for an invalid escape. */
static size_t read_byte(const char *text, char *out)
{
    if (text[0] != '\\') {
        *out = (char)(text[0] >= 'A' && text[0] <= 'Z' ? text[0] - 'A' + 'a' : text[0]);
        return 1;
    }
    if (!is_digit(text[1])) {
        *out = text[1];
        return text[1] != '\0' ? 2 : 0;
    }
    if (!is_digit(text[2]) || !is_digit(text[3])) {
        return 0;
    }
    int value = (text[1] - '0') * 100 + (text[2] - '0') * 10 + (text[3] - '0');
    *out = (char)value;
    return value <= UINT8_MAX ? 4 : 0;
}

bool dns_put_name(struct strbuf *out, const char *name)
{
    size_t begin = out->length;
    if (strcmp(name, ".") == 0) {
        name++;
    }
    while (*name != '\0') {
        char label[LABEL_MOST_BYTES + 1];
        size_t length = 0;
        while (*name != '.' && *name != '\0') {
            size_t taken = length < LABEL_MOST_BYTES ? read_byte(name, &label[1 + length]) : 0;
            if (taken == 0) {
                return false;
            }
            name += taken;
            length++;
        }
        if (length == 0) {
            return false;
        }
        name += *name == '.' ? 1 : 0;
        label[0] = (char)length;
        strbuf_put_bytes(out, label, length + 1);
    }
    strbuf_put_bytes(out, "", 1);
    return out->length - begin <= NAME_MOST_BYTES;
}

void dns_count(struct strbuf *message, enum wire_section section, int more)
{
    if (message->length >= WIRE_HEADER_BYTES) {
        unsigned char *at = (unsigned char *)message->text + 4 + 2 * (size_t)section;
        unsigned count = (unsigned)((at[0] << 8 | at[1]) + more);
        at[0] = (unsigned char)(count >> 8);
        at[1] = (unsigned char)count;
    }
}

bool dns_begin(struct strbuf *out, uint16_t id, enum dns_opcode opcode, const char *name,
               uint16_t type)
{
    strbuf_reset(out);
    dns_put_u16(out, id);
    dns_put_u16(out, (unsigned)opcode << 11);
    for (int i = 0; i < WIRE_SECTIONS; i++) {
        dns_put_u16(out, 0);
    }
    bool is_fine = dns_put_name(out, name);
    dns_put_u16(out, type);
    dns_put_u16(out, DNS_CLASS_IN);
    dns_count(out, WIRE_QUESTION, 1);
    return is_fine;
}

static bool put_data(struct strbuf *out, uint16_t type, const char *value)
{
    char address[sizeof(struct in6_addr)];
    if (type != WIRE_A && type != WIRE_AAAA) {
        return dns_put_name(out, value);
    }
    bool is_v6 = type == WIRE_AAAA;
    if (inet_pton(is_v6 ? AF_INET6 : AF_INET, value, address) != 1) {
        return false;
    }
    strbuf_put_bytes(out, address, is_v6 ? 16 : 4);
    return true;
}

bool dns_put_record(struct strbuf *out, enum wire_section section, const char *name, uint16_t type,
                    uint16_t class, uint32_t ttl_s, const char *value)
{
    bool is_fine = dns_put_name(out, name);
    dns_put_u16(out, type);
    dns_put_u16(out, class);
    dns_put_u16(out, ttl_s >> 16);
    dns_put_u16(out, ttl_s & 0xffff);
    dns_put_u16(out, 0);
    size_t data = out->length;
    if (value != NULL && !put_data(out, type, value)) {
        return false;
    }
    if (!out->has_failed) {
        out->text[data - 2] = (char)((out->length - data) >> 8);
        out->text[data - 1] = (char)(out->length - data);
    }
    dns_count(out, section, 1);
    return is_fine;
}
