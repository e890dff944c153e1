/*
 * entry.h - the index entry after each frame: one JSON line in a skippable zstd frame.
 *
 * The container's numbers are little endian; everything else is text.
 */
#ifndef FARSHORE_RECORD_ENTRY_H
#define FARSHORE_RECORD_ENTRY_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/util/json_decode.h"

#define ENTRY_MAGIC UINT32_C(0x184d2a5e) /* of a skippable frame, RFC 8878 section 3.1.2 */
#define ENTRY_END UINT32_C(0x58495246)   /* "FRIX" in the file */
#define ENTRY_HEAD_BYTES 8               /* magic, size */
#define ENTRY_TAIL_BYTES 8               /* length of it all, ENTRY_END */
#define ENTRY_MOST_BYTES 65536
#define ENTRY_SUMMARY_BYTES 16384 /* a longer summary is left out */
#define SHA256_TEXT_BYTES 65

struct entry {
    uint64_t number;
    int64_t offset, bytes;
    char sha256[SHA256_TEXT_BYTES];
    bool has_snapshot;
    bool is_cut; /* ended by its recorder after a write failed */
    uint64_t snapshot_frame;
    uint64_t first_seq, last_seq;
    int64_t first_mono_ns, last_mono_ns;
    int64_t first_at_ns, last_at_ns;
    uint64_t events;
    uint64_t incidents_more;
    struct json_span incidents; /* an array; borrowed */
    struct json_span summary;   /* an object; borrowed, and may be missing */
};

/* An incident as JSON: an element of `incidents`, or a line of a marks file. */
struct entry_incident {
    uint64_t seq;
    int64_t mono_ns, at_ns;
    char type[8]; /* only in a marks file */
    char kind[64];
    char text[512];
};

/* False unless the object is well-formed; out then has what came before the error. */
bool entry_read_incident(struct json_span object, struct entry_incident *out);

uint32_t entry_u32(const unsigned char bytes[4]);

/* Append the whole skippable frame. */
void entry_write(const struct entry *entry, struct strbuf *out);

/* Parse the text between head and tail; false if it is not an entry. */
bool entry_read(const char *text, size_t length, struct entry *out);

#endif
