/*
 * dns_wire.h - read a DNS message as it came: names, records, the set behind a name.
 *
 * Pure, no allocation but by the strbuf that is handed in. Names are in lower case with their last dot, and clean: what is
 * not plain in a label is written \DDD, a dot in it "\.".
 *
 *   struct wire_reader in; struct wire_record record;
 *   if (wire_begin(&in, bytes, length)) { while (wire_next(&in, &record)) { … } }
 *   if (in.is_damaged) …
 *
 * Source  RFC 1035, 4.1
 */
#ifndef FARSHORE_NET_DNS_WIRE_H
#define FARSHORE_NET_DNS_WIRE_H

#include <stdbool.h>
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

/* Of an update: zone, prerequisites, updates, more. */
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
    uint16_t left; /* of the section that is read */
    enum wire_section section;
};

struct wire_record {
    char name[WIRE_NAME_BYTES];
    enum wire_section section;
    uint16_t type, class;
    uint32_t ttl_s;    /* of a question 0, as are the following */
    size_t begin, end; /* offsets of the record into the message */
    size_t data, data_bytes;
};

/* Read the header. false: too short for one (is_damaged). */
bool wire_begin(struct wire_reader *in, const void *bytes, size_t length);

/* The next question or record; false at the end, or where the message is damaged. */
bool wire_next(struct wire_reader *in, struct wire_record *out);

/* A name within the data of a record; at moves behind it. false: there is none. */
bool wire_name(const struct wire_reader *in, size_t *at, char out[WIRE_NAME_BYTES]);

/* The value as text: an address, or the name of an NS or CNAME. false for any other type, and for a damaged one. */
bool wire_value(const struct wire_reader *in, const struct wire_record *record,
                char out[WIRE_NAME_BYTES]);

/* Serial and the life of a negative answer, of an SOA record. */
bool wire_soa(const struct wire_reader *in, const struct wire_record *record, uint32_t *serial,
              uint32_t *negative_s);

/* "A" and its number; 0 and NULL for TXT, and for a type that is not in wire_type. */
uint16_t wire_type_of(const char *word);
const char *wire_type_word(uint16_t type);

/* "NXDOMAIN"; "rcode 17" is written into room. */
const char *wire_rcode_word(unsigned rcode, char room[16]);

/* What a message says of one name and type, CNAMEs followed within it. */
struct wire_answer {
    struct wire_reader header;  /* id, rcode, flags; is_damaged */
    char name[WIRE_NAME_BYTES]; /* that the values belong to: the end of the chain */
    uint32_t ttl_s; /* the least on the way; without values that of the denial, 0 unknown */
    uint32_t value_count;
    uint32_t serial; /* of an SOA in it; 0 none */
};

/*
 * Read a whole answer.
 *
 * name, type  that were asked for
 * values      appended: "192.0.2.10 192.0.2.11", sorted as texts, each once; what they are compared by
 * Returns     false when it is damaged, no reply, or no memory was left.
 */
bool wire_answer_read(const void *bytes, size_t length, const char *name, uint16_t type,
                      struct wire_answer *out, struct strbuf *values);

#endif
