/*
 * tsig.c - the HMAC of a DNS message.
 *
 * How:   the first answer's MAC covers the request's MAC, the message without its signature, and
 *        all of the signature's fields. Each later one covers the last MAC, every message since,
 *        and only time and fudge.
 * Rules: MACs are compared in constant time. Keys are wiped by tsig_end().
 * See:   tsig.h; tests/unit/providers/rfc2136/test_tsig.c
 */
#include "tsig.h"

#include <string.h>

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "dns_write.h"

#define FUDGE_S 300
#define LOOSE_MOST 99   /* messages without a signature between two with one: RFC 8945, 5.3.1 */
#define FIELDS_BYTES 10 /* time, fudge, length of the MAC */

/* The fields of a TSIG record, without its key and algorithm names. */
struct fields {
    uint64_t time_s;
    uint16_t fudge_s, id, error;
    const uint8_t *mac;
    size_t mac_bytes;
    const uint8_t *other;
    size_t other_bytes;
};

enum fs_status tsig_begin(struct tsig *tsig, const struct tsig_settings *wish, const char *text,
                          struct err *err)
{
    *tsig = (struct tsig){0};
    strbuf_init(&tsig->loose, alloc_heap());
    return tsig_key_read(&tsig->key, text, wish, err);
}

void tsig_end(struct tsig *tsig)
{
    strbuf_destroy(&tsig->loose);
    OPENSSL_cleanse(tsig, sizeof(*tsig));
}

static void put_time(struct strbuf *out, uint64_t time_s, unsigned fudge_s)
{
    dns_put_u16(out, (unsigned)(time_s >> 32) & 0xffff);
    dns_put_u16(out, (unsigned)(time_s >> 16) & 0xffff);
    dns_put_u16(out, (unsigned)time_s & 0xffff);
    dns_put_u16(out, fudge_s);
}

/* Append the fields to `in`, which has any earlier MAC and the messages, and compute its MAC. */
static bool compute_mac(const struct tsig *tsig, struct strbuf *in, const struct fields *fields,
                        bool is_short, uint8_t *mac)
{
    unsigned bytes = TSIG_MAC_BYTES;
    bool is_fine = true;
    if (!is_short) {
        is_fine = dns_put_name(in, tsig->key.name);
        dns_put_u16(in, DNS_CLASS_ANY);
        dns_put_u16(in, 0);
        dns_put_u16(in, 0);
        (void)dns_put_name(in, tsig->key.algorithm->name);
    }
    put_time(in, fields->time_s, fields->fudge_s);
    if (!is_short) {
        dns_put_u16(in, fields->error);
        dns_put_u16(in, (unsigned)fields->other_bytes);
        strbuf_put_bytes(in, (const char *)fields->other, fields->other_bytes);
    }
    return is_fine && !in->has_failed &&
           HMAC(tsig->key.algorithm->digest(), tsig->key.secret, (int)tsig->key.secret_bytes,
                (const uint8_t *)in->text, in->length, mac, &bytes) != NULL;
}

bool tsig_sign(struct tsig *tsig, struct strbuf *message, int64_t wall_s)
{
    struct fields fields = {.time_s = (uint64_t)wall_s, .fudge_s = FUDGE_S};
    TEXT_BUF(in);
    strbuf_put_bytes(&in, message->text, message->length);
    bool is_fine = compute_mac(tsig, &in, &fields, false, tsig->mac);
    tsig->mac_bytes = tsig->key.algorithm->mac_bytes;
    tsig->id = (uint16_t)((uint8_t)message->text[0] << 8 | (uint8_t)message->text[1]);
    is_fine =
        dns_put_record(message, WIRE_MORE, tsig->key.name, WIRE_TSIG, DNS_CLASS_ANY, 0, NULL) &&
        is_fine;
    size_t data = message->length;
    (void)dns_put_name(message, tsig->key.algorithm->name);
    put_time(message, fields.time_s, fields.fudge_s);
    dns_put_u16(message, (unsigned)tsig->mac_bytes);
    strbuf_put_bytes(message, (const char *)tsig->mac, tsig->mac_bytes);
    dns_put_u16(message, tsig->id);
    dns_put_u16(message, 0);
    dns_put_u16(message, 0);
    if (message->has_failed) {
        return false;
    }
    message->text[data - 1] = (char)(message->length - data);
    return is_fine;
}

/* ---- answers ---- */

static uint16_t u16(const uint8_t *at)
{
    return (uint16_t)(at[0] << 8 | at[1]);
}

