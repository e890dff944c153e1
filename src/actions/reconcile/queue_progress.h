/*
 * queue_progress.h - which messages of a fenced work queue or interest stream need no copy.
 *
 * A successor that deletes consumed messages cannot show what it has received, so a note
 * (core/formats/pair_notes.h) records how far it was copied. From 2.14 on a queue also holds acknowledged messages until its
 * mirror has them, and their jobs must not run again.
 */
#ifndef FARSHORE_ACTIONS_QUEUE_PROGRESS_H
#define FARSHORE_ACTIONS_QUEUE_PROGRESS_H

#include "actions/streams/stream_reader.h"

/* The messages up to this sequence and time are copied. The time makes an outdated record harmless. */
struct queue_progress {
    uint64_t seq;
    int64_t at_ns;
};

/* The later of the successor's note and the record in the fenced stream's config; zero without either. */
struct queue_progress queue_progress_read(struct json_span note, struct json_span config);

/* Append it as a note. */
void queue_progress_put(const struct queue_progress *progress, struct strbuf *out);

/* Where no note can be stored: append the fenced stream's config with this record. As edit_metadata(). */
enum fs_status queue_progress_store(const struct queue_progress *progress, struct json_span config,
                                    struct strbuf *out, struct err *err);

/*
 * Has each of these consumers that receives the message acknowledged it? False if none has. They are from
 * api_list_consumers() or from the heads of gate exports. Adjacent ones of the same name are replicas, and
 * one acknowledgement counts for all. With is_exclusive, as in a work queue, one consumer's is enough.
 */
bool queue_is_finished(struct json_span consumers, bool is_exclusive,
                       const struct stream_message *message);

/* Was one of the durables, by name, still to finish the message? readers are from the heads of gate exports. */
bool queue_is_awaited(struct json_span readers, struct json_span durables,
                      const struct stream_message *message);

/* Does one of those consumers, from the head of a gate export, list the job as given up? */
bool queue_has_given_up(struct json_span consumers, uint64_t seq);

/* Append a list of consumers to a JSON array, with those of the same name adjacent. */
void queue_group_consumers(struct json_span consumers, struct strbuf *out);

#endif
