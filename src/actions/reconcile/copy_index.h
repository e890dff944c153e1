/*
 * copy_index.h - which messages of a fenced stream its successor (the promoted stream) has or
 * lacks.
 *
 * Add the fenced stream's messages in order, then compare each candidate of the successor with
 * them. The index takes about 40 bytes per message, whatever the message's size.
 *
 * Two messages match if they have the same Nats-Msg-Id, subject and size, or if one has the id that
 * a copy of the other gets. Without ids, they match on subject and payload within 2 s: both streams
 * captured the same publish. That does not hold for a payload that recurs, or for a counter's sum, because
 * a cut-off region has its own clients. Such a message is missing, and in doubt. A replicated message is
 * older than all unreplicated ones, so it matches only itself.
 */
#ifndef FARSHORE_ACTIONS_COPY_INDEX_H
#define FARSHORE_ACTIONS_COPY_INDEX_H

#include "actions/streams/stream_reader.h"
#include "conditions.h"

enum copy_fate {
    COPY_MISSING,
    COPY_THERE,
    COPY_OLD, /* superseded: the successor is a bucket with a newer value */
    COPY_EXPIRED,
    COPY_CONFLICT,      /* see conditions.h */
    COPY_KEPT_CONFLICT, /* and the stream of refused messages has it */
};

#define COPY_LABELS 2048

struct copy_index;

struct copy_index_options {
    const char *stream;   /* the fenced one */
    const char *origin;   /* if `stream` is a tail mirror: the stream that copies are named after */
    const char *old_tail; /* a tail mirror that copies from earlier releases are named after */
    size_t expected;      /* a size hint, in messages */
    uint64_t successor_seq; /* the last sequence that was replicated to the successor */
    bool keeps_newest;      /* the successor is a KV bucket */
    bool has_counters;      /* the payloads are sums, which each stream has computed itself */
    uint64_t history;       /* with keeps_newest: the messages that it keeps per subject; 0 all */
    /* From this sequence on, the successor's messages are younger than all indexed ones, whatever the
     * regions' clocks say; 0 if unknown. */
    uint64_t live_seq;
    size_t most_bytes; /* the successor's limit for payload and headers; 0 if none */
    /* The messages may be from an earlier failover, whose "recon:" ids a later one has used again. */
    bool doubts_names;
    /* The caller adds each message to them too, in the same order. */
    struct conditions *conditions;
}; /* origin, old_tail and conditions are borrowed, and may be NULL */

/* NULL: no memory. */
struct copy_index *copy_index_new(const struct copy_index_options *options);
void copy_index_free(struct copy_index *index);

/* Add the fenced stream's next message. Its body is NULL if only the payload's length was read.
 * ST_NO_MEMORY, or ST_FULL beyond 2^32 sequences. */
enum fs_status copy_index_add(struct copy_index *index, const struct stream_message *message,
                              struct err *err);

/* What else is known of a message. */
struct copy_mark {
    uint64_t origin_seq; /* with options.origin: its sequence there; 0 if unknown */
    uint16_t label;      /* the caller's; below COPY_LABELS */
    bool is_expired;
    bool is_there; /* the record of the tail says so */
};
/* Mark the message that was added last. */
void copy_index_mark(struct copy_index *index, const struct copy_mark *mark);

/* After the last message was added: supersede those that the successor's history would not keep. */
void copy_index_trim(struct copy_index *index);

/* The stream and, in *seq, the sequence that the copy of message *seq is named after. */
const char *copy_index_name(const struct copy_index *index, uint64_t *seq);

/* The origin's sequence of the last indexed message before seq; 0 if there is none. */
uint64_t copy_index_origin_before(const struct copy_index *index, uint64_t seq);

/* Compare the successor's next message, in order. is_bare: its payload is not used, and then messages
 * may be repeated and come in any order. */
void copy_index_compare(struct copy_index *index, const struct stream_message *message,
                        bool is_bare);

/* True if each missing message can match only its copy, or a message within a span. */
bool copy_index_is_timed(const struct copy_index *index);
/* The i-th time range in which a message without an id may match by its payload; false after the last. */
bool copy_index_span(const struct copy_index *index, size_t i, int64_t *first_ns, int64_t *last_ns);

/* Return and clear the successor's range that must be reread with payloads; false if none. */
bool copy_index_again(struct copy_index *index, uint64_t *first, uint64_t *last);

/* The fenced stream's range whose payloads that rereading needs, and that lacks them; false if none. */
bool copy_index_unread(const struct copy_index *index, uint64_t *first, uint64_t *last);
/* Supply the payload of a message that was added without it. Any other message is ignored. */
void copy_index_supply(struct copy_index *index, const struct stream_message *message);

/* After a comparison: decide which of the missing messages conflict. */
void copy_index_find_conflicts(struct copy_index *index);

/* Append the first conflicts, as "orders.a (7), orders.b (9) and 4 more", with their origin's sequences. */
void copy_index_put_conflicts(const struct copy_index *index, struct strbuf *out);

struct copy_counts {
    uint64_t all, missing, there, old, expired;
    uint64_t conflicting, unkept; /* unkept: those of them that are COPY_CONFLICT */
    uint64_t in_doubt;            /* of `missing`: the successor may have them, as from a retry */
};
void copy_index_count(const struct copy_index *index, struct copy_counts *out);
size_t copy_index_size(const struct copy_index *index); /* `all`, without counting */

/* The same for each label. out has COPY_LABELS members, which start as zero. */
void copy_index_count_labels(const struct copy_index *index, struct copy_counts *out);

/* The first missing sequence at or after seq; 0 if none. */
uint64_t copy_index_next(const struct copy_index *index, uint64_t seq);

/* The first sequence that only the indexed stream has: one that is missing, or COPY_CONFLICT. */
uint64_t copy_index_first_open(const struct copy_index *index);

/* What the copy of this message must expect. */
struct condition copy_index_condition(const struct copy_index *index, uint64_t seq);

/* True if this message was added. The others are not the stream's own, and are never copied. */
bool copy_index_has(const struct copy_index *index, uint64_t seq);
enum copy_fate copy_index_fate(const struct copy_index *index, uint64_t seq);

/* Record that the successor stored a copy of message seq under stored_seq. */
void copy_index_settle(struct copy_index *index, uint64_t seq, uint64_t stored_seq);

/* The successor rejected the message as a duplicate of a different one, so give its copy a "recon:"
 * id. False if it already gets one. */
bool copy_index_rename(struct copy_index *index, uint64_t seq);
bool copy_index_is_renamed(const struct copy_index *index, uint64_t seq);

/* The successor may have a retry of this message, or with COPY_ALL_WITH_IDS of any that has an id. */
#define COPY_ALL_WITH_IDS 0
void copy_index_doubt(struct copy_index *index, uint64_t seq);
bool copy_index_is_in_doubt(const struct copy_index *index, uint64_t seq);

/* With keeps_newest: the successor's last sequence on this message's subject; 0 if none. */
uint64_t copy_index_newest(const struct copy_index *index, uint64_t seq);

/* With keeps_newest: true if no client has written this message's subject since the failover. */
bool copy_index_is_unwritten(const struct copy_index *index, uint64_t seq);

/* With keeps_newest: a value of the caller's for this message's subject, 0 at first. Otherwise NULL. */
uint32_t *copy_index_slot(struct copy_index *index, uint64_t seq);

/* With keeps_newest: true if both messages have the same subject. */
bool copy_index_is_kin(const struct copy_index *index, uint64_t seq, uint64_t other);

#endif
