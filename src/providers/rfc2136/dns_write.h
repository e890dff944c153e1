/*
 * dns_write.h - a DNS message in the making, in a strbuf's bytes.
 *
 * Source  RFC 1035, 4.1; RFC 2136, 2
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

/* The header, without sections, then the question: for an update its zone. false: name is none. */
bool dns_begin(struct strbuf *out, uint16_t id, enum dns_opcode opcode, const char *name,
               uint16_t type);

/* One record; value NULL for one without data. false: name or value is none. */
bool dns_put_record(struct strbuf *out, enum wire_section section, const char *name, uint16_t type,
                    uint16_t class, uint32_t ttl_s, const char *value);

void dns_put_u16(struct strbuf *out, unsigned value);

/* As the wire has it, in lower case; the text's \. and \DDD are understood. false: too long, or an empty label. */
bool dns_put_name(struct strbuf *out, const char *name);

/* One more record in a section, for who writes it himself. */
void dns_count(struct strbuf *message, enum wire_section section, int more);

#endif
