/*
 * store_raft.c - the snapshots and the log of a Raft group.
 *
 * Facts: the log is a stream whose messages are leader(8) term(8) commit(8) previous_term(8)
 *        previous_index(8) count(2), and for each entry length(4) type(1) data. A snapshot is term(8)
 *        index(8) peers_length(4) peers data checksum(8), and is never encrypted.
 */
#include "store_raft.h"

#include <string.h>

#include <openssl/evp.h>

#include "farshore/base/file.h"
#include "farshore/core/formats/meta_members.h"
#include "farshore/store/store.h"
#include "store_block.h"
#include "store_checksum.h"

#define TYPE_NORMAL 0
#define TYPE_SNAPSHOT 6

struct raft_walk {
    struct store_raft_visitor visitor;
    uint64_t snapshot_index;
    bool is_malformed;
};

static void take_term(const struct raft_walk *walk, uint64_t term)
{
    if (walk->visitor.term != NULL && term > *walk->visitor.term) {
        *walk->visitor.term = term;
    }
}

static void take_append(void *context, const struct store_record *record)
{
    struct raft_walk *walk = context;
    if (record->kind != STORE_MESSAGE ||
        (record->seq <= walk->snapshot_index && !walk->visitor.wants_history)) {
        return;
    }
    struct store_bytes in = record->body;
    (void)store_take(&in, 8);
    take_term(walk, store_take_number(&in, 8));
    (void)store_take(&in, 24);
    for (uint64_t left = store_take_number(&in, 2); left > 0 && !in.has_failed; left--) {
        struct store_bytes entry = store_take_sized(&in, 4);
        uint64_t type = store_take_number(&entry, 1);
        enum store_entry_kind kind = type == TYPE_NORMAL     ? STORE_ENTRY_OPERATION
                                     : type == TYPE_SNAPSHOT ? STORE_ENTRY_SNAPSHOT
                                                             : STORE_ENTRY_PEERS;
        if (entry.has_failed || !walk->visitor.take(walk->visitor.context, kind, entry)) {
            walk->is_malformed = true;
        }
    }
    walk->is_malformed = walk->is_malformed || in.has_failed;
}

static bool take_snapshot(struct raft_walk *walk, struct store_bytes in)
{
    take_term(walk, store_take_number(&in, 8));
    walk->snapshot_index = store_take_number(&in, 8);
    (void)store_take_sized(&in, 4);
    return !in.has_failed && walk->visitor.take(walk->visitor.context, STORE_ENTRY_SNAPSHOT, in);
}

static enum fs_status visit_snapshots(struct raft_walk *walk, const char *folder, const char *group,
                                      struct err *err)
{
    char path[FILE_PATH_BYTES];
    AUTO(store_list_close) struct store_list list = {0};
    TEXT_BUF(data);
    enum fs_status status = path_join(path, sizeof(path), folder, "snapshots", err);
    if (status == ST_OK) {
        status = store_list_open(&list, path, err);
    }
    for (size_t i = 0; i < list.count; i++) {
        const char *name = list.entries[i]->d_name; /* snap.TERM.INDEX, or a temporary file */
        if (strncmp(name, "snap.", 5) != 0 || name[5 + strspn(name + 5, "0123456789.")] != '\0') {
            continue;
        }
        enum fs_status result = store_read_file(path, name, &data, err);
        if (result != ST_OK || !store_checksum_strip(group, &data) ||
            !take_snapshot(walk, store_bytes_of(&data))) {
            status = status_first(status, err_set(err, ST_CORRUPT, "%s/%s is damaged", path, name));
        }
    }
    return status;
}

enum fs_status store_raft_visit(const char *folder, const char *group, const char *key,
                                struct store_raft_visitor visitor, struct err *err)
{
    struct raft_walk walk = {.visitor = visitor};
    struct store_blocks blocks;
    enum fs_status status = visit_snapshots(&walk, folder, group, err);
    status = status_first(
        status, store_blocks_open(&blocks, &(struct store_folder){folder, group, group, key}, err));
    blocks.summary = visitor.summary;
    status =
        status_first(status, store_blocks_visit(&blocks, 0, blocks.count,
                                                (struct store_visitor){take_append, &walk}, err));
    store_blocks_close(&blocks);
    TRY(status);
    return walk.is_malformed
               ? err_set(err, ST_CORRUPT, "the Raft log in %s has a malformed entry", folder)
               : ST_OK;
}

bool store_has_peer(const struct strbuf *peers, const char *name)
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    char id[PEER_ID_LENGTH + 1];
    if (EVP_Digest(name, strlen(name), digest, NULL, EVP_sha256(), NULL) != 1) {
        return false;
    }
    peer_id_of_digest(digest, id);
    return memmem(peers->text, peers->length, id, PEER_ID_LENGTH) != NULL;
}

/* encodePeerState() in raft.go writes the group's size, and then the number of ids that follow. */
int64_t store_count_peers(const struct strbuf *peers)
{
    const size_t header = 8, id = 8;
    return peers->length > header ? (int64_t)((peers->length - header) / id) : 0;
}
