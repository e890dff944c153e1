/*
 * object_chunks.h - which objects' chunks an object store's stream holds, and which its metadata refers to.
 *
 * The chunks of one upload have the subject "$O.BUCKET.C.ID". Its metadata follows them, has that ID as
 * its `nuid`, and replaces the object's earlier metadata. The client then purges the earlier chunks, but a
 * mirror copies no purge.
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

/* Zero-initialise, and set `until_seq`. */
struct object_metadata {
    struct object_ids ids; /* of the objects that are not deleted */
    uint64_t read_seq;     /* all metadata up to here was read */
    uint64_t until_seq,
        last_seq;    /* the latter is that of the last metadata up to the former, or 0 */
    int64_t last_ns; /* UTC, when that was stored */
};

/* Add the metadata that the stream has stored since the last call. */
enum fs_status object_read_metadata(const struct object_store *store, struct object_metadata *out,
                                    struct err *err);

/* Get the sequence and the UTC time of an ID's last chunk from the leader; *seq is 0 without one. */
enum fs_status object_find_chunk(const struct object_store *store, const char *id, uint64_t *seq,
                                 int64_t *at_ns, struct err *err);

/* Purge an ID's chunks up to last_seq, or all with 0, and add their number to *purged. */
enum fs_status object_purge_chunks(const struct object_store *store, const struct api_right *right,
                                   const char *id, uint64_t last_seq, uint64_t *purged,
                                   struct err *err);

#endif
