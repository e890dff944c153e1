/*
 * conditions.h - which unreplicated messages must not be appended, because their condition has failed.
 *
 * A publisher makes a message conditional with a header Nats-Expected-Last-*. The condition's scope is
 * the message's subject, the filter that it names instead, or the whole stream. The message conflicts
 * if a client has written to that scope since the failover. So do its successors: the later messages in
 * its scope or on its subject, those whose own scope includes it, and the rest of its atomic batch.
 *
 * Messages are known by their position: 0 for the first that was added. A stream without conditions and
 * batches costs no memory.
 *
 * Source  docs/variants/special-streams.md "Conflicting messages"
 */
#ifndef FARSHORE_ACTIONS_CONDITIONS_H
#define FARSHORE_ACTIONS_CONDITIONS_H

#include "actions/streams/stream_reader.h"

#define CONDITION_OF_STREAM "Nats-Expected-Last-Sequence"
#define CONDITION_OF_SUBJECT "Nats-Expected-Last-Subject-Sequence"
#define CONDITION_FILTER "Nats-Expected-Last-Subject-Sequence-Subject"
#define CONDITION_WHOLE_STREAM ">" /* as a scope */

enum conflict {
    CONFLICT_NONE,
    CONFLICT_FOUND,
    CONFLICT_KEPT, /* and the stream of refused messages has it */
};

struct conditions;

/* With holds_rest, all messages after a conflict conflict too. NULL without memory. */
struct conditions *conditions_new(bool holds_rest);
void conditions_free(struct conditions *conditions); /* NULL is fine */

/* The functions that return a bool return false without memory. */

/* Before the first message is added: a conflict that is kept already, in ascending order. */
bool conditions_add_kept(struct conditions *conditions, const struct stream_message *message);

/* Add the next message. origin_seq is its sequence in the stream that accepted it. */
bool conditions_add(struct conditions *conditions, const struct stream_message *message,
                    uint64_t origin_seq);

/* True if any message can conflict. */
bool conditions_exist(const struct conditions *conditions);

/* The new stream has this message. is_foreign: it is none of the old stream's, and no copy of one. */
void conditions_note(struct conditions *conditions, const char *subject, uint64_t seq,
                     bool is_foreign);

/* The scope of each conditional message in turn, so some are repeated. *at starts at 0; NULL at the end. */
const char *conditions_next_scope(const struct conditions *conditions, size_t *at);

/* True if a foreign message was noted in this scope. Its other messages then change nothing. */
bool conditions_is_written(const struct conditions *conditions, const char *scope);

/* All of the new stream's messages up to this sequence were noted. */
void conditions_note_end(struct conditions *conditions, uint64_t last_seq);

/* Find the conflicts among the messages that is_missing() selects. */
void conditions_evaluate(struct conditions *conditions,
                         bool (*is_missing)(const void *context, size_t at), const void *context);

/* As of the last evaluation. */
enum conflict conditions_conflict(const struct conditions *conditions, size_t at);

/* The subject of a message that conflicts. Valid until conditions_free(). */
const char *conditions_subject(const struct conditions *conditions, size_t at);

/* What a copy must expect, so that the server rejects it after a write that was not noted. */
struct condition {
    const char *scope; /* NULL if the message has no condition; valid until conditions_free() */
    uint64_t last_seq;
};
struct condition conditions_of(const struct conditions *conditions, size_t at);

/*
 * The server has rejected a copy, and the scope's last sequence is this one, or 0. That may only mean that
 * a message was removed, so the copy gets one more try. The scope then counts as written.
 */
void conditions_reject(struct conditions *conditions, struct condition sent, uint64_t last_seq);

#endif
