/*
 * copy_index.h - which messages of a fenced stream its successor has, and which it lacks.
 *
 * The stream's messages are added in their order, then all of the successor's that may be the same are
 * held against them. Some 40 bytes a message, however large it is.
 *
 * The same is: the same Nats-Msg-Id, subject and size; the id that a copy of it gets; or, without any id,
 * the same subject and payload within 2 s, which is a message that both streams captured: one for one.
 */
#ifndef FARSHORE_ACTIONS_COPY_INDEX_H
#define FARSHORE_ACTIONS_COPY_INDEX_H

#include "actions/stream/stream_reader.h"

enum copy_fate {
    COPY_MISSING,
    COPY_THERE,
    COPY_OLD, /* its subject has a newer message there, and keeps only the newest */
};

struct copy_index;

struct copy_index_options {
    const char *stream;     /* the fenced one */
    size_t expected;        /* messages; more may come */
    uint64_t successor_seq; /* the last message that the successor had of it */
    bool keeps_newest;      /* the successor is a bucket: it keeps few messages a subject */
    size_t most_bytes;      /* that one message may have there, with its headers; 0 any */
};

/* NULL: no memory. */
struct copy_index *copy_index_new(const struct copy_index_options *options);
void copy_index_free(struct copy_index *index);

/* One of the stream, in order. ST_OK, ST_NO_MEMORY; ST_FULL for more than an index can hold. */
enum fs_status copy_index_add(struct copy_index *index, const struct stream_message *message,
                              struct err *err);

/* One of the successor, in order. is_bare: it came without its payload. */
void copy_index_compare(struct copy_index *index, const struct stream_message *message,
                        bool is_bare);

/* Those of the successor that must be compared with their payloads, too; false: none. Ends them. */
bool copy_index_again(struct copy_index *index, uint64_t *first, uint64_t *last);

struct copy_counts {
    uint64_t all, missing, there, old;
};
void copy_index_count(const struct copy_index *index, struct copy_counts *out);

/* The next that is missing, from a sequence on; 0 none. */
uint64_t copy_index_next(const struct copy_index *index, uint64_t seq);

/* Was this message added? Others are none of the stream's own, and nothing becomes of them. */
bool copy_index_has(const struct copy_index *index, uint64_t seq);
enum copy_fate copy_index_fate(const struct copy_index *index, uint64_t seq);

/* The successor took a copy of it. stored_seq: its number there. */
void copy_index_settle(struct copy_index *index, uint64_t seq, uint64_t stored_seq);

/* The successor calls its id a duplicate, and has another message of that id: its copy is to have one of ours. False: it
 * had that already. */
bool copy_index_rename(struct copy_index *index, uint64_t seq);
bool copy_index_is_renamed(const struct copy_index *index, uint64_t seq);

/* The number of the newest message there with this message's subject; 0 none. For keeps_newest. */
uint64_t copy_index_newest(const struct copy_index *index, uint64_t seq);

/* Have two messages the same subject? For keeps_newest. */
bool copy_index_is_kin(const struct copy_index *index, uint64_t seq, uint64_t other);

#endif
