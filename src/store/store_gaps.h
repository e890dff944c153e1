/*
 * store_gaps.h - the sequences that a stream's folder lacks, although the server is not known to have
 * deleted them.
 */
#ifndef FARSHORE_STORE_STORE_GAPS_H
#define FARSHORE_STORE_STORE_GAPS_H

#include "farshore/core/formats/tail_record.h"
#include "store_block.h"
#include "store_deleted.h"

/* What a survey of the folder has found. */
struct store_extent {
    const struct store_blocks *blocks;
    size_t first_block;            /* the first one that can have a message after after_seq */
    uint64_t bytes, largest;       /* of the messages from that block on, as limits count them */
    uint64_t stored_seq;           /* the last one that the blocks show */
    uint64_t logged_seq;           /* the first one that only the Raft log has; 0 none */
    struct store_deleted *deleted; /* with after_seq */
    struct json_span config;       /* meta.inf */
    struct json_span
        consumers;          /* from store_consumers_put(), for a work queue or interest stream */
    bool is_released_early; /* a watcher gave up blocks that it had preserved */
};

/* The size of a message as max_bytes counts it. */
uint64_t store_record_bytes(const struct store_record *record);

struct tail_gaps store_find_gaps(const struct store_extent *extent);

#endif
