/*
 * gate_store.h - the folders of one server's JetStream store, and what its meta state knows.
 *
 * Nothing here changes a file.
 */
#ifndef FARSHORE_GATE_GATE_STORE_H
#define FARSHORE_GATE_GATE_STORE_H

#include "farshore/base/file.h"
#include "farshore/gate/gate_replies.h"

enum gate_fate {
    GATE_CURRENT,
    GATE_REPLACED, /* a failover deleted it, and another region has its name */
    GATE_FENCED,   /* a failover fenced it, and may have deleted it */
};

struct gate_stream {
    const char *account, *name; /* as the folders are called; not cleaned */
    const char *config;         /* meta.inf; NULL if it is missing or cannot be decrypted */
    enum gate_fate fate;
    bool may_be_deleted; /* of GATE_FENCED: a failover was about to replace it */
    const struct ready_stream
        *successor;                   /* borrowed from the replies; may be NULL unless replaced */
    const struct gate_mirror *mirror; /* may be NULL; borrowed too */
};

/* A server that has a stream in the meta state. */
struct gate_peer {
    const char *id, *region;
};

struct gate_store {
    char root[FILE_PATH_BYTES];  /* STORE/jetstream */
    char meta[FILE_PATH_BYTES];  /* the meta group's folder; "" if there is none */
    char aside[FILE_PATH_BYTES]; /* where folders are set aside; it may not exist yet */
    bool has_other_files;        /* there is no root, but STORE is not empty */
    bool is_unknown;             /* its files have a format that this program cannot read */
    struct err
        damage; /* why the meta state or a stream's config was not read; it may be being written */
    int64_t meta_ns;     /* the last write of the meta state; 0 if there is none */
    struct strbuf peers; /* the meta group's peers.idx; empty for a single server */
    bool are_peers_known;
    bool has_raft_folder;
    const char *lock_account; /* gate.lock_account or NULL; the caller sets it before the read */
    /* The meta state. */
    bool is_meta_unreadable;
    struct gate_replica *assigned; /* every version of each stream that it has, sorted */
    size_t assigned_count;
    struct gate_replica *deleted; /* the name and order of each deletion that its log has, sorted */
    size_t deleted_count;
    struct gate_peer *hosts; /* each once */
    size_t host_count;
    struct gate_records records; /* the last version of each journal that it has not deleted */
    const char *record_account;  /* of the journal that counts; NULL if none, or in doubt */
    /* What gate_compare() found. */
    bool is_proven;  /* enough servers agree on the failover to act on it (gate_votes.h) */
    bool is_foreign; /* the replies are another deployment's */
    bool
        is_in_doubt; /* a journal that may not be farshore's lists more than was found superseded */
    bool lacks_mirror; /* a superseded stream has no mirror or marker of the failover */
    struct gate_stream *streams;
    size_t stream_count;
    size_t encrypted_count; /* streams whose config needs the key, or another one */
    struct ready_facts texts;
};

/* Empty, and ready for gate_store_read() once it has a root. */
void gate_store_begin(struct gate_store *store);

/*
 * Find the store's folders. dir is the server's store_dir, or the folder jetstream in it.
 *
 * Returns  ST_OK, also if dir has no JetStream data yet; ST_NOT_FOUND if dir does not exist.
 */
enum fs_status gate_store_locate(struct gate_store *store, const char *dir, struct err *err);

/* After gate_store_locate(): list the streams. key may be NULL. Free with gate_store_end(). */
enum fs_status gate_store_read(struct gate_store *store, const char *key, struct err *err);
void gate_store_end(struct gate_store *store);

/* Does the meta state's record of replaced origins have this stream of that region? UNKNOWN if only
 * a journal that may not be farshore's has it. */
enum tri gate_store_lists_replaced(const struct gate_store *store, struct gate_name name,
                                   const char *region);

/* How many servers of this region have a stream in the meta state. */
int64_t gate_store_count_servers(const struct gate_store *store, const char *region);

/* True if a stream's placement names this region, and none names another. */
bool gate_store_is_placed_in(const struct gate_store *store, const char *region);

/* False if its meta state shows that no stream of this region has a mirror in another. */
bool gate_store_may_be_failed_over(const struct gate_store *store, const char *region);

/* True only if its meta state shows a stream that is now in this region, with a mirror in another. */
bool gate_store_is_mirrored_elsewhere(const struct gate_store *store, const char *region);

#endif
