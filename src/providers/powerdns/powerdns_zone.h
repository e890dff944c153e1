/*
 * powerdns_zone.h - what PowerDNS's API tells of a zone, and how a set is told to it.
 */
#ifndef FARSHORE_PROVIDERS_POWERDNS_ZONE_H
#define FARSHORE_PROVIDERS_POWERDNS_ZONE_H

#include "providers/set_draft.h"

/* The account that our comments have. */
#define POWERDNS_ACCOUNT "farshore"

struct powerdns_zone {
    char kind[16];     /* "Native", "Master", "Slave" … */
    char soa_edit[32]; /* how its serial moves with a change; "" it does not */
    uint32_t serial;
};

/*
 * Read a zone.
 *
 * draft    gets the sets that it asks for, where it is not NULL. Their detail keeps what a change must not lose:
 *          {"disabled":["192.0.2.9"],"comments":[those of others, as they came]}
 * Returns  false when the text is no whole zone.
 */
bool powerdns_zone_read(const char *json, size_t length, struct powerdns_zone *out,
                        struct set_draft *draft);

/* Append one element of "rrsets" that replaces a set: its values, and what detail keeps. note "" leaves no comment of ours;
 * NULL leaves all comments as they are. */
void powerdns_put_set(struct strbuf *out, const struct record_set *set, const char *detail,
                      const char *note);

/* The "error" of an answer, or its first line. */
void powerdns_error_text(const char *body, size_t length, char *out, size_t out_bytes);

#endif
