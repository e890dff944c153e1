/*
 * dns_answer.c - extract one name's answer from a message: its CNAME chain, values and TTL.
 *
 * A message has few records, in no guaranteed order, so each link of the chain scans all of them.
 *
 * See:   include/farshore/net/dns_wire.h; tests/unit/net/dns/test_dns_wire.c
 */
#include <string.h>

#include "farshore/net/dns_wire.h"

#define CLASS_IN 1
#define CHAIN_MOST 16

/* Advance out->name to the target of its CNAME, if the answer has one. */
static bool follow_cname(struct wire_answer *out)
{
    struct wire_reader in = out->header;
    struct wire_record record;
    char next[WIRE_NAME_BYTES];
    while (wire_next(&in, &record)) {
        if (record.section == WIRE_ANSWER && record.type == WIRE_CNAME &&
            record.class == CLASS_IN && strcmp(record.name, out->name) == 0 &&
            wire_value(&in, &record, next)) {
            out->ttl_s = record.ttl_s < out->ttl_s ? record.ttl_s : out->ttl_s;
            memcpy(out->name, next, sizeof(next));
            return true;
        }
    }
    return false;
}

/* Insert a value into the sorted set that starts at `begin`. False for a duplicate. */
static bool insert_value(struct strbuf *values, size_t begin, const char *value)
{
    size_t length = strlen(value);
    size_t at = begin;
    while (at < values->length) {
        const char *word = values->text + at;
        size_t word_length = strcspn(word, " ");
        size_t least = word_length < length ? word_length : length;
        int order = memcmp(word, value, least);
        if (order == 0 && word_length == length) {
            return false;
        }
        if (order > 0 || (order == 0 && word_length > length)) {
            break;
        }
        at += word_length + (word[word_length] == ' ' ? 1 : 0);
    }
    bool is_last = at == values->length;
    bool is_first = at == begin;
    size_t tail = values->length - at;
    if (!strbuf_reserve(values, length + 1)) {
        return false;
    }
    char *here = values->text + at;
    if (is_last) {
        strbuf_put(values, is_first ? "" : " ");
        strbuf_put(values, value);
        return true;
    }
    memmove(here + length + 1, here, tail + 1);
    memcpy(here, value, length);
    here[length] = ' ';
    values->length += length + 1;
    return true;
}

/* The set of out->name, and the zone's serial. */
static void take_set(struct wire_answer *out, uint16_t type, struct strbuf *values)
{
    struct wire_reader *in = &out->header;
    struct wire_record record;
    char value[WIRE_NAME_BYTES];
    size_t begin = values->length;
    uint32_t denial_s = 0;
    uint32_t negative_s = 0;
    while (wire_next(in, &record)) {
        if (record.class != CLASS_IN || record.section == WIRE_QUESTION) {
            continue;
        }
        if (wire_soa(in, &record, &out->serial, &negative_s)) {
            denial_s = negative_s;
        }
        if (record.section == WIRE_ANSWER && record.type == type &&
            strcmp(record.name, out->name) == 0 && wire_value(in, &record, value)) {
            out->value_count += insert_value(values, begin, value) ? 1 : 0;
            out->ttl_s = record.ttl_s < out->ttl_s ? record.ttl_s : out->ttl_s;
        }
    }
    if (out->value_count == 0) {
        out->ttl_s = denial_s < out->ttl_s ? denial_s : out->ttl_s;
    }
}

bool wire_answer_read(const void *bytes, size_t length, const char *name, uint16_t type,
                      struct wire_answer *out, struct strbuf *values)
{
    *out = (struct wire_answer){.ttl_s = UINT32_MAX};
    if (!wire_begin(&out->header, bytes, length) || !out->header.is_reply ||
        strlen(name) >= sizeof(out->name)) {
        return false;
    }
    memcpy(out->name, name, strlen(name) + 1);
    for (int i = 0; type != WIRE_CNAME && i < CHAIN_MOST && follow_cname(out); i++) {
    }
    take_set(out, type, values);
    return !out->header.is_damaged && !values->has_failed;
}
