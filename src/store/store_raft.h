/*
 * store_raft.h - the snapshots and the log of a Raft group.
 */
#ifndef FARSHORE_STORE_STORE_RAFT_H
#define FARSHORE_STORE_STORE_RAFT_H

#include "farshore/store/store_bytes.h"

/* The first byte of an operation, as the server numbers them. */
enum {
    STORE_OP_ASSIGN_STREAM = 0,
    STORE_OP_ASSIGN_CONSUMER = 1,
    STORE_OP_REMOVE_STREAM = 2,
    STORE_OP_MESSAGE = 4,
    STORE_OP_PURGE = 5,
    STORE_OP_DELETE = 6,
    STORE_OP_ASSIGN_COMPRESSED_CONSUMER = 9,
    STORE_OP_UPDATE_STREAM = 11,
    STORE_OP_COMPRESSED_MESSAGE = 14,
    STORE_OP_BATCH_MESSAGE = 16,
    STORE_OP_BATCH_COMMIT = 17,
};

struct store_summary;

enum store_entry_kind {
    STORE_ENTRY_OPERATION,
    STORE_ENTRY_SNAPSHOT,
    STORE_ENTRY_PEERS, /* a change of the members or of the leader */
};

struct store_raft_visitor {
    /* data is borrowed for the call. Returns false if it is malformed. */
    bool (*take)(void *context, enum store_entry_kind kind, struct store_bytes data);
    void *context;
    bool wants_history;                  /* also the log entries that a snapshot already covers */
    const struct store_summary *summary; /* gets the progress; may be NULL */
    uint64_t *term; /* is raised to that of the newest snapshot or entry; may be NULL */
};

/*
 * Visit the group's snapshots and then its log, committed or not. The folder has the group's name.
 *
 * Returns  the first failure, after visiting all that can be read: ST_CORRUPT; ST_REFUSED; ST_IO.
 */
enum fs_status store_raft_visit(const char *folder, const char *group, const char *key,
                                struct store_raft_visitor visitor, struct err *err);

#endif
