/*
 * store_deleted.h - the sequences whose messages are deleted, although their records may remain.
 */
#ifndef FARSHORE_STORE_STORE_DELETED_H
#define FARSHORE_STORE_STORE_DELETED_H

#include "farshore/store/store_bytes.h"

struct store_range {
    uint64_t first, last;
};

/* Begin with zeros and after_seq. */
struct store_deleted {
    uint64_t after_seq; /* sequences up to this one are of no interest, and take no memory */
    struct store_range *ranges;
    size_t count, capacity;
    bool is_sorted, has_failed;
};

void store_deleted_add(struct store_deleted *deleted, uint64_t first, uint64_t last);
bool store_deleted_has(struct store_deleted *deleted, uint64_t seq);
/* Find the first run of sequences from first to last that the set lacks. False if there is none. */
bool store_deleted_find_rest(struct store_deleted *deleted, uint64_t first, uint64_t last,
                             struct store_range *out);
void store_deleted_destroy(struct store_deleted *deleted);

struct store_index {
    uint64_t version; /* 1 on 2.10, 2 on 2.11, then higher; 0 unknown */
    uint64_t first_seq;
};

/*
 * Add what the decrypted content of msgs/index.db lists as deleted. Limits and purges leave no
 * tombstones, so only this file records them. Returns zeros if the file is malformed.
 */
struct store_index store_deleted_add_index(struct store_deleted *deleted, struct store_bytes in);

#endif
