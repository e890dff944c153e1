/*
 * replaced.h - the record of the origins that failovers delete, which the gate reads.
 *
 * A run stores it before its first delete, in the metadata of farshore's journal stream, because the
 * gate's view login can read stream configs and nothing else. Metadata is limited to 128 KiB, so the
 * record is a sorted string of fixed-width hashes, with room for all streams that the model can hold.
 *
 * Source  docs/develop/stored-formats.md "The record of replaced origins"
 */
#ifndef FARSHORE_CORE_REPLACED_H
#define FARSHORE_CORE_REPLACED_H

#include "farshore/core/util/json_decode.h"

#define REPLACED_STREAM "FARSHORE_JOURNAL"
#define REPLACED_KEY "farshore.replaced"
#define REPLACED_ENTRY_BYTES 6
#define REPLACED_MOST 21000 /* entries */

struct replaced_entry {
    char text[REPLACED_ENTRY_BYTES]; /* not NUL-terminated */
};

/* The entry of a stream that was an origin in this region. */
struct replaced_entry replaced_entry_of(const char *account_key, const char *stream,
                                        const char *region);

/* The entries in a stream's config, without their quotes. Empty if there are none, or malformed. */
struct json_span replaced_read(struct json_span config);

bool replaced_has(struct json_span entries, struct replaced_entry entry);

#endif
