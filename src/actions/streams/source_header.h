/*
 * source_header.h - the header Nats-Stream-Source, which a sourcing stream adds to each message.
 *
 * Its value is "STREAM SEQUENCE [FILTERS DESTINATIONS [SUBJECT [IDENTITY]]]". From 2.15 on it has the
 * identity, by which the servers notice a recreated source, and then read it from its start.
 */
#ifndef FARSHORE_ACTIONS_SOURCE_HEADER_H
#define FARSHORE_ACTIONS_SOURCE_HEADER_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/util/json_decode.h"

#define SOURCE_HEADER "Nats-Stream-Source"

/* A part of the header's value; its length is 0 if the header lacks it. */
struct source_field {
    const char *text;
    size_t length;
};

struct source_header {
    struct source_field stream, filters, destinations, subject, identity;
    uint64_t seq;
};

/* False if value is NULL, or has no stream and sequence. out points into value. */
bool source_header_read(const char *value, struct source_header *out);

bool source_field_is(struct source_field field, const char *text);

/* True if the message came through this entry of a config's `sources`. */
bool source_header_matches(const struct source_header *header, struct json_span entry);

#endif
