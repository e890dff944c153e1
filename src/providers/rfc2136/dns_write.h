/*
 * dns_write.h - build a DNS message in a strbuf (RFC 1035, 4.1; RFC 2136, 2).
 */
#ifndef FARSHORE_PROVIDERS_DNS_WRITE_H
#define FARSHORE_PROVIDERS_DNS_WRITE_H

#include "farshore/net/dns_wire.h"

#define DNS_CLASS_IN 1
#define DNS_CLASS_NONE 254
#define DNS_CLASS_ANY 255

enum dns_opcode {
    DNS_QUERY = 0,
    DNS_UPDATE = 5
};

/* Write the header and the question, which in an update is the zone. False for an invalid name. */
bool dns_begin(struct strbuf *out, uint16_t id, enum dns_opcode opcode, const char *name,
               uint16_t type);

/* Append a record; value is NULL for one without data. False for an invalid name or value. */
bool dns_put_record(struct strbuf *out, enum wire_section section, const char *name, uint16_t type,
                    uint16_t class, uint32_t ttl_s, const char *value);

void dns_put_u16(struct strbuf *out, unsigned value);

/* In wire format and lower case; accepts \. and \DDD. False if too long, or a label is empty. */
bool dns_put_name(struct strbuf *out, const char *name);

/* Adjust a section's record count, for callers that write or remove a record themselves. */
void dns_count(struct strbuf *message, enum wire_section section, int more);

#endif
