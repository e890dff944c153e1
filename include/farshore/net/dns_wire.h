/*
 * dns_wire.h - parse a DNS message (RFC 1035, 4.1): names, records and record sets.
 *
 * Pure; only a strbuf argument allocates. Names are in lower case, with the final dot. An
 * unprintable byte in a label is written \DDD, and a dot "\.".
 *
 *   struct wire_reader in;  struct wire_record record;
 *   if (wire_begin(&in, bytes, length)) { while (wire_next(&in, &record)) { … } }
 *   if (in.is_damaged) …
 */
#ifndef FARSHORE_NET_DNS_WIRE_H
#define FARSHORE_NET_DNS_WIRE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"

#define WIRE_HEADER_BYTES 12
#define WIRE_NAME_BYTES 1024 /* a name as text: 255 bytes, each perhaps \DDD */

enum wire_type {
    WIRE_A = 1,
    WIRE_NS = 2,
    WIRE_CNAME = 5,
    WIRE_SOA = 6,
    WIRE_TXT = 16,
    WIRE_AAAA = 28,
    WIRE_OPT = 41,
    WIRE_TSIG = 250,
    WIRE_AXFR = 252,
    WIRE_ANY = 255,
};

enum wire_rcode {
    WIRE_NOERROR = 0,
    WIRE_FORMERR = 1,
    WIRE_SERVFAIL = 2,
    WIRE_NXDOMAIN = 3,
    WIRE_NOTIMP = 4,
    WIRE_REFUSED = 5,
    WIRE_YXDOMAIN = 6,
    WIRE_YXRRSET = 7,
    WIRE_NXRRSET = 8,
    WIRE_NOTAUTH = 9,
    WIRE_NOTZONE = 10,
};

/* In an update these are: zone, prerequisites, updates, additional. */
enum wire_section {
    WIRE_QUESTION,
    WIRE_ANSWER,
    WIRE_AUTHORITY,
    WIRE_MORE,
    WIRE_SECTIONS,
};

struct wire_reader {
    const uint8_t *bytes;
    size_t length, at;
    uint16_t id;
    uint8_t opcode, rcode;
    bool is_reply, is_authoritative, is_cut, is_recursive; /* QR, AA, TC, RA */
    bool is_damaged;
    uint16_t counts[WIRE_SECTIONS];
    uint16_t left; /* records left in the current section */
    enum wire_section section;
};

struct wire_record {
    char name[WIRE_NAME_BYTES];
    enum wire_section section;
    uint16_t type, class;
    uint32_t ttl_s;    /* 0 for a question */
    size_t begin, end; /* offsets of the record into the message */
    size_t data, data_bytes;
};

/* Read the header. false: too short for one (is_damaged). */
bool wire_begin(struct wire_reader *in, const void *bytes, size_t length);

/* The next question or record; false at the end, or where the message is damaged. */
bool wire_next(struct wire_reader *in, struct wire_record *out);

/* Read a name in a record's data, and advance *at past it. False if it is malformed. */
bool wire_name(const struct wire_reader *in, size_t *at, char out[WIRE_NAME_BYTES]);

/* The value as text: an address, or the name of an NS or CNAME. false for any other type, and for a damaged one. */
bool wire_value(const struct wire_reader *in, const struct wire_record *record,
                char out[WIRE_NAME_BYTES]);

/* The serial and the negative-caching TTL of an SOA record. */
bool wire_soa(const struct wire_reader *in, const struct wire_record *record, uint32_t *serial,
              uint32_t *negative_s);

/* Convert between "A" and its number; 0 or NULL for TXT and for types not in wire_type. */
uint16_t wire_type_of(const char *word);

/* Such as "NXDOMAIN". An unknown code is written into `room`, as "rcode 17". */
const char *wire_rcode_word(unsigned rcode, char room[16]);

/* A message's answer for one name and type, following the CNAMEs in it. */
struct wire_answer {
    struct wire_reader header;  /* id, rcode, flags; is_damaged */
    char name[WIRE_NAME_BYTES]; /* the end of the CNAME chain */
    uint32_t ttl_s;             /* lowest in the chain; without values the negative TTL, or 0 */
    uint32_t value_count;
    uint32_t serial; /* of an SOA in it; 0 none */
};

/*
 * Read the answer to a query for name and type. The values are appended sorted and unique, so that
 * sets compare as text: "192.0.2.10 192.0.2.11". Returns false if the message is damaged or no
 * reply, or without memory.
 */
bool wire_answer_read(const void *bytes, size_t length, const char *name, uint16_t type,
                      struct wire_answer *out, struct strbuf *values);

#endif
