/*
 * gate_store.h - the folders of one server's JetStream store, and which of them are out of date.
 *
 * Nothing here changes a file.
 */
#ifndef FARSHORE_GATE_GATE_STORE_H
#define FARSHORE_GATE_GATE_STORE_H

#include "farshore/base/file.h"
#include "gate_replies.h"

enum gate_fate {
    GATE_CURRENT,
    GATE_REPLACED, /* another region has a newer stream of its name */
    GATE_FENCED,   /* a stream in another region has its subjects */
};

struct gate_stream {
    const char *account, *name; /* as the folders are called; not cleaned */
    const char *config;         /* meta.inf; NULL if it is missing or cannot be decrypted */
    int64_t folder_ns;          /* without a config: about when the stream was created; 0 unknown */
    enum gate_fate fate;
    const struct ready_stream *successor; /* unless GATE_CURRENT; borrowed from the replies */
    const struct gate_mirror *mirror;     /* of GATE_REPLACED; may be NULL; borrowed too */
};

struct gate_store {
    char root[FILE_PATH_BYTES];  /* STORE/jetstream */
    char meta[FILE_PATH_BYTES];  /* the meta group's folder; "" if there is none */
    char aside[FILE_PATH_BYTES]; /* where folders are set aside; it may not exist yet */
    bool has_other_files;        /* there is no root, but STORE is not empty */
    int64_t meta_ns;             /* the last write of the meta state; 0 if there is none */
    struct strbuf peers;         /* the meta group's peers.idx; empty for a single server */
    bool are_peers_known;
    bool has_raft_folder;
    struct gate_stream *streams;
    size_t stream_count;
    size_t encrypted_count; /* streams whose config needs the key, or another one */
    struct ready_facts texts;
};

/*
 * Find the store's folders. dir is the server's store_dir, or the folder jetstream in it.
 *
 * Returns  ST_OK, also if dir has no JetStream data yet; ST_NOT_FOUND if dir does not exist.
 */
enum fs_status gate_store_locate(struct gate_store *store, const char *dir, struct err *err);

/* After gate_store_locate(): list the streams. key may be NULL. Free with gate_store_end(). */
enum fs_status gate_store_read(struct gate_store *store, const char *key, struct err *err);
void gate_store_end(struct gate_store *store);

/* True if a stream's placement names this region, and none names another. */
bool gate_store_is_placed_in(const struct gate_store *store, const char *region);

/*
 * Set each stream's fate. Returns true if the meta state is out of date: a stream is superseded, or
 * the region was failed over since the server last ran. A stream in memory leaves no other trace.
 */
bool gate_store_compare(struct gate_store *store, const struct gate_replies *replies);

#endif
