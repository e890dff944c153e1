/*
 * object_chunks.h - which objects' chunks an object store's stream holds, and which its metadata refers to.
 *
 * The chunks of one upload have the subject "$O.BUCKET.C.ID". Its metadata follows them, has that ID as
 * its `nuid`, and replaces the object's earlier metadata. The client then purges the earlier chunks, but a
 * mirror copies no purge.
 *
 * A rename stores the metadata under the new name, and purges the old name. In a mirror both names then
 * have one ID, and a client that replaces or deletes the old name would purge the object's chunks.
 *
 * Thread  any but the event loop's. Functions return ST_OK, ST_REFUSED, ST_TIMEOUT or ST_NO_MEMORY.
 */
#ifndef FARSHORE_ACTIONS_OBJECT_CHUNKS_H
#define FARSHORE_ACTIONS_OBJECT_CHUNKS_H

#include "farshore/actions/api.h"

#define OBJECT_STORE_PREFIX "OBJ_"

struct object_store {
    struct api *api; /* in the stream's account */
    const char *region, *stream;
    const char *bucket; /* as in the subjects, which a mirror shares with its origin */
};

/* Zero-initialise. */
struct object_ids {
    char **rows; /* sorted */
    size_t count, capacity;
};

bool object_ids_have(const struct object_ids *ids, const char *id);
void object_ids_end(struct object_ids *ids);

/* Add the IDs of which the stream has chunks. An ID that is no literal subject token is left out. */
enum fs_status object_list_chunks(const struct object_store *store, struct object_ids *out,
                                  struct err *err);

/* One metadata message. */
struct object_name {
    char *token, *id; /* its subject is "$O.BUCKET.M.TOKEN" */
    uint64_t seq;
    uint64_t copied_seq; /* if reconcile has copied it: its sequence in the old origin; else 0 */
    bool is_old;         /* the object got another name afterwards */
    bool is_deleted;
};

/* Zero-initialise, and set `until_seq`. */
struct object_metadata {
    struct object_ids ids; /* of the objects that are not deleted */
    uint64_t read_seq;     /* all metadata up to here was read */
    uint64_t until_seq,
        last_seq;      /* the latter is that of the last metadata up to the former, or 0 */
    int64_t last_ns;   /* UTC, when that was stored */
    uint64_t live_seq; /* if not 0, `names` leaves out what clients have written from here on */
    struct object_name *names; /* the old ones come first, and of those the newest */
    size_t name_count, name_capacity, old_count;
};

/* Add the metadata that the stream has stored since the last call. */
enum fs_status object_read_metadata(const struct object_store *store, struct object_metadata *out,
                                    struct err *err);

/* Free it, so that the next read starts again. until_seq and live_seq stay. */
void object_metadata_end(struct object_metadata *metadata);

/* Get the sequence of a name's last metadata from the leader; *seq is 0 without any. */
enum fs_status object_find_name(const struct object_store *store, const struct object_name *name,
                                uint64_t *seq, struct err *err);

/* Purge a name's metadata up to this message, so that a later object of that name stays. */
enum fs_status object_purge_name(const struct object_store *store, const struct api_right *right,
                                 const struct object_name *name, uint64_t *purged, struct err *err);

/* Read the metadata, and purge at most so many old names. It adds the messages to *purged. */
enum fs_status object_purge_old_names(const struct object_store *store,
                                      const struct api_right *right,
                                      struct object_metadata *metadata, size_t most,
                                      uint64_t *purged, struct err *err);

/*
 * Purge the metadata that a reconcile's copies have replaced, and the replicated chunks of the objects that
 * they have replaced or deleted. `metadata` was read with a live_seq, and its names get another order.
 * It adds the messages to *count. With a NULL right it purges nothing, and adds at least 1 if it would.
 */
enum fs_status object_purge_replaced(const struct object_store *store,
                                     const struct api_right *right,
                                     struct object_metadata *metadata, uint64_t *count,
                                     struct err *err);

/* Get the sequence and the UTC time of an ID's last chunk from the leader; *seq is 0 without one. */
enum fs_status object_find_chunk(const struct object_store *store, const char *id, uint64_t *seq,
                                 int64_t *at_ns, struct err *err);

/* Purge an ID's chunks up to last_seq, or all with 0, and add their number to *purged. */
enum fs_status object_purge_chunks(const struct object_store *store, const struct api_right *right,
                                   const char *id, uint64_t last_seq, uint64_t *purged,
                                   struct err *err);

#endif
