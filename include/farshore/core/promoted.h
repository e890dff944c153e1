/*
 * promoted.h - the record of a promotion across JetStream domains, in the promoted stream's metadata.
 *
 * It tells any process which stream this one took over from. An application that updates the stream
 * replaces the metadata, so nothing that protects data may depend on this record alone.
 *
 * Source  docs/FORMATS.md "The record of a promotion"
 */
#ifndef FARSHORE_CORE_PROMOTED_H
#define FARSHORE_CORE_PROMOTED_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/core/json_decode.h"
#include "farshore/core/stream_ref.h"

#define PROMOTED_KEY "farshore.promoted"

struct promoted {
    char from[STREAM_NAME_BYTES];   /* the origin's region */
    char origin[STREAM_NAME_BYTES]; /* its name there */
    uint64_t seq;                   /* the mirror's last sequence: the boundary */
    int64_t at_ns;                  /* UTC; 0 unknown */
};

/* Read the record from a stream's config. False, with out zeroed, if it is missing or malformed. */
bool promoted_read(struct json_span config, struct promoted *out);

/* Append the record as a JSON object. */
void promoted_put(const struct promoted *record, struct strbuf *out);

/* Append it as a JSON string, which is the value of PROMOTED_KEY for edit_metadata(). */
void promoted_put_value(const struct promoted *record, struct strbuf *out);

#endif