/* Is the record's owner the key's name, with or without the final dot? */
static bool is_key(const struct tsig *tsig, const struct wire_record *record)
{
    size_t length = strlen(tsig->key.name);
    length -= length > 0 && tsig->key.name[length - 1] == '.' ? 1 : 0;
    return strncasecmp(record->name, tsig->key.name, length) == 0 &&
           strcmp(record->name + length, ".") == 0 && record->class == DNS_CLASS_ANY &&
           record->ttl_s == 0;
}

/* The signature is the last record; false when there is none. */
static bool find_record(const void *bytes, size_t length, struct wire_reader *in,
                        struct wire_record *out)
{
    bool is_found = false;
    if (wire_begin(in, bytes, length)) {
        while (wire_next(in, out)) {
            is_found = out->type == WIRE_TSIG && out->section == WIRE_MORE;
        }
    }
    return is_found && !in->is_damaged;
}

static bool read_fields(const struct tsig *tsig, const struct wire_reader *in,
                        const struct wire_record *record, struct fields *out)
{
    char algorithm[WIRE_NAME_BYTES];
    size_t at = record->data;
    if (!wire_name(in, &at, algorithm) || strcmp(algorithm, tsig->key.algorithm->name) != 0 ||
        at + FIELDS_BYTES > record->end) {
        return false;
    }
    const uint8_t *head = in->bytes + at;
    out->time_s = (uint64_t)u16(head) << 32 | (uint64_t)u16(head + 2) << 16 | u16(head + 4);
    out->fudge_s = u16(head + 6);
    out->mac_bytes = u16(head + 8);
    out->mac = head + FIELDS_BYTES;
    at += FIELDS_BYTES + out->mac_bytes;
    if (at + 6 > record->end) {
        return false;
    }
    out->id = u16(in->bytes + at);
    out->error = u16(in->bytes + at + 2);
    out->other_bytes = u16(in->bytes + at + 4);
    out->other = in->bytes + at + 6;
    return at + 6 + out->other_bytes == record->end;
}

/* The message as it was before its signature was appended. */
static void put_bare(struct strbuf *out, const struct wire_reader *in,
                     const struct wire_record *record, uint16_t id)
{
    TEXT_BUF(bare);
    strbuf_put_bytes(&bare, (const char *)in->bytes, record->begin);
    dns_count(&bare, WIRE_MORE, -1);
    if (!bare.has_failed) {
        bare.text[0] = (char)(id >> 8);
        bare.text[1] = (char)id;
    }
    strbuf_put_bytes(out, bare.text, bare.length);
    out->has_failed = out->has_failed || bare.has_failed;
}

static bool verify_mac(struct tsig *tsig, const struct wire_reader *in,
                       const struct wire_record *record, const struct fields *fields,
                       int64_t wall_s)
{
    uint8_t mac[TSIG_MAC_BYTES];
    TEXT_BUF(covered);
    dns_put_u16(&covered, (unsigned)tsig->mac_bytes);
    strbuf_put_bytes(&covered, (const char *)tsig->mac, tsig->mac_bytes);
    strbuf_put_bytes(&covered, tsig->loose.text, tsig->loose.length);
    put_bare(&covered, in, record, fields->id);
    bool is_made = compute_mac(tsig, &covered, fields, tsig->answers > 0, mac);
    int64_t skew_s = wall_s - (int64_t)fields->time_s;
    if (!is_made || fields->mac_bytes != tsig->key.algorithm->mac_bytes ||
        CRYPTO_memcmp(mac, fields->mac, fields->mac_bytes) != 0 || skew_s > fields->fudge_s ||
        skew_s < -(int64_t)fields->fudge_s) {
        return false;
    }
    memcpy(tsig->mac, mac, fields->mac_bytes);
    tsig->answers++;
    strbuf_reset(&tsig->loose);
    tsig->loose_count = 0;
    return true;
}

enum tsig_result tsig_verify(struct tsig *tsig, const void *bytes, size_t length, int64_t wall_s,
                             uint16_t *error)
{
    struct wire_reader in;
    struct wire_record record;
    struct fields fields;
    *error = 0;
    if (!find_record(bytes, length, &in, &record)) {
        if (tsig->loose_count++ == LOOSE_MOST) {
            return TSIG_WRONG;
        }
        strbuf_put_bytes(&tsig->loose, bytes, length);
        return TSIG_NONE;
    }
    if (!is_key(tsig, &record) || !read_fields(tsig, &in, &record, &fields)) {
        return TSIG_WRONG;
    }
    *error = fields.error;
    if (fields.mac_bytes == 0) {
        return TSIG_NONE; /* a server without the key cannot sign its error */
    }
    return verify_mac(tsig, &in, &record, &fields, wall_s) ? TSIG_FINE : TSIG_WRONG;
}
