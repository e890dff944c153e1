/*
 * store_block.h - the records in the message blocks (msgs/N.blk) of a stream or a Raft log.
 */
#ifndef FARSHORE_STORE_STORE_BLOCK_H
#define FARSHORE_STORE_STORE_BLOCK_H

#include "store_cipher.h"

enum store_record_kind {
    STORE_MESSAGE,
    STORE_ERASED,    /* in the place of a message that was erased or never stored */
    STORE_TOMBSTONE, /* deletes an earlier message, and has its sequence and time */
};

/* Borrowed for the call. */
struct store_record {
    enum store_record_kind kind;
    uint64_t seq;
    int64_t at_ns;
    struct store_bytes subject, headers, body; /* the headers as on the wire */
};

struct store_visitor {
    void (*take)(void *context, const struct store_record *record);
    void *context;
};

struct store_summary;

/* The blocks of a folder, oldest first. */
struct store_blocks {
    struct store_folder folder;
    uint64_t *numbers;
    size_t count;
    const struct store_summary *summary; /* gets the progress of every visit; may be NULL */
};

enum fs_status store_blocks_open(struct store_blocks *blocks, const struct store_folder *folder,
                                 struct err *err);
void store_blocks_close(struct store_blocks *blocks);

/*
 * Visit the intact records of the blocks from index `first` to before `end`, with one block in
 * memory at a time. The torn record that a crash leaves at the end of the last block is no error.
 *
 * Returns  the first failure, after visiting all that can be read: ST_CORRUPT; ST_REFUSED; ST_IO.
 */
enum fs_status store_blocks_visit(const struct store_blocks *blocks, size_t first, size_t end,
                                  struct store_visitor visitor, struct err *err);

/* The same for the decrypted content of one block, whose name is "STREAM-NUMBER". False if damaged. */
bool store_block_parse(struct store_bytes block, const char *name, bool is_last,
                       struct store_visitor visitor);

#endif
