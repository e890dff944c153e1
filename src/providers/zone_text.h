/*
 * zone_text.h - a DNS record as a line of a zone file, for restoring it by hand.
 */
#ifndef FARSHORE_PROVIDERS_ZONE_TEXT_H
#define FARSHORE_PROVIDERS_ZONE_TEXT_H

#include "farshore/net/dns_wire.h"

/* Append "api.example.org. 30 IN A 192.0.2.10\n". Unknown types use the form of RFC 3597. */
void zone_text_put(struct strbuf *out, const struct wire_reader *in,
                   const struct wire_record *record);

#endif
