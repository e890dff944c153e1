/*
 * bucket_ledger.h - what a bucket has acknowledged, and the reads that contradicted it.
 *
 * The file DIR/apps/KIND is a struct bucket_ledger. The worker writes it, and `lab audit` reads it.
 */
#ifndef FARSHORE_LAB_BUCKET_LEDGER_H
#define FARSHORE_LAB_BUCKET_LEDGER_H

#include <stdint.h>

#define BUCKET_ENTRIES 1024
#define BUCKET_SETTLE_MS 3000 /* replicas and mirrors answer direct gets, and may lag this long */

struct bucket_ledger {
    uint64_t stale_reads;
    uint64_t corrupt_reads;
    uint64_t versions[BUCKET_ENTRIES]; /* the last acknowledged one of each entry; 0: none */
};

/* A missing file is an empty ledger. False when the file cannot be read. */
bool bucket_ledger_read(const char *path, struct bucket_ledger *out);

/* Store a new value of *member, which is one of ledger's, in the ledger and in its file fd. */
void bucket_ledger_set(int fd, struct bucket_ledger *ledger, uint64_t *member, uint64_t value);

/*
 * The oldest version of one entry that a read may still return. Zero it after a failed put: a
 * failover may lose the writes before it, which the audit counts separately.
 */
struct bucket_floor {
    uint64_t version;
    uint64_t next_version; /* becomes the floor at the first put after next_mono_ms */
    int64_t next_mono_ms;
};

/* A put of this version was acknowledged. */
void bucket_floor_raise(struct bucket_floor *floor, uint64_t version, int64_t now_mono_ms);

#endif
