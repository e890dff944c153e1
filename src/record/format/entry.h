/*
 * entry.h - the index entry behind each frame: one JSON line in a skippable zstd frame.
 *
 * Numbers of the container are little endian whatever the machine; everything else is text.
 */
#ifndef FARSHORE_RECORD_ENTRY_H
#define FARSHORE_RECORD_ENTRY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"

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
    /* JSON as it stands in the entry; borrowed. */
    const char *incidents; /* an array */
    size_t incidents_bytes;
    const char *summary; /* an object; NULL none */
    size_t summary_bytes;
};

uint32_t entry_u32(const unsigned char bytes[4]);

/* Append the whole skippable frame. */
void entry_write(const struct entry *entry, struct strbuf *out);

/* Read the text between head and tail; false when it is no entry. */
bool entry_read(const char *text, size_t length, struct entry *out);

#endif
