/*
 * powerdns_zone.h - parse a zone from PowerDNS's API, and write record sets for it.
 */
#ifndef FARSHORE_PROVIDERS_POWERDNS_ZONE_H
#define FARSHORE_PROVIDERS_POWERDNS_ZONE_H

#include "providers/set_draft.h"

/* The account that our comments have. */
#define POWERDNS_ACCOUNT "farshore"

struct powerdns_zone {
    char kind[16];     /* "Native", "Master", "Slave" … */
    char soa_edit[32]; /* how a change raises the serial; "" if it does not */
    uint32_t serial;
};

/*
 * Read a zone; false if the text is not a complete one. `draft`, unless NULL, gets the sets that it
 * asks for. Their detail stores what a change must not lose:
 *   {"disabled":["192.0.2.9"],"comments":[other accounts' comments, unchanged]}
 */
bool powerdns_zone_read(const char *json, size_t length, struct powerdns_zone *out,
                        struct set_draft *draft);

/* Append an element of "rrsets" that replaces a set by its values and the contents of detail. A
 * note of "" removes our comment; NULL leaves all comments unchanged. */
void powerdns_put_set(struct strbuf *out, const struct record_set *set, const char *detail,
                      const char *note);

/* The "error" of an answer, or its first line. */
void powerdns_error_text(const char *body, size_t length, char *out, size_t out_bytes);

#endif
